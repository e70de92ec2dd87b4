//! Help text that advises revising an edit, typically by reverting it or by choosing another name
//! for the resource it adds.
//!
//! If the edit has already been applied, either action would make Terraform destroy an object. The
//! sentence therefore always starts with the condition that it hasn't been.

use std::fmt;

use gantrycd_base::text::{describe_resource, join_with};
use gantrycd_identity::Address;
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use serde::{Deserialize, Serialize};

use super::take_fix::describe_release;
use super::{Investigate, Recipe, name_stacks};
use crate::model::{Command, Phrase};

/// Advice to revise the edit to `target`. Only valid if the edit is the user's own and no state
/// shows it as applied. Without a base revision to compare with, the block must have a single
/// instance in a single stack.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Revise {
    pub target: Target,
    pub revision: Revision,
}

/// The resource instance that an edit affects.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Target {
    pub stack: StackId,
    /// The resource's address, or `None` if the edit concerns an output.
    pub address: Option<Address>,
    /// Whether the block has other instances, in this stack or another.
    pub is_shared: bool,
}

/// How to revise an edit. This has nothing to do with Git revisions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Revision {
    /// Revert an edit that destroys an object, when no fix can preserve the object.
    Revert,
    /// Like `Revert`, for an edit that destroys more than the target.
    RevertAll,
    /// Revert an edit that renames an object to a name that is already taken.
    RevertName,
    /// Revert an edit that replaces resources of this type with entries in a list.
    RestoreAdditive(String),
    /// Revert an edit that forces replacement, and create the new object alongside the old one
    /// instead.
    AddBeside {
        consumers: Vec<StackId>,
        has_data: bool,
    },
    /// Revert a changed value, or first hard-code the old value in these consumers.
    PinValue(Vec<StackId>),
    /// Make an imported resource's arguments match the existing object.
    MatchImport,
    /// Correct or delete an `import` block for an object that another resource manages. Holds how
    /// to hand the object over if that is intended, unless the import would replace it.
    CheckImport(Option<Handover>),
    /// Choose a different value for one of these arguments of a new resource.
    Rename(Vec<String>, Option<Alternative>),
    /// Drop a new resource, and merge its settings into the resource in this stack that already
    /// configures the same thing.
    MergeInto(StackId),
    OtherRange,
    /// Instead of a new resource that manages a whole list, use resources of this type, which
    /// manage individual entries.
    UseAdditive(String),
    ReadInstead,
}

/// What else the user can do about a new resource that needs another name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Alternative {
    DataSource,
    IgnoreComment,
    /// Derive the name from the workspace, because another workspace has the same one.
    WorkspaceName,
    /// Declare that the stack uses another scope of this kind, such as "account".
    OtherScope(String),
}

/// How a stack can give up an object that another one takes over.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Handover {
    /// Replace the block in this stack with a `removed` block.
    RemovedBlock {
        stack: StackId,
        has_import: bool,
    },
    Recipe(Recipe),
}

impl Revise {
    /// Whether the edit adds the target, as opposed to changing an existing object.
    pub fn is_about_new_resource(&self) -> bool {
        !matches!(
            self.revision,
            Revision::Revert
                | Revision::RevertAll
                | Revision::RevertName
                | Revision::RestoreAdditive(_)
                | Revision::AddBeside { .. }
                | Revision::PinValue(_)
                | Revision::MatchImport
        )
    }

    /// Returns the advice to give instead when the block is shared and there is no base revision to
    /// show which instance was edited. Returns `None` if the block isn't shared.
    pub(crate) fn fallback_without_base(&self) -> Option<Investigate> {
        let recipe = match self.revision {
            // Editing an `import` block leaves the other instances alone.
            Revision::CheckImport(_) => return None,
            Revision::Rename(_, Some(Alternative::WorkspaceName)) => Recipe::Workspaces,
            Revision::Rename(..) if self.target.is_only_instance_in_module() => {
                return self.target.is_shared.then_some(Investigate::SharedModule);
            }
            _ if self.is_about_new_resource() => Recipe::NewInstance,
            _ => Recipe::AppliedEdit,
        };
        let target = &self.target;
        target
            .is_shared
            .then(|| Investigate::SharedBlock(target.clone(), recipe))
    }

    pub(super) fn describe(&self) -> Phrase {
        let Self { target, revision } = self;
        let action = revision.describe(target);
        if !self.is_about_new_resource() {
            let help =
                format!("if your edit hasn't been applied anywhere yet, {action}. Otherwise, ");
            return Phrase::from(help).then(Recipe::AppliedEdit);
        }
        let mut help = Phrase::from(format!("if {target} hasn't been applied yet, {action}"));
        if target.is_shared {
            help = help.then(match revision {
                Revision::Rename(_, Some(Alternative::WorkspaceName)) => {
                    ". Use a condition on `terraform.workspace`, so that the other workspaces keep \
                     their names"
                }
                Revision::CheckImport(_) => "",
                _ => ". Change only that instance, as its block is shared",
            });
        }
        match revision {
            Revision::Rename(_, Some(Alternative::IgnoreComment)) => {
                help.then(". If the duplicate is intended, add an ignore comment")
            }
            Revision::Rename(_, Some(Alternative::OtherScope(noun))) => help.then(format!(
                ". If the stack uses another {noun}, set `scopes` in `{WORKSPACE_FILE}`"
            )),
            Revision::CheckImport(Some(Handover::RemovedBlock { stack, has_import })) => {
                let release = describe_release(&format!("the block in {stack}"), *has_import);
                help.then(format!(
                    ". To hand the object over instead, copy its settings, then {release}"
                ))
            }
            Revision::CheckImport(Some(Handover::Recipe(recipe))) => help
                .then(". To hand the object over instead, ")
                .then(*recipe),
            _ => help.then_fetch(". Otherwise, ", Command::fetch(["--all"]), ""),
        }
    }
}

impl Revision {
    fn describe(&self, target: &Target) -> String {
        match self {
            Self::Revert => format!("revert it for {target}, or follow {}", Recipe::ForgetByHand),
            Self::RevertAll => format!("revert it, or follow {}", Recipe::ForgetByHand),
            Self::RevertName => "revert it, because the new name or target is taken".to_owned(),
            Self::RestoreAdditive(resource_type) => format!(
                "revert it and keep using `{resource_type}`, because deleting one removes its \
                 entry even if the list has it too"
            ),
            Self::AddBeside {
                consumers,
                has_data,
            } => {
                let mut steps =
                    vec!["add the new resource and its attachments beside the old one".to_owned()];
                if *has_data {
                    steps.push("copy the data".to_owned());
                }
                if !consumers.is_empty() {
                    steps.push(format!("switch {} to it", name_stacks(consumers)));
                }
                format!("revert it. Then {}", join_with("and", steps))
            }
            Self::PinValue(consumers) => {
                format!(
                    "revert it, or first write the old value into {}",
                    name_stacks(consumers)
                )
            }
            Self::MatchImport => "check the import ID. Delete the `import` block if the object \
                belongs to another stack or workspace, or else make the resource match it. If it \
                already matches, add the argument to `ignore_changes`"
                .to_owned(),
            Self::CheckImport(_) => "correct or delete the `import` block".to_owned(),
            Self::Rename(arguments, alternative) => {
                let name = match arguments[..] {
                    [] => "its name".to_owned(),
                    _ => join_with("or", arguments.iter().map(|name| format!("`{name}`"))),
                };
                let alternative = match alternative {
                    Some(Alternative::DataSource) => {
                        ", or read the existing object with a data source and drop the resources \
                         that would configure it"
                    }
                    _ => "",
                };
                format!("change {name}{alternative}")
            }
            Self::MergeInto(owner) => format!(
                "point it at the right object. If it's meant for this one, merge its settings into \
                 the other resource in {owner}, and revert the edit that added it"
            ),
            Self::OtherRange => {
                "give it a range that no other subnet in the network uses".to_owned()
            }
            Self::UseAdditive(resource_type) => format!("use `{resource_type}` instead"),
            Self::ReadInstead => {
                "and refers to the same object, use a data source instead".to_owned()
            }
        }
    }
}

impl Target {
    fn is_only_instance_in_module(&self) -> bool {
        (self.address.as_ref()).is_some_and(|it| it.key.is_none() && !it.module.steps().is_empty())
    }

    pub(crate) fn revise(self, revision: Revision) -> Revise {
        Revise {
            target: self,
            revision,
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match &self.address {
            Some(address) => out.write_str(&describe_resource(address, self.stack.name())),
            None => write!(out, "the output of {}", self.stack),
        }
    }
}
