//! Tests for apply order, as reported by `check --before-apply`, `affected --order` and the
//! Markdown summary. `affected --order` prints one *wave* per line, which is a group of stacks that
//! can be applied in parallel.
//!
//! Every test starts from [`deleted_zone`], where stack `dns` must wait for stack `web`.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use super::{Run, json, run};

const AWS: &str = "registry.terraform.io/hashicorp/aws";
/// The title of the `apply-order` finding in stack `dns`.
const TITLE: &str = "Apply stack `web` first: it still uses this zone";
/// Makes a stack depend on `dns` by reading its state.
const READER: &str = indoc! {r#"
    data "terraform_remote_state" "dns" {
      backend = "local"
      config  = { path = "../dns/terraform.tfstate" }
    }
"#};

/// Returns a state file with at most one resource, given as its type and attributes.
fn state(name: &str, resource: Option<(&str, Value)>) -> String {
    let resources = resource.map(|(resource_type, attributes)| {
        json!({
            "mode": "managed", "type": resource_type, "name": "x",
            "provider": format!(r#"provider["{AWS}"]"#), "instances": [{ "attributes": attributes }],
        })
    });
    let resources = Vec::from_iter(resources);
    json!({ "version": 4, "serial": 1, "lineage": name, "outputs": {}, "resources": resources })
        .to_string()
}

/// Returns a saved plan that deletes one resource with these attributes.
fn plan_that_deletes(resource_type: &str, values: &Value) -> String {
    let mut resource = json!({
        "address": format!("{resource_type}.x"), "mode": "managed", "type": resource_type,
        "name": "x", "provider_name": AWS, "values": values,
    });
    let prior = json!({ "values": { "root_module": { "resources": [resource] } } });
    resource["change"] = json!({ "actions": ["delete"], "before": values, "after": null });
    json!({
        "format_version": "1.2", "planned_values": {}, "prior_state": prior,
        "resource_changes": [resource],
    })
    .to_string()
}

/// Creates stack `dns`, whose state has a zone, and stack `web`, whose state has a record in that
/// zone. Neither declares its resource any longer, so both are about to be deleted, and `web` must
/// be applied first. The matching saved plans are `dns.plan` and `web.plan`.
fn deleted_zone() -> Example {
    let workspace = Example::empty();
    let zone = json!({ "arn": "arn:aws:route53:::hostedzone/Z1", "tags": {}, "tags_all": {} });
    for (name, text, resource_type, values) in [
        ("dns", "locals {}\n", "aws_route53_zone", zone),
        (
            "web",
            READER,
            "aws_route53_record",
            json!({ "zone_id": "Z1" }),
        ),
    ] {
        workspace.write(&format!("{name}/main.tf"), text);
        let plan = plan_that_deletes(resource_type, &values);
        workspace.write(&format!("{name}.plan"), plan);
        let state = state(name, Some((resource_type, values)));
        workspace.write(&format!("{name}/terraform.tfstate"), state);
    }
    workspace.write("gantrycd.hcl", "");
    workspace
}

/// Runs `command`, and asserts that it exits with `code`.
#[track_caller]
fn run_expecting(workspace: &Example, command: &str, code: i32) -> Run {
    let result = run(workspace.root(), &Vec::from_iter(command.split(' ')));
    assert_eq!(result.code, Some(code), "{result:#?}");
    result
}

#[test]
fn before_apply_flag_fails_only_for_a_stack_that_must_wait_for_another() {
    let workspace = deleted_zone();
    // These commands report the order, but pass because none is about to apply `dns`.
    for command in [
        "check",
        "check --plan dns=dns.plan --require-states",
        "check --plan web=web.plan --before-apply",
    ] {
        assert!(run_expecting(&workspace, command, 0).out.contains(TITLE));
    }
    // A baseline suppresses the finding, like any other.
    run_expecting(&workspace, "check --write-baseline known.json", 0);
    let known = run_expecting(&workspace, "check --baseline known.json", 0);
    assert!(!known.out.contains(TITLE), "{known:#?}");

    // `--before-apply` turns the finding into an error for `dns`, although its `harm` is null
    // because it isn't a breaking change. The check fails even if only `web` is checked, if the
    // finding is in a baseline, or if `web` has a plan too.
    let gate = "check --plan dns=dns.plan --before-apply";
    for options in ["", " web", " --baseline known.json", " --plan web=web.plan"] {
        let failed = run_expecting(&workspace, &format!("{gate}{options} --format json"), 1);
        let finding = &json(&failed)["findings"][0];
        assert_eq!(
            json!([
                finding["code"],
                finding["severity"],
                finding["stack"],
                finding["harm"]
            ]),
            json!(["apply-order", "error", "dns", null])
        );
    }
    // Once `web` has been applied, `dns` no longer has to wait.
    workspace.write("web/terraform.tfstate", state("web", None));
    assert!(!run_expecting(&workspace, gate, 0).out.contains(TITLE));

    // The flag needs a plan, to know which stack is about to be applied.
    let without_plan = run_expecting(&workspace, "check --before-apply", 2);
    assert!(without_plan.err.contains("--plan"));
}

#[test]
fn upstream_stack_is_applied_first_unless_it_deletes_what_a_downstream_stack_still_uses() {
    let workspace = deleted_zone();
    // `api` only reads the state of `dns`, so it follows `dns` as usual.
    workspace.write("api/main.tf", READER);
    workspace.write("api/terraform.tfstate", state("api", None));
    assert_eq!(
        run_expecting(&workspace, "affected --order .", 0).out,
        "web\ndns\napi\n"
    );
    let listed = json(&run_expecting(&workspace, "affected --format json .", 0));
    let stacks = listed["stacks"].as_array().unwrap().iter();
    let waves = Value::from_iter(stacks.map(|stack| json!([stack["name"], stack["wave"]])));
    assert_eq!(waves, json!([["api", 3], ["dns", 2], ["web", 1]]));
    let summary = run_expecting(&workspace, "check --format markdown", 0).out;
    assert!(
        summary.contains("### Apply order\n\n1. `web`\n2. `dns`\n"),
        "{summary}"
    );

    // Selecting only `dns` warns that a stack outside the selection has to go first.
    let alone = run_expecting(&workspace, "affected --order dns", 0);
    assert_eq!(alone.out, "dns\n");
    assert!(
        alone
            .err
            .starts_with("warning: stack `dns` must wait for stack `web`"),
        "{alone:#?}"
    );

    // Once `web` has deleted its record, the usual order applies.
    workspace.write("web/terraform.tfstate", state("web", None));
    assert_eq!(
        run_expecting(&workspace, "affected --order .", 0).out,
        "dns\napi web\n"
    );
    assert!(
        !run_expecting(&workspace, "check --format markdown", 0)
            .out
            .contains("Apply order")
    );
}

#[test]
fn a_saved_plan_overrides_the_apply_order_predicted_from_configuration() {
    let workspace = deleted_zone();
    // The configuration of `web` keeps the record, whereas its saved plan deletes it.
    let record = "resource \"aws_route53_record\" \"x\" {}\n";
    workspace.write("web/main.tf", format!("{READER}{record}"));
    assert_eq!(
        run_expecting(&workspace, "affected --order .", 0).out,
        "dns\nweb\n"
    );
    let with_plan = run_expecting(&workspace, "affected --order --plan web=web.plan .", 0);
    assert_eq!(with_plan.out, "web\ndns\n");
}

#[test]
fn stacks_that_must_wait_for_each_other_have_no_safe_order() {
    let workspace = deleted_zone();
    // `web` must go first to release the zone, but `dns` must go first to create the new output.
    workspace.write("dns/main.tf", "output \"new\" { value = 1 }\n");
    let read = "output \"new\" { value = data.terraform_remote_state.dns.outputs.new }\n";
    workspace.write("web/main.tf", format!("{READER}{read}"));
    let advice = "stacks `dns` and `web` must wait for each other, so no apply order is safe; \
                  make two changes";
    assert!(
        run_expecting(&workspace, "affected --order .", 1)
            .err
            .contains(advice)
    );
    assert!(
        run_expecting(&workspace, "check --format markdown", 1)
            .out
            .contains(advice)
    );
    // Without `--order`, `affected` succeeds, and only its JSON mentions the cycle.
    let listed = json(&run_expecting(&workspace, "affected --format json .", 0));
    assert_eq!(listed["order_cycles"], json!([["dns", "web"]]));
    assert_eq!(run_expecting(&workspace, "affected .", 0).err, "");
}

#[test]
fn graph_shows_no_breaking_change_for_a_deletion_that_is_safe_in_the_right_apply_order() {
    let graph = json(&run_expecting(&deleted_zone(), "graph --format json", 0));
    // These two fields list the breaking changes and the conflicts between stacks.
    assert_eq!([&graph["harms"], &graph["overlaps"]], [&json!([]); 2]);
}
