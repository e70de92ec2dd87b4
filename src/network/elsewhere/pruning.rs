//! Decides which stacks are gone from a workspace, although the index or `.gantrycd` still has
//! them.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files;
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, StackDefinition, StackOrigin, find_root, normalize,
};
use gantrycd_inputs::state::StateFormat;
use serde::Deserialize;

use crate::organization_index::PrunableStack;

use super::IndexedCheckout;
use super::publication::is_excluded;

/// Whether only an inventory is left of a stack. A fresh clone would not have the stack.
pub fn is_leftover(stack: &StackDefinition) -> bool {
    let state = stack.local_state();
    let Some(inventory) = state.filter(|it| it.file.format == StateFormat::Inventory) else {
        return false;
    };
    // Without its backend file, `DIRECTORY@NAME` looks like a Terraform workspace.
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

/// Decides whether a published stack is gone from the workspace. Its paths and names are relative
/// to the root of the repository.
pub struct PruneRule<'a> {
    snapshot: &'a Snapshot,
    checkout: &'a IndexedCheckout,
    /// The directories of the stacks that are published.
    directories: BTreeSet<Box<str>>,
    /// The names of these stacks.
    names: BTreeSet<String>,
}

impl<'a> PruneRule<'a> {
    /// Creates the rule that decides which published stacks are gone.
    ///
    /// # Errors
    /// The checkout may lack stacks that exist. The error gives the reason.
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

    /// Whether a published stack of this workspace is deleted or excluded. A directory keeps all
    /// its Terraform workspaces, because a fresh checkout does not know them.
    pub fn is_gone(&self, stack: &PrunableStack) -> bool {
        let origin = StackOrigin::parse(&stack.name, |it| self.directories.contains(it));
        let directory = origin.directory().unwrap_or(&stack.name);
        let path = normalize(&self.checkout.root().join(directory));
        // A workspace below this one may publish its own stacks.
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
