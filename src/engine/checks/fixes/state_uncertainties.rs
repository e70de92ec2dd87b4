//! Decides whether a stack's state is reliable enough to generate a fix from. The possible reasons
//! for distrusting it, such as outdated state, are a subset of those that `check --require-states`
//! reports.
//!
//! For example, a partly unreadable state may list a bucket but not its policy. A fix would then
//! write a `removed` block for the bucket alone, and the next apply would destroy the policy.

use std::time::SystemTime;

use gantrycd_analysis::{Snapshot, StateGap, find_state_gap};
use gantrycd_base::text::shell_word;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::StateSettings;
use gantrycd_plan::LazyStack;

use crate::model::{Command, FindingNote, Phrase};

/// A state that is known to be wrong or incomplete. Blocks generated from it could miss an object,
/// which the next apply would then destroy.
#[derive(Debug, thiserror::Error)]
#[error("{}; {}", .gap.describe(.stack.name()), self.remedy())]
pub struct UnsoundState {
    stack: StackId,
    gap: StateGap,
}

impl UnsoundState {
    /// Returns the reason why fixes can't rely on a stack's state, if there is one. Returns `None`
    /// for stacks in other repositories.
    pub fn find(snapshot: &Snapshot, id: StackId) -> Option<Self> {
        let stack = snapshot.stacks.get_lazy(id)?;
        // `find_state_gap` won't do here: it only returns the first reason, and a harmless one
        // could mask these.
        let gap = match &stack.state {
            // A saved plan includes the current state.
            _ if stack.plan.is_some() => return None,
            _ if stack.has_outdated_copy() => StateGap::Outdated,
            Some(state) if state.file.malformed_rows > 0 => StateGap::PartlyUnreadable,
            None if !stack.unreadable.is_empty() => StateGap::Unreadable,
            _ => return None,
        };
        Some(Self { stack: id, gap })
    }

    pub(crate) fn to_note(&self) -> FindingNote {
        FindingNote::from(self.gap.describe(self.stack.name())).extended("; ", self.remedy())
    }

    fn remedy(&self) -> Phrase {
        let stack = self.stack.name();
        match self.gap {
            StateGap::Outdated => {
                let stack = shell_word(stack);
                format!(
                    "run `gantrycd-ls refresh {stack}`, with `--force` if the backend is correct"
                )
                .into()
            }
            _ => Phrase::from("fix the state").then_fetch(", or ", Command::fetch([stack]), ""),
        }
    }
}

/// Returns a clause explaining why a stack's state may not reflect its latest applies, if that's
/// the case. Unlike an [`UnsoundState`], this doesn't block any fix.
pub fn describe_old_state(
    snapshot: &Snapshot,
    stack: &LazyStack,
    settings: &StateSettings,
) -> Option<String> {
    let now = SystemTime::now();
    let gap = match settings.is_old(stack, now) {
        Some(max_days) => StateGap::Old { max_days },
        None => find_state_gap(snapshot, stack, settings, now)?,
    };
    let may_lack_applies = matches!(
        gap,
        StateGap::Old { .. } | StateGap::LeftOver(_) | StateGap::OtherAddress(_)
    );
    may_lack_applies.then(|| gap.describe(&stack.name))
}
