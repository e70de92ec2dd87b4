//! A dependency on an object whose stack has been deleted.

use gantrycd_claims::ObjectKey;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::Uncertainty;

/// A block that needs an object which no stack manages any more.
#[derive(Clone)]
pub struct OrphanedUse {
    pub user: StackId,
    pub address: String,
    pub location: Location,
    /// The deleted stack.
    pub owner: StackId,
    pub object: ObjectKey,
    /// Whether the block asks for this one object, so that its plan fails without it.
    pub is_read: bool,
    /// The reason why the block may not need the object.
    pub uncertainty: Option<Uncertainty>,
}
