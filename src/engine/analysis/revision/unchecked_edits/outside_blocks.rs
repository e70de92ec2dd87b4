//! Lists the unchecked edits that don't show up in any stack's blocks: deleted stacks, and edits to
//! incomplete backends, to directories that no stack uses, and to shared variable files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{LikelyRole, is_module_file};
use gantrycd_plan::causes::list_store_variables;
use gantrycd_plan::{GapReason, LazyStack};

use super::unknown_blocks::list_unknown_blocks;
use super::{EditEffect, EditObstacle, UncheckedEdit};
use crate::harm::abandoned_states::StateContent;
use crate::revision::changed_files::ChangedFiles;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

pub(crate) fn list_outside_blocks(snapshot: &Snapshot, files: &ChangedFiles) -> Vec<UncheckedEdit> {
    let Some(revision) = &snapshot.revision else {
        return Vec::new();
    };
    let deleted = revision.deleted.values();
    let deleted = deleted.filter_map(|stack| audit_deleted_stack(revision, stack));
    let backends = revision.unresolved_backends.iter().map(|id| UncheckedEdit {
        subject: "backend".to_owned(),
        stack: Some(*id),
        effect: EditEffect::MayRelocate,
        arguments: Vec::new(),
        obstacle: EditObstacle::UnknownStateAddress,
    });
    let unplanned = snapshot.stacks.iter_lazy().filter(|it| it.plan.is_none());
    let unknown = unplanned.flat_map(|stack| {
        let old = revision.edited.get(&stack.id).map(|it| &**it);
        list_unknown_blocks(old, stack, &files.paths)
    });
    deleted
        .chain(backends)
        .chain(unknown)
        .chain(list_unused_files(snapshot, revision, files))
        .chain(list_unassigned_variables(snapshot, files))
        .collect()
}

/// Classifies an edit to a file that wasn't analyzed.
pub(super) fn find_file_effect(
    snapshot: &Snapshot,
    path: &Path,
    may_reach_data: bool,
) -> EditEffect {
    match &snapshot.revision {
        Some(revision) if revision.adds_file(path) => EditEffect::Adds,
        _ if may_reach_data => EditEffect::MayReachData,
        _ => EditEffect::Changes,
    }
}

/// Returns `None` if the stack has only moved, or is known to leave nothing behind.
fn audit_deleted_stack(revision: &Revision, stack: &LazyStack) -> Option<UncheckedEdit> {
    if !revision.relocated_stacks(stack.id).is_empty()
        || StateContent::new(stack) == StateContent::Empty
    {
        return None;
    }
    Some(UncheckedEdit {
        subject: stack.name.to_string(),
        stack: None,
        effect: EditEffect::DeletesStack,
        arguments: Vec::new(),
        obstacle: if revision.hides_consumers(stack) {
            GapReason::DeletedStack.into()
        } else {
            EditObstacle::LeftBehind
        },
    })
}

/// Lists the edited and deleted files in directories that are neither a stack nor used by one.
fn list_unused_files(
    snapshot: &Snapshot,
    revision: &Revision,
    files: &ChangedFiles,
) -> Vec<UncheckedEdit> {
    let older = revision.older_unused.iter();
    let deleted = older.filter(|it| snapshot.nodes_of_directory(&it.module.directory).is_empty());
    let unused = deleted.chain(snapshot.unused_directories.iter());
    let roles: BTreeMap<_, _> = unused
        .map(|it| (&*it.module.directory, it.role()))
        .collect();
    let versions = revision.edited_files.versions();
    let edited =
        versions.filter(|(path, _)| files.paths.contains(&***path) && is_module_file(path));
    let edits = edited.filter_map(|(path, file)| {
        let role = roles.get(path.parent()?).copied();
        let obstacle = match role {
            Some(LikelyRole::Stack) => GapReason::UnnamedStack.into(),
            Some(_) => EditObstacle::NoCaller,
            None if snapshot.stacks_of(snapshot.file(path)?).is_empty()
                && snapshot.stacks_affected_by(path).is_empty() =>
            {
                EditObstacle::NoCaller
            }
            None => return None,
        };
        let may_reach_data = role.is_some_and(|it| it != LikelyRole::Module)
            && file
                .old
                .zip(file.new)
                .is_some_and(|(old, new)| edits_store(old, new));
        Some(UncheckedEdit {
            subject: snapshot.relative(path).into(),
            stack: None,
            effect: if files.deleted_with_resources.contains(&**path) {
                EditEffect::Deletes
            } else {
                find_file_effect(snapshot, path, may_reach_data)
            },
            arguments: Vec::new(),
            obstacle,
        })
    });
    edits.collect()
}

pub(super) fn is_store(resource_type: &str) -> bool {
    ResourceType::find(resource_type).is_irreplaceable()
}

/// Whether any of a stack's modules declares a resource of a wanted type.
pub(super) fn declares(stack: &LazyStack, is_wanted: impl Fn(&str) -> bool) -> bool {
    let modules = stack.tree.iter().flat_map(|it| it.distinct_modules());
    let mut blocks = modules.flat_map(|it| it.resources());
    blocks
        .any(|it| matches!(it.base().resource(), Some((Mode::Managed, name, _)) if is_wanted(name)))
}

/// Whether a block that holds data is deleted from a file, or edited in it.
fn edits_store(old: &ConfigFile, new: &ConfigFile) -> bool {
    old.blocks().any(|block| {
        matches!(block.resource(), Some((Mode::Managed, it, _)) if is_store(it))
            && !new.source().text().contains(old.source().slice(block.span))
    })
}

/// Lists the variables edited in shared variable files, once for each stack that lacks a value for
/// them and has no `var_files` setting. The pipeline may be passing the shared file to that stack
/// too.
fn list_unassigned_variables(snapshot: &Snapshot, files: &ChangedFiles) -> Vec<UncheckedEdit> {
    let edited = files.list_shared_variables(snapshot);
    let mut found = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        if stack.var_files.is_some() || stack.unit.is_some() || stack.plan.is_some() {
            continue;
        }
        let gap = stack.outline.coverage.gaps.get(&GapReason::UnknownValue);
        for cause in gap.iter().flat_map(|gap| &gap.causes) {
            if let Some(name) = cause.strip_prefix("var.").filter(|it| edited.contains(it)) {
                found.push(UncheckedEdit {
                    subject: cause.to_string(),
                    stack: Some(stack.id),
                    effect: if reaches_store(stack, name) {
                        EditEffect::MayReachData
                    } else {
                        EditEffect::Changes
                    },
                    arguments: Vec::new(),
                    obstacle: GapReason::UnknownValue.into(),
                });
            }
        }
    }
    found
}

/// Whether a store in `stack` may be replaced or deleted if a root variable changes.
pub(crate) fn reaches_store(stack: &LazyStack, variable: &str) -> bool {
    struct StoreVariables(BTreeSet<Box<str>>);
    let find = || StoreVariables(list_store_variables(&stack.evaluation_context()));
    stack
        .module()
        .is_some_and(|it| it.variables.contains(variable))
        && stack.query_cache.get_or_compute(find).0.contains(variable)
}
