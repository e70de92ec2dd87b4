//! Selects the problems that an editor shows for each file. They come from the latest *review*,
//! which compares the workspace with its base revision in Git, or from a plain `check` if there is
//! no review.
//!
//! A review is too slow to run on every keystroke. Until the next one finishes, an edited file
//! shows fresh single-stack findings from the latest check, together with the cross-stack findings
//! from the previous review.
//!
//! As a result, a misspelled tag is underlined immediately, while a warning about a replaced VPC
//! may linger until the next review.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{BaseRevisions, Snapshot};
use gantrycd_base::text::describe_stacks;
use gantrycd_inputs::project::StackId;

use super::{EditorReview, FileProblems, Problem};
use crate::model::Finding;
use crate::model::steps::Step;
use crate::rules::is_cross_stack;
use crate::run::FindingsByFile;

/// Limits how many stacks we examine per finding. A large duplicate can involve hundreds of stacks,
/// each with a finding that lists all the others.
const MAX_SEARCHED_STATES: usize = 16;

#[derive(Clone)]
pub struct EditorProblems {
    /// The latest snapshot.
    pub snapshot: Snapshot,
    /// The findings that a plain `check` reports for `snapshot`.
    pub findings: FindingsByFile,
    /// The most recent review. `None` if there is no base revision, or nothing differs from it.
    pub review: Option<Arc<EditorReview>>,
    pub bases: BaseRevisions,
    /// The stacks whose cached state is older than their base revision.
    pub old_states: BTreeSet<StackId>,
}

impl EditorProblems {
    pub fn new(snapshot: &Snapshot, findings: FindingsByFile) -> Self {
        Self {
            snapshot: snapshot.clone(),
            findings,
            review: None,
            bases: BaseRevisions::default(),
            old_states: BTreeSet::new(),
        }
    }

    /// Returns the files that may have problems.
    pub fn files(&self) -> BTreeSet<&Arc<Path>> {
        let mut files: BTreeSet<_> = self
            .review
            .iter()
            .flat_map(|review| review.files())
            .collect();
        for (path, _) in self.findings.files() {
            files.insert(path);
            files.extend(self.snapshot.symlinks.get(path));
        }
        files
    }

    /// Lists the files that may show a breaking change for another stack.
    pub fn harmful_files(&self) -> impl Iterator<Item = &Arc<Path>> {
        self.files().into_iter().filter(|path| match &self.review {
            Some(review) => review
                .list(path)
                .iter()
                .any(|entry| entry.finding.is_cause()),
            None => self
                .findings
                .list(path)
                .iter()
                .any(|finding| finding.is_cause()),
        })
    }

    /// Returns the problems in a file. If the file has changed since the review, there are two
    /// lists: the current single-stack problems and the review's cross-stack problems.
    pub fn in_file(&self, path: &Path) -> Vec<FileProblems<'_>> {
        let Some(review) = &self.review else {
            return vec![self.list_checked(path, |_| true)];
        };
        if review.is_current_for(path, &self.snapshot, &self.findings) {
            return vec![self.list_reviewed(review, path, |_| true)];
        }
        // Drop reviewed findings that the latest check no longer reports. A change in impact counts
        // too, as when the block of a plain duplicate is deleted.
        let current: HashSet<_> = self
            .findings
            .list(path)
            .iter()
            .map(|it| (it.subject(), it.harm()))
            .collect();
        let resolved: HashSet<_> = review
            .checkout
            .list(path)
            .iter()
            .filter(|it| !current.contains(&(it.subject(), it.harm())))
            .map(|it| it.subject())
            .collect();
        let is_kept =
            |finding: &Finding| is_cross_stack(finding) && !resolved.contains(&finding.subject());
        vec![
            self.of_single_stacks(path),
            self.list_reviewed(review, path, is_kept),
        ]
    }

    /// Returns the problems in a file that don't involve comparing stacks. Their fixes don't change
    /// any state.
    pub fn of_single_stacks(&self, path: &Path) -> FileProblems<'_> {
        self.list_checked(path, |finding| !is_cross_stack(finding))
    }

    fn list_checked(&self, path: &Path, is_wanted: impl Fn(&Finding) -> bool) -> FileProblems<'_> {
        let links: BTreeSet<&Path> = self.snapshot.links_to(path).map(|link| &**link).collect();
        let mut seen = HashSet::new();
        let findings = [path]
            .into_iter()
            .chain(links)
            .flat_map(|name| self.findings.list(name))
            .filter(|finding| is_wanted(finding) && seen.insert(Arc::as_ptr(finding)));
        let mut file = FileProblems::new(&self.snapshot, path, findings.map(Arc::as_ref));
        for problem in &mut file.problems {
            if let Some(Step::Revise(revise)) = problem.text.step()
                && let Some(fallback) = revise.fallback_without_base()
            {
                problem.text.set_step(fallback);
            }
        }
        self.with_uncertainties(file)
    }

    fn list_reviewed<'a>(
        &self,
        review: &'a EditorReview,
        path: &Path,
        is_wanted: impl Fn(&Finding) -> bool,
    ) -> FileProblems<'a> {
        let findings = review
            .list(path)
            .iter()
            .filter(|entry| is_wanted(&entry.finding))
            .map(|entry| (&entry.finding, entry.edit.as_ref()));
        self.with_uncertainties(FileProblems::with_edits(&review.snapshot, path, findings))
    }

    /// Adds a caveat to each problem that relies on cached state older than the base revision.
    fn with_uncertainties<'a>(&self, mut file: FileProblems<'a>) -> FileProblems<'a> {
        for problem in &mut file.problems {
            if let Some(note) = self.describe_old_states(file.snapshot, problem) {
                problem.text.add_caveat(note);
            }
        }
        file
    }

    fn describe_old_states(&self, snapshot: &Snapshot, problem: &Problem) -> Option<String> {
        let old: BTreeSet<_> = list_state_sources(problem.main())
            .filter(|id| self.old_states.contains(id))
            // Findings based on assumed state already have a note of their own.
            .filter(|id| {
                snapshot
                    .stacks
                    .get_lazy(*id)
                    .is_some_and(|stack| stack.assumed.is_none())
            })
            .collect();
        let base = &self
            .bases
            .find(&snapshot.stacks.lazy(*old.first()?).directory)?
            .name;
        let names = describe_stacks(old.iter());
        Some(format!("the cached state of {names} is older than {base}"))
    }
}

/// Lists the stacks whose state a finding relies on, up to a limit. Empty for findings that only
/// depend on the configuration.
pub fn list_state_sources(finding: &Finding) -> impl Iterator<Item = StackId> {
    let own = if finding.is_data_loss() {
        finding.stack()
    } else {
        None
    };
    finding.source_stacks().take(MAX_SEARCHED_STATES).chain(own)
}
