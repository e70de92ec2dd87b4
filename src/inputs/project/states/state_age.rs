//! Decides whether a stack's cached state is out of date.
//!
//! Cached state is a copy of remote state, so it misses any apply that happened after it was
//! fetched. We compare its age with the `states.max_age_days` setting, and with the time at which a
//! commit arrived.

use std::time::{Duration, SystemTime};

use crate::project::StackDefinition;
use crate::settings::StateSettings;
use crate::state::StateFormat;

impl StackDefinition {
    /// Returns when the stack's state was copied from its backend. Returns `None` for one of the
    /// workspace's own `.tfstate` files, which is considered current at any age.
    pub fn copied_at(&self) -> Option<SystemTime> {
        let state = self.state.as_ref().or(self.absent_state.as_ref())?;
        if state.file.format == StateFormat::StateV4 && !self.origin.is_external() {
            return None;
        }
        state.modified
    }

    /// Whether the cached state was fetched before `time`, and so may not reflect a commit that
    /// arrived then. Always false for published state and for stacks without configuration.
    pub fn has_cached_state_older_than(&self, time: SystemTime) -> bool {
        self.root_module.is_some()
            && self.published.is_none()
            && self.copied_at().is_some_and(|copied| copied < time)
    }
}

impl StateSettings {
    /// Returns the `max_age_days` limit if the stack's cached state exceeds it.
    pub fn is_old(&self, stack: &StackDefinition, now: SystemTime) -> Option<u64> {
        self.exceeded_days(now.duration_since(stack.copied_at()?).ok()?)
    }

    /// Returns the `max_age_days` limit if `age` exceeds it.
    pub fn exceeded_days(&self, age: Duration) -> Option<u64> {
        let days = self.max_age_days?;
        (age > Duration::from_secs(days.saturating_mul(24 * 60 * 60))).then_some(days)
    }
}
