//! Manages the language server's connection to the organization index, the shared PostgreSQL
//! database that describes the stacks in other repositories.
//!
//! The connection is opened on demand and closed when idle. Failed queries are retried with
//! exponential backoff, and the connection's state is reported for the editor's status bar.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use gantrycd_organization_index::client::{
    IndexAnswers, IndexConnection, IndexError, IndexQuery, IndexServer,
};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use tower_lsp::ls_types::MessageType;

use super::OrganizationIndex;
use crate::runtime::{clock, tasks};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// How long an unused connection stays open, so that 500 editors don't hold 500 database
/// connections.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

const FIRST_RETRY: Duration = Duration::from_secs(30);
const LONGEST_RETRY: Duration = Duration::from_mins(10);

/// The `index` field of the `gantrycd/status` notification. Times are Unix timestamps in seconds.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct IndexStatus {
    state: Box<str>,
    since: Option<u64>,
    answered_at: Option<u64>,
}

impl Default for IndexStatus {
    fn default() -> Self {
        Self {
            state: "off".into(),
            since: None,
            answered_at: None,
        }
    }
}

pub(super) struct IndexLink<'a> {
    index: &'a OrganizationIndex,
    server: IndexServer,
    /// The open connection, and when it was last used.
    connection: Option<(IndexConnection, Instant)>,
    /// The number of consecutive failures, and when to retry. `None` unless the last query failed.
    failures: Option<(u32, Instant)>,
}

impl<'a> IndexLink<'a> {
    pub(super) fn new(index: &'a OrganizationIndex, server: IndexServer) -> Self {
        index.set_status(IndexStatus {
            state: "waiting".into(),
            since: seconds(SystemTime::now()),
            answered_at: None,
        });
        Self {
            index,
            server,
            connection: None,
            failures: None,
        }
    }

    pub(super) fn server(&self) -> &IndexServer {
        &self.server
    }

    pub(super) fn is_failing(&self) -> bool {
        self.failures.is_some()
    }

    /// Returns when to retry, if the last query failed and that time is still in the future.
    pub(super) fn retry_at(&self) -> Option<Instant> {
        let (_, time) = self.failures?;
        (time > clock::now()).then_some(time)
    }

    pub(super) fn may_ask(&self) -> bool {
        self.retry_at().is_none()
    }

    /// Records the time of an answer in the status, unless the status already shows a later one.
    pub(super) fn remember_answer(&self, time: Option<SystemTime>) {
        let status = self.index.status();
        let answered_at = time.and_then(seconds);
        if answered_at > status.answered_at {
            self.index.set_status(IndexStatus {
                answered_at,
                ..status
            });
        }
    }

    /// Queries the index and updates the status, scheduling a retry on failure. Returns `None` if
    /// the query failed.
    pub(super) async fn ask(&mut self, query: &IndexQuery) -> Option<IndexAnswers> {
        let result = tasks::on_network(self.look_up(query)).await;
        let server = &self.server;
        match &result {
            Ok(_) => {
                self.failures = None;
                self.enter_state("answered", MessageType::INFO, "is responding");
                self.remember_answer(Some(SystemTime::now()));
            }
            Err(error) => {
                let count = self.failures.map_or(1, |(count, _)| count + 1);
                let message = format!("at {server} {error}, so any earlier results are still used");
                self.failures = Some((count, clock::now() + retry_delay(count)));
                self.enter_state(error.state(), MessageType::WARNING, &message);
            }
        }
        result.ok()
    }

    /// Sends a query, reusing the open connection if there is one. After an error the connection is
    /// dropped, because it may still be waiting for a response.
    async fn look_up(&mut self, query: &IndexQuery) -> Result<IndexAnswers, IndexError> {
        let connection = match self.connection.take() {
            Some((connection, _)) if !connection.is_closed() => connection,
            _ => IndexConnection::open(&self.server, ANSWER_TIMEOUT).await?,
        };
        let answers = connection.look_up(query).await?;
        self.connection = Some((connection, clock::now()));
        Ok(answers)
    }

    /// Updates the connection state shown in the status, and logs `message` if the state changed.
    fn enter_state(&self, state: &str, kind: MessageType, message: &str) {
        let status = self.index.status();
        if *status.state != *state {
            let message = format!("The organization index {message}.");
            self.index.analysis.session.log_to_client(kind, message);
            self.index.set_status(IndexStatus {
                state: state.into(),
                since: seconds(SystemTime::now()),
                ..status
            });
        }
    }

    /// Waits until the connection has been idle for `IDLE_TIMEOUT`, and then closes it. Never
    /// returns if there is no connection.
    pub(super) async fn close_when_idle(&mut self) {
        match &self.connection {
            Some((_, used_at)) => clock::sleep_until(*used_at + IDLE_TIMEOUT).await,
            None => std::future::pending().await,
        }
        if let Some((connection, _)) = self.connection.take() {
            tasks::on_network(connection.close()).await;
        }
    }
}

fn retry_delay(failures: u32) -> Duration {
    let factor = 2_u32.saturating_pow(failures - 1);
    FIRST_RETRY.saturating_mul(factor).min(LONGEST_RETRY)
}

fn seconds(time: SystemTime) -> Option<u64> {
    Some(time.duration_since(UNIX_EPOCH).ok()?.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_failure_doubles_the_delay_up_to_ten_minutes() {
        let delays = [1, 2, 3, 5, 6, 1000].map(|failures| retry_delay(failures).as_secs());
        assert_eq!(delays, [30, 60, 120, 480, 600, 600]);
    }
}
