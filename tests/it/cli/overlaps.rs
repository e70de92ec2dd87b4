//! Tests for *overlaps*, where different resources in two stacks conflict: both manage the same
//! setting (`same-slot`), one's authoritative list removes the other's entry (`exclusive-list`), or
//! one deletes the object that contains the other (`destroys-parent`). In each test, stack `live/a`
//! grants a role on a Google Cloud project, and stack `live/b` is about to remove that grant.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{json, run};

const EMAIL: &str = "ada@shop.example";

/// Builds a resource named `x` in the format of `terraform show -json`.
fn resource(resource_type: &str, values: &Value) -> Value {
    let provider = resource_type.split('_').next().unwrap();
    json!({
        "address": format!("{resource_type}.x"), "mode": "managed", "type": resource_type, "name": "x",
        "provider_name": format!("registry.terraform.io/hashicorp/{provider}"), "values": values,
        "sensitive_values": { "condition": [{}] },
    })
}

/// Builds a state in the format of `terraform show -json`.
fn state(resources: &[Value]) -> Value {
    json!({ "format_version": "1.0", "values": { "root_module": { "resources": resources } } })
}

/// Returns the attributes of a conditional IAM grant for `member` on the project `shop-prod`. The
/// condition contains [`EMAIL`], to test that the address isn't cached from there.
fn grant(member: &str) -> Value {
    let condition =
        [json!({ "title": "t", "expression": format!("a\n{EMAIL}"), "description": "" })];
    json!({ "project": "shop-prod", "role": "roles/viewer", "member": member, "condition": condition })
}

/// Creates stack `live/a`, which grants a role to [`EMAIL`], and the empty stack `live/b`.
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
        &grant(&format!("user:{EMAIL}")),
    );
    example.write("live/a/terraform.tfstate", state(&[member]).to_string());
    example
}

/// Checks a saved plan for `live/b` that contains this change, and returns the findings as
/// [`harms`] formats them.
fn check_plan(example: &Example, resource_type: &str, change: Value) -> Vec<String> {
    let mut entry = resource(resource_type, &change["before"]);
    // The prior state contains the resource, unless the plan creates it.
    let prior = state(&Vec::from_iter(change.get("before").map(|_| entry.clone())));
    entry["change"] = change;
    let plan =
        json!({ "format_version": "1.2", "resource_changes": [entry], "prior_state": prior });
    example.write("plan.json", plan.to_string());
    harms(example, &["--plan", "live/b=plan.json"])
}

/// Returns each finding's code, followed by what the next apply does: `same-slot destroys`.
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
fn a_plan_that_removes_an_iam_grant_of_another_stack_is_reported() {
    let (example, member) = (workspace(), format!("user:{EMAIL}"));
    // `live/b` deletes its own copy of the grant.
    let deletion = json!({ "actions": ["delete"], "before": grant(&member) });
    assert_eq!(
        check_plan(&example, "google_project_iam_member", deletion),
        ["same-slot destroys"]
    );

    // A binding is authoritative, so creating one removes the grant unless it lists the same
    // member. If its members are only known after the apply, there is no evidence of that.
    let binding = |member: &str, are_members_known: bool| {
        let mut after = grant("");
        after["members"] = json!([member]);
        let mut change = json!({ "actions": ["create"], "after": after });
        if !are_members_known {
            change["after_unknown"] = json!({ "members": [true] });
        }
        check_plan(&example, "google_project_iam_binding", change)
    };
    assert_eq!(
        binding("group:all@shop.example", true),
        ["exclusive-list destroys"]
    );
    assert!(binding(&member, true).is_empty());
    assert!(binding("group:all@shop.example", false).is_empty());

    // Deleting the project deletes its grants.
    let project = json!({ "id": "projects/shop-prod", "project_id": "shop-prod" });
    let deletion = json!({ "actions": ["delete"], "before": project });
    assert_eq!(
        check_plan(&example, "google_project", deletion),
        ["destroys-parent destroys"]
    );
}

/// Creates a workspace in which both stacks have the same grant in their cached state (the subset
/// that `import-state` saves). `live/b` has no block for it, so its next apply revokes it.
fn workspace_with_cached_state() -> Example {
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
fn conflict_over_an_iam_grant_is_detected_from_a_cached_hash_of_the_email_address() {
    let example = workspace_with_cached_state();
    assert_eq!(harms(&example, &[]), ["same-slot destroys"]);
    // Collect the cached files, including those in subdirectories such as `live`.
    let files = std::fs::read_dir(example.path(".gantrycd/state")).unwrap();
    let paths: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    let paths = paths.iter().flat_map(|path| match std::fs::read_dir(path) {
        Ok(files) => files.map(|file| file.unwrap().path()).collect(),
        Err(_) => vec![path.clone()],
    });
    for path in paths {
        let cached = std::fs::read_to_string(&path).unwrap();
        assert!(
            !cached.contains(EMAIL) && cached.contains("sha256:"),
            "{cached}"
        );
        // For the second half of the test, imitate an older release, which didn't record overlaps:
        // remove `overlaps` from the list of what the file records. The checksum would no longer
        // match, so disable it by renaming its key.
        let cached = cached.replace("\"checksum\"", "\"unused\"");
        std::fs::write(path, cached.replace(r#","overlaps""#, "")).unwrap();
    }
    assert!(
        harms(&example, &[]).is_empty(),
        "older cached state isn't evidence of an overlap"
    );
    let status = run(example.root(), &["status"]).out;
    assert!(status.contains("older gantrycd-ls"));
}

#[test]
fn conflict_over_an_iam_grant_appears_in_explain_and_graph_and_can_be_baselined() {
    let example = workspace_with_cached_state();
    let explained = run(
        example.root(),
        &["explain", "live/a/google_project_iam_member.x"],
    );
    assert!(explained.out.contains("overlaps with"), "{}", explained.out);
    let graph = json(&run(example.root(), &["graph", "--format=json"]));
    // The `cause` is the resource whose apply revokes the grant.
    assert_eq!(graph["overlaps"][0]["cause"]["stack"], "live/b");
    // The graph draws a line between the stacks for an overlap, and none for a duplicate.
    assert_eq!(
        graph["overlap_lines"][0]["stacks"],
        json!(["live/a", "live/b"])
    );
    assert_eq!(graph["duplicate_lines"], json!([]));
    let dot = run(example.root(), &["graph", "--format=dot"]).out;
    assert!(dot.contains("1 overlap"));

    run(
        example.root(),
        &["check", "--write-baseline", "baseline.json"],
    );
    assert!(harms(&example, &["--baseline", "baseline.json"]).is_empty());
}
