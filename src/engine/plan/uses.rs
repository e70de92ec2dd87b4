//! Which objects of other stacks does a stack need, and does it still need them after its apply?

mod argument_contents;
mod backend_uses;
mod declared_names;
mod ended_names;
mod found_ids;
mod future_uses;
mod guessed_uses;
mod id_arguments;
mod mentioned_ids;
mod new_reads;
mod object_names;
mod object_properties;
mod questions;
mod search_criteria;
mod searchable_objects;
mod second_matches;
mod unknown_ids;
mod using_blocks;

pub(crate) use declared_names::{DeclaredName, LinkedBlock};
pub(super) use ended_names::find_ended_names;
pub(crate) use found_ids::bound_ids;
pub(crate) use future_uses::{FutureUse, future_use};
pub(crate) use id_arguments::{ArgumentIds, IdArgument, find_argument_ids};
pub(crate) use mentioned_ids::{LostIds, OwnedIds, RowMention, StackIds};
pub(super) use new_reads::find_new_reads;
pub(crate) use object_names::ObjectName;
pub(crate) use object_properties::ObjectProperties;
pub(crate) use questions::{Question, may_select_entry};
pub(crate) use search_criteria::{Criterion, find_search};
pub(crate) use searchable_objects::{
    SearchScope, SearchableObject, recorded_scope, searchable_objects,
};
pub(crate) use second_matches::{
    ExactSearch, GainedObject, list_exact_searches, list_gained_objects,
};
