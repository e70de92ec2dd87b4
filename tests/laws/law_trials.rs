//! Generates the tests (*trials*, in `libtest-mimic`) for a group of invariants (*laws*). There is
//! one for each *case*, a test workspace in `tests/data/cases`. A plain `cargo test` only runs a
//! sample of the cases, and ignores the rest.
//!
//! One more test checks that each law applied to enough cases. Without it, a law that skipped every
//! case would pass unnoticed.

use std::sync::mpsc::{self, Sender};

use libtest_mimic::{Arguments, Completion, Failed, Trial};

use super::case::{CASES, Case};
use super::case_run::CaseRun;
use super::failures::{catch_panic, fail_if_any};
use super::law::{Group, Law, find_mistake};
use super::table::LAWS;

/// The laws that applied to one case, which its test sends to the test that counts them.
struct AppliedLaws {
    names: Vec<&'static str>,
    /// Whether the case is in the sample that a plain `cargo test` runs.
    is_sampled: bool,
}

pub fn list_trials(group: Group, arguments: &Arguments) -> Vec<Trial> {
    let (sender, receiver) = mpsc::channel();
    let mut trials = Vec::new();
    for case in &*CASES {
        let name = case.test_name(group.name());
        let is_ignored = !case.is_sampled();
        // The law named `stored` tests the on-disk cache, which skips recently modified files.
        // Write its files now, so that they are old enough when the test runs.
        let needs_fixture = list_laws(group).any(|law| law.name == "stored" && law.runs_on(case));
        let early_fixture = if needs_fixture && will_run(&name, is_ignored, arguments) {
            // If the case can't be written, the other laws will report it.
            catch_panic(|| case.write()).ok()
        } else {
            None
        };
        let sender = sender.clone();
        let run = move || check_case(group, &CaseRun::new(case, early_fixture), &sender);
        trials.push(Trial::ignorable_test(name, run).with_ignored_flag(is_ignored));
    }
    // Tests start in order, and this one must come last because it waits for all the others.
    let name = format!("{}::each_law_applies_to_enough_cases", group.name());
    trials.push(Trial::ignorable_test(name, move || {
        let cases: Vec<_> = receiver.iter().collect();
        check_minimums(group, &cases)
    }));
    trials
}

/// Whether the command-line arguments select the test with this name.
fn will_run(name: &str, is_ignored: bool, arguments: &Arguments) -> bool {
    let probe = Trial::test(name, || Ok(())).with_ignored_flag(is_ignored);
    !arguments.list && !arguments.is_filtered_out(&probe) && !arguments.is_ignored(&probe)
}

/// Lists a group's invariants, or just those that `GANTRYCD_LAW` names.
fn list_laws(group: Group) -> impl Iterator<Item = &'static Law> {
    let only = std::env::var("GANTRYCD_LAW").ok();
    let is_wanted = move |law: &Law| {
        only.as_ref()
            .is_none_or(|names| names.split(',').any(|it| it == law.name))
    };
    LAWS.iter()
        .filter(move |law| law.group == group && is_wanted(law))
}

/// Runs a group's laws on one case, and sends the names of those that applied to `counter`.
fn check_case(
    group: Group,
    case: &CaseRun,
    counter: &Sender<AppliedLaws>,
) -> Result<Completion, Failed> {
    let mut names = Vec::new();
    let mut mistakes = Vec::new();
    for law in list_laws(group).filter(|law| law.runs_on(case)) {
        match catch_panic(|| (law.check)(case)) {
            // The law applies. Violations are a mistake unless the case declares an exception.
            Ok(Some(violations)) => {
                names.push(law.name);
                mistakes.extend(find_mistake(law.name, case, &violations));
            }
            // The law doesn't apply, so an `EXCEPT` line that exempts the case from it is a
            // mistake.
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
    // Sending fails if the test that counts has been filtered out.
    _ = counter.send(AppliedLaws { names, is_sampled });
    fail_if_any(&mistakes)?;
    Ok(completion)
}

/// Fails if a law applied to too few cases. A full run requires the law's own minimum, the default
/// sample requires one case, and any smaller selection is ignored.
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

pub fn invariant_that_applies_to_too_few_cases_fails_the_run() {
    // Simulates a full run in which every law applies to just the first `count` cases.
    let passes = |count: usize| {
        let with_all_laws = |case: &Case| AppliedLaws {
            names: LAWS.iter().map(|law| law.name).collect(),
            is_sampled: case.is_sampled(),
        };
        let mut cases: Vec<_> = CASES.iter().map(with_all_laws).collect();
        for case in &mut cases[count..] {
            case.names.clear();
        }
        check_minimums(Group::Edit, &cases).is_ok()
    };
    // The law with the highest minimum is the first to fail.
    let minimum = list_laws(Group::Edit).map(|law| law.minimum).max().unwrap();
    assert!(passes(minimum));
    assert!(!passes(minimum - 1));
}
