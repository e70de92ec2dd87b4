//! Shows a progress indicator in the editor, such as "120 of 800 files", while a workspace's stacks
//! are loaded for the first time. This can take a while in a large repository.

use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

use tower_lsp::ls_types::ProgressToken;

use crate::analysis::Analysis;
use crate::runtime::clock;

/// How long a load must take before its progress is shown.
const SHOW_DELAY: Duration = Duration::from_millis(300);

const REPORT_INTERVAL: Duration = Duration::from_millis(200);

/// Reports the progress of each load for as long as the server runs. Returns early if the client
/// doesn't support progress or refuses to show it.
pub(crate) async fn report_progress(analysis: Arc<Analysis>) {
    static TOKENS: AtomicI32 = AtomicI32::new(0);
    let session = &analysis.session;
    let client = &session.client;
    let mut is_active = analysis.is_loading.subscribe();
    while session.capabilities().shows_progress && is_active.wait_for(|it| *it).await.is_ok() {
        clock::sleep(SHOW_DELAY).await;
        if !*is_active.borrow_and_update() {
            continue;
        }
        let token = TOKENS.fetch_add(1, Ordering::Relaxed);
        let token = ProgressToken::String(format!("gantrycd-reading-{token}"));
        if client
            .create_work_done_progress(token.clone())
            .await
            .is_err()
        {
            return;
        }
        let progress = client.progress(token, "gantrycd: reading stacks");
        let progress = progress.with_percentage(0).begin().await;
        while *is_active.borrow_and_update() {
            let (read, found) = analysis.progress.counts();
            let percent = (read * 100).checked_div(found).unwrap_or(0).min(100);
            let message = format!("{read} of {found} files");
            progress.report_with_message(message, percent as u32).await;
            clock::sleep(REPORT_INTERVAL).await;
        }
        progress.finish().await;
    }
}
