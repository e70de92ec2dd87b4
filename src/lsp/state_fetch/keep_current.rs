//! Asks once whether to fetch the states of a repository, and then keeps them current.
//!
//! A checked-out branch can come from a stranger. So a fetch in the background starts no tool, and reads
//! only from backends that the user has fetched from. Each other stack gets an offer.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_base::durations::adjustable;
use gantrycd_base::text::{count_noun, join_briefly};
use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::{FetchOutcome, FetchTarget, is_config_newer};
use tokio::time::{Instant, sleep};
use tower_lsp::ls_types::MessageType;

use super::consent::{Answer, Consent};
use super::request::{FetchRequest, WorkspaceTargets};
use super::{FetchMode, fetch, fetch_for_button, report_failure};
use crate::notice::ask;
use crate::session::Session;
use crate::state_hints::{FETCH_TITLE, count_remote_stacks, lacks_remote_state};
use crate::view::AnalysisView;
use crate::workspace_view::{WorkspaceView, list_state_sources};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The time between two rounds of fetches in one workspace.
const ROUND_PAUSE: Duration = Duration::from_secs(30);

/// The shorter time after a commit, a pull or a branch switch.
const PAUSE_AFTER_MOVE: Duration = Duration::from_secs(5);

/// After this long without an edit or a request, the user counts as away.
const AWAY_AFTER: Duration = Duration::from_secs(10 * 60);

/// A shared module can have hundreds of stacks, and the user has applied few of them.
const MAX_WATCHED_STACKS: usize = 32;

const ANSWERS: [(&str, Answer); 3] = [
    ("Fetch and keep current", Answer::Keep),
    ("Fetch once", Answer::Once),
    ("Not for this repository", Answer::Never),
];

const RISK: &str = "Fetching uses your login, and can run this repository's tools, as a plan does.";

/// The rounds of one workspace.
#[derive(Default)]
struct Schedule {
    last_round: Option<Instant>,
    /// The result of [`list_commits`] at that time.
    commits: Option<[String; 2]>,
    /// The stacks that have got an offer since the base has moved.
    offered: BTreeSet<StackId>,
    /// The stacks that a round has skipped, because they need a tool.
    skipped: BTreeSet<StackId>,
}

/// Runs until the process ends.
pub(crate) async fn keep_current(session: Arc<Session>) {
    let mut schedules: HashMap<Arc<Path>, Schedule> = HashMap::new();
    loop {
        sleep(POLL_INTERVAL).await;
        let (view, fetcher) = (session.view.borrow().clone(), &session.state_fetcher);
        let is_away = fetcher.idle_time() > adjustable("AWAY", AWAY_AFTER);
        if view.is_partial || is_away || !fetcher.is_trusted() {
            continue;
        }
        for workspace in view.workspaces.iter().filter(|it| it.is_compared) {
            let schedule = schedules
                .entry(workspace.snapshot.root.clone())
                .or_default();
            if schedule.is_due(workspace) {
                schedule.run_round(&session, &view, workspace).await;
                schedule.last_round = Some(Instant::now());
            }
        }
    }
}

fn round_pause() -> Duration {
    adjustable("ROUND", ROUND_PAUSE)
}

/// The base and the checked-out commit.
fn list_commits(workspace: &WorkspaceView) -> Option<[String; 2]> {
    let base = workspace.base.as_ref()?;
    Some([base.commit.clone(), base.head.clone()])
}

impl Schedule {
    fn is_due(&self, workspace: &WorkspaceView) -> bool {
        let Some(pause) = self.last_round.map(|time| time.elapsed()) else {
            return true;
        };
        pause >= round_pause()
            || pause >= PAUSE_AFTER_MOVE && list_commits(workspace) != self.commits
    }

    async fn run_round(
        &mut self,
        session: &Arc<Session>,
        view: &AnalysisView,
        workspace: &WorkspaceView,
    ) {
        let commits = list_commits(workspace);
        let is_first = self.last_round.is_none();
        let has_new_head = is_first || commits != self.commits;
        let [old, new] = [&self.commits, &commits].map(|it| it.as_ref().map(|[base, _]| base));
        let has_new_base = is_first || old != new;
        self.commits = commits;
        if has_new_base {
            self.offered.clear();
            self.skipped.clear();
        }
        let consent = Consent::read(&workspace.snapshot.root);
        match consent.answer {
            None if is_first => ask_for_consent(session, view, workspace),
            None | Some(Answer::Never) => {}
            Some(Answer::Once) if has_new_base && !is_first => {
                self.offer(session, workspace, |_| true);
            }
            Some(Answer::Once) => {}
            Some(Answer::Keep) => {
                let request = FetchRequest::for_round(has_new_base);
                let Ok(mut targets) = request.targets_in(&workspace.snapshot, view) else {
                    return;
                };
                let unknown = targets.states.extract_if(.., |it| !consent.covers(it));
                let unknown = BTreeSet::from_iter(unknown.map(|it| it.directory));
                self.fetch(session, workspace, targets, has_new_base).await;
                if has_new_head {
                    let skipped = self.skipped.clone();
                    self.offer(session, workspace, |id| {
                        let directory = &workspace.snapshot.stacks.lazy(id).directory;
                        unknown.contains(directory) || skipped.contains(&id)
                    });
                }
            }
        }
    }

    async fn fetch(
        &mut self,
        session: &Arc<Session>,
        workspace: &WorkspaceView,
        mut targets: WorkspaceTargets,
        is_for_all: bool,
    ) {
        let (snapshot, fetcher) = (&workspace.snapshot, &session.state_fetcher);
        // The user's own fetch is running, and it is at least as new.
        let Ok(_lock) = fetcher.fetch_lock.try_lock() else {
            return;
        };
        let failed = fetcher.failures.list(&snapshot.root, round_pause());
        if !is_for_all {
            let watched = list_watched_stacks(session, workspace);
            let id = |target: &FetchTarget| StackId::new(&target.name);
            targets.states.retain(|target| {
                let is_due = failed.get(&id(target)).copied();
                is_due.unwrap_or(watched.contains(&id(target)))
                    && !self.skipped.contains(&id(target))
            });
            (targets.states).sort_by_key(|target| !watched.contains(&id(target)));
            targets.states.truncate(MAX_WATCHED_STACKS);
        }
        if targets.states.is_empty() {
            return;
        }
        // A download of a module needs the tool.
        targets.modules.clear();
        let cancel = fetcher.shutdown.child_token();
        let summary = fetch(session, vec![targets], FetchMode::Unattended, &cancel, None).await;
        let results = summary.states.results.iter();
        let skipped = results.filter(|it| matches!(it.outcome, FetchOutcome::Skipped));
        self.skipped
            .extend(skipped.map(|it| StackId::new(&it.name)));
        // The user knows of a failure that the status shows already.
        if failed.is_empty() && summary.failures().next().is_some() {
            session.log_failures(&summary);
            let request = FetchRequest::for_button(&snapshot.root, None);
            report_failure(session, request, &summary);
        }
    }

    /// Offers a fetch if some of these stacks lack their state, or if committed code is newer than it.
    fn offer(
        &mut self,
        session: &Arc<Session>,
        workspace: &WorkspaceView,
        is_wanted: impl Fn(StackId) -> bool,
    ) {
        let (snapshot, mut due) = (&workspace.snapshot, Vec::new());
        for stack in snapshot.stacks.iter_lazy().filter(|it| is_wanted(it.id)) {
            let is_old =
                workspace.old_states.contains(&stack.id) && is_config_newer(snapshot, stack);
            if (is_old || lacks_remote_state(stack)) && self.offered.insert(stack.id) {
                due.push(stack.id);
            }
        }
        if due.is_empty() || !session.capabilities().shows_buttons {
            return;
        }
        let (stacks, names) = (
            count_noun(due.len(), "stack"),
            join_briefly(due.len(), &due),
        );
        let message =
            format!("gantrycd: No current state of {stacks}. This concerns {names}. {RISK}");
        let (session, request) = (
            session.clone(),
            FetchRequest::for_button(&snapshot.root, None),
        );
        tokio::spawn(async move {
            if ask(&session, MessageType::INFO, &message, &[FETCH_TITLE])
                .await
                .is_some()
            {
                fetch_for_button(session, request).await;
            }
        });
    }
}

/// A user who closes the question gets it again at the next start.
fn ask_for_consent(session: &Arc<Session>, view: &AnalysisView, workspace: &WorkspaceView) {
    let settings = &view.editor_settings.states;
    let has_chosen = settings.refresh_on_save || settings.refresh_interval().is_some();
    if has_chosen || !session.capabilities().shows_buttons {
        return;
    }
    let subject = match count_remote_stacks(&workspace.snapshot) {
        0 => return,
        1 => "1 stack has a remote state. gantrycd-ls needs it".to_owned(),
        count => format!("{count} stacks have remote states. gantrycd-ls needs them"),
    };
    let mut message = format!("gantrycd: {subject} to find duplicates. {RISK}");
    let (session, root) = (session.clone(), workspace.snapshot.root.clone());
    if view.workspaces.len() > 1 {
        message += &format!(" The repository is {}.", root.display());
    }
    tokio::spawn(async move {
        let chosen = ask(
            &session,
            MessageType::INFO,
            &message,
            &ANSWERS.map(|it| it.0),
        )
        .await;
        if let Some((_, answer)) = ANSWERS.iter().find(|(title, _)| Some(*title) == chosen) {
            fetch_for_button(session, FetchRequest::for_button(&root, Some(*answer))).await;
        }
    });
}

/// The stacks of the open files, and those of their findings.
fn list_watched_stacks(session: &Session, workspace: &WorkspaceView) -> BTreeSet<StackId> {
    let mut stacks = BTreeSet::new();
    for path in session.open_paths() {
        stacks.extend(workspace.snapshot.stacks_affected_by(&path));
        for (_, findings) in workspace.finding_sets() {
            stacks.extend(findings.with_relocated(&path).flat_map(list_state_sources));
        }
    }
    stacks
}
