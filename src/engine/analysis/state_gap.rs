//! Decides whether a stack has a current state. It plans no stack, because each `check` asks for all.

use std::time::SystemTime;

use crate::base::text::count_noun;
use crate::engine::plan::LazyStack;
use crate::inputs::settings::StateSettings;

use super::Snapshot;

/// Why a stack has no current state. The first reason that applies counts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum StateGap {
    /// Its state cannot be read.
    Unreadable,
    /// No state was found or fetched.
    Missing,
    /// Some rows of its state cannot be read.
    PartlyUnreadable,
    /// The release that stored its state left out facts that checks need today.
    OlderRelease,
    /// Its state, or the record that it has none, is older than `states.max_age_days`.
    Old { max_days: u64 },
}

impl StateGap {
    /// A clause about the stack with this name.
    pub(crate) fn describe(&self, name: &str) -> String {
        match self {
            Self::Missing | Self::Unreadable => format!("{name} has no readable state"),
            Self::PartlyUnreadable => format!("a part of the state of {name} cannot be read"),
            Self::OlderRelease => format!("an older gantrycd-ls stored the state of {name}"),
            Self::Old { max_days } => {
                let days = count_noun(*max_days as usize, "day");
                format!("the state of {name} is older than {days}")
            }
        }
    }
}

impl Snapshot {
    /// `None` if the stack has a current state, or needs none: it was never applied, or it stands for
    /// a Terraform workspace that cannot exist.
    pub(crate) fn state_gap(
        &self,
        stack: &LazyStack,
        settings: &StateSettings,
        now: SystemTime,
    ) -> Option<StateGap> {
        match &stack.state {
            None if self.is_replaced_by_workspaces(stack) => return None,
            None if !stack.unreadable.is_empty() => return Some(StateGap::Unreadable),
            None if !stack.is_never_applied() => return Some(StateGap::Missing),
            Some(state) if state.file.malformed_rows > 0 => {
                return Some(StateGap::PartlyUnreadable);
            }
            Some(state) if state.file.is_from_older_release() => {
                return Some(StateGap::OlderRelease);
            }
            _ => {}
        }
        let max_days = settings.is_old(stack, now)?;
        Some(StateGap::Old { max_days })
    }

    /// Whether the backend has no `default`, and another workspace of the directory was fetched.
    fn is_replaced_by_workspaces(&self, stack: &LazyStack) -> bool {
        let others = self.stacks.iter_lazy();
        let mut fetched = others.filter(|it| it.state.is_some() || it.is_never_applied());
        stack.is_missing_default() && fetched.any(|it| it.directory == stack.directory)
    }
}
