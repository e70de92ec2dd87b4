//! Finds the identity of each resource of a stack: the recorded one, and the one after the next
//! apply.
//!
//! [`plan_stack`] combines the rows of the state with the evaluated configuration, and applies the
//! rules of [`identity`](crate::identity) to both. It returns a finished [`Stack`].

mod address_outputs;
mod config_reader;
mod coverage;
mod data_sources;
mod evaluation;
mod ignored_removals;
mod inspection;
mod lazy_stack;
mod mentioned_ids;
mod model;
mod move_signs;
mod moves;
mod outline;
mod outputs;
mod overlaps;
mod planner;
mod possible_ids;
mod possible_states;
mod real_plan;
pub(crate) mod rows;
mod searches;
mod sensitive_ids;
mod servers;
mod stacks;
pub(crate) mod tag_support;
mod used_paths;

pub(crate) use crate::identity::{OnConflict, object_noun};
pub(crate) use coverage::{GapExtent, ResourceCoverage};
pub(crate) use evaluation::{
    BlockInstances, Evaluation, InspectedExpression, InspectedValue, InstanceId, Likelihood,
    LiteralEdit, Repetition,
};

pub(crate) use address_outputs::with_address_outputs;
pub(crate) use lazy_stack::LazyStack;
pub(crate) use model::ReplacementDoubt;
pub use model::{Action, IdentityAfter, PlanReason, ResolvedRow, Stack, Tag};
pub(crate) use model::{Arrival, Loss, Mismatch, MoveEvidence, MovedObject, PlacementMatch};
pub(crate) use model::{BlockLabels, BlockLikeness, PastedBlock, PendingImport, UnreadUse};
pub(crate) use model::{
    Change, ChangeEvidence, DataFiles, Doubt, GapReason, IgnoredTags, IndexedName, IndexedNameKind,
    LookupName, Move, NewAddress, NewAddresses, NewRead, OutputRead, OverlapUse, PlannedOutcome,
    PossibleRead, ProviderConfig, ReadTarget, ResolvedTagValue, ResourceConfig, SearchIndex,
    SectionTags, StackOutputs, Successor, Successors, UnknownReference, UnrecognizedKey,
    may_ignore_tag_changes, overlap_uses_of_row,
};
pub(crate) use model::{
    Criterion, ObjectProperties, SearchScope, SearchableObject, recorded_scope,
};
pub(crate) use model::{Endpoint, EndpointProof, ResourceEndpoint};
pub(crate) use model::{FutureUse, LostIds, OwnedIds, RowMention, RowServers, StackIds, UnknownId};
pub(crate) use model::{NewName, ProviderLogin, ScopeKey, ShownScope, UniqueName};
pub(crate) use move_signs::MoveSign;
pub(crate) use outline::StackOutline;
pub(crate) use outputs::{
    NextOutputs, OutputChanges, OutputSource, ReadVerdict, ReadVerdicts, Rehearsal, ShapeChange,
    find_output_reads_in_block, predict_output_changes,
};
pub(crate) use planner::plan_stack;
pub(crate) use possible_states::PossibleState;
pub(crate) use real_plan::is_needed_argument;
pub(crate) use stacks::Stacks;
pub(crate) use tag_support::{
    Evidence, find_support, known_resource_types, missing_support, takes_tags,
};
