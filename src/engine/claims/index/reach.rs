//! Decides whether one stack can refer to an object of another at all.
//!
//! Equal IDs mean nothing if the stacks share a state, or use different realms or servers.

use gantrycd_identity::{IdHash, Realm};
use gantrycd_inputs::project::{RowId, StackId};

use crate::index::ClaimIndex;
use crate::index::facts::StackFacts;
use crate::model::{RowOrStack, RowRef};

/// Whether two stacks have different states and a common realm.
pub fn may_share_objects(claims: &ClaimIndex, owner: StackId, user: StackId) -> bool {
    let owner = claims.facts(owner);
    let user = claims.facts(user);
    owner.id != user.id && !user.state.is_same(&owner.state) && owner.may_be_in_realm_of(None, user)
}

/// Whether a party has another state than an owner, and may use the same server.
pub(crate) fn can_reach(
    claims: &ClaimIndex,
    user: RowOrStack,
    owner: &StackFacts,
    row: RowId,
) -> bool {
    let facts = claims.facts(user.stack);
    claims.compares(owner.id, user.stack)
        && owner.id != user.stack
        && !facts.state.is_same(&owner.state)
        && !user.row.is_some_and(|own| facts.is_apart(own, owner, row))
}

/// Whether an id in a stack means the object of `owner`, and that stack does not manage it.
pub fn can_use(claims: &ClaimIndex, user: RowOrStack, owner: RowRef, id: IdHash) -> bool {
    can_use_id(claims, user, claims.facts(owner.stack), owner.row, id)
}

pub(crate) fn can_use_id(
    claims: &ClaimIndex,
    user: RowOrStack,
    owner: &StackFacts,
    row: RowId,
    id: IdHash,
) -> bool {
    may_mean_object(claims, user, owner, row, id)
        && owner.may_be_in_realm_of(Some(row), claims.facts(user.stack))
}

/// Like [`can_use`], whatever the realms are.
pub(crate) fn may_mean_object(
    claims: &ClaimIndex,
    user: RowOrStack,
    owner: &StackFacts,
    row: RowId,
    id: IdHash,
) -> bool {
    let own_ids = &claims.facts(user.stack).ids.owned;
    can_reach(claims, user, owner, row)
        && !(id.is_regional() && own_ids.is_apart_from(&owner.ids.owned))
}

impl StackFacts {
    pub(crate) fn row(&self, row: RowId) -> RowRef {
        RowRef {
            stack: self.id,
            row,
        }
    }

    /// An id in an attribute has no realm of its own, so it can be in each realm of its stack. The
    /// same holds for an object without an identity.
    pub(crate) fn may_be_in_realm_of(&self, row: Option<RowId>, user: &Self) -> bool {
        match row.and_then(|row| self.objects.keys_of(row).first()) {
            Some(key) => user.has_realm(self.objects.realm(key)),
            None => self.realms().any(|realm| user.has_realm(realm)),
        }
    }

    pub(crate) fn has_realm(&self, wanted: Option<&Realm>) -> bool {
        self.realms().any(|realm| realm == wanted)
    }

    /// The realms of its managed objects. A stack without objects has no realm.
    fn realms(&self) -> impl Iterator<Item = Option<&Realm>> {
        let realms = self
            .objects
            .managed_realms()
            .iter()
            .chain(&self.ids.published_realms);
        let mut realms = realms.map(Option::as_ref);
        std::iter::once(realms.next().flatten()).chain(realms)
    }
}
