//! Says whether a relationship between stacks exists now (it is *recorded* in the state), after the
//! next apply (it is *planned*), or both.
//!
//! For example, adding a `data` block creates a dependency that starts with the next apply, whereas
//! deleting one leaves a dependency that lasts until then.

use serde::{Deserialize, Serialize};

/// When a use, duplicate or dependency exists, relative to the next apply.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timing {
    /// Both now and after the next apply.
    Always,
    /// Now, but not after the next apply.
    UntilApply,
    /// Not now, but after the next apply.
    AfterApply,
}

impl Timing {
    /// Builds a timing from whether something exists now and after the next apply. At least one
    /// must be true.
    pub(crate) fn new(is_recorded: bool, is_planned: bool) -> Self {
        match (is_recorded, is_planned) {
            (true, false) => Timing::UntilApply,
            (false, _) => Timing::AfterApply,
            (true, true) => Timing::Always,
        }
    }

    /// Returns the union of two timings.
    pub fn or(self, other: Self) -> Self {
        Self::new(
            self.is_recorded() || other.is_recorded(),
            self.is_planned() || other.is_planned(),
        )
    }

    /// Turns `UntilApply` into `Always` if the apply does damage. A relationship that ends that way
    /// isn't resolved, so it shouldn't be presented as temporary.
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
