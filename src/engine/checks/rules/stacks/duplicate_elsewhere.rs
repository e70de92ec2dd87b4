//! A stack in another repository manages the same object.
//!
//! Each apply overwrites the other team's changes, and deleting either resource destroys the object
//! for both. This check requires the
//! [organization index](../guide/several-repositories.md#the-organization-index).
//!
//! # Example
//!
//! Both your stack and one in the `acme/payments` repository have applied this queue:
//!
//! ```hcl
//! #- live/web/main.tf
//! resource "aws_sqs_queue" "orders" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-elsewhere: This queue is also managed by stack `live/orders in github.com/acme/payments`
//!   name = "orders"
//! }
//! #- live/web/terraform.tfstate
//! aws_sqs_queue.orders arn=arn:aws:sqs:eu-west-1:111122223333:orders
//! #- github.com/acme/payments/live/orders/terraform.tfstate
//! aws_sqs_queue.this arn=arn:aws:sqs:eu-west-1:111122223333:orders
//! ```
//!
//! # Fixed
//!
//! Agree on one owner and [resolve the duplicate](../guide/duplicates.md#resolve-a-duplicate). The
//! stack giving up the queue applies this code, where the `removed` block prevents it from being
//! destroyed:
//!
//! ```hcl
//! #- live/web/main.tf
//! data "aws_sqs_queue" "orders" {
//!   name = "orders"
//! }
//!
//! removed {
//!   from = aws_sqs_queue.orders
//!   lifecycle {
//!     destroy = false
//!   }
//! }
//! #- live/web/terraform.tfstate
//! data.aws_sqs_queue.orders arn=arn:aws:sqs:eu-west-1:111122223333:orders
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_claims::Conflict;

use super::{duplicate, duplicate_identity};
use crate::model::{Check, CheckScope, Finding, Severity};

pub(crate) const CHECK: Check = Check {
    code: "duplicate-elsewhere",
    page: include_str!("../../../../../docs/checks/duplicate-elsewhere.md"),
    severity: Severity::Warning,
    scope: CheckScope::Conflicts(check),
    fixes: duplicate_identity::CHECK.fixes,
};

fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let claims = snapshot.claims_elsewhere();
    let Some((claims, group)) = claims.and_then(|it| Some((it, duplicate::find(it, conflicts)?)))
    else {
        return Vec::new();
    };
    let texts = &duplicate_identity::TEXTS;
    let mut findings = duplicate::findings(snapshot, claims, group, &CHECK, texts);
    // If the object is lost, only keep the finding for the cause. `duplicate-identity` already
    // warns the other stacks in this workspace.
    findings.retain(|it| !it.elsewhere.is_empty() && (it.is_cause() || !group.is_loss()));
    findings
}
