//! Tests for apply order, as reported by `check --before-apply`, `affected --order` and the
//! Markdown summary.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use super::{Run, json, run};

const AWS: &str = "registry.terraform.io/hashicorp/aws";
const TITLE: &str = "Apply stack `web` first: it still uses this zone";
const READER: &str = indoc! {r#"

    data "terraform_remote_state" "dns" {
      backend = "local"
      config  = { path = "../dns/terraform.tfstate" }
    }
"#};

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

/// One change deletes a zone of `dns`, and the record that `web` has in it.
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

#[track_caller]
fn expect(workspace: &Example, command: &str, code: i32) -> Run {
    let result = run(workspace.root(), &Vec::from_iter(command.split(' ')));
    assert_eq!(result.code, Some(code), "{result:#?}");
    result
}

#[test]
fn only_the_stack_that_must_wait_fails_before_its_apply() {
    let workspace = deleted_zone();
    for command in [
        "check",
        "check --plan dns=dns.plan --require-states",
        "check --plan web=web.plan --before-apply",
    ] {
        assert!(expect(&workspace, command, 0).out.contains(TITLE));
    }
    expect(&workspace, "check --write-baseline known.json", 0);
    let known = expect(&workspace, "check --baseline known.json", 0);
    assert!(!known.out.contains(TITLE), "{known:#?}");
    let gate = "check --plan dns=dns.plan --before-apply";
    for options in ["", " web", " --baseline known.json", " --plan web=web.plan"] {
        let failed = expect(&workspace, &format!("{gate}{options} --format json"), 1);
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
    workspace.write("web/terraform.tfstate", state("web", None));
    assert!(!expect(&workspace, gate, 0).out.contains(TITLE));
    assert!(
        expect(&workspace, "check --before-apply", 2)
            .err
            .contains("--plan")
    );
}

#[test]
fn waves_follow_the_dependencies_unless_a_stack_must_wait() {
    let workspace = deleted_zone();
    workspace.write("api/main.tf", READER);
    workspace.write("api/terraform.tfstate", state("api", None));
    assert_eq!(
        expect(&workspace, "affected --order .", 0).out,
        "web\ndns\napi\n"
    );
    let listed = json(&expect(&workspace, "affected --format json .", 0));
    let stacks = listed["stacks"].as_array().unwrap().iter();
    let waves = Value::from_iter(stacks.map(|stack| json!([stack["name"], stack["wave"]])));
    assert_eq!(waves, json!([["api", 3], ["dns", 2], ["web", 1]]));
    let summary = expect(&workspace, "check --format markdown", 0).out;
    assert!(
        summary.contains("### Apply order\n\n1. `web`\n2. `dns`\n"),
        "{summary}"
    );

    let alone = expect(&workspace, "affected --order dns", 0);
    assert_eq!(alone.out, "dns\n");
    assert!(
        alone
            .err
            .starts_with("warning: stack `dns` must wait for stack `web`"),
        "{alone:#?}"
    );

    workspace.write("web/terraform.tfstate", state("web", None));
    assert_eq!(
        expect(&workspace, "affected --order .", 0).out,
        "dns\napi web\n"
    );
    assert!(
        !expect(&workspace, "check --format markdown", 0)
            .out
            .contains("Apply order")
    );
}

#[test]
fn a_real_plan_can_reverse_the_waves() {
    let workspace = deleted_zone();
    let record = "resource \"aws_route53_record\" \"x\" {}\n";
    workspace.write("web/main.tf", format!("{READER}{record}"));
    assert_eq!(
        expect(&workspace, "affected --order .", 0).out,
        "dns\nweb\n"
    );
    let with_plan = expect(&workspace, "affected --order --plan web=web.plan .", 0);
    assert_eq!(with_plan.out, "web\ndns\n");
}

#[test]
fn a_change_that_needs_both_orders_has_no_safe_waves() {
    let workspace = deleted_zone();
    workspace.write("dns/main.tf", "output \"new\" { value = 1 }\n");
    let read = "output \"new\" { value = data.terraform_remote_state.dns.outputs.new }\n";
    workspace.write("web/main.tf", format!("{READER}{read}"));
    let advice = "stacks `dns` and `web` must wait for each other, so no apply order is safe; \
                  make two changes";
    assert!(
        expect(&workspace, "affected --order .", 1)
            .err
            .contains(advice)
    );
    assert!(
        expect(&workspace, "check --format markdown", 1)
            .out
            .contains(advice)
    );
    let listed = json(&expect(&workspace, "affected --format json .", 0));
    assert_eq!(listed["order_cycles"], json!([["dns", "web"]]));
    assert_eq!(expect(&workspace, "affected .", 0).err, "");
}

#[test]
fn an_order_is_no_harm_in_the_graph() {
    let graph = json(&expect(&deleted_zone(), "graph --format json", 0));
    assert_eq!([&graph["harms"], &graph["overlaps"]], [&json!([]); 2]);
}
