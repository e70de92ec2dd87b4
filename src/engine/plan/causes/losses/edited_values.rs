//! Finds the part of a root variable's value whose edit causes a loss.
//!
//! ```hcl
//! # prod.tfvars
//! tables = {
//!   carts  = { name = "carts", capacity = 9 } # was 5
//!   orders = { name = "sales", capacity = 5 } # was "orders"
//! }
//! ```
//!
//! The replacement of `aws_dynamodb_table.this["orders"]` is blamed on the second edit, because
//! that one mentions the instance's key and its old name.

use std::iter::zip;

use gantrycd_base::versions::Versions;
use gantrycd_identity::{Address, InstanceKey};
use gantrycd_language::eval::{Location, Value};
use rustc_hash::FxHashSet;

use crate::causes::argument_digests::digest_value;
use crate::evaluation::Evaluation;

/// How many edits to blame for one loss, if nothing tells them apart.
const MAX_EDITS: usize = 4;

/// Where a value was written in the old revision, or is written in the new one.
#[derive(Clone, PartialEq, Eq)]
pub enum EditedValue {
    Removed(Location),
    Set(Location),
}

impl EditedValue {
    pub(super) fn location(&self) -> &Location {
        let (Self::Removed(location) | Self::Set(location)) = self;
        location
    }
}

struct Difference<'v> {
    edit: EditedValue,
    /// The keys that lead to the value, and the strings in and beside it in the old revision.
    context: Vec<&'v str>,
    old: Option<&'v Value>,
}

/// Lists the likeliest edits among the variables that either of the `traces` has read. `old_text`
/// is the old value of the argument that forces replacement, if there is one.
pub(super) fn list_edited_values(
    traces: Versions<&Evaluation>,
    address: &Address,
    old_text: &str,
) -> Vec<EditedValue> {
    let mut differences = Vec::new();
    for name in traces.new.tree.root_module().variables.names() {
        if traces.old.has_read_variable(name) || traces.new.has_read_variable(name) {
            let values = traces.map(|it| it.inputs.values.get(name));
            add_differences(values, &[], &mut differences);
        }
    }
    let calls = address.module.steps().iter().map(|(_, key)| key);
    let keys = calls.chain([&address.key]).filter_map(|key| match key {
        Some(InstanceKey::Name(name)) => Some(&**name),
        _ => None,
    });
    let rate = |it: &Difference| {
        let has_key = keys.clone().any(|key| it.context.contains(&key));
        let text = it.old.and_then(Value::as_text).filter(|it| !it.is_empty());
        let is_removed = matches!(it.edit, EditedValue::Removed(_));
        (
            has_key,
            text.is_some_and(|it| old_text.contains(it)),
            is_removed && old_text.is_empty(),
        )
    };
    let best = differences.iter().map(rate).max();
    differences.retain(|it| Some(rate(it)) == best);
    let likeliest = differences.into_iter().take(MAX_EDITS);
    likeliest.map(|it| it.edit).collect()
}

fn add_differences<'v>(
    values: Versions<Option<&'v Value>>,
    context: &[&'v str],
    found: &mut Vec<Difference<'v>>,
) {
    let Versions { old, new } = values;
    let mut descend = |old, new, more: Vec<&'v str>| {
        add_differences(Versions { old, new }, &[context, &more].concat(), found);
    };
    match (old, new) {
        (Some(old), Some(new)) if digest_value(old, &[]) == digest_value(new, &[]) => {}
        (Some(old), Some(new)) if !old.entries().is_empty() && new.is_collection() => {
            let added = (new.entries().iter()).filter(|it| old.entry_value(&it.key).is_none());
            for entry in old.entries().iter().chain(added) {
                let mut more = Vec::from_iter(old.entry_value("name").and_then(Value::as_text));
                more.push(&entry.key);
                descend(
                    old.entry_value(&entry.key),
                    new.entry_value(&entry.key),
                    more,
                );
            }
        }
        (Some(old), Some(new)) if !old.elements().is_empty() && new.is_collection() => {
            let [gone, added] = [(old, new), (new, old)].map(|(own, other)| {
                let digest = |it| digest_value(it, &[]);
                let kept: FxHashSet<_> = other.elements().iter().map(digest).collect();
                Vec::from_iter((own.elements().iter()).filter(|it| !kept.contains(&digest(it))))
            });
            if gone.len() == added.len() {
                zip(gone, added).for_each(|(old, new)| descend(Some(old), Some(new), Vec::new()));
            } else {
                (gone.into_iter()).for_each(|old| descend(Some(old), None, Vec::new()));
            }
        }
        _ => {
            let locate = |value: Option<&Value>| value?.first_location().cloned();
            let edit =
                (locate(new).map(EditedValue::Set)).or(locate(old).map(EditedValue::Removed));
            let context = [context, &old.map_or_default(Value::list_texts)].concat();
            found.extend(edit.map(|edit| Difference { edit, context, old }));
        }
    }
}
