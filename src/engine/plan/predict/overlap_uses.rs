//! Adds overlap *uses* to a stack's predicted plan. A use records that a resource fills a slot,
//! takes part in a list, or is or belongs to a parent, any of which can conflict with a different
//! resource in another stack.
//!
//! ```hcl
//! # This resource isn't in the state yet.
//! resource "aws_s3_bucket_policy" "logs" {
//!   count  = var.has_policy ? 1 : 0
//!   bucket = "acme-logs"
//! }
//! ```
//!
//! This policy has no identity of its own, but it fills a *slot*, because a bucket has only one
//! policy. We therefore add a [row](gantrycd_identity::StateRow) for it, but only if the apply is
//! certain to create it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_identity::Mode;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_inputs::project::{ResourceId, RowId};
use index_vec::IndexVec;
use rustc_hash::FxHashSet;

use crate::model::{
    Action, GapReason, NewName, OverlapUse, ResolvedRow, StackPlan, TagMention, Uncertainty,
};
use crate::overlaps::{OverlapFinder, OverlapRow, StackConfiguration};

use super::Planner;
use super::successors::successors_in_unread_modules;

impl Planner<'_> {
    /// Finds the overlap uses of all rows. A candidate in `without_identity` is added to the plan
    /// if it has a use, or an identity that only an ignore comment or unknown tags keep from it.
    pub(super) fn plan_overlaps(
        &self,
        mut without_identity: Vec<ResolvedRow>,
        plan: &mut StackPlan,
    ) {
        let stack = self.stack;
        let uses = &mut plan.overlap_uses;
        let configuration = StackConfiguration::new(
            stack,
            &plan.rows,
            self.evaluations,
            self.tag_mention == TagMention::InCode,
        );
        let mut finder = OverlapFinder::new(stack, self.registry, Some(&configuration));
        plan.new_names = self.find_new_names(&mut finder, &without_identity);
        let blocks: FxHashSet<_> = without_identity
            .iter()
            .filter_map(|row| row.resource_id)
            .collect();
        let mut add_uses = |id: RowId, row: &ResolvedRow| {
            let count = uses.len();
            let is_new = stack.record(id).is_none();
            finder.add_uses(&OverlapRow::new(stack, id, row), uses);
            if is_new && uses.len() > count {
                match row.address.mode {
                    Mode::Data => self.mark_possible_reader(row, &mut uses[count..]),
                    Mode::Managed if self.evaluations.is_certainly_created(&row.address) => {}
                    Mode::Managed => uses.truncate(count),
                }
            }
            // A new resource without a use isn't added as a row, so report the gap on its block
            // instead.
            if is_new
                && uses.len() == count
                && finder.gaps.by_row.remove(&id) == Some(Some(GapReason::UnknownEndpoint))
                && let Ok(at) = plan
                    .unidentified
                    .binary_search_by_key(&row.resource_id, |it| Some(it.block))
            {
                plan.unidentified[at].gap = GapReason::UnknownEndpoint.into();
            }
            self.mark_unread_uses(row, &mut uses[count..]);
            self.remove_disabled_contents(row, &mut uses[count..]);
            uses.len() > count
        };
        for (id, row) in plan.rows.iter_enumerated() {
            add_uses(id, row);
        }
        let mut next = plan.rows.next_idx();
        without_identity.retain(|row| {
            let is_needed = add_uses(next, row)
                || row.extras.ignored_claim.is_some()
                || row.extras.untagged_claim.is_some();
            next += usize::from(is_needed);
            is_needed
        });
        if self.without_defaults.needs_objects() {
            self.resolve_foreign_parents(&mut finder, &plan.rows, uses);
        }
        let unknown = plan
            .unidentified
            .iter()
            .map(|it| it.block)
            .filter(|it| !blocks.contains(it));
        self.add_unknown_slots(&mut finder, uses, unknown);
        plan.key_gaps = finder.finish(uses);
        plan.shown_scopes
            .extend(self.evaluations.find_shown_scopes());
        plan.rows.extend(without_identity);
        self.mark_parents_from_outputs(plan);
    }

    /// Marks a new data source's uses as uncertain if its instance may not exist.
    fn mark_possible_reader(&self, row: &ResolvedRow, uses: &mut [OverlapUse]) {
        let evaluations = self.evaluations;
        let address = &row.address;
        let is_declared = |id| evaluations.is_declared_with_defaults(address, id);
        if !row.resource_id.is_some_and(is_declared) || !evaluations.is_certainly_created(address) {
            let uncertainty = Arc::new(Uncertainty::UnknownInstances(address.to_string().into()));
            for used in uses {
                used.uncertainty = Some(uncertainty.clone());
            }
        }
    }

    /// Marks a new contained resource as uncertain if its parent may come from another stack's
    /// output, which can change when that stack is applied.
    fn mark_parents_from_outputs(&self, plan: &mut StackPlan) {
        let Some(evaluation) = self.evaluation.without_outputs() else {
            return;
        };
        for used in &mut plan.overlap_uses {
            let address = plan.rows[used.row].planned_address();
            if used.action == Action::Create
                && used.role() == OverlapRole::Content
                && let Some(resource) = evaluation.resource_at(address)
                && let Some(path) = used
                    .rule()
                    .naming_attributes()
                    .find(|path| !evaluation.argument_at(&resource, path).is_wholly_known())
            {
                used.uncertainty =
                    Some(Uncertainty::UnknownArgument(format!("{address}.{path}").into()).into());
            }
        }
    }

    /// Detects resources that leave a parent outside this stack because a reference was edited,
    /// such as `topic_arn = data.aws_sns_topic.other.arn`, and updates all of their keys. Resolving
    /// references is slow, so the common case of a parent in the same stack is skipped.
    fn resolve_foreign_parents(
        &self,
        finder: &mut OverlapFinder,
        rows: &IndexVec<RowId, ResolvedRow>,
        uses: &mut Vec<OverlapUse>,
    ) {
        let is_content = |used: &OverlapUse| used.role() == OverlapRole::Content;
        let parents = uses
            .iter()
            .filter(|used| used.role() == OverlapRole::Parent);
        let parents: FxHashSet<_> = parents.map(|used| used.key).collect();
        let foreign = uses.iter().filter(|used| {
            matches!(used.action, Action::Keep | Action::Update | Action::Replace)
                && is_content(used)
                && !parents.contains(&used.key)
        });
        let mut edited = BTreeMap::new();
        for id in foreign.map(|used| used.row).collect::<BTreeSet<_>>() {
            let row = OverlapRow {
                resolves_references: true,
                ..OverlapRow::new(self.stack, id, &rows[id])
            };
            let mut found = Vec::new();
            finder.add_uses(&row, &mut found);
            if found.iter().any(|used| is_content(used) && !used.stays()) {
                edited.insert(id, found);
            }
        }
        if !edited.is_empty() {
            uses.retain(|used| !edited.contains_key(&used.row));
            uses.extend(edited.into_values().flatten());
            uses.sort_by_key(|used| used.row);
        }
    }

    /// Records the resource types whose destroyed slots the same apply may fill again, through an
    /// unread module or one of the `blocks` with unknown instances.
    fn add_unknown_slots(
        &self,
        finder: &mut OverlapFinder,
        uses: &[OverlapUse],
        blocks: impl Iterator<Item = ResourceId>,
    ) {
        let destroyed = uses
            .iter()
            .filter(|it| it.action == Action::Destroy && it.role() == OverlapRole::Slot);
        let types: BTreeSet<_> = destroyed.map(|used| &*used.rule().resource_type).collect();
        if types.is_empty() {
            return;
        }
        for successor in successors_in_unread_modules(self.evaluations, &types) {
            if let Some(uncertainty) = successor.uncertainty {
                finder.add_unknown_slots(&successor.resource_type, || uncertainty.clone());
            }
        }
        for (_, resource_type, name) in
            blocks.filter_map(|id| self.evaluations.resource(id).base().resource())
        {
            finder.add_unknown_slots(resource_type, || {
                Uncertainty::UnknownInstances(format!("{resource_type}.{name}").into())
            });
        }
    }

    /// Lists the unique names of resources that have no identity but are certain to be created or
    /// imported, sorted by block.
    fn find_new_names(
        &self,
        finder: &mut OverlapFinder,
        without_identity: &[ResolvedRow],
    ) -> Vec<NewName> {
        let mut names = Vec::new();
        // These rows are all new, so use a position past the end of the state.
        let position = RowId::new(self.stack.record_count());
        for row in without_identity {
            if matches!(row.change.action, Action::Create | Action::Import) {
                let count = names.len();
                finder.add_new_names(&OverlapRow::new(self.stack, position, row), &mut names);
                if names.len() > count && !self.evaluations.is_certainly_created(&row.address) {
                    names.truncate(count);
                }
            }
        }
        names.sort_by_key(|name| name.block);
        names
    }

    /// Removes a resource from its parents if a variable default disables it, or marks the use as
    /// uncertain if defaults can't be trusted.
    ///
    /// A default is too weak to prove a breaking change, but the stack that owns the parent still
    /// has to wait for this one.
    fn remove_disabled_contents(&self, row: &ResolvedRow, uses: &mut [OverlapUse]) {
        let is_content = |used: &OverlapUse| used.role() == OverlapRole::Content && used.stays();
        if uses.iter().any(is_content) && self.evaluations.is_excluded_by_default(row) {
            let does_default_count = self.evaluations.accepts(false);
            for used in uses.iter_mut().filter(|used| is_content(used)) {
                if does_default_count {
                    used.action = Action::Destroy;
                } else {
                    let address = row.planned_address().to_string();
                    used.uncertainty = Some(Uncertainty::UnknownInstances(address.into()).into());
                }
            }
        }
    }

    /// Marks an existing resource's uses as uncertain if its block can't be read.
    fn mark_unread_uses(&self, row: &ResolvedRow, uses: &mut [OverlapUse]) {
        if uses.is_empty() || row.change.action != Action::Unknown {
            return;
        }
        let uncertainty = self.evaluations.find_unread_block(row).map(Arc::new);
        let is_excluded =
            uncertainty.is_some() && self.evaluations.is_module_excluded(row.planned_address());
        for used in uses {
            used.uncertainty = uncertainty.clone().or(used.uncertainty.take());
            if is_excluded {
                // The module is disabled, so the use ends, but the unread block may protect the
                // object from being destroyed.
                used.action = Action::Forget;
            }
        }
    }
}
