//! Progress bars on standard error, if it is a terminal.

use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use gantrycd_inputs::project::Progress;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// The bar appears after this time.
const SHOW_AFTER: Duration = Duration::from_secs(1);

const REDRAW_INTERVAL: Duration = Duration::from_millis(100);

/// Does the work and shows how many files it has read.
pub(super) fn with_progress_bar<T>(work: impl FnOnce(Arc<Progress>) -> T) -> T {
    let progress = Arc::<Progress>::default();
    let bar = new_bar("Reading [{bar:40}] {pos} of {len} files");
    if bar.is_hidden() {
        return work(progress);
    }
    thread::scope(|scope| {
        let counted = progress.clone();
        // dropped at the end of the work, even after a panic
        let (working, done) = channel::<()>();
        // If the system refuses the thread, the work only lacks its bar.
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

/// A bar that is invisible unless standard error is a terminal.
pub(super) fn new_bar(template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
    match ProgressStyle::with_template(template) {
        Ok(style) => bar.with_style(style.progress_chars("=> ")),
        Err(_) => bar,
    }
}
