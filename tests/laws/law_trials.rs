//! Generates the tests for a group of invariants: one per case, plus one that checks that each
//! invariant applied to enough cases.

use std::sync::mpsc::{self, Sender};

use libtest_mimic::{Arguments, Completion, Failed, Trial};

use super::case::{CASES, Case};
use super::case_run::CaseRun;
use super::failures::{catch_panic, fail_if_any};
use super::law::{Group, Law, find_mistake};
use super::table::LAWS;

/// The laws that have applied to one case.
struct AppliedLaws {
    names: Vec<&'static str>,
    is_sampled: bool,
}

pub fn list_trials(group: Group, arguments: &Arguments) -> Vec<Trial> {
    let (sender, receiver) = mpsc::channel();
    let mut trials = Vec::new();
    for case in &*CASES {
        let name = case.test_name(group.name());
        let is_ignored = !case.is_sampled();
        let needs_fixture = list_laws(group).any(|law| law.name == "stored" && law.runs_on(case));
        let early_fixture = if needs_fixture && will_run(&name, is_ignored, arguments) {
            // The other laws report a case that cannot be written.
            catch_panic(|| case.write()).ok()
        } else {
            None
        };
        let sender = sender.clone();
        let run = move || check_case(group, &CaseRun::new(case, early_fixture), &sender);
        trials.push(Trial::ignorable_test(name, run).with_ignored_flag(is_ignored));
    }
    // Tests start in their order. This one must be the last, because it waits for the others.
    let name = format!("{}::each_law_applies_to_enough_cases", group.name());
    trials.push(Trial::ignorable_test(name, move || {
        let cases: Vec<_> = receiver.iter().collect();
        check_minimums(group, &cases)
    }));
    trials
}

fn will_run(name: &str, is_ignored: bool, arguments: &Arguments) -> bool {
    let probe = Trial::test(name, || Ok(())).with_ignored_flag(is_ignored);
    !arguments.list && !arguments.is_filtered_out(&probe) && !arguments.is_ignored(&probe)
}

/// Lists a group's invariants, or just the one that `GANTRYCD_LAW` names.
fn list_laws(group: Group) -> impl Iterator<Item = &'static Law> {
    let only = std::env::var("GANTRYCD_LAW").ok();
    let is_wanted = move |law: &Law| only.as_ref().is_none_or(|name| name == law.name);
    LAWS.iter()
        .filter(move |law| law.group == group && is_wanted(law))
}

fn check_case(
    group: Group,
    case: &CaseRun,
    counter: &Sender<AppliedLaws>,
) -> Result<Completion, Failed> {
    let mut names = Vec::new();
    let mut mistakes = Vec::new();
    for law in list_laws(group).filter(|law| law.runs_on(case)) {
        match catch_panic(|| (law.check)(case)) {
            Ok(Some(violations)) => {
                names.push(law.name);
                mistakes.extend(find_mistake(law.name, case, &violations));
            }
            Ok(None) => mistakes.extend(find_mistake(law.name, case, &[])),
            Err(panic) => mistakes.push(format!("the law {} {panic}", law.name)),
        }
    }
    let completion = if names.is_empty() {
        Completion::ignored_with("no law of this group applies")
    } else {
        Completion::Completed
    };
    let is_sampled = case.is_sampled();
    // A filter can leave out the test that counts.
    _ = counter.send(AppliedLaws { names, is_sampled });
    fail_if_any(&mistakes)?;
    Ok(completion)
}

fn check_minimums(group: Group, cases: &[AppliedLaws]) -> Result<Completion, Failed> {
    let sample_size = CASES.iter().filter(|case| case.is_sampled()).count();
    if cases.iter().filter(|case| case.is_sampled).count() < sample_size {
        return Ok(Completion::ignored_with("needs the whole sample"));
    }
    let has_all_cases = cases.len() == CASES.len();
    let mut mistakes = Vec::new();
    for law in list_laws(group) {
        let name = law.name;
        let count = cases.iter().filter(|it| it.names.contains(&name)).count();
        let minimum = if has_all_cases { law.minimum } else { 1 };
        if count < minimum {
            mistakes.push(format!(
                "{name} applies to {count} cases, but needs {minimum}"
            ));
        }
    }
    fail_if_any(&mistakes)?;
    Ok(Completion::Completed)
}

pub fn a_law_with_too_few_cases_fails() {
    // Each law applies to the first `count` of all cases.
    let passes = |count: usize| {
        let apply = |case: &Case| AppliedLaws {
            names: LAWS.iter().map(|law| law.name).collect(),
            is_sampled: case.is_sampled(),
        };
        let mut cases: Vec<_> = CASES.iter().map(apply).collect();
        for case in &mut cases[count..] {
            case.names.clear();
        }
        check_minimums(Group::Edit, &cases).is_ok()
    };
    let minimum = list_laws(Group::Edit).map(|law| law.minimum).max().unwrap();
    assert!(passes(minimum));
    assert!(!passes(minimum - 1));
}
