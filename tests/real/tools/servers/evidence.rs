//! Tests that each Kubernetes, Helm, Vault and PostgreSQL rule that claims to be confirmed by a
//! real run (`"evidence": "run"`) is backed by a recording that shows its effect.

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
fn each_rule_marked_as_confirmed_has_a_recording_of_its_effect() {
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

/// Whether a recording, in which stack `a` is edited and stack `b` isn't, shows the effect that
/// `rule` describes for the resource type `name`.
fn shows_effect(recording: &Recording, rule: &Json, name: &str) -> bool {
    // Verdicts are keyed by `STACK ADDRESS`, so the prefix `b data.` selects a data source in `b`.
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

/// Whether the recorded plan has exactly these actions for a resource of type `name`.
fn plans(recording: &Recording, name: &str, actions: &Json) -> bool {
    let mut changes = elements(&recording.plan["resource_changes"]).iter();
    changes.any(|row| row["type"] == name && row["change"]["actions"] == *actions)
}
