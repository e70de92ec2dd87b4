//! Tests how *mentions* are cached. A mention is the ID or name of another object in a resource's
//! attributes, such as the KMS key of a Lambda function, and reveals a dependency between stacks.
//! Only its hash may be stored, and never the hash of a password. State that was cached without
//! mentions has to be refreshed.
//!
//! There are two caches. `import-state` saves a stack's *cached state* in `.gantrycd/state`, and
//! `check` keeps a *parse cache* of local state files under `$XDG_CACHE_HOME`.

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
fn arns_of_other_objects_in_state_attributes_are_cached_only_as_hashes() {
    let (workspace, cache) = (workspace_with_cached_state(), Example::empty());
    // Add a stack whose local state file has the same function, renamed to `local`. Then run
    // `check` with the parse cache turned on. Files are only cached once they are no longer brand
    // new.
    workspace.write("local/terraform.tfstate", state().replace(":web", ":local"));
    wait_until_cacheable();
    let mut check = binary(workspace.root(), &["check"]);
    check.env_remove("GANTRYCD_LS_NO_CACHE");
    check.env("XDG_CACHE_HOME", cache.root());
    assert!(check.output().unwrap().status.success());

    // `export` leaves out mentions altogether.
    let exported = run(workspace.root(), &["export", "--format", "json"]).out;
    assert!(!exported.contains("kms_key_arn"), "{exported}");

    let cached_state = read_all_files(&workspace.path(".gantrycd"));
    let parse_cache = read_all_files(cache.root());
    // The function's own ARN is stored as is, which shows that the local state was cached.
    assert!(parse_cache.contains("function:local"));
    // Both caches name the attribute that contains a mention, but not its value.
    for text in [cached_state, parse_cache] {
        assert!(text.contains("kms_key_arn"));
        for value in ["not-a-real-secret", "name-of-a-person", "mentioned-key"] {
            assert!(!text.contains(value), "{value} in {text}");
        }
    }
    let cached: Value = workspace.read(".gantrycd/state/web.json").parse().unwrap();
    let mentions = cached["resources"][0]["mentions"].as_array().unwrap();
    let mut attributes =
        Vec::from_iter(mentions.iter().map(|it| it["attribute"].as_str().unwrap()));
    attributes.sort_unstable();
    // The policy mentions both the key and the user.
    assert_eq!(
        attributes,
        ["environment", "kms_key_arn", "policy", "policy"]
    );
}

#[test]
fn state_cached_by_an_older_release_is_usable_but_flagged_for_refresh() {
    let workspace = workspace_with_cached_state();
    let check_coverage = || {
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
    // Freshly cached state needs no refresh, and leaves no `gaps` (things that weren't checked).
    assert_eq!(
        (check_coverage()["gaps"].take(), is_refreshed()),
        (json!([]), false)
    );

    // Make the cached state look like that of an older release, whose `facts` (the kinds of data
    // that it recorded) didn't include mentions. The checksum would no longer match, so drop it.
    let path = ".gantrycd/state/web.json";
    let mut cached: Value = workspace.read(path).parse().unwrap();
    cached["checksum"].take();
    cached["facts"] = json!([
        "ids",
        "lifecycle",
        "outputs",
        "data-sources",
        "fallback-ids",
        "overlaps"
    ]);
    workspace.write(path, cached.to_string());
    let coverage = check_coverage();
    // The function is still compared with other stacks' resources.
    assert_eq!(coverage["compared"], 1);
    assert_eq!(coverage["gaps"][0]["reason"], "unknown-uses");
    assert_eq!(
        coverage["gaps"][0]["message"],
        "State cached by an older version (stack `web`), so findings may be missing: \
         run `gantrycd-ls refresh --changed`"
    );
    assert!(is_refreshed());
}

/// Returns a state with `password` in 19 resources, wherever it is marked as sensitive or sits in
/// an attribute that typically holds secrets.
fn state_with_password(password: &str) -> String {
    let sensitive = |name: &str| json!([[{"type": "get_attr", "value": name}]]);
    // This is how state stores an attribute that can have any type.
    let dynamic = |value: Value| json!({"value": value, "type": "dynamic"});
    let environment = json!([{"environment": [{"name": "DB_PASSWORD", "value": password}]}]);
    let vpc = "arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-0123abcd";
    let variables = json!({
        "DBPASS": password, "DB_PASS_PROD": password, "JWT_KEY": password, "LICENSE": password,
        "HOOK_URL": format!("https://hooks.example.com/{password}"),
    });
    let header = json!([{"name": "X-Origin-Id", "value": password}]);
    let values = json!({"clientId": password}).to_string();
    // Each entry is a resource type, its attributes and its `sensitive_attributes`. Where nothing
    // is marked, the password has to be recognized by the resource type or by where it appears.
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
            sensitive("values"),
        ),
        (
            "aws_db_instance",
            json!({"identifier": "shop", "password": password}),
            json!([]),
        ),
        (
            "aws_db_instance",
            json!({"identifier": "shop", "db_name": password}),
            sensitive("db_name"),
        ),
        (
            "aws_lambda_function",
            json!({"environment": [{"variables": {"API_TOKEN": password}}]}),
            json!([]),
        ),
        (
            "aws_lambda_function",
            json!({"environment": [{"variables": {"TABLE": password}}]}),
            sensitive("environment"),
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
            sensitive("input"),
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
fn cached_state_does_not_depend_on_the_passwords_in_the_original_state() {
    let cache_resources = |password| {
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
        let cached: Value = workspace.read(".gantrycd/state/web.json").parse().unwrap();
        cached["resources"].as_array().unwrap().clone()
    };
    let first = cache_resources("hunter-2");
    assert_eq!(first.len(), 19);
    for password in ["Summer2026", "letmein", "48213907", "pass_word.1"] {
        for (expected, found) in first.iter().zip(cache_resources(password)) {
            assert_eq!(*expected, found, "{password}");
        }
    }
}
