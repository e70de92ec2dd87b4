//! Decides which stacks have been removed from the workspace but still linger in the organization
//! index or in the state cached under `.gantrycd`.
//!
//! A stale entry would keep causing findings in other repositories, so `publish --prune` deletes
//! it. Deleting a live stack would hide real conflicts, however, so nothing is pruned from a
//! checkout that may be incomplete, such as a sparse one.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files;
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, StackDefinition, StackOrigin, find_root, normalize,
};
use gantrycd_inputs::state::StateFormat;
use serde::Deserialize;

use crate::client::PrunableStack;

use super::IndexedCheckout;
use super::publication::is_excluded;

/// Whether all that remains of a stack is its cached state, so that it wouldn't exist in a fresh
/// clone.
pub fn is_leftover(stack: &StackDefinition) -> bool {
    let state = stack.local_state();
    let Some(inventory) = state.filter(|it| it.file.format == StateFormat::Inventory) else {
        return false;
    };
    // Once its backend file is deleted, `DIRECTORY@NAME` looks like a Terraform workspace, but its
    // cached state still says that it came from `default`.
    stack.root_module.is_none()
        || *stack.workspace != *DEFAULT_WORKSPACE && is_from_default_workspace(&inventory.path)
}

fn is_from_default_workspace(inventory: &Path) -> bool {
    #[derive(Deserialize)]
    struct InventoryWorkspace {
        workspace: String,
    }
    let bytes = files::read(inventory).unwrap_or_default();
    serde_json::from_slice::<InventoryWorkspace>(&bytes)
        .is_ok_and(|it| it.workspace == DEFAULT_WORKSPACE)
}

/// Decides whether a published stack has been removed from the workspace. All paths and names are
/// relative to the repository root.
pub struct PruneRule<'a> {
    snapshot: &'a Snapshot,
    checkout: &'a IndexedCheckout,
    /// The directories of the workspace's stacks, except for excluded and leftover ones.
    directories: BTreeSet<Box<str>>,
    /// The names of the stacks in `directories`.
    names: BTreeSet<String>,
}

impl<'a> PruneRule<'a> {
    /// Creates the rule from the stacks that currently exist.
    ///
    /// # Errors
    ///
    /// Fails with the reason if the checkout may be missing some stacks.
    pub fn new(
        snapshot: &'a Snapshot,
        checkout: &'a IndexedCheckout,
    ) -> Result<Self, &'static str> {
        if checkout.is_sparse() {
            return Err("the checkout is sparse");
        }
        if !checkout.has_working_tree() {
            return Err("the commit's files aren't checked out");
        }
        if !snapshot.unread_paths.is_empty() || !snapshot.unread_stack_files().is_empty() {
            return Err("some files in the workspace can't be read");
        }
        let stacks: Vec<_> = snapshot
            .stacks
            .iter_lazy()
            .filter(|stack| !is_excluded(snapshot, stack) && !is_leftover(stack))
            .collect();
        let directories = stacks
            .iter()
            .map(|stack| checkout.relative(&normalize(&snapshot.root.join(stack.base_name()))));
        Ok(Self {
            snapshot,
            checkout,
            directories: directories.collect(),
            names: stacks.iter().map(|it| checkout.stack_name(it)).collect(),
        })
    }

    /// Whether a stack published from this workspace has been deleted or excluded. Terraform
    /// workspaces aren't considered deleted while their directory exists, because a fresh checkout
    /// doesn't know about them.
    pub fn is_gone(&self, stack: &PrunableStack) -> bool {
        let origin = StackOrigin::parse(&stack.name, |it| self.directories.contains(it));
        let directory = origin.directory().unwrap_or(&stack.name);
        let path = normalize(&self.checkout.root().join(directory));
        // A nested workspace may publish its own stacks, so leave those alone.
        let is_own =
            path.starts_with(&self.snapshot.root) && find_root(&path) == *self.snapshot.root;
        let suffix = origin.suffix().map(|suffix| format!("@{suffix}"));
        let own_name = format!(
            "{}{}",
            self.snapshot.relative(&path),
            suffix.unwrap_or_default()
        );
        let is_excluded = self.snapshot.settings().index.exclude.is_match(&own_name);
        let is_missing = !self.directories.contains(directory)
            || stack.has_backend_file && !self.names.contains(&stack.name);
        is_own && (is_excluded || is_missing && !self.checkout.is_in_empty_submodule(&path))
    }
}
