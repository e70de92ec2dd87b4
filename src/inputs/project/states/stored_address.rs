//! Checks that a stack's inventory (cached state) was fetched from the address its backend points
//! to.
//!
//! If the backend's `key` is edited after a `refresh`, the inventory describes a different state
//! and says nothing about the stack. Each inventory therefore records its address, and is set aside
//! while that doesn't match.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::path_text;
use gantrycd_base::text::secrets::is_secret_name;

use crate::config::BackendConfig;
use crate::project::{StackDefinition, StackInput, StateAddress};
use crate::published::IndexKey;
use crate::state::{State, StoredAddress};

impl StateAddress {
    /// Converts the address to the form recorded in an inventory, which is the same in every
    /// checkout. Returns `None` unless the address is remote.
    ///
    /// Changing how the digest is computed invalidates the existing inventories for the affected
    /// addresses.
    pub fn to_stored(&self, root: &Path) -> Option<StoredAddress> {
        let Self::Remote(values) = self else {
            return None;
        };
        let [kind, server, names @ ..] = &**values else {
            return None;
        };
        // A kubeconfig file can be inside the repository, so make its path relative to the root.
        let server = server.replace(&format!("\"{}/", path_text(root)), "\"");
        let names = names.iter().flat_map(|name| name.split(['?', '&']));
        let names = names.filter(|part| !is_secret_parameter(part));
        Some(StoredAddress {
            text: self.describe(root).into(),
            digest: IndexKey::new([&**kind, &*server].into_iter().chain(names))
                .to_string()
                .into(),
        })
    }

    /// Whether `inventory` was fetched from a different address. Inventories from older releases
    /// don't record one, and are assumed to match.
    fn differs_from(&self, inventory: &State, root: &Path) -> bool {
        match (&inventory.address, self.to_stored(root)) {
            (Some(stored), own) => own.is_none_or(|own| own.digest != stored.digest),
            // The inventory says that there was no state, but a remote backend has been added
            // since.
            (None, own) => inventory.is_absent && own.is_some(),
        }
    }
}

/// Whether `text` is a `NAME=VALUE` parameter that holds a secret. Rotating a token in a URL's
/// query string doesn't move the state, so it mustn't change the address.
fn is_secret_parameter(text: &str) -> bool {
    let name = text.split_once('=').map(|(name, _)| name);
    name.is_some_and(|name| !name.contains('/') && is_secret_name(name))
}

impl StackInput {
    /// Returns the address to record in the inventory for one of this stack's Terraform workspaces.
    pub fn stored_address(&self, workspace: &str) -> Option<StoredAddress> {
        self.address_in(workspace)?.to_stored(&self.root)
    }
}

impl StackDefinition {
    /// Returns the address that the stack's cached state came from, if the backend has since been
    /// pointed somewhere else.
    pub fn former_address(&self) -> Option<&str> {
        let state = &self.foreign_state.as_ref()?.file;
        if state.is_absent {
            return None;
        }
        Some(&state.address.as_ref()?.text)
    }

    /// Moves the stack's inventory to `foreign_state` if it came from a different address than
    /// `backend`'s, or restores it if the addresses match again.
    ///
    /// An unknown address is never treated as different. Nor is a missing `backend` block, which
    /// may be in a generated file that we don't have.
    pub(crate) fn with_backend(
        mut self: Arc<Self>,
        backend: Option<&BackendConfig>,
        root: &Path,
    ) -> Arc<Self> {
        let inventory = self.foreign_state.as_ref().or(self.absent_state.as_ref());
        let inventory = inventory.or(self.local_state()).map(|state| &state.file);
        let Some(inventory) = inventory.filter(|it| it.address.is_some() || it.is_absent) else {
            return self;
        };
        let address =
            backend.and_then(|it| StateAddress::new(it, &self.workspace, &self.directory));
        let is_foreign = address.is_some_and(|it| it.differs_from(inventory, root));
        if is_foreign != self.foreign_state.is_some() {
            let is_absent = inventory.is_absent;
            let stack = Arc::make_mut(&mut self);
            let own = match &mut stack.plan {
                _ if is_absent => &mut stack.absent_state,
                Some(plan) => &mut plan.stored,
                None => &mut stack.state,
            };
            std::mem::swap(own, &mut stack.foreign_state);
        }
        self
    }
}
