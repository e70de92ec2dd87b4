//! Which new resource is an old object, at another address or in another stack?
//!
//! ```hcl
//! # app: the user deletes this block.
//! resource "aws_dynamodb_table" "main" { name = "orders" }
//!
//! # data: the user adds this block.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! Terraform destroys the table with its data, and creates an empty one. To keep it, the user needs
//! a `removed` and an `import` block, or a `moved` block within one stack.

mod deployment;
mod fingerprints;
mod moved_object;
mod moved_objects;
mod new_addresses;
mod pasted_block;
mod similarity;

pub use deployment::{Deployment, select_declared};
pub use fingerprints::MoveFingerprint;
pub(super) use fingerprints::MoveFingerprints;
pub use moved_object::{
    DestinationAction, Loss, Mismatch, MoveEvidence, MovedObject, PlacementMatch,
};
pub use moved_objects::{AbsorbedObject, absorbed_objects, moved_objects};
pub use new_addresses::{Move, NewAddress, NewAddresses, new_addresses};
pub use pasted_block::{BlockLabels, BlockSimilarity, PastedBlock};
