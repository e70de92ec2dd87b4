//! Compares the address in an inventory with the stack's backend. A state from another address
//! proves nothing about the stack.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::path_text;
use gantrycd_base::text::secrets::is_secret_name;

use crate::config::BackendConfig;
use crate::project::{StackDefinition, StackInput, StateAddress};
use crate::published::IndexKey;
use crate::state::{State, StoredAddress};

impl StateAddress {
    /// The address as an inventory stores it. This form is the same in each checkout. `None` for a
    /// local state.
    ///
    /// A release that changes the digest of an address outdates all its inventories.
    pub fn to_stored(&self, root: &Path) -> Option<StoredAddress> {
        let Self::Remote(values) = self else {
            return None;
        };
        let [kind, server, names @ ..] = &**values else {
            return None;
        };
        // The settings of a cluster can be a file of the repository.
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

    /// Whether an inventory was made at another address. Older releases recorded none.
    fn differs_from(&self, inventory: &State, root: &Path) -> bool {
        match (&inventory.address, self.to_stored(root)) {
            (Some(stored), own) => own.is_none_or(|own| own.digest != stored.digest),
            // The backend was added to the stack later.
            (None, own) => inventory.is_absent && own.is_some(),
        }
    }
}

/// Whether a text is a parameter `NAME=VALUE` with a secret. A new token in the query of a URL
/// leaves the state where it is.
fn is_secret_parameter(text: &str) -> bool {
    let name = text.split_once('=').map(|(name, _)| name);
    name.is_some_and(|name| !name.contains('/') && is_secret_name(name))
}

impl StackInput {
    /// The address for the inventory of one of its Terraform workspaces.
    pub fn stored_address(&self, workspace: &str) -> Option<StoredAddress> {
        self.address_in(workspace)?.to_stored(&self.root)
    }
}

impl StackDefinition {
    /// The address of a stored state that no longer belongs to the stack.
    pub fn former_address(&self) -> Option<&str> {
        let state = &self.foreign_state.as_ref()?.file;
        if state.is_absent {
            return None;
        }
        Some(&state.address.as_ref()?.text)
    }

    /// Sets an inventory from another address aside, or takes it back after an edit of the backend.
    ///
    /// An unknown address never counts as another address. Without a `backend` block, a generated
    /// file may be missing.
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
