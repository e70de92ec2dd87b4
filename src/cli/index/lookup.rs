//! Queries the organization index (the database to which repositories publish their resources) on
//! behalf of `check`, `explain` and `graph`, so that they can see stacks in other repositories.
//!
//! `IndexLookup::start` connects in the background while the workspace loads, and `add_to` then
//! queries the index and updates the snapshot. Cached results are never used. If the index can't be
//! queried, the command continues with a warning unless the index is required.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::future::try_join_all;
use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackInput;
use gantrycd_organization_index::client::{
    IndexAnswers, IndexConnection, IndexError, IndexQuery, IndexServer,
};
use gantrycd_organization_index::elsewhere::{IndexFacts, IndexQuestion, IndexedCheckout};
use serde::Serialize;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

use crate::{LoadedWorkspace, print_message};

use super::requirements::{OutdatedState, find_outdated_states, has_any_state};
use super::{find_server, new_runtime, require_server};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_CONNECTIONS: usize = 4;

/// The outcome of querying the index, as reported in JSON output.
#[derive(Clone, Copy, Serialize)]
pub(crate) struct IndexSummary {
    state: &'static str,
    /// When the index responded, in seconds since the Unix epoch. `None` if the index is off or the
    /// query failed.
    answered_at: Option<u64>,
}

impl IndexSummary {
    pub(crate) const OFF: Self = Self {
        state: "off",
        answered_at: None,
    };

    pub(crate) fn has_failed(self) -> bool {
        self.state != Self::OFF.state && self.answered_at.is_none()
    }
}

/// A command's session with the index. The first connection opens in the background while the
/// command reads its files.
pub(crate) struct IndexLookup {
    server: IndexServer,
    is_required: bool,
    runtime: Runtime,
    opening: Option<JoinHandle<Result<IndexConnection, IndexError>>>,
    connections: Vec<IndexConnection>,
}

impl IndexLookup {
    /// Starts connecting to the index in the background. Returns `None` if no index is configured.
    ///
    /// With `is_required`, a missing configuration or a failed query is an error instead.
    pub(crate) fn start(is_required: bool) -> Result<Option<Self>, String> {
        let server = if is_required {
            Some(require_server()?)
        } else {
            find_server()?
        };
        let Some(server) = server else {
            return Ok(None);
        };
        let runtime = new_runtime()?;
        let address = server.clone();
        let open = async move { IndexConnection::open(&address, ANSWER_TIMEOUT).await };
        Ok(Some(Self {
            opening: Some(runtime.spawn(open)),
            server,
            is_required,
            runtime,
            connections: Vec::new(),
        }))
    }

    /// Adds what the index knows about the selected stacks to the snapshot, and warns about local
    /// state that is older than the published version.
    pub(crate) fn add_to(
        mut self,
        loaded: &mut LoadedWorkspace,
        is_selected: impl Fn(&StackInput) -> bool,
    ) -> Result<(), String> {
        let checkout = IndexedCheckout::find(&loaded.snapshot.root);
        let result = self.complete_snapshot(loaded, &checkout, is_selected);
        let result = result.and_then(|()| self.find_outdated_states(&loaded.snapshot, &checkout));
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        loaded.index = IndexSummary {
            state: result
                .as_ref()
                .map_or_else(IndexError::state, |_| "answered"),
            answered_at: now.ok().filter(|_| result.is_ok()).map(|it| it.as_secs()),
        };
        loaded.outdated_states = self.finish(result)?.unwrap_or_default();
        for state in &loaded.outdated_states {
            print_message(format!(
                "warning: {state}, so findings may be missing. {}",
                state.advice()
            ));
        }
        Ok(())
    }

    /// Runs a single query and closes the connections. Returns `None` if the query fails and the
    /// index is optional.
    pub(super) fn ask_once(mut self, query: IndexQuery) -> Result<Option<IndexAnswers>, String> {
        let result = self.ask(query);
        self.finish(result)
    }

    fn complete_snapshot(
        &mut self,
        loaded: &mut LoadedWorkspace,
        checkout: &IndexedCheckout,
        is_selected: impl Fn(&StackInput) -> bool,
    ) -> Result<(), IndexError> {
        let stacks = loaded
            .snapshot
            .stacks
            .iter_lazy()
            .filter(|it| is_selected(it));
        let mut selected: BTreeSet<_> = stacks.map(|stack| stack.id).collect();
        let mut own = selected.iter().map(|id| loaded.snapshot.stacks.lazy(*id));
        if checkout.repository(&loaded.snapshot).is_none() && own.any(|it| it.state.is_none()) {
            print_message(
                "note: there is no Git remote `origin`, so stacks without state can only be \
                 matched to their published resources by backend. Set `index.repository` in \
                 gantrycd.hcl",
            );
        }
        let mut answers = self.ask(IndexQuery::default())?;
        let mut applied = IndexFacts::default();
        // A stack without state may receive its own published resources from the index. Those add
        // more keys to look up, so repeat until they stop changing.
        loop {
            let question =
                IndexQuestion::new(&loaded.snapshot, std::slice::from_ref(checkout), &selected);
            let mut query = question.open_query(&answers, UNIX_EPOCH);
            while !query.is_empty() {
                answers.merge(self.ask(query)?);
                query = question.open_query(&answers, UNIX_EPOCH);
            }
            let facts = question.facts(&answers, None);
            facts.apply(&mut loaded.workspace, &mut loaded.analyzer);
            loaded.snapshot = loaded.analyzer.update(&mut loaded.workspace).0;
            if facts.own_rows != applied.own_rows {
                applied = facts;
                continue;
            }
            if !self.is_required || has_any_state(&loaded.snapshot) {
                return Ok(());
            }
            // The selected stacks may simply be new. Widen the selection to find out whether the
            // index knows any stack in this checkout.
            let others = loaded.snapshot.stacks.iter_lazy().map(|stack| stack.id);
            let others = others.filter(|id| !selected.contains(id));
            let others: Vec<_> = others.take(selected.len() + 1).collect();
            if others.is_empty() {
                return Ok(());
            }
            selected.extend(others);
        }
    }

    fn find_outdated_states(
        &self,
        snapshot: &Snapshot,
        checkout: &IndexedCheckout,
    ) -> Result<Vec<OutdatedState>, IndexError> {
        let Some(index) = self.connections.first() else {
            return Ok(Vec::new());
        };
        self.runtime
            .block_on(find_outdated_states(index, snapshot, checkout))
    }

    fn ask(&mut self, query: IndexQuery) -> Result<IndexAnswers, IndexError> {
        let queries = query.split(MAX_CONNECTIONS);
        self.runtime.block_on(async {
            if let Some(opening) = self.opening.take() {
                let opened = opening.await;
                let opened = opened.map_err(|error| IndexError::Failed(error.to_string().into()));
                self.connections.push(opened??);
            }
            while self.connections.len() < queries.len() {
                let connection = IndexConnection::open(&self.server, ANSWER_TIMEOUT).await?;
                self.connections.push(connection);
            }
            let pairs = self.connections.iter().zip(&queries);
            let parts = try_join_all(pairs.map(|(index, query)| index.look_up(query))).await?;
            let mut answers = IndexAnswers::default();
            parts.into_iter().for_each(|part| answers.merge(part));
            Ok(answers)
        })
    }

    /// Closes the connections. A failed `result` becomes an error if the index is required, and
    /// otherwise a warning and `None`.
    fn finish<T>(self, result: Result<T, IndexError>) -> Result<Option<T>, String> {
        for connection in self.connections {
            self.runtime.block_on(connection.close());
        }
        // Don't wait for the runtime, because a pending DNS lookup can't be canceled.
        self.runtime.shutdown_background();
        let error = match result {
            Ok(result) => return Ok(Some(result)),
            Err(error) => error,
        };
        let advice = match error {
            IndexError::Denied(_) => "Check the username and password.",
            IndexError::Untrusted(_) => "Check the host, `sslmode` and `sslrootcert`.",
            IndexError::Handshake(_) => {
                "The server must support TLS 1.2 or later, with an RSA, P-256, P-384 or Ed25519 \
                 key."
            }
            _ => "Run the command again.",
        };
        let host = self.server.host();
        let message = format!("{host} {error}, so other repositories were not compared. {advice}");
        if self.is_required {
            return Err(message);
        }
        print_message(format!("warning: {message}"));
        Ok(None)
    }
}

/// Whether `check` may report findings for `stack` when given these absolute `paths`, which makes
/// the stack worth looking up in the index.
pub(crate) fn is_checked(stack: &StackInput, paths: &[PathBuf]) -> bool {
    let is_touched = |directory: &Path| {
        paths
            .iter()
            .any(|path| directory.starts_with(path) || path.parent() == Some(directory))
    };
    let mut nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    !stack.origin.is_external()
        && (stack.plan.is_some()
            || is_touched(&stack.directory)
            || nodes.any(|node| is_touched(&node.module.directory)))
}
