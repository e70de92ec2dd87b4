//! The data types that describe a planned stack: its state, and what we predict its next apply will
//! do. They don't depend on the rest of `plan` and don't evaluate expressions.
//!
//! ```hcl
//! # In the state, this bucket is named "logs".
//! resource "aws_s3_bucket" "logs" { bucket = "audit" }
//! ```
//!
//! A `Stack` has one [row](gantrycd_identity::StateRow) per resource instance. In this example, the
//! bucket's `ResolvedRow` *claims* (manages) the identity `arn:aws:s3:::logs`, and its `Change` is
//! a replacement with the new identity `arn:aws:s3:::audit`.

mod change;
mod configs;
mod content;
mod context;
mod endpoint;
mod footprint;
mod gap;
mod ignored_tags;
mod imports;
mod lookup_name;
mod new_read;
mod outcome;
mod outputs;
mod overlap_use;
mod place;
mod planned_argument;
mod planned_tags;
mod possible_read;
pub(crate) mod query_cache;
mod reason;
mod related_removals;
mod replacement;
mod resolved_rows;
mod row;
mod row_extras;
mod scopes;
mod servers;
mod stack;
mod successor;
mod tags;
pub(crate) mod uncertainty;
mod unknown_reference;

pub use change::{Action, Change, ChangeEvidence, DELETE, IdentityAfter, REQUESTED, TAINTED};
pub(crate) use change::{DEPOSED, PlanEvidence};
pub(crate) use configs::ServingProvider;
pub use configs::{ProviderConfig, ResourceConfig};
pub use content::declares_content;
pub use context::StackContext;
pub(super) use context::TagObservation;
pub use endpoint::{Endpoint, EndpointProof, ResourceEndpoint};
pub use footprint::{DataFiles, ExceededLimits, Limited};
pub(super) use footprint::{Footprint, TagMention};
pub use gap::GapReason;
pub(crate) use gap::{IdentityGap, KeyGaps, UnidentifiedInstances};
pub use ignored_tags::IgnoredTags;
pub(crate) use imports::{ImportRisks, PendingImports};
pub use imports::{PendingImport, UnimportedArgumentRisk};
pub use lookup_name::LookupName;
pub use new_read::NewRead;
pub(crate) use new_read::ReadingBlock;
pub use outcome::PlannedOutcome;
pub(crate) use outputs::RemoteState;
pub use outputs::{OutputRead, ReadTarget, StackOutputs};
pub(super) use overlap_use::UseDetails;
pub use overlap_use::{OverlapUse, overlap_uses_of_row};
pub use place::{ObjectScope, Place, PlaceMatch, PlaceScope};
pub(crate) use planned_argument::planned_argument;
pub use planned_tags::may_ignore_tag_changes;
pub(super) use planned_tags::{PlannedTags, UpdatedObject, has_gantrycd_tag};
pub use possible_read::PossibleRead;
pub use query_cache::QueryCache;
pub(crate) use reason::Exclusion;
pub use reason::PlanReason;
pub use replacement::ReplacementUncertainty;
pub(crate) use replacement::{CascadeOrigin, OriginEvent, Replacement, TRIGGER};
pub use row::{ResolvedRow, rule_input};
pub(crate) use scopes::KeyScope;
pub use scopes::{NewName, ProviderLogin, ScopeKey, ShownScope};
pub use servers::RowServers;
pub use stack::Stack;
pub(super) use stack::StackPlan;
pub use successor::{Successor, Successors};
pub(super) use successor::{may_be_named, removed_types};
pub use tags::{ResolvedTagValue, SectionTags, Tag, UnrecognizedKey};
pub use uncertainty::Uncertainty;
pub(crate) use unknown_reference::UnknownReason;
pub use unknown_reference::UnknownReference;
