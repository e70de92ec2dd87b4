//! Accounts for every edit of a change, and lists those whose effect on other stacks is unknown.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   bucket        = var.log_bucket  # It was var.bucket. Neither has a known value.
//!   force_destroy = true            # It was false.
//! }
//! ```
//!
//! An edit is listed unless it is irrelevant to other stacks, like that of `force_destroy`, or the
//! checks had everything they need to judge it.

mod other_stacks;
mod resources;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::{Address, output_address};
use gantrycd_inputs::project::{LikelyRole, StackId, is_module_file};
use gantrycd_plan::causes::{OutputEdit, StackEdits};
use gantrycd_plan::{GapReason, LazyStack, Stack};

use super::changed_files::ChangedFiles;
use crate::revision::touched::TouchedObject;
use crate::snapshot::Snapshot;

pub(super) use other_stacks::OtherStacks;
pub(super) use resources::find_gap;

pub struct UncheckedEdit {
    /// The address of the edited block, or the path of an edited file.
    pub subject: String,
    pub stack: Option<StackId>,
    pub obstacle: EditObstacle,
}

/// Why an edit couldn't be checked.
#[derive(PartialEq, Eq)]
pub enum EditObstacle {
    /// Something is unknown about the edited stack.
    Gap(GapReason),
    /// Something is unknown about these other stacks, which may use the edited object.
    GapElsewhere(GapReason, Vec<StackId>),
    /// Only the configuration was searched for consumers, because these stacks have no state.
    UsesInState(Vec<StackId>),
    /// The edited or the read state can't be matched with a stack.
    UnknownStateAddress,
    /// A provider may now deploy to another account, region or server.
    ProviderTarget,
    /// No stack in the workspace calls the edited module.
    NoCaller,
}

impl From<GapReason> for EditObstacle {
    fn from(reason: GapReason) -> Self {
        Self::Gap(reason)
    }
}

/// Everything that decides whether the edits of one stack were checked.
pub(super) struct EditAudit<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) stack: &'a Stack,
    /// `None` for a new stack.
    pub(super) old: Option<&'a LazyStack>,
    pub(super) files: &'a ChangedFiles,
    pub(super) others: &'a OtherStacks<'a>,
    pub(super) touched: &'a [TouchedObject],
}

impl EditAudit<'_> {
    pub(super) fn list_unchecked(&self, edits: &StackEdits) -> Vec<UncheckedEdit> {
        // Naming every field makes the compiler ask for a verdict on any new kind of edit.
        let StackEdits {
            resources,
            outputs,
            unread_calls,
            providers,
            imports,
        } = edits;
        let mut found = Vec::new();
        let mut add = |subject: String, obstacle: Option<EditObstacle>| {
            let stack = Some(self.stack.id);
            found.extend(obstacle.map(|obstacle| UncheckedEdit {
                subject,
                stack,
                obstacle,
            }));
        };
        for edit in resources {
            add(edit.address.to_string(), self.audit_resource(edit));
        }
        for edit in outputs {
            add(output_address(&edit.name), self.audit_output(edit));
        }
        for (call, gap) in unread_calls {
            add(call.clone(), Some((*gap).into()));
        }
        for key in providers {
            add(
                format!("provider.{}", key.as_str()),
                Some(EditObstacle::ProviderTarget),
            );
        }
        for target in imports {
            add(target.clone(), self.audit_import(target));
        }
        for name in self.list_unresolved_reads() {
            add(
                format!("outputs.{name}"),
                Some(EditObstacle::UnknownStateAddress),
            );
        }
        for name in self.list_lost_values() {
            add(name.into(), Some(GapReason::UnknownValue.into()));
        }
        if let Some(gap) = self.find_unit_gap() {
            for path in self.current().used_paths(&self.files.paths) {
                add(self.snapshot.relative(path).into(), Some(gap.into()));
            }
        }
        found
    }

    fn current(&self) -> &LazyStack {
        self.snapshot.stacks.lazy(self.stack.id)
    }

    fn has_consumers(&self, address: &str) -> bool {
        self.touched.iter().any(|it| it.address == address)
    }

    fn audit_output(&self, edit: &OutputEdit) -> Option<EditObstacle> {
        if self.others.may_read_unnoticed(self.current(), &edit.name) {
            return Some(EditObstacle::UnknownStateAddress);
        }
        let is_read = self.has_consumers(&output_address(&edit.name));
        (edit.is_unknown && is_read).then_some(GapReason::UnknownValue.into())
    }

    fn audit_import(&self, target: &str) -> Option<EditObstacle> {
        // A target with a computed key stands for all instances of its block.
        let exact = Address::parse(target).map(|it| it.to_string());
        let prefix = target.split_inclusive('[').next()?;
        let rows = self.stack.rows.unpack_all().iter_enumerated();
        let mut rows = rows
            .filter(
                |(_, row)| match (&exact, row.planned_address().to_string()) {
                    (Some(exact), address) => address == *exact,
                    (None, address) => address.starts_with(prefix),
                },
            )
            .peekable();
        if rows.peek().is_none() {
            return Some(GapReason::UnknownValue.into());
        }
        rows.find_map(|(id, row)| {
            // An assumed state may already contain the resource, which hides its import.
            let is_unknown = row.planned_claim().is_none() || self.stack.record(id).is_some();
            if is_unknown && self.stack.real_state().is_none() {
                return Some(GapReason::NoState.into());
            }
            let gap = self.stack.row_coverage(id, &self.snapshot.registry).gap();
            gap.map(EditObstacle::Gap).or_else(|| {
                self.others
                    .find_possible_owner(self.stack, row.planned_address())
            })
        })
    }

    /// Why the blocks of a Terragrunt unit may be missing, so that no edit of its files is checked.
    fn find_unit_gap(&self) -> Option<GapReason> {
        let older = self.old.and_then(|it| it.unit.as_ref());
        let gap = self.stack.unit.iter().chain(older).find_map(|it| it.gap)?;
        self.stack.plan.is_none().then(|| gap.into())
    }

    /// The outputs that the stack starts to read from a state without a known owner.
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

    /// The variables that lose their known value, as after a new workflow.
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
            gap.map(|gap| gap.causes.clone()).unwrap_or_default()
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

/// Lists the edits that no stack's blocks reflect: those of incomplete backends, of directories
/// that no stack uses, and of shared variable files.
pub(super) fn list_outside_blocks(snapshot: &Snapshot, files: &ChangedFiles) -> Vec<UncheckedEdit> {
    let backends = snapshot
        .revision
        .iter()
        .flat_map(|it| &it.unresolved_backends);
    let backends = backends.map(|id| UncheckedEdit {
        subject: "backend".to_owned(),
        stack: Some(*id),
        obstacle: EditObstacle::UnknownStateAddress,
    });
    let unused = snapshot.unused_directories.iter();
    let roles: BTreeMap<_, _> = unused.map(|it| (&*it.module.directory, it)).collect();
    let edited = files.paths.iter().filter(|it| is_module_file(it));
    let directories = edited.filter_map(|path| {
        let directory = path.parent()?;
        let obstacle = match roles.get(directory).map(|it| it.role()) {
            Some(LikelyRole::Stack) => GapReason::UnnamedStack.into(),
            Some(_) => EditObstacle::NoCaller,
            None if snapshot.stacks_of(snapshot.file(path)?).is_empty()
                && snapshot.stacks_affected_by(path).is_empty() =>
            {
                EditObstacle::NoCaller
            }
            None => return None,
        };
        let subject = snapshot.relative(path).into();
        Some(UncheckedEdit {
            subject,
            stack: None,
            obstacle,
        })
    });
    let variables = list_unassigned_variables(snapshot, files);
    backends.chain(directories).chain(variables).collect()
}

/// Lists the edited variables of shared files for each stack that needs a value for them, but isn't
/// known to be passed any file.
fn list_unassigned_variables(snapshot: &Snapshot, files: &ChangedFiles) -> Vec<UncheckedEdit> {
    let edited = files.list_shared_variables(snapshot);
    let mut found = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        if stack.var_files.is_some() || stack.unit.is_some() || stack.plan.is_some() {
            continue;
        }
        let gap = stack.outline.coverage.gaps.get(&GapReason::UnknownValue);
        for cause in gap.iter().flat_map(|gap| &gap.causes) {
            let name = cause.strip_prefix("var.");
            if name.is_some_and(|name| edited.contains(name)) {
                found.push(UncheckedEdit {
                    subject: cause.to_string(),
                    stack: Some(stack.id),
                    obstacle: GapReason::UnknownValue.into(),
                });
            }
        }
    }
    found
}
