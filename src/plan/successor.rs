//! New objects that a reader may find in place of a removed one.

use std::sync::Arc;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use crate::identity::Address;
use crate::identity::naming::id_has_name;

/// A new or renamed object that may take the place of one that the same apply removes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Successor {
    pub(crate) resource_type: ArcStr,
    /// `None` if the instances of its block are unknown.
    pub(crate) address: Option<Address>,
    pub(crate) name: SuccessorName,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum SuccessorName {
    Known(Arc<str>),
    /// It is unknown, but certainly new. For example, the provider generates it.
    New,
    Unknown,
}

impl SuccessorName {
    /// Whether a reader that asks for this name or id may find the successor.
    pub(crate) fn may_match(&self, wanted: &str) -> bool {
        match self {
            SuccessorName::Known(name) => id_has_name(wanted, name),
            SuccessorName::New => false,
            SuccessorName::Unknown => true,
        }
    }
}
