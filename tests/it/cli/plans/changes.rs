//! Tests each kind of planned change, using small synthetic plans in the same format as real ones.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::{assert_hidden, case, edit_plan, findings, harms, run_with_plan};
use crate::cli::run;

const REALM: &str = "gantrycd:resource-identity-realm";

fn resource(kind: &str, values: &Value) -> Value {
    let provider = kind.split('_').next().unwrap();
    json!({
        "address": format!("{kind}.x"), "mode": "managed", "type": kind, "name": "x",
        "provider_name": format!("registry.terraform.io/hashicorp/{provider}"), "values": values,
    })
}

fn state(resources: &[&Value]) -> Value {
    json!({ "format_version": "1.0", "values": { "root_module": { "resources": resources } } })
}

/// `live/a` manages an object, and the plan of `live/b` has this change for it.
fn workspace(shared: &Value, mut change: Value) -> Example {
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    for file in ["live/a/main.tf", "live/b/main.tf"] {
        example.write(file, format!("resource {} \"x\" {{}}\n", shared["type"]));
    }
    example.write("live/a/terraform.tfstate", state(&[shared]).to_string());
    let mut prior = state(&[]);
    if change["actions"] != json!(["create"]) {
        change["before"] = shared["values"].clone();
        change["before_identity"] = shared["identity"].clone();
        prior = state(&[shared]);
        prior["values"]["root_module"]["resources"][0]["sensitive_values"] =
            change["before_sensitive"].clone();
    }
    let mut entry = shared.clone();
    entry["change"] = change;
    let plan =
        json!({ "format_version": "1.2", "resource_changes": [entry], "prior_state": prior });
    example.write("plan.json", plan.to_string());
    example
}

fn user() -> Value {
    resource(
        "aws_iam_user",
        &json!({ "arn": "arn:aws:iam::111122223333:user/heron", "name": "heron", "path": "/" }),
    )
}

fn creation() -> Value {
    json!({ "actions": ["create"], "after": { "name": "heron", "path": "/" }, "after_unknown": { "arn": true, "tags_all": true } })
}

fn objects_of_all_clouds() -> [Value; 3] {
    let group = "/subscriptions/12345678-1234-1234-1234-123456789012/resourceGroups/heron";
    [
        user(),
        resource(
            "google_pubsub_topic",
            &json!({ "id": "projects/shop-prod/topics/heron", "name": "heron" }),
        ),
        resource(
            "azurerm_resource_group",
            &json!({ "id": group, "name": "heron" }),
        ),
    ]
}

#[test]
fn each_action_has_its_harm_in_all_clouds() {
    for shared in objects_of_all_clouds() {
        let new = json!({ "name": "new" });
        for (change, expected) in [
            (json!({ "actions": ["delete"] }), "destroys"),
            (
                json!({ "actions": ["delete", "create"], "after": new }),
                "destroys",
            ),
            (
                json!({ "actions": ["create", "delete"], "after": new }),
                "destroys",
            ),
            (
                json!({ "actions": ["delete", "create"], "after": new, "importing": {} }),
                "destroys",
            ),
            (
                json!({ "actions": ["no-op"], "after": shared["values"], "importing": {} }),
                "takes-over",
            ),
            (
                json!({ "actions": ["update"], "after": shared["values"] }),
                "overwrites",
            ),
            (json!({ "actions": ["no-op"] }), "overwrites"),
            (json!({ "actions": ["forget"] }), ""),
        ] {
            assert_eq!(
                harms(&workspace(&shared, change.clone())),
                expected,
                "{shared} {change}"
            );
        }
    }
}

#[test]
fn an_update_renames_only_if_the_new_name_is_known() {
    let mut after = user()["values"].clone();
    after["name"] = "new".into();
    assert_eq!(
        harms(&workspace(
            &user(),
            json!({ "actions": ["update"], "after": after })
        )),
        "renames"
    );
    let example = workspace(
        &user(),
        json!({ "actions": ["update"], "after": {}, "after_unknown": { "name": true } }),
    );
    assert_eq!(harms(&example), "overwrites");
    assert!(
        run_with_plan(&example, "check")
            .err
            .contains("1 resource with an unknown result: `aws_iam_user.x`")
    );
}

#[test]
fn an_argument_can_keep_the_object() {
    for (skips, expected) in [(true, ""), (false, "destroys")] {
        let values = json!({ "arn": "arn:aws:logs:eu-west-1:111122223333:log-group:x", "skip_destroy": skips });
        let example = workspace(
            &resource("aws_cloudwatch_log_group", &values),
            json!({ "actions": ["delete"] }),
        );
        assert_eq!(harms(&example), expected);
    }
}

#[test]
fn an_ignore_comment_counts_unless_the_plan_removes_the_object() {
    for (action, code) in [("no-op", 0), ("delete", 1)] {
        let example = workspace(&user(), json!({ "actions": [action] }));
        let block = example.read("live/b/main.tf");
        example.write(
            "live/b/main.tf",
            format!("# gantrycd:resource-identity: ignore=true\n{block}"),
        );
        let checked = run_with_plan(&example, "check");
        assert_eq!((checked.code, &*checked.err), (Some(code), ""));
    }
}

#[test]
fn a_new_object_needs_the_account_and_the_realm_of_its_provider() {
    let allowed = "allowed_account_ids = [var.account]";
    let realm = formatdoc! {r#"
        {allowed}
        default_tags {{
          tags = {{ {REALM:?} = "lab" }}
        }}"#};
    for (settings, account, expected, is_compared) in [
        (allowed, "111122223333", "fails", true),
        (allowed, "444455556666", "", true),
        (&realm, "111122223333", "", true),
        (
            &formatdoc! {r#"
                {allowed}
                endpoints {{
                  iam = "https://iam.amazonaws.com"
                }}"#},
            "111122223333",
            "fails",
            true,
        ),
        (
            &formatdoc! {r#"
                {allowed}
                endpoints {{
                  iam = "https://iam.example.com"
                }}"#},
            "111122223333",
            "",
            false,
        ),
        ("", "111122223333", "", false),
    ] {
        let example = workspace(&user(), creation());
        example.write(
            "live/b/provider.tf",
            formatdoc! {r#"
                variable "account" {{}}
                provider "aws" {{
                  {settings}
                }}
            "#},
        );
        example.write("live/b/terraform.tfvars", "account = \"111122223333\"\n");
        edit_plan(&example, |plan| {
            plan["variables"]["account"]["value"] = account.into()
        });
        assert_eq!(harms(&example), expected, "{settings} {account}");
        assert_eq!(run_with_plan(&example, "check").err.is_empty(), is_compared);
    }
}

/// The plan creates the user in `module.m`, with one of two provider configurations.
fn creation_in_module(source: &str, provider_key: &str) -> Example {
    let example = workspace(&user(), creation());
    let providers = indoc! {r#"
        provider "aws" {}
        provider "aws" { alias = "other" }
    "#};
    example.write(
        "live/b/main.tf",
        format!("{providers}module \"m\" {{ source = {source:?} }}\n"),
    );
    let role = resource(
        "aws_iam_role",
        &json!({ "arn": "arn:aws:iam::111122223333:role/r" }),
    );
    edit_plan(&example, |plan| {
        plan["prior_state"]["values"]["root_module"]["child_modules"] =
            json!([{ "address": "module.m", "resources": [role] }]);
        plan["resource_changes"][0]["address"] = "module.m.aws_iam_user.x".into();
        plan["configuration"]["root_module"]["module_calls"]["m"]["module"]["resources"] = json!([
            { "address": "aws_iam_role.x", "provider_config_key": "aws" },
            { "address": "aws_iam_user.x", "provider_config_key": provider_key },
        ]);
    });
    example
}

#[test]
fn a_module_need_not_be_installed() {
    let found = findings(&creation_in_module("shop/users/aws", "aws"));
    let own = found
        .iter()
        .find(|it| it["path"] == "live/b/main.tf")
        .unwrap();
    assert_eq!(
        (&own["harm"], &own["range"]["start"]["line"]),
        (&json!("fails"), &json!(2))
    );
    assert_eq!(
        harms(&creation_in_module("shop/users/aws", "aws.other")),
        ""
    );
}

#[test]
fn harm_in_a_module_outside_of_the_checked_path_fails() {
    let example = creation_in_module("../../users", "aws");
    example.write("users/main.tf", example.read("live/a/main.tf"));
    assert_eq!(run_with_plan(&example, "check live/b").code, Some(1));
}

#[test]
fn the_creation_of_a_vanished_object_does_not_fail() {
    let example = creation_in_module("shop/users/aws", "aws");
    edit_plan(&example, |plan| {
        plan["resource_drift"] = plan["resource_changes"].clone();
        plan["resource_drift"][0]["change"] = json!({ "actions": ["delete"] });
    });
    assert_eq!(harms(&example), "overwrites");
}

#[test]
#[ignore = "slow"]
fn a_deleted_object_with_a_sensitive_name_is_reported_without_it() {
    let mut policy = resource(
        "aws_iam_role_policy",
        &json!({ "name": "heron", "role": "r" }),
    );
    policy["identity"] = json!({ "account_id": "111122223333", "name": "heron", "role": "r" });
    for shared in objects_of_all_clouds().into_iter().chain([policy]) {
        let example = workspace(
            &shared,
            json!({ "actions": ["delete"], "before_sensitive": { "name": true } }),
        );
        assert_eq!(harms(&example), "destroys", "{shared}");
        assert_hidden(&example, "heron", &[shared["address"].as_str().unwrap()]);
    }
    let unchanged = workspace(
        &user(),
        json!({ "actions": ["no-op"], "before_sensitive": { "name": true } }),
    );
    assert_hidden(&unchanged, "heron", &[]);
}

#[test]
fn a_destroyed_resource_without_an_identity_is_named() {
    let example = workspace(
        &resource("aws_iam_role_policy", &json!({})),
        json!({ "actions": ["delete"] }),
    );
    let note = run_with_plan(&example, "check").err;
    assert!(
        note.contains("destroys 1 resource without an identity: `aws_iam_role_policy.x`"),
        "{note}"
    );
}

#[test]
fn only_the_plan_decides_whether_an_output_is_deleted() {
    let example = case("deleted-output-is-read");
    example.write("live/b/outputs.tf", "output \"group_name\" { value = 1 }\n");
    assert_eq!(harms(&example), "breaks");
    edit_plan(&example, |plan| {
        plan["output_changes"]["group_name"]["actions"] = json!(["update"])
    });
    assert_eq!(
        harms(&example),
        "breaks",
        "Terraform does not store a null output"
    );
    example.remove("live/b/outputs.tf");
    edit_plan(&example, |plan| _ = plan["output_changes"].take());
    assert_eq!(harms(&example), "");
}

#[test]
fn a_reader_breaks_unless_it_finds_the_new_object() {
    let values =
        json!({ "arn": "arn:aws:ec2:eu-west-1:111122223333:security-group/sg-1", "name": "web" });
    let shared = resource("aws_security_group", &values);
    let mut reader = shared.clone();
    reader["mode"] = "data".into();
    for (name, argument, expected) in [
        (Some("web"), "name", ""),
        (Some("new"), "name", "breaks"),
        (None, "name", "breaks"),
        (None, "name_prefix", "breaks"),
    ] {
        let unknown = json!({ "arn": true, "id": true, "name": name.is_none() });
        let example = workspace(
            &shared,
            json!({ "actions": ["delete", "create"], "after": { "name": name }, "after_unknown": unknown }),
        );
        example.write("live/a/terraform.tfstate", state(&[&reader]).to_string());
        example.write(
            "live/a/main.tf",
            r#"data "aws_security_group" "x" { name = "web" }"#,
        );
        example.write(
            "live/b/main.tf",
            format!(r#"resource "aws_security_group" "x" {{ {argument} = var.name }}"#),
        );
        assert_eq!(harms(&example), expected, "{name:?} {argument}");
        let has_warning = findings(&example)
            .iter()
            .any(|it| it["severity"] == "warning" && it["harm"] == "breaks");
        assert_eq!(has_warning, (name, argument) == (None, "name"));
    }
}

#[test]
fn a_copied_backend_key_fails_without_any_stored_state() {
    let example = workspace(&user(), json!({ "actions": ["delete"] }));
    let backend = indoc! {r#"
        terraform {
          backend "gcs" {
            bucket = "shop-states"
            prefix = "a"
          }
        }
    "#};
    example.write("live/a/backend.tf", backend);
    example.write(
        "live/b/main.tf",
        format!("{backend}resource \"aws_vpc\" \"v\" {{}}\n"),
    );
    example.remove("live/a/terraform.tfstate");
    assert!(
        findings(&example)
            .iter()
            .any(|it| it["code"] == "shared-state" && it["harm"] == "destroys")
    );
}

#[test]
fn the_plan_of_a_renamed_directory_meets_no_copy_of_its_own_state() {
    let (user, bucket) = (
        user(),
        resource("aws_s3_bucket", &json!({ "arn": "arn:aws:s3:::logs" })),
    );
    let backend = |key: &str| {
        formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = "states"
                {key}
              }}
            }}
        "#}
    };
    // Either the address or all objects must show that it is one state.
    for (key, stored, exit_code) in [
        (r#"key = "a""#, vec![&user, &bucket], 0),
        ("", vec![&user], 0),
        (r#"key = "b""#, vec![&user, &bucket], 1),
    ] {
        let example = workspace(&user, json!({ "actions": ["no-op"] }));
        example.remove("live/a/terraform.tfstate");
        example.write("live/a/backend.tf", backend(r#"key = "a""#));
        example.write("live/a/download", state(&stored).to_string());
        let imported = run(
            example.root(),
            &["import-state", "live/a", "live/a/download"],
        );
        assert_eq!(imported.code, Some(0), "{imported:?}");
        std::fs::remove_dir_all(example.path("live/a")).unwrap();
        example.write("live/b/backend.tf", backend(key));

        let checked = run_with_plan(&example, "check");
        assert_eq!(checked.code, Some(exit_code), "{key}: {checked:?}");
        assert_eq!(checked.err, "", "{key}");
    }
}
