//! Tests the invariant that following the advice for a coverage gap (something that couldn't be
//! checked) makes the gap smaller.
//!
//! `tests/it/refresh/remedies.rs` follows each piece of advice once, using the real commands,
//! whereas this invariant follows the common ones in every case. Because few cases have gaps, it
//! also runs them with their state removed.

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

static SCOPE_EXAMPLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"`(stack "[^`]*scopes = [^`]*)`"#).unwrap());

/// The text that an advice asks for in gantrycd.hcl.
fn write_settings(gap: &Gap, advice: &str) -> Option<String> {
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

fn require_smaller(gap: &Gap, advice: &str, after: &Snapshot) -> Vec<String> {
    let size = |gap: &Gap| gap.extent.resources + gap.extent.causes.len() + gap.stacks.len();
    let gaps = count_coverage(after).gaps;
    let stays = gaps
        .iter()
        .any(|it| it.reason == gap.reason && size(it) >= size(gap));
    Vec::from_iter(stays.then(|| advice.to_owned()))
}

/// `has_states` is false if the test has deleted those of the case.
fn follow_advice(case: &Case, fixture: &Fixture, has_states: bool) -> Vec<Vec<String>> {
    let (snapshot, mut trials) = (fixture.snapshot(), Vec::new());
    let (coverage, path) = (count_coverage(&snapshot), fixture.path("gantrycd.hcl"));
    let report = CoverageReport::from_coverage(&Advisor::new(&snapshot), &coverage);
    for gap in &coverage.gaps {
        let printed = serde_json::json!(report.gap(gap.reason));
        let advice = printed["message"].as_str().unwrap();
        // The first advice for such a gap is the state. A scope helps only for predictable ids.
        if gap.reason.needs_state() {
            if !has_states {
                trials.push(require_smaller(gap, advice, &case.write().snapshot()));
            }
            continue;
        }
        if let Some(settings) = write_settings(gap, advice) {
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
