//! One file for each request or command.

pub(crate) mod actions;
pub(crate) mod call_hierarchy;
pub(crate) mod code_lens;
pub(crate) mod commands;
pub(crate) mod explain;
pub(crate) mod graph;
pub(crate) mod navigation;
pub(crate) mod pull_diagnostics;
pub(crate) mod rename;
pub(crate) mod state_hints;
pub(crate) mod symbols;
pub(crate) mod tree;
pub(crate) mod web_links;
pub(crate) mod workspace_edit;
