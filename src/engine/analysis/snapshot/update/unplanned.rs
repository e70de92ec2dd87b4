//! Finds the stacks of a workspace without planning them.

use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_inputs::project::Workspace;
use gantrycd_plan::{LazyStack, PinnedFiles, StackOutline, Stacks};

use crate::Snapshot;

use super::AnalysisCache;

impl Snapshot {
    /// A snapshot with the files, the settings and the inputs of each stack. Its outlines and indexes
    /// are empty, so no check may read it.
    pub fn without_plans(mut workspace: Workspace) -> Self {
        workspace.update_units();
        let mut changes = std::mem::take(&mut workspace.pending_changes);
        changes.files = workspace.config_files.keys().cloned().collect();
        changes.github = true;
        let mut analysis = AnalysisCache::new(&workspace);
        analysis.snapshot.packages = workspace.packages.clone();
        analysis.load_changed_files(&workspace, &changes);
        let inputs = analysis.update_input_sources(&workspace, &changes);
        analysis.update_registry(&workspace);
        let module_changes = analysis.update_modules(&changes);
        let stacks = analysis.discover_stacks(&workspace, &changes, &module_changes, &inputs);
        let unplanned = analysis.resolve_inputs(&workspace, stacks).map(|input| {
            let (results, toolchain) = (
                (StackOutline::default(), Digest::new(())),
                input.read_toolchain(),
            );
            let (registry, files) = (&analysis.snapshot.registry, PinnedFiles::default());
            let mut stack = LazyStack::deferred(input, results, registry, toolchain, files);
            stack.digest = None;
            Arc::new(stack)
        });
        analysis.snapshot.stacks = Stacks::new(unplanned.stacks);
        analysis.snapshot
    }
}
