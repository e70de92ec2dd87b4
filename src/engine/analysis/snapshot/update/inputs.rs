//! Updates the files and settings that supply variable values and backend configuration, and
//! determines which stacks a change to them may affect.
//!
//! Editing `prod.tfvars` only affects the stacks that may read it, whereas editing a GitHub
//! workflow, which can set `TF_VAR_env`, affects all stacks.

use gantrycd_inputs::project::{
    InputSources, PendingChanges, StackId, StackInput, WORKSPACE_FILE, Workspace, is_variables_file,
};
use gantrycd_inputs::settings::Settings;

use crate::snapshot::Snapshot;
use rustc_hash::FxHashSet;
use std::path::Path;
use std::sync::Arc;

use super::AnalysisCache;

/// How much has changed among the files and settings that supply stack inputs.
pub(super) enum InputChanges {
    None,
    /// The contents of a single `.tfvars` or backend file changed.
    File {
        path: Arc<Path>,
        /// The variables whose values may change in any stack that declares them. See
        /// [`InputSources::replace_file`].
        names: Vec<Box<str>>,
    },
    All,
}

impl InputChanges {
    /// Finds the stacks whose variable values or backend configuration may have changed.
    pub(super) fn find_stacks(&self, snapshot: &Snapshot) -> FxHashSet<StackId> {
        let (path, names) = match self {
            Self::None => return FxHashSet::default(),
            Self::All => return snapshot.stacks.ids().collect(),
            Self::File { path, names } => (path, names),
        };
        let declares = |stack: &StackInput, name: &str| {
            stack
                .module()
                .is_some_and(|root| root.variables.contains(name))
        };
        let passing = snapshot.github().directories_with_file(path);
        let directories: FxHashSet<_> = path
            .ancestors()
            .chain(passing)
            .map(Path::as_os_str)
            .collect();
        let stacks = snapshot.stacks.iter_lazy().filter(|stack| {
            directories.contains(stack.directory.as_os_str())
                || names.iter().any(|name| declares(stack, name))
        });
        stacks
            .map(|stack| stack.id)
            .chain(snapshot.stacks_given_file(path))
            .collect()
    }
}

impl AnalysisCache {
    /// Updates the sources of variable values and backend configuration, and reports what changed.
    /// The changed files must already be in the snapshot.
    pub(super) fn update_input_sources(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
    ) -> InputChanges {
        let snapshot = &mut self.snapshot;
        if !(self.is_new || changes.github || changes.editor_variables || changes.layout) {
            let paths: Vec<_> = changes
                .files
                .iter()
                .filter(|path| {
                    has_inputs(workspace, path) || snapshot.sources.has_other_owner(workspace, path)
                })
                .collect();
            if paths.is_empty() {
                return InputChanges::None;
            }
            let old = &snapshot.sources.workspace_file;
            let new = &workspace.workspace_file;
            if paths.iter().all(|path| path.ends_with(WORKSPACE_FILE))
                && old.agrees_with(new, Settings::gives_same_inputs)
            {
                Arc::make_mut(&mut snapshot.sources).workspace_file = new.clone();
                return InputChanges::None;
            }
            if let [path] = paths[..]
                && !path.ends_with(WORKSPACE_FILE)
                && snapshot.sources.has_file(path)
                && let Some(file) = snapshot.files.get(path)
            {
                let names = Arc::make_mut(&mut snapshot.sources).replace_file(file);
                return InputChanges::File {
                    path: path.clone(),
                    names,
                };
            }
        }
        let mut github = snapshot.sources.github.clone();
        if changes.github {
            let files = changes.files.iter().filter_map(|it| snapshot.file(it));
            github = Arc::new(github.updated(files, &workspace.github_caches));
        }
        snapshot.sources = Arc::new(InputSources::new(workspace, github));
        InputChanges::All
    }
}

/// Whether a file can supply variable values or backend configuration.
fn has_inputs(workspace: &Workspace, path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name == WORKSPACE_FILE
        || is_variables_file(&name)
        || workspace.listing.passed_files.paths.contains(path)
}
