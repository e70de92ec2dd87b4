//! Records which server hosts each object in a stack, since objects on different servers can have
//! the same ID.
//!
//! The server is normally the cloud itself, but `endpoints` in a provider block can redirect a
//! service such as S3 elsewhere.

use gantrycd_identity::Server;
use gantrycd_inputs::project::RowId;
use serde::{Deserialize, Serialize};

/// The server of each resource instance. In the default value, all servers are unknown.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct RowServers {
    pub(crate) usual: Server,
    /// The resource instances that don't use the `usual` server, sorted by `RowId`.
    pub(crate) exceptions: Box<[(RowId, Server)]>,
}

impl RowServers {
    pub fn get(&self, row: RowId) -> &Server {
        let position = self.exceptions.binary_search_by_key(&row, |it| it.0);
        position.map_or(&self.usual, |it| &self.exceptions[it].1)
    }
}
