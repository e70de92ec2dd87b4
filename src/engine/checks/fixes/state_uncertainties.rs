//! Decides whether a fix may rely on the state of a stack. The reasons are those of
//! `check --require-states`.
//!
//! For example, a partly unreadable state may show a bucket, but not its policy. A fix would write
//! a `removed` block only for the bucket, and the apply would destroy the policy.

use std::time::SystemTime;

use gantrycd_analysis::{Snapshot, StateGap, find_state_gap};
use gantrycd_base::text::shell_word;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::StateSettings;
use gantrycd_plan::LazyStack;

use crate::model::{Command, FindingNote, Phrase};

/// A state that is known to be wrong or incomplete. Blocks that come from it can miss an object,
/// which the apply then destroys.
#[derive(Debug, thiserror::Error)]
#[error("{}; {}", .gap.describe(.stack.name()), self.remedy())]
pub struct UnsoundState {
    stack: StackId,
    gap: StateGap,
}

impl UnsoundState {
    /// Finds the reason why no fix may rely on the state of a stack. Returns `None` for a sound
    /// state, and for a stack of another repository.
    pub fn find(snapshot: &Snapshot, id: StackId) -> Option<Self> {
        let stack = snapshot.stacks.get_lazy(id)?;
        // `state_gap` has only the first reason, and a harmless one can come before these.
        let gap = match &stack.state {
            // A real plan has the current state.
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
            _ => Phrase::from("fix the state, or ").then(Command::fetch([stack])),
        }
    }
}

/// A clause about a state that may lack the latest applies. Unlike an [`UnsoundState`], it stops no
/// fix.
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
