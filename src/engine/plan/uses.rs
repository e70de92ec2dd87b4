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

pub use declared_names::{DeclaredName, LinkedBlock};
pub(super) use ended_names::find_ended_names;
pub use found_ids::bound_ids;
pub use future_uses::{FutureUse, future_use};
pub use id_arguments::{ArgumentIds, IdArgument, find_argument_ids};
pub use mentioned_ids::{LostIds, OwnedIds, RowMention, StackIds};
pub(super) use new_reads::find_new_reads;
pub use object_names::ObjectName;
pub use object_properties::ObjectProperties;
pub use questions::{Question, may_select_entry};
pub use search_criteria::{Criterion, find_search};
pub use searchable_objects::{SearchableObject, recorded_scope, searchable_objects};
pub use second_matches::{ExactSearch, GainedObject, list_exact_searches, list_gained_objects};
