//! Describes what a stack corresponds to, such as a directory, a Terraform workspace or a lone
//! state file, and derives the stack's name from that.
//!
//! For example, `live/web` is the default workspace of that directory, while `live/web@prod` is
//! either its `prod` workspace or the stack defined by its `prod` backend file. Since names can be
//! ambiguous, code should inspect the [`StackOrigin`] rather than parse them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::settings::{StackBlocks, StackSettings, label_directory};

/// The Terraform workspace that always exists.
pub const DEFAULT_WORKSPACE: &str = "default";

/// What a stack corresponds to. Each variant documents the format of the resulting stack name.
/// Paths are relative to the workspace root and may themselves contain `@` and `:`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum StackOrigin {
    /// A directory's default Terraform workspace, named `DIRECTORY`.
    Directory(Box<str>),
    /// A non-default Terraform workspace, named `DIRECTORY@NAME`.
    Workspace { directory: Box<str>, name: Box<str> },
    /// One of a directory's backend files or `backend_environments`, named `DIRECTORY@NAME`.
    BackendFile { directory: Box<str>, name: Box<str> },
    /// A state file with no associated configuration, named after its path without the extension.
    StateOnly(Box<str>),
    /// State listed in an `external` block of the settings, named `BLOCK:NAME`.
    External { block: Box<str>, name: Box<str> },
}

impl StackOrigin {
    /// Returns the origin for a Terraform workspace in a directory.
    pub fn in_workspace(directory: &str, workspace: &str) -> Self {
        match workspace {
            DEFAULT_WORKSPACE => Self::Directory(directory.into()),
            name => Self::Workspace {
                directory: directory.into(),
                name: name.into(),
            },
        }
    }

    /// Parses a stack name that came from the user or from cached state, and doesn't match a known
    /// stack. Directories can contain `@` too, so the longest prefix that satisfies `is_directory`
    /// is taken as the directory, and the rest as the Terraform workspace.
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

    /// Returns the directory in which Terraform runs, or `None` for a lone or external state file.
    pub fn directory(&self) -> Option<&str> {
        match self {
            Self::Directory(directory)
            | Self::Workspace { directory, .. }
            | Self::BackendFile { directory, .. } => Some(directory),
            Self::StateOnly(_) | Self::External { .. } => None,
        }
    }

    /// Returns the origin with its path made relative to the directory `base`, or `None` if the
    /// stack isn't inside `base`.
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

    /// Returns the `NAME` part of `DIRECTORY@NAME`.
    pub fn suffix(&self) -> Option<&str> {
        match self {
            Self::Workspace { name, .. } | Self::BackendFile { name, .. } => Some(name),
            Self::Directory(_) | Self::StateOnly(_) | Self::External { .. } => None,
        }
    }

    /// Returns the name of the Terraform workspace, which is `default` for all other kinds of
    /// origin.
    pub(crate) fn workspace(&self) -> &str {
        match self {
            Self::Workspace { name, .. } => name,
            _ => DEFAULT_WORKSPACE,
        }
    }

    /// Whether the `stack` block for `DIRECTORY` also applies to this `DIRECTORY@NAME` stack. It
    /// does for backend files, and for Terraform workspaces that are listed in `workspaces`.
    pub fn uses_directory_block(&self, blocks: &StackBlocks) -> bool {
        match self {
            Self::Workspace { directory, name } => {
                let listed = blocks.listed_workspaces(directory).unwrap_or_default();
                listed.iter().any(|it| **it == **name)
            }
            _ => self.is_backend_file(),
        }
    }

    /// Finds the `stack` block in the settings that applies to this stack.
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
