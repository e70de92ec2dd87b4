//! Help text that advises finding out more, for example by fetching state, reviewing a real plan or
//! reading the manual.
//!
//! This advice doesn't change any object or state, so it needs no evidence. That makes it the
//! fallback whenever we can't show that more specific advice is safe.

use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

use super::{Keeper, Recipe, Target, name_stacks};
use crate::model::{Command, Phrase, codes};

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Investigate {
    /// Fetch state to see which account, project or subscription a stack uses.
    WhichScope,
    /// Fetch state to see which stack has a shared object in its state.
    WhichStateOwns,
    /// Fetch state, because the cached copy predates the base revision and doesn't match it.
    StaleState {
        stack: StackId,
        base: String,
    },
    /// Two stacks share a state, and we can't tell which one it belongs to.
    WhoseState {
        has_state: bool,
    },
    /// Download the modules of the base revision with this name, to see what a deleted one holds.
    ModuleContents(String),
    Merge(String),
    /// No edit causes the replacement, so there is nothing to revert.
    Requested,
    OldSubmodule(String),
    /// The base revision with this name has the same problem.
    AlreadyInBase(String),
    /// The resource that would have to be renamed isn't part of the user's change.
    NotYourResource(Target),
    /// Editing the block would also affect other instances or stacks.
    SharedBlock(Target, Recipe),
    /// A new resource needs another name, but its module has other callers.
    SharedModule,
    /// One stack should keep an object, but a `removed` block would affect other instances or module
    /// callers too.
    SharedRelease(Keeper, Recipe),
    /// This stack only has state, so it can neither keep an object nor give it up.
    StrayState(StackId),
    /// Reverting may be destructive, because the edit may already be applied. `applied_in` is a
    /// stack whose state shows that it has been.
    MayBeApplied {
        stack: StackId,
        applied_in: Option<StackId>,
    },
    /// The stack that should be applied first has an unresolved finding with this code.
    NotReady {
        stack: StackId,
        code: String,
    },
    Plan(Vec<StackId>),
    SimilarOutput(String),
    /// The conflict can only be resolved in another repository.
    AskOwners(StackId),
    Recipe(Recipe),
    Refusal(Refusal),
}

/// Why a fix isn't available.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Refusal(Phrase);

impl Refusal {
    pub(crate) fn new(reason: Phrase) -> Self {
        Self(reason)
    }
}

impl Investigate {
    pub(super) fn describe(&self) -> Phrase {
        match self {
            Self::WhichScope => Phrase::from(Command::fetch(["--all"]))
                .then(" to find out from the state where each stack deploys"),
            Self::WhichStateOwns => Phrase::default()
                .then_fetch(
                    "",
                    Command::fetch(["--all"]),
                    " to find out which state has the object, and then ",
                )
                .then(Recipe::ChooseOwner),
            // Suggest `--all`, because a change that made one state stale has often touched other
            // stacks too.
            Self::StaleState { stack, base } => {
                Phrase::from(Command::fetch(["--all"])).then(format!(
                    " first, because the cached state of {stack} is older than {base} and doesn't \
                     match it"
                ))
            }
            Self::WhoseState { has_state } => {
                let mut help =
                    Phrase::from("apply neither stack until you know whose state this is. ");
                if !has_state {
                    help = help.then_fetch("", Command::fetch([]), ", or ");
                }
                help.then(Command::manual(codes::SHARED_STATE))
            }
            Self::ModuleContents(base) => Phrase::from(Command::download(["--since", base]))
                .then(" to see what the module holds"),
            Self::Merge(base) => format!("merge {base} before you apply").into(),
            Self::Requested => "if the object works, `untaint` it or drop `-replace`".into(),
            Self::OldSubmodule(path) => {
                format!("run `git submodule update`, because your checkout of `{path}` is too old")
                    .into()
            }
            Self::AlreadyInBase(base) => Phrase::from(format!(
                "don't apply from here yet. {base} has this code too, so either a colleague has \
                 applied another branch, or a merged edit hasn't been applied. "
            ))
            .then(Command::manual(codes::BRANCH_BEHIND)),
            Self::NotYourResource(target) => Phrase::from(format!(
                "{target} isn't part of your change, so it may be deployed. "
            ))
            .then(Self::WhichStateOwns.describe()),
            Self::SharedBlock(_, recipe @ Recipe::Workspaces) => Phrase::from(
                "each workspace needs its own name, usually built from `terraform.workspace`. \
                 Renaming an object that has been applied destroys it, so first ",
            )
            .then(*recipe),
            Self::SharedBlock(target, recipe) => Phrase::from(format!(
                "{target} shares its block with other instances or stacks, so editing that block \
                 affects them too. "
            ))
            .then(*recipe),
            Self::SharedModule => Phrase::from(
                "if a module call hasn't been applied yet, pass another name in that call. ",
            )
            .then(Recipe::NewInstance),
            Self::SharedRelease(keeper, recipe) => Phrase::from(format!(
                "keep it in {keeper}. Its block is shared, so to give it up in the others, "
            ))
            .then(*recipe),
            Self::StrayState(stack) => Phrase::from(format!(
                "{stack} has state but no code. If nothing applies it any more, move that state \
                 out of the workspace. Otherwise, "
            ))
            .then(Recipe::ChooseOwner),
            Self::MayBeApplied { stack, applied_in } => {
                let evidence = match applied_in {
                    Some(other) => format!("{other} has already applied this edit"),
                    None => "this edit may already be applied elsewhere".to_owned(),
                };
                Phrase::from(format!(
                    "{evidence}, so reverting it can destroy objects too. Before you apply \
                     {stack}, "
                ))
                .then(Recipe::AppliedEdit)
            }
            Self::NotReady { stack, code } => {
                format!("don't apply {stack} until its `{code}` finding is resolved or suppressed")
                    .into()
            }
            Self::Plan(stacks) => format!(
                "review the real plan for {} before any apply",
                name_stacks(stacks)
            )
            .into(),
            Self::SimilarOutput(name) => format!("did you mean `{name}`?").into(),
            Self::AskOwners(stack) => {
                format!("agree with the owners of {stack} on which stack manages the object").into()
            }
            Self::Recipe(recipe) => {
                Phrase::from("before you change either resource, ").then(*recipe)
            }
            Self::Refusal(Refusal(reason)) => reason.clone(),
        }
    }
}
