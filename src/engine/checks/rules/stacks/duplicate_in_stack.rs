//! Two resources in one stack manage the same object.
//!
//! Once both are applied, deleting either resource or changing its name destroys the object for
//! both. Typical causes are a second import, a copied block, or an ID repeated by `count` or
//! `for_each`.
//!
//! # Example
//!
//! Both subnets were applied with the same identity tag:
//!
//! ```hcl
//! #- network/main.tf
//! resource "aws_subnet" "private" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `aws_subnet.private[0]` in stack `network` is the same
//!   count = 2
//!   tags = {
//!     "gantrycd:resource-identity" = "net/private"
//!   }
//! }
//! #- network/terraform.tfstate
//! aws_subnet.private[0] id=net/private
//! aws_subnet.private[1] id=net/private
//! ```
//!
//! # Fixed
//!
//! If they're the same object, replace one resource with a `removed` block that sets
//! `lifecycle { destroy = false }`. Otherwise, rename the one that hasn't been applied yet, or give
//! each its own identity tag and apply:
//!
//! ```hcl
//! #- network/main.tf
//! resource "aws_subnet" "private" {
//!   count = 2
//!   tags = {
//!     "gantrycd:resource-identity" = "net/private-${count.index}"
//!   }
//! }
//! #- network/terraform.tfstate
//! aws_subnet.private[0] id=net/private-0
//! aws_subnet.private[1] id=net/private-1
//! ```

mod new_names;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::Conflict;

use super::duplicate;
use crate::fixes::{self, tag_fix};
use crate::model::{Check, CheckScope, Finding, Fix, Severity};

pub(crate) const CHECK: Check = Check {
    code: "duplicate-in-stack",
    page: include_str!("../../../../../docs/checks/duplicate-in-stack.md"),
    severity: Severity::Warning,
    scope: CheckScope::Several(&[
        CheckScope::Conflicts(check),
        CheckScope::Conflicts(duplicate::ignored_loss::check_in_stack),
        CheckScope::Stack(new_names::check),
    ]),
    fixes,
};

fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let group = duplicate::find(&snapshot.claims, conflicts);
    let Some(group) = group.filter(|group| !group.claimants().across_stacks) else {
        return Vec::new();
    };
    let texts = duplicate::DuplicateTexts {
        relation: "is the same object as",
        consequence: "destroying either resource destroys the object for both",
    };
    duplicate::findings(snapshot, &snapshot.claims, group, &CHECK, &texts)
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    duplicate::fixes(snapshot, finding, || {
        let mut fixes = fixes::ignore_fixes(snapshot, finding);
        fixes.extend(tag_fix::opt_out_fix(snapshot, finding));
        fixes
    })
}
