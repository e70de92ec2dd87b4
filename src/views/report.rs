//! Everything known about one resource.
//!
//! Hover, code lens, hints, the tree and `explain` print parts of it, so each sentence is written
//! once. A [`ResourceReport`] only looks things up and is cheap enough for long lists; an
//! [`Explanation`] evaluates the configuration again, for one resource that a user asks about.

mod apply_order;
mod block_objects;
mod elsewhere;
mod endpoint;
mod explanation;
mod explanation_json;
mod gap_phrases;
mod harms;
pub mod json;
pub mod markdown;
mod missing_owner;
mod phrases;
mod pipeline_log;
pub(crate) mod query;
mod related;
mod stack_report;
mod suggestions;
mod text;
pub(crate) mod uses;
mod values;

pub use apply_order::ApplyOrder;
pub(crate) use block_objects::{BlockObjects, list_state_readers};
pub(crate) use elsewhere::block_relations_elsewhere;
pub use elsewhere::{RelationElsewhere, relations_elsewhere};
pub(crate) use endpoint::EndpointReport;
pub use explanation::Explanation;
pub(crate) use explanation::{ConfiguredTag, ConfiguredTags};
pub use explanation_json::explanation_json;
pub(crate) use gap_phrases::describe_gap_reason;
pub(crate) use gap_phrases::describe_missing_identity;
pub(crate) use harms::harmful_findings;
pub use harms::summarise_harms;
pub(crate) use missing_owner::MissingOwner;
pub use phrases::{Markup, describe_dependency, describe_state, row_name, suggest_stacks_in};
pub(crate) use phrases::{describe_gap, describe_state_age, name_in_stack, timing_prefix};
pub use pipeline_log::{OutputSyntax, escape_output};
pub use query::{QueryError, QueryKind, ResourceMatches, find_resources};
pub(crate) use query::{Relation, ResourceMatch};
pub(crate) use related::{
    OtherRealmRow, ReadStates, RelatedRow, group_by_phrase, related_and_used_rows,
    related_to_block, used_by_block, used_by_rows,
};
pub use related::{RowRelation, related_rows};
pub use stack_report::StackReport;
pub use text::{render_stacks, render_text};
pub use values::ValueReport;

use gantrycd_analysis::{Snapshot, is_needed_by_others};
use gantrycd_claims::RowRef;
use gantrycd_identity::{Identity, NoIdentity};
use gantrycd_plan::{IdentityAfter, ReplacementUncertainty};

/// The identity of a resource, recorded and planned.
pub struct ResourceReport<'a> {
    snapshot: &'a Snapshot,
    /// Its row.
    pub(crate) row: RowRef,
    /// The identity in the state.
    pub recorded: IdentityStatus<'a>,
    /// The identity after the next apply; `None` if the apply does not change it.
    pub(crate) planned: Option<IdentityStatus<'a>>,
}

/// The identity of a resource at one time.
#[derive(Clone, Copy)]
pub enum IdentityStatus<'a> {
    /// It claims this identity.
    Claims(&'a Identity),
    /// A data source that reads the object with this identity.
    Reads(&'a Identity),
    /// A data source that will read another object, whose realm is unknown.
    ReadsUnknown,
    /// It will get another id, which is unknown before the apply.
    UnknownId,
    /// It has no identity, for this reason.
    NoIdentity(&'a NoIdentity),
    /// Not applied yet, or removed by the next apply.
    NotInState,
}

impl<'a> ResourceReport<'a> {
    /// Looks up what is known about a row.
    pub fn new(snapshot: &'a Snapshot, row: RowRef) -> Self {
        let resolved = snapshot.row(row);
        let recorded = match (&resolved.claim, resolved.lookup.as_deref()) {
            (None, _) => IdentityStatus::NotInState,
            (Some(Ok(identity)), _) => IdentityStatus::Claims(identity),
            (Some(Err(_)), Some(identity)) => IdentityStatus::Reads(identity),
            (Some(Err(reason)), None) => IdentityStatus::NoIdentity(reason),
        };
        let planned = match &resolved.change.identity_after {
            IdentityAfter::Unchanged => None,
            IdentityAfter::Changed(Ok(identity)) => Some(IdentityStatus::Claims(identity)),
            IdentityAfter::Changed(Err(reason)) => Some(IdentityStatus::NoIdentity(reason)),
            IdentityAfter::Reads(Some(identity)) => Some(IdentityStatus::Reads(identity)),
            IdentityAfter::Reads(None) => Some(IdentityStatus::ReadsUnknown),
            IdentityAfter::UnknownId => Some(IdentityStatus::UnknownId),
            IdentityAfter::Gone => Some(IdentityStatus::NotInState),
        };
        Self {
            snapshot,
            row,
            recorded,
            planned,
        }
    }

    /// Why the next apply may replace it. Many values are unknown, so such a doubt counts only if
    /// another stack needs the object.
    pub(crate) fn replacement_uncertainty(&self) -> Option<ReplacementUncertainty> {
        let uncertainty = self.snapshot.row(self.row).extras.replacement_uncertainty?;
        (matches!(uncertainty, ReplacementUncertainty::Differs(_))
            || is_needed_by_others(self.snapshot, self.row))
        .then_some(uncertainty)
    }

    /// The recorded identity; without one, the planned identity.
    pub(crate) fn identity(&self) -> Option<&'a Identity> {
        let planned = || self.planned.and_then(IdentityStatus::identity);
        self.recorded.identity().or_else(planned)
    }
}

impl<'a> IdentityStatus<'a> {
    /// The identity that it claims or reads.
    pub(crate) fn identity(self) -> Option<&'a Identity> {
        match self {
            IdentityStatus::Claims(identity) | IdentityStatus::Reads(identity) => Some(identity),
            _ => None,
        }
    }
}
