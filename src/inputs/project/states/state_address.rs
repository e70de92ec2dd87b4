//! The address of a state in its backend. A `terraform_remote_state` data source reads the stack that
//! has the same address.

mod reader;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use arcstr::ArcStr;
use serde::{Deserialize, Serialize, Serializer};

use crate::config::BackendConfig;
use crate::project::{DEFAULT_WORKSPACE, StackInput, relative};
use gantrycd_language::eval::TextPattern;

/// Identifies a state by the arguments that locate it. Credentials, locks and encryption are left
/// out.
#[derive(Clone, PartialEq, Eq, Hash, Debug, PartialOrd, Ord, Serialize, Deserialize)]
pub enum StateAddress {
    /// The absolute path of a local state.
    File(PathBuf),
    /// The type of the backend, its server, then the values that locate the state in it.
    Remote(#[serde(serialize_with = "serialize_without_query")] Box<[Box<str>]>),
    /// The state of the Terragrunt unit in this directory, wherever it is stored.
    Unit(PathBuf),
    /// The state that manages the parameter with this id. Its value is read like an output.
    Parameter(ArcStr),
}

/// Serializes the parts of an address, but fails for a URL with a query, which can have a token.
/// The error keeps each result with such an address out of the cache.
fn serialize_without_query<S: Serializer>(values: &[Box<str>], to: S) -> Result<S::Ok, S::Error> {
    if values.iter().any(|value| value.contains('?')) {
        return Err(serde::ser::Error::custom("the address has a query"));
    }
    values.serialize(to)
}

/// Stands for the name of any Terraform workspace in an address. No real name has this character.
const ANY_WORKSPACE: &str = "\0";

/// Why the address of a state is unknown.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum AddressGap {
    /// The type of the backend is not supported.
    Unsupported,
    /// These arguments would locate the state. At least one list has an entry.
    Arguments {
        missing: Vec<&'static str>,
        unknown: Vec<&'static str>,
    },
}

impl StateAddress {
    /// Finds where a backend stores the state of a Terraform workspace. Returns `None` if a
    /// locating argument or the type of the backend is unknown. `directory` is where Terraform
    /// runs.
    pub fn new(backend: &BackendConfig, workspace: &str, directory: &Path) -> Option<Self> {
        Self::locate(backend, workspace, directory).ok()
    }

    /// The address with a placeholder for each part that may name a Terraform workspace. Compare
    /// these with [`StackInput::workspace_pattern`].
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

    /// Like [`Self::describe`], with `*` for the workspace.
    pub fn describe_pattern(&self, root: &Path) -> String {
        self.describe(root).replace(ANY_WORKSPACE, "*")
    }

    /// The address for users: a path, or the type of the backend and the names in it.
    pub fn describe(&self, root: &Path) -> String {
        match self {
            Self::File(path) | Self::Unit(path) => relative(root, path).into(),
            Self::Parameter(id) => id.to_string(),
            Self::Remote(values) => {
                let names = values.iter().skip(2).filter(|it| !it.is_empty());
                // The query of a URL can have a token.
                let names: Vec<_> = names.filter_map(|it| it.split('?').next()).collect();
                format!("{}:{}", values[0], names.join("/"))
            }
        }
    }

    /// For an address with `*` for its unknown parts: whether it may be that of `state`.
    pub fn may_match(&self, state: &Self) -> bool {
        let matches = |glob: &str, text: &str| TextPattern::from_glob(glob).may_match(text);
        match (self, state) {
            (StateAddress::File(glob), StateAddress::File(path)) => {
                matches(&glob.to_string_lossy(), &path.to_string_lossy())
            }
            (StateAddress::Remote(globs), StateAddress::Remote(values)) => {
                let mut pairs = globs.iter().zip(values);
                globs.len() == values.len() && pairs.all(|(glob, value)| matches(glob, value))
            }
            _ => false,
        }
    }

    /// Whether two addresses with `*` for their unknown parts have one known key, and no known difference.
    pub fn has_same_key(&self, other: &Self) -> bool {
        let (Self::Remote(own), Self::Remote(others)) = (self, other) else {
            return false;
        };
        let matches = |glob: &str, text: &str| TextPattern::from_glob(glob).may_match(text);
        let mut pairs = own.iter().zip(others);
        own.last() == others.last()
            && own.last().is_some_and(|key| !key.contains('*'))
            && pairs.all(|(own, other)| matches(own, other) || matches(other, own))
    }
}

impl StackInput {
    /// Where the stack stores its state. `None` if that is unknown.
    pub fn find_state_address(&self) -> Option<StateAddress> {
        self.address_in(&self.workspace).or_else(|| {
            let state = self.stored_state()?;
            let is_local = match &self.backend {
                Some(backend) => backend.is_local(),
                // A stored copy may come from the hidden backend.
                None => !self.may_hide_backend() || state.file.cached_at.is_none(),
            };
            is_local.then(|| StateAddress::File(state.path.to_path_buf()))
        })
    }

    /// The address of its state, with `*` for each argument that only `init` gets.
    pub fn find_state_glob(&self) -> Option<StateAddress> {
        let Some(AddressGap::Arguments { missing, unknown }) = self.address_gap() else {
            return self.find_state_address();
        };
        let mut backend = BackendConfig::clone(self.backend.as_ref()?);
        for name in missing.into_iter().chain(unknown) {
            backend.arguments.insert(name.into(), Some("*".into()));
        }
        StateAddress::new(&backend, &self.workspace, &self.directory)
    }

    /// Why the backend of the stack does not tell where its state is.
    pub fn address_gap(&self) -> Option<AddressGap> {
        StateAddress::locate(self.backend.as_ref()?, &self.workspace, &self.directory).err()
    }

    /// Matches the states of the other Terraform workspaces of a `default` workspace. A service such
    /// as HCP Terraform has the workspaces of all stacks side by side, so it has no such pattern.
    pub fn workspace_pattern(&self) -> Option<StateAddress> {
        let backend = self.backend.as_ref()?;
        if *self.workspace != *DEFAULT_WORKSPACE || backend.is_local() || backend.is_cloud() {
            return None;
        }
        self.address_in(ANY_WORKSPACE)
    }

    /// The address by which `dependency` blocks of Terragrunt read the state of the stack.
    pub(crate) fn unit_address(&self) -> Option<StateAddress> {
        let is_read = self.unit.is_some() && self.origin.suffix().is_none();
        is_read.then(|| StateAddress::Unit(self.directory.to_path_buf()))
    }

    fn may_hide_backend(&self) -> bool {
        self.module().is_none_or(|module| module.may_hide_backend())
    }

    /// Where the backend of the stack stores the state of a Terraform workspace.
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
