//! Why one stack must be applied after another.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use gantrycd_plan::{NewRead, OverlapUse};
use serde::{Deserialize, Serialize};

use crate::model::keys::ObjectKey;

/// The reason why the cause of a conflict must wait.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum WaitReason {
    /// It deletes a parent, writes a list or fills a slot that the victims are about to leave. Or
    /// it reads a slot that they are about to fill, or goes into a parent that they are about to
    /// create.
    Overlap(OverlapUse),
    /// It creates an object that the victim is about to destroy.
    SameObject(ObjectKey),
    /// It forgets objects that the victim is about to import.
    Import {
        count: usize,
        /// Whether the state of the victim shows that it has not imported them yet.
        is_pending: bool,
    },
    /// It reads an output that the victim declares, but has not applied.
    NewOutput(Arc<StateAddress>, ArcStr),
    /// It asks for an object that the victim is about to create.
    NewObject(NewRead),
    /// It searches for tags that the victim is about to give to its object.
    NewTags,
    /// It switches an argument to the id of an object that the victim is about to create.
    NewId,
}
