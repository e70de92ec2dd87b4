//! Which objects of other stacks does a stack need, and does it still need them after its apply?

mod argument_contents;
mod future_uses;
mod id_arguments;
mod mentioned_ids;
mod new_reads;
mod object_properties;
mod possible_ids;
mod search_criteria;
mod searchable_objects;
mod unknown_ids;

pub(crate) use future_uses::{FutureUse, future_use};
pub(crate) use id_arguments::{all_id_arguments, bound_ids, id_arguments};
pub(crate) use mentioned_ids::{LostIds, OwnedIds, RowMention, StackIds};
pub(super) use new_reads::find_new_reads;
pub(crate) use object_properties::ObjectProperties;
pub(super) use possible_ids::{find_possible_ids, find_written_ids};
pub(crate) use search_criteria::Criterion;
pub(crate) use search_criteria::find_search;
pub(crate) use searchable_objects::searchable_objects;
pub(crate) use searchable_objects::{SearchScope, SearchableObject, recorded_scope};
pub(crate) use unknown_ids::{UnknownId, unknown_ids};
