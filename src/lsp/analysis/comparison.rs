//! Compares a workspace with its base, as `check --since` does.
//!
//! Git and the review run in a thread of their own, on a copy of the workspace, so that no key press
//! waits for them. Git runs only after a change on disk.

mod review_job;

use std::collections::HashSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, LazyLock, mpsc};
use std::thread;
use std::time::Duration;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::durations::adjustable;
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Additions, ComparisonGap, Finding, Findings, FindingsByFile, Subject};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::state::LostRows;
use gantrycd_network::git::{Base, GitError};
use rayon::{ThreadPool, ThreadPoolBuilder};
use tower_lsp::ls_types::MessageType;

use crate::analysis::failure::Failure;
use crate::session::Session;
use crate::session::notice::show_notice;
use review_job::{Analysis, KeptMerge, ReviewJob};

/// The value of the setting `since` that turns the comparison off.
const OFF: &str = "off";

/// How often the server looks whether git has moved a branch.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// In the common pool, a key press would wait for the review.
static POOL: LazyLock<Option<ThreadPool>> =
    LazyLock::new(|| ThreadPoolBuilder::new().num_threads(1).build().ok());

/// The findings that only the base or the window shows. They can be older than the latest edit.
pub(crate) struct AddedFindings {
    /// It can assume that the base was applied, and have other names for the stacks.
    pub(crate) snapshot: Snapshot,
    pub(crate) findings: FindingsByFile,
}

/// The result of the last review.
#[derive(Default)]
pub(crate) struct Review {
    /// Those of the merge with the tip, and then those that need an assumption. None is empty.
    pub(crate) sets: Vec<Arc<AddedFindings>>,
    /// Whether the sets replace the checkout's findings between stacks.
    pub(crate) is_of_merge: bool,
    /// The losses that a remote base has too.
    pub(crate) old_losses: HashSet<Subject>,
    gaps: Vec<ComparisonGap>,
}

impl Review {
    fn new(mut additions: Additions, base: &Base) -> Self {
        additions.old_losses.retain(|_| base.is_remote);
        let is_of_merge = additions.merged.is_some();
        let sets = additions
            .merged
            .into_iter()
            .chain([(additions.snapshot, additions.findings)]);
        let sets = sets.filter(|(_, findings)| findings.files().next().is_some());
        Self {
            sets: sets
                .map(|(snapshot, findings)| Arc::new(AddedFindings { snapshot, findings }))
                .collect(),
            is_of_merge,
            old_losses: additions.old_losses,
            gaps: additions.gaps,
        }
    }
}

#[derive(Default)]
pub(crate) struct Comparison {
    /// The setting `since`. `None` while the comparison is off.
    revision: Option<String>,
    pub(crate) base: Option<Arc<Base>>,
    pub(crate) review: Option<Arc<Review>>,
    kept_merge: KeptMerge,
    base_status: BaseStatus,
    is_review_due: bool,
    running: Option<mpsc::Receiver<thread::Result<Outcome>>>,
    /// Why there is no base, or no review.
    failure: Option<String>,
    /// The gaps that the user has got in a message.
    reported_gaps: HashSet<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum BaseStatus {
    #[default]
    Current,
    /// A file has changed that may not matter, so the review does not wait for git.
    Doubtful,
    /// A branch has moved, or a configuration file has changed on disk.
    Outdated,
}

enum Outcome {
    /// `None` without a commit.
    Base(Result<Option<Arc<Base>>, GitError>),
    Review(Option<Review>),
}

impl Comparison {
    pub(crate) fn note_change_on_disk(&mut self, status: BaseStatus) {
        self.base_status = self.base_status.max(status);
    }

    pub(crate) fn note_new_snapshot(&mut self) {
        self.is_review_due = true;
    }

    /// For each change but an edit of a document.
    pub(crate) fn forget_merge(&mut self) {
        self.kept_merge = KeptMerge::default();
    }

    /// Whether a review may still show that a finding comes from the work of a colleague.
    pub(crate) fn may_be_behind(&self) -> bool {
        let is_unread = self.base.is_none() && !self.is_current();
        is_unread
            || self
                .base
                .as_ref()
                .is_some_and(|it| !it.change.newer.is_empty())
    }

    /// Everything that could not be compared.
    pub(crate) fn list_gaps(&self) -> Vec<ComparisonGap> {
        let failure = self
            .failure
            .iter()
            .map(|it| format!("gantrycd cannot compare your change with a commit: {it}"));
        let of_git = self.base.iter().flat_map(|it| it.change.gaps.clone());
        let gaps = failure.chain(of_git).map(|message| ComparisonGap {
            message,
            hides_edits: true,
        });
        gaps.chain(self.review.iter().flat_map(|it| it.gaps.clone()))
            .collect()
    }

    /// Whether the added findings belong to the latest snapshot.
    pub(crate) fn is_current(&self) -> bool {
        let is_due = self.base_status == BaseStatus::Outdated || self.is_review_due;
        self.revision.is_none() || !is_due && self.running.is_none()
    }

    /// Follows the settings, and takes the result of the last job. The analysis must run afterwards.
    pub(crate) fn update(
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
        match outcome {
            // The job has worked on a copy, so the other findings stay valid.
            Err(panic) => (self.review, self.failure) = (None, Some(Failure::from_panic(panic).0)),
            Ok(Outcome::Review(review)) => {
                (self.review, self.failure) = (review.map(Arc::new), None)
            }
            // A file that was saved meanwhile would seem to have its text of the base.
            Ok(Outcome::Base(_)) if self.base_status == BaseStatus::Outdated => {}
            Ok(Outcome::Base(Ok(Some(base)))) => self.use_base(base, workspace, analyzer),
            Ok(Outcome::Base(missing)) => {
                (self.base, self.review) = (None, None);
                self.failure = missing.err().map(|error| error.to_string());
                analyzer.set_base(workspace, None);
            }
        }
    }

    fn use_base(&mut self, base: Arc<Base>, workspace: &mut Workspace, analyzer: &mut Analyzer) {
        let mut files = base.change.files.clone();
        workspace.add_saved_versions(&mut files);
        let overlay = workspace.build_overlay(files);
        analyzer.set_base(workspace, Some(&overlay));
        if self.failure.take().is_some()
            || self
                .base
                .as_ref()
                .is_none_or(|old| !old.has_same_files(&base))
        {
            self.is_review_due = true;
            self.forget_merge();
        }
        self.base = Some(base);
    }

    /// Shows each gap once. States cover most of what a partial base lacks, so then the status is enough.
    pub(crate) fn report_gaps(&mut self, session: &Session, snapshot: &Snapshot) {
        for ComparisonGap {
            message,
            hides_edits,
        } in self.list_gaps()
        {
            let mut stacks = snapshot.stacks.iter_lazy();
            if (self.failure.is_some() || hides_edits && stacks.any(|it| it.state.is_none()))
                && self.reported_gaps.insert(message.clone())
            {
                let client = session.client.clone();
                tokio::spawn(
                    async move { show_notice(&client, MessageType::WARNING, &message).await },
                );
            }
        }
    }

    /// Starts the job that is due. `findings` is `None` while the user types.
    pub(crate) fn start_next(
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
            Outcome::Base(
                Base::read_all(&roots, revision.as_deref()).map(|base| base.map(Arc::new)),
            )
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
        let (change, mut older) = (&base.change, base.change.files.clone());
        workspace.add_saved_versions(&mut older);
        // Git knows only the disk, but an unsaved edit can return to the base.
        older.retain(|path, old| match (old, findings.snapshot().file(path)) {
            (FileVersion::Content(old), Some(new)) => **old != *new.source().text().as_bytes(),
            _ => true,
        });
        let is_unchanged =
            older.is_empty() && change.newer.is_empty() && change.filtered.is_empty();
        if is_unchanged
            && !(base.is_remote && findings.by_file().all().any(Finding::may_undo_apply))
        {
            (self.review, self.failure) = (None, None);
            return;
        }
        let job = ReviewJob {
            checkout: Analysis {
                workspace: workspace.clone(),
                analyzer: analyzer.fork(),
                findings: findings.clone(),
            },
            base: base.clone(),
            older,
            editor: editor.clone(),
            kept_merge: self.kept_merge.clone(),
        };
        self.start(session, move || {
            // It fails if a state has changed under a damaged cache. Its file event starts the next review.
            let additions = LostRows::catch(|| job.run()).ok();
            Outcome::Review(additions.map(|it| Review::new(it, &base)))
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
pub(crate) async fn follow_branches(session: Arc<Session>) {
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
