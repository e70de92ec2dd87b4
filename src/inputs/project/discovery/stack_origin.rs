//! Where a stack comes from. Its name is printed from this.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::settings::{StackBlocks, StackSettings, label_directory};

/// The Terraform workspace that always exists.
pub const DEFAULT_WORKSPACE: &str = "default";

/// Where a stack comes from. Paths are relative to the workspace root, and can contain `@` and `:`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum StackOrigin {
    /// The default Terraform workspace of a directory: `DIRECTORY`.
    Directory(Box<str>),
    /// Another Terraform workspace: `DIRECTORY@NAME`.
    Workspace { directory: Box<str>, name: Box<str> },
    /// One of the backend files of a directory, or one of its `backend_environments`:
    /// `DIRECTORY@NAME`.
    BackendFile { directory: Box<str>, name: Box<str> },
    /// A state file that belongs to no directory: its path without the extension.
    StateOnly(Box<str>),
    /// A state that an `external` block names: `BLOCK:NAME`.
    External { block: Box<str>, name: Box<str> },
}

impl StackOrigin {
    /// A Terraform workspace of a directory.
    pub fn in_workspace(directory: &str, workspace: &str) -> Self {
        match workspace {
            DEFAULT_WORKSPACE => Self::Directory(directory.into()),
            name => Self::Workspace {
                directory: directory.into(),
                name: name.into(),
            },
        }
    }

    /// Parses the name of an unknown stack, from the user or an inventory. The longest known
    /// directory decides which `@` starts the Terraform workspace.
    pub fn parse(name: &str, is_directory: impl Fn(&str) -> bool) -> Self {
        let prefixes = name.rmatch_indices('@').map(|(at, _)| &name[..at]);
        let directory = std::iter::once(name)
            .chain(prefixes)
            .find(|prefix| is_directory(prefix))
            .unwrap_or_else(|| label_directory(name));
        match name[directory.len()..].strip_prefix('@') {
            None | Some("") => Self::Directory(name.into()),
            Some(workspace) => Self::Workspace {
                directory: directory.into(),
                name: workspace.into(),
            },
        }
    }

    /// The directory in which Terraform runs.
    pub fn directory(&self) -> Option<&str> {
        match self {
            Self::Directory(directory)
            | Self::Workspace { directory, .. }
            | Self::BackendFile { directory, .. } => Some(directory),
            Self::StateOnly(_) | Self::External { .. } => None,
        }
    }

    /// The same stack for a workspace whose root is the directory `base`. `None` if it is outside.
    pub fn below(&self, base: &str) -> Option<Self> {
        let mut origin = self.clone();
        match &mut origin {
            Self::Directory(directory)
            | Self::StateOnly(directory)
            | Self::Workspace { directory, .. }
            | Self::BackendFile { directory, .. } => match directory.strip_prefix(base)? {
                "" => *directory = ".".into(),
                rest => *directory = rest.strip_prefix('/')?.into(),
            },
            Self::External { .. } => return None,
        }
        Some(origin)
    }

    /// The `NAME` of `DIRECTORY@NAME`.
    pub fn suffix(&self) -> Option<&str> {
        match self {
            Self::Workspace { name, .. } | Self::BackendFile { name, .. } => Some(name),
            Self::Directory(_) | Self::StateOnly(_) | Self::External { .. } => None,
        }
    }

    /// The Terraform workspace.
    pub(crate) fn workspace(&self) -> &str {
        match self {
            Self::Workspace { name, .. } => name,
            _ => DEFAULT_WORKSPACE,
        }
    }

    /// Whether the block of its directory also applies to a stack `DIRECTORY@NAME`. It says nothing
    /// about a Terraform workspace that `workspaces` does not list.
    pub fn uses_directory_block(&self, blocks: &StackBlocks) -> bool {
        match self {
            Self::Workspace { directory, name } => {
                let listed = blocks.listed_workspaces(directory).unwrap_or_default();
                listed.iter().any(|it| **it == **name)
            }
            _ => self.is_backend_file(),
        }
    }

    /// The `stack` block of the stack.
    pub fn find_block<'a>(&self, blocks: &'a StackBlocks) -> Option<&'a StackSettings> {
        let name = self.to_string();
        match self {
            Self::BackendFile { directory, .. } => blocks.find(&[&name, directory]),
            Self::Workspace { directory, .. } if self.uses_directory_block(blocks) => {
                let own = blocks.find(&[&name]).filter(|it| it.label.contains('@'));
                own.or_else(|| blocks.find(&[&name, directory]))
            }
            _ => blocks.find(&[&name]),
        }
    }

    pub fn is_backend_file(&self) -> bool {
        matches!(self, Self::BackendFile { .. })
    }

    pub fn is_external(&self) -> bool {
        matches!(self, Self::External { .. })
    }
}

impl fmt::Display for StackOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(path) | Self::StateOnly(path) => f.write_str(path),
            Self::Workspace { directory, name } | Self::BackendFile { directory, name } => {
                write!(f, "{directory}@{name}")
            }
            Self::External { block, name } => write!(f, "{block}:{name}"),
        }
    }
}
