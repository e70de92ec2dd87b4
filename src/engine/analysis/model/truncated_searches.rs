//! Records the searches that stopped at an analysis limit, so that reports can mention them.

use std::collections::BTreeSet;

use gantrycd_base::limits::Limit;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::ExceededLimits;

/// A limit has ended a search in a stack, so findings may be missing.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TruncatedSearch {
    pub stack: StackId,
    pub limit: Limit,
    /// `None` if no current expression is to blame.
    pub location: Option<Location>,
    /// Whether the search was for the destination of objects that leave the stack.
    pub is_for_move: bool,
}

/// The searches that a limit has ended, sorted by stack.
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
