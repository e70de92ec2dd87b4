//! Decides whether the variable defaults that matter to an edit can be trusted, by checking them
//! against the stack's state.
//!
//! ```hcl
//! variable "env" { default = "live" }  # was "prod"
//!
//! # In the state, this bucket is named "prod-logs".
//! resource "aws_s3_bucket" "logs" { bucket = "${var.env}-logs" }
//! ```
//!
//! A pipeline may override any default with `-var`, so a default alone proves nothing. Here,
//! however, the state matches the old default. That confirms that the stack uses its default, and
//! so the edit replaces the bucket.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::RowOrStack;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{Assumptions, StackId, StackInput};
use gantrycd_language::eval::{Location, value_to_json};
use gantrycd_plan::predict::{deciding_variables, is_default_in_use, is_value_confirmed_by_state};
use gantrycd_plan::{Action, LazyStack, ResolvedRow, Stack};
use rayon::prelude::*;

use super::OlderSnapshot;
use super::searches::list_retagged;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// Finds the defaults that can be trusted in the base version of each edited stack.
///
/// If the change was applied before being merged, the state matches the current configuration
/// rather than the base revision. The current version then confirms the defaults, and the base
/// version is treated as an edit of it.
pub(super) fn confirm_older_defaults(
    revision: &Revision,
    current: &Snapshot,
) -> BTreeMap<StackId, Assumptions> {
    let confirmed = revision.edited.par_iter().filter_map(|(id, old)| {
        // Swap the versions, so that going back to the base revision is the edit.
        let stacks = Versions::<&LazyStack> {
            old: current.stacks.lazy(*id),
            new: old,
        };
        let mut used_defaults = confirm(current, stacks, |before, after| {
            becomes_uncertain(before, after) || gets_unknown_id(before, after)
        });
        used_defaults.extend(list_source_variables(old));
        (!used_defaults.is_empty()).then_some((
            old.id,
            Assumptions {
                state: None,
                used_defaults,
            },
        ))
    });
    confirmed.collect()
}

/// Lists the variables whose defaults select a module, as in `source = "../kinds/${var.kind}"`,
/// unless the state contradicts them by having a resource that the module doesn't declare.
fn list_source_variables(stack: &LazyStack) -> Vec<Box<str>> {
    let (Some(tree), Some(state)) = (&stack.tree, stack.real_state()) else {
        return Vec::new();
    };
    let (root, mut names) = (tree.root_module(), Vec::new());
    for call in root.computed_sources().keys() {
        let addresses = state.managed_rows().map(|row| &row.address);
        let mut inside =
            addresses.filter(|it| it.module.steps().first().is_some_and(|it| *it.0 == **call));
        if let Some(source) = root.calls.get(call).and_then(|it| it.attribute("source"))
            && inside.all(|it| tree.find_resource(it).is_some())
            && !stack.completeness.inputs.is_partial()
        {
            let is_in_source =
                |it: &Location| it.path == source.file.path && source.value.span.contains(it.span);
            let unset = root
                .variables
                .names()
                .filter(|it| stack.input_variables.input(it).is_none());
            let used = unset.filter(|it| root.find_final_uses("var", it).iter().any(is_in_source));
            names.extend(used.map(Box::from));
        }
    }
    names
}

/// Lists the variables whose defaults can be trusted in the current version of a stack.
pub(super) fn find_confirmed_defaults(
    older: &OlderSnapshot,
    versions: Versions<&LazyStack>,
) -> BTreeSet<Box<str>> {
    let old = versions.old;
    let mut names = confirm(&older.current, versions, becomes_uncertain);
    // Include the defaults that `confirm_older_defaults` confirmed against the current version.
    names.extend(
        older
            .confirmed
            .get(&old.id)
            .into_iter()
            .flat_map(|it| it.used_defaults.clone()),
    );
    names
}

/// Lists the variables whose unconfirmed defaults may be why `party` changes. A Terragrunt unit has
/// none, because its defaults are more than an assumption.
pub fn list_assumed_defaults(snapshot: &Snapshot, party: RowOrStack) -> Vec<Box<str>> {
    let older = (snapshot.revision.as_ref()).and_then(|it| it.edited.get(&party.stack));
    let Some(old) = older.filter(|it| it.unit.is_none()) else {
        return Vec::new();
    };
    let stack = snapshot.stacks.lazy(party.stack);
    let mut names: Vec<_> = (stack.input_variables.used_defaults.iter().cloned()).collect();
    names.retain(|name| stack.assumed.is_none() && is_new_variable(old, name));
    if let Some(row) = party.row().filter(|_| !names.is_empty()) {
        let deciding = deciding_variables(snapshot.stack(row), &[row.row], &[]);
        names.retain(|name| deciding.contains(name));
    }
    if party
        .row()
        .is_some_and(|row| !snapshot.address(row).module.steps().is_empty())
    {
        names.extend(list_source_variables(old));
    }
    names
}

/// Whether the next apply is predicted from a state that is the same in both versions.
fn is_predicted(Versions { old, new }: Versions<&LazyStack>) -> bool {
    new.state.is_some() && new.plan.is_none() && old.has_same_state(new)
}

/// Given a resource instance before and after an edit, decides whether predicting its change
/// requires the values of the variables it depends on.
type RowFilter = fn(before: &ResolvedRow, after: &ResolvedRow) -> bool;

fn becomes_uncertain(before: &ResolvedRow, after: &ResolvedRow) -> bool {
    let before = &before.extras;
    let after = &after.extras;
    after.uncertainty.is_some() && after.uncertainty != before.uncertainty
        || after.replacement_uncertainty.is_some()
            && after.replacement_uncertainty != before.replacement_uncertainty
}

fn gets_unknown_id(before: &ResolvedRow, after: &ResolvedRow) -> bool {
    after.change.action == Action::Replace
        && after.planned_claim().is_none()
        && before.planned_claim().is_some()
}

/// Differences between two versions of a stack that don't show up as planned resource changes.
#[derive(Default)]
struct UnplannedEdits {
    /// The objects that are renamed, or that start or stop matching a data source lookup.
    objects: BTreeSet<Address>,
    /// The outputs whose shape changes.
    outputs: Vec<ArcStr>,
}

impl UnplannedEdits {
    fn find(snapshot: &Snapshot, stacks: Versions<&LazyStack>) -> Self {
        let Versions { old, new } = stacks;
        let mut edits = Self::default();
        let mut variables = new.module().into_iter().flat_map(|it| it.variables.names());
        if !variables.any(|name| new.input_variables.needs_confirmation(name)) {
            return edits;
        }
        for (name, change) in &new.output_changes().changed {
            if change.shape.is_some() && !old.output_changes().changed.contains_key(name) {
                edits.outputs.push(name.clone());
            }
        }
        edits.objects = list_retagged(snapshot, stacks);
        let [before, after] =
            [old, new].map(|it| snapshot.query("renamed", it, || it.list_likely_renamed()));
        edits
            .objects
            .extend(after.into_iter().filter(|it| !before.contains(it)));
        edits
    }

    fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.outputs.is_empty()
    }
}

/// Lists the variables that matter to the edit from `old` to `new`, and whose defaults are
/// confirmed to be in use. `is_open` selects the resource instances whose variables matter.
fn confirm(
    snapshot: &Snapshot,
    stacks: Versions<&LazyStack>,
    is_open: RowFilter,
) -> BTreeSet<Box<str>> {
    let Versions { old, new } = stacks;
    if !is_predicted(stacks) {
        return BTreeSet::new();
    }
    let mut names = find_edited_values(old, new);
    let edits = UnplannedEdits::find(snapshot, stacks);
    // Most edits don't affect which resources are removed or uncertain, so we can skip loading
    // their plans.
    if names.is_empty() && edits.is_empty() && old.has_same_changes(new) {
        return names;
    }
    let old = old.force().temporary();
    let new = new.force().temporary();
    names.extend(find_uncertain_variables(&old, &new, is_open, &edits));
    names.retain(|name| {
        new.input_variables.needs_confirmation(name)
            && (is_new_variable(&old, name) || is_default_in_use(&old, name))
    });
    names
}

/// Lists the variables whose unconfirmed values prevent an edit from being compared with the state.
/// `old` and `new` must have the same state.
fn find_uncertain_variables(
    old: &Stack,
    new: &Stack,
    is_open: RowFilter,
    edits: &UnplannedEdits,
) -> Vec<Box<str>> {
    let mut uncertain: Vec<_> = new.rows.indices().take(new.record_count()).collect();
    uncertain.retain(|id| {
        let before = &old.rows.unpack_all()[*id];
        let after = &new.rows.unpack_all()[*id];
        is_open(before, after) || edits.objects.contains(&after.address)
    });
    let mut names = deciding_variables(new, &uncertain, &edits.outputs);
    // The state has to pin down the value. Two values that produced the same state before the edit
    // may produce different results after it.
    names.retain(|name| is_new_variable(old, name) || is_value_confirmed_by_state(old, name));
    names
}

/// Whether the root module of `old` didn't declare the variable yet. No state can confirm its default,
/// but unless something suggests that the stack receives other values, we assume that it is used.
fn is_new_variable(old: &StackInput, name: &str) -> bool {
    let mut root = old.module().into_iter();
    old.has_all_files()
        && !old.completeness.receives_unseen_values()
        && root.any(|root| !root.variables.contains(name))
}

/// Lists the variables whose default was edited, or whose edited value could still be overridden by
/// another variable file.
pub(super) fn find_edited_values(old: &StackInput, new: &StackInput) -> BTreeSet<Box<str>> {
    let read = |stack: &StackInput, name: &str| {
        let variables = &stack.input_variables;
        if let Some(value) = variables.values.get(name)
            && variables.needs_confirmation(name)
        {
            return Some(value_to_json(value)?.to_string());
        }
        let default = stack.module()?.variables.get(name)?.attribute("default")?;
        Some(default.file.source().slice(default.value.span).to_owned())
    };
    let names = new
        .module()
        .into_iter()
        .flat_map(|root| root.variables.names());
    let edited = names.filter(
        |name| matches!((read(old, name), read(new, name)), (Some(old), Some(new)) if old != new),
    );
    edited.map(Box::from).collect()
}
