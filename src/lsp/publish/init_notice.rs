//! Recommends running `gantrycd-ls init` when it would complete a stack's backend configuration.
//!
//! If a backend is configured through `-backend-config` options that aren't listed in
//! `gantrycd.hcl`, we can't locate the stack's state. `init` can add those settings, so the editor
//! shows a notification that points to it.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_views::setup::Proposal;
use tower_lsp::ls_types::MessageType;

use crate::analysis::view::AnalysisView;
use crate::runtime::tasks;
use crate::session::Session;
use crate::session::notice::show_notice;

/// Checks each workspace once, after it has loaded, for settings that `init` could add.
#[derive(Default)]
pub(crate) struct InitNotice {
    searched_roots: HashSet<Arc<Path>>,
}

impl InitNotice {
    pub(crate) fn show_if_helpful(&mut self, session: &Session, view: &AnalysisView) {
        for snapshot in view.snapshots() {
            if !self.searched_roots.insert(snapshot.root.clone()) {
                continue;
            }
            let snapshot = snapshot.clone();
            let client = session.client.clone();
            tasks::spawn(async move {
                let search = tasks::in_thread(move || Proposal::if_helpful(&snapshot));
                if let Ok(Some(proposal)) = search.await {
                    show_notice(&client, MessageType::INFO, &proposal.recommendation()).await;
                }
            });
        }
    }
}
