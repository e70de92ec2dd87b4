//! Goes through every edit in a change and lists those whose effect on other stacks couldn't be
//! checked, so that a clean report isn't mistaken for proof that they are safe.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   bucket        = var.log_bucket  # was `var.bucket`, and both variables are unknown
//!   force_destroy = true            # was false
//! }
//! ```
//!
//! An edit is listed unless it is irrelevant to other stacks, like the one to `force_destroy`, or
//! the checks had all the information they need to judge it. A [`GapReason`] says which information
//! was missing, such as state or a variable's value.

mod other_stacks;
mod outside_blocks;
mod resources;
mod unknown_blocks;

use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_identity::module_words::suggests_update;
use gantrycd_identity::{Address, ModulePath, output_address};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::causes::{
    CallEdit, OutputEdit, StackEdits, list_edited_settings, may_call_store,
};
use gantrycd_plan::{Action, GapReason, LazyStack, ResolvedRow, Stack, StackContext};

use super::changed_files::ChangedFiles;
use super::code_losses::code_losses;
use crate::harm::overview::stack_moves;
use crate::revision::touched::TouchedObject;
use crate::snapshot::Snapshot;

pub(super) use other_stacks::OtherStacks;
use other_stacks::is_state_unknown;
use outside_blocks::{declares, find_file_effect, is_store};
pub(super) use outside_blocks::{list_outside_blocks, reaches_store};
use resources::find_effect;
pub(super) use resources::{find_gap, list_replacement_causes};

pub struct UncheckedEdit {
    /// What was edited: a block's address, the name of a variable or output, or a file's path.
    pub subject: String,
    pub stack: Option<StackId>,
    pub effect: EditEffect,
    /// The edited arguments that may force a resource's replacement.
    pub arguments: Vec<Box<str>>,
    pub obstacle: EditObstacle,
}

/// What an edit does, from the most to the least dangerous.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum EditEffect {
    DeletesStack,
    Deletes,
    /// The resource block stays, but its `count` or `for_each` no longer includes some instances.
    DeletesInstances,
    Replaces,
    Renames,
    /// The stack may use a different state, or deploy to a different account, region or server.
    MayRelocate,
    /// The edit may destroy an object that holds data or keys.
    MayDeleteData,
    MayDelete,
    /// The edit may replace an object that holds data or keys.
    MayLoseData,
    /// What the edit does is unknown, but the code that it may reach holds data or keys.
    MayReachData,
    MayReplace,
    /// The stack reads an output from a different state than before.
    Reads,
    Imports,
    /// The instances of a block that holds no data are unknown, and may change.
    MayChangeInstances,
    Changes,
    Adds,
}

impl From<Action> for EditEffect {
    fn from(action: Action) -> Self {
        match action {
            Action::Destroy => Self::Deletes,
            Action::Replace => Self::Replaces,
            Action::Rename => Self::Renames,
            // `Keep` is an instance that is no longer declared, but that `prevent_destroy` retains.
            Action::Unknown | Action::Keep => Self::MayDelete,
            Action::Import => Self::Imports,
            Action::Update | Action::Forget => Self::Changes,
            Action::Create => Self::Adds,
        }
    }
}

/// Why an edit couldn't be checked.
#[derive(PartialEq, Eq)]
pub enum EditObstacle {
    /// Information about the edited stack is missing.
    Gap(GapReason),
    /// Information is missing about these other stacks, which may use the edited object.
    GapElsewhere(GapReason, Vec<StackId>),
    /// These stacks have no state, so only their configuration could be searched for consumers.
    UsesInState(Vec<StackId>),
    /// The state that the edited stack writes or reads can't be matched with the stack on the other
    /// side.
    UnknownStateAddress,
    /// The edited stack seems to write to the same state as another, so the two weren't compared.
    SharedState,
    /// The edited provider configuration may deploy to a different account, region or server.
    ProviderTarget,
    /// No check knows what the edited setting in the `terraform` block does.
    UnknownSetting,
    /// No state shows the imported object's arguments, and a block that differs may replace it.
    UnseenImport,
    /// The edited block has a keyword that we don't know.
    UnknownBlock,
    /// Only some objects of the deleted or replaced type hold data.
    UnknownContents,
    /// No check can tell what becomes of a deleted stack's objects.
    LeftBehind,
    /// No stack in the workspace calls the edited module.
    NoCaller,
}

impl From<GapReason> for EditObstacle {
    fn from(reason: GapReason) -> Self {
        Self::Gap(reason)
    }
}

/// The context needed to decide whether each edit in one stack was checked.
pub(super) struct EditAudit<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) stack: &'a Stack,
    /// The stack's version in the base revision, or `None` if it has none.
    pub(super) old: Option<&'a LazyStack>,
    pub(super) files: &'a ChangedFiles,
    pub(super) others: &'a OtherStacks<'a>,
    pub(super) touched: &'a [TouchedObject],
}

impl EditAudit<'_> {
    pub(super) fn list_unchecked(&self, edits: &StackEdits) -> Vec<UncheckedEdit> {
        // Destructure every field, so that adding a new kind of edit is a compile error until it is
        // handled here.
        let StackEdits {
            resources,
            outputs,
            unread_calls,
            providers,
            imports,
        } = edits;
        let resources = resources.iter().filter_map(|edit| {
            Some(UncheckedEdit {
                obstacle: self.audit_resource(edit)?,
                subject: edit.address.to_string(),
                stack: Some(self.stack.id),
                effect: find_effect(self.snapshot, self.stack, edit),
                arguments: list_replacement_causes(edit),
            })
        });
        let calls = (unread_calls.iter()).map(|(call, edit)| self.audit_call(call, edit));
        let mut found: Vec<_> = resources.chain(calls).collect();
        let mut add = |subject: String, effect: EditEffect, obstacle: Option<EditObstacle>| {
            let stack = Some(self.stack.id);
            found.extend(obstacle.map(|obstacle| UncheckedEdit {
                subject,
                stack,
                effect,
                arguments: Vec::new(),
                obstacle,
            }));
        };
        for edit in outputs {
            add(
                output_address(&edit.name),
                edit.action.into(),
                self.audit_output(edit),
            );
        }
        for key in providers {
            let subject = format!("provider.{}", key.as_str());
            add(
                subject,
                EditEffect::MayRelocate,
                Some(EditObstacle::ProviderTarget),
            );
        }
        for name in self.list_unknown_settings() {
            add(
                format!("terraform.{name}"),
                EditEffect::MayRelocate,
                Some(EditObstacle::UnknownSetting),
            );
        }
        for target in imports {
            match self.audit_import(target) {
                None if self.imports_unseen_store(target) => add(
                    target.clone(),
                    EditEffect::MayLoseData,
                    Some(EditObstacle::UnseenImport),
                ),
                obstacle => add(target.clone(), EditEffect::Imports, obstacle),
            }
        }
        for name in self.list_unresolved_reads() {
            let subject = format!("outputs.{name}");
            add(
                subject,
                EditEffect::Reads,
                Some(EditObstacle::UnknownStateAddress),
            );
        }
        for name in self.list_lost_values() {
            add(
                name.into(),
                EditEffect::Changes,
                Some(GapReason::UnknownValue.into()),
            );
        }
        if let Some(gap) = self.find_unit_gap() {
            // Unknown syntax may pass any value to a store. If we can tell which, it has its own line.
            let may_reach_data = self.has_new_store_inputs()
                || gap == UnitGap::UnknownSyntax.into()
                    && edits.resources.is_empty()
                    && declares(self.current(), is_store);
            for path in self.current().used_paths(&self.files.paths) {
                let effect = find_file_effect(self.snapshot, path, may_reach_data);
                add(
                    self.snapshot.relative(path).into(),
                    effect,
                    Some(gap.into()),
                );
            }
        }
        found
    }

    /// Whether an edit that could matter to another stack is missing from `unchecked`.
    pub(super) fn has_checked_edit(&self, edits: &StackEdits, unchecked: &[UncheckedEdit]) -> bool {
        let listed: BTreeSet<_> = unchecked.iter().map(|it| &*it.subject).collect();
        let resources = edits.resources.iter().filter(|it| self.may_matter(it));
        (resources.map(|it| it.address.to_string()))
            .chain(edits.outputs.iter().map(|it| output_address(&it.name)))
            .chain(edits.imports.iter().cloned())
            .any(|subject| !listed.contains(&*subject))
    }

    fn current(&self) -> &LazyStack {
        self.snapshot.stacks.lazy(self.stack.id)
    }

    fn has_consumers(&self, address: &str) -> bool {
        self.touched.iter().any(|it| it.address == address)
    }

    fn audit_call(&self, call: &str, edit: &CallEdit) -> UncheckedEdit {
        let mut arguments = edit.arguments.clone();
        // Another `source` or `version` has a finding of its own.
        arguments
            .retain(|name| !suggests_update(name) && !["source", "version"].contains(&&**name));
        let holds_data =
            || ModulePath::parse(call).is_some_and(|it| may_call_store(self.stack, &it));
        let is_lost = || {
            let mut losses = code_losses(self.snapshot)
                .get(&self.stack.id)
                .into_iter()
                .flatten();
            losses.any(|it| it.address.without_keys().to_string() == call)
        };
        let effect = match edit.action {
            Action::Update if !arguments.is_empty() && holds_data() => EditEffect::MayReachData,
            Action::Unknown if is_lost() => EditEffect::DeletesInstances,
            Action::Unknown if holds_data() => EditEffect::MayDeleteData,
            Action::Unknown if edit.has_unknown_instances => EditEffect::MayChangeInstances,
            action => action.into(),
        };
        UncheckedEdit {
            subject: call.to_owned(),
            stack: Some(self.stack.id),
            effect,
            arguments,
            obstacle: edit.gap.into(),
        }
    }

    /// Whether the change edits the inputs of a Terragrunt unit whose module wasn't read, but seems
    /// to hold data.
    fn has_new_store_inputs(&self) -> bool {
        let Some(old) = self
            .old
            .filter(|it| it.module().is_none_or(|it| it.resources().is_empty()))
        else {
            return false;
        };
        let edits = (self.files).find_input_edits(self.snapshot, old, self.current());
        edits.variables.contains("inputs") && may_call_store(self.stack, &ModulePath::default())
    }

    fn audit_output(&self, edit: &OutputEdit) -> Option<EditObstacle> {
        if self.others.may_read_unnoticed(self.current(), &edit.name) {
            return Some(EditObstacle::UnknownStateAddress);
        }
        let is_read = self.has_consumers(&output_address(&edit.name));
        (edit.is_unknown && is_read).then_some(GapReason::UnknownValue.into())
    }

    /// Lists the rows that an `import` block's target refers to. If its instance key is computed,
    /// these are all instances of its block.
    fn list_imported_rows(&self, target: &str) -> impl Iterator<Item = (RowId, &ResolvedRow)> {
        let exact = Address::parse(target).map(|it| it.to_string());
        let prefix = target.split_inclusive('[').next().unwrap_or(target);
        let rows = self.stack.rows.unpack_all().iter_enumerated();
        rows.filter(
            move |(_, row)| match (&exact, row.planned_address().to_string()) {
                (Some(exact), address) => address == *exact,
                (None, address) => address.starts_with(prefix),
            },
        )
    }

    /// Whether an `import` block takes over a store that we can't compare it with, because it
    /// doesn't come from another stack.
    fn imports_unseen_store(&self, target: &str) -> bool {
        let moves = stack_moves(self.snapshot).iter();
        let moved = moves.filter(|it| it.to == self.stack.id);
        let moved = moved.flat_map(|it| it.objects.iter().chain(&it.accepted));
        let moved: BTreeSet<_> = moved.map(|it| &it.new_address).collect();
        let mut rows = self.list_imported_rows(target).map(|(_, row)| row);
        self.stack.plan.is_none()
            && rows.any(|row| {
                row.change.action == Action::Import
                    && is_store(&row.address.resource_type)
                    && !moved.contains(row.planned_address())
            })
    }

    fn audit_import(&self, target: &str) -> Option<EditObstacle> {
        let mut rows = self.list_imported_rows(target).peekable();
        if rows.peek().is_none() {
            return Some(GapReason::UnknownValue.into());
        }
        rows.find_map(|(id, row)| {
            // An assumed state may already contain the resource, in which case no import is planned
            // for it.
            let is_unknown = row.planned_claim().is_none() || self.stack.record(id).is_some();
            if is_unknown && is_state_unknown(self.stack) {
                return Some(GapReason::NoState.into());
            }
            let gap = self.stack.row_coverage(id, &self.snapshot.registry).gap();
            let Self { stack, others, .. } = self;
            let address = row.planned_address();
            gap.map(EditObstacle::Gap)
                .or_else(|| others.find_possible_owner(stack, address))
                .or_else(|| others.find_hidden_owners(stack, &address.resource_type))
        })
    }

    /// Returns the reason why a Terragrunt unit's blocks may be missing in either revision, which
    /// leaves edits to its files unchecked. Returns `None` if the unit has a saved plan.
    fn find_unit_gap(&self) -> Option<GapReason> {
        let older = self.old.and_then(|it| it.unit.as_ref());
        let gap = self.stack.unit.iter().chain(older).find_map(|it| it.gap)?;
        self.stack.plan.is_none().then(|| gap.into())
    }

    /// Lists the edited settings in the `terraform` block. Those about storing the state only matter
    /// if the stack reads another state, or another stack reads its own.
    fn list_unknown_settings(&self) -> BTreeSet<Box<str>> {
        let Some(old) = self.old else {
            return BTreeSet::new();
        };
        let new = self.current();
        let stacks = Versions::<&StackContext> {
            old: &old.evaluation_context(),
            new: self.stack,
        };
        let mut names = list_edited_settings(
            stacks,
            &self.files.find_input_edits(self.snapshot, old, new),
        );
        names.retain(|name| match &**name {
            "backend" => self.others.may_read_state(new),
            "encryption" => {
                self.stack.state_readers().next().is_some() || self.others.may_read_state(new)
            }
            _ => true,
        });
        names
    }

    /// Lists the outputs that the stack starts reading from a state that no known stack owns.
    fn list_unresolved_reads(&self) -> Vec<&str> {
        if self.stack.plan.is_some() || self.stack.state_readers().next().is_none() {
            return Vec::new();
        }
        let has_owner = |state| {
            self.snapshot
                .claim_indexes()
                .any(|it| !it.states.owners(state).is_empty())
        };
        let reads = self.current().guessed_reads().iter();
        let mut reads: BTreeSet<_> = reads
            .filter(|it| !has_owner(&it.state))
            .map(|it| (&it.state, &it.name))
            .collect();
        if let Some(old) = self.old.filter(|_| !reads.is_empty()) {
            for read in old.guessed_reads() {
                reads.remove(&(&read.state, &read.name));
            }
        }
        reads.into_iter().map(|(_, name)| name.as_str()).collect()
    }

    /// Lists the variables whose value was known in the base revision but no longer is, for example
    /// because a workflow was added.
    fn list_lost_values(&self) -> Vec<Box<str>> {
        let new = self.current();
        let Some(old) = self
            .old
            .filter(|old| old.input_variables != new.input_variables && new.assumed.is_none())
        else {
            return Vec::new();
        };
        let [before, after] = [old, new].map(|stack| {
            let gap = stack.outline.coverage.gaps.get(&GapReason::UnknownValue);
            gap.map_or_default(|gap| gap.causes.clone())
        });
        let was_declared = |name: &str| {
            old.module()
                .is_some_and(|root| root.variables.contains(name.trim_start_matches("var.")))
        };
        after
            .difference(&before)
            .filter(|it| was_declared(it))
            .cloned()
            .collect()
    }
}
