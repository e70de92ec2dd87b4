//! Queries the organization index in the background. The index is a shared PostgreSQL database to
//! which repositories publish their stacks, so it reveals duplicates and consumers in repositories
//! that aren't open.
//!
//! Only the stacks that use an open file, or that a request needs, are looked up. The queries run
//! in their own task, and their answers reach the analysis like any other change. Renaming an
//! output is the only request that waits for the database.

mod link;
mod workspace_answers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_organization_index::client::IndexServer;
use gantrycd_organization_index::elsewhere::IndexFacts;
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};
use tower_lsp::ls_types::MessageType;

use crate::analysis::Analysis;
use crate::runtime::clock;
use crate::session::FactsByRoot;
use crate::session::notice::show_notice;
use link::IndexLink;
pub(crate) use link::IndexStatus;
use workspace_answers::WorkspaceAnswers;

/// How long to wait after an edit before querying the index, so that we don't send a query for
/// every keystroke.
const EDIT_DELAY: Duration = Duration::from_secs(2);

/// The age after which an answer is requested again, the next time the task is woken by activity.
const MAX_ANSWER_AGE: Duration = Duration::from_mins(10);

/// The longest that an LSP request waits for the index.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// The state shared between the background task and the rest of the server: requests for stacks,
/// and the resulting facts and status.
pub(crate) struct OrganizationIndex {
    analysis: Arc<Analysis>,
    facts: Mutex<FactsByRoot>,
    status: Mutex<IndexStatus>,
    requests: watch::Sender<StackRequests>,
}

/// The stacks that LSP requests have asked for during this session. They are looked up even if none
/// of their files is open.
#[derive(Default)]
struct StackRequests {
    stacks: BTreeSet<StackId>,
    /// The requests waiting for a lookup. Each receives `true` if the index responded.
    waiting: Vec<oneshot::Sender<bool>>,
}

impl OrganizationIndex {
    pub(crate) fn new(analysis: &Arc<Analysis>) -> Self {
        Self {
            analysis: analysis.clone(),
            facts: Mutex::default(),
            status: Mutex::default(),
            requests: watch::Sender::default(),
        }
    }

    /// Has `stacks` looked up, and waits for the result. Returns `true` if the next analysis will
    /// include the answers, or `false` if the index failed or timed out.
    pub(crate) async fn ask_for(&self, stacks: &BTreeSet<StackId>) -> bool {
        let (sender, has_answers) = oneshot::channel();
        self.requests.send_modify(|requests| {
            requests.stacks.extend(stacks);
            requests.waiting.push(sender);
        });
        clock::before(clock::sleep(REQUEST_TIMEOUT), has_answers).await == Some(Ok(true))
    }

    pub(crate) fn status(&self) -> IndexStatus {
        self.status.lock().clone()
    }

    fn set_status(&self, status: IndexStatus) {
        *self.status.lock() = status;
        self.analysis.session.wake_analysis();
    }

    /// Passes a workspace's facts to the analysis if they have changed. Returns whether the
    /// published resource instances of the workspace's own stacks changed, since those can
    /// introduce new keys to look up.
    fn set_facts(&self, root: &Arc<Path>, facts: IndexFacts) -> bool {
        let mut all = self.facts.lock();
        let previous = all.get(root).cloned().unwrap_or_default();
        let has_other_rows = previous.own_rows != facts.own_rows;
        if *previous != facts {
            all.insert(root.clone(), facts.into());
            self.analysis
                .session
                .record_change(|changes| changes.index_facts = Some(all.clone()));
        }
        has_other_rows
    }
}

/// Runs the lookups against the configured server, starting over whenever that setting changes.
/// Never returns.
pub(crate) async fn run(index: Arc<OrganizationIndex>) {
    let session = &index.analysis.session;
    let mut choices = session.index_server.subscribe();
    loop {
        let choice = choices.borrow_and_update().clone();
        let work = async {
            match choice {
                Some(Ok(server)) => IndexTask::new(&index, server).run().await,
                None => {}
                Some(Err(error)) => {
                    let message =
                        format!("The URL of the organization index is not valid: {error}.");
                    show_notice(&session.client, MessageType::WARNING, &message).await;
                }
            }
            std::future::pending().await
        };
        tokio::select! {
            () = work => {}
            _ = choices.changed() => {}
        }
        index.facts.lock().clear();
        session.record_change(|changes| changes.index_facts = Some(FactsByRoot::new()));
        index.set_status(IndexStatus::default());
    }
}

/// The lookup loop for one index server.
struct IndexTask<'a> {
    index: &'a OrganizationIndex,
    link: IndexLink<'a>,
    workspaces: BTreeMap<Arc<Path>, WorkspaceAnswers>,
    /// When this task started. Older answers, saved by an earlier session, are shown immediately
    /// but requested again.
    started: SystemTime,
}

impl<'a> IndexTask<'a> {
    fn new(index: &'a OrganizationIndex, server: IndexServer) -> Self {
        Self {
            index,
            link: IndexLink::new(index, server),
            workspaces: BTreeMap::new(),
            started: SystemTime::now(),
        }
    }

    async fn run(mut self) {
        let mut waiting = Vec::new();
        loop {
            (self.index.requests).send_modify(|it| waiting.append(&mut it.waiting));
            let paths = self.index.analysis.session.open_paths();
            let view = self.index.analysis.view().await;
            let revision = view.revision;
            let snapshots: Vec<_> = view.snapshots().cloned().collect();
            drop(view);
            let mut has_new_keys = false;
            for snapshot in snapshots {
                has_new_keys |= self.update(snapshot, &paths).await.unwrap_or_default();
            }
            if !has_new_keys {
                for request in waiting.drain(..) {
                    _ = request.send(!self.link.is_failing());
                }
                self.wait(revision, &paths).await;
            }
        }
    }

    /// Passes a workspace's known answers to the analysis, and then queries for any that are
    /// missing or stale.
    ///
    /// Returns whether a stack's published resource instances changed, in which case there may be
    /// new keys to look up. Returns `None` if the server is shutting down.
    async fn update(&mut self, snapshot: Snapshot, paths: &BTreeSet<Arc<Path>>) -> Option<bool> {
        let root = snapshot.root.clone();
        let mut known = match self.workspaces.remove(&root) {
            Some(known) if known.top_directories == snapshot.top_directories() => known,
            _ => WorkspaceAnswers::load(self.link.server(), snapshot.clone()).await?,
        };
        self.link.remember_answer(known.answered_at());
        let requested = self.index.requests.borrow().stacks.clone();
        let question = known.question(snapshot, paths.clone(), requested).await?;
        let facts = known.facts(&question, self.link.is_failing()).await?;
        let mut has_new_keys = self.index.set_facts(&root, facts);

        let oldest = self.started.max(SystemTime::now() - MAX_ANSWER_AGE);
        while self.link.may_ask() {
            // Cap the cutoff at the current time, so that a new answer is still considered fresh if
            // the system clock was set back.
            let query = known.open_query(&question, oldest.min(SystemTime::now()));
            if query.is_empty() && !self.link.is_failing() {
                break;
            }
            if let Some(answers) = self.link.ask(&query).await {
                known.add(answers).await;
            }
            let facts = known.facts(&question, self.link.is_failing()).await?;
            has_new_keys |= self.index.set_facts(&root, facts);
        }
        self.workspaces.insert(root, known);
        Some(has_new_keys)
    }

    /// Waits until there is a reason to query again: the user opens a file, a request needs a
    /// stack, [`EDIT_DELAY`] has passed since an edit, or a retry is due.
    async fn wait(&mut self, revision: u64, paths: &BTreeSet<Arc<Path>>) {
        let mut views = self.index.analysis.view.subscribe();
        let mut requests = self.index.requests.subscribe();
        let mut due = self.link.retry_at();
        let mut has_edit = false;
        loop {
            if !has_edit && views.borrow_and_update().revision > revision {
                let after_edit = clock::now() + EDIT_DELAY;
                (due, has_edit) = (due.into_iter().chain([after_edit]).min(), true);
            }
            if !self.index.analysis.session.open_paths().is_subset(paths)
                || !requests.borrow_and_update().waiting.is_empty()
            {
                return;
            }
            tokio::select! {
                _ = views.changed() => {}
                _ = requests.changed() => {}
                () = self.link.close_when_idle() => {}
                () = clock::sleep_until(due.unwrap_or_else(clock::now)), if due.is_some() => return,
            }
        }
    }
}
