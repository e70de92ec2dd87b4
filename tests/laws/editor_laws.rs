//! An editor shows the problems of `check --since` in the edited file, whatever else it has open.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks::{Finding, FindingGroup, Findings, Medium, Problem, Reviewer, Severity};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::{Settings, WorkspaceExtent};
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::{OlderFiles, review};

use super::case::ALL_CASES;
use super::deployed_laws::Edit;
use super::law::{assert_law_for, join};

/// It has what changes the discovery of stacks, but shares no object with any case.
const OTHER_REPOSITORY: &str = r#"
#- gantrycd.hcl
scopes = { aws = "unrelated" }
#- plain/main.tf
terraform {
  backend "s3" {
    bucket = "unrelated"
    key    = "plain"
  }
}
#- unit/terragrunt.hcl
#- unit/main.tf
"#;

/// The code of a finding, its stack, and one stack that has a part in it.
type Verdict = (&'static str, String, String);

fn list_verdicts(snapshot: &Snapshot, finding: &Finding) -> Vec<Verdict> {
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
fn show(mut workspace: Workspace, older: &OlderFiles) -> BTreeSet<(Verdict, Arc<Path>, Severity)> {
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

/// Tries each edit with its states and without them.
fn assert_for_edits(law: &str, check: impl Fn(&Edit) -> Option<Vec<String>>) {
    assert_law_for(ALL_CASES.iter(), law, 200, |case| {
        let edit = Edit::new(case)?;
        let trials = [check(&edit), check(&edit.without_states())];
        join(trials.into_iter().flatten().collect())
    });
}

#[test]
fn the_editor_has_each_problem_and_victim_of_a_report() {
    assert_for_edits("review", |Edit { fixture, older }| {
        let shown = show(fixture.workspace(), older);
        let snapshot = fixture.snapshot();
        let mut missing = Vec::new();
        let list_missing = |finding: &Finding| {
            let mut verdicts = list_verdicts(&snapshot, finding);
            verdicts.retain(|verdict| {
                !shown
                    .iter()
                    .any(|(own, _, severity)| own == verdict && *severity >= finding.severity)
            });
            Vec::from_iter(
                verdicts
                    .iter()
                    .map(|it| format!("{it:?}: {}", finding.title)),
            )
        };
        for group in FindingGroup::by_subject(&snapshot, &review(fixture, older)) {
            // The note at a typed block stands for both ends of a possible collision.
            if group.main.asks_for_scope() && group.findings().any(|it| list_missing(it).is_empty())
            {
                continue;
            }
            missing.extend(group.findings().flat_map(list_missing));
        }
        Some(missing)
    });
}

#[test]
fn an_unrelated_repository_changes_no_problem() {
    let other = Fixture::new(OTHER_REPOSITORY);
    assert_for_edits("window", |Edit { fixture, older }| {
        let alone = fixture.workspace();
        let members = BTreeSet::from([alone.root.clone(), other.workspace().root]);
        let parent = alone
            .root
            .ancestors()
            .find(|it| other.path("").starts_with(it))
            .unwrap();
        let registry = Arc::new(IdentityRegistry::built_in());
        let mut window = Workspace::list(
            parent,
            WorkspaceExtent::Window(members),
            registry,
            Arc::default(),
        );
        window.read_configuration();
        window.load_all();
        let [alone, together] = [alone, window].map(|it| show(it, older));
        let differences = alone.symmetric_difference(&together);
        Some(
            differences
                .map(|it| format!("{it:?}, alone: {}", alone.contains(it)))
                .collect(),
        )
    });
}

#[test]
fn each_new_problem_is_in_the_only_edited_file() {
    assert_for_edits("edited-file", |Edit { fixture, older }| {
        let edited = older
            .keys()
            .next()
            .filter(|it| older.len() == 1 && it.exists())?;
        let shown = show(fixture.workspace(), older);
        let snapshot = fixture.snapshot();
        let findings = review(fixture, older);
        let hidden = FindingGroup::by_subject(&snapshot, &findings)
            .into_iter()
            .filter(|group| {
                let mut verdicts = group.findings().flat_map(|it| list_verdicts(&snapshot, it));
                !verdicts.any(|verdict| {
                    shown
                        .iter()
                        .any(|(own, path, _)| *own == verdict && **path == **edited)
                })
            });
        Some(
            hidden
                .map(|it| format!("{}: {}", it.main.code, it.main.title))
                .collect(),
        )
    });
}
