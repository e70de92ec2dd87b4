//! Counts how many resources could be compared across stacks, and explains why the rest couldn't,
//! so that a clean result isn't mistaken for a complete one.
//!
//! For example, the resources of a stack with outdated state aren't compared. Everything left
//! unchecked for the same reason forms a [`Gap`]. This module is the single source of these
//! numbers. It works from each stack's outline, and only plans the stacks that the analyses in
//! `harm` need.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::SystemTime;

use gantrycd_base::text::describe_resource;
use gantrycd_claims::{RowRef, removed_parents};
use gantrycd_identity::overlap::RuleId;
use gantrycd_inputs::project::{LikelyRole, StackId, UnreadContent};
use gantrycd_inputs::settings::StateSettings;
use gantrycd_inputs::state::InventoryFact;
use gantrycd_plan::{GapExtent, GapReason, LazyStack};

use crate::harm::outputs::find_unknown_reads;
use crate::harm::overview::truncated_searches;
use crate::harm::state_gap::{StateGap, find_state_gap};
use crate::harm::uses::{find_unknown_uses, is_needed_by_others};
use crate::model::TruncatedSearches;
use crate::revision::touched::ChangeReach;
use crate::snapshot::Snapshot;

/// How many managed resources were compared. Each of the others belongs to one gap.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct Coverage {
    pub compared: usize,
    /// What wasn't compared, starting with the gap that contains the most resources.
    pub gaps: Vec<Gap>,
}

/// A *gap* is a part of the workspace that we couldn't check, such as the resources of a stack
/// without state. Reports call it "not checked". Each gap covers everything that was left out for
/// one [`GapReason`], and may also hide resources that can't be counted, such as those in an
/// unreadable file.
///
/// Other types whose names end in `Gap`, such as `AddressGap`, likewise say which information is
/// missing.
#[derive(Clone, PartialEq, Debug)]
pub struct Gap {
    pub reason: GapReason,
    pub extent: GapExtent,
    /// The affected stacks, sorted by name.
    pub stacks: Vec<StackId>,
    /// The affected stacks, starting with the one that has the most resources in this gap.
    pub main_stacks: Vec<StackId>,
    /// The gap's causes, starting with the one whose stacks have the most resources in it. Empty if
    /// most resources have no known cause.
    pub main_causes: Vec<Box<str>>,
}

impl Gap {
    /// Builds the part of a gap that lies in `stacks`, which must be sorted.
    pub fn in_stacks(snapshot: &Snapshot, reason: GapReason, stacks: Vec<StackId>) -> Self {
        let mut extent = GapExtent::default();
        for id in &stacks {
            if let Some(part) = snapshot.stacks.lazy(*id).outline.coverage.gaps.get(&reason) {
                extent.resources += part.resources;
                part.causes.iter().for_each(|cause| extent.add_cause(cause));
            }
        }
        Self::new(snapshot, reason, extent, stacks)
    }

    fn new(
        snapshot: &Snapshot,
        reason: GapReason,
        extent: GapExtent,
        stacks: Vec<StackId>,
    ) -> Self {
        let find_part = |id: &StackId| snapshot.stacks.lazy(*id).outline.coverage.gaps.get(&reason);
        let mut weights = BTreeMap::<&str, usize>::new();
        let mut without_cause = 0;
        for part in stacks.iter().filter_map(find_part) {
            if part.causes.is_empty() {
                without_cause += part.resources;
            }
            for cause in &part.causes {
                *weights.entry(cause).or_default() += part.resources;
            }
        }
        let mut main_causes = Vec::new();
        if 2 * without_cause <= extent.resources {
            main_causes.extend(extent.causes.iter().cloned());
            main_causes.sort_by_key(|cause| Reverse(weights.get(&**cause).copied()));
        }
        let mut main_stacks = stacks.clone();
        main_stacks.sort_by_cached_key(|id| Reverse(find_part(id).map(|part| part.resources)));
        Self {
            reason,
            extent,
            stacks,
            main_stacks,
            main_causes,
        }
    }
}

impl Coverage {
    pub fn total(&self) -> usize {
        self.compared
            + self
                .gaps
                .iter()
                .map(|it| it.extent.resources)
                .sum::<usize>()
    }
}

/// Computes the workspace's coverage. This omits the [truncated searches](truncated_searches),
/// which makes it fast enough to run on every keystroke.
pub fn count_coverage(snapshot: &Snapshot, settings: &StateSettings, now: SystemTime) -> Coverage {
    sum_workspace(snapshot, snapshot, None, settings, now).finish(snapshot)
}

/// Computes the workspace's coverage, including the searches that were truncated by a limit.
///
/// `review` holds the same stacks after comparison with the base revision. Its assumed states don't
/// improve coverage, but it knows about more removals and edits, and therefore about more uncertain
/// dependencies. If `change` is given, only the gaps that could hide one of its effects are
/// included.
pub fn count_reviewed_coverage(
    snapshot: &Snapshot,
    review: &Snapshot,
    change: Option<&ChangeReach>,
    settings: &StateSettings,
    now: SystemTime,
) -> Coverage {
    let mut sum = sum_workspace(snapshot, review, change, settings, now);
    sum.add_truncated_searches(truncated_searches(review));
    sum.finish(snapshot)
}

fn sum_workspace<'a>(
    snapshot: &Snapshot,
    review: &Snapshot,
    change: Option<&'a ChangeReach>,
    settings: &StateSettings,
    now: SystemTime,
) -> CoverageSum<'a> {
    let mut sum = CoverageSum {
        change,
        ..CoverageSum::default()
    };
    for stack in snapshot.stacks.iter_lazy() {
        sum.add_stack(
            snapshot,
            stack,
            state_gap_reason(snapshot, stack, settings, now),
        );
        sum.add_unknown_reads(review, stack.id);
    }
    sum.add_unread_parts(snapshot);
    let revision = review.revision.iter();
    let deleted = revision.flat_map(|it| it.deleted.values().filter(|old| it.hides_consumers(old)));
    for deleted in deleted.map(|it| it.id) {
        sum.gap(GapReason::DeletedStack, None)
            .add_cause(&deleted.label());
    }
    sum
}

pub fn count_stack_coverage(
    snapshot: &Snapshot,
    stack: StackId,
    settings: &StateSettings,
    now: SystemTime,
) -> Coverage {
    let mut sum = CoverageSum::default();
    let stack = snapshot.stacks.lazy(stack);
    sum.add_stack(
        snapshot,
        stack,
        state_gap_reason(snapshot, stack, settings, now),
    );
    sum.add_unknown_reads(snapshot, stack.id);
    sum.finish(snapshot)
}

fn state_gap_reason(
    snapshot: &Snapshot,
    stack: &LazyStack,
    settings: &StateSettings,
    now: SystemTime,
) -> Option<GapReason> {
    Some(match find_state_gap(snapshot, stack, settings, now)? {
        StateGap::Missing | StateGap::Unreadable | StateGap::OtherAddress(_) => GapReason::NoState,
        StateGap::UnfittingPlan(_) if stack.state.is_none() => GapReason::NoState,
        _ => GapReason::OldState,
    })
}

#[derive(Default)]
struct CoverageSum<'a> {
    change: Option<&'a ChangeReach>,
    /// A sink for the gaps that are irrelevant to `change`.
    unrelated: GapExtent,
    compared: usize,
    gaps: BTreeMap<GapReason, (GapExtent, Vec<StackId>)>,
    removed_parents: Option<Vec<(StackId, RuleId)>>,
}

impl CoverageSum<'_> {
    fn add_stack(&mut self, snapshot: &Snapshot, stack: &LazyStack, state_gap: Option<GapReason>) {
        if state_gap.is_none() && stack.state.is_none() && !stack.is_never_applied() {
            // The stack represents a Terraform workspace that doesn't exist.
            return;
        }
        if state_gap.is_none() && stack.is_unused_default_workspace() {
            // The `default` workspace is unused, so these resources aren't going to be created.
            return;
        }
        let coverage = &stack.outline.coverage;
        for (reason, extent) in &coverage.gaps {
            let sum = self.gap(*reason, Some(stack.id));
            sum.resources += extent.resources;
            extent.causes.iter().for_each(|cause| sum.add_cause(cause));
        }
        // If the cached state lacks some facts, its resources are still counted as compared,
        // because only one kind of breaking change can be missed.
        let state = if state_gap.is_none() {
            stack.state.as_ref()
        } else {
            None
        };
        let lacks = |fact| state.is_some_and(|it| it.file.lacks(fact));
        if lacks(InventoryFact::Mentions) || lacks(InventoryFact::PlainNames) {
            self.gap(GapReason::UnknownUses, Some(stack.id));
        }
        if lacks(InventoryFact::Arguments)
            && !lacks(InventoryFact::Mentions)
            && stack.tree.is_some()
            && stack.plan.is_none()
        {
            self.gap(GapReason::UnknownReplacements, Some(stack.id));
        }
        // Comparing outdated state proves nothing. With no state at all, the planned identities are
        // still compared.
        match state_gap.map(|reason| (reason, self.gap(reason, Some(stack.id)))) {
            Some((GapReason::OldState, gap)) => gap.resources += coverage.compared,
            _ => {
                self.compared += coverage.compared;
                self.add_possible_replacements(snapshot, stack);
                self.add_hidden_parents(snapshot, stack);
            }
        }
    }

    /// Moves resources from the compared count into a gap if the next apply might replace them and
    /// other stacks depend on them.
    fn add_possible_replacements(&mut self, snapshot: &Snapshot, stack: &LazyStack) {
        for (row, address) in &stack.outline.coverage.uncertain_rows {
            let stack = stack.id;
            let row = *row;
            if is_needed_by_others(snapshot, RowRef { stack, row }) {
                self.compared -= 1;
                let gap = self.gap(GapReason::MayReplace, Some(stack));
                gap.resources += 1;
                gap.add_cause(&describe_resource(address, stack.name()));
            }
        }
    }

    /// Records a gap for each resource whose parent is unknown and could be an object that another
    /// stack removes.
    fn add_hidden_parents(&mut self, snapshot: &Snapshot, stack: &LazyStack) {
        for (content, address) in &stack.outline.coverage.hidden_parents {
            let removed =
                (self.removed_parents).get_or_insert_with(|| removed_parents(&snapshot.claims));
            let may_contain = |(owner, parent): &(StackId, RuleId)| {
                *owner != stack.id && parent.rule().may_meet(content.rule())
            };
            if removed.iter().any(may_contain) {
                let gap = self.gap(GapReason::HiddenParent, Some(stack.id));
                gap.add_cause(&describe_resource(address, stack.id.name()));
            }
        }
    }

    fn add_unknown_reads(&mut self, snapshot: &Snapshot, reader: StackId) {
        for output in find_unknown_reads(snapshot, reader) {
            self.gap(GapReason::UnknownRead, Some(reader))
                .add_cause(&output);
        }
        for argument in find_unknown_uses(snapshot, reader) {
            self.gap(GapReason::UnknownId, Some(reader))
                .add_cause(argument);
        }
    }

    fn add_truncated_searches(&mut self, truncated: &TruncatedSearches) {
        for search in &truncated.0 {
            self.gap(GapReason::Limit, Some(search.stack))
                .add_cause(&search.limit.to_string());
        }
        // The list already contained the stacks whose plans exceed a limit, so restore its order
        // and drop repeats.
        if let Some((_, stacks)) = self.gaps.get_mut(&GapReason::Limit) {
            stacks.sort_unstable();
            stacks.dedup();
        }
    }

    /// Records the unread files and directories of the workspace, which could hide entire stacks.
    fn add_unread_parts(&mut self, snapshot: &Snapshot) {
        let mut add = |reason, path: &Path| {
            self.gap(reason, None).add_cause(&snapshot.relative(path));
        };
        let missing = &snapshot.missing_content;
        for (path, unread) in snapshot.unread_paths.iter() {
            match unread.content {
                UnreadContent::Values => add(GapReason::UnreadableValues, path),
                _ => add(GapReason::UnreadableFile, path),
            }
        }
        for path in &missing.encrypted_files {
            add(GapReason::EncryptedFile, path);
        }
        for location in snapshot.unread_stack_files() {
            add(GapReason::UnreadUnits, &location.path);
        }
        for path in &missing.empty_submodules {
            add(GapReason::EmptySubmodule, path);
        }
        for name in BTreeSet::from_iter(missing.unread_formats.values()) {
            self.gap(GapReason::UnreadFormat, None).add_cause(name);
        }
        if missing.is_sparse {
            self.gap(GapReason::SparseCheckout, None);
        }
        for unused in snapshot.unused_directories.iter() {
            let gap = match unused.role() {
                LikelyRole::Stack => self.gap(GapReason::UnnamedStack, None),
                LikelyRole::Unclear => self.gap(GapReason::StackOrModule, None),
                LikelyRole::Module => continue,
            };
            gap.resources += unused.count_resources();
            gap.add_cause(&snapshot.relative(&unused.module.directory));
        }
    }

    fn gap(&mut self, reason: GapReason, stack: Option<StackId>) -> &mut GapExtent {
        if self
            .change
            .is_some_and(|change| !change.is_hidden_by(reason, stack))
        {
            return &mut self.unrelated;
        }
        let (extent, stacks) = self.gaps.entry(reason).or_default();
        stacks.extend(stack.filter(|stack| stacks.last() != Some(stack)));
        extent
    }

    fn finish(self, snapshot: &Snapshot) -> Coverage {
        let mut gaps: Vec<_> = self
            .gaps
            .into_iter()
            .map(|(reason, (extent, stacks))| Gap::new(snapshot, reason, extent, stacks))
            .collect();
        gaps.sort_by_key(|gap| Reverse(gap.extent.resources));
        Coverage {
            compared: self.compared,
            gaps,
        }
    }
}
