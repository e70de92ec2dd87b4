//! Loads cached state lazily, for the `refresh` command.
//!
//! An inventory (a cached state file in `.gantrycd/state`) starts with a header that describes the
//! state, followed by its [rows](gantrycd_identity::StateRow). `refresh` rarely needs more than the
//! header, so parsing the rows is deferred until they are used.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use gantrycd_base::files::{self, FileStamp};
use rayon::prelude::*;

use crate::project::{INVENTORY_DIRECTORY, LoadedState, StateFile, Workspace};
use crate::state::InventoryHeader;

use super::load::{load_state, read_state};

impl Workspace {
    /// Like `load_all`, but only parses the header of each inventory, and its rows on first use.
    /// The shapes of its outputs remain unknown. Other state files, and inventories without a valid
    /// header, are loaded in full.
    pub fn load_inventory_headers(&mut self) {
        let directory = self.root.join(INVENTORY_DIRECTORY);
        let paths = self.unread_states.par_iter().map(|(path, _)| path);
        let inventories = paths.filter(|path| path.starts_with(&directory));
        self.states.par_extend(
            inventories.filter_map(|path| Some((path.clone(), read_header(path.clone())?))),
        );
        self.unread_states
            .retain(|(path, _)| !self.states.contains_key(path));
        self.load_all();
    }
}

fn read_header(path: Arc<Path>) -> Option<StateFile> {
    let stamp = FileStamp::from_path(&path);
    let header = InventoryHeader::read(&files::read_stamped(&path, stamp).ok()?)?;
    // Read the rows at most once, because `refresh` may replace the file between two reads.
    let state = LazyLock::new(move || read_state(&path).ok());
    let load_rows = move || Some(state.as_ref()?.rows.unpack_all().to_vec());
    let loaded = load_state(Ok(header.into_state(load_rows)), LoadedState::default());
    Some(StateFile { stamp, loaded })
}
