//! Reports `unfinished-move` when a stack is deleted and another stack takes over (absorbs) its
//! blocks without importing the objects. This handles deleted stacks for which no state is
//! available, and shows the finding in the stack that received the blocks.
//!
//! ```hcl
//! # In stack `shop`. The change deletes the directory of stack `files` and pastes its block here.
//! resource "aws_s3_bucket" "invoices" {
//!   bucket = "invoices"
//! }
//! ```
//!
//! Nothing destroys the old object, because the deleted stack is never applied again. Without an
//! `import` block, however, applying `shop` either fails or creates an empty object alongside it.

use crate::remedies::moves::advise_on_absorbed_stack;
use gantrycd_analysis::{AbsorbedStack, Snapshot, declaration_locations, find_absorbed_stacks};
use gantrycd_base::text::{capitalize, quote, quote_briefly};
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, Harm, Timing};
use gantrycd_plan::object_noun;

use super::CHECK;
use crate::model::notes::describe_assumed_apply;
use crate::model::{Finding, Severity};

pub(super) fn findings(snapshot: &Snapshot) -> Vec<Finding> {
    find_absorbed_stacks(snapshot)
        .into_iter()
        .filter_map(|it| finding(snapshot, &it))
        .collect()
}

fn finding(snapshot: &Snapshot, absorbed: &AbsorbedStack) -> Option<Finding> {
    let AbsorbedStack { from, to, created } = absorbed;
    let (first, others) = created.split_first()?;
    let revision = snapshot.base_of(*from)?;
    let location = declaration_locations(snapshot, *to, first)
        .into_iter()
        .next();
    let noun = object_noun(&first.resource_type);
    let title = format!(
        "{to} recreates this {noun}, which belongs to {}",
        from.describe_deleted()
    );
    let others = (!others.is_empty()).then(|| {
        format!(
            "the move also includes {}",
            quote_briefly(others.len(), others)
        )
    });
    let finding = CHECK
        .finding(
            location.or_else(|| snapshot.target_location(*to))?,
            capitalize(&title),
        )
        .with_severity(Severity::Warning)
        .with_label(format!(
            "{to} declares {} without an `import` block",
            quote(first)
        ))
        .with_note("the apply either fails or creates an empty object alongside the old one")
        .with_notes(others)
        .with_caveats([
            describe_assumed_apply(revision).because(format!("no state is available for {from}"))
        ])
        .with_step(advise_on_absorbed_stack(snapshot, absorbed));
    let consumers = created.iter().map(|address| AffectedConsumer {
        part: Some(address.to_string().into()),
        ..AffectedConsumer::new(*to, true)
    });
    let conflict = Conflict {
        subject: ConflictSubject::MissingImport,
        causes: [(*to).into()].into(),
        harm: Some(Harm::Fails),
        consumers: consumers.collect(),
        timing: Timing::AfterApply,
    };
    let mut finding = finding.with_conflict(snapshot, &conflict, vec![(*to).into()]);
    finding.address = Some(first.to_string());
    Some(finding)
}
