//! The arguments of a backend, with their defaults from environment variables.
//!
//! The repository controls the arguments, and the user controls the environment. An address in an
//! argument therefore never gets the user's login, unless it belongs to the service.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::{StackInput, recorded_backend};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use crate::fetch::init::is_same_value;

use super::{DirectError, DirectResult};

const DIRECT_BACKENDS: [&str; 5] = ["s3", "gcs", "azurerm", "cloud", "remote"];

/// It has no `Debug`, because arguments can be credentials.
pub(super) struct BackendArguments {
    backend: BackendConfig,
    /// Relative paths start here.
    directory: Arc<Path>,
}

impl BackendArguments {
    /// The arguments with which the tool would run for a stack. An argument that is not `known`
    /// could change the location or the login, so it is an error.
    pub(super) fn for_stack(
        backend: &BackendConfig,
        stack: &StackInput,
        known: &[&str],
    ) -> DirectResult<Self> {
        let backend = complete_backend(backend, stack)?;
        let unknown = backend
            .arguments
            .iter()
            .find(|(name, value)| **value != Some(Json::Null) && !known.contains(&&***name));
        if let Some((name, _)) = unknown {
            return Err(unsupported_argument(name));
        }
        let directory = stack.directory.clone();
        Ok(Self { backend, directory })
    }

    pub(super) fn kind(&self) -> &str {
        &self.backend.kind
    }

    /// The value of an argument. `None` if neither the files nor `init` have it.
    pub(super) fn value(&self, name: &str) -> DirectResult<Option<&Json>> {
        let computed =
            || DirectError::unsupported(format!("the value of `{name}` in its backend is unknown"));
        let value = self.backend.arguments.get(name);
        value.map(|it| it.as_ref().ok_or_else(computed)).transpose()
    }

    /// The text of an argument, or else of the first of these variables that is set.
    pub(super) fn text(&self, name: &str, variables: &[&str]) -> DirectResult<Option<String>> {
        let written = match self.value(name)? {
            None | Some(Json::Null) => None,
            Some(Json::String(text)) => Some(text.clone()).filter(|text| !text.is_empty()),
            Some(other) => Some(other.to_string()),
        };
        Ok(written.or_else(|| variable(variables)))
    }

    /// The texts of an argument that takes a list or one text.
    pub(super) fn texts(&self, name: &str) -> DirectResult<Vec<String>> {
        let Some(Json::Array(elements)) = self.value(name)? else {
            return match self.text(name, &[])? {
                // `-backend-config` can pass a list as text.
                Some(text) if text.trim_start().starts_with('[') => Err(unsupported_argument(name)),
                text => Ok(text.into_iter().collect()),
            };
        };
        let texts: Option<_> = elements
            .iter()
            .map(|element| Some(element.as_str()?.to_owned()))
            .collect();
        texts.ok_or_else(|| unsupported_argument(name))
    }

    pub(super) fn required(&self, name: &str, variables: &[&str]) -> DirectResult<String> {
        self.text(name, variables)?
            .ok_or_else(|| missing_argument(name))
    }

    pub(super) fn flag(&self, name: &str, variables: &[&str]) -> DirectResult<Option<bool>> {
        let text = self.text(name, variables)?;
        Ok(text.map(|text| matches!(&*text.to_ascii_lowercase(), "true" | "t" | "1")))
    }

    /// Whether the repository gives an argument a value that the user has not chosen too.
    pub(super) fn is_from_repository(&self, name: &str, variables: &[&str]) -> DirectResult<bool> {
        Ok(self.text(name, variables)? != variable(variables))
    }

    /// Resolves `~` and relative paths as the tool does.
    pub(super) fn path(&self, path: &str) -> PathBuf {
        match (path.strip_prefix("~/"), std::env::home_dir()) {
            (Some(below), Some(home)) => home.join(below),
            _ => self.directory.join(path),
        }
    }

    /// The content of the file that a text names. Any other text is the content itself.
    pub(super) fn path_or_content(&self, text: String) -> String {
        gantrycd_base::files::read_text(&self.path(&text)).unwrap_or(text)
    }

    /// The trimmed content of a file. `name` is the setting that has the path.
    pub(super) fn read_file(&self, name: &str, path: &str) -> DirectResult<String> {
        match gantrycd_base::files::read_text(&self.path(path)) {
            Ok(text) => Ok(text.trim().to_owned()),
            Err(error) => Err(DirectError::no_login(format!(
                "the file in `{name}` cannot be read: {error}"
            ))),
        }
    }
}

/// The value of the first of these environment variables that is not empty.
pub(super) fn variable(names: &[&str]) -> Option<String> {
    let mut values = names.iter().filter_map(|name| std::env::var(name).ok());
    values.find(|value| !value.is_empty())
}

/// The directory below which programs keep the user's settings: `%APPDATA%` or the home directory.
pub(super) fn user_directory() -> Option<PathBuf> {
    if cfg!(windows) {
        variable(&["APPDATA"]).map(PathBuf::from)
    } else {
        std::env::home_dir()
    }
}

pub(super) fn missing_argument(name: &str) -> DirectError {
    DirectError::unsupported(format!("its backend doesn't set `{name}`"))
}

pub(super) fn unsupported_argument(name: &str) -> DirectError {
    DirectError::unsupported(format!(
        "`{name}` is only supported through Terraform or OpenTofu"
    ))
}

/// Stands for the address of a stack's states, and for each argument that chooses a login. It fails if
/// only the tool can read them.
pub(in crate::fetch) fn digest_direct_backend(stack: &StackInput) -> DirectResult<String> {
    let mut backend = match stack.backend.as_deref() {
        Some(backend) if DIRECT_BACKENDS.contains(&&*backend.kind) => {
            complete_backend(backend, stack)?
        }
        _ => return Err(DirectError::OtherBackend),
    };
    // `init` records each argument that is not set as null.
    (backend.arguments).retain(|_, value| *value != Some(Json::Null));
    let text = serde_json::to_vec(&(&backend.kind, &backend.arguments));
    let text = text.map_err(|_| DirectError::OtherBackend)?;
    Ok(BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// A backend with the arguments of the last `init`.
fn complete_backend(backend: &BackendConfig, stack: &StackInput) -> DirectResult<BackendConfig> {
    if !backend.is_complete {
        return Err(DirectError::unsupported(
            "its backend configuration can't be read",
        ));
    }
    let mut backend = backend.clone();
    // With options for `init`, the directory may be initialised for another stack.
    if !stack.has_backend_options()
        && let Some(record) = recorded_backend(&stack.directory)
        && record["type"] == *backend.kind
    {
        add_recorded(&mut backend.arguments, &record["config"])?;
    }
    Ok(backend)
}

/// Adds the arguments that the user passed to `init`.
fn add_recorded(
    arguments: &mut BTreeMap<Box<str>, Option<Json>>,
    recorded: &Json,
) -> DirectResult<()> {
    for (name, recorded) in recorded.as_object().into_iter().flatten() {
        let written = arguments.entry((**name).into());
        match written.or_insert_with(|| Some(recorded.clone())) {
            Some(placeholder) if *placeholder == "" => placeholder.clone_from(recorded),
            // Only the tool can tell `-backend-config` from an edit after `init`.
            Some(written) if !is_same_value(recorded, written) => {
                let reason = format!("the last `init` used a different `{name}`");
                return Err(DirectError::unsupported(reason));
            }
            _ => {}
        }
    }
    Ok(())
}
