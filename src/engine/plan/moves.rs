//! Detects when a new resource is really an existing object that has moved to another address or
//! another stack.
//!
//! ```hcl
//! # app: the user deletes this block.
//! resource "aws_dynamodb_table" "main" { name = "orders" }
//!
//! # data: the user adds this block.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! Terraform would destroy the table along with its data and create an empty one. To keep it, the
//! user needs a `removed` and an `import` block, or a `moved` block if it stays in the same stack.
//! `moved_objects` finds moves between stacks, and `new_addresses` finds renames within one.

mod changed_keys;
mod deployment;
mod fingerprints;
mod moved_object;
mod moved_objects;
mod new_addresses;
mod pasted_block;
mod similarity;

pub use changed_keys::ChangedKeys;
pub use deployment::{Deployment, select_declared};
pub use fingerprints::MoveFingerprint;
pub(super) use fingerprints::MoveFingerprints;
pub use moved_object::{
    DestinationAction, Loss, Mismatch, MoveEvidence, MovedObject, PlacementMatch,
};
pub use moved_objects::{AbsorbedObject, absorbed_objects, moved_objects};
pub use new_addresses::{Move, NewAddress, NewAddresses, new_addresses};
pub use pasted_block::{BlockLabels, BlockSimilarity, PastedBlock};
