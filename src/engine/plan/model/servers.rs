//! The servers that have the objects of a stack.

use serde::{Deserialize, Serialize};

use crate::identity::Server;
use crate::inputs::project::RowId;

/// The server of each row. By default, all are unknown.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub(crate) struct RowServers {
    pub(in crate::engine::plan) usual: Server,
    /// Sorted by row.
    pub(in crate::engine::plan) exceptions: Box<[(RowId, Server)]>,
}

impl RowServers {
    pub(crate) fn get(&self, row: RowId) -> &Server {
        let position = self.exceptions.binary_search_by_key(&row, |it| it.0);
        position.map_or(&self.usual, |it| &self.exceptions[it].1)
    }
}
