//! Implements `gantrycd/settle`, a test-only request that waits until the server is idle. It can
//! also advance the frozen test clock, and hold back chosen steps to force an order of events.
//!
//! ```json
//! {"id": 7, "method": "gantrycd/settle", "params": {"milliseconds": 30000, "held": ["Git"]}}
//! ```
//!
//! Writing a message is counted as work, so the response arrives after all diagnostics,
//! notifications and log lines. It contains the same counters as `check --stats`.

use std::sync::LazyLock;
use std::time::Duration;

use gantrycd_base::work::Work;
use serde::Deserialize;
use tokio::sync::watch;
use tower_lsp::jsonrpc::{Id, Response};

use super::IS_TEST;
use super::clock::{self, TEST_CLOCK};
use super::tasks::UNFINISHED;

static HELD: LazyLock<watch::Sender<Vec<Hold>>> = LazyLock::new(watch::Sender::default);

/// A step that a test can hold back in order to control the order of events.
#[derive(Clone, Copy, PartialEq, Deserialize)]
pub(crate) enum Hold {
    /// Loading state and planning stacks in the first analysis, and replanning after an edit to a
    /// widely shared module.
    Plans,
    /// The background job that compares stacks with each other.
    Job,
    /// The delivery of a base revision that was read from Git.
    Git,
    /// Makes each [`clock::pause`] wait for the clock to advance, instead of being skipped.
    Pauses,
    /// Makes the request ignore pending network work, for tests with a mock that doesn't respond.
    Network,
}

impl Hold {
    pub(crate) async fn wait_for_release(self) {
        let mut changes = HELD.subscribe();
        _ = changes.wait_for(|held| !held.contains(&self)).await;
    }
}

#[derive(Deserialize)]
pub(crate) struct SettleRequest {
    id: Id,
    params: SettleParams,
}

#[derive(Default, Deserialize)]
pub(crate) struct SettleParams {
    /// How far to advance the clock.
    milliseconds: u64,
    /// The steps to hold back. They stay held until a later request omits them.
    held: Vec<Hold>,
}

impl SettleRequest {
    /// Parses a `gantrycd/settle` message. Returns `None` for other messages, and outside of tests.
    pub(crate) fn parse(message: &serde_json::Value) -> Option<Self> {
        if *IS_TEST && message["method"] == "gantrycd/settle" {
            Self::deserialize(message).ok()
        } else {
            None
        }
    }

    pub(crate) fn start(self, respond: impl FnOnce(Response) + Send + 'static) {
        HELD.send_replace(self.params.held.clone());
        // Use Tokio directly, because a task counted as unfinished work would wait for itself.
        tokio::spawn(async move {
            settle(self.params).await;
            let counts = Work::ALL.iter().map(|work| (work.name(), work.count()));
            respond(Response::from_ok(self.id, counts.collect()));
        });
    }
}

/// Waits until the server is idle, advancing the test clock by the requested time. Timers fire one
/// at a time, each after the work triggered by the previous one has finished.
pub(crate) async fn settle(params: SettleParams) {
    let target = clock::now() + Duration::from_millis(params.milliseconds);
    let ignores_network = params.held.contains(&Hold::Network);
    let ends_pauses = !params.held.contains(&Hold::Pauses);
    let mut unfinished = UNFINISHED.subscribe();
    loop {
        _ = unfinished
            .wait_for(|work| work.own == 0 && (work.network == 0 || ignores_network))
            .await;
        let mut clock = TEST_CLOCK.lock();
        if ends_pauses && clock.end_next_pause() {
            continue;
        }
        if !clock.advance_toward(target) {
            return;
        }
    }
}
