//! Tests the `scratch` invariant, about a *scratch copy*: a stack with neither state nor a backend,
//! such as `live/web` copied to `temp/web` for an experiment. Its resources must still be assigned
//! their identities (the IDs by which we recognize an object across stacks). But since the copy may
//! never be deployed, it must not add or remove a warning, for example about duplicates.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

use super::case::{append, list_plain_stacks};
use super::case_run::CaseRun;
use super::law::Violations;
use super::verdict::{Verdict, compare, list_missing};

/// The backend that the copies declare.
#[derive(Clone, Copy, PartialEq)]
enum Backend {
    None,
    Http,
}

pub fn scratch_copy_has_identities_but_does_not_affect_warnings(case: &CaseRun) -> Violations {
    // Copies with a backend look deployed, so they show which identities to expect.
    let expected = list_predicted_identities(&with_copies(case, "temp", Backend::Http));
    if expected.is_empty() {
        return None;
    }
    let scratch = with_copies(case, "temp", Backend::None);
    // The analysis predicts no identities under a `test` directory. Copies there can't be
    // duplicates, so they show which errors and warnings to expect.
    let control = with_copies(case, "test", Backend::None);
    let mut violations = list_missing("lacks", &expected, &list_predicted_identities(&scratch));
    violations.extend(compare(&list_failures(&control), &list_failures(&scratch)));
    Some(violations)
}

/// Analyzes the case after copying each root module, without its state, to `{folder}/copy0`,
/// `{folder}/copy1` and so on. Terragrunt units aren't copied.
fn with_copies(case: &CaseRun, folder: &str, backend: Backend) -> Snapshot {
    let fixture = case.write_without_plans();
    // Prefer the files from before the edit. A block that the edit deletes then reappears in the
    // copy, where it could be mistaken for a move.
    let original = Fixture::new(case.base.as_ref().unwrap_or(&case.files));
    for (number, stack) in list_plain_stacks(&original.snapshot()).enumerate() {
        // If other directories have a backend, one without a backend is only recognized as a stack
        // by its provider block, so make sure that every copy has one.
        let mut text = "provider \"null\" {}\n".to_owned();
        if backend == Backend::Http {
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

/// Lists the resources of the copies under `temp` as `ADDRESS IDENTITY`, with the identity that
/// each would have once applied.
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
