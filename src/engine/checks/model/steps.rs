//! Everything that a cross-stack rule can tell the user to do.
//!
//! A false positive costs a minute, but bad advice can cost a production table. Even "revert the
//! edit" destroys something once that edit has been applied, and cached state can never prove that
//! it hasn't. So a rule picks a step and supplies the names, and only this module writes the
//! sentence. `remedies` checks the preconditions, and falls back to [`Investigate`] when one fails.

mod add;
mod apply;
mod backend;
mod investigate;
mod recipe;
mod revise;
mod take_fix;

use gantrycd_base::text::describe_stacks;
use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

use super::Phrase;

pub use add::{Add, ConsumerUpdate, SPLIT_THE_CHANGE};
pub use apply::{Apply, ApplyTime};
pub use backend::{Backend, KeyEvidence};
pub use investigate::{Investigate, Refusal};
pub use recipe::Recipe;
pub use revise::{Alternative, Revise, Revision, Target};
pub use take_fix::TakeFix;

macro_rules! steps {
    ($($kind:ident),*) => {
        /// One piece of advice. Each kind documents its precondition.
        #[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
        pub enum Step {
            $($kind($kind),)*
        }

        impl Step {
            pub fn describe(&self) -> Phrase {
                match self {
                    $(Self::$kind(step) => step.describe().into(),)*
                }
            }
        }

        $(impl From<$kind> for Step {
            fn from(step: $kind) -> Self {
                Self::$kind(step)
            }
        })*
    };
}

steps!(Investigate, Add, Revise, TakeFix, Apply, Backend);

/// Advice must leave no stack out, so a long list is referred to rather than shortened.
pub(crate) fn name_stacks(stacks: &[StackId]) -> String {
    match stacks.len() {
        ..=3 => describe_stacks(stacks),
        count => format!("these {count} stacks"),
    }
}
