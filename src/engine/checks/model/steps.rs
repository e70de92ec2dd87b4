//! The closed set of advice that cross-stack checks can give. Each piece of advice is called a
//! *step*, and becomes a finding's help text.
//!
//! A false positive costs a minute, but bad advice can cost a production table. Even "revert the
//! edit" destroys something once that edit has been applied, and cached state can never prove that
//! it hasn't. So a check only picks a step and supplies the names, and this module writes the
//! sentence. The `remedies` module verifies the step's preconditions, and falls back to
//! [`Investigate`] when one fails.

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
pub use revise::{Alternative, Handover, Revise, Revision, Target};
pub(crate) use take_fix::release_in_others;
pub use take_fix::{Keeper, MovePlace, TakeFix};

macro_rules! steps {
    ($($kind:ident),*) => {
        /// One piece of advice. Any preconditions are documented on the variant's type.
        #[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
        pub enum Step {
            $($kind($kind),)*
        }

        impl Step {
            pub fn describe(&self) -> Phrase {
                match self {
                    $(Self::$kind(step) => step.describe(),)*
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

/// Names up to three stacks, and refers to more as "these N stacks". Truncating the list instead
/// could lead the user to skip a stack.
pub(crate) fn name_stacks(stacks: &[StackId]) -> String {
    match stacks.len() {
        ..=3 => describe_stacks(stacks),
        count => format!("these {count} stacks"),
    }
}
