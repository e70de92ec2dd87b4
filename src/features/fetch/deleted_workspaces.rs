//! Retires the cached state of Terraform workspaces that have been deleted from their backend.
//!
//! Some pipelines create a workspace for each pull request and delete it afterward. Its cached
//! state would otherwise keep producing findings that a fresh clone doesn't have. We only retire it
//! if reading the backend directly confirms that the workspace is gone.

use std::path::Path;

use gantrycd_base::files;
use gantrycd_inputs::state::InventoryHeader;

use super::pull::{FailureKind, FetchContext, FetchOutcome, StackResult};
use super::targets::FetchTarget;
use super::{direct, store};

/// Changes a "no such workspace" failure to `FetchOutcome::Deleted` if the deletion is confirmed.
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

/// If the target's workspace has been deleted, renames its cached state so that no command reads
/// it. Returns whether the file was renamed.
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
    // If renaming fails, the caller reports the state as outdated.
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
    // The user expects a declared workspace to exist, and the backend's list says nothing about
    // state cached from a former address.
    if stack.is_declared || stack.former_address().is_some() {
        return false;
    }
    // Only a direct read records a version. Without one, the state may have been imported and never
    // have been in this backend.
    let bytes = files::read(inventory).unwrap_or_default();
    if InventoryHeader::read(&bytes).is_none_or(|header| header.source_version.is_none()) {
        return false;
    }
    // Don't use `terraform workspace list`, which hides permission errors and so can't prove that a
    // workspace is gone.
    let names = direct::list_workspaces(context, target).await;
    names.is_ok_and(|names| names.iter().all(|name| **name != *target.workspace))
}
