//! Decides whether a stored state is older than the settings allow.

use std::time::{Duration, SystemTime};

use crate::project::StackDefinition;
use crate::settings::StateSettings;
use crate::state::StateFormat;

impl StateSettings {
    /// The maximum age in days, if the cached state of a stack is older.
    pub fn is_old(&self, stack: &StackDefinition, now: SystemTime) -> Option<u64> {
        let state = stack.state.as_ref().or(stack.absent_state.as_ref())?;
        // A local state is not a copy, so it is current at any age.
        if state.file.format == StateFormat::StateV4 && !stack.origin.is_external() {
            return None;
        }
        self.exceeded_days(now.duration_since(state.modified?).ok()?)
    }

    /// The maximum age in days, if `age` is more.
    pub fn exceeded_days(&self, age: Duration) -> Option<u64> {
        let days = self.max_age_days?;
        (age > Duration::from_secs(days.saturating_mul(24 * 60 * 60))).then_some(days)
    }
}
