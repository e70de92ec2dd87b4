//! Tests for directories that contain several repositories, a second checkout of the same
//! repository, or copies that Git ignores.
//!
//! `two_repositories()` creates a parent directory with the repositories `platform` and `shop`.
//! Stack `platform/events` contains `TOPIC`, which is `resource "aws_sns_topic" "events" { name =
//! "events" }`. Stack `shop/orders` contains `READER`, a data source that looks up that topic.
//! `add_stack(parent, directory, state_key, main_tf)` adds another stack. Each stack has a
//! `setup.tf` with an S3 backend and a provider for account 111122223333, and no state.
//!
//! `with_second_checkouts()` adds two more checkouts of `platform`: the clone `platform-clone` and
//! the worktree `fix`.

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
fn check_in_a_parent_directory_uses_the_state_cached_in_each_repository() {
    let parent = two_repositories();
    // Make the root of `shop` a stack too, and import state from three different directories.
    add_stack(&parent, "shop", "root", "");
    import_bucket(&parent, "platform", "events", "logs");
    import_bucket(&parent, "shop", ".", "logs");
    import_bucket(&parent, ".", "shop/orders", "other");
    assert_eq!(
        stacks(&parent, "."),
        ["platform/events", "shop", "shop/orders"]
    );
    let report = json(&run(parent.root(), &["check", "--format=json"]));
    // All three caches are read, and the bucket `logs` is found in both repositories.
    assert_eq!(report["summary"]["stacks_without_state"], 0);
    let ids = list(&parent, ".", "export", "duplicates", |it| {
        it["cloud_identity_id"].to_string()
    });
    assert_eq!(ids, ["arn:aws:s3:::logs"]);
}

#[test]
fn settings_apply_only_within_their_own_repository() {
    let parent = two_repositories();
    // Both repositories get a stack `named`, whose topic is named by a variable, and a stack `old`.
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
    // Only `shop/old` is excluded, and only `shop/named` gets the variable and the lower severity.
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
    // `gantrycd-ls init` refuses to write settings above a repository that has its own.
    assert_eq!(run(parent.root(), &["init"]).code, Some(2));

    // A misspelled setting is reported in the nested file.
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
    // `shop/orders` now declares a topic with `name = var.name`. Its backend, its account and that
    // variable all have to come from the settings.
    parent.write("shop/orders/setup.tf", setup);
    parent.write(
        "shop/orders/main.tf",
        TOPIC.replace(r#"= "events""#, "= var.name"),
    );
    parent.write("shop/orders/env/prod.hcl", "key = \"orders\"\n");
    // With these settings, `shop/orders@prod` manages the same topic as `platform/events`.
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
        // A different name or account resolves the duplicate.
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

    // Turning the check off at the root also applies to both repositories.
    parent.write("shop/gantrycd.hcl", "");
    for check in [r#""off""#, r#"{ exclude = ["platform/**", "shop/**"] }"#] {
        parent.write("gantrycd.hcl", root.replace("\"warning\"", check));
        assert_eq!(findings(&parent, "check"), NOTHING, "{check}");
    }
    // Without the root's backend files, the stack loses its `@prod` environment.
    parent.write(
        "shop/gantrycd.hcl",
        r#"stack "orders" { backend_files = [] }"#,
    );
    assert_eq!(stacks(&parent, "."), ["platform/events", "shop/orders"]);
}

#[test]
fn account_alias_such_as_prod_does_not_match_across_repositories_but_an_account_id_does() {
    let parent = two_repositories();
    parent.write("shop/orders/main.tf", TOPIC);
    // Comment out `allowed_account_ids`, so that only `scopes` says which account is used.
    for file in ["platform/events/setup.tf", "shop/orders/setup.tf"] {
        parent.write(file, parent.read(file).replace("allowed_", "# allowed_"));
    }
    // `scopes` accepts an account ID or an alias. An alias such as `prod` may mean a different
    // account in each repository, so only the real ID makes the topics a duplicate.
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
fn since_option_compares_each_repository_with_its_own_revision() {
    let parent = with_second_checkouts();
    // Delete the topic that `shop/orders` looks up.
    parent.write("platform/events/main.tf", "");
    let found = findings(&parent, "check --since=HEAD");
    // With `main.tf` empty, the finding is placed in the stack's other file.
    assert_eq!(found, ["warning breaks-reader platform/events/setup.tf"]);
    // An unknown revision is reported with the name of the repository.
    let unknown = run(parent.root(), &["check", "--since=unknown"]);
    assert!(unknown.err.contains("error: platform: "), "{unknown:?}");
}

#[test]
fn since_option_detects_edits_in_a_clone_nested_inside_another_repository() {
    let parent = two_repositories();
    parent.write(".gitignore", "/platform\n/shop\n");
    git::run(parent.root(), "init --initial-branch=outer");
    git::commit_all(parent.root());
    parent.write("platform/events/main.tf", "");
    assert_eq!(
        findings(&parent, "check --since=HEAD"),
        ["warning breaks-reader platform/events/setup.tf"]
    );
    // The branch `outer` doesn't exist in the nested clones, so they can't be compared with it.
    let checked = run(parent.root(), &["check", "--since=outer"]);
    assert!(
        checked.code == Some(0) && checked.out.contains("not checked: platform"),
        "{checked:?}"
    );
}

#[test]
fn settings_in_one_repository_cannot_turn_off_aws_checks_in_another() {
    let parent = two_repositories();
    parent.write(
        "shop/gantrycd.hcl",
        indoc! {r#"
            identity {
              aws = "off"
            }
        "#},
    );
    // This duplicate in `platform` must still be reported, although `shop` turned AWS off.
    add_stack(&parent, "platform/second", "second", TOPIC);
    let checked = run(parent.root(), &["check"]);
    assert!(
        checked.code == Some(1) && checked.err.contains("`identity` only takes effect"),
        "{checked:?}"
    );
}

#[test]
fn tfvars_file_inside_one_stack_is_not_assumed_to_override_defaults_in_another() {
    // Stack `named` has a topic with `name = var.name`, whose default duplicates the topic in stack
    // `events`. That is two findings. A `.tfvars` file in a top-level `env` folder might override
    // the default, so nothing is reported, but a file inside `events` can't.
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
    // `status` lists the checkouts that were skipped.
    assert!(
        run(parent.root(), &["status"])
            .err
            .contains(": fix and platform-clone\n")
    );

    // The same goes for a worktree inside the repository.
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
fn a_clone_is_skipped_as_a_second_checkout_only_if_its_origin_has_the_same_repository_name() {
    let parent = two_repositories();
    git::run(parent.root(), "clone platform search");
    // Rename the clone's topic to `queries`, so that its configuration differs from the original.
    parent.write("search/events/main.tf", TOPIC.replace("events", "queries"));
    // A clone that is still called `platform` is skipped. Under another name it is analyzed, and
    // its copied backend causes a `shared-state` finding in both stacks.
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
    // An editor's half-written backup has the same backend key as `events`, so it is a copy.
    add_stack(
        &parent,
        "platform/.history/events",
        "events",
        "resource \"half",
    );
    // A generated stack has its own key, so it is analyzed along with the module that it calls.
    add_stack(
        &parent,
        "platform/out/generated",
        "generated",
        "module \"m\" { source = \"../m\" }\n",
    );
    parent.write("platform/out/m/main.tf", TOPIC);
    // This directory has no backend or state, so it is skipped.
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

    // A `stack` block makes it a third stack, unless the block matches everything.
    for (label, count) in [("**", 2), ("out/*", 3), ("out/plain", 3)] {
        parent.write(
            "platform/gantrycd.hcl",
            format!("stack {label:?} {{ tool = \"tofu\" }}\n"),
        );
        assert_eq!(stacks(&parent, "platform").len(), count, "{label}");
    }
    // So does a state file.
    parent.remove("platform/gantrycd.hcl");
    parent.write(
        "platform/out/plain/terraform.tfstate",
        bucket("arn:aws:s3:::a", 1).to_string(),
    );
    assert_eq!(stacks(&parent, "platform").len(), 3);
}

#[test]
fn gitignore_only_hides_untracked_stacks_inside_a_repository() {
    let parent = two_repositories();
    parent.write("platform/.gitignore", "env\n");
    // This stack has the same backend key as `events`, so it is skipped as a copy while Git ignores
    // it.
    add_stack(&parent, "platform/env/prod", "events", "");
    assert_eq!(stacks(&parent, "platform"), ["events"]);
    // It is analyzed once it is tracked, or once there is no repository.
    git::run(&parent.path("platform"), "add --force env");
    assert_eq!(stacks(&parent, "platform"), ["env/prod", "events"]);
    fs::remove_dir_all(parent.path("platform/.git")).unwrap();
    assert_eq!(stacks(&parent, "platform"), ["env/prod", "events"]);
}

#[test]
fn git_ignored_stack_without_a_backend_key_is_analyzed_unless_its_path_looks_like_a_backup() {
    let parent = two_repositories();
    parent.write("platform/.gitignore", ".history\nbuild\n");
    // Comment out the backend's `key`, so that all four backends look alike and can't reveal which
    // directories are copies.
    let setup = parent
        .read("platform/events/setup.tf")
        .replace("key =", "# key =");
    for directory in ["events", "build/b", "build/events.old", ".history/c"] {
        parent.write(&format!("platform/{directory}/setup.tf"), &setup);
        parent.write(&format!("platform/{directory}/main.tf"), TOPIC);
    }
    // `build/events.old` and `.history/c` look like copies by their paths. They are left out, and
    // the report mentions a possible stack until they are excluded.
    let reports_possible_stack = || {
        let report = run(&parent.path("platform"), &["check", "--format=json"]);
        report.out.contains("possible-stack")
    };
    assert_eq!(stacks(&parent, "platform"), ["build/b", "events"]);
    assert!(reports_possible_stack());

    parent.write(
        "platform/gantrycd.hcl",
        r#"exclude = [".history", "build"]"#,
    );
    assert_eq!(stacks(&parent, "platform"), ["events"]);
    assert!(!reports_possible_stack());
}
