//! The servers that have the objects of a stack.
//!
//! That is the cloud itself, unless `endpoints` in a provider block sends a service such as S3 to
//! another server.

use gantrycd_identity::Server;
use gantrycd_inputs::project::RowId;
use serde::{Deserialize, Serialize};

/// The server of each row. By default, all are unknown.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct RowServers {
    pub(crate) usual: Server,
    /// Sorted by row.
    pub(crate) exceptions: Box<[(RowId, Server)]>,
}

impl RowServers {
    pub fn get(&self, row: RowId) -> &Server {
        let position = self.exceptions.binary_search_by_key(&row, |it| it.0);
        position.map_or(&self.usual, |it| &self.exceptions[it].1)
    }
}
