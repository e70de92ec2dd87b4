//! Compares a fixture with a base revision as `check --since` and the language server do, but
//! without Git.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, BaseRevisions, Branch};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{CheckRunner, EditorProblems, EditorReview, Finding, Review, Reviewer};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;

use crate::fixture::Fixture;

/// The older version of each edited file.
pub type OlderFiles = BTreeMap<PathBuf, FileVersion>;

/// The findings of `check --since`.
pub fn review(fixture: &Fixture, files: &OlderFiles) -> Vec<Finding> {
    review_branch(fixture, files, &OlderFiles::new())
}

/// The same if the revision has `newer` files than the merge base.
pub fn review_branch(fixture: &Fixture, older: &OlderFiles, newer: &OlderFiles) -> Vec<Finding> {
    list_new(&review_for_gate(fixture, older, newer))
}

pub fn list_new(review: &Review) -> Vec<Finding> {
    review
        .findings
        .iter()
        .filter(|it| it.is_new)
        .map(|it| it.finding.clone())
        .collect()
}

pub fn review_for_gate(fixture: &Fixture, older: &OlderFiles, newer: &OlderFiles) -> Review {
    run(fixture.workspace(), Analyzer::default(), older, newer).1
}

/// The value from which the server takes its diagnostics and actions.
pub fn review_for_editor(
    mut workspace: Workspace,
    older: &OlderFiles,
    newer: &OlderFiles,
) -> EditorProblems {
    let mut analyzer = Analyzer::default();
    analyzer.update(&mut workspace);
    let overlay = workspace.build_overlay(older.clone());
    analyzer.set_base(&mut workspace, Some(&overlay));
    let (mut problems, review) = run(workspace, analyzer, older, newer);
    problems.review = Some(Arc::new(EditorReview::new(review)));
    problems
}

/// Returns the problems without the review, and the review.
fn run(
    mut workspace: Workspace,
    mut analyzer: Analyzer,
    older: &OlderFiles,
    newer: &OlderFiles,
) -> (EditorProblems, Review) {
    let (snapshot, _) = analyzer.update(&mut workspace);
    let editor = &Settings::default();
    let bases = &BaseRevisions::named("origin/main");
    let mut all = CheckRunner::new(&snapshot, editor);
    let checked = EditorProblems::new(&snapshot, all.by_file().clone());
    if !newer.is_empty() {
        let branch = Branch {
            checkout: &snapshot,
            bases,
            older,
            newer,
        };
        all.update_for_merge((&mut workspace, &mut analyzer), branch, editor);
    }
    let reviewer = Reviewer {
        workspace: &mut workspace,
        analyzer: &mut analyzer,
        editor,
        bases,
        files: all.snapshot().merge.as_ref().map_or(older, |it| &it.older),
        filtered: &Default::default(),
        checkout: &checked.findings,
    };
    let review = reviewer.review(&all, None, |_| {});
    (checked, review)
}
