//! Tests that doubt only qualifies a loss, whereas evidence clears it, and that what stays undecided
//! is named. The `loss` invariant covers the doubts that can be derived from any test case.
//!
//! Findings are listed as `SEVERITY CODE STACK`. No stack has state unless a test imports one, and
//! `var.env` has no value.

use indoc::{formatdoc, indoc};

use super::editor::assert_same_problems;
use super::unchecked_edits::list_unchecked;
use super::*;

const LOSS: [&str; 1] = ["warning data-loss a"];
const VARIABLES: &str = "variable \"env\" {}\nvariable \"stage\" {}\n";
const PROVIDER: &str = "provider \"aws\" { region = \"eu-west-1\" }\n";
const EMPTY_BACKEND: &str = "terraform {\n  backend \"s3\" {}\n}\n";
const UNKNOWN_COUNT: &str = r#"count = var.env == "prod" ? 1 : 0"#;
const REMOTE_STATE: &str = indoc! {r#"
    remote_state {
      backend = "s3"
      config  = { bucket = "states", key = "unit", region = "eu-west-1" }
    }
"#};

/// Declares `aws_dynamodb_table.orders` with this name and an optional further argument.
fn table(name: &str, argument: &str) -> String {
    formatdoc! {r#"
        resource "aws_dynamodb_table" "orders" {{
          {argument}
          name = "{name}"
        }}
    "#}
}

/// Commits `old` as stack `a`, and then replaces it with `new`.
fn change(old: &str, new: &str) -> Repository {
    let repository = Repository::new(&[("a", &[VARIABLES, old].concat())]);
    repository.write("a/main.tf", [VARIABLES, new].concat());
    repository
}

/// Commits these files, without the backend and account that a stack normally gets.
fn commit_files(files: &[(&str, &str)]) -> Repository {
    let repository = Repository::new(&[]);
    for (path, content) in files {
        repository.write(path, content);
    }
    repository.commit();
    repository
}

/// Asserts that `check --since` reports `expected`, and that the editor agrees.
#[track_caller]
fn assert_verdict(repository: &Repository, expected: &[&str]) {
    assert_eq!(repository.findings("--since=HEAD"), expected);
    assert_same_problems(repository, "HEAD");
}

#[test]
fn table_with_an_unknown_name_or_count_is_lost_unless_its_new_name_may_be_equal() {
    let old = table("orders-${var.env}", UNKNOWN_COUNT);
    for (new, expected) in [
        (String::new(), &LOSS[..]),
        (table("sales-${var.env}", UNKNOWN_COUNT), &LOSS),
        (table("${var.env}-orders", UNKNOWN_COUNT), &LOSS),
        (table("orders-${var.env}", "count = 0"), &LOSS),
        (table("orders-${var.env}", "for_each = var.stage"), &LOSS),
        (table("orders-${var.stage}", UNKNOWN_COUNT), &NOTHING),
        (table("orders-prod", UNKNOWN_COUNT), &NOTHING),
    ] {
        assert_verdict(&change(&old, &new), expected);
    }
}

#[test]
fn evidence_clears_the_loss_of_a_table_with_an_unknown_count() {
    let old = table("orders", UNKNOWN_COUNT);
    let removed = indoc! {"
        removed {
          from = aws_dynamodb_table.orders
          lifecycle { destroy = false }
        }
    "};
    let moved = indoc! {"
        moved {
          from = aws_dynamodb_table.orders
          to   = aws_dynamodb_table.sales
        }
    "};
    let relabeled = old.replacen("orders", "sales", 1);
    assert_verdict(&change(&old, &relabeled), &LOSS);
    assert_verdict(&change(&old, &(relabeled.clone() + moved)), &NOTHING);
    // An earlier change added the `moved` block, but forgot to rename the resource.
    assert_verdict(
        &change(&(old.clone() + moved), &(relabeled.clone() + moved)),
        &NOTHING,
    );
    assert_verdict(&change(&(relabeled + moved), moved), &LOSS);
    assert_verdict(&change(&old, removed), &NOTHING);
    assert_verdict(&change(&table("orders", "count = 0"), ""), &NOTHING);

    let never_created = change(&old, "");
    never_created.import_state("a", &[]);
    assert_verdict(&never_created, &NOTHING);
}

#[test]
fn respelled_name_is_only_listed_as_not_checked_if_its_value_may_change() {
    let old = table("orders-${var.env}", "");
    for (name, is_listed) in [
        (r#"${format("%s-%s", "orders", var.env)}"#, false),
        (r#"${join("-", ["orders", var.env])}"#, false),
        (r#"${format("orders-%s", upper(var.env))}"#, true),
        (r#"${format("orders-%.3s", var.env)}"#, true),
        (r#"${lower("orders-${var.env}")}"#, true),
    ] {
        let repository = change(&old, &table(name, ""));
        assert_verdict(&repository, &NOTHING);
        assert_eq!(
            list_unchecked(&repository).len(),
            usize::from(is_listed),
            "{name}"
        );
    }
    let each = table("orders-${each.value}", "for_each = { main = var.env }");
    let swapped = change(&each, &each.replace("var.env", "var.stage"));
    assert_eq!(list_unchecked(&swapped).len(), 1);
}

#[test]
fn new_local_index_replaces_a_table() {
    let index = "local_secondary_index { name = \"by-day\" }";
    assert_verdict(
        &change(&table("orders", ""), &table("orders", index)),
        &LOSS,
    );
}

#[test]
fn table_that_moves_into_a_module_under_the_same_name_is_kept_with_a_moved_block() {
    let call = indoc! {r#"
        module "m" {
          source = "../modules/table"
          env    = var.env
        }
    "#};
    let to = "module.m.aws_dynamodb_table.orders[0]";
    let old = table("orders-${var.env}", "");
    for (name, is_same) in [("orders-${var.env}", true), ("sales-${var.env}", false)] {
        let repository = change(&old, call);
        let module = "variable \"env\" {}\n".to_owned() + &table(name, UNKNOWN_COUNT);
        repository.write("modules/table/main.tf", module);
        let advice = format!("`moved` block from `aws_dynamodb_table.orders` to `{to}`");
        for text in repository.report_and_diagnostics() {
            assert_eq!(text.contains(&advice), is_same, "{text}");
        }
        let moved = format!("moved {{\n  from = aws_dynamodb_table.orders\n  to = {to}\n}}\n");
        repository.write("a/moved.tf", moved);
        // The module only has the table in production.
        assert_verdict(&repository, &LOSS);
        repository.edit("modules/table/main.tf", UNKNOWN_COUNT, "count = 1");
        assert_verdict(&repository, if is_same { &NOTHING } else { &LOSS });
    }
}

#[test]
fn only_a_known_deletion_policy_keeps_a_deleted_database() {
    for (policy, expected) in [(r#""ABANDON""#, &NOTHING[..]), ("var.env", &LOSS)] {
        let database = formatdoc! {r#"
            resource "google_sql_database" "shop" {{
              name            = "shop"
              instance        = "main"
              deletion_policy = {policy}
            }}
        "#};
        assert_verdict(&change(&database, ""), expected);
    }
}

#[test]
fn renaming_a_partly_unknown_table_breaks_the_stack_that_looks_it_up() {
    let table = [VARIABLES, &table("orders-${var.env}", UNKNOWN_COUNT)].concat();
    let lookup = r#"data "aws_dynamodb_table" "orders" { name = "orders-${var.env}" }"#;
    let repository = Repository::new(&[("a", &table), ("b", &[VARIABLES, lookup].concat())]);
    repository.edit("a/main.tf", "orders-", "sales-");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
}

#[test]
fn loss_without_a_backend_needs_a_lock_file_or_stack_block_to_fail() {
    let lock = "provider \"registry.opentofu.org/hashicorp/aws\" {\n  version = \"6.46.0\"\n}\n";
    for (directory, file, content, expected) in [
        ("a", "a/.terraform.lock.hcl", lock, &LOSS[..]),
        ("a", "gantrycd.hcl", "stack \"a\" {}\n", &LOSS),
        ("a", "README.md", "", &["information data-loss a"]),
        ("examples", "examples/.terraform.lock.hcl", lock, &NOTHING),
    ] {
        let main = format!("{directory}/main.tf");
        let code = [PROVIDER, &table("orders", "")].concat();
        let repository = commit_files(&[(&main, &code), (file, content)]);
        repository.write(&main, PROVIDER);
        assert_verdict(&repository, expected);
    }
}

#[test]
fn moved_stack_only_loses_its_table_if_it_may_keep_its_state() {
    for (key, expected) in [("b", &NOTHING[..]), ("a", &["warning data-loss b"])] {
        let repository = Repository::new(&[("a", &table("orders", ""))]);
        repository.rename("a", "b");
        repository.edit("b/setup.tf", "\"a\"", &format!("{key:?}"));
        repository.edit("b/main.tf", "orders", "sales");
        assert_verdict(&repository, expected);
    }
}

#[test]
fn terragrunt_hook_does_not_hide_a_deleted_table() {
    let unit = formatdoc! {r#"
        {REMOTE_STATE}
        terraform {{
          before_hook "generate" {{
            commands = ["plan"]
            execute  = ["./generate.sh"]
          }}
        }}
    "#};
    let code = [PROVIDER, &table("orders", "")].concat();
    let repository = commit_files(&[("a/terragrunt.hcl", &unit), ("a/main.tf", &code)]);
    repository.write("a/main.tf", PROVIDER);
    assert_verdict(&repository, &LOSS);
}

#[test]
fn loss_is_reported_if_the_check_that_would_cover_it_is_filtered_out_or_off() {
    let table = table("orders", "");
    let repository = Repository::new(&[("a", &table), ("b", "")]);
    repository.write("a/main.tf", "");
    repository.write("b/main.tf", &table);
    let all = repository.findings("--since=HEAD").concat();
    assert_contains_but_not(&all, "unfinished-move", "data-loss");
    for filter in ["--only=data-loss", "--exclude=unfinished-move"] {
        assert_eq!(repository.findings(&format!("--since=HEAD {filter}")), LOSS);
    }
    repository.write("gantrycd.hcl", "checks { unfinished-move = \"off\" }\n");
    assert_verdict(&repository, &LOSS);
}

#[test]
fn table_that_an_upstream_output_replaces_is_reported_with_only_data_loss() {
    let output = r#"output "id" { value = "shop" }"#;
    let name = "${data.terraform_remote_state.other.outputs.id}-orders";
    let consumer = remote_state("b") + &table(name, "");
    let repository = Repository::new(&[("a", &consumer), ("b", output)]);
    repository.edit("b/main.tf", "shop", "store");
    assert_eq!(repository.findings("--since=HEAD --only=data-loss"), LOSS);
}

#[test]
fn output_that_switches_to_a_new_key_replaces_a_cluster_with_the_upstream_plan_too() {
    let upstream = indoc! {r#"
        resource "aws_kms_key" "v1" {}
        output "id" { value = aws_kms_key.v1.arn }
    "#};
    let cluster = indoc! {r#"
        resource "aws_rds_cluster" "shop" {
          kms_key_id = data.terraform_remote_state.other.outputs.id
        }
    "#};
    let arn = "arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab";
    let key = json!({ "arn": arn });
    let repository = Repository::new(&[("a", upstream), ("b", &(remote_state("a") + cluster))]);
    repository.import_state(
        "a",
        &[("aws_kms_key.v1", key.clone()), ("output.id", json!(arn))],
    );
    let cluster_arn = "arn:aws:rds:eu-west-1:111122223333:cluster:shop";
    let cluster = json!({ "arn": cluster_arn, "kms_key_id": arn });
    repository.import_state("b", &[("aws_rds_cluster.shop", cluster)]);
    repository.edit(
        "a/main.tf",
        "v1.arn }",
        "v2.arn }\nresource \"aws_kms_key\" \"v2\" {}",
    );

    let resource = |name: &str, field: &str, value: Value| {
        json!({
            "address": format!("aws_kms_key.{name}"), "mode": "managed", "type": "aws_kms_key",
            "name": name, "provider_name": "registry.terraform.io/hashicorp/aws", field: value,
        })
    };
    let plan = json!({
        "format_version": "1.2", "planned_values": {},
        "prior_state": { "values": {
            "outputs": { "id": { "value": arn, "type": "string", "sensitive": false } },
            "root_module": { "resources": [resource("v1", "values", key.clone())] },
        } },
        "resource_changes": [
            resource("v1", "change", json!({ "actions": ["no-op"], "before": key, "after": key })),
            resource("v2", "change", json!({ "actions": ["create"], "after": {} })),
        ],
        "output_changes": { "id": {
            "actions": ["update"], "before": arn, "after_unknown": true,
            "before_sensitive": false, "after_sensitive": false,
        } },
    });
    let outside = Example::empty();
    outside.write("plan.json", plan.to_string());
    let options = format!(
        "--since=HEAD --plan=a={}",
        outside.path("plan.json").display()
    );
    assert_eq!(repository.findings(&options), ["warning breaks-reader a"]);
}

#[test]
fn old_duplicate_does_not_become_new_because_an_unrelated_edit_assumes_a_state() {
    let code = indoc! {r#"
        resource "aws_sns_topic" "a" { name = "errors" }
        resource "aws_sns_topic" "b" { name = "errors" }
        resource "aws_iam_policy" "read" { name = "readers" }
    "#};
    let repository = Repository::new(&[("a", code)]);
    repository.use_profile("a", "prod");
    repository.commit();
    repository.edit("a/main.tf", "readers", "viewers");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn module_that_no_terragrunt_unit_uses_neither_fails_a_check_nor_weakens_one() {
    let unit = format!("{REMOTE_STATE}terraform {{ source = \"../modules/logs\" }}\n");
    let module = [EMPTY_BACKEND, BUCKET].concat();
    let repository = commit_files(&[
        ("a/terragrunt.hcl", &unit),
        ("modules/logs/main.tf", &module),
        ("modules/logs-v2/main.tf", &module),
    ]);
    assert_eq!(repository.findings(""), NOTHING);
    for (directory, expected) in [("logs-v2", &NOTHING[..]), ("logs", &LOSS)] {
        repository.edit(&format!("modules/{directory}/main.tf"), "shop-", "store-");
        assert_verdict(&repository, expected);
        repository.git("checkout .");
    }
}

#[test]
fn module_that_an_unknown_terragrunt_source_mentions_may_lose_data() {
    let source = r#"get_env("STAGE") == "prod" ? get_env("RELEASE") : "../modules//logs""#;
    let unit = format!("{REMOTE_STATE}terraform {{ source = {source} }}\n");
    let repository = commit_files(&[
        ("a/terragrunt.hcl", &unit),
        ("modules/logs/main.tf", BUCKET),
        ("modules/unused/main.tf", BUCKET),
    ]);
    for (directory, expected) in [("unused", &NOTHING[..]), ("logs", &LOSS)] {
        repository.edit(&format!("modules/{directory}/main.tf"), "shop-", "store-");
        assert_verdict(&repository, expected);
        repository.git("checkout .");
    }
}

#[test]
fn template_gets_one_syntax_finding() {
    let template = format!("{{% if a %}}\n{BUCKET}{{% endif %}}\n{{% if b %}}\n{{% endif %}}\n");
    let repository = Repository::new(&[("a", &template)]);
    assert_eq!(repository.findings("--only=syntax").len(), 1);
    assert!(repository.run("check").out.contains("`exclude`"));
}

#[test]
fn generated_object_with_unknown_entries_is_not_called_invalid() {
    let unit = formatdoc! {r#"
        {REMOTE_STATE}
        generate "provider" {{
          path      = "provider.tf"
          if_exists = "overwrite"
          contents  = <<-EOF
            provider "aws" {{
              default_tags {{
                tags = {{
                  ${{get_env("TAGS")}}
                }}
              }}
            }}
          EOF
        }}
    "#};
    let repository = commit_files(&[("a/terragrunt.hcl", &unit), ("a/main.tf", BUCKET)]);
    let report = repository.run("check --format=json").out;
    assert!(!report.contains("unreadable"), "{report}");
    repository.write("a/main.tf", "\n");
    assert_verdict(&repository, &LOSS);
}

#[test]
fn undecided_edit_only_gets_a_line_if_it_may_reach_a_store() {
    let call = |source: &str| {
        formatdoc! {r#"
        module "m" {{
          source = "acme/{source}/aws"
          size   = "one"
        }}
    "#}
    };
    let repeated = |resource_type: &str| {
        formatdoc! {r#"
        resource "{resource_type}" "each" {{
          for_each = {{ prod = {{ one = 1 }} }}[title(var.env)]
          name     = each.key
        }}
    "#}
    };
    for (old, has_line) in [
        (call("rds"), true),
        (call("iam-role"), false),
        (repeated("aws_dynamodb_table"), true),
        (repeated("aws_iam_role"), false),
    ] {
        let repository = change(&old, &old.replace("one", "two"));
        assert_eq!(list_unchecked(&repository).len(), 1, "{old}");
        let report = repository.run("check --since=HEAD").out;
        assert_eq!(report.contains("Not checked:"), has_line, "{report}");
    }
}

#[test]
fn variable_file_only_gets_a_line_if_it_may_rename_a_table_but_is_not_compared() {
    let code = [EMPTY_BACKEND, VARIABLES, &table("${var.env}", "")].concat();
    let values = "env = \"orders\"\nstage = \"small\"\n";
    let repository = commit_files(&[
        ("a/main.tf", &code),
        ("a/envs/dev.tfvars", values),
        ("a/envs/prod.tfvars", values),
    ]);
    // The stack declares too few of these variables for the file to be one of its environments.
    let foreign = format!("{values}x = 1\ny = 2\nz = 3\n");
    repository.write("a/envs/other.tfvars", foreign);
    repository.commit();
    for (name, old, has_line, verdict) in [
        ("prod", "orders", false, &LOSS[..]),
        ("prod", "small", false, &NOTHING),
        ("other", "orders", true, &NOTHING),
        ("other", "small", false, &NOTHING),
    ] {
        repository.edit(&format!("a/envs/{name}.tfvars"), old, "other");
        let report = repository.run("check --since=HEAD").out;
        assert_eq!(report.contains("may lose data"), has_line, "{report}");
        assert_verdict(&repository, verdict);
        repository.git("checkout .");
    }
}

#[test]
fn deleted_stacks_files_and_skipped_directories_are_accounted_for() {
    let repository = Repository::new(&[("a", TOPIC), ("night", BUCKET)]);
    repository.write("loose/main.tf", BUCKET);
    repository.commit();
    assert!(repository.run("check").out.contains("Skipped `loose`"));
    for (directory, subject) in [("night", "stack `night`"), ("loose", "`loose/main.tf`")] {
        repository.delete_directory(directory);
        let report = repository.run("check --since=HEAD").out;
        assert!(report.contains(&format!("deletes {subject}")), "{report}");
        repository.git("checkout .");
    }
}

#[test]
fn accepted_loss_lists_every_environment_that_suffers_it() {
    let old = table("${{ dev = \"a\", prod = \"b\", qa = \"c\" }[var.env]}", "");
    let repository = change(
        &old,
        &old.replace("\"a\"", "\"x\"").replace("\"b\"", "\"y\""),
    );
    assert_verdict(&repository, &LOSS);
    let comment = "# gantrycd-ls: allow data-loss a/aws_dynamodb_table.orders name\n";
    repository.write("a/accepted.tf", comment);
    let report = super::json(&repository.run("check --since=HEAD --format=json"));
    assert_eq!(
        report["accepted"][0]["environments"],
        serde_json::json!(["dev", "prod"])
    );
    let report = repository.run("check --since=HEAD").out;
    assert!(report.contains("`dev` or `prod`"), "{report}");
}

#[test]
fn state_only_clears_a_loss_in_another_environment_by_having_the_new_name() {
    let code = |name: &str| {
        let table = table(
            &format!("${{{{ dev = \"a\", prod = {name:?} }}[var.env]}}"),
            "",
        );
        format!("variable \"env\" {{ default = \"dev\" }}\n{table}")
    };
    for (recorded, edited, expected) in [
        ("a", "y", &LOSS[..]),
        ("b", "y", &LOSS),
        ("y", "y", &NOTHING),
        // The state is that of `dev`, which has always had this name.
        ("a", "a", &LOSS),
    ] {
        let arn = format!("arn:aws:dynamodb:eu-west-1:111122223333:table/{recorded}");
        let attributes = serde_json::json!({ "arn": arn, "id": recorded, "name": recorded });
        let state = serde_json::json!({ "version": 4, "serial": 1, "resources": [{
            "mode": "managed",
            "type": "aws_dynamodb_table",
            "name": "orders",
            "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
            "instances": [{ "attributes": attributes }],
        }] });
        let repository = commit_files(&[
            ("a/main.tf", &(code("b") + PROVIDER)),
            ("a/terraform.tfstate", &state.to_string()),
        ]);
        repository.write("a/main.tf", code(edited) + PROVIDER);
        assert_verdict(&repository, expected);
    }
}
