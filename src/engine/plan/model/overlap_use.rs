//! The role of a resource in a slot, a list or a parent.
//!
//! - A slot has room for one resource, such as the policy of a bucket.
//! - One resource can set a whole list to which others add entries, such as the routes of a table.
//! - A parent has contents, such as a VPC with its subnets.
//!
//! Resources of two stacks overlap if their uses have the same key, which is a hash of values such
//! as the name of the bucket.

use std::hash::Hash;
use std::sync::Arc;

use gantrycd_identity::Realm;
use gantrycd_identity::overlap::{
    ListEntry, OverlapEffect, OverlapKey, OverlapRole, OverlapRule, RuleId,
};
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::published::PublishedOverlap;
use serde::{Deserialize, Serialize};

use super::change::Action;
use super::scopes::KeyScope;
use super::uncertainty::Uncertainty;

/// One row has a role in one slot, list or parent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct OverlapUse {
    pub row: RowId,
    pub key: OverlapKey,
    pub rule: RuleId,
    /// The action on this use. A row whose key changes destroys one use and creates another.
    pub action: Action,
    /// The effect of the rule, after the arguments that change it.
    pub effect: OverlapEffect,
    pub details: Option<Arc<UseDetails>>,
    /// The reason why the next apply may end a recorded use, although no file shows that. For a
    /// destroyed slot: the reason why the apply may fill it again. For a new content: the reason
    /// why it may get another parent.
    pub uncertainty: Option<Arc<Uncertainty>>,
}

/// The parts of a use that most uses lack.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct UseDetails {
    /// The entries of a list, or those that a child stands for.
    pub entries: Box<[ListEntry]>,
    /// The words for the key of a new use. Those of a recorded use follow from its row.
    pub description: Box<str>,
    /// Set for a slot whose key has a scope, and for any key with a label.
    pub scope: Option<KeyScope>,
    /// Whether a stand-in for the result of a data source was needed. No state has such a key.
    pub has_lookup: bool,
    /// Whether it is a second key of a slot, by which a new resource meets a recorded one.
    pub is_further_key: bool,
    /// For a key that ends: whether the object stays, and only gets another name.
    pub is_renamed: bool,
}

impl OverlapUse {
    /// A use from the organization index, which stays. `None` if this release lacks its rule.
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

    pub fn role(&self) -> OverlapRole {
        self.rule().role
    }

    pub fn entries(&self) -> &[ListEntry] {
        self.details
            .as_ref()
            .map_or(&[], |details| &details.entries)
    }

    pub fn scope(&self) -> Option<&KeyScope> {
        self.details.as_ref()?.scope.as_ref()
    }

    /// Whether the key has a label, so that it means nothing to other repositories.
    pub fn has_label(&self) -> bool {
        self.scope().is_some_and(|it| has_placeholder(&it.scope))
    }

    /// Whether the key has a stand-in for the result of a data source.
    pub(crate) fn has_lookup(&self) -> bool {
        self.details.as_ref().is_some_and(|it| it.has_lookup)
    }

    /// Whether it is a second key of a slot, by which a new resource meets a recorded one.
    pub fn is_further_key(&self) -> bool {
        self.details.as_ref().is_some_and(|it| it.is_further_key)
    }

    /// Whether the key ends only because its object gets another name.
    pub fn is_renamed(&self) -> bool {
        self.details.as_ref().is_some_and(|it| it.is_renamed)
    }

    /// Whether both uses are in a slot that resources with their entry can share.
    pub fn has_entry_of(&self, other: &Self) -> bool {
        !self.entries().is_empty()
            && self.role() == OverlapRole::Slot
            && self.entries() == other.entries()
    }

    /// The same use in a realm.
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

    /// Whether the use starts with the next apply.
    pub fn is_new(&self) -> bool {
        matches!(self.action, Action::Create | Action::Import)
    }

    /// Whether the next apply empties the slot or the list, or deletes the parent or the content.
    pub fn is_removal(&self) -> bool {
        self.action == Action::Destroy
            || self.action == Action::Replace && self.role() == OverlapRole::Parent
    }

    /// Whether the stack has the use after its next apply, as far as is known.
    pub fn stays(&self) -> bool {
        !matches!(self.action, Action::Destroy | Action::Forget)
    }
}

/// The uses of one row in a list that is sorted by row.
pub fn overlap_uses_of_row(uses: &[OverlapUse], row: RowId) -> &[OverlapUse] {
    let rest = &uses[uses.partition_point(|used| used.row < row)..];
    &rest[..rest.partition_point(|used| used.row == row)]
}
