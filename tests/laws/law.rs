//! Runs one law on all cases, and keeps its exceptions honest. `tests/data/cases/README.md` lists the laws.

use std::{env, fs};

use gantrycd_support::tools::full_or;

use super::case::{ALL_CASES, CASES, Case, FILTER_VARIABLE, in_repository};

/// The violations of a law in one case. `None` if the law does not apply to the case.
pub type Violations = Option<Vec<String>>;

/// The law must apply to at least `minimum` cases.
#[track_caller]
pub fn assert_law(law: &str, minimum: usize, check: impl FnMut(&Case) -> Violations) {
    assert_law_for(CASES.iter().copied(), law, minimum, check);
}

#[track_caller]
pub fn assert_law_for<'a>(
    cases: impl IntoIterator<Item = &'a Case>,
    law: &str,
    minimum: usize,
    mut check: impl FnMut(&Case) -> Violations,
) {
    assert!(is_documented(law), "the README lacks the law {law}");
    let (mut count, mut mistakes) = (0, Vec::new());
    for case in cases {
        let violations = check(case);
        count += usize::from(violations.is_some());
        mistakes.extend(find_mistake(law, case, &violations.unwrap_or_default()));
    }
    println!("The law {law} applies to {count} cases.");
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    assert!(count >= full_or(minimum, 1) || env::var_os(FILTER_VARIABLE).is_some());
}

/// Joins the violations of several trials. Without a trial, the law does not apply.
pub fn join(trials: Vec<Vec<String>>) -> Violations {
    (!trials.is_empty()).then(|| trials.concat())
}

fn find_mistake(law: &str, case: &Case, violations: &[String]) -> Option<String> {
    let is_excepted = list_exceptions(case).any(|name| name == law);
    match (violations.is_empty(), is_excepted) {
        (true, true) => Some(format!("{} needs no exception from {law}", case.name)),
        (false, false) => Some(format!(
            "{} breaks {law}:\n  {}",
            case.name,
            violations.join("\n  ")
        )),
        _ => None,
    }
}

/// The laws in the lines `EXCEPT LAW, LAW: REASON`.
fn list_exceptions(case: &Case) -> impl Iterator<Item = &str> {
    let lines = case.description.lines();
    let exceptions = lines.filter_map(|line| line.trim_start_matches("# ").strip_prefix("EXCEPT "));
    exceptions.flat_map(|line| {
        let (laws, _) = line
            .trim_end()
            .split_once(": ")
            .expect("an exception needs a reason");
        laws.split(", ")
    })
}

fn is_documented(law: &str) -> bool {
    let page = fs::read_to_string(in_repository("tests/data/cases/README.md")).unwrap();
    page.contains(&format!("\n| `{law}` |"))
}

#[test]
fn each_exception_names_a_law() {
    for case in &*ALL_CASES {
        for law in list_exceptions(case) {
            assert!(is_documented(law), "{}: {law}", case.name);
        }
    }
}

#[test]
fn a_case_needs_an_exception_exactly_if_it_breaks_the_law() {
    let case = Case::parse("case", "EXCEPT local, plan: a reason\n#- main.tf\n");
    let broken = ["a violation".to_owned()];
    assert!(find_mistake("plan", &case, &broken).is_none());
    assert!(find_mistake("plan", &case, &[]).is_some());
    assert!(find_mistake("graph", &case, &broken).is_some());
    assert!(find_mistake("graph", &case, &[]).is_none());
}
