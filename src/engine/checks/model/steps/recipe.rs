//! Recipes are the sections of the manual that a finding's help text can refer to.
//!
//! Procedures that need judgment, such as running `terraform state rm`, are too risky for a
//! one-line suggestion. They live in the manual instead, where they start with what to check first.
//! The binary embeds them, so that `explain` can print them and an editor can open them.

use std::fmt;

use gantrycd_base::text::capitalize;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Recipe {
    ChooseOwner,
    NoOwner,
    OneInstance,
    SharedModule,
    Workspaces,
    NewInstance,
    ForgetByHand,
    AppliedEdit,
    MoveByHand,
    OtherRepository,
    MoveState,
}

impl Recipe {
    /// Returns the name to pass to `explain`.
    pub fn name(self) -> &'static str {
        match self {
            Self::ChooseOwner => "choose-the-owner",
            Self::NoOwner => "if-no-stack-keeps-it",
            Self::OneInstance => "one-instance-of-a-block",
            Self::SharedModule => "inside-a-shared-module",
            Self::Workspaces => "between-workspaces",
            Self::NewInstance => "before-the-first-apply",
            Self::ForgetByHand => "keep-an-object-by-hand",
            Self::AppliedEdit => "if-the-edit-may-be-applied",
            Self::MoveByHand => "if-the-fix-refuses",
            Self::OtherRepository => "move-to-another-repository",
            Self::MoveState => "move-a-state",
        }
    }

    pub fn title(self) -> String {
        capitalize(&self.name().replace('-', " "))
    }
}

impl fmt::Display for Recipe {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "`gantrycd-ls explain {}`", self.name())
    }
}
