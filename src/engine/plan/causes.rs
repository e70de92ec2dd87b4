//! Which text causes the change of a resource, and which edit would undo it?

mod change_sources;
mod literals;
mod suspects;

pub(crate) use change_sources::Likelihood;
pub(crate) use change_sources::changes_object;
pub(crate) use change_sources::edited_arguments;
pub(crate) use change_sources::find_change_sources;
pub(crate) use literals::{LiteralEdit, literal_edits};
