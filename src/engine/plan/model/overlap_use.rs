//! Records a resource's part in a potential *overlap*: a conflict between different resources that
//! act on the same cloud object. There are three kinds:
//!
//! - A *slot* can hold just one resource, such as a bucket's policy.
//! - A *list* can be set as a whole by one resource while others add entries to it, such as a route
//!   table's routes.
//! - A *parent* contains other objects, such as a VPC and its subnets.
//!
//! Each use has a *key*, a hash of identifying values such as the bucket name. Resources in two
//! stacks can overlap when their uses have the same key. A key can be confined to a *realm*, an
//! optional tag value that separates environments such as emulators.

use std::hash::Hash;
use std::sync::Arc;

use gantrycd_identity::Realm;
use gantrycd_identity::overlap::{
    ListEntry, OverlapEffect, OverlapKey, OverlapRole, OverlapRule, RuleId,
};
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::published::PublishedOverlap;
use gantrycd_language::eval::has_holes;
use serde::{Deserialize, Serialize};

use super::change::Action;
use super::scopes::KeyScope;
use super::uncertainty::Uncertainty;

/// The role that one resource instance plays in one slot, list or parent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct OverlapUse {
    pub row: RowId,
    pub key: OverlapKey,
    pub rule: RuleId,
    /// What the next apply does to this use. A resource whose key changes destroys one use and
    /// creates another.
    pub action: Action,
    /// The rule's effect, adjusted for any arguments that modify it.
    pub effect: OverlapEffect,
    pub details: Option<Arc<UseDetails>>,
    /// Why the prediction may be wrong. For a use in the state, the next apply may remove it even
    /// though no file shows that. For a slot being emptied, the apply may fill it again. For a new
    /// resource inside a parent, it may end up in a different parent.
    pub uncertainty: Option<Arc<Uncertainty>>,
}

/// The rarely needed fields of an [`OverlapUse`], stored separately to keep it small.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct UseDetails {
    /// The entries of a whole list, or the entries that an individual resource contributes.
    pub entries: Box<[ListEntry]>,
    /// A human-readable description of a new use's key. For a use in the state, the description is
    /// derived from the row instead.
    pub description: Box<str>,
    /// Set if this is a slot whose key includes a scope (such as an account), or if the key
    /// includes a user-defined scope label.
    pub scope: Option<KeyScope>,
    /// Whether the key contains a hole for a data source's result. Keys derived from state
    /// alone never do.
    pub has_lookup: bool,
    /// Whether this is a slot's alternative key, which lets a new resource match an existing one
    /// when a value is only known as a data source lookup or a hashed sensitive ID.
    pub is_alternative_key: bool,
    /// For a key that goes away, whether the object is just renamed instead of destroyed.
    pub is_renamed: bool,
    /// Whether this is a list that `ignore_changes` covers. It removes nothing, but another list can
    /// still remove its entries.
    pub is_ignored_list: bool,
}

impl OverlapUse {
    /// Converts a use that another repository published to the organization index, assuming that it
    /// stays unchanged. Returns `None` if this release doesn't know its rule.
    pub fn from_published(row: RowId, published: &PublishedOverlap) -> Option<Self> {
        let details = (!published.entries.is_empty()).then(|| UseDetails {
            entries: published.entries[..].into(),
            ..UseDetails::default()
        });
        Some(Self {
            row,
            key: published.key,
            rule: RuleId::from_stable_id(published.rule)?,
            action: Action::Keep,
            effect: published.effect,
            details: details.map(Arc::new),
            uncertainty: None,
        })
    }

    pub fn rule(&self) -> &'static OverlapRule {
        self.rule.rule()
    }

    /// Returns the role of the use's rule, except that an ignored list acts as a child.
    pub fn role(&self) -> OverlapRole {
        match &self.details {
            Some(details) if details.is_ignored_list => OverlapRole::Child,
            _ => self.rule().role,
        }
    }

    pub fn entries(&self) -> &[ListEntry] {
        self.details
            .as_ref()
            .map_or(&[], |details| &details.entries)
    }

    pub fn scope(&self) -> Option<&KeyScope> {
        self.details.as_ref()?.scope.as_ref()
    }

    /// Whether the key contains a user-defined scope label, which makes it meaningless to other
    /// repositories.
    pub fn has_label(&self) -> bool {
        self.scope().is_some_and(|it| has_holes(&it.scope))
    }

    /// Whether the key contains a hole for a data source's result.
    pub(crate) fn has_lookup(&self) -> bool {
        self.details.as_ref().is_some_and(|it| it.has_lookup)
    }

    /// Whether this is a slot's alternative key, which lets a new resource match an existing one.
    pub fn is_alternative_key(&self) -> bool {
        self.details
            .as_ref()
            .is_some_and(|it| it.is_alternative_key)
    }

    /// Whether the key assumes that the resource's unknown tags set no realm.
    pub fn has_unknown_tags(&self) -> bool {
        self.uncertainty.as_deref() == Some(&Uncertainty::UnknownTags)
    }

    /// Whether the key goes away just because its object is renamed.
    pub fn is_renamed(&self) -> bool {
        self.details.as_ref().is_some_and(|it| it.is_renamed)
    }

    /// Whether this is a slot use with the same non-empty entries as `other`, in which case the two
    /// can share the slot without conflict.
    pub fn shares_slot_with(&self, other: &Self) -> bool {
        !self.entries().is_empty()
            && self.role() == OverlapRole::Slot
            && self.entries() == other.entries()
    }

    /// Returns a copy whose keys are confined to `realm`, so that they don't match keys in other
    /// realms.
    pub(crate) fn in_realm(&self, realm: &Realm) -> Self {
        let mut used = self.clone();
        used.key = used.key.in_realm(realm);
        if let Some(details) = used.details.as_mut().filter(|it| it.scope.is_some())
            && let Some(scope) = &mut Arc::make_mut(details).scope
        {
            scope.unscoped_key = scope.unscoped_key.map(|key| key.in_realm(realm));
        }
        used
    }

    /// Whether the next apply introduces this use.
    pub fn is_new(&self) -> bool {
        matches!(self.action, Action::Create | Action::Import)
    }

    /// Whether the next apply empties the slot or list, or deletes the parent or the contained
    /// object.
    pub fn is_removal(&self) -> bool {
        self.action == Action::Destroy
            || self.action == Action::Replace && self.role() == OverlapRole::Parent
    }

    /// Whether the use still exists after the next apply, as far as we know.
    pub fn stays(&self) -> bool {
        !matches!(self.action, Action::Destroy | Action::Forget)
    }
}

/// Returns the uses that belong to `row`. `uses` must be sorted by row.
pub fn overlap_uses_of_row(uses: &[OverlapUse], row: RowId) -> &[OverlapUse] {
    let rest = &uses[uses.partition_point(|used| used.row < row)..];
    &rest[..rest.partition_point(|used| used.row == row)]
}
