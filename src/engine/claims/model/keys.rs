//! The keys of rows, objects and states.
//!
//! A row is one resource instance of a stack, such as `aws_s3_bucket.logs["eu"]`. Its object is the
//! bucket in the cloud, which rows of other stacks can use too.

use arcstr::ArcStr;
use gantrycd_identity::overlap::OverlapKey;
use gantrycd_identity::{Address, Identity, Realm};
use gantrycd_inputs::project::{RowId, StackId, StateAddress};
use serde::{Deserialize, Serialize};

/// A row of a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RowRef {
    pub stack: StackId,

    pub row: RowId,
}

/// A row, or a whole stack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RowOrStack {
    pub stack: StackId,
    pub(crate) row: Option<RowId>,
}

impl RowOrStack {
    /// The row, or `None` for a whole stack.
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

/// Identifies a cloud object. All claims on it have the same key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ObjectKey {
    pub id: ArcStr,
    pub realm: Option<Realm>,
    pub resource_type: ArcStr,
}

impl ObjectKey {
    /// The object that the resource at an address claims.
    pub fn new(address: &Address, claim: &Identity) -> Self {
        Self {
            id: claim.id.clone(),
            realm: claim.realm.clone(),
            resource_type: address.resource_type.clone(),
        }
    }
}

/// An object or a state that several stacks can use.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum SharedKey {
    Object(ObjectKey),
    /// A slot, a list or a parent.
    Overlap(OverlapKey),
    State(StateAddress),
    /// The ids that a row loses, unless it removes an object with an identity.
    LostIds(RowRef),
}

impl SharedKey {
    pub fn object(&self) -> Option<&ObjectKey> {
        match self {
            SharedKey::Object(key) => Some(key),
            SharedKey::Overlap(_) | SharedKey::State(_) | SharedKey::LostIds(_) => None,
        }
    }
}
