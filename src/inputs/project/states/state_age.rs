//! Decides whether a stored state is older than the settings allow, or than a commit.

use std::time::{Duration, SystemTime};

use crate::project::StackDefinition;
use crate::settings::StateSettings;
use crate::state::StateFormat;

impl StackDefinition {
    /// When the stored state was current. `None` for a local state, which is current at any age.
    pub fn copied_at(&self) -> Option<SystemTime> {
        let state = self.state.as_ref().or(self.absent_state.as_ref())?;
        if state.file.format == StateFormat::StateV4 && !self.origin.is_external() {
            return None;
        }
        state.modified
    }

    /// Whether the stored state may lack the applies of a commit that has arrived at this time.
    pub fn has_copy_older_than(&self, time: SystemTime) -> bool {
        self.root_module.is_some()
            && self.published.is_none()
            && self.copied_at().is_some_and(|copied| copied < time)
    }
}

impl StateSettings {
    /// The maximum age in days, if the stored state of a stack is older.
    pub fn is_old(&self, stack: &StackDefinition, now: SystemTime) -> Option<u64> {
        self.exceeded_days(now.duration_since(stack.copied_at()?).ok()?)
    }

    /// The maximum age in days, if `age` is more.
    pub fn exceeded_days(&self, age: Duration) -> Option<u64> {
        let days = self.max_age_days?;
        (age > Duration::from_secs(days.saturating_mul(24 * 60 * 60))).then_some(days)
    }
}
