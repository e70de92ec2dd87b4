//! Resolves a backend's arguments for reading state directly, the way Terraform or OpenTofu would.
//! Values come from the stack's backend configuration, from what the last `terraform init`
//! recorded, and from environment variables.
//!
//! The repository controls the arguments, whereas the user controls the environment. The user's
//! credentials must therefore not be sent to an address that only an argument names, unless it
//! belongs to the cloud service itself. [`BackendArguments::is_from_repository`] lets callers check
//! for this.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::{StackInput, recorded_backend};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use crate::last_init::may_be_override;

use super::{DirectError, DirectResult};

const DIRECT_BACKENDS: [&str; 5] = ["s3", "gcs", "azurerm", "cloud", "remote"];

/// The resolved arguments of a stack's backend. This type doesn't implement `Debug`, because
/// arguments may contain credentials.
pub(super) struct BackendArguments {
    backend: BackendConfig,
    /// The stack's directory, against which relative paths are resolved.
    directory: Arc<Path>,
}

impl BackendArguments {
    /// Collects the arguments that Terraform or OpenTofu would use for `stack`. Fails if an
    /// argument outside `known` is set, because it could affect the state's location or the
    /// credentials.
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

    /// Returns an argument's value, or `None` if neither the configuration nor the last `init` has
    /// it. Fails if the value is unknown.
    pub(super) fn value(&self, name: &str) -> DirectResult<Option<&Json>> {
        let computed =
            || DirectError::unsupported(format!("the value of `{name}` in its backend is unknown"));
        let value = self.backend.arguments.get(name);
        value.map(|it| it.as_ref().ok_or_else(computed)).transpose()
    }

    /// Returns an argument as a string. If it is unset or empty, falls back to the first non-empty
    /// environment variable in `variables`.
    pub(super) fn text(&self, name: &str, variables: &[&str]) -> DirectResult<Option<String>> {
        let written = match self.value(name)? {
            None | Some(Json::Null) => None,
            Some(Json::String(text)) => Some(text.clone()).filter(|text| !text.is_empty()),
            Some(other) => Some(other.to_string()),
        };
        Ok(written.or_else(|| variable(variables)))
    }

    /// Returns the strings in an argument that accepts either a list or a single string.
    pub(super) fn texts(&self, name: &str) -> DirectResult<Vec<String>> {
        let Some(Json::Array(elements)) = self.value(name)? else {
            return match self.text(name, &[])? {
                // `-backend-config` can pass a list as a string, which we don't parse.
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

    /// Whether the repository sets an argument to something other than the value of the user's
    /// environment `variables`.
    pub(super) fn is_from_repository(&self, name: &str, variables: &[&str]) -> DirectResult<bool> {
        Ok(self.text(name, variables)? != variable(variables))
    }

    /// Resolves `~` and relative paths the way Terraform and OpenTofu do.
    pub(super) fn path(&self, path: &str) -> PathBuf {
        match (path.strip_prefix("~/"), std::env::home_dir()) {
            (Some(below), Some(home)) => home.join(below),
            _ => self.directory.join(path),
        }
    }

    /// Returns the contents of the file that `text` names, or `text` itself if there is no such
    /// readable file.
    pub(super) fn path_or_content(&self, text: String) -> String {
        gantrycd_base::files::read_text(&self.path(&text)).unwrap_or(text)
    }

    /// Reads a file and trims its contents. `name` is the setting that contained the path, for use
    /// in the error message.
    pub(super) fn read_file(&self, name: &str, path: &str) -> DirectResult<String> {
        match gantrycd_base::files::read_text(&self.path(path)) {
            Ok(text) => Ok(text.trim().to_owned()),
            Err(error) => Err(DirectError::no_login(format!(
                "the file in `{name}` cannot be read: {error}"
            ))),
        }
    }
}

/// Returns the first non-empty value among the given environment variables.
pub(super) fn variable(names: &[&str]) -> Option<String> {
    let mut values = names.iter().filter_map(|name| std::env::var(name).ok());
    values.find(|value| !value.is_empty())
}

/// Returns the directory under which programs store user settings: `%APPDATA%` on Windows, and the
/// home directory elsewhere.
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

/// Returns a digest of the backend's type and arguments, which covers both the state's location and
/// the choice of credentials. Fails if the backend can't be read directly.
pub(crate) fn digest_direct_backend(stack: &StackInput) -> DirectResult<String> {
    let mut backend = match stack.backend.as_deref() {
        Some(backend) if DIRECT_BACKENDS.contains(&&*backend.kind) => {
            complete_backend(backend, stack)?
        }
        _ => return Err(DirectError::OtherBackend),
    };
    // `init` records unset arguments as null, which must not change the digest.
    (backend.arguments).retain(|_, value| *value != Some(Json::Null));
    let text = serde_json::to_vec(&(&backend.kind, &backend.arguments));
    let text = text.map_err(|_| DirectError::OtherBackend)?;
    Ok(BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// Returns `backend` completed with the arguments recorded by the last `terraform init`.
fn complete_backend(backend: &BackendConfig, stack: &StackInput) -> DirectResult<BackendConfig> {
    if !backend.is_complete {
        return Err(DirectError::unsupported(
            "its backend configuration can't be read",
        ));
    }
    let mut backend = backend.clone();
    // Leave the user's values to OpenTofu, so that none is mistaken for the repository's.
    for (name, _) in stack.backend_arguments_from_environment() {
        backend.arguments.insert(name, None);
    }
    // If the stack has its own `-backend-config` options, the directory may have been initialized
    // for a different stack.
    if !stack.has_backend_options()
        && let Some(record) = recorded_backend(&stack.directory)
        && record["type"] == *backend.kind
    {
        add_recorded(&mut backend, &record["config"])?;
    }
    Ok(backend)
}

/// Adds the arguments that the user passed to `terraform init`. Fails if one contradicts the
/// configuration.
fn add_recorded(backend: &mut BackendConfig, recorded: &Json) -> DirectResult<()> {
    for (name, recorded) in recorded.as_object().into_iter().flatten() {
        let written = backend.arguments.entry((**name).into());
        match written.or_insert_with(|| Some(recorded.clone())) {
            Some(placeholder) if *placeholder == "" => placeholder.clone_from(recorded),
            // Only Terraform or OpenTofu can tell a `-backend-config` override from an edit made
            // after `init`.
            Some(written) if may_be_override(&backend.kind, name, recorded, written) => {
                let reason = format!("the last `init` used a different `{name}`");
                return Err(DirectError::unsupported(reason));
            }
            _ => {}
        }
    }
    Ok(())
}
