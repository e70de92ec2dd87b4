//! Finds new resources that would collide with another stack's if both stacks deployed to the same
//! *scope*: the account, project, subscription or endpoint of a provider configuration.
//!
//! ```hcl
//! # billing: this block is new, and its provider's account is unknown.
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//!
//! # shop: already applied in account 111122223333.
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//! ```
//!
//! Applying `billing` only fails if it uses the same account as `shop`. Since we can't tell, the
//! result is a [`PossibleCollision`] rather than a duplicate.

use std::collections::BTreeMap;

use gantrycd_identity::partial_id::{find_unknown_part, last_name};
use gantrycd_identity::{Address, Identity};
use gantrycd_inputs::project::{OtherClaim, RowId, StackId};
use gantrycd_plan::{NewName, ScopeKey, overlap_uses_of_row};
use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::index::ClaimIndex;
use crate::index::facts::{StackFacts, UseRole};
use crate::index::keys::{KeyKind, hash_key};
use crate::index::types::stacks_providing;

/// The maximum number of colliding stacks to consider per name, since one name can occur in
/// thousands of stacks.
const MAX_CANDIDATES: usize = 4;

/// The scope of the other stack in a possible collision.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OtherScope<'a> {
    /// The scope is unknown too. Holds the entry in the `scopes` setting that would supply it.
    Unknown(&'a ScopeKey),
    /// The scope's ID, or the hole for its label.
    Known(&'a str),
}

/// The resources of one provider configuration that may collide with resources in one other stack.
pub struct PossibleCollision<'a> {
    pub stack: StackId,
    pub key: &'a ScopeKey,
    pub other: StackId,
    pub other_scope: OtherScope<'a>,
    /// The addresses of the resources in `stack`, sorted and never empty.
    pub addresses: Vec<&'a Address>,
    /// Whether the collision also depends on a region that `stack` leaves to the environment.
    pub has_unset_location: bool,
}

/// A stack that uses a unique name, and the scope in which it does.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct NameUser<'a> {
    /// Comes first so that known scopes sort before unknown ones, because they allow a better fix.
    is_unknown: bool,
    stack: StackId,
    scope: OtherScope<'a>,
}

/// The stacks that use each [`NewName::key`], sorted.
type NameUsers<'a> = FxHashMap<u64, Vec<NameUser<'a>>>;

/// The users of each name with an unknown scope. Many stacks can share a name, so each is only
/// looked up once.
pub struct UnscopedNames<'a> {
    claims: &'a ClaimIndex,
    users: NameUsers<'a>,
}

impl<'a> UnscopedNames<'a> {
    pub fn new(claims: &'a ClaimIndex) -> Self {
        let names = claims.all_facts().flat_map(list_names);
        let names: FxHashMap<_, _> = names.map(|(it, _)| (it.key, it)).collect();
        let users = names.into_par_iter().map(|(key, name)| {
            let mut users = Vec::from_iter(list_users(claims, name, None).map(|(user, _)| user));
            users.sort_unstable();
            (key, users)
        });
        Self {
            claims,
            users: users.collect(),
        }
    }

    /// Repeats [`Self::find_collision`] until every wanted resource that may collide is part of a
    /// collision.
    pub fn list_collisions(
        &self,
        stack: StackId,
        is_wanted: impl Fn(&Address) -> bool,
        may_share: impl Fn(&ScopeKey, StackId, OtherScope) -> bool,
    ) -> Vec<PossibleCollision<'a>> {
        let mut collisions = Vec::new();
        let mut listed = FxHashSet::<&Address>::default();
        while let Some(collision) = self.find_collision(
            stack,
            |it| is_wanted(it) && !listed.contains(it),
            &may_share,
        ) {
            listed.extend(&collision.addresses);
            collisions.push(collision);
        }
        collisions
    }

    /// Finds the possible collision that involves the most resources in `stack`, among those that
    /// `is_wanted` accepts. `may_share` decides whether one of the stack's provider configurations
    /// may use the same scope as another stack.
    pub fn find_collision(
        &self,
        stack: StackId,
        is_wanted: impl Fn(&Address) -> bool,
        may_share: impl Fn(&ScopeKey, StackId, OtherScope) -> bool,
    ) -> Option<PossibleCollision<'a>> {
        let facts = self.claims.facts(stack);
        largest_collision(facts, &self.users, is_wanted, |key, user| {
            !may_be_one_stack(facts, self.claims.facts(user.stack))
                && may_share(key, user.stack, user.scope)
        })
    }
}

/// Finds the resource in stack `other` that the resource at `address` may collide with.
pub fn find_same_name<'a>(
    claims: &'a ClaimIndex,
    stack: StackId,
    address: &Address,
    other: StackId,
) -> Option<&'a Address> {
    let names = claims.facts(stack).unscoped_names.iter();
    let names = names.filter(|it| it.address == *address);
    let mut users = names.flat_map(|it| list_users(claims, it, Some(other)));
    users.find_map(|(_, address)| address)
}

/// Lists the other stacks that would manage the object with this identity if their unknown scope
/// turned out to be the object's. Each comes with the `scopes` entry that would tell.
pub fn list_possible_managers<'a>(
    claims: &'a ClaimIndex,
    stack: StackId,
    (resource_type, identity): (&str, &'a Identity),
) -> impl Iterator<Item = (StackId, &'a ScopeKey)> + use<'a> {
    let is_same = move |(it, _): &(&NewName, _)| {
        it.realm == identity.realm
            && (it.id.as_ref()).is_some_and(|id| {
                last_name(id) == last_name(&identity.id)
                    && find_unknown_part(id, &identity.id).is_some()
            })
    };
    stacks_providing(claims, resource_type)
        .into_iter()
        .filter_map(move |other| {
            let other = claims.facts(other);
            let (_, key) = list_names(other).find(is_same)?;
            (!may_be_one_stack(claims.facts(stack), other)).then_some((other.id, key))
        })
}

/// Lists the names that are compared with other stacks, each with the `scopes` entry that it lacks.
fn list_names(facts: &StackFacts) -> impl Iterator<Item = (&NewName, &ScopeKey)> + Clone {
    let names = facts.unscoped_names.iter().filter(|it| !it.is_ignored);
    names.filter_map(|it| Some((it, it.missing_scope.as_ref()?)))
}

/// Lists the resources that take `name` in some scope after their next apply, in `only` one stack
/// or in all. A slot in a known scope has no address.
fn list_users<'a>(
    claims: &'a ClaimIndex,
    name: &'a NewName,
    only: Option<StackId>,
) -> impl Iterator<Item = (NameUser<'a>, Option<&'a Address>)> {
    let table = &claims.keys[KeyKind::UniqueName];
    let find = |key, is_reader| match only {
        Some(stack) => table.of_stack(key, is_reader, stack),
        None if is_reader => table.users(key),
        None => table.providers(key),
    };
    let to_user = |stack, scope| NameUser {
        is_unknown: matches!(scope, OtherScope::Unknown(_)),
        stack,
        scope,
    };
    let unknown = find(name.key, true).iter().filter_map(move |entry| {
        let other = &claims.facts(entry.stack).unscoped_names[entry.row.index()];
        let scope = OtherScope::Unknown(other.missing_scope.as_ref()?);
        (!other.is_ignored).then(|| (to_user(entry.stack, scope), Some(&other.address)))
    });
    let key = name
        .id
        .as_deref()
        .map_or(name.key, |id| hash_key(last_name(id)));
    let known = find(key, false).iter().filter_map(move |entry| {
        let (scope, address) = find_scope(claims.facts(entry.stack), entry.row, name)?;
        Some((to_user(entry.stack, OtherScope::Known(scope)), address))
    });
    unknown.chain(known)
}

/// Returns the scope in which a resource instance has `name` after its next apply, if it does.
fn find_scope<'a>(
    facts: &'a StackFacts,
    row: RowId,
    name: &NewName,
) -> Option<(&'a str, Option<&'a Address>)> {
    let Some(id) = &name.id else {
        let uses = overlap_uses_of_row(&facts.overlap_uses, row).iter();
        let mut scopes = uses.filter(|it| it.stays()).filter_map(|it| it.scope());
        let found = scopes.find(|it| it.unscoped_key == Some(name.key.into()))?;
        return Some((&found.scope, None));
    };
    let objects = facts.likely_objects().flat_map(|all| all.of_row(row));
    let mut objects = objects.filter(|it| {
        it.timing.is_planned()
            && matches!(it.role, UseRole::Manager(role) if role.has_provider_id)
            && (&it.address.resource_type, &it.realm) == (&name.address.resource_type, &name.realm)
    });
    objects.find_map(|it| Some((find_unknown_part(id, &it.id)?, Some(&it.address))))
}

fn largest_collision<'a>(
    facts: &'a StackFacts,
    users: &NameUsers<'a>,
    is_wanted: impl Fn(&Address) -> bool,
    may_collide: impl Fn(&ScopeKey, &NameUser) -> bool,
) -> Option<PossibleCollision<'a>> {
    let mut verdicts = BTreeMap::new();
    let wanted = list_names(facts).filter(|(it, _)| is_wanted(&it.address));
    for (name, key) in wanted.clone() {
        let others = users[&name.key].iter().filter(|user| {
            let verdict = verdicts.entry((key, **user));
            *verdict.or_insert_with(|| may_collide(key, user))
        });
        others.take(MAX_CANDIDATES).for_each(drop);
    }
    verdicts.retain(|_, may_collide| *may_collide);
    let collisions = verdicts.into_keys().rev().map(|(key, user)| {
        let names = wanted.clone();
        let names =
            names.filter(|(it, own)| *own == key && users[&it.key].binary_search(&user).is_ok());
        let has_unset_location = names.clone().any(|(it, _)| it.has_unset_location);
        let mut addresses: Vec<_> = names.map(|(it, _)| &it.address).collect();
        addresses.sort_unstable();
        addresses.dedup();
        PossibleCollision {
            stack: facts.id,
            key,
            other: user.stack,
            other_scope: user.scope,
            addresses,
            has_unset_location,
        }
    });
    collisions.max_by_key(|collision| collision.addresses.len())
}

/// Whether two stacks may write the same state, so that a new resource in one may simply be the
/// other's resource.
fn may_be_one_stack(one: &StackFacts, other: &StackFacts) -> bool {
    let claim = OtherClaim {
        has_same_address: true,
        is_recorded: true,
        is_declared: false,
    };
    one.state.is_same(&other.state)
        || one.state.may_repeat(&other.state, claim)
        || other.state.may_repeat(&one.state, claim)
}
