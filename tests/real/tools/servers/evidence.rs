//! Tests that each rule whose `evidence` is `run` is backed by a recording that shows its effect.

use std::slice;

use serde_json::{Value as Json, json};

use super::scenario::{RECORDED, Recording, Verdict, elements};

const PROVIDER_FILES: [&str; 5] = [
    include_str!("../../../../src/identity/providers/helm.json"),
    include_str!("../../../../src/identity/providers/kubectl.json"),
    include_str!("../../../../src/identity/providers/kubernetes.json"),
    include_str!("../../../../src/identity/providers/postgresql.json"),
    include_str!("../../../../src/identity/providers/vault.json"),
];

#[test]
fn each_rule_that_was_run_has_a_recording() {
    let files = PROVIDER_FILES.map(|text| serde_json::from_str::<Json>(text).unwrap());
    let rules = files.iter().flat_map(|file| elements(&file["rules"]));
    let mut unproven = Vec::new();
    for rule in rules.filter(|rule| rule["evidence"] == "run" && rule["type"] != "*") {
        let types = match &rule["type"] {
            Json::Array(types) => types,
            single => slice::from_ref(single),
        };
        for name in types.iter().filter_map(Json::as_str) {
            if !RECORDED.iter().any(|(_, it)| shows_effect(it, rule, name)) {
                unproven.push(format!("{name}: {}", rule["role"]));
            }
            let replacement = json!(["delete", "create"]);
            let is_replaced = RECORDED.iter().any(|(_, it)| plans(it, name, &replacement));
            if rule["replaces"] == true && !is_replaced {
                unproven.push(format!("{name}: replaces"));
            }
        }
    }
    assert!(unproven.is_empty(), "{}", unproven.join("\n"));
}

fn shows_effect(recording: &Recording, rule: &Json, name: &str) -> bool {
    let verdict = |prefix| {
        let start = format!("{prefix}{name}.");
        let mut verdicts = recording.verdicts.iter();
        verdicts.find_map(|(resource, verdict)| resource.starts_with(&start).then_some(*verdict))
    };
    let harms_with =
        |action| !recording.verdicts.is_empty() && plans(recording, name, &json!([action]));
    match (rule["role"].as_str().unwrap(), rule["effect"].as_str()) {
        ("slot", Some("fails")) => harms_with("create") && verdict("a ").is_some(),
        ("slot", Some("adopts")) => harms_with("create") && verdict("b ").is_some(),
        ("reader", Some("fails")) => verdict("b data.") == Some(Verdict::Fails),
        ("reader", _) => verdict("b data.") == Some(Verdict::Changes),
        ("parent", _) => harms_with("delete"),
        ("list", _) => harms_with("update"),
        _ => verdict("b ").is_some(),
    }
}

/// Whether the plan has these actions for a resource of this type.
fn plans(recording: &Recording, name: &str, actions: &Json) -> bool {
    let mut changes = elements(&recording.plan["resource_changes"]).iter();
    changes.any(|row| row["type"] == name && row["change"]["actions"] == *actions)
}
