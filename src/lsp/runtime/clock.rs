//! The clock behind the language server's timers.
//!
//! Normally this is Tokio's clock. In test mode it is frozen until the test advances it, so that
//! timing is deterministic. There are two kinds of timer: a [`sleep`] only ends when the test
//! advances the clock far enough, whereas a [`pause`] is a debounce delay that a test skips by
//! default.

use std::sync::LazyLock;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::IS_TEST;

pub(super) static TEST_CLOCK: LazyLock<Mutex<TestClock>> = LazyLock::new(|| {
    Mutex::new(TestClock {
        now: Instant::now(),
        timers: Vec::new(),
    })
});

pub(crate) fn now() -> Instant {
    if *IS_TEST {
        TEST_CLOCK.lock().now
    } else {
        Instant::now()
    }
}

pub(crate) fn time_since(earlier: Instant) -> Duration {
    now() - earlier
}

pub(crate) async fn sleep(time: Duration) {
    sleep_until(now() + time).await;
}

pub(crate) async fn sleep_until(deadline: Instant) {
    wait(deadline, TimerKind::Sleep).await;
}

/// Delays work that is already due, so that further events can be batched with it. The server isn't
/// idle until that work is done, so a test ends the pause without advancing the clock.
pub(crate) async fn pause(time: Duration) {
    wait(now() + time, TimerKind::Pause).await;
}

/// Returns the result of `future`, or `None` if `timer` finishes first.
pub(crate) async fn before<T>(
    timer: impl Future<Output = ()>,
    future: impl Future<Output = T>,
) -> Option<T> {
    tokio::select! {
        biased;
        result = future => Some(result),
        () = timer => None,
    }
}

async fn wait(deadline: Instant, kind: TimerKind) {
    if !*IS_TEST {
        tokio::time::sleep_until(deadline).await;
    } else if deadline > now() {
        let (end, ended) = oneshot::channel();
        let timer = Timer {
            deadline,
            kind,
            end,
        };
        TEST_CLOCK.lock().timers.push(timer);
        _ = ended.await;
    }
}

#[derive(PartialEq)]
enum TimerKind {
    Sleep,
    Pause,
}

struct Timer {
    deadline: Instant,
    kind: TimerKind,
    end: oneshot::Sender<()>,
}

pub(super) struct TestClock {
    now: Instant,
    timers: Vec<Timer>,
}

impl TestClock {
    /// Fires the pause with the earliest deadline, without advancing the clock. Returns whether
    /// there was one.
    pub(super) fn end_next_pause(&mut self) -> bool {
        self.end_next(|timer| timer.kind == TimerKind::Pause)
            .is_some()
    }

    /// Advances the clock to the next timer and fires it, or to `target` if no timer is due by
    /// then. Returns whether a timer fired.
    pub(super) fn advance_toward(&mut self, target: Instant) -> bool {
        let reached = self.end_next(|timer| timer.deadline <= target);
        self.now = self.now.max(reached.unwrap_or(target));
        reached.is_some()
    }

    /// Fires the earliest timer that matches `is_selected`, and returns its deadline.
    fn end_next(&mut self, is_selected: impl Fn(&Timer) -> bool) -> Option<Instant> {
        self.timers.retain(|timer| !timer.end.is_closed());
        self.timers.sort_by_key(|timer| timer.deadline);
        let position = self.timers.iter().position(is_selected)?;
        let timer = self.timers.remove(position);
        _ = timer.end.send(());
        Some(timer.deadline)
    }
}
