//! Help text that advises keeping an object alive with `moved`, `removed` or `import` blocks, which
//! the user can write by hand or generate with a quick fix.
//!
//! For example, renaming a `resource` block makes Terraform destroy and recreate the object, unless
//! a `moved` block connects the two addresses.

use std::fmt;

use gantrycd_base::text::{describe_stacks, quote, quote_briefly};
use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

use crate::model::{Command, Phrase};

/// The setting that stops Terraform's `removed` block from destroying the object.
const KEEP_OBJECT: &str = "`lifecycle { destroy = false }`";

/// Advice to add blocks that change a state. Only valid if the blocks work in this stack and don't
/// affect any other instance or module caller.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum TakeFix {
    /// Add a `moved` block for a resource whose address changed. The "Keep the object" fix also
    /// writes blocks for `related` other resources.
    Move {
        place: MovePlace,
        from: String,
        to: String,
        related: usize,
        /// The other stacks that need blocks of their own, because their instance keys differ.
        other_stacks: Vec<StackId>,
    },
    /// Switch a block whose `count` indexes shift to `for_each`, so that its objects can be moved.
    UseForEach,
    /// Add `removed` blocks for deleted resources, as the "Keep the object" fix does.
    Keep {
        stack: StackId,
        addresses: Vec<String>,
        /// The other stacks that need the same fix, because they share the edited code.
        other_stacks: Vec<StackId>,
    },
    /// Leave a shared object to one of its managers, and remove it from the other states without
    /// destroying it. Every manager gets this same advice.
    Release {
        keeper: Keeper,
        /// Whether the other managers all have the "Replace with a data source" fix.
        has_fix: bool,
        has_import: bool,
    },
    FinishMove {
        /// The base branch that must be merged into the checkout first.
        unmerged: Option<String>,
        since: Option<String>,
        /// The kind of scope (such as "account") that both stacks must share, if we can't prove
        /// that they do.
        unproven_scope: Option<String>,
    },
}

/// Which of an object's managers can keep it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Keeper {
    AnyStack,
    Stack(StackId),
    /// Any of the resources, which are all in one stack.
    AnyResource,
}

impl fmt::Display for Keeper {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::AnyStack => out.write_str("one stack"),
            Self::Stack(stack) => stack.fmt(out),
            Self::AnyResource => out.write_str("one resource"),
        }
    }
}

/// Where to write a `moved` block.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum MovePlace {
    Stack(StackId),
    /// The directory of a module, in which one block covers every stack that uses it.
    Module(Box<str>),
}

impl fmt::Display for MovePlace {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::Stack(stack) => stack.fmt(out),
            Self::Module(directory) => write!(out, "module {}", quote(directory)),
        }
    }
}

impl TakeFix {
    pub(super) fn describe(&self) -> Phrase {
        match self {
            Self::Move {
                place,
                from,
                to,
                related,
                other_stacks,
            } => {
                let mut help = format!(
                    "keep the object with a `moved` block from {} to {} in {place}",
                    quote(from),
                    quote(to)
                );
                if *related > 0 {
                    help += ", do the same for every other resource that was renamed with it";
                }
                Phrase::from(help)
                    .then(", and confirm it with a plan")
                    .then(repeat_in(other_stacks))
            }
            Self::UseForEach => "keep the objects by switching from `count` to `for_each`, with a \
                `moved` block for each instance that stays, and confirm it with a plan"
                .into(),
            Self::Keep {
                stack,
                addresses,
                other_stacks,
            } => format!(
                "to keep the object but stop managing it in {stack}, use a `removed` block with \
                 {KEEP_OBJECT} for {}{}{}",
                if addresses.len() > 1 { "each of " } else { "" },
                quote_briefly(addresses.len(), addresses),
                repeat_in(other_stacks)
            )
            .into(),
            &Self::Release {
                keeper,
                has_fix,
                has_import,
            } => match keeper {
                Keeper::AnyResource => {
                    let release = describe_release("the other", has_import);
                    format!("merge settings into {keeper}, then {release}").into()
                }
                _ if has_fix => Phrase::from(format!("keep it in {keeper}. "))
                    .then(Command::Release { has_import }),
                _ => format!("merge it into {keeper}. {}", release_in_others(has_import)).into(),
            },
            Self::FinishMove {
                unmerged,
                since,
                unproven_scope,
            } => {
                let mut help = Phrase::from("to keep the object, ");
                if let Some(base) = unmerged {
                    help = help.then(format!("merge {base}, and "));
                }
                help = help.then(Command::FinishMove {
                    since: since.clone(),
                });
                match unproven_scope {
                    Some(scope) => {
                        help.then(format!(" (only if both stacks use the same {scope})"))
                    }
                    None => help,
                }
            }
        }
    }
}

/// Describes how to give up an object. Terraform rejects an `import` block whose resource is gone.
pub(super) fn describe_release(block: &str, has_import: bool) -> String {
    let import = if has_import {
        "its `import` block and "
    } else {
        ""
    };
    format!(
        "replace {block} (and {import}any duplicated settings) with a `removed` block that sets \
         {KEEP_OBJECT}"
    )
}

/// Like [`describe_release`], for all stacks but one. The help has to fit in two lines, or the
/// "Quick Fix" link in VS Code's hover can't be reached without scrolling.
pub(crate) fn release_in_others(has_import: bool) -> String {
    let import = if has_import { ", its `import`" } else { "" };
    format!(
        "In the others, replace the resource{import} and any duplicated settings with `removed` \
         blocks that set {KEEP_OBJECT}"
    )
}

fn repeat_in(other_stacks: &[StackId]) -> String {
    match other_stacks.len() {
        0 => String::new(),
        1..=3 => format!(
            ". Repeat this for every instance in {}",
            describe_stacks(other_stacks)
        ),
        count => format!(". Repeat this for every instance in the other {count} stacks"),
    }
}
