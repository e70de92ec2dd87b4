//! Finds the identity of each resource of a stack: the recorded one, and the one after the next
//! apply.
//!
//! [`Planner`](planner::Planner) combines the rows of the state with the evaluated tags of the
//! configuration, and applies the rules of [`identity`](crate::identity) to both.

mod change;
mod data_files;
mod data_sources;
mod evaluation;
mod id_arguments;
mod ignored_tags;
mod lazy_stack;
mod moves;
mod outcome;
mod outline;
mod outputs;
mod overlaps;
mod planned_tags;
mod planner;
mod real_plan;
mod resource_config;
mod reuse;
pub(crate) mod rows;
mod search_index;
mod stack;
mod stacks;
mod successor;
pub mod tag_support;
mod tags;

pub use crate::identity::OnConflict;
pub(crate) use crate::identity::object_noun;
pub use change::{Action, Change, ChangeEvidence, IdentityAfter};
pub(crate) use data_files::DataFiles;
pub(crate) use evaluation::find_read_files;
pub(crate) use evaluation::{BlockInstances, Evaluation, InstanceId, Repetition};
pub use evaluation::{UnknownReason, UnknownReference};
pub(crate) use id_arguments::IdMention;
pub use ignored_tags::IgnoredTags;
pub use lazy_stack::LazyStack;
pub use outcome::{Exclusion, PlanReason, PlannedOutcome};
pub(crate) use outline::StackOutline;
pub(crate) use outputs::{OutputRead, OutputSource, StackOutputs, find_output_reads_in_block};
pub(crate) use overlaps::{OverlapUse, overlap_uses_of_row};
pub(crate) use planner::ReadTarget;
pub use planner::{RemoteState, may_ignore_tag_changes};
pub(crate) use real_plan::is_needed_argument;
pub use resource_config::{ProviderConfig, ResourceConfig};
pub(crate) use rows::plan_stack;
pub use rows::{PlannedRow, ResolvedRow};
pub use search_index::{IndexedName, IndexedNameKind, SearchIndex};
pub use stack::Stack;
pub use stacks::Stacks;
pub(crate) use successor::{Successor, SuccessorName};
pub(crate) use tag_support::known_resource_types;
pub use tag_support::{Evidence, find_support, missing_support, takes_tags};
pub use tags::{ResolvedTagValue, SectionTags, Tag, UnrecognizedKey};
