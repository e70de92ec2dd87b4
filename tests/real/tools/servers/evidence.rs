//! Tests that each built-in Kubernetes, Helm, Vault and PostgreSQL rule that is marked as confirmed
//! by a real run (`"evidence": "run"`) is backed by a recording that shows its effect.
//!
//! A *rule* says how resources of a `type` can conflict with another stack. Its `role` is the kind
//! of conflict, and its `effect` is what then happens. For example, the role `slot` with the effect
//! `fails` means that the object's name must be unique, so creating a second one fails.
//!
//! In each *recording*, stacks `a` and `b` were applied to a real server, and then `a` was edited.
//! Its `verdicts` list the resources that broke.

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
fn each_conflict_rule_marked_as_confirmed_has_a_real_server_recording_of_its_effect() {
    let files = PROVIDER_FILES.map(|text| serde_json::from_str::<Json>(text).unwrap());
    let rules = files.iter().flat_map(|file| elements(&file["rules"]));
    let mut unproven = Vec::new();
    // A rule for `*` applies to every type, so there is no particular type to look for.
    for rule in rules.filter(|rule| rule["evidence"] == "run" && rule["type"] != "*") {
        let types = match &rule["type"] {
            Json::Array(types) => types,
            single => slice::from_ref(single),
        };
        for resource_type in types.iter().filter_map(Json::as_str) {
            if !RECORDED
                .iter()
                .any(|(_, it)| shows_effect(it, rule, resource_type))
            {
                unproven.push(format!("{resource_type}: {}", rule["role"]));
            }
            // `"replaces": true` also claims that changing the object's name forces replacement.
            let replacement = json!(["delete", "create"]);
            let is_replaced = RECORDED
                .iter()
                .any(|(_, it)| plan_has_actions(it, resource_type, &replacement));
            if rule["replaces"] == true && !is_replaced {
                unproven.push(format!("{resource_type}: replaces"));
            }
        }
    }
    assert!(unproven.is_empty(), "{}", unproven.join("\n"));
}

/// Whether `recording` shows the effect that `rule` describes for `resource_type`.
fn shows_effect(recording: &Recording, rule: &Json, resource_type: &str) -> bool {
    // Returns how a resource of this type broke, if one did. Verdicts are keyed by `STACK ADDRESS`,
    // such as `b data.vault_policy.x`, so `prefix` is everything before the type.
    let verdict = |prefix| {
        let start = format!("{prefix}{resource_type}.");
        let mut verdicts = recording.verdicts.iter();
        verdicts.find_map(|(resource, verdict)| resource.starts_with(&start).then_some(*verdict))
    };
    let broke_in_a = verdict("a ").is_some();
    let broke_in_b = verdict("b ").is_some();
    let data_source_in_b = verdict("b data.");
    // Whether `a` plans this action for a resource of this type, and any resource broke.
    let breaks_something = |action| {
        !recording.verdicts.is_empty()
            && plan_has_actions(recording, resource_type, &json!([action]))
    };
    match (rule["role"].as_str().unwrap(), rule["effect"].as_str()) {
        // Creating an object whose name is already taken either fails or takes over `b`'s object.
        ("slot", Some("fails")) => breaks_something("create") && broke_in_a,
        ("slot", Some("adopts")) => breaks_something("create") && broke_in_b,
        // A data source whose object is gone either fails or returns an empty result.
        ("reader", Some("fails")) => data_source_in_b == Some(Verdict::Fails),
        ("reader", _) => data_source_in_b == Some(Verdict::Changes),
        // Deleting a parent, such as a namespace, breaks the objects inside it.
        ("parent", _) => breaks_something("delete"),
        // Updating a complete list drops the entries that other resources added.
        ("list", _) => breaks_something("update"),
        // The other rules describe what `b` loses, such as a list entry or an object in a parent.
        _ => broke_in_b,
    }
}

/// Whether the recorded plan for `a` has exactly these actions for a resource of this type.
fn plan_has_actions(recording: &Recording, resource_type: &str, actions: &Json) -> bool {
    let mut changes = elements(&recording.plan["resource_changes"]).iter();
    changes.any(|it| it["type"] == resource_type && it["change"]["actions"] == *actions)
}
