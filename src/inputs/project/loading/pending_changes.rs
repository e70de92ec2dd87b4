//! Tracks which inputs have changed since the workspace was last analyzed.
//!
//! Edits and reloads record their changes here. The analysis uses them to build its next snapshot,
//! recomputing only what they affect.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::config::ConfigFile;
use crate::project::{StackId, is_same_arc};

/// The inputs that have changed since the last snapshot.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct PendingChanges {
    /// Configuration files that were added, changed or removed.
    pub files: BTreeSet<Arc<Path>>,
    /// Some state has changed, or a file other than configuration was added or removed.
    pub states_or_listing: bool,
    /// A state file has new contents that can be cached. This implies `states_or_listing`.
    pub stored_states: bool,
    /// The cached GitHub data, a GitHub settings file or a workflow has changed.
    pub github: bool,
    /// Something that determines which files are read has changed, such as `exclude`, a `stack`
    /// block, or the set of backend files and `var_files`. Changes to provider files also set this.
    pub layout: bool,
    /// The modules installed by `init` or the packages downloaded by `refresh` have changed.
    pub manifests: bool,
    /// Any number of Terragrunt units may have changed.
    pub units: bool,
    /// The directories of individual Terragrunt units that have changed.
    pub edited_units: Vec<Arc<Path>>,
    /// Files that expressions read, for example with `file()`, may have changed.
    pub file_dependencies: bool,
    /// The variable values in the editor's settings have changed.
    pub editor_variables: bool,
    /// The stacks that other repositories published to the organization index have changed.
    pub other_stacks: bool,
    /// The overlay of older file versions has changed, which may affect files that Terragrunt units
    /// read.
    pub(crate) overlay: bool,
    /// Stacks that must be planned again, even if their inputs appear unchanged.
    pub stacks: BTreeSet<StackId>,
}

impl PendingChanges {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Marks `path` as changed unless `before` and `after` are the same parse result.
    pub(crate) fn add_if_changed(
        &mut self,
        path: &Arc<Path>,
        before: Option<&Arc<ConfigFile>>,
        after: Option<&Arc<ConfigFile>>,
    ) {
        if !is_same_arc(before, after) {
            self.files.insert(path.clone());
        }
    }
}
