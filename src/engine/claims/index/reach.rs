//! Decides whether an ID in one stack (the *user*) can refer to an object managed by another (the
//! *owner*), which keeps equal IDs from causing false positives.
//!
//! For example, two developers' emulators can each contain a queue with the same ARN. A *realm* is
//! an optional tag value that tells such objects apart, so the developers might use the realms
//! `alice` and `bob`. An object without the tag has the realm `None`, which only matches another
//! `None`.
//!
//! Besides different realms, a match is ruled out if both stacks write the same state, or if they
//! are known to call different API servers. Short IDs such as `subnet-…` are also only unique
//! within one account and region. Things that are known to differ in their server, account or
//! region are said to be *apart*.
//!
//! The `claims` parameter is the index of what every stack manages and refers to.

use gantrycd_identity::{IdHash, Realm};
use gantrycd_inputs::project::{RowId, StackId};

use crate::index::ClaimIndex;
use crate::index::facts::StackFacts;
use crate::model::{RowOrStack, RowRef};

/// Whether two stacks write different states and have a realm in common.
pub fn may_share_objects(claims: &ClaimIndex, owner: StackId, user: StackId) -> bool {
    let owner = claims.facts(owner);
    let user = claims.facts(user);
    owner.id != user.id && !user.state.is_same(&owner.state) && owner.may_be_in_realm_of(None, user)
}

/// Whether `user` could access the object that `owner` manages in `row`: it belongs to another
/// stack with a different state, and may use the same API server.
///
/// Also returns `false` for two stacks that `claims` isn't responsible for. The cross-repository
/// index only pairs a local stack with one from another repository.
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

/// Whether `id`, found in `user`, can refer to the object that `owner` manages in another stack.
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

/// Like [`can_use`], but ignores realms.
pub(crate) fn may_mean_object(
    claims: &ClaimIndex,
    user: RowOrStack,
    owner: &StackFacts,
    row: RowId,
    id: IdHash,
) -> bool {
    // A short regional ID can't match if the two states have no account, or no region, in common.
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

    /// Whether the object in `row` may be in a realm that `user` works in. An ID in an attribute
    /// carries no realm, so any of `user`'s realms will do. Likewise, if `row` is `None` or has no
    /// identity, any of this stack's realms will do.
    pub(crate) fn may_be_in_realm_of(&self, row: Option<RowId>, user: &Self) -> bool {
        match row.and_then(|row| self.objects.keys_of(row).first()) {
            Some(key) => user.has_realm(self.objects.realm(key)),
            None => self.realms().any(|realm| user.has_realm(realm)),
        }
    }

    pub(crate) fn has_realm(&self, wanted: Option<&Realm>) -> bool {
        self.realms().any(|realm| realm == wanted)
    }

    /// Returns the realms that the stack works in, where `None` stands for objects without a realm.
    /// A stack with no known objects yields a single `None`.
    ///
    /// The realms come from the stack's managed objects. For a stack in another repository, those
    /// are mostly unknown, so we also use `published_realms`: the realms of the IDs that it
    /// published to the shared organization index.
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
