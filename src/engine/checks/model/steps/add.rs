//! Help text that advises adding something, such as a tag, an output or `ignore_changes`, or
//! updating a consumer (a stack that depends on the one being changed).
//!
//! For example, if you delete an output that another stack reads, we advise keeping it until that
//! stack has been updated. Unlike the advice in `revise`, none of this involves removing or
//! renaming a managed resource.

use gantrycd_base::text::{quote, quote_briefly};
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use serde::{Deserialize, Serialize};

use super::{Recipe, Target, name_stacks};
use crate::model::Phrase;

/// The advice for stacks that would each have to wait for the other's apply.
pub const SPLIT_THE_CHANGE: &str = "make two changes: first add the new objects and outputs \
     and switch their consumers over, then remove the old ones";

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Add {
    /// Give each resource its own value for the identity tag.
    IdentityTags {
        noun: String,
        key: String,
    },
    Realms,
    /// Declare an object again that every stack has given up.
    Owner {
        /// Whether some state still has the object.
        is_pending: bool,
    },
    IgnoreComment {
        is_emulated: bool,
        is_at_call: bool,
    },
    /// Declare the stack's account, project or subscription. `block` is the `stack` block to add to
    /// `gantrycd.hcl`.
    Scope {
        noun: String,
        block: String,
        has_fix: bool,
    },
    /// Declare the real values of variables whose defaults we had to assume.
    Variables,
    /// Keep an output that consumers still read.
    OldOutput {
        name: String,
        new_name: Option<String>,
        consumers: Vec<StackId>,
    },
    NewOutput {
        name: String,
        owner: StackId,
    },
    OutputPart(StackId),
    ListEntry {
        noun: String,
        list: String,
        owner: StackId,
        /// The argument to question first if the list is new, since a copied one may still name the
        /// original's object.
        key_argument: Option<String>,
    },
    IgnoreTags,
    /// Add an argument that manages a whole list to `ignore_changes`, and manage individual entries
    /// with `additive` resources instead.
    IgnoreList {
        list: String,
        additive: String,
        target: Target,
    },
    /// Add these arguments to `ignore_changes`, because an import doesn't read them.
    IgnoreUnread(String),
    SplitChange,
    Update(Vec<StackId>, ConsumerUpdate),
}

/// How a downstream stack must change.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ConsumerUpdate {
    /// Stop using the object at this address before it is removed.
    StopUsing(String),
    /// Stop using all of the objects listed in the problem.
    StopUsingAll,
    /// Stop using the object at this address, which is already gone.
    CatchUp(String),
    NewName,
    NewShape(String),
    Lookup,
    NarrowLookup,
    DependencyPath,
    UnitName,
    /// Point to the new state address of these stacks.
    NewState(Vec<StackId>),
    /// Stop depending on this stack.
    Dependency(StackId),
    /// Delete these `terraform_remote_state` blocks, which nothing refers to.
    UnusedReads(Vec<String>),
}

impl Add {
    pub(super) fn describe(&self) -> Phrase {
        let words = match self {
            Self::IdentityTags { noun, key } => {
                format!("if the objects differ, give each {noun} its own value of `{key}`")
            }
            Self::Realms => format!(
                "if they are separate objects, give them different realms. If not, see {}",
                Recipe::ChooseOwner
            ),
            Self::Owner { is_pending } => {
                let help = if *is_pending {
                    "before you apply, restore the resource in place of the `removed` block in one \
                     stack. "
                } else {
                    "restore the resource in one stack, and import the object there. "
                };
                return Phrase::from(help).then(Recipe::NoOwner);
            }
            Self::IgnoreComment {
                is_emulated,
                is_at_call,
            } => format!(
                "if each {} has its own object, this is a false positive: add an ignore comment{}",
                if *is_emulated { "emulator" } else { "stack" },
                if *is_at_call {
                    " above the module call"
                } else {
                    ""
                }
            ),
            Self::Scope {
                noun,
                block,
                has_fix,
            } => format!(
                "to find out, declare the {noun}{} add `{block}` to {WORKSPACE_FILE}",
                if *has_fix {
                    " with a quick fix, or"
                } else {
                    ":"
                }
            ),
            Self::Variables => format!(
                "declare each stack's real value with `variables` or `var_files` in \
                 `{WORKSPACE_FILE}`"
            ),
            Self::OldOutput {
                name,
                new_name,
                consumers,
            } => {
                let consumers = name_stacks(consumers);
                match new_name {
                    Some(new) => format!(
                        "keep the output `{name}` beside `{new}` until you have updated {consumers}"
                    ),
                    None => format!("keep the output `{name}` until you have updated {consumers}"),
                }
            }
            Self::NewOutput { name, owner } => format!(
                "declare the output `{name}` in {owner}, or check that this is the stack you mean"
            ),
            Self::OutputPart(owner) => format!(
                "correct the expression, or add the missing part to the `output` block in {owner}"
            ),
            Self::ListEntry {
                noun,
                list,
                owner,
                key_argument,
            } => {
                let check = key_argument
                    .as_ref()
                    .map(|it| format!("correct `{it}`, or if it's right, "));
                format!(
                    "{}add the {noun} to `{list}` in {owner}. Keep both blocks, because deleting \
                     either one removes the {noun}",
                    check.unwrap_or_default()
                )
            }
            Self::IgnoreTags => "add the key to the provider's `ignore_tags`".to_owned(),
            Self::IgnoreList {
                list,
                additive,
                target,
            } => format!(
                "add `{list}` to the `ignore_changes` of {target}, and use `{additive}` for any \
                 entry that isn't applied yet. Don't delete that resource or empty `{list}`: that \
                 wipes it for all stacks"
            ),
            Self::IgnoreUnread(entries) => {
                format!("add `ignore_changes = [{entries}]` to the resource's `lifecycle` block")
            }
            Self::SplitChange => SPLIT_THE_CHANGE.to_owned(),
            Self::Update(consumers, update) => update.describe(&name_stacks(consumers)),
        };
        words.into()
    }
}

impl ConsumerUpdate {
    fn describe(&self, consumers: &str) -> String {
        match self {
            Self::StopUsing(address) => {
                format!(
                    "before you apply this, update {consumers} to stop using {}",
                    quote(address)
                )
            }
            Self::StopUsingAll => {
                format!("before you apply this, update {consumers} to stop using these objects")
            }
            Self::CatchUp(address) => {
                format!(
                    "update {consumers} in this change to stop using the old {}",
                    quote(address)
                )
            }
            Self::NewName => format!("use the new name in {consumers} too"),
            Self::NewShape(output) => {
                format!("update {consumers} in this change to fit the new value of `{output}`")
            }
            Self::Lookup => format!("update the lookup in {consumers} so that it still matches"),
            Self::NarrowLookup => format!(
                "first narrow the lookup in {consumers} so that it only matches the existing object"
            ),
            Self::DependencyPath => {
                format!("correct the path, or remove the dependency from {consumers}")
            }
            Self::UnitName => format!("correct the name in {consumers}, or declare that unit"),
            Self::NewState(owners) => format!(
                "once the state of {} is at its new address, point {consumers} to it",
                name_stacks(owners)
            ),
            Self::Dependency(owner) => {
                format!("update {consumers} to stop depending on {owner}")
            }
            Self::UnusedReads(blocks) => {
                format!(
                    "delete {} from {consumers}, because nothing refers to {}",
                    quote_briefly(blocks.len(), blocks),
                    if blocks.len() == 1 { "it" } else { "them" }
                )
            }
        }
    }
}
