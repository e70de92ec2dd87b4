//! Plans the stacks whose inputs have changed, as part of an incremental snapshot update. A plan
//! here is our own prediction of the next apply, made without running Terraform.
//!
//! Planning is expensive, so a result is reused where possible: from the previous snapshot, from
//! plans stored while analyzing another revision, or from the cache on disk. Upstream state is an
//! input too, so a new state for stack `network` affects every stack that reads it with
//! `terraform_remote_state`.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_claims::StackFacts;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{PendingChanges, ReadableStates, StackInput, Workspace};
use gantrycd_plan::{LazyStack, Stack, StackSummary, Stacks, plan_stack, with_address_outputs};
use rayon::prelude::*;
use rustc_hash::FxHashSet;

use super::discovery::{DiscoveredStack, StackUpdates};
use super::inputs::InputChanges;
use super::reviewed_plans::reuse_plan;
use super::{AnalysisCache, MAX_ACTIVE_STACKS, Purpose};
use crate::snapshot::Snapshot;
use crate::snapshot::labels::{find_label_ids, has_imported_labels};
use crate::snapshot::stack_cache::{AnalyzedStack, StackCache};

impl AnalysisCache {
    pub(super) fn keep_reviewed_plan(&self, plan: Stack) {
        let registry = &self.snapshot.registry;
        let AnalyzedStack { stack, facts } = AnalyzedStack::new(plan, registry, None);
        stack.set_summary(StackSummary::new(&stack));
        self.reviewed_plans
            .insert(&stack.into_packed(registry).into(), &facts.into());
    }

    pub(super) fn resolve_inputs(
        &self,
        workspace: &Workspace,
        stacks: StackUpdates<DiscoveredStack>,
    ) -> StackUpdates<StackInput> {
        stacks.map(|(stack, tree)| {
            let mut input = self.snapshot.sources.resolve(workspace, stack, tree);
            workspace.add_assumptions_to(&mut input);
            let input = input.with_computed_calls(workspace, &self.modules);
            input.with_stale_downloads_marked()
        })
    }

    /// Plans the stacks whose inputs changed, and returns their new facts.
    ///
    /// Planning can reveal the account ID behind a scope label such as `prod`. Stacks whose labels
    /// resolve differently as a result are planned a second time.
    pub(super) fn plan_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        inputs: &InputChanges,
        stacks: StackUpdates<DiscoveredStack>,
    ) -> Vec<Arc<StackFacts>> {
        let stacks = self.resolve_inputs(workspace, stacks);
        let mut stacks = stacks.map(with_address_outputs);
        self.snapshot.update_readable_states(&mut stacks);
        if let Some(cache) = &workspace.cache {
            let files = changes
                .files
                .par_iter()
                .filter_map(|path| self.snapshot.files.get(path));
            files.for_each(|file| file.restore_syntax_errors(cache));
            self.snapshot.cache = Some(cache.clone());
        }
        let has_new_settings = stacks.are_all || matches!(inputs, InputChanges::All);
        let previous = self.snapshot.stacks.clone();
        let mut facts = self.plan_resolved_stacks(workspace, changes, stacks);
        let shows_other_scopes = |id| {
            let old = &previous.lazy(id).outline.shown_scopes;
            let new = &self.snapshot.stacks.lazy(id).outline.shown_scopes;
            old != new
        };
        let may_change_labels = has_new_settings
            || self.has_imported_labels
            || facts.iter().any(|it| shows_other_scopes(it.id));
        if !may_change_labels || self.purpose == Purpose::Review {
            return facts;
        }
        self.has_imported_labels = has_imported_labels(&self.snapshot);
        let label_ids = find_label_ids(&self.snapshot, &facts);
        if label_ids != self.label_ids {
            self.label_ids = label_ids;
            let stacks = self.find_stacks_with_new_label_ids();
            let again = self.plan_resolved_stacks(workspace, changes, stacks);
            let ids: FxHashSet<_> = again.iter().map(|facts| facts.id).collect();
            facts.retain(|facts| !ids.contains(&facts.id));
            facts.extend(again);
        }
        facts
    }

    fn find_stacks_with_new_label_ids(&self) -> StackUpdates<StackInput> {
        let stacks = self
            .snapshot
            .stacks
            .iter_lazy()
            .filter(|it| it.scopes != it.scopes.with_label_ids(&self.label_ids));
        StackUpdates::some(stacks.map(|stack| StackInput::clone(stack)))
    }

    fn plan_resolved_stacks(
        &mut self,
        workspace: &Workspace,
        changes: &PendingChanges,
        stacks: StackUpdates<StackInput>,
    ) -> Vec<Arc<StackFacts>> {
        let snapshot = &self.snapshot;
        let are_many = stacks.stacks.len() > MAX_ACTIVE_STACKS;
        let cache = StackCache::new(workspace, snapshot);
        let kept = match self.purpose {
            Purpose::Merge => &self.merged_plans,
            Purpose::Edit | Purpose::Review => &self.reviewed_plans,
        };

        let planned = stacks.map(|mut input| {
            self.interrupt.stop_if_outdated();
            input.scopes = input.scopes.with_label_ids(&self.label_ids);
            let states = &snapshot.outputs.states;
            let current = snapshot.stacks.get_lazy(input.id);
            let previous = if changes.stacks.contains(&input.id) {
                None
            } else {
                current
            };
            if let Some(previous) = previous {
                input.overlay = previous.overlay.clone();
                input.readable_states = states.select(&previous.outline.read_states);
                if previous.has_same_inputs(&input) {
                    return (previous.with_date_of(&input), None);
                }
            }
            input.readable_states = states.clone();
            input.overlay = workspace.overlay.clone();
            if let Some(plan) = kept.find(&input) {
                return (plan.stack, Some(plan.facts));
            }
            if let Some(stack) = snapshot.reuse_plan_of_checkout(&input) {
                return (stack, snapshot.checkout().claims.shared_facts(input.id));
            }
            let (stack, facts) = analyze(
                input,
                previous,
                &snapshot.registry,
                cache.as_ref(),
                are_many,
            );
            match self.purpose {
                Purpose::Edit => {}
                Purpose::Merge => kept.replace(&stack, &facts),
                Purpose::Review => kept.insert(&stack, &facts),
            }
            (stack, Some(facts))
        });
        let (stacks, facts): (Vec<_>, Vec<_>) = planned.stacks.into_iter().unzip();
        self.snapshot.stacks = if planned.are_all {
            Stacks::new(stacks)
        } else {
            self.snapshot.stacks.with_versions(stacks)
        };
        facts.into_iter().flatten().collect()
    }
}

fn analyze(
    input: StackInput,
    previous: Option<&Arc<LazyStack>>,
    registry: &Arc<IdentityRegistry>,
    cache: Option<&StackCache>,
    are_many: bool,
) -> (Arc<LazyStack>, Arc<StackFacts>) {
    let plan = |input: StackInput| {
        let before = previous.and_then(|it| it.if_planned());
        plan_stack(input, registry, before.map(|it| &**it))
    };
    let AnalyzedStack { mut stack, facts } = match cache {
        Some(cache) => cache.analyze(input, plan),
        None => AnalyzedStack::new(plan(input), registry, None),
    };
    // Leave a stack that is being edited unpacked, because the next keystroke plans it again and
    // needs all its resource instances.
    let is_packed = previous.is_none() || are_many;
    match cache {
        Some(cache) => cache.summarize(&mut stack),
        None if is_packed => stack.set_summary(StackSummary::new(&stack)),
        None => {}
    }
    // Computing the facts and the summary reads block bodies, so this has to come afterward.
    if are_many && stack.if_planned().is_some() {
        stack.drop_root_bodies();
    }
    if is_packed {
        stack = stack.into_packed(registry);
    }
    (Arc::new(stack), Arc::new(facts))
}

impl Snapshot {
    /// Reuses the checkout's plan for a stack while analyzing a merge with the base branch. The
    /// checkout's plan already includes the user's edit, and is valid unless the base branch
    /// changes the same stack.
    fn reuse_plan_of_checkout(&self, input: &StackInput) -> Option<Arc<LazyStack>> {
        self.merge.as_ref()?;
        let own = self.checkout().stacks.get_lazy(input.id)?;
        // Matching the plan's inputs isn't enough, because a later query may read a file that the
        // plan didn't need.
        let reused = reuse_plan(own, input)?;
        (!own.reads_from(&input.overlay)).then_some(reused)
    }

    /// Rebuilds the set of readable states if any stack's state changed, and adds the downstream
    /// stacks that read a changed state to `updates`.
    pub(super) fn update_readable_states(&mut self, updates: &mut StackUpdates<StackInput>) {
        let previous = &self.stacks;
        let offers_other_state = |input: &StackInput| {
            let old = previous.get_lazy(input.id);
            old.is_none_or(|old| old.list_exported_states().ne(input.list_exported_states()))
        };
        let is_count_changed = updates.are_all && updates.stacks.len() != previous.len();
        if !is_count_changed && !updates.stacks.iter().any(offers_other_state) {
            return;
        }
        let mut inputs: BTreeMap<_, _> = updates.stacks.iter().map(|it| (it.id, it)).collect();
        let others = previous.iter_lazy().filter(|_| !updates.are_all);
        let mut others: Vec<_> = others.filter(|it| !inputs.contains_key(&it.id)).collect();
        inputs.extend(others.iter().map(|&stack| (stack.id, &***stack)));
        let states = ReadableStates::new(inputs.values().copied());
        others.retain(|it| states.select(&it.outline.read_states) != it.readable_states);
        let readers = others.into_iter().map(|reader| StackInput::clone(reader));
        updates.stacks.extend(readers);
        self.outputs.states = states;
    }
}
