//! Represents where a state is stored, such as the `bucket` and `key` of an S3 backend.
//!
//! State addresses connect stacks: a `terraform_remote_state` data source reads from the stack
//! whose backend has the same address, and two stacks with the same address write to the same
//! state.

mod reader;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use arcstr::ArcStr;
use serde::{Deserialize, Serialize, Serializer};

use crate::config::BackendConfig;
use crate::project::{DEFAULT_WORKSPACE, StackInput, locating_arguments, relative};
use gantrycd_language::eval::may_match_glob;

/// Identifies a state by the backend arguments that locate it. Credentials, locking and encryption
/// settings are left out.
#[derive(Clone, PartialEq, Eq, Hash, Debug, PartialOrd, Ord, Serialize, Deserialize)]
pub enum StateAddress {
    /// The absolute path of a local state file.
    File(PathBuf),
    /// The backend type, followed by its server and then the values that locate the state there.
    Remote(#[serde(serialize_with = "serialize_without_query")] Box<[Box<str>]>),
    /// The state of the Terragrunt unit in this directory, wherever it is stored.
    Unit(PathBuf),
    /// The state that manages the parameter (such as an `aws_ssm_parameter`) with this ID. The
    /// parameter's value is read like an output.
    Parameter(ArcStr),
}

/// Serializes the parts of an address, but fails if one contains a URL query string, which could
/// hold a token. The error keeps any result that includes the address out of the cache.
fn serialize_without_query<S: Serializer>(values: &[Box<str>], to: S) -> Result<S::Ok, S::Error> {
    if values.iter().any(|value| value.contains('?')) {
        return Err(serde::ser::Error::custom("the address has a query"));
    }
    values.serialize(to)
}

/// A placeholder for any Terraform workspace name in an address. Real names can't contain this
/// character.
const ANY_WORKSPACE: &str = "\0";

/// Why a state's address couldn't be determined.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum AddressGap {
    /// The backend type isn't supported.
    Unsupported,
    /// Arguments needed to locate the state are missing or unknown. At least one of the lists is
    /// non-empty.
    Arguments {
        missing: Vec<&'static str>,
        unknown: Vec<&'static str>,
    },
}

impl StateAddress {
    /// Determines where `backend` stores the state of a Terraform workspace, when Terraform runs in
    /// `directory`. Returns `None` if the backend type isn't supported, or a necessary argument is
    /// missing or unknown.
    pub fn new(backend: &BackendConfig, workspace: &str, directory: &Path) -> Option<Self> {
        Self::locate(backend, workspace, directory).ok()
    }

    /// Returns one variant of this address for each segment that could be a Terraform workspace
    /// name, with that segment replaced by a placeholder. Compare these with
    /// [`StackInput::workspace_pattern`].
    pub fn workspace_patterns(&self) -> Vec<Self> {
        let Self::Remote(values) = self else {
            return Vec::new();
        };
        let Some((name, others)) = values.split_last() else {
            return Vec::new();
        };
        let separators = name.match_indices(['/', ':']).map(|(at, _)| at + 1);
        let patterns = [0].into_iter().chain(separators).map(|start| {
            let end = name[start..].find('/').map_or(name.len(), |it| start + it);
            let name = [&name[..start], ANY_WORKSPACE, &name[end..]].concat();
            Self::Remote(others.iter().cloned().chain([name.into()]).collect())
        });
        patterns.collect()
    }

    /// Like [`Self::describe`], but shows the workspace placeholder as `*`.
    pub fn describe_pattern(&self, root: &Path) -> String {
        self.describe(root).replace(ANY_WORKSPACE, "*")
    }

    /// Formats the address for messages, as a relative path or in a form like `s3:bucket/key`.
    pub fn describe(&self, root: &Path) -> String {
        match self {
            Self::File(path) | Self::Unit(path) => relative(root, path).into(),
            Self::Parameter(id) => id.to_string(),
            Self::Remote(values) => {
                let names = values.iter().skip(2).filter(|it| !it.is_empty());
                // Drop a URL's query string, which could contain a token.
                let names: Vec<_> = names.filter_map(|it| it.split('?').next()).collect();
                format!("{}:{}", values[0], names.join("/"))
            }
        }
    }

    /// Whether this address, in which `*` marks the unknown parts, could be the same as `state`.
    pub fn may_match(&self, state: &Self) -> bool {
        match (self, state) {
            (StateAddress::File(glob), StateAddress::File(path)) => {
                may_match_glob(&glob.to_string_lossy(), &path.to_string_lossy())
            }
            (StateAddress::Remote(globs), StateAddress::Remote(values)) => {
                let mut pairs = globs.iter().zip(values);
                globs.len() == values.len()
                    && pairs.all(|(glob, value)| may_match_glob(glob, value))
            }
            _ => false,
        }
    }

    /// Whether two remote addresses could be the same. Either may use `*` for unknown parts.
    pub fn may_equal(&self, other: &Self) -> bool {
        let (Self::Remote(own), Self::Remote(others)) = (self, other) else {
            return false;
        };
        // Unrelated addresses usually differ in their key, which comes last.
        let mut pairs = own.iter().zip(others).rev();
        pairs.all(|(own, other)| may_match_glob(own, other) || may_match_glob(other, own))
    }

    /// Returns the part of a remote address that usually names the stack, such as an S3 `key` or a
    /// Cloud Storage `prefix`.
    pub fn key(&self) -> Option<&str> {
        match self {
            Self::Remote(values) => match &values[..] {
                // These addresses end in the Terraform workspace.
                [kind, .., key, _] if matches!(&**kind, "gcs" | "kubernetes" | "pg") => Some(key),
                [.., key] => Some(key),
                [] => None,
            },
            _ => None,
        }
    }
}

impl StackInput {
    /// Returns where the stack stores its state, or `None` if that is unknown.
    pub fn find_state_address(&self) -> Option<StateAddress> {
        self.address_in(&self.workspace).or_else(|| {
            let state = self.stored_state()?;
            let is_local = match &self.backend {
                Some(backend) => backend.is_local(),
                // Cached state may have been fetched from a backend that an unreadable file is
                // hiding.
                None => !self.may_hide_backend() || state.file.cached_at.is_none(),
            };
            is_local.then(|| StateAddress::File(state.path.to_path_buf()))
        })
    }

    /// Lists the addresses that the stack may write to, with `*` for each missing or unknown
    /// argument, such as one that is only passed to `init`. A stack in the `default` Terraform
    /// workspace also stands for the workspaces that we don't know about.
    pub fn list_state_globs(&self) -> Vec<StateAddress> {
        let Some(mut backend) = self.backend.as_deref().cloned() else {
            return Vec::new();
        };
        let any_workspace = (*self.workspace == *DEFAULT_WORKSPACE).then_some("*");
        if let Some(AddressGap::Arguments { missing, unknown }) = self.address_gap() {
            // In a service such as HCP Terraform, `workspaces` isn't a string, and the workspace
            // completes the address.
            let mut names = Vec::from_iter(missing.iter().chain(&unknown).copied());
            // If a required argument is left to `init`, an optional one probably is too.
            if !missing.is_empty() {
                let locating = locating_arguments(&backend.kind).iter();
                names.extend(locating.filter(|it| !backend.arguments.contains_key(**it)));
            }
            for name in names.into_iter().filter(|name| *name != "workspaces") {
                backend.arguments.insert(name.into(), Some("*".into()));
            }
        }
        let workspaces = [&*self.workspace].into_iter().chain(any_workspace);
        workspaces
            .filter_map(|it| StateAddress::new(&backend, it, &self.directory))
            .collect()
    }

    /// Explains why the stack's backend doesn't determine a state address. Returns `None` if it
    /// does, or if there is no backend.
    pub fn address_gap(&self) -> Option<AddressGap> {
        StateAddress::locate(self.backend.as_ref()?, &self.workspace, &self.directory).err()
    }

    /// For a stack in the `default` workspace, returns the address of its other Terraform
    /// workspaces, with a placeholder for their name.
    ///
    /// Local backends have no pattern. Neither do services such as HCP Terraform, where the
    /// workspaces of all stacks sit side by side.
    pub fn workspace_pattern(&self) -> Option<StateAddress> {
        let backend = self.backend.as_ref()?;
        if *self.workspace != *DEFAULT_WORKSPACE || backend.is_local() || backend.is_cloud() {
            return None;
        }
        self.address_in(ANY_WORKSPACE)
    }

    /// Returns the address that Terragrunt `dependency` blocks use to read this stack's state.
    pub(crate) fn unit_address(&self) -> Option<StateAddress> {
        let is_read = self.unit.is_some() && self.origin.suffix().is_none();
        is_read.then(|| StateAddress::Unit(self.directory.to_path_buf()))
    }

    fn may_hide_backend(&self) -> bool {
        self.module().is_none_or(|module| module.may_hide_backend())
    }

    /// Returns where the stack's backend stores the state of the given Terraform workspace.
    pub(super) fn address_in(&self, workspace: &str) -> Option<StateAddress> {
        let implicit = BackendConfig {
            kind: "local".into(),
            arguments: BTreeMap::new(),
            is_complete: !self.may_hide_backend(),
        };
        let backend = self.backend.as_deref().unwrap_or(&implicit);
        StateAddress::new(backend, workspace, &self.directory)
    }
}
