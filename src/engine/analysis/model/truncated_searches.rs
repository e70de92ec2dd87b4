//! Records the searches for breaking changes that stopped at an analysis limit, so that reports can
//! say what wasn't checked. For example, a changed output is only followed through a limited number
//! of intermediate stacks.

use std::collections::BTreeSet;

use gantrycd_base::limits::Limit;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::ExceededLimits;

/// A search in one stack that stopped at a limit, so that findings may be missing.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TruncatedSearch {
    pub stack: StackId,
    pub limit: Limit,
    /// The expression that exceeded the limit, or `None` if no expression in the current
    /// configuration is responsible.
    pub location: Option<Location>,
    /// Whether the search was looking for the destination of objects that leave the stack.
    pub is_for_move: bool,
}

/// The searches that stopped at a limit, sorted by stack.
#[derive(Clone, Default)]
pub struct TruncatedSearches(pub BTreeSet<TruncatedSearch>);

impl TruncatedSearches {
    pub(crate) fn add(&mut self, stack: StackId, limits: &ExceededLimits) {
        for (&limit, location) in limits {
            self.0.insert(TruncatedSearch {
                stack,
                limit,
                location: Some(location.clone()),
                is_for_move: false,
            });
        }
    }

    pub(crate) fn add_without_location(&mut self, stack: StackId, limit: Limit) {
        self.0.insert(TruncatedSearch {
            stack,
            limit,
            location: None,
            is_for_move: false,
        });
    }

    pub(crate) fn add_move(&mut self, stack: StackId, limit: Limit) {
        self.0.insert(TruncatedSearch {
            stack,
            limit,
            location: None,
            is_for_move: true,
        });
    }
}
