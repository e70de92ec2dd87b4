//! Reads the bases that the analysis requests, and notices a commit, a fetch or a pull.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_network::git::Base;

use crate::analysis::Analysis;
use crate::runtime::settle::Hold;
use crate::runtime::{clock, tasks};
use crate::session::BaseResult;
use crate::session::file_events::FileChanges;

/// How often the server looks whether git has moved a branch.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Runs until the process ends.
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
        // The user may have closed a gap without moving a branch.
        Some(base) if !base.may_have_moved() && base.change.gaps.is_empty() => {
            base.with_current_files().map(Some)
        }
        _ => Base::find(&root, revision.as_deref()),
    });
    let base = task.await.map_err(|panic| panic.to_string())?;
    Ok(base.map_err(|error| error.to_string())?.map(Arc::new))
}

/// Reports the whole repository as changed, because some clients report only the files that they write
/// themselves. Runs until the process ends.
pub(crate) async fn follow_branches(analysis: Arc<Analysis>) {
    loop {
        clock::sleep(POLL_INTERVAL).await;
        let bases = analysis.view().await.bases.clone();
        for (root, own) in bases.by_root {
            // A second report would discard the answer that git is working on.
            if own.request.is_none() && own.base().is_some_and(|it| it.may_have_moved()) {
                analysis
                    .session
                    .add_file_changes(FileChanges::from_paths([root]));
            }
        }
    }
}
