//! Runs a *review*, which compares a workspace with a base revision to tell new findings from
//! preexisting ones. Both `check --since` (the CI *gate*) and the language server do this.
//!
//! These helpers need no Git repository: the fixture contains the edited files, and the caller
//! supplies their older versions.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use gantrycd_analysis::{Analyzer, BaseRevision, BaseRevisions, Branch};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{CheckRunner, EditorProblems, EditorReview, Finding, Review, Reviewer};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;

use crate::fixture::Fixture;

/// The files that differ in another revision, with their contents there, keyed by absolute path.
pub type OlderFiles = BTreeMap<PathBuf, FileVersion>;

/// Returns the findings that `check --since` reports as new, where `files` holds the base
/// revision's version of each edited file.
pub fn review(fixture: &Fixture, files: &OlderFiles) -> Vec<Finding> {
    review_branch(fixture, files, &OlderFiles::new())
}

/// Like [`review`], for a branch that is behind its base. `older` contains the edited files as of
/// the merge base, and `newer` the files that have changed on the base branch since then.
pub fn review_branch(fixture: &Fixture, older: &OlderFiles, newer: &OlderFiles) -> Vec<Finding> {
    list_new(&review_for_gate(fixture, older, newer))
}

/// Returns a review's new findings, leaving out the preexisting ones.
pub fn list_new(review: &Review) -> Vec<Finding> {
    review
        .findings
        .iter()
        .filter(|it| it.is_new)
        .map(|it| it.finding.clone())
        .collect()
}

/// Like [`review_branch`], but returns the full result, including preexisting findings.
pub fn review_for_gate(fixture: &Fixture, older: &OlderFiles, newer: &OlderFiles) -> Review {
    run(fixture.workspace(), Analyzer::default(), older, newer).1
}

/// Returns the problems from which the language server derives its diagnostics and code actions.
/// See [`review_branch`] for `older` and `newer`.
pub fn review_for_editor(
    mut workspace: Workspace,
    older: &OlderFiles,
    newer: &OlderFiles,
) -> EditorProblems {
    let mut analyzer = Analyzer::default();
    analyzer.update(&mut workspace);
    // As the language server does, give the analyzer the base revision's files up front.
    let overlay = workspace.build_overlay(older.clone());
    analyzer.set_base(&mut workspace, Some(&overlay));
    let (mut problems, review) = run(workspace, analyzer, older, newer);
    problems.review = Some(Arc::new(EditorReview::new(review)));
    problems
}

/// Returns the problems that a plain check of the workspace finds, and the review against the base.
pub fn run(
    mut workspace: Workspace,
    mut analyzer: Analyzer,
    older: &OlderFiles,
    newer: &OlderFiles,
) -> (EditorProblems, Review) {
    let (snapshot, _) = analyzer.update(&mut workspace);
    let settings = &Settings::default();
    let bases = &BaseRevisions::for_all(BaseRevision {
        name: "origin/main".to_owned(),
        // Only a state that was cached at the start of the epoch predates the base.
        arrived_at: Some(SystemTime::UNIX_EPOCH + Duration::from_hours(24)),
        ..BaseRevision::default()
    });
    let mut runner = CheckRunner::new(&snapshot, settings);
    let problems = EditorProblems::new(&snapshot, runner.by_file().clone());
    // If the base branch has moved on, review the result of merging with it.
    if !newer.is_empty() {
        let branch = Branch {
            checkout: &snapshot,
            bases,
            older,
            newer,
        };
        runner.update_for_merge((&mut workspace, &mut analyzer), branch, settings);
    }
    let reviewer = Reviewer {
        workspace: &mut workspace,
        analyzer: &mut analyzer,
        editor: settings,
        bases,
        // Compare with `older`, or with the tip of the base branch if it was merged in above.
        files: runner
            .snapshot()
            .merge
            .as_ref()
            .map_or(older, |it| &it.older),
        // This lists the files whose base version can't be restored without running a Git filter.
        filtered: &Default::default(),
        checkout: &problems.findings,
    };
    // Pass no unversioned files, and a callback that leaves each finding's severity as it is.
    let review = reviewer.review(&runner, None, |_| {});
    (problems, review)
}
