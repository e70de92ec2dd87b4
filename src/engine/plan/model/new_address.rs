//! The addresses at which an apply recreates the objects that it destroys.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use crate::inputs::project::RowId;

/// A destroyed row without an entry is not created again.
pub(crate) type NewAddresses = BTreeMap<RowId, NewAddress>;

/// The new address of a resource whose old one is gone.
#[derive(Clone, Debug)]
pub(crate) enum NewAddress {
    /// The new resource has the recorded name, or a new module call declares the same resources.
    Evident(Move),
    /// The object has no name, and only this new resource fits it.
    Likely(Move),
    /// Several new resources fit the object, or the name of one is unknown.
    Unknown,
}

/// The addresses of a `moved` block in the root module: two resources, or two module calls.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Move {
    pub(crate) from: Arc<str>,
    pub(crate) to: Arc<str>,
}

impl Move {
    pub(crate) fn to_block(&self) -> String {
        format!("moved {{\n  from = {}\n  to   = {}\n}}", self.from, self.to)
    }

    pub(crate) fn new(from: &impl Display, to: &impl Display) -> Self {
        Self {
            from: from.to_string().into(),
            to: to.to_string().into(),
        }
    }
}
