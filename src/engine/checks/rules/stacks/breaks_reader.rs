//! The next apply removes an object or output that another stack depends on.
//!
//! Your plan doesn't show downstream stacks. Once you apply, their plans fail or their resources
//! point to an object that no longer exists.
//!
//! This is an error when a downstream plan is certain to fail, and a warning otherwise.
//!
//! It is only a note if the downstream stack has empty state or probably keeps working, as when the
//! ID is only in `triggers` or under `ignore_changes`. A replacement that keeps its ID is only
//! reported if something still breaks, as with a table that comes back empty.
//!
//! # Example
//!
//! After applying both stacks, you disable the topic with `count = 0`:
//!
//! ```hcl
//! #- live/events/main.tf
//! resource "aws_sns_topic" "sales" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ breaks-reader: destroys a topic that stack `live/orders` reads
//!   count = 0
//!   name  = "sales"
//! }
//! #- live/events/terraform.tfstate
//! aws_sns_topic.sales[0] arn=arn:aws:sns:eu-west-1:111122223333:sales
//! #- live/orders/main.tf
//! data "aws_sns_topic" "sales" {
//!   name = "sales"
//! }
//! #- live/orders/terraform.tfstate
//! data.aws_sns_topic.sales arn=arn:aws:sns:eu-west-1:111122223333:sales
//! ```
//!
//! # Fixed
//!
//! Revert the edit if it
//! [hasn't been applied anywhere](../guide/changes.md#if-the-edit-may-be-applied), or
//! [keep the object](../guide/changes.md#the-fix-keep-the-object) with a `removed` block. See
//! also how to [replace an object](../guide/changes.md#replace-an-object-that-others-use) or
//! [retire an output](../guide/changes.md#retire-an-output) safely.
//!
//! If the topic must go, first switch the downstream stack to another topic and apply it:
//!
//! ```hcl
//! #- live/orders/main.tf
//! data "aws_sns_topic" "sales" {
//!   name = "orders"
//! }
//! ```

mod changed_values;
mod former_objects;
mod objects;
pub(super) mod outputs;
mod searches;
mod second_matches;
mod slots;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject};

use crate::fixes::output_fix::reader_fixes;
use crate::model::{Check, CheckScope, Finding, Severity, codes};

pub(crate) const CHECK: Check = Check {
    code: codes::BREAKS_READER,
    page: include_str!("../../../../../docs/checks/breaks-reader.md"),
    severity: Severity::Error,
    scope: CheckScope::Several(&[
        CheckScope::Conflicts(check),
        CheckScope::Workspace(second_matches::check),
        CheckScope::Workspace(changed_values::check),
        CheckScope::Workspace(former_objects::check),
    ]),
    fixes: reader_fixes,
};

fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let findings = conflicts.iter().filter_map(|it| match &it.subject {
        ConflictSubject::ReadObject(_) | ConflictSubject::UsedObject if !it.is_resolved() => {
            objects::finding(snapshot, it)
        }
        ConflictSubject::SearchedObjects => searches::finding(snapshot, it),
        ConflictSubject::Output(output) if output.is_recorded => {
            outputs::finding(snapshot, it, output)
        }
        _ => None,
    });
    findings
        .chain(slots::findings(snapshot, conflicts))
        .collect()
}
