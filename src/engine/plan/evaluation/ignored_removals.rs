//! Keeps an ignore comment from hiding the removal of an object.
//!
//! No state records the comment, so it may belong to the edit that removes the object. A deleted
//! block loses its comment too.

use gantrycd_identity::{Identity, IdentityRegistry, ProviderRules};
use gantrycd_inputs::state::RecordedRow;

use crate::model::{ResolvedRow, StackContext, has_gantrycd_tag, rule_input};

use super::Evaluation;

/// The identity of an object that the next apply removes, if only an ignore comment hides it.
/// `None` if the comment may stand for a realm, because equal ids are then different objects.
pub(crate) fn find_ignored_removal(
    stack: &StackContext,
    registry: &IdentityRegistry,
    evaluation: &Evaluation,
    (record, row): (&RecordedRow, &ResolvedRow),
) -> Option<Box<Identity>> {
    if !row.change.action.removes_object() || !stack.is_ignored(row.resource_id) {
        return None;
    }
    let identity = rule_input(registry, record, false).identity().ok()?;
    let rules = ProviderRules::for_type(&row.address.resource_type);
    let lacks_tags = record.row.attributes.tags_all.is_none();
    let needs_realm = evaluation.may_use_emulator(rules)
        || stack.records().any(|other| {
            rules.behavior.is_in_emulator(&other.row) || lacks_tags && has_gantrycd_tag(&other.row)
        });
    (identity.realm.is_some() || !needs_realm).then(|| identity.into())
}
