//! Compares the findings for an edit to stack `b` with the effects that the real apply had on stack
//! `a`. `check` runs twice: once with the real plan, and once without it (the *prediction*).

use std::path::Path;

use serde_json::Value as Json;

use super::edit::{Effect, Effects};
use crate::tools::provider::{binary, check, text};

/// How well the findings for one case match the real effects.
pub struct Verdict {
    /// A message for each effect that is reported falsely, or missed despite the plan.
    pub mistakes: Vec<String>,
    /// Whether `check` misses an effect when it has no plan, which isn't listed as a mistake.
    pub misses_without_plan: bool,
}

/// Checks `workspace`, which must contain the plan for `b` in `plan.json`, and compares the
/// findings with the `real` effects. `name` is the name of the edit, or of the group of edits (the
/// round) that was applied together.
pub fn compare(name: &str, workspace: &Path, real: &Effects) -> Verdict {
    let predicted = reported_effects(&check(workspace, &[]), real);
    let mut mistakes = describe("the prediction invents", &(&predicted - real));

    let option = "--plan=b=plan.json";
    if name == super::rounds::REFUSED {
        // This plan failed because of `prevent_destroy`, so `check` must reject it.
        let output = binary(workspace, &["check", option]).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
    } else {
        let planned = reported_effects(&check(workspace, &[option]), real);
        mistakes.extend(describe("--plan invents", &(&planned - real)));
        mistakes.extend(describe("--plan misses", &(real - &planned)));
    }
    Verdict {
        mistakes,
        misses_without_plan: !real.is_subset(&predicted),
    }
}

/// Returns one message per effect, starting with `mistake`.
fn describe(mistake: &str, effects: &Effects) -> Vec<String> {
    effects
        .iter()
        .map(|(effect, address)| format!("{mistake}: {effect:?} {address}"))
        .collect()
}

fn reported_effects(findings: &[Json], real: &Effects) -> Effects {
    findings
        .iter()
        .filter_map(|finding| reported_effect(finding, real))
        .collect()
}

/// Returns the effect that a finding reports and its address in `b`, if it reports one. The `real`
/// effects only serve to choose between the outcomes of a finding that mentions two.
fn reported_effect(finding: &Json, real: &Effects) -> Option<(Effect, String)> {
    let message = text(&finding["message"]);
    let address = finding["address"].as_str().unwrap_or_default().to_owned();
    let effect = match finding["harm"].as_str() {
        // A finding's `harm` field says what the apply does to the other stack. A finding that
        // announces the end of a duplicate has none.
        None if message.contains("resolves") => Effect::Resolves,
        // `overwrites` marks an existing duplicate, which is not an effect of the edit.
        None | Some("overwrites") => return None,
        // The finding in `a` only repeats the one in `b`, at its own address.
        Some(_) if finding["stack"] == "a" => return None,
        // Creating an existing queue takes it over or fails, depending on its settings, so the
        // finding mentions both outcomes.
        Some("takes-over")
            if message.contains("fails instead")
                && real.contains(&(Effect::Fails, address.clone())) =>
        {
            Effect::Fails
        }
        Some(_) => serde_json::from_value(finding["harm"].clone()).unwrap(),
    };
    // Every effect except `Resolves` must be reported as an error.
    assert_eq!(
        finding["severity"] == "error",
        effect != Effect::Resolves,
        "{message}"
    );
    Some((effect, address))
}
