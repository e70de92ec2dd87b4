//! Tests three invariants which require that more evidence never hides a conflict between stacks.
//! Each is a public function, whose comment starts with its short name.
//!
//! For example, if the configuration and state alone (the *prediction*) show that stack `a` breaks
//! stack `b`, passing `--plan` must not make that warning disappear. The tests analyze a workspace
//! with and without one piece of evidence, and compare the `Verdict`s. A verdict's
//! `conflicting_pairs` are the pairs of stacks with an error or warning between them, and its
//! `gaps` are what couldn't be checked.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_analysis::Snapshot;
use gantrycd_identity::ProviderRules;
use gantrycd_plan::{Action, Stack};
use gantrycd_support::fixture::Fixture;

use super::case::{append, list_plain_stacks};
use super::case_run::CaseRun;
use super::law::{Violations, combine_attempts};
use super::predicted_plan::predict_plan;
use super::verdict::{Verdict, compare, list_missing};

/// `plan`: a plan that does exactly what the analysis predicts produces the same conflicts.
/// The test generates this plan itself, so it proves nothing about providers.
pub fn plan_that_matches_the_prediction_reports_the_same_conflicts(case: &CaseRun) -> Violations {
    // Cases with recorded plans are covered by `real-plan`.
    if !case.plans.is_empty() {
        return None;
    }
    let (fixture, mut attempts) = (case.write(), Vec::new());
    let snapshot = fixture.snapshot();
    for stack in list_plain_stacks(&snapshot) {
        if let Some(plan) = predict_plan(&snapshot, stack) {
            let planned = fixture.snapshot_with_plan(&stack.name, &plan);
            assert!(
                planned.stacks.plan(stack.id).plan.is_some(),
                "{}: the generated plan was rejected",
                case.name
            );
            let differences = compare(
                &case.verdict_without_plans().conflicting_pairs,
                &Verdict::new(&planned).conflicting_pairs,
            );
            attempts.push(Vec::from_iter(
                differences
                    .iter()
                    .map(|it| format!("the plan of {} {it}", stack.id)),
            ));
        }
    }
    combine_attempts(attempts)
}

/// Lists the resource instances (*rows*) whose object the next apply removes, or whose action is
/// unknown, as `STACK ADDRESS ACTION`.
fn list_removals(snapshot: &Snapshot) -> BTreeSet<String> {
    let mut removals = BTreeSet::new();
    for stack in list_plain_stacks(snapshot) {
        for row in stack.rows.unpack_all() {
            if row.change.action.removes_object() || row.change.action == Action::Unknown {
                removals.insert(format!(
                    "{} {} {:?}",
                    stack.id,
                    row.planned_address(),
                    row.change.action
                ));
            }
        }
    }
    removals
}

/// `real-plan`: a plan recorded from Terraform or OpenTofu never hides a predicted conflict. If the
/// prediction left nothing unchecked and removes the same objects, the plan adds no conflict
/// either.
pub fn recorded_plan_confirms_the_predicted_conflicts(case: &CaseRun) -> Violations {
    if case.plans.is_empty() {
        return None;
    }
    let fixtures = [case.write_without_plans(), case.write()];
    let [without, with] = fixtures.each_ref().map(Fixture::snapshot);
    let (predicted, planned) = (case.verdict_without_plans(), Verdict::new(&with));
    if predicted.gaps.is_empty() && list_removals(&without) == list_removals(&with) {
        return Some(compare(
            &predicted.conflicting_pairs,
            &planned.conflicting_pairs,
        ));
    }
    Some(list_missing(
        "loses",
        &predicted.conflicting_pairs,
        &planned.conflicting_pairs,
    ))
}

/// Returns a `stack` block for `gantrycd.hcl` that sets a stack's scope to the account, project or
/// subscription in its state. Returns `None` unless the state contains exactly one.
pub fn scope_block(stack: &Stack) -> Option<String> {
    let scopes = BTreeSet::from_iter(stack.records().filter_map(|record| {
        let rules = ProviderRules::for_type(&record.row.address.resource_type);
        Some((rules.name, rules.behavior.recorded_scope(&record.row)?))
    }));
    let (provider, id) = scopes.first().filter(|_| scopes.len() == 1)?;
    Some(format!(
        "\nstack \"{}\" {{ scopes = {{ {provider} = \"{id}\" }} }}\n",
        stack.id.name()
    ))
}

/// `evidence`: adding a state, module or scope (such as an AWS account) never hides a conflict that
/// was found without it.
pub fn more_evidence_never_hides_a_conflict(case: &CaseRun) -> Violations {
    let fixture = case.write_without_plans();
    let conflicting_pairs = &case.verdict_without_plans().conflicting_pairs;
    let find_conflicts = |fixture: &Fixture| Verdict::new(&fixture.snapshot()).conflicting_pairs;
    let (snapshot, mut attempts) = (fixture.snapshot(), Vec::new());
    // Every conflict found `without` the evidence must also be found `with` it.
    let mut require_none_hidden =
        |evidence: &str, without: &BTreeSet<String>, with: &BTreeSet<String>| {
            if !without.is_empty() {
                attempts.push(list_missing(&format!("{evidence} hides"), without, with));
            }
        };
    // Withhold one stack's state at a time.
    for stack in list_plain_stacks(&snapshot) {
        if let Some(state) = stack.local_state() {
            let content = fs::read(&state.path).unwrap();
            fs::remove_file(&state.path).unwrap();
            require_none_hidden(
                &format!("the state of {}", stack.id),
                &find_conflicts(&fixture),
                conflicting_pairs,
            );
            fs::write(&state.path, content).unwrap();
        }
    }
    // Withhold the local modules by giving them a remote source that hasn't been downloaded.
    let with_remote_modules = case
        .files
        .replace("source = \"../", "source = \"git::https://shop.example/");
    if with_remote_modules != case.files {
        require_none_hidden(
            "a module",
            &find_conflicts(&Fixture::new(&with_remote_modules)),
            conflicting_pairs,
        );
    }
    // Add the scopes that the state shows, unless the case already sets its own.
    let scopes = String::from_iter(list_plain_stacks(&snapshot).filter_map(scope_block));
    if !scopes.is_empty() && !conflicting_pairs.is_empty() && !case.files.contains("scopes") {
        append(&fixture.path("gantrycd.hcl"), &scopes);
        require_none_hidden("a scope", conflicting_pairs, &find_conflicts(&fixture));
    }
    combine_attempts(attempts)
}
