//! Which new resource is an old object, at another address or in another stack?

mod likeness;
mod moved_object;
mod moved_objects;
mod new_addresses;
mod pasted_block;
mod signs;

pub(crate) use moved_object::{Arrival, Loss, Mismatch, MoveEvidence, MovedObject, PlacementMatch};
pub(crate) use moved_objects::{moved_objects, new_resources, resources_lacking_import};
pub(crate) use new_addresses::{Move, NewAddress, NewAddresses, new_addresses};
pub(crate) use pasted_block::{BlockLabels, BlockLikeness, PastedBlock};
pub(crate) use signs::MoveSign;
pub(super) use signs::MoveSigns;
