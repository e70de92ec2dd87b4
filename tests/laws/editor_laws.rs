//! Tests five invariants about what the editor shows for an edit. Each is described on its
//! function: `review`, `gate`, `proof`, `window` and `edited-file`.
//!
//! For example, if deleting a topic makes `check --since` (the *gate*) fail because another stack
//! reads it, the editor must show the same problem, in the file that the topic was deleted from.

use std::collections::BTreeSet;
use std::iter::zip;
use std::sync::Arc;

use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Finding, FindingGroup, ReviewedFinding, Severity};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::WorkspaceExtent;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::review_for_editor;
use indoc::indoc;

use super::case_run::CaseRun;
use super::edit::ReviewedEdit;
use super::editor_view::{list_problems, list_verdicts, show};
use super::law::{Violations, join};

/// Labels for the variants of an edit that [`CaseRun::views`] returns, in the same order.
pub const VIEWS: [&str; 3] = ["with states", "without states", "without set-up"];

/// A repository that shares no object with any case, but contains things that affect how stacks are
/// discovered: settings, a backend and a Terragrunt unit.
const OTHER_REPOSITORY: &str = indoc! {r#"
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
"#};

/// Runs `check` on the edit with state, without state and without any setup, and labels each
/// violation accordingly.
fn check_edits(case: &CaseRun, check: impl Fn(&ReviewedEdit) -> Violations) -> Violations {
    join(
        zip(VIEWS, case.views()?)
            .filter_map(|(view, edit)| {
                Some(
                    check(edit)?
                        .iter()
                        .map(|it| format!("{view}: {it}"))
                        .collect(),
                )
            })
            .collect(),
    )
}

/// `review`: the editor shows every problem and affected stack that `check --since` reports, with
/// at least the same severity.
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
                    .map(|it| format!("{it:?}: {}", finding.text.title)),
            )
        };
        for group in FindingGroup::by_subject(snapshot, &reviewed.findings) {
            // A possible collision that depends on an unknown scope only needs a note on the edited
            // block, rather than on both sides.
            if group.main.asks_for_scope() && group.findings().any(|it| list_missing(it).is_empty())
            {
                continue;
            }
            missing.extend(group.findings().flat_map(list_missing));
        }
        Some(missing)
    })
}

/// `gate`: `check --since` reports every problem that the editor shows, as either new or
/// preexisting.
pub fn a_report_has_each_problem_of_the_editor(case: &CaseRun) -> Violations {
    check_edits(case, |reviewed| {
        let stacks = |finding: &Finding| finding.involved_stacks().collect::<BTreeSet<_>>();
        let is_reported = |shown: &Finding| {
            reviewed
                .gate
                .findings
                .iter()
                .any(|ReviewedFinding { finding, .. }| {
                    finding.code == shown.code
                        && stacks(finding) == stacks(shown)
                        && (finding.severity == Severity::Error)
                            == (shown.severity == Severity::Error)
                })
        };
        let mut missing = Vec::new();
        for problem in list_problems(&reviewed.editor) {
            // Only the editor asks for the scope of a block that is being typed.
            let unreported = problem
                .findings()
                .filter(|it| !it.asks_for_scope() && !is_reported(it));
            missing.extend(unreported.map(Finding::message));
        }
        Some(missing)
    })
}

/// `proof`: assuming state for a stack that has none never removes or downgrades an error or
/// warning that plain `check` finds without the assumption.
pub fn an_assumption_weakens_no_finding(case: &CaseRun) -> Violations {
    check_edits(case, |reviewed| {
        let stacks = &reviewed.gate.snapshot.stacks;
        let is_assumed = |id| stacks.get_lazy(id).is_some_and(|it| it.assumed.is_some());
        if !stacks.ids().any(is_assumed) {
            return None;
        }
        let is_kept = |proof: &Finding| {
            list_problems(&reviewed.editor).any(|problem| {
                problem.findings().any(|finding| {
                    finding.severity >= proof.severity
                        && proof
                            .involved_stacks()
                            .all(|id| finding.involved_stacks().any(|own| own == id))
                })
            })
        };
        let proofs =
            reviewed.editor.findings.all().filter(|it| {
                it.severity >= Severity::Warning && it.involved_stacks().any(is_assumed)
            });
        Some(
            proofs
                .filter(|it| !is_kept(it))
                .map(Finding::message)
                .collect(),
        )
    })
}

/// `window`: opening an unrelated repository in the same editor window doesn't change any problem.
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
        // Put the other repository behind its base, so that the whole window is reviewed as a
        // merge.
        let newer = [(
            other.path("unit/main.tf"),
            FileVersion::Content(b"locals {}\n"[..].into()),
        )]
        .into();
        let together = show(&review_for_editor(window, &reviewed.edit.older, &newer));
        let differences = alone.symmetric_difference(&together);
        Some(
            differences
                .map(|it| format!("{it:?}, alone: {}", alone.contains(it)))
                .collect(),
        )
    })
}

/// `edited-file`: if only one file is edited, the editor shows every new problem in that file.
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
                !verdicts.any(|(code, own, other)| {
                    // The editor also marks a deleted output in the stack that declared it, so
                    // accept the two stacks in either order.
                    let sides = [(code, own.clone(), other.clone()), (code, other, own)];
                    shown
                        .iter()
                        .any(|(verdict, path, _)| sides.contains(verdict) && **path == **edited)
                })
            });
        Some(
            hidden
                .map(|it| format!("{}: {}", it.main.code, it.main.text.title))
                .collect(),
        )
    })
}
