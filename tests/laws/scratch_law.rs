//! Tests the `scratch` invariant: a stack with neither state nor a backend still gets the usual
//! identities, but they neither add nor remove a warning. For example, copying `live/web` to
//! `temp/web` for an experiment must not fail `check` with duplicates, because the copy may never
//! be deployed.
//!
//! The test copies each root module, and compares the copies with ones that have a backend, and
//! with ones that get no identities at all.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

use super::case::{append, list_plain_stacks};
use super::case_run::CaseRun;
use super::law::Violations;
use super::verdict::{Verdict, compare, list_missing};

/// Analyzes the case with a stateless copy of each root module added under `folder`.
fn with_copies(case: &CaseRun, folder: &str, has_backend: bool) -> Snapshot {
    let fixture = case.write_without_plans();
    // Copying the base makes a deleted block look as if it had moved.
    let original = Fixture::new(case.base.as_ref().unwrap_or(&case.files));
    for (number, stack) in list_plain_stacks(&original.snapshot()).enumerate() {
        // In a repository with backends, only a provider block makes a directory a stack.
        let mut text = "provider \"null\" {}\n".to_owned();
        if has_backend {
            text += &formatdoc! {r#"
                terraform {{
                  backend "http" {{ address = "http://copy/{number}" }}
                }}
            "#};
        }
        for file in &stack.module().unwrap().files {
            for block in file.blocks() {
                if ["provider", "resource", "locals", "variable"].contains(&block.keyword) {
                    text += &format!("{}\n", file.source().slice(block.span));
                }
            }
        }
        append(
            &fixture.path(&format!("{folder}/copy{number}/main.tf")),
            &text,
        );
    }
    fixture.snapshot()
}

/// Lists the resources of the copies under `temp`, as `ADDRESS IDENTITY`.
fn list_predicted_identities(snapshot: &Snapshot) -> BTreeSet<String> {
    let copies = list_plain_stacks(snapshot).filter(|stack| stack.name.starts_with("temp/"));
    let rows = copies.flat_map(|stack| stack.rows.unpack_all());
    rows.filter_map(|row| Some(format!("{} {}", row.address, row.predicted_claim()?)))
        .collect()
}

/// Lists the errors and warnings, naming the copies as if they were all under `temp`.
fn list_failures(snapshot: &Snapshot) -> BTreeSet<String> {
    let findings = Verdict::new(snapshot).findings.into_iter();
    findings
        .filter(|it| it.starts_with("error") || it.starts_with("warning"))
        .map(|it| it.replace("test/copy", "temp/copy"))
        .collect()
}

pub fn a_scratch_copy_has_identities_that_change_no_warning(case: &CaseRun) -> Violations {
    let expected = list_predicted_identities(&with_copies(case, "temp", true));
    if expected.is_empty() {
        return None;
    }
    let scratch = with_copies(case, "temp", false);
    // No identities are predicted below `test`, which makes it the control.
    let control = with_copies(case, "test", false);
    let mut violations = list_missing("lacks", &expected, &list_predicted_identities(&scratch));
    violations.extend(compare(&list_failures(&control), &list_failures(&scratch)));
    Some(violations)
}
