//! Decides the harm that a change of one stack does to another stack.
//!
//! For example, deleting the block of a bucket destroys the object of a stack that manages it too,
//! and breaks a stack that reads it. A `removed` block with `destroy = false` harms neither.

use gantrycd_plan::{Action, OnConflict};
use serde::{Deserialize, Serialize};

/// The result of one stack's apply for another stack. Ordered from the mildest to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    /// Each apply overwrites the changes of the other stack.
    Overwrites,
    /// The apply fails, because the object of the other stack exists.
    Fails,
    /// The stack starts to manage the object of the other stack.
    TakesOver,
    /// The other stack no longer finds an object or an output that it reads.
    Breaks,
    /// The object of the other stack gets another name.
    Renames,
    /// The object of the other stack is destroyed.
    Destroys,
}

impl Harm {
    /// The name in JSON output and in baselines.
    pub fn as_str(self) -> &'static str {
        match self {
            Harm::Overwrites => "overwrites",
            Harm::Fails => "fails",
            Harm::TakesOver => "takes-over",
            Harm::Breaks => "breaks",
            Harm::Renames => "renames",
            Harm::Destroys => "destroys",
        }
    }

    /// Whether the other stack loses an object that it manages.
    pub fn is_loss(self) -> bool {
        matches!(self, Harm::Renames | Harm::Destroys)
    }
}

/// The way in which another stack uses the object or the output that an apply changes.
#[derive(Clone, Copy, Debug)]
pub enum Usage {
    /// It manages or imports the object. `on_conflict` is the result of creating the object again.
    Manages { on_conflict: Option<OnConflict> },
    /// It reads the object or the output, and is not certain to find a successor.
    Reads,
}

/// The harm of one stack's action for another stack's use. Predictions and real plans both end
/// here.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn harm(action: Action, usage: Usage) -> Option<Harm> {
    match usage {
        Usage::Manages { on_conflict } => match action {
            Action::Destroy | Action::Replace => Some(Harm::Destroys),
            Action::Rename => Some(Harm::Renames),
            Action::Create => Some(match on_conflict {
                Some(OnConflict::Fails) => Harm::Fails,
                Some(OnConflict::Adopts | OnConflict::AdoptsIfEqual) => Harm::TakesOver,
                None => Harm::Overwrites,
            }),
            Action::Import => Some(Harm::TakesOver),
            Action::Keep | Action::Update | Action::Unknown => Some(Harm::Overwrites),
            Action::Forget => None,
        },
        Usage::Reads => action.removes_object().then_some(Harm::Breaks),
    }
}
