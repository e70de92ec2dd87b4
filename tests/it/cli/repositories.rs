//! Tests for directories that contain several repositories, a second checkout of the same
//! repository, or copies that Git ignores. `two_repositories()` creates a parent directory with the
//! repositories `platform` and `shop`, where `shop/orders` looks up a topic in `platform/events`.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::repositories::*;
use gantrycd_support::states::bucket;
use indoc::indoc;
use serde_json::Value;

use super::{json, run};

const NOTHING: [&str; 0] = [];

/// Runs `command` in `directory`, and formats each item of the JSON array `key` with `describe`.
fn list(
    parent: &Example,
    directory: &str,
    command: &str,
    key: &str,
    describe: fn(&Value) -> String,
) -> Vec<String> {
    let arguments = Vec::from_iter(command.split(' ').chain(["--format=json"]));
    let report = json(&run(&parent.path(directory), &arguments));
    report[key]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| describe(it).replace('"', ""))
        .collect()
}

/// Returns the names of the stacks that are found when running in `directory`.
fn stacks(parent: &Example, directory: &str) -> Vec<String> {
    list(parent, directory, "export", "stacks", |it| {
        it["name"].to_string()
    })
}

/// Runs `command` in the parent directory, and returns each finding as `SEVERITY CODE PATH`.
fn findings(parent: &Example, command: &str) -> Vec<String> {
    list(parent, ".", command, "findings", |it| {
        format!("{} {} {}", it["severity"], it["code"], it["path"])
    })
}

/// Runs `import-state` in `directory`, to cache a state for `stack` that has the bucket `name`.
fn import_bucket(parent: &Example, directory: &str, stack: &str, name: &str) {
    let mut state = bucket(&format!("arn:aws:s3:::{name}"), 1);
    state["lineage"] = stack.into();
    let file = Example::empty();
    file.write("state", state.to_string());
    let imported = run(
        &parent.path(directory),
        &["import-state", stack, file.path("state").to_str().unwrap()],
    );
    assert_eq!(imported.code, Some(0), "{imported:?}");
}

#[test]
fn cached_state_is_read_from_each_repository_and_from_their_parent() {
    let parent = two_repositories();
    add_stack(&parent, "shop", "root", "");
    import_bucket(&parent, "platform", "events", "logs");
    import_bucket(&parent, "shop", ".", "logs");
    import_bucket(&parent, ".", "shop/orders", "other");
    assert_eq!(
        stacks(&parent, "."),
        ["platform/events", "shop", "shop/orders"]
    );
    let report = json(&run(parent.root(), &["check", "--format=json"]));
    assert_eq!(report["summary"]["stacks_without_state"], 0);
    let ids = list(&parent, ".", "export", "duplicates", |it| {
        it["cloud_identity_id"].to_string()
    });
    assert_eq!(ids, ["arn:aws:s3:::logs"]);
}

#[test]
fn settings_apply_only_within_their_own_repository() {
    let parent = two_repositories();
    let named = format!(
        "variable \"name\" {{}}\n{}",
        TOPIC.replace(r#"= "events""#, "= var.name")
    );
    for name in ["platform", "shop"] {
        add_stack(&parent, &format!("{name}/named"), name, &named);
        add_stack(&parent, &format!("{name}/old"), &format!("old-{name}"), "");
    }
    assert_eq!(findings(&parent, "check"), NOTHING);
    let settings = indoc! {r#"
        exclude = ["old"]
        checks {
          duplicate-identity = "hint"
        }
        stack "named" {
          variables = { name = "events" }
        }
    "#};
    parent.write("shop/gantrycd.hcl", settings);
    let all = [
        "platform/events",
        "platform/named",
        "platform/old",
        "shop/named",
        "shop/orders",
    ];
    assert_eq!(stacks(&parent, "."), all);
    let duplicate = [
        "error duplicate-identity platform/events/main.tf",
        "hint duplicate-identity shop/named/main.tf",
    ];
    assert_eq!(findings(&parent, "check"), duplicate);
    assert_eq!(run(parent.root(), &["init"]).code, Some(2));

    parent.write("shop/gantrycd.hcl", "exlude = []\n");
    assert_eq!(
        findings(&parent, "check"),
        ["error workspace-file shop/gantrycd.hcl"]
    );
}

#[test]
fn root_settings_apply_unless_a_nested_gantrycd_hcl_overrides_them() {
    let parent = two_repositories();
    let setup = indoc! {r#"
        terraform {
          backend "s3" {}
        }
        provider "aws" { region = "eu-west-1" }
        variable "name" {}
    "#};
    parent.write("shop/orders/setup.tf", setup);
    parent.write(
        "shop/orders/main.tf",
        TOPIC.replace(r#"= "events""#, "= var.name"),
    );
    parent.write("shop/orders/env/prod.hcl", "key = \"orders\"\n");
    let root = indoc! {r#"
        checks { duplicate-identity = "warning" }
        scopes = { aws = "111122223333" }
        stack "shop/orders" {
          backend_files  = ["env/*.hcl"]
          backend_config = { bucket = "states" }
          var_files      = []
          variables      = { name = "events" }
        }
    "#};
    parent.write("gantrycd.hcl", root);
    // Each case is the nested settings, and the duplicate's severities in `platform` and `shop`.
    for (nested, severities) in [
        ("", "warning warning"),
        (r#"stack "orders" { tool = "tofu" }"#, "warning warning"),
        (r#"variables = { other = "x" }"#, "warning warning"),
        (r#"checks { duplicate-identity = "hint" }"#, "warning hint"),
        (
            r#"checks { duplicate-identity = { exclude = ["orders/*"] } }"#,
            "warning",
        ),
        (r#"variables = { name = "orders" }"#, ""),
        (r#"stack "orders" { variables = { name = "orders" } }"#, ""),
        (r#"scopes = { aws = "444455556666" }"#, ""),
    ] {
        parent.write("shop/gantrycd.hcl", nested);
        assert_eq!(
            stacks(&parent, "."),
            ["platform/events", "shop/orders@prod"]
        );
        let found = list(&parent, ".", "check", "findings", |it| {
            it["severity"].to_string()
        });
        assert_eq!(found.join(" "), severities, "{nested}");
    }

    parent.write("shop/gantrycd.hcl", "");
    for check in [r#""off""#, r#"{ exclude = ["platform/**", "shop/**"] }"#] {
        parent.write("gantrycd.hcl", root.replace("\"warning\"", check));
        assert_eq!(findings(&parent, "check"), NOTHING, "{check}");
    }
    parent.write(
        "shop/gantrycd.hcl",
        r#"stack "orders" { backend_files = [] }"#,
    );
    assert_eq!(stacks(&parent, "."), ["platform/events", "shop/orders"]);
}

#[test]
fn account_ids_match_across_repositories_but_scope_labels_do_not() {
    let parent = two_repositories();
    parent.write("shop/orders/main.tf", TOPIC);
    for file in ["platform/events/setup.tf", "shop/orders/setup.tf"] {
        parent.write(file, parent.read(file).replace("allowed_", "# allowed_"));
    }
    for (scope, code) in [("prod", 0), ("111122223333", 1)] {
        for file in ["platform/gantrycd.hcl", "shop/gantrycd.hcl"] {
            parent.write(file, format!("scopes = {{ aws = {scope:?} }}\n"));
        }
        let checked = run(parent.root(), &["check"]);
        assert_eq!(checked.code, Some(code), "{checked:?}");
        assert_eq!(
            checked
                .err
                .contains("only applies within its own repository"),
            code == 0
        );
    }
}

#[test]
fn since_compares_each_repository_with_its_own_revision() {
    let parent = with_second_checkouts();
    parent.write("platform/events/main.tf", "");
    let found = findings(&parent, "check --since=HEAD");
    assert_eq!(found, ["warning breaks-reader platform/events/setup.tf"]);
    let unknown = run(parent.root(), &["check", "--since=unknown"]);
    assert!(unknown.err.contains("error: platform: "), "{unknown:?}");
}

#[test]
fn since_detects_edits_in_a_clone_nested_inside_another_repository() {
    let parent = two_repositories();
    parent.write(".gitignore", "/platform\n/shop\n");
    git::run(parent.root(), "init --initial-branch=outer");
    git::commit_all(parent.root());
    parent.write("platform/events/main.tf", "");
    assert_eq!(
        findings(&parent, "check --since=HEAD"),
        ["warning breaks-reader platform/events/setup.tf"]
    );
    let checked = run(parent.root(), &["check", "--since=outer"]);
    assert!(
        checked.code == Some(0) && checked.out.contains("not checked: platform"),
        "{checked:?}"
    );
}

#[test]
fn one_repository_cannot_disable_a_provider_for_another() {
    let parent = two_repositories();
    parent.write(
        "shop/gantrycd.hcl",
        indoc! {r#"
            identity {
              aws = "off"
            }
        "#},
    );
    add_stack(&parent, "platform/second", "second", TOPIC);
    let checked = run(parent.root(), &["check"]);
    assert!(
        checked.code == Some(1) && checked.err.contains("`identity` only takes effect"),
        "{checked:?}"
    );
}

#[test]
fn variable_files_inside_one_stack_do_not_affect_other_stacks() {
    // A top-level `env` folder might override the default in `named`, which hides the duplicate.
    for (folder, count) in [("events/env", 2), ("env", 0)] {
        let parent = two_repositories();
        let named = format!(
            "variable \"name\" {{ default = \"events\" }}\n{}",
            TOPIC.replace(r#"= "events""#, "= var.name")
        );
        add_stack(&parent, "platform/named", "named", &named);
        parent.write(&format!("platform/{folder}/dev.tfvars"), "name = \"dev\"\n");
        assert_eq!(findings(&parent, "check platform").len(), count, "{folder}");
    }
}

#[test]
fn a_second_checkout_is_skipped_unless_the_command_runs_inside_it() {
    let parent = with_second_checkouts();
    assert_eq!(stacks(&parent, "."), ["platform/events", "shop/orders"]);
    assert!(
        run(parent.root(), &["status"])
            .err
            .contains(": fix and platform-clone\n")
    );

    git::run(&parent.path("shop"), "worktree add inner");
    parent.write("shop/gantrycd.hcl", "");
    add_stack(&parent, "shop/inner/new", "new", "");
    assert_eq!(stacks(&parent, "shop"), ["orders"]);
    assert_eq!(stacks(&parent, "shop/inner"), ["new", "orders"]);
}

#[test]
fn a_worktree_is_analyzed_if_it_is_the_only_checkout() {
    let parent = two_repositories();
    for name in ["platform", "shop"] {
        git::run(&parent.path(name), &format!("worktree add ../task/{name}"));
    }
    assert_eq!(stacks(&parent, "task"), ["platform/events", "shop/orders"]);
}

#[test]
fn a_clone_with_a_differently_named_origin_is_not_skipped_as_a_second_checkout() {
    let parent = two_repositories();
    git::run(parent.root(), "clone platform search");
    parent.write("search/events/main.tf", TOPIC.replace("events", "queries"));
    for (origin, count) in [
        ("git@work:acme/platform.git", 0),
        ("git@work:fork/platform", 0),
        ("git@work:acme/search", 2),
    ] {
        git::run(
            &parent.path("search"),
            &format!("remote set-url origin {origin}"),
        );
        assert_eq!(
            findings(&parent, "check --only=shared-state").len(),
            count,
            "{origin}"
        );
    }
}

#[test]
fn a_git_ignored_directory_is_a_stack_only_with_its_own_state_or_a_stack_block() {
    let parent = two_repositories();
    parent.write("platform/.gitignore", ".history/\nout\n");
    add_stack(
        &parent,
        "platform/.history/events",
        "events",
        "resource \"half",
    );
    add_stack(
        &parent,
        "platform/out/generated",
        "generated",
        "module \"m\" { source = \"../m\" }\n",
    );
    parent.write("platform/out/m/main.tf", TOPIC);
    parent.write(
        "platform/out/plain/main.tf",
        format!("provider \"aws\" {{}}\n{READER}"),
    );
    assert_eq!(stacks(&parent, "platform"), ["events", "out/generated"]);
    let duplicate = [
        "error duplicate-identity events/main.tf",
        "error duplicate-identity out/m/main.tf",
    ];
    assert_eq!(findings(&parent, "check platform"), duplicate);
    assert!(
        run(parent.root(), &["check", "platform/out/plain"])
            .err
            .contains("Git-ignored copy: out/plain")
    );

    for (label, count) in [("**", 2), ("out/*", 3), ("out/plain", 3)] {
        parent.write(
            "platform/gantrycd.hcl",
            format!("stack {label:?} {{ tool = \"tofu\" }}\n"),
        );
        assert_eq!(stacks(&parent, "platform").len(), count, "{label}");
    }
    parent.remove("platform/gantrycd.hcl");
    parent.write(
        "platform/out/plain/terraform.tfstate",
        bucket("arn:aws:s3:::a", 1).to_string(),
    );
    assert_eq!(stacks(&parent, "platform").len(), 3);
}

#[test]
fn gitignore_does_not_hide_tracked_directories_or_those_outside_a_repository() {
    let parent = two_repositories();
    parent.write("platform/.gitignore", "env\n");
    add_stack(&parent, "platform/env/prod", "events", "");
    assert_eq!(stacks(&parent, "platform"), ["events"]);
    git::run(&parent.path("platform"), "add --force env");
    assert_eq!(stacks(&parent, "platform"), ["env/prod", "events"]);
    fs::remove_dir_all(parent.path("platform/.git")).unwrap();
    assert_eq!(stacks(&parent, "platform"), ["env/prod", "events"]);
}

#[test]
fn an_unknown_backend_key_is_not_enough_to_treat_an_ignored_stack_as_a_copy() {
    let parent = two_repositories();
    parent.write("platform/.gitignore", ".history\nbuild\n");
    let setup = parent
        .read("platform/events/setup.tf")
        .replace("key =", "# key =");
    for directory in ["events", "build/b", "build/events.old", ".history/c"] {
        parent.write(&format!("platform/{directory}/setup.tf"), &setup);
        parent.write(&format!("platform/{directory}/main.tf"), TOPIC);
    }
    let has_gap = || {
        let report = run(&parent.path("platform"), &["check", "--format=json"]);
        report.out.contains("possible-stack")
    };
    assert_eq!(stacks(&parent, "platform"), ["build/b", "events"]);
    assert!(has_gap());

    parent.write(
        "platform/gantrycd.hcl",
        r#"exclude = [".history", "build"]"#,
    );
    assert_eq!(stacks(&parent, "platform"), ["events"]);
    assert!(!has_gap());
}
