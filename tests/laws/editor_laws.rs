//! Tests five invariants about what the editor shows for an edit. Each is a public function, whose
//! comment starts with its short name.
//!
//! For example, if deleting a topic makes `check --since` fail because another stack reads it, the
//! editor must show the same problem, in the file that the topic was deleted from. A *problem*
//! groups the findings that one edit causes.
//!
//! A `ReviewedEdit` holds both results. Its `new_findings` come from `check --since`, and `shown`
//! lists what the editor shows as `(key, file, severity)`. A finding has one *key* for each stack
//! that it involves, of the form `(code, stack it is reported in, involved stack)`.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::BTreeSet;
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
use super::editor_view::{list_finding_keys, list_problems, summarize_problems};
use super::law::{Violations, combine_attempts};

/// A repository that shares no object with any case, but contains things that affect how stacks are
/// discovered: settings, a backend and a Terragrunt unit. Each `#- PATH` line starts a file.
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

/// Calls the closure for three setups: with state, without state, and with neither state nor stacks
/// declared in `gantrycd.hcl`. Each violation is labeled with its setup.
fn check_with_each_setup(
    case: &CaseRun,
    check: impl Fn(&ReviewedEdit) -> Violations,
) -> Violations {
    let mut attempts = Vec::new();
    for (setup, reviewed) in case.reviews_by_setup()? {
        if let Some(violations) = check(reviewed) {
            attempts.push(
                violations
                    .iter()
                    .map(|it| format!("{setup:?}: {it}"))
                    .collect(),
            );
        }
    }
    combine_attempts(attempts)
}

/// `review`: the editor shows every problem and affected stack that `check --since` reports, with
/// at least the same severity.
pub fn editor_shows_everything_that_check_since_reports(case: &CaseRun) -> Violations {
    check_with_each_setup(case, |reviewed| {
        let ReviewedEdit {
            snapshot, shown, ..
        } = reviewed;
        let mut missing = Vec::new();
        let describe_if_not_shown = |finding: &Finding| {
            let mut keys = list_finding_keys(snapshot, finding);
            keys.retain(|key| {
                !shown.iter().any(|(shown_key, _, severity)| {
                    shown_key == key && *severity >= finding.severity
                })
            });
            Vec::from_iter(
                keys.iter()
                    .map(|it| format!("{it:?}: {}", finding.text.title)),
            )
        };
        for group in FindingGroup::by_subject(snapshot, &reviewed.new_findings) {
            // If a conflict depends on an unknown scope (such as the AWS account), it is enough for
            // the editor to show one of its findings, rather than one in each stack.
            if group.main.asks_for_scope()
                && group
                    .findings()
                    .any(|it| describe_if_not_shown(it).is_empty())
            {
                continue;
            }
            missing.extend(group.findings().flat_map(describe_if_not_shown));
        }
        Some(missing)
    })
}

/// `gate`: `check --since` reports every problem that the editor shows, as either new or
/// preexisting.
pub fn check_since_reports_everything_that_the_editor_shows(case: &CaseRun) -> Violations {
    check_with_each_setup(case, |reviewed| {
        let stacks = |finding: &Finding| finding.involved_stacks().collect::<BTreeSet<_>>();
        // Hints, notes and warnings may differ in severity between the two, but errors must agree.
        let is_reported = |shown: &Finding| {
            reviewed
                .check_since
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
            // Findings that ask the user to set a scope are exempt, because only the editor
            // shows them for a block that is being typed.
            let unreported = problem
                .findings()
                .filter(|it| !it.asks_for_scope() && !is_reported(it));
            missing.extend(unreported.map(Finding::message));
        }
        Some(missing)
    })
}

/// `proof`: when a stack has no state, a review assumes that its base revision has been applied.
/// That assumption never removes or downgrades an error or warning that plain `check` finds.
pub fn assumed_state_never_downgrades_a_finding(case: &CaseRun) -> Violations {
    check_with_each_setup(case, |reviewed| {
        let stacks = &reviewed.check_since.snapshot.stacks;
        let is_assumed = |id| stacks.get_lazy(id).is_some_and(|it| it.assumed.is_some());
        if !stacks.ids().any(is_assumed) {
            return None;
        }
        let is_kept = |plain: &Finding| {
            list_problems(&reviewed.editor).any(|problem| {
                problem.findings().any(|finding| {
                    finding.severity >= plain.severity
                        && plain
                            .involved_stacks()
                            .all(|id| finding.involved_stacks().any(|it| it == id))
                })
            })
        };
        // Plain `check` reports these. It has no base revision, so it assumes nothing.
        let plain_findings =
            reviewed.editor.findings.all().filter(|it| {
                it.severity >= Severity::Warning && it.involved_stacks().any(is_assumed)
            });
        Some(
            plain_findings
                .filter(|it| !is_kept(it))
                .map(Finding::message)
                .collect(),
        )
    })
}

/// `window`: opening an unrelated repository in the same editor window doesn't change any problem.
pub fn unrelated_repository_in_the_window_does_not_affect_problems(case: &CaseRun) -> Violations {
    check_with_each_setup(case, |reviewed| {
        let other = Fixture::new(OTHER_REPOSITORY);
        let root = &reviewed.snapshot.root;
        let members = BTreeSet::from([root.clone(), other.workspace().root]);
        // Open the two repositories as one window, rooted at their closest common directory.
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
        // Give the other repository a newer commit on its base branch. That makes the editor review
        // the entire window as a merge, which must not affect this repository either.
        let newer = [(
            other.path("unit/main.tf"),
            FileVersion::Content(b"locals {}\n"[..].into()),
        )]
        .into();
        let together = summarize_problems(&review_for_editor(
            window,
            &reviewed.edit.base_files,
            &newer,
        ));
        let differences = alone.symmetric_difference(&together);
        Some(
            differences
                .map(|it| {
                    format!(
                        "{it:?}, shown without the other repository: {}",
                        alone.contains(it)
                    )
                })
                .collect(),
        )
    })
}

/// `edited-file`: if only one file is edited, that file is where the editor shows each new problem.
pub fn new_problems_are_shown_in_the_edited_file(case: &CaseRun) -> Violations {
    check_with_each_setup(case, |reviewed| {
        let ReviewedEdit {
            snapshot, shown, ..
        } = reviewed;
        let older = &reviewed.edit.base_files;
        let edited = older
            .keys()
            .next()
            .filter(|it| older.len() == 1 && it.exists())?;
        let hidden = FindingGroup::by_subject(snapshot, &reviewed.new_findings)
            .into_iter()
            .filter(|group| {
                let mut keys = group
                    .findings()
                    .flat_map(|it| list_finding_keys(snapshot, it));
                !keys.any(|(code, own, other)| {
                    // The editor also marks a deleted output in the stack that declared it, so
                    // accept the two stacks in either order.
                    let both_orders = [(code, own.clone(), other.clone()), (code, other, own)];
                    shown
                        .iter()
                        .any(|(key, path, _)| both_orders.contains(key) && **path == **edited)
                })
            });
        Some(
            hidden
                .map(|it| format!("{}: {}", it.main.code, it.main.text.title))
                .collect(),
        )
    })
}
