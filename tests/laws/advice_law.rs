//! Tests the `advice` invariant: following the advice for a coverage gap (something that couldn't
//! be checked) makes the gap smaller. For example, if the report asks for the value of `var.stage`,
//! setting it in `gantrycd.hcl` must leave less unchecked.
//!
//! The test supplies the state, scope (such as an AWS account), variable or plan that each gap asks
//! for, and analyzes the workspace again. `tests/it/refresh/remedies.rs` does the same with the
//! real commands, once for each piece of advice.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::fs;
use std::sync::LazyLock;

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_support::fixture::Fixture;
use gantrycd_views::setup::{Advisor, CoverageReport};
use regex::Regex;

use super::case::{Case, append, list_plain_stacks};
use super::case_run::CaseRun;
use super::law::{Violations, combine_attempts};
use super::verdict::count_coverage;

/// Captures the sample `stack "…" { scopes = … }` block in a piece of advice.
static SCOPE_EXAMPLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"`(stack "[^`]*scopes = [^`]*)`"#).unwrap());

/// Whether a fixture still has the case's state files.
#[derive(Clone, Copy, PartialEq)]
enum States {
    Present,
    Deleted,
}

/// Follows the advice for the case's own gaps. Since few cases have any, it then creates more by
/// deleting the state files, and follows the advice for those.
pub fn following_the_advice_for_a_coverage_gap_shrinks_it(case: &CaseRun) -> Violations {
    let (fixture, mut attempts) = (case.write_without_plans(), Vec::new());
    // A verdict holds the case's findings and gaps. Its recorded Terraform plans are left out here,
    // so that they can be supplied when the advice asks for `--plan`.
    if !case.verdict_without_plans().gaps.is_empty() {
        attempts = follow_advice(case, &fixture, States::Present);
    }
    let snapshot = fixture.snapshot();
    let states = list_plain_stacks(&snapshot).filter_map(|stack| stack.local_state());
    let deleted = states.filter(|state| fs::remove_file(&state.path).is_ok());
    if deleted.count() > 0 {
        attempts.extend(follow_advice(case, &fixture, States::Deleted));
    }
    combine_attempts(attempts)
}

/// Returns the `gantrycd.hcl` settings that `advice` asks for, filled in with made-up values.
/// Returns `None` if it asks for neither a scope nor variables.
fn requested_settings(gap: &Gap, advice: &str) -> Option<String> {
    if let Some(example) = SCOPE_EXAMPLE.captures(advice) {
        // `URL_OR_ID` and `ID` are the sample's placeholders for the scope.
        return Some(
            example[1]
                .replace("URL_OR_ID", "PROD")
                .replace("\"ID\"", "\"PROD\""),
        );
    }
    // Set each variable that the gap names as a cause, such as `var.stage`, to `"1"`.
    let names = gap
        .extent
        .causes
        .iter()
        .filter_map(|cause| cause.strip_prefix("var."));
    let values = String::from_iter(names.map(|name| format!("{name} = \"1\"\n")));
    advice
        .contains("`variables`")
        .then(|| format!("variables = {{\n{values}}}"))
}

/// Returns `advice` as a violation unless `gap` is smaller or gone in the analysis `after`. A gap's
/// size is the number of its unchecked resources, causes and stacks.
fn require_smaller(gap: &Gap, advice: &str, after: &Snapshot) -> Vec<String> {
    let size = |gap: &Gap| gap.extent.resources + gap.extent.causes.len() + gap.stacks.len();
    let gaps = count_coverage(after).gaps;
    let stays = gaps
        .iter()
        .any(|it| it.reason == gap.reason && size(it) >= size(gap));
    Vec::from_iter(stays.then(|| advice.to_owned()))
}

/// Follows the advice for each gap in `fixture`, which is a copy of `case` without its plans.
/// Returns the violations of each attempt.
fn follow_advice(case: &Case, fixture: &Fixture, states: States) -> Vec<Vec<String>> {
    let (snapshot, mut attempts) = (fixture.snapshot(), Vec::new());
    let coverage = count_coverage(&snapshot);
    let settings_path = fixture.path("gantrycd.hcl");
    let report = CoverageReport::from_coverage(&Advisor::new(&snapshot), &coverage);
    // The complete case has the state and the recorded plans, which `fixture` may lack.
    let with_state_and_plans = || case.write().snapshot();
    for gap in &coverage.gaps {
        let printed = serde_json::json!(report.gap(gap.reason));
        let advice = printed["message"].as_str().unwrap();
        // If state is missing, follow the advice to fetch it by restoring the deleted files. The
        // advice may also suggest a scope, but that only helps resources with predictable IDs.
        if gap.reason.needs_state() {
            if states == States::Deleted {
                attempts.push(require_smaller(gap, advice, &with_state_and_plans()));
            }
            continue;
        }
        if let Some(settings) = requested_settings(gap, advice) {
            let before = fs::read(&settings_path).unwrap_or_default();
            append(&settings_path, &format!("\n{settings}\n"));
            attempts.push(require_smaller(gap, advice, &fixture.snapshot()));
            fs::write(&settings_path, before).unwrap();
        }
        let has_plan = gap
            .stacks
            .iter()
            .any(|stack| case.plans.contains_key(stack.name()));
        if states == States::Present && has_plan && advice.contains("--plan") {
            attempts.push(require_smaller(gap, advice, &with_state_and_plans()));
        }
    }
    attempts
}
