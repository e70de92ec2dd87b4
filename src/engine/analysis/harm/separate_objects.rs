//! Decides whether an ignore comment stands for a realm. Equal ids are then different objects.

use std::collections::BTreeSet;

use gantrycd_claims::{ObjectKey, RowRef};
use gantrycd_identity::{IdOrigin, Realm};
use gantrycd_plan::Stack;

use crate::Snapshot;

/// Whether two rows with one identity may have an object each. The first one is recorded.
pub(super) fn may_be_separate(snapshot: &Snapshot, key: &ObjectKey, rows: [RowRef; 2]) -> bool {
    let attributes = rows.map(|row| Some(&snapshot.stack(row).record(row.row)?.row.attributes));
    let claim = snapshot.row(rows[0]).recorded_claim();
    // A copied block repeats its identity tag.
    if claim.is_some_and(|claim| claim.origin == IdOrigin::Declared)
        && let [Some(first), Some(second)] = attributes.map(|recorded| recorded?.full_id())
        && first != second
    {
        return true;
    }
    if key.realm.is_some() {
        return false;
    }
    let stacks = rows.map(|row| snapshot.stack(row));
    let is_emulated = stacks.iter().any(|stack| stack.uses_emulator);
    if attributes[0].is_some_and(|recorded| recorded.tags_all.is_some()) {
        return is_emulated;
    }
    match stacks.map(list_realms) {
        [Some(first), Some(second)] if first == second => {
            first.len() > 1 || first.is_empty() && is_emulated
        }
        _ => true,
    }
}

/// The realms that the types with tags have in a stack. `None` if they opt out, or if the realm is unknown.
fn list_realms(stack: &Stack) -> Option<BTreeSet<&str>> {
    let mut realms = BTreeSet::from_iter(stack.realms.iter().map(Realm::as_str));
    for tags in stack
        .provider_configs
        .iter()
        .map(|provider| &provider.default_tags)
    {
        let is_unknown = tags.realm.key.is_some() && tags.realm.unknown_references().is_some();
        if tags.identity.opts_out() == Some(true) || is_unknown && stack.realms.is_empty() {
            return None;
        }
        realms.extend(tags.realm.text());
    }
    Some(realms)
}
