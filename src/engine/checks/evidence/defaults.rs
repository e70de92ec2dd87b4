//! Lowers the severity of a finding that is only true if no pipeline overrides a variable's default.
//!
//! ```hcl
//! # In both `dev` and `prod`. A Makefile may pass `-var env=prod`.
//! variable "env" { default = "dev" }
//! resource "aws_s3_bucket" "logs" { bucket = "acme-${var.env}" }
//! ```

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_briefly, quote};
use gantrycd_claims::{Certainty, Conflict, RowRef};
use gantrycd_plan::predict::DefaultsInNames;

use crate::model::steps::Add;
use crate::model::{Finding, FindingNote};

/// Limits how many of a duplicate's resources we examine for each of its findings.
const MAX_PARTIES: usize = 16;

/// Turns a duplicate between stacks into an assumption, unless the finding's own resource and one
/// other have their ID regardless of any default.
pub(super) fn limit_to_default_names(
    snapshot: &Snapshot,
    finding: &mut Finding,
    conflict: &Conflict,
) {
    let Some(own) = finding.parties[0].row() else {
        return;
    };
    if !conflict.is_about_managed_object() || conflict.harm.is_none_or(|it| it.is_loss()) {
        return;
    }
    let rows = conflict.parties().filter_map(|party| party.row());
    let others = rows.filter(|row| row.stack != own.stack).take(MAX_PARTIES);
    let mut names = BTreeSet::new();
    let mut has_certain_other = false;
    for defaults in others.map(|row| list_defaults(snapshot, row)) {
        has_certain_other |= defaults.is_empty();
        names.extend(defaults.iter().cloned());
    }
    if has_certain_other {
        names.clear();
    } else if names.is_empty() {
        // Within one stack, another value would change both resources alike.
        return;
    }
    names.extend(list_defaults(snapshot, own).iter().cloned());
    if !names.is_empty() {
        assume_defaults(snapshot, finding, &names);
        finding.text.set_step(Add::Variables);
    }
}

fn list_defaults(snapshot: &Snapshot, row: RowRef) -> &[Box<str>] {
    let stack = snapshot.stacks.get_lazy(row.stack);
    // Planning a stack is slow, and one without variables has no defaults.
    let stack = stack.filter(|it| {
        it.module()
            .is_some_and(|root| root.variables.names().next().is_some())
    });
    let defaults = stack
        .map(|it| (it.query_cache).get_or_compute(|| DefaultsInNames::find(snapshot.stack(row))));
    defaults
        .and_then(|it| it.0.get(&row.row))
        .map_or(&[], Vec::as_slice)
}

/// Makes a finding at most a warning, and says that it relies on the defaults of these variables.
pub(crate) fn assume_defaults(
    snapshot: &Snapshot,
    finding: &mut Finding,
    names: &BTreeSet<Box<str>>,
) {
    finding.limit_to(Certainty::Likely);
    finding.withdraw_state_changes(snapshot);
    let variables = names.iter().map(|name| quote(format!("var.{name}")));
    let note = FindingNote::from(format!(
        "this assumes that nothing overrides the default of {}",
        join_briefly(names.len(), variables)
    ));
    if !finding.text.notes.iter().any(|it| it.fact == note.fact) {
        finding.text.add_caveat(note);
    }
}
