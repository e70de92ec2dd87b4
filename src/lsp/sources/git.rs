//! Keeps each repository's base revision up to date. The base is the Git revision that the user's
//! files are compared with, to find out which findings their changes introduce.
//!
//! [`read_bases`] runs Git whenever the analysis requests a base, and [`follow_branches`] polls for
//! a commit, fetch or pull that may have moved it.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_inputs::git::Base;

use crate::analysis::Analysis;
use crate::runtime::settle::Hold;
use crate::runtime::{clock, tasks};
use crate::session::BaseResult;
use crate::session::file_events::FileChanges;

/// How often to check whether a Git reference has moved.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the base revisions that the analysis requests, oldest request first, and delivers them to
/// the session. Never returns.
pub(crate) async fn read_bases(analysis: Arc<Analysis>) {
    let mut last_id = None;
    loop {
        let view =
            analysis.wait_for(|view| view.bases.by_root.values().any(|it| it.request > last_id));
        let bases = view.await.bases.clone();
        let open = bases
            .by_root
            .into_iter()
            .filter(|(_, it)| it.request > last_id);
        if let Some((root, own)) = open.min_by_key(|(_, it)| it.request)
            && let Some(id) = own.request
        {
            let result = read(root, bases.revision, own.base().cloned()).await;
            Hold::Git.wait_for_release().await;
            analysis
                .session
                .record_change(|changes| _ = changes.bases.insert(id, result));
            last_id = Some(id);
        }
    }
}

async fn read(root: PathBuf, revision: Option<String>, previous: Option<Arc<Base>>) -> BaseResult {
    let task = tasks::in_thread(move || match previous {
        // Reuse the previous commits only if they were read completely, because the user may have
        // fixed a read failure without moving a branch.
        Some(base) if !base.may_have_moved() && base.change.gaps.is_empty() => {
            base.with_current_files().map(Some)
        }
        _ => Base::find(&root, revision.as_deref()),
    });
    let base = task.await.map_err(|panic| panic.to_string())?;
    Ok(base.map_err(|error| error.to_string())?.map(Arc::new))
}

/// Polls for moved Git references, and reports the whole repository as changed when one has moved.
/// This is needed because some clients only report the files that they write themselves. Never
/// returns.
pub(crate) async fn follow_branches(analysis: Arc<Analysis>) {
    loop {
        clock::sleep(POLL_INTERVAL).await;
        let bases = analysis.view().await.bases.clone();
        for (root, own) in bases.by_root {
            // Don't report again while a request is pending, because that would discard the result
            // that Git is working on.
            if own.request.is_none() && own.base().is_some_and(|it| it.may_have_moved()) {
                analysis
                    .session
                    .add_file_changes(FileChanges::from_paths([root]));
            }
        }
    }
}
