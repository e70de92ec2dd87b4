//! Collects what is known about a resource or a stack, and puts it into words.
//!
//! Hovers, code lenses, inlay hints, the tree view and `explain` all show parts of this
//! information, so sharing it keeps their wording consistent. A [`ResourceReport`] only looks up
//! existing results and is cheap enough for long lists. An [`Explanation`] evaluates the
//! configuration again, so it is meant for the resource that a user asks about.

mod apply_order;
mod block_objects;
mod compared_arguments;
mod elsewhere;
mod endpoint;
mod explanation;
mod explanation_json;
pub(crate) mod gap_table;
mod harms;
pub mod json;
pub mod markdown;
mod missing_identity;
mod missing_owner;
mod phrases;
mod pipeline_log;
pub(crate) mod query;
mod related;
pub(crate) mod remedy;
mod shortened_ids;
mod stack_report;
mod suggestions;
mod text;
pub mod uses;
mod values;

pub use apply_order::ApplyOrder;
pub(crate) use block_objects::{BlockObjects, list_state_readers};
pub(crate) use compared_arguments::{describe_key, has_compared_key};
pub use elsewhere::{RelationElsewhere, block_relations_elsewhere, relations_elsewhere};
pub(crate) use endpoint::EndpointReport;
pub use explanation::Explanation;
pub(crate) use explanation::{ConfiguredTag, ConfiguredTags};
pub use explanation_json::explanation_json;
pub use gap_table::GapRow;
pub use harms::{harmful_findings, summarize_harms};
pub(crate) use missing_identity::{Heading, MissingIdentity, Need, UNKNOWN, UNKNOWN_TAGS};
pub use missing_owner::MissingOwner;
pub use phrases::{
    Markup, describe_dependency, describe_state, name_in_stack, row_name, suggest_stacks_in,
};
pub(crate) use phrases::{describe_gap, describe_state_age, timing_prefix};
pub use pipeline_log::{OutputSyntax, escape_output};
pub use query::{QueryError, QueryKind, ResourceMatches, find_resources};
pub(crate) use query::{Relation, ResourceMatch};
pub(crate) use related::{
    OtherRealmRow, ReadStates, RelatedRow, group_by_phrase, related_and_used_rows,
    related_to_block, used_by_block, used_by_rows,
};
pub use related::{RowRelation, related_rows};
pub(crate) use shortened_ids::shorten_id;
pub use stack_report::StackReport;
pub use text::{render_stacks, render_text};
pub use values::ValueReport;

use gantrycd_analysis::{Snapshot, is_needed_by_others};
use gantrycd_claims::RowRef;
use gantrycd_identity::{Identity, NoIdentity};
use gantrycd_plan::{IdentityAfter, ReplacementUncertainty};

/// A resource instance's identity, both in the state and after the next apply.
pub struct ResourceReport<'a> {
    snapshot: &'a Snapshot,
    pub(crate) row: RowRef,
    /// The identity according to the state.
    pub recorded: IdentityStatus<'a>,
    /// The identity after the next apply, or `None` if the apply isn't known to change it.
    pub(crate) planned: Option<IdentityStatus<'a>>,
}

/// What is known about a resource's identity, either before or after the next apply.
#[derive(Clone, Copy)]
pub enum IdentityStatus<'a> {
    /// The resource manages the object with this identity.
    Claims(&'a Identity),
    /// The data source reads the object with this identity.
    Reads(&'a Identity),
    /// The data source will read a different object, whose realm is unknown.
    ReadsUnknown,
    /// The resource will have a new ID that is unknown until the apply.
    UnknownId,
    /// The resource has no identity, for the given reason.
    NoIdentity(&'a NoIdentity),
    /// The resource hasn't been created yet, or the next apply removes it.
    NotInState,
}

impl<'a> ResourceReport<'a> {
    /// Looks up the current and planned identity of a resource instance.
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

    /// Returns the reason why the next apply might replace the resource.
    ///
    /// Unknown argument values are common, so they are only reported if another stack needs the
    /// object. An argument that differs from the state is reported either way.
    pub(crate) fn replacement_uncertainty(&self) -> Option<ReplacementUncertainty> {
        let uncertainty = self.snapshot.row(self.row).extras.replacement_uncertainty?;
        (matches!(uncertainty, ReplacementUncertainty::Differs(_))
            || is_needed_by_others(self.snapshot, self.row))
        .then_some(uncertainty)
    }

    /// Returns the identity in the state, falling back on the planned one.
    pub(crate) fn identity(&self) -> Option<&'a Identity> {
        let planned = || self.planned.and_then(IdentityStatus::identity);
        self.recorded.identity().or_else(planned)
    }
}

impl<'a> IdentityStatus<'a> {
    /// Returns the identity of the object that the resource manages or reads, if any.
    pub(crate) fn identity(self) -> Option<&'a Identity> {
        match self {
            IdentityStatus::Claims(identity) | IdentityStatus::Reads(identity) => Some(identity),
            _ => None,
        }
    }
}
