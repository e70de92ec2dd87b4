//! The next apply removes an object or an output that another stack reads or uses.
//!
//! The apply succeeds, and then each plan of the other stack fails. Change the reader first, or
//! [keep the object](../guide/next-apply.md#the-fix-keep-the-object).
//! The guide has the steps to [replace an object](../guide/replace-a-shared-object.md) and to
//! [retire an output](../guide/retire-an-output.md).
//!
//! For objects, this is reported in these cases:
//!
//! - A data source reads the object by its name or id. It is not reported if its block is deleted or
//!   asks for another object, or if a new object certainly gets the same name. A data source that asks
//!   for a KMS key by an alias also needs that alias.
//! - A data source of [another provider](../guide/providers.md) reads it, such as a Kubernetes
//!   secret. This is a warning if the data source then gives empty values, because no plan fails.
//!   So is a rename in place, while another stack has the old name.
//! - A resource [uses the object](../reference/harm.md#an-id-that-another-stack-uses): its state or
//!   its configuration has the id, or a unique name such as a host name. This is a warning, because no plan fails.
//! - A block has [the plain name](../reference/links.md) of the object, or any other data source has
//!   found it. This is a warning, or information if the name may mean another object.
//! - A data source [searches](../reference/harm.md#a-search-by-tags-or-filters) by tags or filters,
//!   and will find nothing, or a second object. This is a warning, because only the cloud knows all objects.
//! - An object is destroyed and [created with the same id](../reference/harm.md#a-new-object-with-the-same-id),
//!   while another stack needs its data, holds it, or has a grant for it. This is a warning, because
//!   no plan fails.
//!
//! An output is reported if the state has it, and the configuration no longer declares it. The same
//! references count as for `missing-output`. After you rename an output, a quick fix updates its
//! readers. Apply the owner before them. A reader that takes all outputs as one value, as in `merge`,
//! [is evaluated](../reference/harm.md#a-removed-output).
//!
//! It is also reported if the output gets [another shape](../reference/harm.md#a-new-shape), and an
//! expression of the reader then certainly fails. For example, the reader needs an attribute that the
//! output loses.
//!
//! You get a warning if [the new value](../reference/harm.md#a-new-value) of an output or a parameter
//! makes a reader destroy an object that holds data.
//!
//! A reader counts until its configuration proves that it is gone or asks for something else. If that
//! is unknown, the finding is a warning, and a note says why:
//!
//! - The reader is in a module that is not installed or is outdated, in a Terragrunt unit that is not
//!   downloaded, or in text with a syntax error. A recorded data source also counts in a stack without
//!   configuration.
//! - Its name, its `count` or a condition around it is unknown, as in `"${var.env}-pages"`. The known
//!   parts of a name can prove that it asks for another object.
//! - It reads an output of this name from a state whose address is only partly known.
//! - It passes all outputs of the state to a module that is not installed.
//!
//! It is also a warning if the owner may create an object with the same name:
//!
//! - A new resource of the type has an unknown `count`, or an unknown name whose known parts fit. If
//!   the reader builds its name from the same texts and root variables, there is no finding.
//! - The owner calls an outdated module, or one that is not installed. A module with resources in the
//!   state counts only for their types.
//!
//! A reader whose state exists and is empty was destroyed, so the finding is only information. A stack
//! that was never applied has no state, and its reads of outputs count. A new data source and an
//! `ephemeral` block count if
//! [their arguments show the object](../reference/prediction.md#new-readers).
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

mod objects;
mod output_values;
pub(super) mod outputs;
mod passed_values;
mod searches;
mod second_matches;
mod slots;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::output_fix::reader_fixes;
use crate::engine::checks::{Check, CheckScope, Finding, Severity};
use crate::engine::claims::{Conflict, ConflictSubject};

pub(crate) const CHECK: Check = Check {
    code: "breaks-reader",
    page: include_str!("../../../../../docs/checks/breaks-reader.md"),
    severity: Severity::Error,
    scope: CheckScope::Several(&[
        CheckScope::Conflicts(check),
        CheckScope::Workspace(second_matches::check),
        CheckScope::Workspace(output_values::check),
        CheckScope::Workspace(passed_values::check),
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

#[cfg(test)]
mod tests;
