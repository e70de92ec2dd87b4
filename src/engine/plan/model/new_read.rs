//! A data source that asks for an object which it has not read before.

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use crate::identity::Address;
use crate::inputs::project::{ResourceId, RowId};

/// A new or edited data source that certainly asks for one object by its name or id.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct NewRead {
    pub address: Address,
    pub block: ResourceId,
    /// The row with the object that it has read before the edit.
    pub previous: Option<RowId>,
    pub name: ArcStr,
    /// The id of an object with this name, if that is predictable.
    pub id: Option<ArcStr>,
}
