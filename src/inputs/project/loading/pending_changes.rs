//! The changes of a workspace that the analysis has not seen yet.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::config::ConfigFile;
use crate::project::{StackId, is_same_arc};

/// The inputs that changed since the last snapshot.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct PendingChanges {
    /// Configuration files that were added, changed or removed.
    pub files: BTreeSet<Arc<Path>>,
    /// A state changed, or a file of another kind was added or removed.
    pub states_or_listing: bool,
    /// A stored state has a new content. `states_or_listing` is then set too.
    pub stored_states: bool,
    /// The cache of GitHub, a settings file for GitHub or a workflow changed.
    pub github: bool,
    /// `exclude` or a `stack` block changed, or the set of backend files and `var_files`.
    pub layout: bool,
    /// The list of installed modules or of stored packages changed.
    pub manifests: bool,
    /// Any Terragrunt unit may have a new version.
    pub units: bool,
    /// The directories of single units with a new version.
    pub edited_units: Vec<Arc<Path>>,
    /// Files that expressions read, for example with `file()`, may have changed.
    pub file_dependencies: bool,
    /// The editor's settings give variables other values.
    pub editor_variables: bool,
    /// The organization index has other stacks.
    pub other_stacks: bool,
    /// Units may have read a file that an overlay hides or reveals.
    pub(crate) overlay: bool,
    /// Stacks that must be planned again, even if their inputs seem equal.
    pub stacks: BTreeSet<StackId>,
}

impl PendingChanges {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Records a file if its parsed version was replaced.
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
