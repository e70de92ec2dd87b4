//! Caches one workspace's answers from the organization index, the shared database that describes
//! the stacks in other repositories. The answers are also saved to disk, so that the next session
//! can show results right away.
//!
//! A *question* lists what the relevant stacks need to know, a *query* is the part of it that has
//! no recent answer, and the *facts* are what the analysis receives. Slow steps run on the blocking
//! thread pool, and return `None` if the server is shutting down.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_analysis::{MAX_ACTIVE_STACKS, Snapshot};
use gantrycd_checks::format_age;
use gantrycd_inputs::project::StackId;
use gantrycd_organization_index::client::{AnswerFile, IndexAnswers, IndexQuery, IndexServer};
use gantrycd_organization_index::elsewhere::{IndexFacts, IndexQuestion, IndexedCheckout};

use crate::analysis::run_blocking;

pub(super) struct WorkspaceAnswers {
    /// The roots of the workspace's repositories.
    pub(super) top_directories: Vec<PathBuf>,
    checkouts: Arc<[IndexedCheckout]>,
    answers: Arc<IndexAnswers>,
    file: Option<AnswerFile>,
}

impl WorkspaceAnswers {
    /// Loads the answers saved by the previous session, dropping those that have expired.
    pub(super) async fn load(server: &IndexServer, snapshot: Snapshot) -> Option<Self> {
        let file = AnswerFile::new(server, &snapshot.root);
        run_blocking(move || {
            let mut answers = file.as_ref().and_then(AnswerFile::read).unwrap_or_default();
            answers.drop_old();
            Some(Self {
                top_directories: snapshot
                    .top_directories()
                    .into_iter()
                    .map(PathBuf::from)
                    .collect(),
                checkouts: IndexedCheckout::list(&snapshot).into(),
                answers: answers.into(),
                file,
            })
        })
        .await
    }

    pub(super) fn answered_at(&self) -> Option<SystemTime> {
        self.answers.answered_at()
    }

    /// Builds the question for the `requested` stacks and for those that use an open file. If many
    /// stacks share a file, only the first `MAX_ACTIVE_STACKS` are included.
    pub(super) async fn question(
        &self,
        snapshot: Snapshot,
        open_paths: BTreeSet<Arc<Path>>,
        requested: BTreeSet<StackId>,
    ) -> Option<Arc<IndexQuestion>> {
        let checkouts = self.checkouts.clone();
        run_blocking(move || {
            let files = open_paths.iter().filter_map(|path| snapshot.file(path));
            let stacks = files.flat_map(|file| {
                snapshot
                    .stacks_of(file)
                    .into_iter()
                    .chain(snapshot.stacks_given_file(&file.path))
                    .take(MAX_ACTIVE_STACKS)
            });
            let stacks = stacks.chain(snapshot.stacks.ids().filter(|it| requested.contains(it)));
            Some(IndexQuestion::new(&snapshot, &checkouts, &stacks.collect()).into())
        })
        .await
    }

    pub(super) fn open_query(&self, question: &IndexQuestion, since: SystemTime) -> IndexQuery {
        question.open_query(&self.answers, since)
    }

    pub(super) async fn facts(
        &self,
        question: &Arc<IndexQuestion>,
        is_outdated: bool,
    ) -> Option<IndexFacts> {
        let question = question.clone();
        let answers = self.answers.clone();
        run_blocking(move || {
            let answered_at = if is_outdated {
                question.answered_at(&answers)
            } else {
                None
            };
            let age = answered_at.map(|time| format_age(time.elapsed().unwrap_or_default()));
            Some(question.facts(&answers, age))
        })
        .await
    }

    /// Merges in new answers, and saves all answers for the next session.
    pub(super) async fn add(&mut self, answers: IndexAnswers) {
        Arc::make_mut(&mut self.answers).merge(answers);
        let answers = self.answers.clone();
        let file = self.file.clone();
        // A failed write is harmless, since the next session just has to wait for its first answer.
        run_blocking(move || file?.write(&answers).ok()).await;
    }
}
