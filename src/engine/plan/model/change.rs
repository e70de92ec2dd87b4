//! The change that the next apply makes to one resource.
//!
//! It corresponds to a line of `terraform plan` such as "aws_vpc.main must be replaced", and adds
//! the identity afterwards and the evidence.

use std::hash::Hash;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Identity, NoIdentity, OnConflict};
use serde::{Deserialize, Serialize};

use super::reason::PlanReason;
use super::replacement::Replacement;

/// The change that the next apply makes to one resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    pub action: Action,
    pub identity_after: IdentityAfter,
    /// The result if the apply creates an object, and an object with `identity_after` exists.
    pub on_conflict: Option<OnConflict>,
    pub evidence: ChangeEvidence,
}

/// The action of the next apply on the object of a resource, or on an output.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// The object stays in the stack, and no change is known.
    Keep,
    /// The object stays in the stack, and gets other settings.
    Update,
    /// The object stays in the stack, and gets another name.
    Rename,
    Create,
    /// The stack starts to manage an object that exists.
    Import,
    /// The object is destroyed, and the stack creates a new one at the same address.
    Replace,
    Destroy,
    /// The object stays, but the stack no longer manages it.
    Forget,
    /// The configuration or the tool that applies it is not known well enough.
    Unknown,
}

/// The identity of a resource after the next apply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IdentityAfter {
    /// As recorded, or no change is certain.
    Unchanged,
    Changed(Result<Identity, NoIdentity>),
    /// The resource will get another id, which is unknown before the apply.
    UnknownId,
    /// For a data source: it will read another object. `None` if that object is unknown.
    Reads(Option<Identity>),
    /// The resource will not exist, or no longer belong to this stack.
    Gone,
}

/// The source of a change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ChangeEvidence {
    /// It is predicted from the configuration and the state.
    Prediction(PlanReason),
    /// It is predicted with the table of a provider, which can be wrong for some values.
    Table(Arc<Replacement>),
    /// A real plan has it, or leaves the resource alone.
    Plan(PlanEvidence),
}

/// The cause that a real plan gives for a change.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PlanEvidence {
    /// A clause after "because". The deletions of `-destroy` have none.
    pub(crate) cause: Option<ArcStr>,
}

impl Action {
    /// The verb for the action, and its name in JSON output.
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

    /// The verb after the name of a stack.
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

    /// Whether the recorded object no longer exists under its name afterwards.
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
    /// The reason of a predicted change.
    pub fn reason(&self) -> Option<PlanReason> {
        match &self.evidence {
            ChangeEvidence::Prediction(reason) => Some(*reason),
            ChangeEvidence::Table(replacement) => Some(PlanReason::Replaced(replacement.argument)),
            ChangeEvidence::Plan(_) => None,
        }
    }

    /// The reason for a replacement. `None` unless the change rests on the table of a provider.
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
    /// The cause of a destruction, a replacement or a new name, as a clause after "because".
    pub fn describe_cause(&self) -> Option<String> {
        match self {
            ChangeEvidence::Prediction(reason) => reason.describe_cause(),
            ChangeEvidence::Table(replacement) => Some(replacement.describe()),
            ChangeEvidence::Plan(evidence) => evidence.cause.as_deref().map(String::from),
        }
    }
}
