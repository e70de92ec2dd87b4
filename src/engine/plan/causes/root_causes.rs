//! Finds the row with which a chain of removals starts. A subnet **follows** its VPC, because a new
//! VPC needs new subnets. The VPC is their **leader**.
//!
//! ```hcl
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }  # It was "10.0.0.0/16".
//! resource "aws_subnet" "a" { vpc_id = aws_vpc.main.id }
//! ```
//!
//! If another stack needs the subnet, the edit that harms it is in the block of the VPC.

use gantrycd_identity::replacement::ArgumentTrait;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;

use crate::model::{Action, OriginEvent, Stack};

/// Objects can have each other's ids, so a chain needs an end.
const MAX_CHAIN: usize = 16;

/// The ids of the objects that the next apply destroys or replaces.
struct RemovedIds(FxHashMap<IdHash, RowId>);

/// Finds the first row in the chain of removals that leads to a row. That is the row itself if its
/// change follows no other.
pub fn find_root_cause(stack: &Stack, row: RowId) -> RowId {
    let mut chain = vec![row];
    while chain.len() < MAX_CHAIN
        && let Some(next) = find_followed_row(stack, chain[chain.len() - 1])
    {
        // All rows of a circle must get the same leader.
        if let Some(start) = chain.iter().position(|row| *row == next) {
            return chain[start..].iter().copied().min().unwrap_or(next);
        }
        chain.push(next);
    }
    chain[chain.len() - 1]
}

fn find_followed_row(stack: &Stack, row: RowId) -> Option<RowId> {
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
    // The state also serves for a real plan, and for a row that has an edit of its own.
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
