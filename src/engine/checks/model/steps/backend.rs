//! Help text for findings about a stack's state address, meaning the backend and the arguments
//! (such as `bucket` and `key`) that locate its state.
//!
//! This covers an edited address that leaves the old state behind, two stacks that share one state,
//! and the state of a deleted stack. Only the wording lives here. The `remedies` module decides
//! whether there is enough evidence for each piece of advice.

use gantrycd_base::text::shell_word;
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use serde::{Deserialize, Serialize};

use super::Recipe;
use crate::model::{Command, Phrase, codes};

const RESTORE_OR: &str = "restore the old address in the backend. To use the new one instead, ";

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Backend {
    /// Restore the `backend` block that was removed from the stack.
    RestoreBlock,
    /// Restore the stack's old state address, because the new one points to someone else's state.
    RestoreAddress(StackId),
    /// Restore the old state address or consult the manual. Holds the reason why copying the state
    /// may be unsafe.
    RestoreOrCompare(String),
    /// Copy the state to the new address of `relocated_stack`, after running `check` (if set) to
    /// confirm that the address is empty.
    Copy {
        relocated_stack: StackId,
        check: Option<Command>,
    },
    /// Copy the state of every Terraform workspace that `check` doesn't find at the new address.
    CopyWorkspaces {
        check: Command,
    },
    RenameWorkspace {
        old: String,
        new: String,
    },
    /// Give `stack` its own value for a backend argument. The value isn't included, because it may
    /// contain credentials.
    OwnKey {
        stack: StackId,
        evidence: KeyEvidence,
        argument: String,
        is_passed: bool,
    },
    /// Fetch the state of a deleted stack whose blocks have moved to another stack.
    FetchDeleted {
        stack: StackId,
        since: String,
    },
    /// Import the objects of the deleted stack `old` into `new`.
    Absorb {
        old: StackId,
        new: StackId,
        since: String,
    },
    /// Discard our copy of a deleted stack's state. `cached_as` is the name to pass to `refresh`,
    /// or `None` for a state file in the repository.
    Retire {
        old: StackId,
        new: StackId,
        cached_as: Option<String>,
    },
}

/// How we know which of the stacks that share a state should move to another address.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum KeyEvidence {
    /// The stack's address was edited, and it left its own state behind.
    Edited,
    /// The stack is added by the change under review.
    New,
    /// The stack is added by the change under review, in the same directory as the other stack (as
    /// an additional backend file).
    NewEnvironment,
    /// The state contains resources that only the other stack declares.
    Stranger,
}

impl Backend {
    pub(super) fn describe(&self) -> Phrase {
        match self {
            Self::RestoreBlock => "restore the backend. To retire the stack, destroy its objects \
                or move them to another stack first"
                .into(),
            Self::RestoreAddress(stack) => format!(
                "restore the old state address, because the new one has objects that {stack} \
                 never declared"
            )
            .into(),
            Self::RestoreOrCompare(reason) => Phrase::from("restore the old state address, or ")
                .then(Command::manual(codes::ABANDONED_STATE))
                .then(format!(
                    ". Copying the old state may be unsafe, because {reason}"
                )),
            Self::Copy {
                relocated_stack,
                check,
            } => {
                let mut help = Phrase::from(RESTORE_OR);
                if let Some(fetch) = check {
                    help = help.then(fetch.clone()).then(format!(
                        " first. Only if it finds no state for {relocated_stack}, "
                    ));
                }
                help.then("copy the state: ").then(Recipe::MoveState)
            }
            Self::CopyWorkspaces { check } => {
                let steps = format!(
                    " first, and list all workspaces under `workspaces` in {WORKSPACE_FILE}. To \
                     copy the state of each one that it doesn't find, "
                );
                let help = Phrase::from(RESTORE_OR).then(check.clone());
                help.then(steps).then(Recipe::MoveState)
            }
            Self::RenameWorkspace { old, new } => format!(
                "rename the workspace `{old}` to `{new}` before the next `init`, or restore the \
                 old name"
            )
            .into(),
            Self::OwnKey {
                stack,
                evidence,
                argument,
                is_passed,
            } => evidence.describe(*stack, argument, *is_passed).into(),
            Self::FetchDeleted { stack, since } => format!(
                "the import IDs come from the state of {stack}. Restore its directory with only \
                 the `terraform` and `provider` blocks, fetch its state, and run `gantrycd-ls \
                 finish-move --since {}`. Delete the directory after both applies",
                shell_word(since)
            )
            .into(),
            Self::Absorb { old, new, since } => format!(
                "if {old} is merged into {new}, generate the `import` blocks with \
                 `gantrycd-ls finish-move --since {}`",
                shell_word(since)
            )
            .into(),
            Self::Retire {
                old,
                new,
                cached_as,
            } => {
                let action = match cached_as {
                    Some(name) => format!(
                        "delete its cached state with `gantrycd-ls refresh --force {}`",
                        shell_word(name)
                    ),
                    None => "move its state file out of the repository".to_owned(),
                };
                format!("if {old} is merged into {new}, {action}, and never destroy {old}").into()
            }
        }
    }
}

impl KeyEvidence {
    fn describe(self, stack: StackId, argument: &str, is_passed: bool) -> String {
        let place = if is_passed {
            " in the pipeline and in `backend_config`"
        } else {
            ""
        };
        let separate =
            format!("give it its own `{argument}`{place}, and run `init -reconfigure` there");
        // Whatever the stack has created is in the shared state, where the other stack's next apply
        // would destroy it.
        let separate =
            format!("if nothing has been applied or imported from {stack} yet, {separate}");
        match self {
            Self::Edited => format!(
                "restore the `{argument}` of {stack}, because its own state is still at the old \
                 address"
            ),
            Self::New => format!(
                "{separate}. If it replaces the other stack, move all of that stack's blocks into \
                 it and delete the old directory instead"
            ),
            Self::NewEnvironment => separate,
            Self::Stranger => {
                format!(
                    "if the `{argument}` of {stack} was changed, change it back. Otherwise \
                     {separate}"
                )
            }
        }
    }
}
