//! Tests edits to stack `b`, which manages many of the same objects as stack `a`. `check --plan`
//! must report exactly the effects that the real apply has on `a`, such as destroying one of its
//! objects. Without a plan, `check` may miss an effect, but must not report a false one.
//!
//! The edits are listed in [`rounds`], where a *round* is a group of edits that are applied
//! together. The real runs take minutes, so they are recorded with `cargo xtask
//! record_the_plans_and_effects`.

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

/// The minimum number of resource types that the two stacks must share, so that the test can't
/// lose its coverage unnoticed.
const SHARED_TYPES: usize = 40;

/// The cases in which `check` is known to miss an effect unless it is given the plan.
/// `docs/accuracy.md` reports how many there are.
const MISSED_WITHOUT_PLAN: &[&str] = &[
    // This edits a variable's default, which the pipeline might override.
    "deleted-key-in-default",
    // These pass an option to `plan`, which the configuration doesn't show.
    "destroy-option",
    "replace-option",
    "var-option",
    // This round includes some of the edits above.
    "together",
];

#[test]
#[ignore = "slow"]
fn findings_match_the_effects_of_real_terraform_applies() {
    compare_cases(Tool::Terraform);
}

#[test]
#[ignore = "slow"]
fn findings_match_the_effects_of_real_opentofu_applies() {
    compare_cases(Tool::OpenTofu);
}

/// Replays each round, and each edit that was also planned on its own, and fails if the findings
/// disagree with the recorded effects.
fn compare_cases(tool: Tool) {
    let cases: Cases = packed::read_recording(&recording_name(tool));
    let real_effects = |name: &str| cases[name].effects.as_ref().unwrap();
    let mut mistakes = Vec::new();
    let mut compare = |name: &str, edits: &[Edit], real: &Effects| {
        let workspace = restore_workspace(tool, &cases, name, edits);
        let verdict = verdict::compare(name, workspace.root(), real);
        mistakes.extend(verdict.mistakes.iter().map(|it| format!("{name}: {it}")));
        if verdict.misses_without_plan != MISSED_WITHOUT_PLAN.contains(&name) {
            mistakes.push(format!(
                "{name}: misses_without_plan is {}",
                verdict.misses_without_plan
            ));
        }
        // Counting once is enough, and this round leaves all the shared resources in place.
        if name == rounds::REFUSED {
            assert!(count_shared_types(&workspace) >= SHARED_TYPES);
        }
    };
    for round in rounds::everyday_rounds() {
        // The real apply must confirm the effects that the edits are expected to have.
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
    // Destroying `b` destroys at least one object of each shared type.
    assert!(real_effects(round.name).len() > SHARED_TYPES);
    compare(round.name, &round.edits, real_effects(round.name));
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// Rebuilds a case's workspace as it was just before the apply, with the plan for `b` in
/// `plan.json`.
fn restore_workspace(tool: Tool, cases: &Cases, name: &str, edits: &[Edit]) -> Example {
    let workspace = stacks::write(tool);
    let base = law_cases::read_files(&workspace);
    let input_hash = stacks::edit(&workspace, edits);
    let Some(case) = cases.get(name).filter(|case| case.input == input_hash) else {
        panic!(
            "the recording of {name} is outdated: run `cargo xtask record_the_plans_and_effects`"
        );
    };
    for (stack, state) in ["a", "b"].iter().zip(&case.states) {
        workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    }
    // Export the case, so that the invariants in `tests/laws` can be checked on it too.
    law_cases::export(
        &format!("{}-{name}", tool.name()),
        &base,
        &workspace,
        json!({ "b": case.plan }),
    );
    workspace.write("plan.json", case.plan.to_string());
    workspace
}

/// Counts the resource types for which `check` reports a duplicate.
fn count_shared_types(workspace: &Example) -> usize {
    let duplicates = check(workspace.root(), &["--only=duplicate-identity"]);
    let types = duplicates.iter().filter_map(|finding| {
        text(&finding["address"])
            .split('.')
            .find(|part| part.starts_with("aws_"))
    });
    types.collect::<BTreeSet<_>>().len()
}
