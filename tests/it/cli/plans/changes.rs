//! Tests what `check --plan` reports for each kind of planned change. Most tests build a small plan
//! for stack `live/b`, in the format of `terraform show -json`, that changes an object which stack
//! `live/a` manages.
//!
//! `harms` runs the check, and returns the `harm` field of its findings, which says what the apply
//! would do: `destroys`, `renames`, `overwrites` or `takes-over` the object, `breaks` something
//! that reads it, or `fails` because the name is taken. An empty string means that the plan is
//! harmless.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::{assert_hidden, case, edit_plan, findings, harms, run_with_plan};
use crate::cli::run;

const REALM: &str = "gantrycd:resource-identity-realm";

/// Builds a resource named `x` in the format of `terraform show -json`.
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

/// Creates stack `live/a`, which manages `shared`, and a plan for stack `live/b` that makes
/// `change` to the same object. Unless the change creates the object, it is also in the plan's
/// prior state, so both stacks manage it.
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

/// Returns the IAM user `heron` in account 111122223333.
fn user() -> Value {
    resource(
        "aws_iam_user",
        &json!({ "arn": "arn:aws:iam::111122223333:user/heron", "name": "heron", "path": "/" }),
    )
}

/// Returns a change that creates an IAM user with the same name as [`user`].
fn creation() -> Value {
    json!({ "actions": ["create"], "after": { "name": "heron", "path": "/" }, "after_unknown": { "arn": true, "tags_all": true } })
}

/// Returns one resource named `heron` each for AWS, Google Cloud and Azure.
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
fn plan_action_determines_whether_a_duplicate_is_reported_as_destroyed_or_overwritten() {
    for shared in objects_of_all_clouds() {
        let new = json!({ "name": "new" });
        for (change, expected) in [
            // A deletion destroys the object, and so does a replacement in either order, even one
            // that imports the object first.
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
            // The plan imports the object, although `live/a` already manages it.
            (
                json!({ "actions": ["no-op"], "after": shared["values"], "importing": {} }),
                "takes-over",
            ),
            (
                json!({ "actions": ["update"], "after": shared["values"] }),
                "overwrites",
            ),
            // Even without a change, both stacks keep managing the object.
            (json!({ "actions": ["no-op"] }), "overwrites"),
            // Removing it from the state without destroying it resolves the duplicate.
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
fn an_update_is_reported_as_a_rename_only_if_the_new_name_is_known() {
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
fn deleting_a_resource_with_skip_destroy_is_not_a_destruction() {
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
fn an_ignore_comment_hides_a_duplicate_unless_the_plan_deletes_the_object() {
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
fn planned_iam_user_with_a_taken_name_conflicts_only_in_the_same_account_and_realm() {
    let allowed = "allowed_account_ids = [var.account]";
    let realm = formatdoc! {r#"
        {allowed}
        default_tags {{
          tags = {{ {REALM:?} = "lab" }}
        }}"#};
    // Each case is the provider's arguments, the account in the plan's variables, the expected
    // harm, and whether the new user can be compared at all.
    for (settings, account, expected, is_compared) in [
        // The name is taken in this account, so the apply fails.
        (allowed, "111122223333", "fails", true),
        // The plan's value for `account` wins over the one in `terraform.tfvars`.
        (allowed, "444455556666", "", true),
        // A different realm tag declares that this is a separate object.
        (&realm, "111122223333", "", true),
        // A custom endpoint on `amazonaws.com` is still AWS.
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
        // Any other endpoint may be an emulator.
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
        // Nothing reveals the provider's account.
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
        // A resource that can't be compared is listed on standard error.
        assert_eq!(run_with_plan(&example, "check").err.is_empty(), is_compared);
    }
}

/// Creates a plan for `live/b` that adds the user inside `module.m`, although `live/a` already has
/// a user with that name. `provider_key` is the provider configuration that creates it. The
/// module's existing role reveals the account of `aws`, but not of `aws.other`.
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
fn name_conflict_in_a_module_that_is_not_downloaded_is_reported_on_the_module_call() {
    let found = findings(&creation_in_module("shop/users/aws", "aws"));
    // The module call is on zero-based line 2, below the two provider blocks.
    let at_call = found
        .iter()
        .find(|it| it["path"] == "live/b/main.tf")
        .unwrap();
    assert_eq!(
        (&at_call["harm"], &at_call["range"]["start"]["line"]),
        (&json!("fails"), &json!(2))
    );
    // With the other provider, the account is unknown, so there is no evidence of a conflict.
    assert_eq!(
        harms(&creation_in_module("shop/users/aws", "aws.other")),
        ""
    );
}

#[test]
fn a_conflict_in_a_module_outside_the_checked_path_fails_the_check() {
    let example = creation_in_module("../../users", "aws");
    // The module declares the same `aws_iam_user.x` block as `live/a`.
    example.write("users/main.tf", example.read("live/a/main.tf"));
    assert_eq!(run_with_plan(&example, "check live/b").code, Some(1));
}

#[test]
fn recreating_an_object_deleted_outside_terraform_is_not_predicted_to_fail() {
    let example = creation_in_module("shop/users/aws", "aws");
    // The drift shows that the user no longer exists, so creating it succeeds. Afterwards both
    // stacks manage it.
    edit_plan(&example, |plan| {
        plan["resource_drift"] = plan["resource_changes"].clone();
        plan["resource_drift"][0]["change"] = json!({ "actions": ["delete"] });
    });
    assert_eq!(harms(&example), "overwrites");
}

#[test]
#[ignore = "slow"]
fn a_deletion_is_reported_without_revealing_a_sensitive_name() {
    // This type has no ARN, so its ID comes from Terraform's `identity`, which repeats the name.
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
        // No output of `check`, or of `explain` for this resource, may contain the name.
        assert_hidden(&example, "heron", &[shared["address"].as_str().unwrap()]);
    }
    let unchanged = workspace(
        &user(),
        json!({ "actions": ["no-op"], "before_sensitive": { "name": true } }),
    );
    assert_hidden(&unchanged, "heron", &[]);
}

/// The policy has no attributes to derive an ID from, so we can't tell whether another stack uses
/// it.
#[test]
fn destroying_a_resource_with_an_unknown_id_produces_a_note() {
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
fn the_plan_overrides_the_configuration_on_whether_an_output_is_deleted() {
    // This recorded plan deletes the output `group_name`, which `live/a` reads. Declaring the
    // output again in the configuration makes no difference.
    let example = case("deleted-output-is-read");
    example.write("live/b/outputs.tf", "output \"group_name\" { value = 1 }\n");
    assert_eq!(harms(&example), "breaks");
    // The planned value is still null, so an update removes the output too.
    edit_plan(&example, |plan| {
        plan["output_changes"]["group_name"]["actions"] = json!(["update"])
    });
    assert_eq!(
        harms(&example),
        "breaks",
        "Terraform does not store a null output"
    );
    // Conversely, an output that is only missing from the configuration isn't reported.
    example.remove("live/b/outputs.tf");
    edit_plan(&example, |plan| _ = plan["output_changes"].take());
    assert_eq!(harms(&example), "");
}

#[test]
fn replacing_an_object_breaks_a_data_source_unless_the_name_stays_the_same() {
    let values =
        json!({ "arn": "arn:aws:ec2:eu-west-1:111122223333:security-group/sg-1", "name": "web" });
    let shared = resource("aws_security_group", &values);
    let mut reader = shared.clone();
    reader["mode"] = "data".into();
    // `live/a` looks up the security group `web`, which `live/b` replaces.
    // Each case is the new group's name if the plan knows it, the argument that sets the name, and
    // the expected harm.
    for (name, argument, expected) in [
        (Some("web"), "name", ""),
        (Some("new"), "name", "breaks"),
        // These two differ in severity, which the last assertion checks.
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
        // An unknown `name` may turn out to be `web` again, so only that case is a mere warning.
        assert_eq!(has_warning, (name, argument) == (None, "name"));
    }
}

#[test]
fn plan_that_deletes_from_a_backend_shared_by_two_stacks_is_reported_without_state() {
    let example = workspace(&user(), json!({ "actions": ["delete"] }));
    let backend = indoc! {r#"
        terraform {
          backend "gcs" {
            bucket = "shop-states"
            prefix = "a"
          }
        }
    "#};
    // Both stacks use this backend, so the user that the plan deletes is in the state of `live/a`.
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
fn a_renamed_stack_does_not_conflict_with_its_own_old_cached_state() {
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
    // `live/a` is renamed to `live/b`. Its old cached state is recognized as the same state if
    // either the backend key or all objects match. Each case is the new backend's key, the objects
    // in the old cached state, and the exit code. The plan only has the user.
    for (key, cached, exit_code) in [
        // The key matches.
        (r#"key = "a""#, vec![&user, &bucket], 0),
        // There is no key, but the objects match.
        ("", vec![&user], 0),
        // Neither matches, so the user is a duplicate.
        (r#"key = "b""#, vec![&user, &bucket], 1),
    ] {
        let example = workspace(&user, json!({ "actions": ["no-op"] }));
        example.remove("live/a/terraform.tfstate");
        example.write("live/a/backend.tf", backend(r#"key = "a""#));
        example.write("live/a/download", state(&cached).to_string());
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
