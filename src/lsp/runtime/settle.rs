//! The request with which a test waits until the server is done.
//!
//! ```json
//! {"id": 7, "method": "gantrycd/settle", "params": {"milliseconds": 30000, "held": ["Git"]}}
//! ```
//!
//! Writing a message counts as work, so the answer follows all diagnostics, notices and log lines.
//! It has the counts of `check --stats`.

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

/// A step that a test can hold back, to choose the order of events.
#[derive(Clone, Copy, PartialEq, Deserialize)]
pub(crate) enum Hold {
    /// The states and the plans of the first analysis, and the plans of a widely shared module.
    Plans,
    /// The background job.
    Job,
    /// The answer of git about a base.
    Git,
    /// Each [`clock::pause`] takes its time.
    Pauses,
    /// A mock of the test does not answer, so the request must not wait for it.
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
    /// The time to add to the clock.
    milliseconds: u64,
    /// These stay held until a later request omits them.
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
        // A counted task would wait for itself.
        tokio::spawn(async move {
            settle(self.params).await;
            let counts = Work::ALL.iter().map(|work| (work.name(), work.count()));
            respond(Response::from_ok(self.id, counts.collect()));
        });
    }
}

/// Ends one timer after the other, each when the work of the previous one is done.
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
