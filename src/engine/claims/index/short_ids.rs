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

use std::sync::Arc;

use gantrycd_identity::{IdHash, Mode};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::{Action, LookupName, Stack};
use serde::{Deserialize, Serialize};

use crate::index::facts::{Manager, ObjectReader, ObjectUse, StackFacts, StatePresence, UseRole};
use crate::index::packed_uses::PackedUses;
use crate::index::reach::may_mean_object;
use crate::index::search_results::rows_with_id;
use crate::index::{ClaimIndex, FactsChange};
use crate::model::{ObjectKey, RowRef, Timing};

/// The short IDs that one stack imports or looks up. Both lists are sorted by row.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ShortIds {
    named: Box<[(RowId, IdHash)]>,
    /// The objects that the short IDs resolved to when the stack's facts were built.
    resolved: Vec<(RowId, ObjectKey)>,
}

impl ShortIds {
    pub(crate) fn new(stack: &Stack) -> Self {
        let rows = stack.rows.unpack_all().iter_enumerated();
        Self {
            named: (rows.filter_map(|(id, row)| Some((id, row.extras.short_id?)))).collect(),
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
    let outdated = claims.stacks_with_short_ids.iter().filter_map(|&stack| {
        let short_ids = &claims.facts(stack).short_ids;
        let resolved: Vec<_> = short_ids
            .named
            .iter()
            .filter_map(|&(row, id)| {
                let owner = rows_with_id(claims, id, false).find(|it| {
                    may_mean_object(
                        claims,
                        RowRef { stack, row }.into(),
                        claims.facts(it.stack),
                        it.row,
                        id,
                    )
                })?;
                Some((row, claims.object_keys(owner).next()?))
            })
            .collect();
        (resolved != short_ids.resolved).then(|| {
            let facts = StackFacts::with_short_ids(plan_stack(stack), resolved);
            (stack, Some(facts.into()))
        })
    });
    outdated.collect()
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
