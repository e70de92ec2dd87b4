//! The time at which a relation between stacks exists.
//!
//! For example, a new `data` block makes its stack depend on another one only after the next apply,
//! and a deleted block only until then.

use serde::{Deserialize, Serialize};

/// When a use, a duplicate or a dependency exists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timing {
    /// Now, and after the next apply.
    Always,
    /// Only until the next apply, which ends it.
    UntilApply,
    /// Only after the next apply, which creates it.
    AfterApply,
}

impl Timing {
    /// At least one argument must be true.
    pub(crate) fn new(is_recorded: bool, is_planned: bool) -> Self {
        match (is_recorded, is_planned) {
            (true, false) => Timing::UntilApply,
            (false, _) => Timing::AfterApply,
            (true, true) => Timing::Always,
        }
    }

    /// The union of two timings.
    pub fn or(self, other: Self) -> Self {
        Self::new(
            self.is_recorded() || other.is_recorded(),
            self.is_planned() || other.is_planned(),
        )
    }

    /// Turns `UntilApply` into `Always` if the apply does harm. A relation that ends with harm is
    /// not resolved, so users see it as lasting.
    pub fn unless_harmful(self, is_harmful: bool) -> Self {
        match self {
            Timing::UntilApply if is_harmful => Timing::Always,
            timing => timing,
        }
    }

    pub fn is_recorded(self) -> bool {
        self != Timing::AfterApply
    }

    pub fn is_planned(self) -> bool {
        self != Timing::UntilApply
    }
}
