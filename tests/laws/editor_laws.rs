//! An editor shows the problems of `check --since` in the edited file, whatever else it has open.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_checks::{Finding, FindingGroup};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::WorkspaceExtent;
use gantrycd_support::fixture::Fixture;

use super::case_run::CaseRun;
use super::edit::ReviewedEdit;
use super::editor_view::{list_verdicts, show};
use super::law::{Violations, join};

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

/// Tries the edit with its states and without them.
fn check_edits(case: &CaseRun, check: impl Fn(&ReviewedEdit) -> Violations) -> Violations {
    join(case.edits()?.iter().filter_map(check).collect())
}

pub fn the_editor_has_each_problem_and_victim_of_a_report(case: &CaseRun) -> Violations {
    check_edits(case, |reviewed| {
        let ReviewedEdit {
            snapshot, shown, ..
        } = reviewed;
        let mut missing = Vec::new();
        let list_missing = |finding: &Finding| {
            let mut verdicts = list_verdicts(snapshot, finding);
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
        for group in FindingGroup::by_subject(snapshot, &reviewed.findings) {
            // The note at a typed block stands for both ends of a possible collision.
            if group.main.asks_for_scope() && group.findings().any(|it| list_missing(it).is_empty())
            {
                continue;
            }
            missing.extend(group.findings().flat_map(list_missing));
        }
        Some(missing)
    })
}

pub fn an_unrelated_repository_changes_no_problem(case: &CaseRun) -> Violations {
    check_edits(case, |reviewed| {
        let other = Fixture::new(OTHER_REPOSITORY);
        let root = &reviewed.snapshot.root;
        let members = BTreeSet::from([root.clone(), other.workspace().root]);
        let parent = root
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
        let alone = &reviewed.shown;
        let together = show(window, &reviewed.edit.older);
        let differences = alone.symmetric_difference(&together);
        Some(
            differences
                .map(|it| format!("{it:?}, alone: {}", alone.contains(it)))
                .collect(),
        )
    })
}

pub fn each_new_problem_is_in_the_only_edited_file(case: &CaseRun) -> Violations {
    check_edits(case, |reviewed| {
        let ReviewedEdit {
            snapshot, shown, ..
        } = reviewed;
        let older = &reviewed.edit.older;
        let edited = older
            .keys()
            .next()
            .filter(|it| older.len() == 1 && it.exists())?;
        let hidden = FindingGroup::by_subject(snapshot, &reviewed.findings)
            .into_iter()
            .filter(|group| {
                let mut verdicts = group.findings().flat_map(|it| list_verdicts(snapshot, it));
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
    })
}
