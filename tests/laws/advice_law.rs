//! Tests the `advice` invariant: following the advice for a coverage gap (something that couldn't
//! be checked) makes the gap smaller. For example, if the report asks for the value of `var.stage`,
//! setting it in `gantrycd.hcl` must leave less unchecked.
//!
//! The test supplies the state, scope, variable or plan that each gap asks for, and analyzes the
//! case again. Because few cases have gaps, it also runs them with their state removed.
//! `tests/it/refresh/remedies.rs` complements this by following each piece of advice once, using
//! the real commands.

use std::fs;
use std::sync::LazyLock;

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_support::fixture::Fixture;
use gantrycd_views::setup::{Advisor, CoverageReport};
use regex::Regex;

use super::case::{Case, append, list_plain_stacks};
use super::case_run::CaseRun;
use super::law::{Violations, join};
use super::verdict::count_coverage;

/// Captures the sample `stack "…" { scopes = … }` block in a piece of advice.
static SCOPE_EXAMPLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"`(stack "[^`]*scopes = [^`]*)`"#).unwrap());

/// Returns the `gantrycd.hcl` settings that `advice` asks for, filled in with made-up values.
/// Returns `None` if it asks for neither a scope nor variables.
fn requested_settings(gap: &Gap, advice: &str) -> Option<String> {
    if let Some(example) = SCOPE_EXAMPLE.captures(advice) {
        return Some(
            example[1]
                .replace("URL_OR_ID", "PROD")
                .replace("\"ID\"", "\"PROD\""),
        );
    }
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

/// Returns `advice` as a violation unless `gap` is smaller or gone in `after`.
fn require_smaller(gap: &Gap, advice: &str, after: &Snapshot) -> Vec<String> {
    let size = |gap: &Gap| gap.extent.resources + gap.extent.causes.len() + gap.stacks.len();
    let gaps = count_coverage(after).gaps;
    let stays = gaps
        .iter()
        .any(|it| it.reason == gap.reason && size(it) >= size(gap));
    Vec::from_iter(stays.then(|| advice.to_owned()))
}

/// Follows the advice for each gap in `fixture`, and returns the violations of each attempt.
///
/// `has_states` is false if the case's state files have been deleted from `fixture`. `case.write()`
/// supplies the state and the plans, because it writes the complete case.
fn follow_advice(case: &Case, fixture: &Fixture, has_states: bool) -> Vec<Vec<String>> {
    let (snapshot, mut trials) = (fixture.snapshot(), Vec::new());
    let (coverage, path) = (count_coverage(&snapshot), fixture.path("gantrycd.hcl"));
    let report = CoverageReport::from_coverage(&Advisor::new(&snapshot), &coverage);
    for gap in &coverage.gaps {
        let printed = serde_json::json!(report.gap(gap.reason));
        let advice = printed["message"].as_str().unwrap();
        // The main advice for this kind of gap is to fetch the state. Setting a scope isn't tried,
        // because it only helps for resources with predictable IDs.
        if gap.reason.needs_state() {
            if !has_states {
                trials.push(require_smaller(gap, advice, &case.write().snapshot()));
            }
            continue;
        }
        if let Some(settings) = requested_settings(gap, advice) {
            let before = fs::read(&path).unwrap_or_default();
            append(&path, &format!("\n{settings}\n"));
            trials.push(require_smaller(gap, advice, &fixture.snapshot()));
            fs::write(&path, before).unwrap();
        }
        let has_plan = gap
            .stacks
            .iter()
            .any(|stack| case.plans.contains_key(stack.name()));
        if has_states && has_plan && advice.contains("--plan") {
            trials.push(require_smaller(gap, advice, &case.write().snapshot()));
        }
    }
    trials
}

pub fn following_the_advice_of_a_gap_makes_it_smaller(case: &CaseRun) -> Violations {
    let (fixture, mut trials) = (case.write_without_plans(), Vec::new());
    if !case.predict().gaps.is_empty() {
        trials = follow_advice(case, &fixture, true);
    }
    // Create more gaps by deleting the state files.
    let snapshot = fixture.snapshot();
    let states = list_plain_stacks(&snapshot).filter_map(|stack| stack.local_state());
    if states
        .filter(|state| fs::remove_file(&state.path).is_ok())
        .count()
        > 0
    {
        trials.extend(follow_advice(case, &fixture, false));
    }
    join(trials)
}
