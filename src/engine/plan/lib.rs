//! Finds the identity of each resource of a stack: the recorded one, and the one after the next
//! apply.
//!
//! For example, an edit from `bucket = "logs"` to `bucket = "audit"` destroys `arn:aws:s3:::logs`.
//! This crate predicts that for one stack. The crates above it find the stacks that it harms.
//!
//! [`plan_stack`] combines the rows of the state with the evaluated configuration, and applies the
//! rules of [`identity`](gantrycd_identity) to both. It returns a finished [`Stack`].
//!
//! Each folder answers one question. A later query about a stack is a function in the folder of its
//! subject.
//!
//! Such a function takes the stack and its `Evaluations`. `QueryCache` keeps a slow result by its
//! type, so a stack needs no field for it. Each folder uses only those above it:
//!
//! | folder | question |
//! |---|---|
//! | `model` | Which facts does a planned stack have? |
//! | `evaluation` | What is the value of an expression, and which instances has a block? |
//! | `overlaps` | Which slots, lists and parents do its resources use? |
//! | `real_plan` | What does a real plan do to each row? |
//! | `predict` | What does the next apply do to each row? |
//! | `outputs` | Which outputs does it read, and how do its own outputs change? |
//! | `uses` | Which objects of other stacks does it need? |
//! | `assumed` | Which state would the apply of an older revision write? |
//! | `moves` | Which new resource is an old object? |
//! | `causes` | Which text causes a change, and which edit would undo it? |
//! | `stacks` | Which stacks has a workspace, and what is known without their plans? |

pub mod assumed;
pub mod causes;
mod evaluation;
mod model;
pub mod moves;
mod outputs;
mod overlaps;
pub mod predict;
mod real_plan;
mod stacks;
pub mod uses;

pub use evaluation::{
    BlockInstances, Evaluation, Evidence, InspectedExpression, InspectedValue, InstanceId,
    OutputSource, Repetition, argument_or_blocks_value, argument_values, find_recorded_reads,
    find_support, gets_identity, instance_count, known_resource_types, missing_support, takes_tags,
};
pub use gantrycd_identity::{OnConflict, object_noun};
pub use model::{
    Action, Change, ChangeEvidence, DataFiles, Endpoint, EndpointProof, ExceededLimits, GapReason,
    IdentityAfter, IgnoredTags, IndexedName, IndexedNameKind, Limited, LookupName, NewName,
    NewRead, ObjectScope, OutputRead, OverlapUse, PendingImport, Place, PlaceMatch, PlaceScope,
    PlanReason, PlannedOutcome, PossibleRead, ProviderConfig, ProviderLogin, QueryCache,
    ReadTarget, ReplacementUncertainty, ResolvedRow, ResolvedTagValue, ResourceConfig,
    ResourceEndpoint, RowServers, ScopeKey, SectionTags, ShownScope, Stack, StackContext,
    StackOutputs, Successor, Successors, Tag, Uncertainty, UniqueName, UnknownReference, UnreadUse,
    UnrecognizedKey, may_ignore_tag_changes, overlap_uses_of_row, rule_input,
};
pub use outputs::{
    GuessedRead, NextOutputs, OutputChanges, OutputSimulation, PassedValue, PlannedOutputs,
    ReadVerdict, ReadVerdicts, ShapeChange, find_output_reads_in_block, find_value_failure,
    read_targets, with_address_outputs,
};
pub use real_plan::is_needed_argument;
pub use stacks::{
    GapExtent, GivenValues, LazyStack, PinnedFiles, PossibleState, Redaction, ResourceCoverage,
    StackOutline, StackSummary, Stacks, plan_stack, replan,
};

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::evaluation::scope::join_module_path;
}
