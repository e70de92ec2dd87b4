//! A pipeline can create and delete a Terraform workspace for each pull request. The stored state of a
//! deleted one must stop counting, because a fresh clone does not have it either.

use std::path::Path;

use gantrycd_base::files;
use gantrycd_inputs::state::InventoryHeader;

use super::pull::{FailureKind, FetchContext, FetchOutcome, StackResult};
use super::targets::FetchTarget;
use super::{direct, store};

/// Replaces the failure of a workspace that turns out to be deleted.
pub(super) async fn accept_deletion(
    context: &FetchContext,
    target: &FetchTarget,
    result: &mut StackResult,
) {
    if let FetchOutcome::Failed(failure) = &result.outcome
        && failure.kind == FailureKind::NoWorkspace
        && retire_if_deleted(context, target, result).await
    {
        result.outcome = FetchOutcome::Deleted;
    }
}

/// Renames the stored state of a deleted workspace, so that no command reads it. Returns whether it did.
pub(super) async fn retire_if_deleted(
    context: &FetchContext,
    target: &FetchTarget,
    result: &mut StackResult,
) -> bool {
    let root = &context.snapshot.root;
    let path = store::inventory_path(root, &target.name);
    // A forced fetch deletes the file instead.
    if context.force || !is_deleted(context, target, &path).await {
        return false;
    }
    // After a failure, the caller reports the state as outdated.
    if store::retire_inventory(root, &path).is_err() {
        return false;
    }
    result.changed_files.push(path);
    true
}

async fn is_deleted(context: &FetchContext, target: &FetchTarget, inventory: &Path) -> bool {
    if target.is_default_workspace() || !target.scheme.has_list() {
        return false;
    }
    let Some(id) = context.snapshot.stack_id(&target.name) else {
        return false;
    };
    let stack = context.snapshot.stacks.lazy(id);
    // The user expects a declared workspace, and the list says nothing about a former address.
    if stack.is_declared || stack.former_address().is_some() {
        return false;
    }
    // Only a direct read stores a version. An imported state need not be a workspace of this backend.
    let bytes = files::read(inventory).unwrap_or_default();
    if InventoryHeader::read(&bytes).is_none_or(|header| header.source_version.is_none()) {
        return false;
    }
    // The list of a tool proves nothing, because it hides a denial.
    let names = direct::list_workspaces(context, target).await;
    names.is_ok_and(|names| names.iter().all(|name| **name != *target.workspace))
}
