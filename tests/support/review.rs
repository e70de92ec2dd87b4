//! Runs the review of `check --since` on a fixture, without git.

use std::collections::BTreeMap;
use std::path::PathBuf;

use gantrycd_analysis::{Analyzer, Branch};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Finding, Findings, Reviewer};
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
    let (workspace, analyzer) = (&mut fixture.workspace(), &mut Analyzer::default());
    let (snapshot, _) = analyzer.update(workspace);
    let (editor, revision) = (&Settings::default(), "origin/main");
    let mut all = Findings::new(&snapshot, editor);
    let checkout = &all.by_file().clone();
    if !newer.is_empty() {
        let branch = Branch {
            checkout: &snapshot,
            revision,
            older,
            newer,
        };
        all.update_for_merge((workspace, analyzer), branch, editor);
    }
    let merge = all.snapshot().merge.clone();
    let reviewer = Reviewer {
        workspace,
        analyzer,
        editor,
        revision,
        files: merge.as_ref().map_or(older, |it| &it.older),
        filtered: &Default::default(),
        checkout,
        arrived_at: Default::default(),
    };
    reviewer.review(all, None, |_| {}).new
}
