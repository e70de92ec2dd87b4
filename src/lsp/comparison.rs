//! Compares a workspace with its base, as `check --since` does.
//!
//! Git and the review run in a thread of their own, on a copy of the workspace, so that no key press
//! waits for them. Git runs only after a change on disk.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, LazyLock, mpsc};
use std::thread;
use std::time::Duration;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::durations::adjustable;
use gantrycd_checks::{Findings, FindingsByFile, Reviewer};

use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::state::LostRows;
use gantrycd_network::git::{Base, GitError};
use rayon::{ThreadPool, ThreadPoolBuilder};
use tower_lsp::ls_types::MessageType;

use super::failure::Failure;
use super::notice::show_notice;
use super::session::Session;

/// The value of the setting `since` that turns the comparison off.
const OFF: &str = "off";

/// How often the server looks whether git has moved a branch.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// In the common pool, a key press would wait for the review.
static POOL: LazyLock<Option<ThreadPool>> =
    LazyLock::new(|| ThreadPoolBuilder::new().num_threads(1).build().ok());

/// The findings that only the base or the window shows. They can be older than the latest edit.
pub(super) struct AddedFindings {
    /// It can assume that the base was applied, and have other names for the stacks.
    pub(super) snapshot: Snapshot,
    pub(super) findings: FindingsByFile,
}

#[derive(Default)]
pub(super) struct Comparison {
    /// The setting `since`. `None` while the comparison is off.
    revision: Option<String>,
    pub(super) base: Option<Arc<Base>>,
    pub(super) added: Option<Arc<AddedFindings>>,
    base_status: BaseStatus,
    is_review_due: bool,
    running: Option<mpsc::Receiver<thread::Result<Outcome>>>,
    /// The last reason for a failure that the user has got.
    reported_error: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) enum BaseStatus {
    #[default]
    Current,
    /// A file has changed that may not matter, so the review does not wait for git.
    Doubtful,
    /// A branch has moved, or a configuration file has changed on disk.
    Outdated,
}

enum Outcome {
    /// `None` without a repository.
    Base(Option<Result<Base, GitError>>),
    Review(Option<Box<AddedFindings>>),
}

impl Comparison {
    pub(super) fn note_change_on_disk(&mut self, status: BaseStatus) {
        self.base_status = self.base_status.max(status);
    }

    pub(super) fn note_new_snapshot(&mut self) {
        self.is_review_due = true;
    }

    /// Whether the added findings belong to the latest snapshot.
    pub(super) fn is_current(&self) -> bool {
        let is_due = self.base_status == BaseStatus::Outdated || self.is_review_due;
        self.revision.is_none() || !is_due && self.running.is_none()
    }

    /// Follows the settings, and takes the result of the last job. The analysis must run afterwards.
    pub(super) fn update(
        &mut self,
        session: &Session,
        editor: &Settings,
        workspace: &mut Workspace,
        analyzer: &mut Analyzer,
    ) {
        let is_on = session.state_fetcher.is_trusted() && editor.since != OFF;
        let revision = is_on.then(|| editor.since.clone());
        if revision != self.revision {
            *self = Self {
                revision,
                base_status: BaseStatus::Outdated,
                ..Self::default()
            };
            analyzer.set_base(workspace, None);
        }
        let Some(Ok(outcome)) = self.running.as_ref().map(mpsc::Receiver::try_recv) else {
            return;
        };
        self.running = None;
        let outcome = match outcome {
            Ok(outcome) => outcome,
            // The job has worked on a copy, so the other findings stay valid.
            Err(panic) => {
                self.added = None;
                return self.report(session, &Failure::from_panic(panic).0, true);
            }
        };
        match outcome {
            Outcome::Review(added) => self.added = added.map(Arc::from),
            // A file that was saved meanwhile would seem to have its text of the base.
            Outcome::Base(_) if self.base_status == BaseStatus::Outdated => {}
            Outcome::Base(Some(Ok(base))) => self.use_base(base, workspace, analyzer),
            Outcome::Base(failure) => {
                (self.base, self.added) = (None, None);
                analyzer.set_base(workspace, None);
                // The members of a window report their own failures.
                let Some(Err(error)) =
                    failure.filter(|_| !workspace.repositories().extent.is_window())
                else {
                    return;
                };
                let is_chosen = !editor.since.is_empty();
                match error {
                    // The repository has no commit yet.
                    GitError::UnknownRevision { .. } if !is_chosen => {}
                    GitError::NotInstalled | GitError::Failed { .. } => {
                        self.report(session, &error.to_string(), is_chosen);
                    }
                    _ => self.report(session, &error.to_string(), true),
                }
            }
        }
    }

    fn use_base(&mut self, base: Base, workspace: &mut Workspace, analyzer: &mut Analyzer) {
        let mut files = base.files.clone();
        workspace.add_saved_versions(&mut files);
        let overlay = workspace.build_overlay(files);
        analyzer.set_base(workspace, Some(&overlay));
        self.is_review_due |= self.base.as_ref().is_none_or(|old| {
            (&old.name, old.arrived_at, &old.files) != (&base.name, base.arrived_at, &base.files)
        });
        self.base = Some(Arc::new(base));
    }

    /// Reports each reason once, in a message or only in the log.
    fn report(&mut self, session: &Session, reason: &str, is_shown: bool) {
        let message = format!("gantrycd cannot compare your change with a commit: {reason}");
        if self.reported_error.replace(message.clone()).as_ref() == Some(&message) {
            return;
        }
        if is_shown {
            let client = session.client.clone();
            tokio::spawn(async move { show_notice(&client, MessageType::WARNING, &message).await });
        } else {
            session.log_to_client(MessageType::WARNING, message);
        }
    }

    /// Starts the job that is due. `findings` is `None` while the user types.
    pub(super) fn start_next(
        &mut self,
        session: &Arc<Session>,
        editor: &Arc<Settings>,
        (workspace, analyzer): (&Workspace, &Analyzer),
        findings: Option<&Findings>,
    ) {
        if self.revision.is_none() || self.running.is_some() {
            return;
        }
        if self.is_review_due && self.base_status != BaseStatus::Outdated {
            match (self.base.clone(), findings) {
                (Some(base), Some(findings)) => {
                    self.start_review(session, editor, base, (workspace, analyzer), findings);
                }
                (Some(_), None) => return,
                (None, _) => self.is_review_due = false,
            }
        }
        if self.running.is_none() && self.base_status != BaseStatus::Current {
            self.start_git(session, workspace);
        }
    }

    fn start_git(&mut self, session: &Arc<Session>, workspace: &Workspace) {
        self.base_status = BaseStatus::Current;
        let roots = workspace.versioned_roots();
        if self.base.is_none() && roots.is_empty() {
            self.is_review_due = false;
            return;
        }
        let revision = self.revision.clone().filter(|it| !it.is_empty());
        self.start(session, move || {
            Outcome::Base(Base::read_all(&roots, revision.as_deref()))
        });
    }

    fn start_review(
        &mut self,
        session: &Arc<Session>,
        editor: &Arc<Settings>,
        base: Arc<Base>,
        (workspace, analyzer): (&Workspace, &Analyzer),
        findings: &Findings,
    ) {
        self.is_review_due = false;
        let mut files = base.files.clone();
        workspace.add_saved_versions(&mut files);
        if files.is_empty() {
            self.added = None;
            return;
        }
        let (mut workspace, mut analyzer) = (workspace.clone(), analyzer.fork());
        let (editor, findings) = (editor.clone(), findings.clone());
        self.start(session, move || {
            let reviewer = Reviewer {
                workspace: &mut workspace,
                analyzer: &mut analyzer,
                editor: &editor,
                revision: &base.name,
                files: &files,
                arrived_at: base.arrived_at,
            };
            // A state has changed under a damaged cache. Its file event starts the next review.
            let Ok((snapshot, findings)) = LostRows::catch(|| reviewer.find_additions(findings))
            else {
                return Outcome::Review(None);
            };
            let has_findings = findings.files().next().is_some();
            Outcome::Review(has_findings.then(|| Box::new(AddedFindings { snapshot, findings })))
        });
    }

    fn start(&mut self, session: &Arc<Session>, job: impl FnOnce() -> Outcome + Send + 'static) {
        let (sender, receiver) = mpsc::channel();
        self.running = Some(receiver);
        let session = session.clone();
        let run = move || {
            _ = sender.send(catch_unwind(AssertUnwindSafe(job)));
            session.record_change(|_| {});
        };
        match &*POOL {
            Some(pool) => pool.spawn(run),
            // The system has refused a thread.
            None => rayon::spawn(run),
        }
    }
}

/// Notices a commit or a fetch that changes no file of the workspace. Runs until the process ends.
pub(super) async fn follow_branches(session: Arc<Session>) {
    let mut reported: Vec<Arc<Base>> = Vec::new();
    loop {
        tokio::time::sleep(adjustable("BRANCHES", POLL_INTERVAL)).await;
        let view = session.view.borrow().clone();
        let bases = view.workspaces.iter().filter_map(|it| it.base.clone());
        let moved = Vec::from_iter(bases.filter(|base| base.may_have_moved()));
        // A second report would discard the answer that git is working on.
        if (moved.iter()).any(|base| !reported.iter().any(|it| Arc::ptr_eq(it, base))) {
            session.record_change(|changes| changes.has_moved_branch = true);
        }
        reported = moved;
    }
}
