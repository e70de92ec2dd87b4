//! Tests the invariants that more evidence, such as a plan, state, a module or a scope, never hides
//! a breaking change.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_analysis::Snapshot;
use gantrycd_identity::ProviderRules;
use gantrycd_plan::{Action, Stack};
use gantrycd_support::fixture::Fixture;

use super::case::{append, list_plain_stacks};
use super::case_run::CaseRun;
use super::law::{Violations, join};
use super::predicted_plan::write_plan;
use super::verdict::{Verdict, compare, list_missing};

pub fn a_plan_that_repeats_the_prediction_changes_no_harm(case: &CaseRun) -> Violations {
    // The next law has the real ones.
    if !case.plans.is_empty() {
        return None;
    }
    let (fixture, mut trials) = (case.write(), Vec::new());
    let snapshot = fixture.snapshot();
    for stack in list_plain_stacks(&snapshot) {
        if let Some(plan) = write_plan(&snapshot, stack) {
            let planned = fixture.snapshot_with_plan(&stack.name, &plan);
            assert!(
                planned.stacks.plan(stack.id).plan.is_some(),
                "{}: the plan does not fit",
                case.name
            );
            let differences = compare(&case.predict().harms, &Verdict::new(&planned).harms);
            trials.push(Vec::from_iter(
                differences
                    .iter()
                    .map(|it| format!("the plan of {} {it}", stack.id)),
            ));
        }
    }
    join(trials)
}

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

pub fn a_real_plan_hides_no_harm_and_adds_none_to_a_right_prediction(case: &CaseRun) -> Violations {
    if case.plans.is_empty() {
        return None;
    }
    let fixtures = [case.write_without_plans(), case.write()];
    let [without, with] = fixtures.each_ref().map(Fixture::snapshot);
    let (predicted, planned) = (case.predict(), Verdict::new(&with));
    if predicted.gaps.is_empty() && list_removals(&without) == list_removals(&with) {
        return Some(compare(&predicted.harms, &planned.harms));
    }
    Some(list_missing("loses", &predicted.harms, &planned.harms))
}

/// The settings with the only account, project or subscription in the state of a stack.
pub fn write_scope(stack: &Stack) -> Option<String> {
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

pub fn a_state_a_module_or_a_scope_hides_no_harm(case: &CaseRun) -> Violations {
    let (fixture, harms) = (case.write_without_plans(), &case.predict().harms);
    let find_harms = |fixture: &Fixture| Verdict::new(&fixture.snapshot()).harms;
    let (snapshot, mut trials) = (fixture.snapshot(), Vec::new());
    let mut require = |label: &str, without: &BTreeSet<String>, with: &BTreeSet<String>| {
        if !without.is_empty() {
            trials.push(list_missing(&format!("{label} hides"), without, with));
        }
    };
    for stack in list_plain_stacks(&snapshot) {
        if let Some(state) = stack.local_state() {
            let content = fs::read(&state.path).unwrap();
            fs::remove_file(&state.path).unwrap();
            require(
                &format!("the state of {}", stack.id),
                &find_harms(&fixture),
                harms,
            );
            fs::write(&state.path, content).unwrap();
        }
    }
    let remote = case
        .files
        .replace("source = \"../", "source = \"git::https://shop.example/");
    if remote != case.files {
        require("a module", &find_harms(&Fixture::new(&remote)), harms);
    }
    let scopes = String::from_iter(list_plain_stacks(&snapshot).filter_map(write_scope));
    if !scopes.is_empty() && !harms.is_empty() && !case.files.contains("scopes") {
        append(&fixture.path("gantrycd.hcl"), &scopes);
        require("a scope", harms, &find_harms(&fixture));
    }
    join(trials)
}
