//! Help text that advises applying other stacks before or after this one, for example because this
//! stack reads an output that doesn't exist until its upstream stack has been applied.

use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

use super::name_stacks;
use crate::model::{Command, Phrase};

/// Advice to apply `stacks`. Only valid if none of them has a warning or error of its own.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Apply {
    pub stacks: Vec<StackId>,
    pub time: ApplyTime,
}

/// When to apply the other stacks, relative to the stack with the finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ApplyTime {
    Before,
    After,
}

impl Apply {
    pub(super) fn describe(&self) -> Phrase {
        let stacks = name_stacks(&self.stacks);
        match self.time {
            ApplyTime::Before => Phrase::from(format!(
                "review and apply the plan for {stacks} first"
            ))
            .then_fetch(", and then ", Command::fetch(["--all"]), ""),
            ApplyTime::After => {
                format!("review and apply the plan for {stacks} right after this stack").into()
            }
        }
    }
}
