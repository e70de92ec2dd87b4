//! The data types of a planned stack. They use no other part of `plan`, and evaluate nothing.

mod change;
mod configs;
mod context;
mod doubt;
mod footprint;
mod gap;
mod ignored_tags;
mod lookup_name;
mod mentioned_ids;
mod new_address;
mod new_read;
mod outcome;
mod outputs;
mod overlap_use;
mod planned_tags;
mod possible_read;
mod reason;
mod related_removals;
mod row;
mod row_extras;
mod scopes;
mod search;
mod search_index;
mod servers;
mod stack;
mod successor;
mod tags;
mod unknown_reference;

pub use change::{Action, IdentityAfter};
pub(crate) use change::{Change, ChangeEvidence, PlanEvidence};
pub(crate) use configs::{ProviderConfig, ResourceConfig, ServingProvider};
pub(crate) use context::StackContext;
pub(super) use context::TagObservation;
pub(crate) use doubt::Doubt;
pub(crate) use footprint::DataFiles;
pub(super) use footprint::{
    ExceededLimits, FileStamps, Footprint, LimitUse, TagMention, are_unchanged,
};
pub(crate) use gap::{GapReason, UnidentifiedInstances};
pub(crate) use ignored_tags::IgnoredTags;
pub(crate) use lookup_name::LookupName;
pub(crate) use mentioned_ids::{FutureUse, LostIds, OwnedIds, RowMention, StackIds};
pub(super) use mentioned_ids::{FutureUses, IdArgument, RecordedIds};
pub(crate) use new_address::{Move, NewAddress, NewAddresses};
pub(crate) use new_read::NewRead;
pub(crate) use outcome::PlannedOutcome;
pub(crate) use outputs::{OutputRead, ReadTarget, RemoteState, StackOutputs};
pub(super) use overlap_use::UseDetails;
pub(crate) use overlap_use::{OverlapUse, overlap_uses_of_row};
pub(crate) use planned_tags::may_ignore_tag_changes;
pub(super) use planned_tags::{PlannedTags, UpdatedObject, has_gantrycd_tag};
pub(crate) use possible_read::PossibleRead;
pub(crate) use reason::Exclusion;
pub use reason::PlanReason;
pub use row::ResolvedRow;
pub(crate) use row::rule_input;
pub(crate) use scopes::{KeyScope, NewName, ProviderLogin, ScopeKey, ShownScope, UniqueName};
pub(super) use search::SCOPE_PARTS;
pub(crate) use search::{
    Criterion, ObjectProperties, Search, SearchScope, SearchableObject, SearchableObjects,
    recorded_scope,
};
pub(crate) use search_index::{IndexedName, IndexedNameKind, SearchIndex};
pub(crate) use servers::RowServers;
pub use stack::Stack;
pub(super) use stack::StackPlan;
pub(crate) use successor::{Successor, SuccessorName};
pub(super) use successor::{may_be_named, removed_types};
pub use tags::Tag;
pub(crate) use tags::{ResolvedTagValue, SectionTags, UnrecognizedKey};
pub(crate) use unknown_reference::{UnknownReason, UnknownReference};
