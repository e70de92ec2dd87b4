//! Tests for overlaps, where different resources conflict through a slot (a bucket's only policy),
//! a list or a parent object. They cover real plans, cached state, baselines, `explain` and
//! `graph`.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{json, run};

const ADDRESS: &str = "ada@shop.example";

fn resource(resource_type: &str, values: &Value) -> Value {
    let provider = resource_type.split('_').next().unwrap();
    json!({
        "address": format!("{resource_type}.x"), "mode": "managed", "type": resource_type, "name": "x",
        "provider_name": format!("registry.terraform.io/hashicorp/{provider}"), "values": values,
        "sensitive_values": { "condition": [{}] },
    })
}

fn state(resources: &[Value]) -> Value {
    json!({ "format_version": "1.0", "values": { "root_module": { "resources": resources } } })
}

fn grant(member: &str) -> Value {
    let condition =
        [json!({ "title": "t", "expression": format!("a\n{ADDRESS}"), "description": "" })];
    json!({ "project": "shop-prod", "role": "roles/viewer", "member": member, "condition": condition })
}

/// `live/a` has a grant.
fn workspace() -> Example {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    example.write(
        "live/a/main.tf",
        "resource \"google_project_iam_member\" \"x\" {}\n",
    );
    example.write(
        "live/b/main.tf",
        indoc! {r#"
            terraform {
              backend "gcs" {}
            }
        "#},
    );
    let member = resource(
        "google_project_iam_member",
        &grant(&format!("user:{ADDRESS}")),
    );
    example.write("live/a/terraform.tfstate", state(&[member]).to_string());
    example
}

/// The code and the harm of each finding, if the plan of `live/b` has this change.
fn check_plan(example: &Example, resource_type: &str, change: Value) -> Vec<String> {
    let mut entry = resource(resource_type, &change["before"]);
    let prior = state(&Vec::from_iter(change.get("before").map(|_| entry.clone())));
    entry["change"] = change;
    let plan =
        json!({ "format_version": "1.2", "resource_changes": [entry], "prior_state": prior });
    example.write("plan.json", plan.to_string());
    harms(example, &["--plan", "live/b=plan.json"])
}

fn harms(example: &Example, options: &[&str]) -> Vec<String> {
    let report = json(&run(
        example.root(),
        &[&["check", "--format=json", "--exclude=data-loss"], options].concat(),
    ));
    let findings = report["findings"].as_array().unwrap().iter();
    findings
        .map(|it| format!("{} {}", it["code"], it["harm"]).replace('"', ""))
        .collect()
}

#[test]
fn a_real_plan_shows_all_three_relations() {
    let (example, member) = (workspace(), format!("user:{ADDRESS}"));
    let deletion = json!({ "actions": ["delete"], "before": grant(&member) });
    assert_eq!(
        check_plan(&example, "google_project_iam_member", deletion),
        ["same-slot destroys"]
    );

    let binding = |member: &str, marks: &str| {
        let mut after = grant("");
        after["members"] = json!([member]);
        let change = json!({ "actions": ["create"], "after": after, marks: { "members": [true] } });
        check_plan(&example, "google_project_iam_binding", change)
    };
    assert_eq!(
        binding("group:all@shop.example", ""),
        ["exclusive-list destroys"]
    );
    assert!(binding(&member, "").is_empty());
    assert!(binding("group:all@shop.example", "after_unknown").is_empty());

    let project = json!({ "id": "projects/shop-prod", "project_id": "shop-prod" });
    let deletion = json!({ "actions": ["delete"], "before": project });
    assert_eq!(
        check_plan(&example, "google_project", deletion),
        ["destroys-parent destroys"]
    );
}

/// `live/b` deletes its block for the same grant. Both states are inventories.
fn workspace_with_inventories() -> Example {
    let example = workspace();
    example.write("state.json", example.read("live/a/terraform.tfstate"));
    std::fs::remove_file(example.path("live/a/terraform.tfstate")).unwrap();
    example.write(
        "live/a/backend.tf",
        indoc! {r#"
            terraform {
              backend "gcs" {}
            }
        "#},
    );
    for stack in ["live/a", "live/b"] {
        let imported = run(example.root(), &["import-state", stack, "state.json"]);
        assert_eq!(imported.code, Some(0), "{}", imported.err);
    }
    std::fs::remove_file(example.path("state.json")).unwrap();
    example
}

#[test]
fn an_inventory_has_only_the_hash_of_a_person() {
    let example = workspace_with_inventories();
    assert_eq!(harms(&example, &[]), ["same-slot destroys"]);
    let files = std::fs::read_dir(example.path(".gantrycd/state")).unwrap();
    let paths: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    let paths = paths.iter().flat_map(|path| match std::fs::read_dir(path) {
        Ok(files) => files.map(|file| file.unwrap().path()).collect(),
        Err(_) => vec![path.clone()],
    });
    for path in paths {
        let inventory = std::fs::read_to_string(&path).unwrap();
        assert!(
            !inventory.contains(ADDRESS) && inventory.contains("sha256:"),
            "{inventory}"
        );
        let inventory = inventory.replace("\"checksum\"", "\"unused\"");
        std::fs::write(path, inventory.replace(r#","overlaps""#, "")).unwrap();
    }
    assert!(
        harms(&example, &[]).is_empty(),
        "an older inventory proves nothing"
    );
    assert!(
        run(example.root(), &["status"])
            .out
            .contains("older gantrycd-ls")
    );
}

#[test]
fn explain_graph_and_baselines_know_an_overlap() {
    let example = workspace_with_inventories();
    let explained = run(
        example.root(),
        &["explain", "live/a/google_project_iam_member.x"],
    );
    assert!(explained.out.contains("overlaps with"), "{}", explained.out);
    let graph = json(&run(example.root(), &["graph", "--format=json"]));
    assert_eq!(graph["overlaps"][0]["cause"]["stack"], "live/b");
    assert_eq!(
        graph["overlap_lines"][0]["stacks"],
        json!(["live/a", "live/b"])
    );
    assert_eq!(graph["duplicate_lines"], json!([]));
    assert!(
        run(example.root(), &["graph", "--format=dot"])
            .out
            .contains("1 overlap")
    );
    run(
        example.root(),
        &["check", "--write-baseline", "baseline.json"],
    );
    assert!(harms(&example, &["--baseline", "baseline.json"]).is_empty());
}
