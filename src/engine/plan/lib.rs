//! Predicts what the next apply of one stack will do, without running Terraform or contacting a
//! cloud. In particular, it determines each resource's identity, both in the state and after the
//! apply.
//!
//! For example, changing `bucket = "logs"` to `bucket = "audit"` destroys `arn:aws:s3:::logs`. This
//! crate predicts that, and the crates above it find the other stacks that are affected.
//!
//! [`plan_stack`] is the entry point. It matches the [rows](gantrycd_identity::StateRow) with the
//! evaluated configuration, and applies the [`identity`](gantrycd_identity) rules to both. The
//! resulting [`Stack`] holds a `Change` for each row. `Stacks` is the list of all stacks, and
//! defers planning a cached stack until its details are needed.
//!
//! Further queries about a stack are functions in the module for their topic, which take the stack
//! and, where needed, its `Evaluations`. `QueryCache` memoizes slow queries by result type, so a
//! new query doesn't need a field on the stack.
//!
//! Each module may only depend on those listed above it:
//!
//! | Module | Question it answers |
//! |---|---|
//! | `model` | What do we know about a planned stack? |
//! | `evaluation` | What is an expression's value, and which instances does a block have? |
//! | `overlaps` | Which shared settings, lists and parent objects do the resources use? |
//! | `real_plan` | What does an actual Terraform plan do to each row? |
//! | `predict` | What will the next apply do to each row? |
//! | `outputs` | Which outputs does the stack read, and how do its own change? |
//! | `uses` | Which objects in other stacks does the stack need? |
//! | `moves` | Which new resources are really existing objects that have moved? |
//! | `causes` | Which code causes a change, and which edit would undo it? |
//! | `stacks` | Which stacks exist, and what is known without planning them? |
//! | `assumed` | What would the state be if an older revision had been applied? |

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
    OutputSource, Repetition, TagsRejection, argument_or_blocks_value, argument_values,
    find_named_paths, find_recorded_reads, find_support, find_tags_rejection, gets_identity,
    instance_count, known_resource_types, may_reject_tags, missing_support, takes_tags,
};
pub use gantrycd_identity::{OnConflict, object_noun};
pub use model::{
    Action, Change, ChangeEvidence, DELETE, DataFiles, Endpoint, EndpointProof, ExceededLimits,
    GapReason, IdentityAfter, IgnoredTags, Limited, LookupName, NewName, NewRead, ObjectScope,
    OutputRead, OverlapUse, PendingImport, Place, PlaceMatch, PlaceScope, PlanReason,
    PlannedOutcome, PossibleRead, ProviderConfig, ProviderLogin, QueryCache, REQUESTED, ReadTarget,
    ReplacementUncertainty, ResolvedRow, ResolvedTagValue, ResourceConfig, ResourceEndpoint,
    RowServers, ScopeKey, SectionTags, ShownScope, Stack, StackContext, StackOutputs, Successor,
    Successors, TAINTED, Tag, Uncertainty, UnimportedArgumentRisk, UnknownReference,
    UnrecognizedKey, declares_content, may_ignore_tag_changes, overlap_uses_of_row, rule_input,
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

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::evaluation::scope::join_module_path;
}
