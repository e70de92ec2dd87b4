//! Finds the root cause of a cascade of removals. Replacing a VPC also replaces its subnets, for
//! example, because they refer to its ID.
//!
//! ```hcl
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }  # It was "10.0.0.0/16".
//! resource "aws_subnet" "a" { vpc_id = aws_vpc.main.id }
//! ```
//!
//! If another stack depends on the subnet, the edit that breaks it is in the VPC's block, so that
//! is the [row](gantrycd_identity::StateRow) to point the user to.

use gantrycd_identity::replacement::ArgumentTrait;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;

use crate::model::{Action, OriginEvent, Stack};

/// The maximum length of a cascade to follow. Objects can refer to each other's IDs, so the search
/// needs a bound.
const MAX_CHAIN: usize = 16;

/// Maps the IDs of the objects that the next apply destroys or replaces to their rows.
struct RemovedIds(FxHashMap<IdHash, RowId>);

/// Follows a cascade of removals back from `row` to the resource instance that starts it. Returns
/// `row` itself if its change isn't caused by another one.
pub fn find_root_cause(stack: &Stack, row: RowId) -> RowId {
    let mut chain = vec![row];
    while chain.len() < MAX_CHAIN
        && let Some(next) = find_cascade_cause(stack, chain[chain.len() - 1])
    {
        // All the members of a cycle must agree on the same root cause.
        if let Some(start) = chain.iter().position(|row| *row == next) {
            return chain[start..].iter().copied().min().unwrap_or(next);
        }
        chain.push(next);
    }
    chain[chain.len() - 1]
}

/// Finds the resource instance whose change causes the removal of `row`, if there is one.
fn find_cascade_cause(stack: &Stack, row: RowId) -> Option<RowId> {
    let change = stack.rows.change(row);
    let origin = change.replacement().and_then(|it| it.origin.as_ref());
    if let Some(OriginEvent::Edited(first, _)) = origin.map(|it| it.event)
        && first != row
    {
        return Some(first);
    }
    if !matches!(change.action, Action::Destroy | Action::Replace) {
        return None;
    }
    // Fall back to the IDs that the instance refers to in the state. This also works with a saved
    // plan, and for an instance that was itself edited.
    let record = &stack.record(row)?.row;
    let removed = &stack.query_cache.get_or_init(|| list_removed_ids(stack)).0;
    let is_replacing = |attribute: &str| {
        let mut replacing = stack
            .list_compared_arguments(&record.address)
            .filter(|it| !it.has(ArgumentTrait::Updates));
        replacing.any(|argument| split_path(argument.path).0 == attribute)
    };
    let mut mentions = record
        .attributes
        .mentions
        .iter()
        .filter(|it| it.kind != MentionKind::Permission);
    mentions.find_map(|mention| {
        let other = *removed.get(&mention.id)?;
        let follows = other != row
            && stack.rows.change(other).action == change.action
            && is_replacing(&mention.attribute);
        follows.then_some(other)
    })
}

fn list_removed_ids(stack: &Stack) -> RemovedIds {
    let mut ids = FxHashMap::default();
    for row in stack.rows.indices() {
        let is_removed = matches!(
            stack.rows.change(row).action,
            Action::Destroy | Action::Replace
        );
        if is_removed && let Some(record) = stack.record(row) {
            for id in record.row.own_ids() {
                ids.entry(id).or_insert(row);
            }
        }
    }
    RemovedIds(ids)
}
