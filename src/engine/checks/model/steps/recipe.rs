//! The sections of the manual that a step can refer to. Procedures that need judgment, such as
//! `state rm`, live there and start with what to check.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Recipe {
    ChooseOwner,
    OneInstance,
    SharedModule,
    NewInstance,
    ForgetByHand,
    AppliedEdit,
    MoveByHand,
    OtherRepository,
}

impl Recipe {
    /// The page in `docs/guide`, and the heading of the section.
    pub(super) fn locate(self) -> (&'static str, &'static str) {
        match self {
            Self::ChooseOwner => ("end-a-duplicate.md", "Choose the owner"),
            Self::OneInstance => ("special-duplicates.md", "One instance of a block"),
            Self::SharedModule => ("special-duplicates.md", "Inside a shared module"),
            Self::NewInstance => ("special-duplicates.md", "Before the first apply"),
            Self::ForgetByHand => ("next-apply.md", "Keep an object by hand"),
            Self::AppliedEdit => ("next-apply.md", "If the edit may be applied"),
            Self::MoveByHand => ("special-moves.md", "If the fix refuses"),
            Self::OtherRepository => ("special-moves.md", "Move to another repository"),
        }
    }
}

impl fmt::Display for Recipe {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let (page, heading) = self.locate();
        write!(out, "\"{heading}\" in the manual (`docs/guide/{page}`)")
    }
}
