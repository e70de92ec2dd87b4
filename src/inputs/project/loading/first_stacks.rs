//! Loads the stacks of open files before all others, so that an editor gets their findings at once.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::project::Workspace;

impl Workspace {
    /// Reads the configuration and lists the states.
    pub fn read_configuration(&mut self) {
        self.reload_config_files();
        self.evaluate_units();
        self.list_states();
    }

    /// Loads the states of the stacks in these directories first.
    pub fn load_first(&mut self, directories: BTreeSet<PathBuf>) {
        self.priority_directories = directories;
        let unread = std::mem::take(&mut self.unread_states);
        // These files may belong to any stack.
        let link_targets = self.listing.state_links.targets();
        let is_first = |path: &Path| {
            self.listing.inventories.contains(path)
                || link_targets.contains(path)
                || self.external_files.files.contains_key(path)
                || self.local_backend_files.contains(path)
                || path
                    .ancestors()
                    .any(|it| self.priority_directories.contains(it))
        };
        let (first, rest) = unread.into_iter().partition(|(path, _)| is_first(path));
        self.unread_states = rest;
        self.load_states(first);
    }
}
