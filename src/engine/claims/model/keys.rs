//! The keys that identify resource instances, cloud objects and states across stacks.
//!
//! The *object* of a [row](gantrycd_identity::StateRow) such as `aws_s3_bucket.logs` is the actual
//! bucket in the cloud, which rows in other stacks can manage or read too.

use arcstr::ArcStr;
use gantrycd_identity::overlap::OverlapKey;
use gantrycd_identity::{Address, Identity, Realm};
use gantrycd_inputs::project::{RowId, StackId, StateAddress};
use serde::{Deserialize, Serialize};

/// Identifies a resource instance within a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RowRef {
    pub stack: StackId,

    pub row: RowId,
}

/// Identifies either a resource instance or a whole stack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RowOrStack {
    pub stack: StackId,
    pub(crate) row: Option<RowId>,
}

impl RowOrStack {
    /// Returns the resource instance, or `None` for a whole stack.
    pub fn row(self) -> Option<RowRef> {
        let stack = self.stack;
        self.row.map(|row| RowRef { stack, row })
    }
}

impl From<RowRef> for RowOrStack {
    fn from(RowRef { stack, row }: RowRef) -> Self {
        let row = Some(row);
        Self { stack, row }
    }
}

impl From<StackId> for RowOrStack {
    fn from(stack: StackId) -> Self {
        Self { stack, row: None }
    }
}

/// Identifies a cloud object. All resources that manage the object have the same key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ObjectKey {
    pub id: ArcStr,
    pub realm: Option<Realm>,
    pub resource_type: ArcStr,
}

impl ObjectKey {
    /// Builds the key of the object that the resource at `address` manages.
    pub fn new(address: &Address, claim: &Identity) -> Self {
        Self {
            id: claim.id.clone(),
            realm: claim.realm.clone(),
            resource_type: address.resource_type.clone(),
        }
    }
}

/// Something that several stacks can use, and so conflict over. Cross-stack findings are computed
/// and invalidated per key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum SharedKey {
    Object(ObjectKey),
    /// A slot (such as a unique name), list (such as a table's routes) or parent (such as a DNS
    /// zone).
    Overlap(OverlapKey),
    State(StateAddress),
    /// The IDs that cease to exist with a resource instance's next apply. If the instance removes
    /// an object with an identity, `Object` is used instead.
    LostIds(RowRef),
}
