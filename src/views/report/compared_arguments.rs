//! Says how a resource without an ID is compared with other stacks.
//!
//! Two `aws_iam_role_policy_attachment` resources conflict if they have the same *key*, which
//! consists of their account, role and policy.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::shown_key::ShownKey;
use gantrycd_plan::overlap_uses_of_row;

use super::Markup;

/// Whether a resource instance is compared with other stacks by its key.
pub(crate) fn has_compared_key(snapshot: &Snapshot, at: RowRef) -> bool {
    let claims = &snapshot.claims;
    claims.has_stack(at.stack)
        && overlap_uses_of_row(&claims.facts(at.stack).overlap_uses, at.row)
            .iter()
            .any(|used| used.role().is_compared())
}

/// Formats a key, as in ``Key: role `ci`, policy `read` ``.
pub(crate) fn describe_key(key: &ShownKey, markup: Markup) -> String {
    let parts = key.0.iter();
    let parts =
        parts.map(|(name, value)| format!("{} {}", markup.reason(name), markup.code(value)));
    format!("Key: {}", Vec::from_iter(parts).join(", "))
}
