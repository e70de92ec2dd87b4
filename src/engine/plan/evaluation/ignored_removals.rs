//! Keeps an ignore comment from hiding the removal of an object.
//!
//! ```hcl
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "logs" {
//!   bucket = "logs-v2" # The state has "logs", which another stack manages too.
//! }
//! ```
//!
//! The apply destroys `logs`, so its identity still counts. No state records the comment, so it may
//! belong to the edit that removes the object. A deleted block loses its comment too.

use gantrycd_identity::ProviderRules;
use gantrycd_inputs::state::RecordedRow;

use crate::model::{ResolvedRow, StackContext, has_gantrycd_tag};

use super::Evaluation;

/// Whether the next apply removes an object whose identity only an ignore comment hides. False if
/// the comment may stand for a realm, because equal ids are then different objects.
pub(crate) fn is_ignored_removal(
    stack: &StackContext,
    evaluation: &Evaluation,
    (record, row): (&RecordedRow, &ResolvedRow),
) -> bool {
    let ignored = row.extras.ignored_claim.as_deref();
    if !row.change.action.removes_object() {
        return false;
    }
    let Some(identity) = ignored else {
        return false;
    };
    let rules = ProviderRules::for_type(&row.address.resource_type);
    let lacks_tags = record.row.attributes.tags_all.is_none();
    let needs_realm = evaluation.may_use_emulator(rules)
        || stack.records().any(|other| {
            rules.behavior.is_in_emulator(&other.row) || lacks_tags && has_gantrycd_tag(&other.row)
        });
    identity.realm.is_some() || !needs_realm
}
