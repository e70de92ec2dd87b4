//! Which objects of other stacks does a stack need, and does it still need them after its apply?

mod argument_contents;
mod found_ids;
mod future_uses;
mod id_arguments;
mod mentioned_ids;
mod new_reads;
mod object_properties;
mod search_criteria;
mod searchable_objects;
mod unknown_ids;
mod using_blocks;

pub(crate) use found_ids::bound_ids;
pub(crate) use future_uses::{FutureUse, future_use};
pub(crate) use id_arguments::{ArgumentIds, IdArgument, find_argument_ids};
pub(crate) use mentioned_ids::{LostIds, OwnedIds, RowMention, StackIds};
pub(super) use new_reads::find_new_reads;
pub(crate) use object_properties::ObjectProperties;
pub(crate) use search_criteria::{Criterion, find_search};
pub(crate) use searchable_objects::{
    SearchScope, SearchableObject, recorded_scope, searchable_objects,
};
