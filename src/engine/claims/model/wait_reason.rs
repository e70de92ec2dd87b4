//! The reasons why one stack must be applied after another, such as reading an output that hasn't
//! been applied yet.
//!
//! An ordering constraint is represented as a `Conflict` in which the waiting stack is the *cause*,
//! and the stacks to apply first are listed as its *consumers*.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use gantrycd_plan::{NewRead, OverlapUse};
use serde::{Deserialize, Serialize};

use crate::model::keys::ObjectKey;

/// Why a stack must wait for another stack's apply.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum WaitReason {
    /// The waiting stack deletes a parent (such as a DNS zone), writes a list (such as a table's
    /// routes) or fills a slot (such as a unique name) that the other stack has yet to leave.
    /// Alternatively, it reads a slot or adds to a parent that the other stack has yet to create.
    Overlap(OverlapUse),
    /// The waiting stack creates an object that the other stack has yet to remove.
    SameObject(ObjectKey),
    /// The waiting stack removes objects from its state that the other stack is about to import.
    Import {
        count: usize,
        /// Whether the importing stack's state is known, and so proves that the import hasn't
        /// happened yet.
        is_pending: bool,
    },
    /// The waiting stack reads an output that the other stack declares but hasn't applied.
    NewOutput(Arc<StateAddress>, ArcStr),
    /// The waiting stack looks up an object that the other stack has yet to create.
    NewObject(NewRead),
    /// The waiting stack looks up tags that the other stack has yet to add to its object.
    NewTags,
    /// The waiting stack changes an argument to the ID of an object that the other stack has yet to
    /// create.
    NewId,
}
