//! Describes what the next apply will do to one resource instance.
//!
//! A [`Change`] corresponds to a line of `terraform plan` output, such as "aws_vpc.main must be
//! replaced". It adds the resource's resulting identity (which cloud object it will manage), so
//! that it can be compared with other stacks, and the evidence for the change.

use std::hash::Hash;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Identity, NoIdentity, OnConflict};
use serde::{Deserialize, Serialize};

use super::reason::PlanReason;
use super::replacement::Replacement;

/// The cause of a loss whose resource instance is no longer declared.
pub const DELETE: &str = "delete";
pub(crate) const DEPOSED: &str = "deposed";
/// The cause of a replacement that `-replace` asks for.
pub const REQUESTED: &str = "requested";
pub const TAINTED: &str = "tainted";

/// The change that the next apply makes to one resource instance.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    pub action: Action,
    pub identity_after: IdentityAfter,
    /// What happens if the apply tries to create an object when one with `identity_after` already
    /// exists.
    pub on_conflict: Option<OnConflict>,
    pub evidence: ChangeEvidence,
}

/// What the next apply does to a resource's object or to an output.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// The stack keeps the object, with no known change.
    Keep,
    /// The object is updated in place.
    Update,
    /// The object is renamed in place.
    Rename,
    Create,
    /// The stack starts managing an existing object.
    Import,
    /// The object is destroyed, and a new one is created at the same resource address.
    Replace,
    Destroy,
    /// The object is removed from the state without being destroyed.
    Forget,
    /// We don't know enough about the configuration, or about whether Terraform or OpenTofu applies
    /// it.
    Unknown,
}

/// The identity of a resource after the next apply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IdentityAfter {
    /// The identity is the same as in the state, or at least isn't known to change.
    Unchanged,
    Changed(Result<Identity, NoIdentity>),
    /// The resource will have a new ID that is unknown until the apply.
    UnknownId,
    /// The data source will read a different object. Holds `None` if that object is unknown.
    Reads(Option<Identity>),
    /// The resource will no longer exist, or will no longer belong to this stack.
    Gone,
}

/// How we know about a [`Change`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ChangeEvidence {
    /// The change is predicted from the configuration and the state.
    Prediction(PlanReason),
    /// The change is predicted from a provider's table of arguments that force replacement, which
    /// may be wrong for some values.
    Table(Arc<Replacement>),
    /// The change, or the absence of one, comes from a saved Terraform plan.
    Plan(PlanEvidence),
}

/// The reason for a change, as reported by a saved Terraform plan.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PlanEvidence {
    /// A clause that can follow "because". Deletions in a `-destroy` plan have none.
    pub(crate) cause: Option<ArcStr>,
    /// The reasons for a replacement or rename, as listed by [`Change::list_causes`].
    pub(crate) words: Vec<ArcStr>,
}

impl Action {
    /// The action as a verb, which is also its name in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            Action::Keep => "keep",
            Action::Update => "update",
            Action::Rename => "rename",
            Action::Create => "create",
            Action::Import => "import",
            Action::Replace => "replace",
            Action::Destroy => "destroy",
            Action::Forget => "forget",
            Action::Unknown => "unknown",
        }
    }

    /// The verb form to use after a stack's name, such as "destroys".
    pub fn third_person(self) -> &'static str {
        match self {
            Action::Keep => "keeps",
            Action::Update => "updates",
            Action::Rename => "renames",
            Action::Create => "creates",
            Action::Import => "imports",
            Action::Replace => "replaces",
            Action::Destroy => "destroys",
            Action::Forget => "forgets",
            Action::Unknown => "may change",
        }
    }

    /// Whether the object in the state will no longer exist under its current name.
    pub fn removes_object(self) -> bool {
        match self {
            Action::Destroy | Action::Replace | Action::Rename => true,
            Action::Keep
            | Action::Update
            | Action::Create
            | Action::Import
            | Action::Forget
            | Action::Unknown => false,
        }
    }
}

impl Change {
    /// The reason for a predicted change, or `None` if the change comes from a saved plan.
    pub fn reason(&self) -> Option<PlanReason> {
        match &self.evidence {
            ChangeEvidence::Prediction(reason) => Some(*reason),
            ChangeEvidence::Table(replacement) => Some(PlanReason::Replaced(replacement.argument)),
            ChangeEvidence::Plan(_) => None,
        }
    }

    /// Lists the causes of a destruction, replacement or rename as single words, which are the same
    /// for a prediction and for a saved plan: `delete`, `tainted`, or the arguments that change.
    pub fn list_causes(&self) -> Vec<&str> {
        match (&self.evidence, self.reason()) {
            (ChangeEvidence::Plan(evidence), _) if !evidence.words.is_empty() => {
                evidence.words.iter().map(ArcStr::as_str).collect()
            }
            (_, Some(PlanReason::Deposed)) => vec![DEPOSED],
            _ if self.action == Action::Destroy => vec![DELETE],
            (_, Some(PlanReason::Tainted)) => vec![TAINTED],
            (_, Some(PlanReason::Replaced(path) | PlanReason::Renamed(path))) => {
                vec![split_path(path).0]
            }
            (_, Some(PlanReason::OtherRegionOrAccount)) => vec!["region"],
            _ => vec![self.action.as_str()],
        }
    }

    /// The details of a replacement, if it was predicted from a provider's table.
    pub fn replacement(&self) -> Option<&Arc<Replacement>> {
        match &self.evidence {
            ChangeEvidence::Table(replacement) => Some(replacement),
            ChangeEvidence::Prediction(_) | ChangeEvidence::Plan(_) => None,
        }
    }

    pub(crate) fn predicted(
        action: Action,
        identity_after: IdentityAfter,
        reason: PlanReason,
    ) -> Self {
        Self {
            action,
            identity_after,
            on_conflict: None,
            evidence: ChangeEvidence::Prediction(reason),
        }
    }
}

impl ChangeEvidence {
    /// Explains a destruction, replacement or rename in a clause that can follow "because".
    pub fn describe_cause(&self) -> Option<String> {
        match self {
            ChangeEvidence::Prediction(reason) => reason.describe_cause(),
            ChangeEvidence::Table(replacement) => Some(replacement.describe()),
            ChangeEvidence::Plan(evidence) => evidence.cause.as_deref().map(String::from),
        }
    }
}
