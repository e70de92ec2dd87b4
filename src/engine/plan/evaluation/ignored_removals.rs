//! Prevents an ignore comment, which opts a resource out of having an identity, from hiding the
//! removal of an object that another stack needs.
//!
//! ```hcl
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "logs" {
//!   bucket = "logs-v2" # was "logs", a bucket that another stack also manages
//! }
//! ```
//!
//! The apply destroys `logs`, so its identity is still compared with other stacks. The state
//! doesn't record the comment, so it may have been added by the same edit that removes the object.
//! This is consistent with deleting the block, which deletes its comment too.

use gantrycd_identity::ProviderRules;
use gantrycd_inputs::state::RecordedRow;

use crate::model::{ResolvedRow, StackContext, has_gantrycd_tag};

use super::Evaluation;

/// Whether the next apply removes an object whose identity is hidden only by an ignore comment.
///
/// Returns false if the comment may be a substitute for a realm, as with an emulator, because equal
/// IDs would then refer to different objects.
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
