//! Finds the identity of each resource of a stack: the recorded one, and the one after the next
//! apply.
//!
//! [`plan_stack`] combines the rows of the state with the evaluated configuration, and applies the
//! rules of [`identity`](crate::identity) to both. It returns a finished [`Stack`].

mod config_reader;
mod data_sources;
mod evaluation;
mod id_arguments;
mod lazy_stack;
mod model;
mod moves;
mod outline;
mod outputs;
mod overlaps;
mod planner;
mod real_plan;
mod reuse;
pub(crate) mod rows;
mod stacks;
pub mod tag_support;

pub use crate::identity::OnConflict;
pub(crate) use crate::identity::object_noun;
pub(crate) use crate::inputs::config::IdMention;
pub(crate) use evaluation::{BlockInstances, Evaluation, InstanceId, Repetition, find_read_files};

pub use lazy_stack::LazyStack;
pub use model::{
    Action, Change, ChangeEvidence, Exclusion, IdentityAfter, IgnoredTags, IndexedName,
    IndexedNameKind, PlanReason, PlannedOutcome, ProviderConfig, RemoteState, ResolvedRow,
    ResolvedTagValue, ResourceConfig, SearchIndex, SectionTags, Stack, Tag, UnknownReason,
    UnknownReference, UnrecognizedKey, may_ignore_tag_changes,
};
pub(crate) use model::{
    DataFiles, OutputRead, OverlapUse, ReadTarget, StackOutputs, Successor, overlap_uses_of_row,
};
pub(crate) use outline::StackOutline;
pub(crate) use outputs::{OutputSource, find_output_reads_in_block};
pub(crate) use planner::plan_stack;
pub(crate) use real_plan::is_needed_argument;
pub use stacks::Stacks;
pub(crate) use tag_support::known_resource_types;
pub use tag_support::{Evidence, find_support, missing_support, takes_tags};
