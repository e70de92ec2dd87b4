//! Turns the changes of a session into one immutable view.

pub(crate) mod comparison;
pub(crate) mod decorations;
pub(crate) mod draft;
pub(crate) mod failure;
pub(crate) mod thread;
pub(crate) mod view;
pub(crate) mod workspace_view;
pub(crate) mod workspaces;
