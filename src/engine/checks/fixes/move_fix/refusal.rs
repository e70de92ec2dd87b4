//! Explains why the "Finish the move" fix can't transfer resources from one stack to another. Each
//! message gives the cause, followed by what the user can do about it.
//!
//! For example, a table pasted into a stack in a different region is out of reach of any `import`
//! block. A `MoveRefusal` applies to the move as a whole, and a `MoveObstacle` to an individual
//! resource.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::text::{quote, quote_briefly, shell_word};
use gantrycd_identity::{Address, ImportRefusal};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Uncertainty;

use crate::fixes::UnsoundState;
use crate::fixes::forget_obstacle::ForgetObstacle;
use crate::fixes::ignore_changes_fix::IgnoreRefusal;
use crate::fixes::validator::ValidationFailure;
use crate::model::steps::{Investigate, Recipe, Refusal};
use crate::model::{Command, Phrase, advise_on_uncertainty};

/// The section of the manual that explains how to move a resource when the fix refuses.
const BY_HAND: Recipe = Recipe::MoveByHand;

/// Why no fix is offered for a move as a whole. Display it with [`Self::describe`], which adds the
/// gantrycd-ls commands to run.
#[derive(Debug, thiserror::Error)]
pub enum MoveRefusal {
    #[error("some resources can't be moved")]
    Resources(Obstacles),
    #[error(
        "one of the resources could just as well have moved to or from {0}. Paste it into only \
         one stack, or see {BY_HAND}"
    )]
    Ambiguous(StackId),
    #[error("the move needs `import` blocks, and the import IDs come from the state of {0}")]
    NoState(StackId),
    #[error("the block comes from {0}, but the object isn't in that stack's cached state")]
    OtherOrigin(StackId),
    #[error(
        "{0} and {1} use different credentials, so the import may run against the wrong account"
    )]
    OtherLogin(StackId, StackId),
    #[error(transparent)]
    UnsoundState(#[from] UnsoundState),
    #[error("{0} has no known workspace `{1}`")]
    NoWorkspace(StackId, String),
    #[error("{0} and {1} seem to be different environments")]
    OtherEnvironment(StackId, StackId),
    /// The stack's Terraform or OpenTofu version is too old. The string names the blocks and the
    /// versions that support them.
    #[error(
        "{0} requires a Terraform or OpenTofu version that doesn't support {1}. Allow such a \
         version, or see {BY_HAND}"
    )]
    OldTool(StackId, &'static str),
    #[error(
        "{0} has no file of its own to add the blocks to. The fix doesn't edit generated, \
         symlinked, JSON, override or Git-ignored files. Create an empty file such as `moves.tf` \
         in its directory"
    )]
    NoFile(StackId),
    #[error("{1} shares files with {0}, so it would get the same blocks. See {BY_HAND}")]
    SharedFile(StackId, StackId),
    #[error(
        "the stacks that share a directory with {0} need different import IDs, but no workspace \
         or variable tells them apart. Add a variable for the environment name, and set it in \
         each stack's `var_files`"
    )]
    NoSelector(StackId),
    #[error(
        "all environments in the same directory as {0} share its `import` and `removed` blocks, \
         but they don't all move to or from the same directory. See {BY_HAND}"
    )]
    SplitEnvironments(StackId),
    #[error("{0}. See {BY_HAND}")]
    FixValidator(#[from] ValidationFailure),
}

/// Why an individual resource can't be moved. The message is shown after the addresses it applies
/// to.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
pub(super) enum MoveObstacle {
    #[error("{0}")]
    NoImportId(ImportRefusal),
    #[error(transparent)]
    Unread(IgnoreRefusal),
    #[error(
        "its block is unchanged, but in {0} its name or an argument that forces replacement \
         evaluates differently. If the pasted block hasn't been applied yet, give it the values \
         from the state"
    )]
    OtherValues(StackId),
    #[error(
        "several resources match equally well, so their objects could get mixed up. Paste them \
         with their old resource names and instance keys, or see {BY_HAND}"
    )]
    EqualBlocks,
    #[error(
        "the apply would replace the imported object, because {0}. If the pasted block hasn't \
         been applied yet, give it the existing object's values"
    )]
    Replaced(String),
    #[error("{0}")]
    Unknown(Uncertainty, StackId),
    #[error(
        "its name is unknown, so the apply may replace it. Move the locals and variables that the \
         name depends on too, copy the name from the state into its block, or set the variables \
         for {0} in `gantrycd.hcl`"
    )]
    UnknownName(StackId),
    #[error(
        "{0} uses a different account or region, and an import can't relocate an object. Give the \
         block a provider for the object's account and region, or copy the data"
    )]
    OtherPlacement(StackId),
    #[error(
        "a moved object may need it, but {0} destroys it. Paste it into {1}, or give it a \
         `removed` block that sets `destroy` to what you intend"
    )]
    LeftBehind(StackId, StackId),
    #[error(
        "a `moved` block in {0} has this address as its `from`, so the plan would fail. Delete \
         that block if every stack that uses it has been applied, or choose another resource name"
    )]
    MovedAway(StackId),
    #[error(transparent)]
    NotRemovable(ForgetObstacle),
    #[error(
        "{0} would destroy it despite the new `removed` block. Correct the `moved` or `removed` \
         block that refers to it there"
    )]
    StillDestroyed(StackId),
    /// The old stack is missing a `provider` block. The string is the provider's name and alias,
    /// such as `aws.us`.
    #[error(
        "{0} needs the `provider` block for `{1}` to forget it, so its plan would fail. Put that \
         block back, and keep it until {0} is applied"
    )]
    NoProvider(StackId, String),
    #[error(
        "{0} needs the `provider` block in `{1}` to forget it, so its plan would fail. See \
         {BY_HAND}"
    )]
    ProviderInCall(StackId, String),
    #[error(
        "{0} would create it despite the new `import` block. Correct the `import` block that \
         refers to it there, or set the variables that determine its instance key in \
         `gantrycd.hcl`"
    )]
    NotImported(StackId),
    #[error(
        "{0} would forget it too, but no stack imports it. Paste its block too, and fetch state \
         for all environments. If you no longer need it, destroy it first in a separate change"
    )]
    Orphaned(StackId),
}

impl MoveObstacle {
    fn describe(&self) -> Phrase {
        let cause = Phrase::from(self.to_string());
        match self {
            Self::NoImportId(refusal) => cause.then("; ").then(describe_import_remedy(refusal)),
            Self::Unknown(uncertainty, stack) => {
                cause.then("; ").then(describe_remedy(uncertainty, *stack))
            }
            Self::NotRemovable(ForgetObstacle::UnreadCall(stack)) => {
                cause.then(". ").then(Command::download([stack.name()]))
            }
            _ => cause,
        }
    }
}

fn describe_import_remedy(refusal: &ImportRefusal) -> Phrase {
    let remedy = match refusal {
        ImportRefusal::Unsupported | ImportRefusal::Harmful(_) => {
            return format!("see {BY_HAND}").into();
        }
        ImportRefusal::OldProvider(_) => "upgrade the provider in the new stack",
        ImportRefusal::NotStored => return Command::fetch([]).into(),
        ImportRefusal::NoTemplate
        | ImportRefusal::RefusedWith(_)
        | ImportRefusal::Sensitive
        | ImportRefusal::Personal(_)
        | ImportRefusal::NotRecorded => "write its `import` block yourself, and run the fix again",
    };
    remedy.into()
}

fn describe_remedy(uncertainty: &Uncertainty, stack: StackId) -> Phrase {
    if let Some(step) = advise_on_uncertainty(uncertainty, stack) {
        return step;
    }
    Phrase::from(match uncertainty {
        Uncertainty::UnknownInstances(_) | Uncertainty::UnknownArgument(_) => {
            format!(
                "if it depends on variables, set them for {stack} in `gantrycd.hcl`. Otherwise \
                 see {BY_HAND}"
            )
        }
        Uncertainty::UnreadModule(_) => "correct the `source` of the module call".to_owned(),
        Uncertainty::ModuleInDownload(_) => format!("run `init` in {stack}"),
        _ => format!(
            "follow the advice from `gantrycd-ls check {}`, or see {BY_HAND}",
            shell_word(stack.name())
        ),
    })
}

/// The resources that can't be moved, grouped by reason.
#[derive(Default, Debug)]
pub struct Obstacles(BTreeMap<MoveObstacle, BTreeSet<Address>>);

impl Obstacles {
    pub(super) fn add(&mut self, address: &Address, obstacle: MoveObstacle) {
        self.0.entry(obstacle).or_default().insert(address.clone());
    }

    /// Describes the obstacles on a single line, listing a few addresses for each reason.
    fn describe(&self) -> Phrase {
        let parts = self.0.iter().map(|(obstacle, addresses)| {
            Phrase::from(quote_briefly(addresses.len(), addresses))
                .then(": ")
                .then(obstacle.describe())
        });
        parts
            .reduce(|line, part| line.then("; ").then(part))
            .unwrap_or_default()
    }

    pub(super) fn into_result(self) -> Result<(), MoveRefusal> {
        if self.0.is_empty() {
            return Ok(());
        }
        Err(MoveRefusal::Resources(self))
    }
}

impl MoveRefusal {
    /// Describes the cause and the remedy on a single line.
    pub fn describe(&self) -> Phrase {
        let cause = Phrase::from(self.to_string());
        match self {
            Self::Resources(obstacles) => obstacles.describe(),
            Self::UnsoundState(state) => state.to_note().whole(),
            Self::NoState(stack) => cause.then_fetch(". ", Command::fetch([stack.name()]), ""),
            Self::OtherOrigin(_) => cause.then_fetch(". ", Command::fetch(["--all"]), ""),
            Self::OtherLogin(_, to) => cause
                .then(". Declare the accounts in `gantrycd.hcl`")
                .then_fetch(", or ", Command::fetch([to.name()]), ""),
            Self::NoWorkspace(stack, _) => cause.then(". Create it").then_fetch(
                ", and ",
                Command::fetch([stack.name(), "--all-workspaces"]),
                "",
            ),
            Self::OtherEnvironment(..) => cause.then_fetch(
                ". To get state for all of them, ",
                Command::fetch(["--all", "--all-workspaces"]),
                "",
            ),
            _ => cause,
        }
    }

    #[expect(clippy::disallowed_methods, reason = "this is the fix's own refusal")]
    pub(crate) fn to_step(&self) -> Investigate {
        Investigate::Refusal(Refusal::new(self.describe()))
    }

    /// Describes the refusal in full, with one line per resource if it concerns individual
    /// resources.
    pub fn lines(&self) -> Vec<String> {
        let Self::Resources(Obstacles(all)) = self else {
            return vec![self.describe().to_string()];
        };
        let lines = all.iter().flat_map(|(obstacle, addresses)| {
            addresses
                .iter()
                .map(move |address| format!("{}: {}", quote(address), obstacle.describe()))
        });
        lines.collect()
    }
}
