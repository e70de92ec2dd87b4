//! Recipes are the sections of the manual that a finding's help text can refer to.
//!
//! Procedures that need judgment, such as running `terraform state rm`, are too risky for a
//! one-line suggestion. They live in the manual instead, where they start with what to check first.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Recipe {
    ChooseOwner,
    OneInstance,
    SharedModule,
    Workspaces,
    NewInstance,
    ForgetByHand,
    AppliedEdit,
    MoveByHand,
    OtherRepository,
}

impl Recipe {
    /// Returns the file name in `docs/guide` and the section's heading.
    pub(super) fn locate(self) -> (&'static str, &'static str) {
        match self {
            Self::ChooseOwner => ("end-a-duplicate.md", "Choose the owner"),
            Self::OneInstance => ("special-duplicates.md", "One instance of a block"),
            Self::SharedModule => ("special-duplicates.md", "Inside a shared module"),
            Self::Workspaces => ("special-duplicates.md", "Between workspaces"),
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
