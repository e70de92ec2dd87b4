//! Tests how mentions (IDs of other objects found in a resource's attributes) are cached. Only
//! their hashes may be stored, and the cached state must not depend on passwords.

use std::fs;
use std::path::Path;

use gantrycd_support::example::Example;
use gantrycd_support::tools::wait_until_cacheable;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{binary, json, run};

const KEY: &str = "arn:aws:kms:eu-west-1:111122223333:key/mentioned-key";

/// Returns a state whose Lambda function mentions a KMS key and an IAM user. Passwords and a
/// person's name appear both inside those mentions and next to them.
fn state() -> String {
    let user = "arn:aws:iam::111122223333:user/name-of-a-person";
    let policy = json!({"Statement": [
        {"Effect": "Allow", "Principal": {"AWS": user}, "Resource": KEY, "Sid": "not-a-real-secret"},
    ]});
    let variables = json!({"name-of-a-person": KEY, "PASSWORD": "not-a-real-secret"});
    let attributes = json!({
        "arn": "arn:aws:lambda:eu-west-1:111122223333:function:web", "kms_key_arn": KEY,
        "environment": [{"variables": variables}], "policy": policy.to_string(),
        "password": "not-a-real-secret-0123abcd", "tags": {"owner": user},
    });
    let marks = json!([[{"type": "get_attr", "value": "kms_key_arn"}]]);
    let function = json!({
        "mode": "managed", "type": "aws_lambda_function", "name": "web",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{"attributes": attributes, "sensitive_attributes": marks}],
    });
    let outputs = json!({"key": {"value": KEY}, "url": {"value": "https://not-a-real-secret"}});
    json!({"version": 4, "serial": 1, "lineage": "l", "outputs": outputs, "resources": [function]})
        .to_string()
}

/// Creates stack `web`, with [`state`] imported as its cached state.
fn workspace_with_cached_state() -> Example {
    let workspace = Example::empty();
    workspace.write(
        "web/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
            resource "aws_lambda_function" "web" {}
        "#},
    );
    workspace.write("saved", state());
    let done = run(workspace.root(), &["import-state", "web", "saved"]);
    assert_eq!(done.code, Some(0), "{done:?}");
    workspace.remove("saved");
    workspace
}

/// Returns the concatenated contents of all files under `path`.
fn read_all_files(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(entries) => (entries.map(|it| read_all_files(&it.unwrap().path()))).collect(),
        Err(_) => String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned(),
    }
}

#[test]
fn mentioned_ids_are_only_stored_as_hashes() {
    let (workspace, cache) = (workspace_with_cached_state(), Example::empty());
    workspace.write("local/terraform.tfstate", state().replace(":web", ":local"));
    wait_until_cacheable();
    let mut check = binary(workspace.root(), &["check"]);
    check.env_remove("GANTRYCD_LS_NO_CACHE");
    assert!(
        check
            .env("XDG_CACHE_HOME", cache.root())
            .output()
            .unwrap()
            .status
            .success()
    );

    let exported = run(workspace.root(), &["export", "--format", "json"]).out;
    assert!(!exported.contains("kms_key_arn"), "{exported}");
    let stored = [&workspace.path(".gantrycd"), cache.root()].map(read_all_files);
    assert!(stored[1].contains("function:local"));
    for text in stored {
        assert!(text.contains("kms_key_arn"));
        for value in ["not-a-real-secret", "name-of-a-person", "mentioned-key"] {
            assert!(!text.contains(value), "{value} in {text}");
        }
    }
    let inventory: Value = workspace.read(".gantrycd/state/web.json").parse().unwrap();
    let mentions = inventory["resources"][0]["mentions"].as_array().unwrap();
    let mut attributes =
        Vec::from_iter(mentions.iter().map(|it| it["attribute"].as_str().unwrap()));
    attributes.sort_unstable();
    assert_eq!(
        attributes,
        ["environment", "kms_key_arn", "policy", "policy"]
    );
}

#[test]
fn older_cached_state_without_mentions_is_usable_but_flagged_for_refresh() {
    let workspace = workspace_with_cached_state();
    let check = || {
        let done = run(
            workspace.root(),
            &["check", "--require-states", "--format", "json"],
        );
        assert_eq!(done.code, Some(0), "{done:?}");
        json(&done)["summary"]["coverage"].take()
    };
    // Returns whether `refresh --changed` selects the stack. With an empty `PATH` it can't find
    // Terraform, so it fails before using the network.
    let is_refreshed = || {
        let mut refresh = binary(workspace.root(), &["refresh", "--changed"]);
        let errors = refresh.env("PATH", "").output().unwrap().stderr;
        errors.starts_with(b"[1/1] web: ")
    };
    assert_eq!((check()["gaps"].take(), is_refreshed()), (json!([]), false));

    // Make the cached state look like that of an older release, whose `facts` didn't include
    // mentions.
    let path = ".gantrycd/state/web.json";
    let mut inventory: Value = workspace.read(path).parse().unwrap();
    inventory["checksum"].take();
    inventory["facts"] = json!([
        "ids",
        "lifecycle",
        "outputs",
        "data-sources",
        "fallback-ids",
        "overlaps"
    ]);
    workspace.write(path, inventory.to_string());
    let coverage = check();
    assert_eq!(coverage["compared"], 1);
    assert_eq!(coverage["gaps"][0]["reason"], "unknown-uses");
    assert_eq!(
        coverage["gaps"][0]["message"],
        "Dependencies may be missed because an older gantrycd-ls cached the state of 1 stack \
         (`web`): run `gantrycd-ls refresh --changed`"
    );
    assert!(is_refreshed());
}

/// Returns a state with `password` in 19 resources, wherever it is marked as sensitive or sits in
/// an attribute that typically holds secrets.
fn state_with_password(password: &str) -> String {
    let mark = |name: &str| json!([[{"type": "get_attr", "value": name}]]);
    let dynamic = |value: Value| json!({"value": value, "type": "dynamic"});
    let environment = json!([{"environment": [{"name": "DB_PASSWORD", "value": password}]}]);
    let vpc = "arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-0123abcd";
    let variables = json!({
        "DBPASS": password, "DB_PASS_PROD": password, "JWT_KEY": password, "LICENSE": password,
        "HOOK_URL": format!("https://hooks.example.com/{password}"),
    });
    let header = json!([{"name": "X-Origin-Id", "value": password}]);
    let values = json!({"clientId": password}).to_string();
    // Each entry is a resource type, its attributes and its `sensitive_attributes`.
    let instances = [
        (
            "aws_lambda_function",
            json!({"environment": [{"variables": variables}]}),
            json!([]),
        ),
        (
            "aws_dx_bgp_peer",
            json!({"bgp_auth_key": password}),
            json!([]),
        ),
        (
            "aws_cloudfront_distribution",
            json!({"origin": [{"custom_header": header}]}),
            json!([]),
        ),
        (
            "azurerm_container_app_environment_dapr_component",
            json!({"metadata": [{"name": "password", "value": password}]}),
            json!([]),
        ),
        (
            "helm_release",
            json!({"values": [format!("clientId: {password}")], "metadata": {"values": values}}),
            mark("values"),
        ),
        (
            "aws_db_instance",
            json!({"identifier": "shop", "password": password}),
            json!([]),
        ),
        (
            "aws_db_instance",
            json!({"identifier": "shop", "db_name": password}),
            mark("db_name"),
        ),
        (
            "aws_lambda_function",
            json!({"environment": [{"variables": {"API_TOKEN": password}}]}),
            json!([]),
        ),
        (
            "aws_lambda_function",
            json!({"environment": [{"variables": {"TABLE": password}}]}),
            mark("environment"),
        ),
        (
            "aws_ecs_task_definition",
            json!({"container_definitions": environment.to_string()}),
            json!([]),
        ),
        (
            "aws_ssm_parameter",
            json!({"name": "/shop/db", "value": password}),
            json!([]),
        ),
        (
            "aws_vpc",
            json!({"arn": vpc, "tags": {"Password": password}, "tags_all": {"Password": password}}),
            json!([]),
        ),
        (
            "kubernetes_secret",
            json!({"data": {"login": password}}),
            json!([]),
        ),
        (
            "helm_release",
            json!({"set": [{"name": "auth.password", "value": password}]}),
            json!([]),
        ),
        (
            "acme_account",
            json!({"id": password, "secret": password}),
            json!([]),
        ),
        (
            "null_resource",
            json!({"triggers": {"password": password}}),
            json!([]),
        ),
        (
            "terraform_data",
            json!({"triggers_replace": dynamic(json!({"password": password}))}),
            json!([]),
        ),
        (
            "terraform_data",
            json!({"input": dynamic(json!(password)), "output": dynamic(json!(password))}),
            mark("input"),
        ),
        (
            "terraform_data",
            json!({"triggers_replace": dynamic(json!([password]))}),
            json!([]),
        ),
    ];
    let resources =
        instances
            .into_iter()
            .enumerate()
            .map(|(number, (resource_type, attributes, marks))| {
                let provider = match resource_type.split_once('_').unwrap().0 {
                    "terraform" => "terraform.io/builtin/terraform".to_owned(),
                    name => format!("registry.terraform.io/hashicorp/{name}"),
                };
                json!({
                    "mode": "managed", "type": resource_type, "name": format!("r{number}"),
                    "provider": format!(r#"provider["{provider}"]"#),
                    "instances": [{"attributes": attributes, "sensitive_attributes": marks}],
                })
            });
    json!({"version": 4, "serial": 1, "lineage": "l", "resources": Vec::from_iter(resources)})
        .to_string()
}

/// If every password produces the same cached state, nobody can use that file to confirm a guess.
#[test]
fn cached_state_does_not_depend_on_passwords() {
    let store = |password| {
        let workspace = Example::empty();
        workspace.write(
            "web/main.tf",
            indoc! {r#"
                terraform {
                  backend "s3" {}
                }
            "#},
        );
        workspace.write("saved", state_with_password(password));
        let done = run(workspace.root(), &["import-state", "web", "saved"]);
        assert_eq!(done.code, Some(0), "{done:?}");
        let inventory: Value = workspace.read(".gantrycd/state/web.json").parse().unwrap();
        inventory["resources"].as_array().unwrap().clone()
    };
    let first = store("hunter-2");
    assert_eq!(first.len(), 19);
    for password in ["Summer2026", "letmein", "48213907", "pass_word.1"] {
        for (expected, found) in first.iter().zip(store(password)) {
            assert_eq!(*expected, found, "{password}");
        }
    }
}
