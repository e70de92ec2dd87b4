//! The problems that an editor shows for an edit.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks::{Finding, Findings, Medium, Problem, Reviewer, Severity};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::review::OlderFiles;

/// The code of a finding, its stack, and one stack that has a part in it.
type Verdict = (&'static str, String, String);

pub fn list_verdicts(snapshot: &Snapshot, finding: &Finding) -> Vec<Verdict> {
    let name = |id| {
        snapshot
            .stacks
            .get_lazy(id)
            .map(|it| snapshot.name_in_repository(it))
    };
    let own = finding.stack().and_then(name).unwrap_or_default();
    let others = finding
        .involved_stacks()
        .filter_map(name)
        .chain([own.clone()]);
    others
        .map(|other| (finding.code, own.clone(), other))
        .collect()
}

/// The verdicts of all problems, each with the file and the severity of its diagnostic.
pub type EditorView = BTreeSet<(Verdict, Arc<Path>, Severity)>;

pub fn show(mut workspace: Workspace, older: &OlderFiles) -> EditorView {
    let editor = &Settings::default();
    let analyzer = &mut Analyzer::default();
    analyzer.update(&mut workspace);
    let overlay = workspace.build_overlay(older.clone());
    analyzer.set_base(&mut workspace, Some(&overlay));
    let all = Findings::new(&analyzer.update(&mut workspace).0, editor);
    let reviewer = Reviewer {
        workspace: &mut workspace,
        analyzer,
        editor,
        revision: "origin/main",
        files: older,
        filtered: &Default::default(),
        checkout: all.by_file(),
        arrived_at: Default::default(),
    };
    let additions = reviewer.find_additions(&all);
    let layers = additions
        .layers
        .iter()
        .map(|it| (&it.snapshot, &it.findings));
    let mut shown = BTreeSet::new();
    for (snapshot, findings) in layers.chain([(all.snapshot(), all.by_file())]) {
        for (path, _) in findings.files() {
            let kept = findings
                .with_relocated(path)
                .filter(|it| !additions.replaces(snapshot, it));
            for problem in Problem::list(snapshot, kept, Medium::Editor) {
                let verdicts = problem
                    .findings()
                    .flat_map(|it| list_verdicts(snapshot, it.original()));
                shown.extend(verdicts.map(|it| (it, path.clone(), problem.shown.severity)));
            }
        }
    }
    shown
}
