//! Tests `check` and `affected --order` on edits to a realistic organization of six stacks built
//! from public modules. `check` should report the edits that harm another stack and pass the
//! legitimate ones, and `affected --order` should recommend an apply order that works.
//!
//! The edits and their model-labelled results are listed in `organization/edits`. For example:
//!
//! ```text
//! == bucket-label
//! edit data
//! - module "uploads"
//! + module "files"
//! harms web
//! proof loses module.uploads.aws_s3_bucket.this[0] arn
//! finds warning breaks-reader web
//! ```
//!
//! Renaming this module call in stack `data` harms stack `web`. The real plan must prove that by
//! deleting the bucket whose ARN `web` uses, and `check` must report a `breaks-reader` warning.
//!
//! The modules come from <https://github.com/terraform-aws-modules> (Apache-2.0), at the versions
//! named in `organization/live`. The real plans and applies take minutes, so they are recorded with
//! `cargo xtask record_the_organization`. The recording contains none of the modules' code.

pub mod checker;
pub mod edit;
mod proof;
pub mod recording;
pub mod workspace;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_support::{law_cases, packed};
use rayon::prelude::*;

use self::checker::{Checker, is_error_or_warning};
use self::edit::Edit;
use self::recording::{Case, Recording};

pub const RECORDING_NAME: &str = "organization";

// The names of the files in `organization/edits`.

/// Harmful edits to the modules' input variables.
pub const HARMFUL_INPUTS: &str = "harmful_inputs";
/// Harmful edits to block names, outputs, backends and imports.
pub const HARMFUL_OTHERS: &str = "harmful_others";
/// Harmless edits, which are only planned.
pub const LEGITIMATE: &str = "legitimate";
/// Harmless edits that were applied one after another.
pub const HISTORY: &str = "history";

pub static RECORDING: LazyLock<Recording> =
    LazyLock::new(|| packed::read_recording(RECORDING_NAME));

#[test]
#[ignore = "slow"]
fn edits_that_break_another_stack_are_reported_and_harmless_edits_pass() {
    let unedited = restore_unedited();
    // Check without an edited stack, plans or options.
    let findings_before_any_edit = unedited.check("", [], &[]);
    assert_eq!(findings_before_any_edit, BTreeSet::new());
    let files = [HARMFUL_INPUTS, HARMFUL_OTHERS, LEGITIMATE];
    let edits = files.map(|file| edit::read(file, &RECORDING.states));
    let edits = edits.par_iter().flatten();
    let mistakes = edits.flat_map(|edit| judge_planned_edit(edit, &unedited.copy()));
    let mistakes: Vec<_> = mistakes.collect();
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[test]
#[ignore = "slow"]
fn recommended_apply_order_matches_the_order_that_really_succeeds() {
    let mut checker = restore_unedited();
    let edits = edit::read(HISTORY, &RECORDING.states);
    let judge = |edit| judge_applied_edit(edit, &mut checker);
    let mistakes: Vec<_> = edits.iter().flat_map(judge).collect();
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// Rebuilds the organization with its recorded states, without installing its modules.
pub fn restore_unedited() -> Checker {
    let mut checker = Checker::new(workspace::write(&RECORDING.states));
    checker.import_states(&RECORDING.states);
    checker
}

/// Makes an edit in the workspace, and returns what the real tools recorded for it.
fn restore_case(edit: &Edit, checker: &Checker) -> &'static Case {
    let name = &edit.name;
    let configuration_hash = edit.write(&checker.workspace);
    let case = RECORDING.cases.get(name);
    let case = case.filter(|case| case.input == configuration_hash);
    case.unwrap_or_else(|| {
        panic!("the recording of {name} is outdated: run `cargo xtask record_the_organization`")
    })
}

/// Exports a case so that the invariants in `tests/laws` can run on it too. `base` holds the
/// files from before the edit.
fn export_case(name: &str, base: &str, checker: &Checker, case: &Case) {
    let plans = case
        .plans
        .iter()
        .map(|(stack, plan)| (workspace::directory(stack), plan.clone()));
    law_cases::export(
        &format!("organization-{name}"),
        base,
        &checker.workspace,
        plans.collect(),
    );
}

/// Checks an edit with its recorded plans. Returns a message for each wrong result, and for a
/// "harmful" label that the recording doesn't confirm.
fn judge_planned_edit(edit: &Edit, checker: &Checker) -> Vec<String> {
    let base = law_cases::read_files(&checker.workspace);
    let (name, case) = (&edit.name, restore_case(edit, checker));
    export_case(name, &base, checker, case);
    let edited_stack = &edit.stacks[0].stack;
    let findings = checker.check(edited_stack, &case.plans, &[]);
    // `victims` are the stacks on the edit's `harms` line.
    let is_legitimate = edit.victims.is_empty();
    if is_legitimate {
        // The recording omits a plan that failed.
        assert_eq!(case.plans.len(), edit.stacks.len(), "{name}: a plan fails");
        return false_findings(name, findings).collect();
    }
    let mut mistakes = Vec::new();
    if !proof::is_proven(edit, case, &RECORDING.states) {
        mistakes.push(format!("{name}: the real programs do not confirm the harm"));
    }
    // A harmful edit may only go unreported if it is labeled as a known miss.
    let is_miss_labeled_correctly = findings.is_empty() == edit.is_missed;
    if findings != edit.findings || !is_miss_labeled_correctly {
        mistakes.push(format!("{name}: {findings:?}"));
    }
    mistakes
}

/// Replays the applies of a legitimate edit, and returns a message for each false positive or wrong
/// piece of advice about the apply order.
fn judge_applied_edit(edit: &Edit, checker: &mut Checker) -> Vec<String> {
    let base = law_cases::read_files(&checker.workspace);
    let (name, case) = (&edit.name, restore_case(edit, checker));
    // The recording must confirm the expected order, and the error when that order is reversed.
    let applied = case.applies.iter().map(|apply| &apply.stack);
    assert!(applied.eq(&edit.order), "{name}");
    if let Some(error) = &edit.reversed_error {
        assert!(case.reversed_errors.contains(error), "{name}");
    }

    let mut mistakes = Vec::new();
    checker.import_states(&case.applies[0].states_before);
    export_case(name, &base, checker, case);
    // If several stacks are edited, gantrycd-ls must recommend the same order.
    if let [first, .., last] = &edit.order[..] {
        mistakes.extend(false_findings(name, checker.check("", &case.plans, &[])));
        let order = checker.order(edit);
        if order != edit.order {
            mistakes.push(format!("{name}: the order is {order:?}"));
        }
        // Applying the last stack first must be an error that names the stack to wait for, as in
        // `error CODE STACK`. If the last stack has no plan, because planning it already fails at
        // this point, it can't be applied too early.
        if let Some(plan) = case.plans.get(last) {
            let findings = checker.check_before_apply(last, plan);
            let must_wait = |it: &String| it.starts_with("error") && it.ends_with(first);
            if !findings.iter().any(must_wait) {
                mistakes.push(format!("{name}: {last} need not wait: {findings:?}"));
            }
        }
    }
    // In the right order, every apply passes the check.
    for apply in &case.applies {
        checker.import_states(&apply.states_before);
        let findings = checker.check_before_apply(&apply.stack, &apply.plan);
        mistakes.extend(false_findings(name, findings));
    }
    mistakes
}

/// Describes the errors and warnings in `findings`, which are false positives for a legitimate
/// edit.
pub fn false_findings(name: &str, findings: BTreeSet<String>) -> impl Iterator<Item = String> {
    let findings = findings.into_iter();
    findings
        .filter(|finding| is_error_or_warning(finding))
        .map(move |finding| format!("{name}: {finding}"))
}
