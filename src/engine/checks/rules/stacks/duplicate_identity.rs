//! Several stacks manage the same object.
//!
//! Applying either stack overwrites the other's changes. If one deletes the resource or changes the
//! object's name, both lose the object.
//!
//! If an ID depends on a variable's default that no state confirms, this is only a warning, because
//! your pipeline may pass another value. [Declare that value](../reference/settings.md#variables) to be sure.
//!
//! It is a note if the next apply resolves the duplicate, a stack
//! [may never be deployed](../reference/identity.md#tentative-identities), or a resource's tags are
//! unknown.
//!
//! # Example
//!
//! This bucket is in both stacks' state:
//!
//! ```hcl
//! #- live/account/main.tf
//! resource "aws_s3_bucket" "uploads" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: This bucket is also managed by stack `live/legacy`
//!   bucket = "shop-uploads"
//! }
//! #- live/account/terraform.tfstate
//! aws_s3_bucket.uploads arn=arn:aws:s3:::shop-uploads
//! #- live/legacy/main.tf
//! resource "aws_s3_bucket" "files" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: This bucket is also managed by stack `live/account`
//!   bucket = "shop-uploads"
//! }
//! #- live/legacy/terraform.tfstate
//! aws_s3_bucket.files arn=arn:aws:s3:::shop-uploads
//! ```
//!
//! # Fixed
//!
//! First [fetch the state](../guide/states.md). If one of the resources hasn't been applied yet,
//! just give that one another name.
//!
//! If they're different objects with the same ID, as in two LocalStack emulators,
//! [distinguish them with a tag](../guide/duplicates.md#keep-emulators-apart).
//!
//! Otherwise, [keep the resource in one stack](../guide/duplicates.md#resolve-a-duplicate), replace
//! it in the other with the code below, and apply. Without the `removed` block, that apply would
//! destroy the bucket. Treat attached resources such as policies the same way.
//! [Single instances and shared modules](../guide/duplicates.md#special-cases-of-a-duplicate) need
//! different steps. If every stack gives the object up, you get
//! [a warning](../guide/duplicates.md#if-no-stack-keeps-it).
//!
//! ```hcl
//! #- live/legacy/main.tf
//! data "aws_s3_bucket" "files" {
//!   bucket = "shop-uploads"
//! }
//!
//! removed {
//!   from = aws_s3_bucket.files
//!   lifecycle {
//!     destroy = false
//!   }
//! }
//! #- live/legacy/terraform.tfstate
//! data.aws_s3_bucket.files arn=arn:aws:s3:::shop-uploads
//! ```

use crate::model::codes;
use gantrycd_analysis::Snapshot;
use gantrycd_claims::Conflict;

use super::duplicate;
use crate::fixes::{self, tag_fix};
use crate::model::{Check, CheckScope, Finding, Fix, FixData, Severity};
use crate::rules::tags::declaration_does_not_reach::ignore_all_fix;

pub(crate) const CHECK: Check = Check {
    code: codes::DUPLICATE_IDENTITY,
    page: include_str!("../../../../../docs/checks/duplicate-identity.md"),
    severity: Severity::Error,
    scope: CheckScope::Several(&[
        CheckScope::Conflicts(check),
        CheckScope::Conflicts(duplicate::ignored_loss::check_across_stacks),
        CheckScope::Workspace(duplicate::no_owner::check),
    ]),
    fixes,
};

pub(super) const TEXTS: duplicate::DuplicateTexts = duplicate::DuplicateTexts {
    relation: "manages the same object as",
    consequence: "they overwrite each other's changes",
};

fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let group = duplicate::find(&snapshot.claims, conflicts);
    let Some(group) = group.filter(|group| group.claimants().across_stacks) else {
        return Vec::new();
    };
    duplicate::findings(snapshot, &snapshot.claims, group, &CHECK, &TEXTS)
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    if finding.lack_of_owner().is_some() {
        return fixes::conflict_fixes(snapshot, finding);
    }
    duplicate::fixes(snapshot, finding, || {
        let mut fixes = fixes::ignore_fixes(snapshot, finding);
        fixes.extend(tag_fix::own_realm_fix(snapshot, finding));
        fixes.extend(tag_fix::opt_out_fix(snapshot, finding));
        if matches!(
            finding.fix_data,
            FixData::UnreachedTag | FixData::UnreachedIn(_)
        ) {
            fixes.extend(ignore_all_fix(snapshot, finding));
        }
        fixes
    })
}
