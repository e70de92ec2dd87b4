//! Which new resource is an old object, at another address or in another stack?

mod deployment;
mod likeness;
mod moved_object;
mod moved_objects;
mod new_addresses;
mod pasted_block;
mod signs;

pub use deployment::{Deployment, select_declared};
pub use moved_object::{Arrival, Loss, Mismatch, MoveEvidence, MovedObject, PlacementMatch};
pub use moved_objects::{MergedObject, merged_objects, moved_objects};
pub use new_addresses::{Move, NewAddress, NewAddresses, new_addresses};
pub use pasted_block::{BlockLabels, BlockLikeness, PastedBlock};
pub use signs::MoveSign;
pub(super) use signs::MoveSigns;
