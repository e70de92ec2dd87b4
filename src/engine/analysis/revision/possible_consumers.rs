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

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_claims::{
    NameOwner, NamingBlock, OwnerlessReader, list_blocks_declaring, list_blocks_mentioning,
    list_blocks_with_id, list_ownerless_readers, select_readers_of_name,
};
use gantrycd_identity::placeholder::UNKNOWN_PART;
use gantrycd_identity::{Address, CLOUDS, ProviderRules, ResourceType};
use gantrycd_inputs::project::{AssumedScopes, StackId};
use gantrycd_plan::assumed::ChangedValues;
use gantrycd_plan::uses::WrittenObject;
use gantrycd_plan::{LazyStack, Place, PlaceMatch, PlaceScope};
use rayon::prelude::*;

use super::OlderSnapshot;
use super::searches::{list_candidates, list_changed_objects, list_searches};
use crate::harm::uses::configured_uses;
use crate::scopes::{ProviderUse, ScopeGroups};
use crate::snapshot::Snapshot;
use crate::sole_owner::{may_declare_name, may_have_own_copy};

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
    let ownerless = LazyCell::new(|| list_ownerless_readers(&older.current.claims));
    // Editing a shared module changes the same name in many stacks, so process each name once.
    let mut seen = BTreeSet::new();
    for name in changes.iter().flat_map(|it| &it.names) {
        if seen.insert(name.owner.name) {
            search.pair_by_name(name, search.list_mentions(name, &ownerless));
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
    /// The object's ID with a placeholder for the scope, if that is the only unknown part.
    unscoped_id: Option<&'a str>,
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
        let replaced = old
            .written_objects()
            .iter()
            .filter(|it| lost.contains(&it.address));
        let retagged = list_changed_objects(old, new).chain(list_changed_objects(new, old));
        Self {
            names,
            searchable: retagged.chain(replaced).collect(),
        }
    }
}

/// Lists the resources whose object or name the edit removes, even if the edit has already been
/// applied.
fn list_lost(older: &OlderSnapshot, stacks: Versions<&LazyStack>) -> BTreeSet<Address> {
    let Versions { old, new } = stacks;
    let names = |it: &LazyStack| -> BTreeSet<_> {
        it.argument_ids()
            .declared
            .iter()
            .map(|it| it.name.id)
            .collect()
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
    let select =
        |address: &Address| find_cloud(&address.resource_type).filter(|_| is_wanted(address));
    let mut names = Vec::new();
    let unscoped = facts.managed_ids().filter(|it| it.missing_scope.is_some());
    let unscoped: BTreeMap<_, _> = unscoped.map(|it| (it.address, it.id)).collect();
    for declared in old.argument_ids().declared.iter() {
        if let Some(address) = Address::parse(&declared.block.address)
            && let Some(provider) = select(&address)
        {
            names.push(ChangedName {
                provider,
                owner: NameOwner::declared(facts, declared),
                unscoped_id: unscoped.get(&address).copied(),
                resource: (old, address),
            });
        }
    }
    for (row, record) in old.temporary_records().unpack_all().iter().enumerate() {
        if let Some(provider) = select(&record.row.address) {
            names.extend(
                NameOwner::recorded(facts, row.into()).map(|owner| ChangedName {
                    provider,
                    owner,
                    resource: (old, record.row.address.clone()),
                    unscoped_id: None,
                }),
            );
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

/// The provider configuration, account and region of a block that declares or uses an object.
struct Site {
    provider: ProviderUse,
    place: Place,
}

impl<'a> ConsumerSearch<'a> {
    /// Lists the blocks that would refer to a changed object if they turned out to share its
    /// account and region.
    fn list_mentions(
        &self,
        name: &ChangedName,
        ownerless: &[OwnerlessReader],
    ) -> Vec<NamingBlock<'a>> {
        let current = &self.older.current;
        let configured = configured_uses(current);
        let mut mentions = list_blocks_mentioning(&current.claims, name.owner, configured);
        mentions.extend(select_readers_of_name(ownerless, &name.owner.name));
        // Cached state only keeps the hash of an ARN, so we have to complete the ID with each
        // consumer's own account and look for that.
        if let Some(id) = name.unscoped_id {
            for (scope, stacks) in &self.stacks_by_scope {
                let blocks = list_blocks_with_id(
                    &current.claims,
                    &id.replace(UNKNOWN_PART, scope),
                    configured,
                );
                mentions.extend(
                    blocks
                        .into_iter()
                        .filter(|it| stacks.contains(&it.party.stack)),
                );
            }
        }
        mentions.retain(|it| is_undecided(it.place, name.owner.name.place));
        mentions
    }

    fn pair_by_name(&mut self, name: &ChangedName, mut mentions: Vec<NamingBlock>) {
        let &ChangedName {
            provider, owner, ..
        } = name;
        let [base, current] = [&self.older.snapshot, &self.older.current];
        if mentions.is_empty() {
            return;
        }
        let declarations: Vec<_> = [base, current]
            .into_iter()
            .flat_map(|snapshot| {
                list_blocks_declaring(&snapshot.claims, &owner.name, configured_uses(snapshot))
                    .map(move |it| (snapshot, it))
            })
            .collect();
        let declaring: BTreeSet<_> = declarations.iter().map(|(_, it)| it.party.stack).collect();
        mentions.retain(|it| !declaring.contains(&it.party.stack));
        if mentions.is_empty() {
            return;
        }
        let to_site = |snapshot: &Snapshot, it: &NamingBlock| {
            let address = match it.block {
                Some(block) => Address::parse(&block.address),
                None => it.party.row().map(|row| snapshot.address(row).clone()),
            };
            self.to_site(
                snapshot.stacks.lazy(it.party.stack),
                provider,
                address.as_ref(),
                it.place,
            )
        };
        let owners: Vec<_> = declarations
            .iter()
            .filter_map(|(snapshot, it)| to_site(snapshot, it))
            .collect();
        let consumers: Vec<_> = mentions
            .iter()
            .filter_map(|it| to_site(current, it))
            .collect();
        let (old, address) = &name.resource;
        let text = old.force().find_object_name(address);
        let may_declare = |stack: &LazyStack| {
            declaring.contains(&stack.id)
                || may_declare_name(
                    stack,
                    &current.registry,
                    &address.resource_type,
                    text.as_deref(),
                )
        };
        for consumer in consumers {
            self.pair(provider, &consumer, &owners, may_declare);
        }
    }

    fn pair_by_tags(&mut self, changed: &[&WrittenObject]) {
        let base = &self.older.snapshot;
        let types = changed.iter().map(|it| it.object_type).collect();
        for stack in base.stacks.iter_lazy() {
            for search in list_searches(stack, &types) {
                if changed
                    .iter()
                    .any(|it| search.finds(it) && is_undecided(search.place, it.place))
                    && let Some(provider) = find_cloud(search.search_type.finds)
                    && let Some(consumer) =
                        self.to_site(stack, provider, Some(&search.address), search.place)
                {
                    let owners: Vec<_> = list_candidates(base, search)
                        .into_iter()
                        .filter(|(_, it)| search.finds(it))
                        .filter_map(|(id, it)| {
                            self.to_site(
                                base.stacks.lazy(id),
                                provider,
                                Some(&it.address),
                                it.place,
                            )
                        })
                        .collect();
                    if owners
                        .iter()
                        .all(|it| it.provider.stack != consumer.provider.stack)
                    {
                        self.pair(provider, &consumer, &owners, |stack| {
                            stack.manages_type(search.search_type.finds)
                                && stack.written_objects().iter().any(|it| search.may_find(it))
                        });
                    }
                }
            }
        }
    }

    /// Proposes that `consumer` shares a scope with the `owners` it might reach, unless it is
    /// already known to share an account and region with one of them. `may_declare` says whether
    /// another stack could have the same object.
    fn pair(
        &mut self,
        provider: &'static str,
        consumer: &Site,
        owners: &[Site],
        may_declare: impl Fn(&LazyStack) -> bool,
    ) {
        if owners
            .iter()
            .all(|it| consumer.place.compare(it.place) != PlaceMatch::Same)
        {
            let reachable = owners
                .iter()
                .filter(|it| is_undecided(consumer.place, it.place));
            let stacks = &self.older.current.stacks;
            self.groups.pair(
                provider,
                &consumer.provider,
                reachable.map(|it| &it.provider),
                |owner| may_have_own_copy(stacks, consumer.provider.stack, owner, &may_declare),
            );
        }
    }

    fn to_site(
        &self,
        stack: &LazyStack,
        provider: &str,
        address: Option<&Address>,
        place: Place,
    ) -> Option<Site> {
        let login = stack.find_login(provider, address)?;
        let id = self.older.revision.successor(stack.id).unwrap_or(stack.id);
        let mut provider = match self.older.find_versions(id) {
            Some(Versions { old, new }) => ProviderUse::new(id, &[old, new], login, place),
            None => ProviderUse::new(id, &[stack], login, place),
        };
        if let Some(address) = address {
            provider.add_recorded_scope(stack, address);
        }
        Some(Site { provider, place })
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
