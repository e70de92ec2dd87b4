//! Finds the data sources that look up an object through an alias that another stack removes.
//!
//! ```hcl
//! # keys: this alias is deleted, but the key itself remains.
//! resource "aws_kms_alias" "app" { name = "alias/app" }
//!
//! # app
//! data "aws_kms_key" "app" { key_id = "alias/app" }
//! ```
//!
//! The data source has the key's identity rather than the alias's, so matching identities wouldn't
//! connect the two stacks. Its plan still fails without the alias.

use gantrycd_identity::ResourceType;
use gantrycd_plan::LookupName;
use rustc_hash::FxHashSet;

use crate::index::ClaimIndex;
use crate::index::facts::{ObjectReader, ObjectUse, StackFacts, UseRole};
use crate::index::types::stacks_using;
use crate::model::{ObjectKey, RowRef, SharedKey};
use crate::reads::readers::Reader;

/// Returns the removed aliases that a stack's data sources may use, judging only by their types.
pub(crate) fn aliases_for(
    claims: &ClaimIndex,
    facts: &StackFacts,
) -> impl Iterator<Item = SharedKey> {
    let readers = facts.objects.select(|key| key.is_reader);
    let types: FxHashSet<_> = readers
        .map(|it| it.address.resource_type.as_str())
        .collect();
    let aliases = claims.removed_objects.iter().filter(move |key| {
        let object_type = ResourceType::find(&key.resource_type).alias_of;
        object_type.is_some_and(|it| types.contains(it))
    });
    aliases.cloned().map(SharedKey::Object)
}

/// Finds the data sources that depend on `alias`. Those whose target object is removed too are
/// skipped, because that is a separate conflict.
pub(crate) fn alias_readers<'a>(claims: &'a ClaimIndex, alias: &ObjectKey) -> Vec<Reader<'a>> {
    let Some(object_type) = ResourceType::find(&alias.resource_type).alias_of else {
        return Vec::new();
    };
    let uses = stacks_using(claims, object_type)
        .into_iter()
        .flat_map(|stack| {
            let facts = claims.facts(stack);
            let readers = facts.objects.select(|key| key.is_reader);
            readers.map(move |used| (facts.id, used))
        });
    let is_needed = |used: &ObjectUse| {
        let UseRole::Reader(ObjectReader {
            name: Some(name), ..
        }) = &used.role
        else {
            return false;
        };
        used.address.resource_type == object_type
            && used.realm == alias.realm
            && name.uncertainty.is_none()
            && is_alias(&alias.id, &name.text, &used.id)
            && !claims.removed_objects.contains(&used.key())
    };
    let readers = uses.filter(|(_, used)| is_needed(used));
    readers
        .map(|(stack, used)| Reader {
            party: RowRef {
                stack,
                row: used.row,
            }
            .into(),
            is_new: !used.timing.is_recorded(),
            new_read: None,
            name: Some(LookupName::certain(alias.id.clone())),
        })
        .collect()
}

/// Whether a lookup by `name` goes through the alias with the ID `alias`. The name must be either
/// that full ID, or its short form in the same account and region as the `found` object.
fn is_alias(alias: &str, name: &str, found: &str) -> bool {
    let placement = alias.strip_suffix(name);
    placement
        .is_some_and(|start| start.is_empty() || start.ends_with(':') && found.starts_with(start))
}
