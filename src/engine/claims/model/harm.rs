//! Classifies what one stack's apply does to another stack that uses the same object or output. We
//! call this effect the [`Harm`].
//!
//! For example, deleting a bucket's block destroys the object for a stack that also manages it, and
//! breaks a stack that reads it. A `removed` block with `destroy = false` affects neither.

use gantrycd_plan::{Action, OnConflict};
use serde::{Deserialize, Serialize};

/// The effect of one stack's apply on another stack, ordered from mildest to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    /// Each apply overwrites the other stack's changes.
    Overwrites,
    /// The apply fails because of the other stack's object, which already exists or blocks a
    /// deletion.
    Fails,
    /// The stack starts managing the other stack's object.
    TakesOver,
    /// The other stack can no longer find an object or output that it uses.
    Breaks,
    /// The other stack's object is renamed.
    Renames,
    /// The other stack's object is destroyed.
    Destroys,
}

impl Harm {
    /// Returns the name used in JSON output and baselines.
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

/// How another stack uses the object or output that an apply changes.
#[derive(Clone, Copy, Debug)]
pub enum Usage {
    /// The other stack manages or imports the object. `on_conflict` is what happens if the object
    /// is created a second time.
    Manages { on_conflict: Option<OnConflict> },
    /// The other stack reads the object or output, and isn't certain to find a replacement.
    Reads,
}

/// Returns the effect of one stack's `action` on another stack's `usage`, if there is any. Both
/// predicted changes and real plans go through this function.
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
