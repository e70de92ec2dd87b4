//! The next apply removes an object or an output that another stack reads or uses.
//!
//! The apply succeeds, and then each plan of the other stack fails. Change the reader first, or
//! [keep the object](../guide/next-apply.md#the-fix-keep-the-object).
//! The guide has the steps to [replace an object](../guide/replace-a-shared-object.md) and to
//! [retire an output](../guide/retire-an-output.md).
//!
//! It is an error if the reader's plan certainly fails: a data source loses its object, or an
//! output [is removed](../contributing/rules/harm.md#a-removed-output) or gets
//! [another shape](../contributing/rules/harm.md#a-new-shape). It is a warning if the other stack:
//!
//! - has [the id](../contributing/rules/harm.md#an-id-that-another-stack-uses) or
//!   [the name](../contributing/rules/links.md) of the object in a resource, so that no plan fails
//! - [searches](../contributing/rules/harm.md#a-search-by-tags-or-filters) by tags or filters, and will find
//!   nothing, or a second object
//! - needs the data or the grants of an object that is
//!   [created again with the same id](../contributing/rules/harm.md#a-new-object-with-the-same-id)
//! - destroys its own data because of [the new value](../contributing/rules/harm.md#a-new-value) of an
//!   output or a parameter
//! - has a data source that then gives empty values, as for a Kubernetes secret
//!
//! In an editor and with `--since`, the warning [outlasts the owner's apply](../contributing/rules/since.md#after-an-early-apply).
//!
//! A reader counts until its configuration proves that it is gone or asks for something else. If
//! that is unknown, or if the owner may create another object with the same name, the finding is a
//! warning with the reason. It is only information if the reader's state is empty, as after
//! `destroy`.
//!
//! A `terraform_remote_state` inside a module that is not installed gives no finding, because
//! only its code shows which outputs it needs.
//!
//! # Example
//!
//! ```hcl
//! #- live/events/main.tf
//! resource "aws_sns_topic" "sales" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ breaks-reader: destroys a topic that live/orders reads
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
//! The stack `live/orders` reads another topic.
//!
//! ```hcl
//! #- live/orders/main.tf
//! data "aws_sns_topic" "sales" {
//!   name = "orders"
//! }
//! ```

mod former_objects;
mod objects;
mod output_values;
pub(super) mod outputs;
mod passed_values;
mod searches;
mod second_matches;
mod slots;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject};

use crate::fixes::output_fix::reader_fixes;
use crate::{Check, CheckScope, Finding, Severity};

pub(crate) const CHECK: Check = Check {
    code: "breaks-reader",
    page: include_str!("../../../../../docs/checks/breaks-reader.md"),
    severity: Severity::Error,
    scope: CheckScope::Several(&[
        CheckScope::Conflicts(check),
        CheckScope::Workspace(second_matches::check),
        CheckScope::Workspace(output_values::check),
        CheckScope::Workspace(passed_values::check),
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
