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
use gantrycd_inputs::project::{OtherClaim, StackId};
use gantrycd_plan::{ScopeKey, UniqueName};
use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::index::ClaimIndex;
use crate::index::facts::{StackFacts, UseRole};
use crate::index::scoped_names::{UnscopedName, short_hash};

/// The maximum number of colliding stacks to consider per name, since one name can occur in
/// thousands of stacks.
const MAX_CANDIDATES: usize = 4;

/// The scope of the other stack in a possible collision.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OtherScope<'a> {
    /// The scope is unknown too. Holds the entry in the `scopes` setting that would supply it.
    Unknown(&'a ScopeKey),
    /// The scope's ID, or the placeholder for its label.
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

/// The stacks that use each name, sorted.
type NameUsers<'a> = FxHashMap<&'a UniqueName, Vec<NameUser<'a>>>;

/// The names that are IDs, indexed by resource type and by the ID's last segment, which is the same
/// in every scope.
type IdsByEnd<'a> = FxHashMap<(&'a str, &'a str), Vec<&'a UniqueName>>;

/// An index from each name with an unknown scope to all stacks that use that name.
pub struct UnscopedNames<'a> {
    claims: &'a ClaimIndex,
    users: NameUsers<'a>,
}

impl<'a> UnscopedNames<'a> {
    pub fn new(claims: &'a ClaimIndex) -> Self {
        Self {
            claims,
            users: find_name_users(claims),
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
    let other = claims.facts(other);
    let names = claims.facts(stack).unscoped_names.iter();
    names.filter(|it| it.address == *address).find_map(|own| {
        if let Some(unscoped) = other.unscoped_names.iter().find(|it| it.name == own.name) {
            return Some(&unscoped.address);
        }
        let UniqueName::Id { id, .. } = &own.name else {
            return None;
        };
        let mut scoped = other.likely_objects().flat_map(|all| {
            all.select(|key| !key.is_reader && find_unknown_part(id, all.id(key)).is_some())
        });
        Some(&scoped.next()?.address)
    })
}

/// Lists the other stacks that would manage the object with this identity if their unknown scope
/// turned out to be the object's. Each comes with the `scopes` entry that would tell.
pub fn list_possible_managers<'a>(
    claims: &'a ClaimIndex,
    stack: StackId,
    identity: &'a Identity,
) -> impl Iterator<Item = (StackId, &'a ScopeKey)> {
    let is_same = move |it: &&UnscopedName| match &it.name {
        UniqueName::Id { id, realm, .. } => {
            last_name(id) == last_name(&identity.id)
                && *realm == identity.realm
                && find_unknown_part(id, &identity.id).is_some()
        }
        UniqueName::Slot(_) => false,
    };
    claims.all_facts().filter_map(move |other| {
        let mut names = other.unscoped_names.iter().filter(|it| !it.is_ignored);
        let name = names.find(is_same)?;
        (!may_be_one_stack(claims.facts(stack), other)).then_some((other.id, &name.key))
    })
}

fn find_name_users(claims: &ClaimIndex) -> NameUsers<'_> {
    let mut users = NameUsers::default();
    for facts in claims.all_facts() {
        for unscoped in facts.unscoped_names.iter().filter(|it| !it.is_ignored) {
            users.entry(&unscoped.name).or_default().push(NameUser {
                is_unknown: true,
                stack: facts.id,
                scope: OtherScope::Unknown(&unscoped.key),
            });
        }
    }
    let mut ids = IdsByEnd::default();
    for &name in users.keys() {
        if let UniqueName::Id {
            id, resource_type, ..
        } = name
        {
            let end = (resource_type.as_str(), last_name(id));
            ids.entry(end).or_default().push(name);
        }
    }
    let hashes: FxHashSet<_> = users
        .keys()
        .map(|name| match name {
            UniqueName::Id { id, .. } => short_hash(last_name(id)),
            UniqueName::Slot(key) => short_hash(key),
        })
        .collect();
    let known = claims
        .all_facts()
        .filter(|facts| facts.scoped_names.0.iter().any(|it| hashes.contains(it)))
        .collect::<Vec<_>>()
        .into_par_iter();
    let known = known.flat_map_iter(|facts| {
        let names = scoped_ids(facts, &ids, &hashes).chain(scoped_slots(facts, &users));
        names
            .map(|(name, scope)| (name, facts.id, scope))
            .collect::<Vec<_>>()
    });
    for (name, stack, scope) in known.collect::<Vec<_>>() {
        users.entry(name).or_default().push(NameUser {
            is_unknown: false,
            stack,
            scope: OtherScope::Known(scope),
        });
    }
    users.values_mut().for_each(|users| users.sort_unstable());
    users
}

/// Finds the `wanted` IDs that a stack manages after its next apply, each with the scope taken from
/// the full ID.
fn scoped_ids<'a>(
    facts: &'a StackFacts,
    wanted: &IdsByEnd<'a>,
    hashes: &FxHashSet<u32>,
) -> impl Iterator<Item = (&'a UniqueName, &'a str)> {
    let objects = facts.likely_objects().flat_map(|all| {
        all.select(|key| {
            key.timing.is_planned() && hashes.contains(&short_hash(last_name(all.id(key))))
        })
    });
    let objects =
        objects.filter(|it| matches!(it.role, UseRole::Manager(role) if role.has_provider_id));
    objects.flat_map(|object| {
        let end = (object.address.resource_type.as_str(), last_name(&object.id));
        let names = wanted.get(&end).into_iter().flatten();
        names.filter_map(move |&name| match name {
            UniqueName::Id { id, realm, .. } if *realm == object.realm => {
                Some((name, find_unknown_part(id, &object.id)?))
            }
            _ => None,
        })
    })
}

/// Finds the `wanted` slots, such as unique names, that a stack occupies after its next apply, each
/// with its scope.
fn scoped_slots<'a>(
    facts: &'a StackFacts,
    wanted: &NameUsers<'a>,
) -> impl Iterator<Item = (&'a UniqueName, &'a str)> {
    let uses = facts.overlap_uses.iter().filter(|used| used.stays());
    uses.filter_map(|used| {
        let scope = used.scope()?;
        let (name, _) = wanted.get_key_value(&UniqueName::Slot(scope.unscoped_key?))?;
        Some((*name, &*scope.scope))
    })
}

fn largest_collision<'a>(
    facts: &'a StackFacts,
    users: &NameUsers<'a>,
    is_wanted: impl Fn(&Address) -> bool,
    may_collide: impl Fn(&ScopeKey, &NameUser) -> bool,
) -> Option<PossibleCollision<'a>> {
    let mut verdicts = BTreeMap::new();
    let wanted = facts
        .unscoped_names
        .iter()
        .filter(|it| !it.is_ignored && is_wanted(&it.address));
    for unscoped in wanted.clone() {
        let others = users[&unscoped.name].iter().filter(|user| {
            let verdict = verdicts.entry((&unscoped.key, **user));
            *verdict.or_insert_with(|| may_collide(&unscoped.key, user))
        });
        others.take(MAX_CANDIDATES).for_each(drop);
    }
    verdicts.retain(|_, may_collide| *may_collide);
    let collisions = verdicts.into_keys().rev().map(|(key, user)| {
        let names = wanted.clone();
        let names =
            names.filter(|it| it.key == *key && users[&it.name].binary_search(&user).is_ok());
        let has_unset_location = names.clone().any(|it| it.has_unset_location);
        let mut addresses: Vec<_> = names.map(|unscoped| &unscoped.address).collect();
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
