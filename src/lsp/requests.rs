//! Handlers for LSP requests and editor commands, with one module per feature, and the [`Server`]
//! state that they share.
//!
//! Most handlers are thin adapters. They convert LSP positions to byte offsets, look up the answer
//! in the latest analysis of the stacks, and convert the result back to LSP types.

pub(crate) mod actions;
pub(crate) mod call_hierarchy;
pub(crate) mod capabilities;
pub(crate) mod code_lens;
pub(crate) mod commands;
pub(crate) mod completion;
pub(crate) mod explain;
pub(crate) mod graph;
pub(crate) mod hover;
pub(crate) mod navigation;
mod open_file;
pub(crate) mod pull_diagnostics;
pub(crate) mod rename;
pub(crate) mod state_hints;
pub(crate) mod symbols;
pub(crate) mod tree;
pub(crate) mod unsaved_edits;
pub(crate) mod web_links;
pub(crate) mod workspace_edit;

use std::sync::Arc;

use tower_lsp::Client;

use crate::analysis::Analysis;
use crate::session::Session;
use crate::sources::organization_index::OrganizationIndex;
use crate::sources::state_fetch::StateFetcher;
pub(crate) use open_file::OpenFile;
use unsaved_edits::UnsavedEdits;

/// The shared state available to request handlers.
pub(crate) struct Server {
    pub(crate) session: Arc<Session>,
    pub(crate) analysis: Arc<Analysis>,
    pub(crate) fetcher: Arc<StateFetcher>,
    pub(crate) index: Arc<OrganizationIndex>,
    unsaved_edits: UnsavedEdits,
}

impl Server {
    /// Creates the server state for a client. Must be called within a Tokio runtime.
    pub(crate) fn new(client: Client) -> Self {
        let session = Arc::new(Session::new(client));
        let analysis = Arc::new(Analysis::new(session.clone()));
        Self {
            fetcher: Arc::new(StateFetcher::new(&analysis)),
            index: Arc::new(OrganizationIndex::new(&analysis)),
            unsaved_edits: UnsavedEdits::default(),
            session,
            analysis,
        }
    }
}
