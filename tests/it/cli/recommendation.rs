//! Tests the "Next step" that `gantrycd-ls init`, `status` and `check` recommend. A resource can
//! only be compared with those in other stacks once its ID is known, so each step supplies
//! something that is missing, such as state, an account ID or a variable. Many tests follow the
//! advice and then count the compared resources.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use crate::cli::{json, run};

const EMPTY_STATE: &str = r#"{"version": 4, "serial": 1, "lineage": "first", "resources": []}"#;

/// Writes the stack `name` with an SQS queue called `queue`, an S3 backend and no state.
fn write_queue(workspace: &Example, name: &str, queue: &str) {
    let queue = format!("resource \"aws_sqs_queue\" \"q\" {{ name = \"{queue}\" }}\n");
    let key = format!("key = {name:?}");
    workspace
        .stack(name)
        .backend("s3", &[r#"bucket = "st""#, &key, r#"region = "eu-west-1""#])
        .blocks("provider \"aws\" { region = \"eu-west-1\" }\n")
        .blocks(&queue)
        .write();
}

/// Creates `dev` and `prod` copies of two stacks. Their queues can't be compared until either their
/// state or their AWS account is known.
fn two_environments() -> Example {
    let workspace = Example::empty();
    for name in ["dev/api", "dev/web", "prod/api", "prod/web"] {
        let (_, queue) = name.split_once('/').unwrap();
        write_queue(&workspace, name, queue);
    }
    workspace
}

/// Adds a bucket, whose global name can be compared without any setup. Once at least one resource
/// is compared, the advice may include a second suggestion, headed "Another step".
fn with_bucket(workspace: Example) -> Example {
    workspace.write(
        "dev/api/bucket.tf",
        "resource \"aws_s3_bucket\" \"b\" { bucket = \"files\" }\n",
    );
    workspace
}

/// Returns the output of `status` from "Next step" onward, and asserts that `init` prints the same.
/// `check` must print the first step, or refer to `status` if that step needs several lines.
fn next_step_advice(workspace: &Example) -> String {
    let [init, status, check] = ["init", "status", "check"].map(|command| {
        let done = run(workspace.root(), &[command]);
        let text = done.out + &done.err;
        text.find("Next step")
            .map_or("", |at| &text[at..])
            .to_owned()
    });
    assert_eq!(init, status);
    assert_eq!(check.lines().count(), 1, "{check}");
    let mut lines = status.lines();
    let (first, second) = (lines.next().unwrap(), lines.next().unwrap_or_default());
    let expected = if second.starts_with("  ") {
        "Next step: run `gantrycd-ls status`"
    } else {
        first
    };
    assert!(check.starts_with(expected), "{check}");
    status
}

/// The numbers of compared resources and of errors in the summary of `check`.
#[derive(PartialEq, Debug)]
struct Summary {
    compared: u64,
    errors: u64,
}

/// Follows the advice in `step` by appending its `stack` blocks to `gantrycd.hcl`, and then runs
/// `check`. Placeholders such as `ID_OF_DEV` are left in, because any string can stand for an
/// account.
fn paste(workspace: &Example, step: &str) -> Summary {
    let old = std::fs::read_to_string(workspace.path("gantrycd.hcl")).unwrap_or_default();
    let blocks = step.lines().filter(|line| line.starts_with("  stack "));
    workspace.write(
        "gantrycd.hcl",
        old + &Vec::from_iter(blocks).join("\n") + "\n",
    );
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    assert_eq!(report["summary"]["warnings"], 0);
    Summary {
        compared: report["summary"]["coverage"]["compared"].as_u64().unwrap(),
        errors: report["summary"]["errors"].as_u64().unwrap(),
    }
}

#[test]
fn refresh_is_recommended_along_with_an_alternative_that_needs_no_credentials() {
    let workspace = with_bucket(two_environments());
    let step = next_step_advice(&workspace);
    assert_eq!(
        step,
        indoc! {r#"
            Next step: run `gantrycd-ls refresh --all`
            Another step (no credentials needed): add this to gantrycd.hcl, filling in your account IDs
              stack "dev/*" { scopes = { aws = "ID_OF_DEV" } }
              stack "prod/*" { scopes = { aws = "ID_OF_PROD" } }
        "#}
    );
    assert_eq!(
        paste(&workspace, &step),
        Summary {
            compared: 5,
            errors: 0
        }
    );
    assert_eq!(
        next_step_advice(&workspace),
        "Next step: run `gantrycd-ls refresh --all`\n"
    );
}

#[test]
fn pasting_the_recommended_account_settings_reveals_a_duplicate_without_state() {
    let workspace = two_environments();
    // This queue has the same name as the one in `prod/web`.
    write_queue(&workspace, "prod/web-us", "web");
    let step = next_step_advice(&workspace);
    // The advice asks for two account IDs: one for `dev/*`, and one for `prod/*`.
    assert_eq!(step.matches("ID_OF_").count(), 2, "{step}");
    assert_eq!(
        paste(&workspace, &step),
        Summary {
            compared: 5,
            errors: 1
        }
    );
}

#[test]
fn recommended_stack_block_does_not_clash_with_one_already_in_gantrycd_hcl() {
    let workspace = two_environments();
    // The advice would normally add its own `stack "dev/*"` block, which would repeat this one.
    workspace.write("gantrycd.hcl", "stack \"dev/*\" { tool = \"tofu\" }\n");
    assert_eq!(
        paste(&workspace, &next_step_advice(&workspace)),
        Summary {
            compared: 4,
            errors: 0
        }
    );
}

#[test]
fn setting_the_region_is_recommended_once_the_account_is_known() {
    let workspace = with_bucket(two_environments());
    for name in ["dev/api", "dev/web", "prod/api", "prod/web"] {
        let path = format!("{name}/main.tf");
        let text = std::fs::read_to_string(workspace.path(&path)).unwrap();
        // Remove the region from the provider block.
        workspace.write(&path, text.replace(r#"{ region = "eu-west-1" }"#, "{}"));
    }
    let step = next_step_advice(&workspace);
    let advice = "Another step (no credentials needed): add this to gantrycd.hcl, filling in your \
                  account IDs\n";
    assert!(step.contains(advice), "{step}");
    // The queues still lack a region, so only the bucket is compared.
    assert_eq!(
        paste(&workspace, &step),
        Summary {
            compared: 1,
            errors: 0
        }
    );
    let advice = "set the `region` that you deploy to in the provider block";
    assert!(next_step_advice(&workspace).contains(advice));
}

#[test]
fn status_lists_unset_variables_by_how_many_resources_need_them() {
    let workspace = Example::empty();
    // Stack `a` has one bucket whose name needs `var.a`, and stack `z` has three that need `var.z`.
    for (name, count) in [("a", 1), ("z", 3)] {
        write_queue(&workspace, name, &format!("${{var.{name}}}"));
        let more = formatdoc! {r#"
            variable "{name}" {{}}
            resource "aws_s3_bucket" "b" {{
              count = {count}
              bucket = "${{var.{name}}}-${{count.index}}"
            }}
        "#};
        workspace.write(&format!("{name}/more.tf"), more);
    }
    let status = run(workspace.root(), &["status"]).err;
    assert!(status.contains("(var.z and var.a)"), "{status}");
}

/// Returns what `status` says to add to `gantrycd.hcl` for the first incomplete backend.
fn find_backend_advice(workspace: &Example) -> String {
    let out = run(workspace.root(), &["status"]).out;
    let (_, rest) = out.split_once("in gantrycd.hcl, ").unwrap();
    rest.lines().next().unwrap().to_owned()
}

#[test]
fn suggested_backend_config_does_not_affect_stacks_with_a_complete_backend() {
    let workspace = Example::empty();
    for name in ["live/a", "live/b"] {
        let backend = indoc! {r#"
            terraform {
              backend "s3" { bucket = "st" }
            }
        "#};
        workspace.write(&format!("{name}/main.tf"), backend);
    }
    // Both stacks lack a `key`, so the advice extends the block that they share.
    let settings = "stack \"live/*\" { backend_environments = [\"dev\", \"prod\"] }\n";
    workspace.write("gantrycd.hcl", settings);
    assert_eq!(
        find_backend_advice(&workspace),
        "add `backend_config = { key = \"{directory}/KEY-{environment}\" }` \
         to the `stack \"live/*\"` block"
    );

    // Now only `live/b` lacks one, so it gets a block of its own.
    workspace.write("live/a/dev.backend", "key = \"a\"\n");
    let settings = "stack \"live/*\" { backend_files = [\"*.backend\"] }\n";
    workspace.write("gantrycd.hcl", settings);
    assert_eq!(
        find_backend_advice(&workspace),
        "add `stack \"live/b\" { backend_config = { key = \"KEY\" } }`, and copy over any settings \
         it needs from `stack \"live/*\"`, which it overrides"
    );
}

#[test]
fn terragrunt_advice_asks_for_needed_environment_variables_but_not_secrets() {
    let workspace = Example::empty();
    workspace.write(
        "a/terragrunt.hcl",
        indoc! {r#"
            remote_state {
              backend = "s3"
              config = { bucket = get_env("ENV"), key = "a" }
            }
            inputs = { token = get_env("API_TOKEN") }
        "#},
    );
    workspace.write(
        "a/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
            resource "aws_vpc" "v" {}
        "#},
    );
    // The backend needs `ENV`, whereas `API_TOKEN` must not be asked for.
    let step = next_step_advice(&workspace);
    assert!(
        step.ends_with("`environment = { ENV = \"VALUE\" }`\n"),
        "{step}"
    );
}

#[test]
fn suggested_variables_block_keeps_the_existing_var_files_in_effect() {
    let workspace = Example::empty();
    workspace.write(
        "a/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
            variable "env" {}
            variable "team" {}
            resource "aws_s3_bucket" "b" { bucket = "${var.team}-${var.env}" }
        "#},
    );
    workspace.write("a/dev.tfbackend", "bucket = \"st\"\nkey = \"a\"\n");
    workspace.write("a/dev.tfvars", "env = \"dev\"\n");
    let settings = "stack \"a\" { var_files = [\"*.tfvars\"] }\n";
    workspace.write("gantrycd.hcl", settings);
    let step = next_step_advice(&workspace);
    // `env` comes from `dev.tfvars`, and the suggested block sets `team`. The bucket is only
    // compared if both apply.
    let advice_end = "like the one below\n";
    let (_, block) = step.split_once(advice_end).expect(&step);
    workspace.write("gantrycd.hcl", format!("{settings}{block}"));
    // The block is already in place, so there is nothing more to paste.
    assert_eq!(
        paste(&workspace, ""),
        Summary {
            compared: 1,
            errors: 0
        }
    );
}

#[test]
fn next_step_recommends_fetching_state_before_dealing_with_a_directory_that_has_no_backend() {
    // The directory `loose` has no backend, so it may not be a stack. While there is state to
    // fetch, that is recommended first.
    let loose = "resource \"aws_sqs_queue\" \"q\" {}\n";
    let workspace = with_bucket(two_environments());
    workspace.write("loose/main.tf", loose);
    let report = run(workspace.root(), &["check"]).out;
    assert!(
        report.contains("Next step: run `gantrycd-ls refresh --all`"),
        "{report}"
    );

    // With nothing else left to do, the step is about `loose`.
    let workspace = Example::empty();
    workspace.write(
        "a/main.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
        "#},
    );
    workspace.write("a/terraform.tfstate", EMPTY_STATE);
    workspace.write("loose/main.tf", loose);
    let report = run(workspace.root(), &["status"]).err;
    let step = report.lines().find(|line| line.starts_with("Next step"));
    assert!(step.unwrap().contains("for loose ("), "{report}");
}

#[test]
fn status_groups_stacks_with_the_same_advice() {
    let workspace = two_environments();
    // `status` prints its summary to standard error, and the list of stacks to standard output.
    let summary = run(workspace.root(), &["status"]).err;
    assert_eq!(summary.matches("refresh --all").count(), 1, "{summary}");
    workspace.write(
        "partial/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    let status = run(workspace.root(), &["status"]).out;
    let start = "dev/api: no state; nothing has been fetched from its backend yet: \
                 run `gantrycd-ls refresh dev/api`\n  \
                 same for 3 more stacks:\n    dev/web\n    prod/api\n    prod/web\n\
                 partial: no state; the backend is missing ";
    assert!(status.starts_with(start), "{status}");
    // JSON isn't grouped, so each stack has its own command.
    let status = json(&run(workspace.root(), &["status", "--format=json"]));
    assert_eq!(
        status["stacks"][1]["next_step"]["command"],
        "gantrycd-ls refresh dev/web"
    );
}

#[test]
fn status_names_the_variable_whose_value_is_needed_to_check_a_subnet_for_conflicts() {
    let workspace = Example::empty();
    workspace.write(
        "app/main.tf",
        indoc! {r#"
            provider "aws" {
              region              = "eu-west-1"
              allowed_account_ids = ["111122223333"]
            }
            variable "range" { default = "10.0.1.0/24" }
            resource "aws_subnet" "s" {
              vpc_id     = "vpc-0a0a0a0a"
              cidr_block = var.range
            }
        "#},
    );
    // The two Terraform workspaces may each be applied with their own `range`, so the default can't
    // be trusted.
    for name in ["green", "red"] {
        let path = format!("app/terraform.tfstate.d/{name}/terraform.tfstate");
        workspace.write(&path, EMPTY_STATE.replace("first", name));
    }
    let report = run(workspace.root(), &["status"]).err;
    for part in [
        "may be overridden (var.range)",
        r#"variables = { range = "VALUE" }"#,
    ] {
        assert!(report.contains(part), "{report}");
    }
    // Once the value is confirmed, both create a subnet with the same range, which is a conflict.
    workspace.write("gantrycd.hcl", "variables = { range = \"10.0.1.0/24\" }\n");
    let report = run(workspace.root(), &["check", "--details"]).out;
    assert!(
        report.contains("[same-slot]") && !report.contains("(var.range)"),
        "{report}"
    );
}
