//! Progress bars for slow CLI operations, such as reading a large workspace or fetching state. They
//! are drawn on standard error, and only if it is a terminal.

use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use gantrycd_inputs::project::Progress;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// The delay before the bar appears, so that quick runs don't show one.
const SHOW_AFTER: Duration = Duration::from_secs(1);

const REDRAW_INTERVAL: Duration = Duration::from_millis(100);

/// Runs `work`, while a background thread shows how many files it has read.
pub(super) fn with_progress_bar<T>(work: impl FnOnce(Arc<Progress>) -> T) -> T {
    let progress = Arc::<Progress>::default();
    let bar = new_bar("Reading [{bar:40}] {pos} of {len} files");
    if bar.is_hidden() {
        return work(progress);
    }
    thread::scope(|scope| {
        let counted = progress.clone();
        // Dropping `working` stops the thread, even if `work` panics.
        let (working, done) = channel::<()>();
        // If the thread can't be spawned, carry on without a progress bar.
        _ = thread::Builder::new().spawn_scoped(scope, move || {
            let mut wait = SHOW_AFTER;
            while done.recv_timeout(wait) == Err(RecvTimeoutError::Timeout) {
                let (read, found) = counted.counts();
                bar.update(|state| {
                    state.set_len(found as u64);
                    state.set_pos(read as u64);
                });
                wait = REDRAW_INTERVAL;
            }
            bar.finish_and_clear();
        });
        let result = work(progress);
        drop(working);
        result
    })
}

/// Creates a progress bar that is hidden unless standard error is a terminal.
pub(super) fn new_bar(template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
    match ProgressStyle::with_template(template) {
        Ok(style) => bar.with_style(style.progress_chars("=> ")),
        Err(_) => bar,
    }
}
