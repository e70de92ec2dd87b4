//! Resolves the short IDs in `import` blocks and data sources, such as `subnet-…`, to full
//! identities.
//!
//! ```hcl
//! # app: this subnet is already in the state of stack `network`.
//! import {
//!   to = aws_subnet.a
//!   id = "subnet-0a1b2c3d4e5f60718"
//! }
//! ```
//!
//! A short ID doesn't include the account, so it can't serve as an identity. Instead, the
//! [row](gantrycd_identity::StateRow) borrows the identity of the resource that owns the ID in
//! another stack, and is then compared as usual. In this example, the result is a duplicate.
//!
//! If no known state has the object but several stacks import it, they are compared by the short ID
//! itself, which the cloud never gives to two objects.

use std::sync::Arc;

use gantrycd_identity::{Address, IdHash, Mode};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::{Action, LookupName, Stack};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::index::facts::{Manager, ObjectReader, ObjectUse, StackFacts, StatePresence, UseRole};
use crate::index::packed_uses::PackedUses;
use crate::index::reach::may_mean_object;
use crate::index::search_results::findable_owners;
use crate::index::{ClaimIndex, FactsChange};
use crate::model::{ObjectKey, RowRef, Timing};

/// The short IDs that one stack imports or looks up. Both lists are sorted by row.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ShortIds {
    named: Box<[ShortId]>,
    /// The objects that the short IDs resolved to when the stack's facts were built.
    resolved: Vec<(RowId, ObjectKey)>,
}

#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
struct ShortId {
    row: RowId,
    hash: IdHash,
    /// For an import into a deployed stack, the object under its short ID.
    imported: Option<ObjectKey>,
}

impl ShortIds {
    pub(crate) fn new(stack: &Stack) -> Self {
        let imported = |address: &Address| {
            let import = stack.imports.by_address.get(address);
            let id = import
                .filter(|_| stack.completeness.is_deployed())?
                .id
                .as_deref()?;
            Some(ObjectKey {
                id: id.into(),
                realm: None,
                resource_type: address.resource_type.clone(),
            })
        };
        let rows = stack.rows.unpack_all().iter_enumerated();
        let named = rows.filter_map(|(id, row)| {
            Some(ShortId {
                row: id,
                hash: row.extras.short_id?,
                imported: imported(&row.address),
            })
        });
        Self {
            named: named.collect(),
            resolved: Vec::new(),
        }
    }
}

pub(crate) fn update_short_ids(claims: &mut ClaimIndex, changes: &[FactsChange]) {
    for change in changes {
        change.update_set(&mut claims.stacks_with_short_ids, |facts| {
            !facts.short_ids.named.is_empty()
        });
    }
}

/// Resolves all short IDs again, and returns rebuilt facts for each stack whose results changed.
pub fn resolve_short_ids<'a>(
    claims: &ClaimIndex,
    plan_stack: impl Fn(StackId) -> &'a Stack,
) -> Vec<(StackId, Option<Arc<StackFacts>>)> {
    let importers = find_importers(claims);
    let outdated = claims.stacks_with_short_ids.iter().filter_map(|&stack| {
        let short_ids = &claims.facts(stack).short_ids;
        let resolved: Vec<_> = short_ids
            .named
            .iter()
            .filter_map(|named| {
                let user = RowRef {
                    stack,
                    row: named.row,
                };
                let may_mean = |other: &RowRef| {
                    let facts = claims.facts(other.stack);
                    may_mean_object(claims, user.into(), facts, other.row, named.hash)
                };
                let key = match findable_owners(claims, named.hash).find(may_mean) {
                    Some(owner) => claims.object_keys(owner).next()?,
                    None => {
                        let key = named.imported.as_ref()?;
                        let mut others = importers[key].iter().filter(|it| **it != user);
                        others.any(may_mean).then(|| key.clone())?
                    }
                };
                Some((named.row, key))
            })
            .collect();
        (resolved != short_ids.resolved).then(|| {
            let facts = StackFacts::with_short_ids(plan_stack(stack), resolved);
            (stack, Some(facts.into()))
        })
    });
    outdated.collect()
}

fn find_importers(claims: &ClaimIndex) -> FxHashMap<&ObjectKey, Vec<RowRef>> {
    let mut importers = FxHashMap::<_, Vec<_>>::default();
    for facts in claims
        .stacks_with_short_ids
        .iter()
        .map(|it| claims.facts(*it))
    {
        for named in &facts.short_ids.named {
            if let Some(key) = &named.imported {
                importers.entry(key).or_default().push(facts.row(named.row));
            }
        }
    }
    importers
}

impl StackFacts {
    fn with_short_ids(stack: &Stack, resolved: Vec<(RowId, ObjectKey)>) -> Self {
        let mut facts = Self::new(&stack.temporary());
        let mut objects: Vec<_> = facts.objects.unpack_all().collect();
        let named = resolved.iter();
        let named =
            named.filter(|(row, key)| stack.address(*row).resource_type == key.resource_type);
        objects.extend(named.map(|(row, key)| ObjectUse {
            row: *row,
            address: stack.address(*row).clone(),
            id: key.id.clone(),
            realm: key.realm.clone(),
            timing: Timing::AfterApply,
            role: new_role(stack.address(*row).mode, key),
        }));
        objects.sort_by_key(|object| object.row);
        facts.objects = PackedUses::new(&objects);
        facts.short_ids.resolved = resolved;
        facts
    }
}

fn new_role(mode: Mode, object: &ObjectKey) -> UseRole {
    match mode {
        Mode::Data => UseRole::Reader(ObjectReader {
            records_tags: false,
            name: Some(LookupName::certain(object.id.clone()).into()),
        }),
        Mode::Managed => UseRole::Manager(Manager {
            action: Action::Import,
            on_conflict: None,
            presence: StatePresence::New,
            has_provider_id: true,
            needs_object: true,
            changes_identity: false,
        }),
    }
}
