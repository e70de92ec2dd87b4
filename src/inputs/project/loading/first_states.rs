//! Loads the states of a few stacks before all others, so that an editor gets their findings at once.

use std::path::Path;

use gantrycd_base::files::relative;

use crate::project::{INVENTORY_DIRECTORY, Workspace, local_state_path};

impl Workspace {
    /// Loads the states whose paths show that they belong to the stacks of a directory. The others
    /// wait for [`Self::load_all`].
    pub fn load_states_of(&mut self, directory: &Path) {
        if self.is_loaded() {
            return;
        }
        let named = match self.unit(directory) {
            Some(unit) => unit
                .backend
                .as_ref()
                .and_then(|it| local_state_path(directory, it)),
            None => self
                .read_module(directory)
                .backend()
                .and_then(|it| local_state_path(directory, &it.config)),
        };
        let main = named.unwrap_or_else(|| directory.join("terraform.tfstate"));
        let main = self.listing.state_links.resolve(&main);
        let workspaces = directory.join("terraform.tfstate.d");
        let (own, others) = std::mem::take(&mut self.unread_states)
            .into_iter()
            .partition(|(path, _)| {
                **path == *main
                    || path.parent() == Some(directory)
                    || path.starts_with(&workspaces)
                    || self.is_inventory_of(path, directory)
            });
        self.unread_states = others;
        self.load_states(own);
    }

    /// Whether a file is a stored state of a directory, as `live/app@prod.json` is for `live/app`.
    fn is_inventory_of(&self, path: &Path, directory: &Path) -> bool {
        let root = self.repositories().store_root_of(&self.root, path);
        let store = root.join(INVENTORY_DIRECTORY);
        if !path.starts_with(&store) {
            return false;
        }
        let name = relative(&store, &path.with_extension(""));
        // The store escapes a dot at the start, as in the name of the root's stack.
        let name = name.replace("%2E", ".");
        let of_directory = name.rsplit_once('@').map_or(&*name, |(start, _)| start);
        root.join(of_directory) == directory
    }
}
