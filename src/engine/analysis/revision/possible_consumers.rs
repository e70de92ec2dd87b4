//! Finds the stacks that would depend on a changed object if they were in the same scope (account,
//! project or subscription) as its owner. Many configurations never name their account, so these
//! breaking changes would otherwise go unnoticed.
//!
//! ```hcl
//! # vault: the change renames this secret. Neither stack specifies its account.
//! resource "aws_secretsmanager_secret" "key" { name = "shop/key" }
//!
//! # app
//! data "aws_secretsmanager_secret" "key" { name = "shop/key" }
//! ```
//!
//! [`ScopeGroups`] decides which of these stacks are assumed to share a scope. Only those are
//! planned again, so the cost depends on the size of the change rather than the size of the
//! workspace.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_claims::{
    NameOwner, Owners, User, list_objects_named, list_uses_of_name, may_mean_in_same_scope,
};
use gantrycd_identity::{Address, CLOUDS, ProviderRules, ResourceType, find_ids};
use gantrycd_inputs::project::{AssumedScopes, StackId};
use gantrycd_language::eval::Hole;
use gantrycd_plan::assumed::ChangedValues;
use gantrycd_plan::uses::{ObjectName, WrittenObject};
use gantrycd_plan::{LazyStack, Place, PlaceMatch, PlaceScope};
use rayon::prelude::*;

use super::OlderSnapshot;
use super::searches::{list_affected_objects, list_candidates, list_searches};
use crate::harm::uses::configured_uses;
use crate::hidden_copies::{has_hidden_copy, may_declare_name};
use crate::scopes::{ProviderUse, ScopeGroups};
use crate::snapshot::Snapshot;

/// Returns the scopes to assume for the owners of changed objects and for their possible consumers.
pub(super) fn find_assumed_scopes(older: &OlderSnapshot) -> AssumedScopes {
    if older.revision.deleted.is_empty()
        && older
            .current
            .stacks
            .iter_lazy()
            .all(|it| it.state.is_some() && !it.login_scopes().is_empty())
    {
        return AssumedScopes::new();
    }
    let edited = older.revision.edited.par_iter().map(|(id, old)| {
        ChangedBlocks::for_edit(
            older,
            Versions {
                old,
                new: older.current.stacks.lazy(*id),
            },
        )
    });
    let mut changes: Vec<_> = edited.collect();
    changes.extend(older.revision.deleted.values().map(|old| ChangedBlocks {
        names: list_names(older, old, |_| true),
        searchable: old.written_objects().iter().collect(),
    }));

    let mut search = ConsumerSearch {
        older,
        stacks_by_scope: group_by_scope(&older.current),
        groups: ScopeGroups::default(),
    };
    // Editing a shared module changes the same name in many stacks, so process each name once.
    let mut seen = BTreeSet::new();
    for name in changes.iter().flat_map(|it| &it.names) {
        if seen.insert(name.owner.name) {
            search.pair_by_name(name);
        }
    }
    let searchable: Vec<_> = changes.into_iter().flat_map(|it| it.searchable).collect();
    search.pair_by_tags(&searchable);
    search.groups.into_settings(&older.current.stacks)
}

fn group_by_scope(snapshot: &Snapshot) -> BTreeMap<&str, BTreeSet<StackId>> {
    let mut groups = BTreeMap::<_, BTreeSet<_>>::new();
    for stack in snapshot.stacks.iter_lazy() {
        for (_, scope) in stack.login_scopes() {
            groups.entry(&**scope).or_default().insert(stack.id);
        }
    }
    groups
}

/// The names and tags through which other stacks may refer to one stack's changed objects.
struct ChangedBlocks<'a> {
    names: Vec<ChangedName<'a>>,
    searchable: Vec<&'a WrittenObject>,
}

struct ChangedName<'a> {
    provider: &'static str,
    owner: NameOwner<'a>,
    /// The base version of the stack that declares the name, and the resource's address in it.
    resource: (&'a LazyStack, Address),
    /// The object's ID with a hole for the scope, if no other part is unknown.
    unscoped_id: Option<String>,
}

impl<'a> ChangedBlocks<'a> {
    fn for_edit(older: &'a OlderSnapshot, stacks: Versions<&'a LazyStack>) -> Self {
        let Versions { old, new } = stacks;
        let lost = list_lost(older, stacks);
        let mut names = Vec::new();
        if !lost.is_empty() || !ChangedValues::find(old, new).is_empty() {
            // Include parameters, since they may pass a removed ID or a new value on to other
            // stacks.
            names = list_names(older, old, |address| {
                lost.contains(address)
                    || !ResourceType::find(&address.resource_type)
                        .passed_values
                        .is_empty()
            });
        }
        Self {
            names,
            searchable: list_affected_objects(stacks, |it| lost.contains(it)).collect(),
        }
    }
}

/// Lists the resources whose object or name the edit removes, even if the edit has already been
/// applied.
fn list_lost(older: &OlderSnapshot, stacks: Versions<&LazyStack>) -> BTreeSet<Address> {
    let Versions { old, new } = stacks;
    let names = |it: &LazyStack| -> BTreeSet<_> {
        let declared = it.argument_ids().declared_names();
        declared.map(|(_, it)| (it.id, it.words)).collect()
    };
    let may_lose = match new.state {
        Some(_) => !old.has_same_changes(new) || names(old) != names(new),
        None => older.lacks_state(stacks),
    };
    if !may_lose {
        return BTreeSet::new();
    }
    let mut lost = older.find_effect(stacks).lost;
    let pending = older.list_harmful_rows(&older.current, new.id).into_iter();
    lost.extend(pending.map(|row| older.current.address(row).clone()));
    lost
}

fn list_names<'a>(
    older: &'a OlderSnapshot,
    old: &'a LazyStack,
    is_wanted: impl Fn(&Address) -> bool,
) -> Vec<ChangedName<'a>> {
    let facts = older.snapshot.claims.facts(old.id);
    let ids: BTreeMap<_, _> = facts.managed_ids().map(|it| (it.address, it)).collect();
    let mut names = Vec::new();
    let mut add = |address: &Address, owner, scope: Option<&str>| {
        let unscoped_id = ids.get(address).and_then(|it| match it.missing_scope {
            Some(_) => Some(it.id.to_owned()),
            None => Some(it.id.replacen(scope?, Hole::SCOPE.as_str(), 1)),
        });
        names.extend(
            find_cloud(&address.resource_type).map(|provider| ChangedName {
                provider,
                owner,
                resource: (old, address.clone()),
                unscoped_id,
            }),
        );
    };
    for (instance, name) in old.argument_ids().declared_names() {
        if let Some(address) = Address::parse(&instance.block.address).filter(&is_wanted) {
            add(&address, NameOwner::declared(facts, instance, *name), None);
        }
    }
    let records = old.temporary_records();
    let rows = records.unpack_all().iter().map(|it| &it.row).enumerate();
    for (at, row) in rows.filter(|(_, row)| is_wanted(&row.address)) {
        let scope = ProviderRules::behavior_for(&row.provider).recorded_scope(row);
        for owner in NameOwner::recorded(facts, at.into()) {
            add(&row.address, owner, scope);
        }
    }
    names
}

/// Returns the cloud provider that a resource type belongs to. Returns `None` for a provider whose
/// scope is a cluster or server. Most stacks have their own, so we don't assume that one is shared.
fn find_cloud(resource_type: &str) -> Option<&'static str> {
    let name = ProviderRules::for_type(resource_type).scope_name();
    CLOUDS
        .iter()
        .any(|cloud| cloud.name == name)
        .then_some(name)
}

struct ConsumerSearch<'a> {
    older: &'a OlderSnapshot,
    stacks_by_scope: BTreeMap<&'a str, BTreeSet<StackId>>,
    groups: ScopeGroups,
}

impl<'a> ConsumerSearch<'a> {
    /// Lists the blocks that would refer to a changed object if they turned out to share its
    /// account.
    fn list_mentions(&self, name: &ChangedName) -> Vec<User<'a>> {
        let (claims, configured) = (
            &self.older.current.claims,
            configured_uses(&self.older.current),
        );
        let users = list_uses_of_name(claims, name.owner.name.id, configured);
        let mut users = Vec::from_iter(
            users.filter(|it| may_mean_in_same_scope(claims, it, name.owner, configured)),
        );
        // Cached state only keeps the hash of an ARN, so we have to complete the ID with each
        // consumer's own account, or the hole for an unknown one, and look for that.
        if let Some(id) = &name.unscoped_id {
            for scope in self.stacks_by_scope.keys().chain([&Hole::SCOPE.as_str()]) {
                let stacks = self.stacks_by_scope.get(scope);
                let is_in_scope = |it: &User| {
                    stacks.is_none_or(|all| it.mention().is_some_and(|(it, _)| all.contains(&it)))
                };
                find_ids(&id.replace(Hole::SCOPE.as_str(), scope), &mut |id, _| {
                    users.extend(list_uses_of_name(claims, id, configured).filter(is_in_scope));
                });
            }
        }
        users
    }

    fn pair_by_name(&mut self, name: &ChangedName) {
        let (provider, wanted, current) = (name.provider, name.owner.name, &self.older.current);
        let consumers = self.list_mentions(name).into_iter().filter_map(|user| {
            let (stack, address, place) = match user {
                User::Mention(row, it, _) => {
                    (row.stack, Some(current.address(row).clone()), it.place)
                }
                User::Argument(party, it, _) => {
                    (party.stack, Address::parse(&it.block.address), it.place)
                }
                _ => return None,
            };
            let stack = is_undecided(place, wanted.place).then(|| current.stacks.lazy(stack))?;
            self.find_use(stack, provider, address.as_ref(), place)
        });
        let consumers: Vec<_> = consumers.collect();
        if consumers.is_empty() {
            return;
        }
        let anywhere = ObjectName {
            place: Place::default(),
            ..wanted
        };
        let mut owners = Vec::new();
        for snapshot in [&self.older.snapshot, current] {
            let named = list_objects_named(&snapshot.claims, wanted.id, configured_uses(snapshot));
            // An object in a module that couldn't be read may be of any type.
            for it in named.filter(|it| {
                anywhere.is_interchangeable_with(&it.name) || !it.name.words.is_known()
            }) {
                let stack = snapshot.stacks.lazy(it.stack());
                let address = match it.block {
                    Some(block) => Address::parse(&block.address),
                    None => it.row.map(|row| stack.force().address(row).clone()),
                };
                owners.extend(self.find_use(stack, provider, address.as_ref(), it.name.place));
            }
        }
        let (old, address) = &name.resource;
        let text = old.force().find_object_name(address);
        let may_declare =
            |it: &LazyStack| may_declare_name(it, &address.resource_type, &text, true);
        for consumer in consumers {
            self.pair(provider, &consumer, &owners, may_declare);
        }
    }

    fn pair_by_tags(&mut self, changed: &[&WrittenObject]) {
        let base = &self.older.snapshot;
        let types = changed.iter().map(|it| it.object_type).collect();
        for (stack, search) in list_searches(base, &types) {
            let finds = search.search_type.finds;
            if changed
                .iter()
                .any(|it| search.finds(it) && is_undecided(search.place, it.place))
                && let Some(provider) = find_cloud(finds)
                && let Some(consumer) =
                    self.find_use(stack, provider, Some(&search.address), search.place)
            {
                let found = list_candidates(base, search)
                    .into_iter()
                    .filter(|(_, it)| search.finds(it));
                let owners = found.filter_map(|(id, it)| {
                    self.find_use(base.stacks.lazy(id), provider, Some(&it.address), it.place)
                });
                self.pair(provider, &consumer, &Vec::from_iter(owners), |stack| {
                    stack.manages_type(finds)
                        && stack.written_objects().iter().any(|it| search.may_find(it))
                });
            }
        }
    }

    /// Proposes that `consumer` shares a scope with the `owners` it might reach, unless it is one of
    /// them or is already known to share an account and region with one. `may_declare` says whether
    /// another stack could have the same object.
    fn pair(
        &mut self,
        provider: &'static str,
        consumer: &ProviderUse,
        owners: &[ProviderUse],
        may_declare: impl Fn(&LazyStack) -> bool,
    ) {
        let stacks = &self.older.current.stacks;
        let is_settled = |it: &ProviderUse| {
            it.stack == consumer.stack || consumer.place.compare(it.place) == PlaceMatch::Same
        };
        if !owners.iter().any(is_settled)
            && let Some(stack) = stacks.get_lazy(consumer.stack)
        {
            let reachable = owners
                .iter()
                .filter(|it| is_undecided(consumer.place, it.place));
            let has_copy = |it: &Owners| has_hidden_copy(stacks, stack, it, provider, &may_declare);
            self.groups
                .pair(provider, consumer, &Vec::from_iter(reachable), has_copy);
        }
    }

    fn find_use(
        &self,
        stack: &LazyStack,
        provider: &str,
        address: Option<&Address>,
        place: Place,
    ) -> Option<ProviderUse> {
        let login = stack.find_login(provider, address)?;
        let id = self.older.revision.successor(stack.id).unwrap_or(stack.id);
        let mut provider = match self.older.find_versions(id) {
            Some(Versions { old, new }) => ProviderUse::new(id, &[old, new], login, place),
            None => ProviderUse::new(id, &[stack], login, place),
        };
        if let Some(address) = address {
            provider.add_recorded_scope(stack, address);
        }
        Some(provider)
    }
}

/// Whether it is unknown if two places (an account and a region) are the same. Different scope
/// labels don't settle the question, because two repositories may use different labels for one
/// account.
fn is_undecided(mut own: Place, other: Place) -> bool {
    if own.scope != other.scope {
        own.scope.take_if(|it| matches!(it, PlaceScope::Label(_)));
    }
    own.compare(other) == PlaceMatch::Unknown
}
