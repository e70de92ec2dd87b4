//! Tests edits to stack `b`, which shares objects with stack `a`. `check --plan` must report
//! exactly the effects that the real apply has on `a`. Without a plan, `check` may miss an effect,
//! but must not report a false one.
//!
//! The real runs take minutes, so they are recorded with
//! `cargo xtask record_the_plans_and_effects`.

pub mod edit;
pub mod recording;
pub mod rounds;
pub mod stacks;
mod verdict;

use std::collections::BTreeSet;
use std::slice;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::{law_cases, packed};
use serde_json::json;

use self::edit::{Edit, Effects};
use self::recording::{Cases, recording_name};
use crate::tools::provider::{check, text};

/// The stacks share objects of at least this many types.
const SHARED_TYPES: usize = 40;

/// The cases in which the prediction misses an effect. `docs/contributing/trials.md` counts them.
const SILENT: &[&str] = &[
    "deleted-key-in-default",
    "destroy-option",
    "replace-option",
    "together",
    "var-option",
];

#[test]
#[ignore = "slow"]
fn findings_equal_the_effects_of_terraform() {
    compare_cases(Tool::Terraform);
}

#[test]
#[ignore = "slow"]
fn findings_equal_the_effects_of_opentofu() {
    compare_cases(Tool::OpenTofu);
}

fn compare_cases(tool: Tool) {
    let cases: Cases = packed::read_recording(&recording_name(tool));
    let real_effects = |name: &str| cases[name].effects.as_ref().unwrap();
    let mut mistakes = Vec::new();
    let mut compare = |name: &str, edits: &[Edit], real: &Effects| {
        let workspace = restore_workspace(tool, &cases, name, edits);
        let verdict = verdict::compare(name, workspace.root(), real);
        mistakes.extend(verdict.mistakes.iter().map(|it| format!("{name}: {it}")));
        if verdict.is_silent != SILENT.contains(&name) {
            mistakes.push(format!("{name}: is_silent is {}", verdict.is_silent));
        }
        if name == rounds::REFUSED {
            assert!(count_shared_types(&workspace) >= SHARED_TYPES);
        }
    };
    for round in rounds::everyday_rounds() {
        let listed = round.edits.iter().flat_map(|edit| edit.effects.clone());
        assert_eq!(
            *real_effects(round.name),
            listed.collect(),
            "{}",
            round.name
        );
        compare(round.name, &round.edits, real_effects(round.name));
        for edit in round.separate_edits(tool) {
            compare(edit.name, slice::from_ref(edit), &edit.effects);
        }
    }
    let round = rounds::destroy_round();
    assert!(real_effects(round.name).len() > SHARED_TYPES);
    compare(round.name, &round.edits, real_effects(round.name));
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// The workspace of a case as it was before the apply, with the plan of `b` in `plan.json`.
fn restore_workspace(tool: Tool, cases: &Cases, name: &str, edits: &[Edit]) -> Example {
    let workspace = stacks::write(tool);
    let base = law_cases::read_files(&workspace);
    let input = stacks::edit(&workspace, edits);
    let Some(case) = cases.get(name).filter(|case| case.input == input) else {
        panic!(
            "the recording of {name} is outdated: run `cargo xtask record_the_plans_and_effects`"
        );
    };
    for (stack, state) in ["a", "b"].iter().zip(&case.states) {
        workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    }
    law_cases::export(
        &format!("{}-{name}", tool.name()),
        &base,
        &workspace,
        json!({ "b": case.plan }),
    );
    workspace.write("plan.json", case.plan.to_string());
    workspace
}

/// The number of types for which the binary finds a duplicate.
fn count_shared_types(workspace: &Example) -> usize {
    let duplicates = check(workspace.root(), &["--only=duplicate-identity"]);
    let types = duplicates.iter().filter_map(|finding| {
        text(&finding["address"])
            .split('.')
            .find(|part| part.starts_with("aws_"))
    });
    types.collect::<BTreeSet<_>>().len()
}
