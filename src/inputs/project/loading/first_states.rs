//! Loads the state of one directory's stacks ahead of the rest.
//!
//! Reading every state file in a large workspace takes a while. The language server uses this at
//! startup so that it can show findings for an open file without waiting for all of them.

use std::path::Path;

use gantrycd_base::files::relative;

use crate::project::{INVENTORY_DIRECTORY, Workspace, local_state_path};

impl Workspace {
    /// Loads the state files that, judging by their paths, belong to the stacks in `directory`. The
    /// rest are left for [`Self::load_all`].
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

    /// Whether `path` is the cached state of a stack in `directory`. For example,
    /// `.gantrycd/state/live/app@prod.json` belongs to `live/app`.
    fn is_inventory_of(&self, path: &Path, directory: &Path) -> bool {
        let root = self.repositories().store_root_of(&self.root, path);
        let store = root.join(INVENTORY_DIRECTORY);
        if !path.starts_with(&store) {
            return false;
        }
        let name = relative(&store, &path.with_extension(""));
        // A leading dot is escaped in these file names, as for the root stack, whose name is `.`.
        let name = name.replace("%2E", ".");
        let of_directory = name.rsplit_once('@').map_or(&*name, |(start, _)| start);
        root.join(of_directory) == directory
    }
}
