//! Describes a dependency on an object whose stack has been deleted. For example, a change deletes
//! the `events` directory while `billing` still looks up its topic. Deleting the directory doesn't
//! destroy the topic, but no stack manages it anymore.

use gantrycd_claims::ObjectKey;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::Uncertainty;

/// A block in stack `user` that depends on an object which no stack manages anymore.
#[derive(Clone)]
pub struct OrphanedUse {
    pub user: StackId,
    pub address: String,
    pub location: Location,
    /// The deleted stack that managed the object.
    pub owner: StackId,
    pub object: ObjectKey,
    /// Whether the block looks up this specific object, so that its plan fails if the object is
    /// gone.
    pub is_read: bool,
    /// Why the block may not actually depend on the object.
    pub uncertainty: Option<Uncertainty>,
}
