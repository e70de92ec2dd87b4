//! Finds the defaults that a change concerns, and that the state of their stack confirms.
//!
//! ```hcl
//! variable "env" { default = "live" }  # It was "prod".
//!
//! # The state has the bucket "prod-logs".
//! resource "aws_s3_bucket" "logs" { bucket = "${var.env}-logs" }
//! ```
//!
//! A pipeline may pass `-var`, so a default alone proves nothing. Here the state fits the old
//! default. So the stack uses its default, and the edit replaces the bucket.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{Assumptions, StackId, StackInput};
use gantrycd_language::eval::value_to_json;
use gantrycd_plan::predict::{deciding_variables, is_default_in_use, is_value_shown};
use gantrycd_plan::{Action, LazyStack, ResolvedRow, Stack};
use rayon::prelude::*;

use super::OlderSnapshot;
use super::searches::list_retagged;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// Finds the defaults that the older version of each edited stack may trust. If the user has
/// applied the change before its merge, the state agrees with today's version, and the older one is
/// like an edit of that.
pub(super) fn confirm_older_defaults(
    revision: &Revision,
    current: &Snapshot,
) -> BTreeMap<StackId, Assumptions> {
    let confirmed = revision.edited.par_iter().filter_map(|(id, old)| {
        // The way back to the older revision is the edit.
        let stacks = Versions::<&LazyStack> {
            old: current.stacks.lazy(*id),
            new: old,
        };
        let used_defaults = confirm(current, stacks, |before, after| {
            becomes_uncertain(before, after) || gets_unknown_id(before, after)
        });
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

/// Lists the variables whose defaults today's version of a stack may trust.
pub(super) fn find_confirmed_defaults(
    older: &OlderSnapshot,
    versions: Versions<&LazyStack>,
) -> BTreeSet<Box<str>> {
    let old = versions.old;
    let mut names = confirm(&older.current, versions, becomes_uncertain);
    // Today's version has confirmed these.
    names.extend(
        older
            .confirmed
            .get(&old.id)
            .into_iter()
            .flat_map(|it| it.used_defaults.clone()),
    );
    names
}

/// Gets a row before and after the edit, and says whether it needs the values of its variables.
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

/// The differences between two versions of a stack that no row of their plans shows.
#[derive(Default)]
struct UnplannedEdits {
    /// The objects that lose a name, or enter or leave a search.
    objects: BTreeSet<Address>,
    /// The outputs that get another shape.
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

/// Lists the variables that the edit from `old` to `new` concerns, and whose defaults are in use.
fn confirm(
    snapshot: &Snapshot,
    stacks: Versions<&LazyStack>,
    is_open: RowFilter,
) -> BTreeSet<Box<str>> {
    let Versions { old, new } = stacks;
    let is_predicted = new.state.is_some() && new.plan.is_none() && old.has_same_state(new);
    if !is_predicted {
        return BTreeSet::new();
    }
    let mut names = find_edited_values(old, new);
    let edits = UnplannedEdits::find(snapshot, stacks);
    // Most edits change no removal and no doubt, and need no plan here.
    if names.is_empty() && edits.is_empty() && old.has_same_changes(new) {
        return names;
    }
    let old = old.force().temporary();
    let new = new.force().temporary();
    names.extend(find_uncertain_variables(&old, &new, is_open, &edits));
    names.retain(|name| {
        new.input_variables.needs_confirmation(name)
            && (is_new_in_unit(&old, name) || is_default_in_use(&old, name))
    });
    names
}

/// The variables that keep an edited block from being compared. Both stacks have the same state.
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
    // The edited block may tell values apart that gave the same state before.
    names.retain(|name| is_new_in_unit(old, name) || is_value_shown(old, name));
    names
}

/// Whether the module of a Terragrunt unit has lacked a variable before the edit. A unit has its
/// values in `inputs`, so no pipeline sets a variable that its module has just got.
fn is_new_in_unit(old: &Stack, name: &str) -> bool {
    old.unit.is_some()
        && old.has_all_files()
        && !old.completeness.inputs.is_partial()
        && old
            .module()
            .is_some_and(|root| !root.variables.contains(name))
}

/// The variables with another default, or with another value that a further file may override.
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
