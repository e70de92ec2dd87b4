//! Tests three invariants which require that more evidence never hides a breaking change (a
//! *harm*). Each is described on its function: `plan`, `real-plan` and `evidence`.
//!
//! For example, if the configuration alone shows that stack `a` breaks stack `b`, passing `--plan`
//! must not make that warning disappear. The tests analyze a case with and without one piece of
//! evidence, and compare the pairs of stacks that are reported.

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

/// `plan`: a plan that does exactly what the analysis predicts produces the same breaking changes.
/// The test generates this plan itself, so it proves nothing about providers.
pub fn a_plan_that_repeats_the_prediction_changes_no_harm(case: &CaseRun) -> Violations {
    // Cases with recorded plans are covered by `real-plan`.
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

/// Lists the resource instances whose object the next apply removes, or whose action is unknown.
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

/// `real-plan`: a recorded plan never hides a predicted breaking change. It doesn't add one either
/// if the prediction left nothing unchecked and removes the same objects.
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

/// Returns a `stack` block for `gantrycd.hcl` that sets a stack's scope to the account, project or
/// subscription in its state. Returns `None` unless the state contains exactly one.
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

/// `evidence`: adding a state, module or scope never hides a breaking change that was found without
/// it.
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
    // Withhold the local modules by giving them a remote source that hasn't been downloaded.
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
