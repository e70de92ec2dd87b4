//! Keeps a lightweight copy of the analysis in step with the files, without planning any stack
//! (predicting its next apply) until a query needs it.
//!
//! This keeps the editor responsive: after an edit to a module with hundreds of callers, hovering
//! over `var.name` doesn't have to wait until they have all been planned.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_claims::ClaimIndex;
use gantrycd_inputs::project::{StackId, StackInput, Workspace, discover};
use gantrycd_plan::{LazyStack, Stacks, plan_stack, with_address_outputs};

use super::discovery::StackUpdates;
use super::{AnalysisCache, Analyzer};
use crate::snapshot::Snapshot;
use crate::snapshot::diff::SnapshotDiff;
use crate::snapshot::stack_cache::AnalyzedStack;
use crate::snapshot::units::UnitIndex;

/// A copy of the analysis that reflects the latest files, but only plans a stack when a query needs
/// it.
pub struct Draft {
    pub workspace: Workspace,
    analysis: AnalysisCache,
}

impl Draft {
    /// Copies the analyzer's latest results. Call [`Self::update`] before using the draft.
    pub fn new(mut workspace: Workspace, analyzer: &Analyzer) -> Self {
        workspace.cache = None;
        let analysis = analyzer.cache.clone();
        Self {
            analysis: analysis.unwrap_or_else(|| AnalysisCache::new(&workspace)),
            workspace,
        }
    }

    /// Returns the snapshot with the latest files. Checks must not run on it, because its stack
    /// outlines and claims still come from the last full analysis, or are empty if there was none.
    pub fn snapshot(&self) -> &Snapshot {
        &self.analysis.snapshot
    }

    /// Applies the workspace's pending changes, resolving new inputs for the affected stacks
    /// without planning them.
    pub fn update(&mut self) {
        let workspace = &mut self.workspace;
        let analysis = &mut self.analysis;
        if workspace.pending_changes.is_empty() && !analysis.is_new {
            return;
        }
        let previous = analysis.snapshot.stacks.clone();
        let (mut changes, _, stacks) = analysis.read_changes(workspace);
        let stacks = analysis.resolve_inputs(workspace, stacks);
        let mut stacks = stacks.map(with_address_outputs);
        let snapshot = &mut analysis.snapshot;
        snapshot.update_readable_states(&mut stacks);
        let stacks = stacks.map(|mut input| {
            input.scopes = input.scopes.with_label_ids(&analysis.label_ids);
            input.readable_states = snapshot.outputs.states.clone();
            let outline = previous.get_lazy(input.id).map(|it| it.outline.clone());
            let outline = outline.unwrap_or_default();
            Arc::new(LazyStack::unplanned(input, outline, &snapshot.registry))
        });
        let changed: BTreeSet<_> = stacks.stacks.iter().map(|stack| stack.id).collect();
        snapshot.stacks = if stacks.are_all {
            Stacks::new(stacks.stacks)
        } else {
            previous.with_versions(stacks.stacks)
        };
        snapshot.update_node_index(&previous, &changed);
        analysis.update_unit_index(workspace, &mut changes, &previous, changed.iter().copied());
        analysis.update_skipped_files(
            workspace,
            &mut SnapshotDiff {
                stacks: changed,
                ..SnapshotDiff::default()
            },
        );
        analysis.is_new = false;
    }

    /// Plans the given stacks and returns a snapshot that contains no others. Checks can run on the
    /// result.
    pub fn plan_only(&self, ids: BTreeSet<StackId>) -> Snapshot {
        let all = self.snapshot();
        let planned = StackUpdates::some(ids).map(|id| {
            let stack = plan_stack(StackInput::clone(all.stacks.lazy(id)), &all.registry, None);
            let AnalyzedStack { stack, facts } = AnalyzedStack::new(stack, &all.registry, None);
            (Arc::new(stack), Arc::new(facts))
        });
        let (stacks, facts) = planned.stacks.into_iter().unzip();
        let stacks = Stacks::new(stacks);
        let mut snapshot = Snapshot {
            units: Arc::new(UnitIndex::new(&self.workspace, &stacks)),
            stacks,
            claims: ClaimIndex::default(),
            elsewhere: None,
            module_nodes: Default::default(),
            unused_directories: Arc::default(),
            ..all.clone()
        };
        snapshot.update_indexes(&Stacks::default(), facts);
        snapshot
    }

    /// Whether a stack elsewhere may use the module in `directory`, through a module call or
    /// Terragrunt.
    pub fn is_called(&self, directory: &Path) -> bool {
        self.analysis.terragrunt_modules.contains(directory)
            || discover::called_directories(&self.analysis.modules).contains(directory)
    }
}

impl Snapshot {
    /// Builds a [draft snapshot](Draft::snapshot), for commands that only need the list of stacks.
    pub fn without_plans(workspace: Workspace) -> Self {
        let mut draft = Draft::new(workspace, &Analyzer::default());
        draft.update();
        draft.analysis.snapshot
    }
}
