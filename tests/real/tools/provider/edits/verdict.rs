//! Compares the findings of gantrycd-ls with the effects of the real apply.

use std::path::Path;

use serde_json::Value as Json;

use super::edit::{Effect, Effects};
use crate::tools::provider::{binary, check, text};

/// The results of the binary for one case.
pub struct Verdict {
    pub mistakes: Vec<String>,
    /// Whether the prediction misses an effect.
    pub is_silent: bool,
}

/// The workspace has the plan of `b` in `plan.json`.
pub fn compare(name: &str, workspace: &Path, real: &Effects) -> Verdict {
    let predicted = reported_effects(&check(workspace, &[]), real);
    let mut mistakes = describe("the prediction invents", &(&predicted - real));

    let option = "--plan=b=plan.json";
    if name == super::rounds::REFUSED {
        let output = binary(workspace, &["check", option]).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
    } else {
        let planned = reported_effects(&check(workspace, &[option]), real);
        mistakes.extend(describe("--plan invents", &(&planned - real)));
        mistakes.extend(describe("--plan misses", &(real - &planned)));
    }
    Verdict {
        mistakes,
        is_silent: !real.is_subset(&predicted),
    }
}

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

fn reported_effect(finding: &Json, real: &Effects) -> Option<(Effect, String)> {
    let message = text(&finding["message"]);
    let address = finding["address"].as_str().unwrap_or_default().to_owned();
    let effect = match finding["harm"].as_str() {
        None if message.contains("resolves") => Effect::Resolves,
        None | Some("overwrites") => return None,
        // `a` repeats the harm, at its own address.
        Some(_) if finding["stack"] == "a" => return None,
        // The finding for a queue names both results, because its settings decide.
        Some("takes-over")
            if message.contains("fails instead")
                && real.contains(&(Effect::Fails, address.clone())) =>
        {
            Effect::Fails
        }
        Some(_) => serde_json::from_value(finding["harm"].clone()).unwrap(),
    };
    assert_eq!(
        finding["severity"] == "error",
        effect != Effect::Resolves,
        "{message}"
    );
    Some((effect, address))
}
