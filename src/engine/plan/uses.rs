//! Finds which objects of other stacks a stack uses, and whether it will still use them after its
//! next apply.
//!
//! ```hcl
//! # network: changing the CIDR block forces replacement of the subnet.
//! resource "aws_subnet" "a" { cidr_block = "10.0.2.0/24" }
//!
//! # app: this is the old subnet's ID.
//! resource "aws_lb" "web" { subnets = ["subnet-0a1b2c3d4e5f60718"] }
//! ```
//!
//! Terraform's plan for `network` doesn't show the load balancer. To make such dependencies
//! visible, this module collects the IDs and names that each stack owns, loses in its next apply,
//! and *mentions* in its attributes. Higher layers then match these up across stacks.

mod argument_contents;
mod backend_uses;
mod declared_names;
mod edited_uses;
mod ended_names;
mod exported_objects;
mod found_ids;
mod future_uses;
mod guessed_uses;
mod id_arguments;
mod mentioned_ids;
mod new_reads;
mod object_names;
mod object_properties;
mod questions;
mod references;
mod search_criteria;
mod searchable_objects;
mod second_matches;
mod unknown_ids;
mod using_blocks;
mod written_searches;

pub(super) use declared_names::predict_ids;
pub use declared_names::{LinkedBlock, WrittenInstance};
pub use edited_uses::{UseEdit, find_use_edit};
pub(super) use ended_names::{find_ended_names, list_likely_renamed};
pub use exported_objects::{Export, ExportedObject};
pub use found_ids::bound_ids;
pub use future_uses::{FutureUse, future_use};
pub(super) use id_arguments::find_argument_ids;
pub use id_arguments::{ArgumentIds, IdArgument};
pub use mentioned_ids::{LostIds, OwnedIds, RowMention, StackIds};
pub(super) use new_reads::find_new_reads;
pub use object_names::ObjectName;
pub use object_properties::ObjectProperties;
pub use questions::{Question, selects_entry};
pub(super) use references::find_result_references;
pub use references::{FoundAttribute, Reference};
pub use search_criteria::{Criterion, find_search};
pub(super) use searchable_objects::assume_properties;
pub use searchable_objects::{
    SearchableObject, find_unread_successor, recorded_scope, searchable_objects,
};
pub use second_matches::{ExactSearch, NewMatchCandidate, SearchChanges};
pub(super) use second_matches::{find_search_changes, list_exact_searches};
pub use unknown_ids::reports_unknown_ids;
pub use written_searches::{WrittenObject, WrittenSearch};
pub(super) use written_searches::{list_written_objects, list_written_searches};
