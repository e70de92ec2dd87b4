//! Tests that the severity, help text and quick fixes of a finding fit the situation: shifted
//! `count` indices, changed backend keys, renames, and copied stacks or `import` blocks. Where a
//! test follows the advice step by step, the check has to keep failing until the last step.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. `bucket(NAME)` returns the state attributes of `shop-NAME`. Besides its
//! `main.tf`, each stack has a `setup.tf` that sets its AWS account and an S3 backend whose key is
//! the stack's name. `a@prod` is stack `a` in the Terraform workspace `prod`. Findings are listed
//! as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::behind::bucket;
use super::*;

const BUCKETS: &str = indoc! {r#"
    resource "aws_s3_bucket" "all" {
      count  = length(local.names)
      bucket = "shop-${local.names[count.index]}"
    }
    locals {
      names = ["carts", "orders", "stock"]
    }
"#};

const WORKSPACE_TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "sales" {
      name = "sales-${terraform.workspace}"
    }
"#};

fn append(repository: &Repository, file: &str, text: &str) {
    repository.write(file, repository.read(file) + text);
}

fn moved(from: &str, to: &str) -> String {
    formatdoc! {"
        moved {{
          from = {from}
          to   = {to}
        }}
    "}
}

/// Commits [`BUCKETS`] as stack `a`, with all three buckets in its state.
fn with_counted_buckets() -> Repository {
    let repository = Repository::new(&[("a", BUCKETS)]);
    let resources = [
        ("aws_s3_bucket.all[0]", bucket("carts")),
        ("aws_s3_bucket.all[1]", bucket("orders")),
        ("aws_s3_bucket.all[2]", bucket("stock")),
    ];
    repository.import_state("a", &resources);
    repository
}

fn exit_code(repository: &Repository) -> Option<i32> {
    repository.run("check --since=HEAD").code
}

#[test]
fn shifting_count_indices_fails_the_check_until_every_remaining_bucket_has_a_moved_block() {
    let repository = with_counted_buckets();
    // Removing the first name shifts the indices of the others, which replaces them. Adding new
    // buckets "beside the old one" would be the advice for a deliberate replacement.
    repository.edit("a/main.tf", "\"carts\", ", "");
    assert_eq!(exit_code(&repository), Some(1));
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "from `count` to `for_each`", "beside the old one");
    }

    // Follow the advice: switch to `for_each`, then add one `moved` block at a time.
    repository.edit("a/main.tf", "count  = length", "for_each = toset");
    repository.edit("a/main.tf", "local.names[count.index]", "each.key");
    for (index, name) in [(1, "orders"), (2, "stock")] {
        assert_eq!(exit_code(&repository), Some(1), "{name}");
        let from = format!("aws_s3_bucket.all[{index}]");
        let to = format!(r#"aws_s3_bucket.all["{name}"]"#);
        append(&repository, "a/main.tf", &moved(&from, &to));
    }
    // Only the intended deletion of `carts` remains.
    assert_eq!(repository.findings("--since=HEAD"), ["warning data-loss a"]);
}

#[test]
fn removing_the_last_element_of_a_count_list_loses_only_that_bucket() {
    let repository = with_counted_buckets();
    repository.edit("a/main.tf", r#", "stock""#, "");
    assert_eq!(repository.findings("--since=HEAD"), ["warning data-loss a"]);
    // No index shifts, so there is no reason to suggest `for_each`.
    assert!(
        !repository
            .report_and_diagnostics()
            .concat()
            .contains("`for_each`")
    );
}

#[test]
fn shared_backend_key_is_reported_instead_of_the_deletions_that_it_implies() {
    let repository =
        Repository::new(&[("a", &format!("{TOPIC}{BUCKET}")), ("reader", TOPIC_LOOKUP)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    let resources = [
        ("aws_sns_topic.sales", topic.clone()),
        ("aws_s3_bucket.logs", bucket("logs")),
    ];
    repository.import_state("a", &resources);
    repository.import_state("reader", &[("data.aws_sns_topic.sales", topic)]);
    // `copy` takes the backend key of `a`, so it appears to delete all of that stack's resources.
    // Only the cause, `shared-state`, is reported.
    repository.add_stack("copy", "resource \"aws_sqs_queue\" \"jobs\" {}\n");
    repository.edit("copy/setup.tf", "\"copy\"", "\"a\"");
    let findings = repository.findings("--since=HEAD");
    assert!(!findings.is_empty() && findings.iter().all(|it| it.contains("shared-state")));

    // A real deletion in `a` is still reported.
    repository.write("a/main.tf", BUCKET);
    let findings = repository.findings("--since=HEAD --only=breaks-reader");
    assert_eq!(findings, ["error breaks-reader a"]);
}

#[test]
fn a_new_backend_key_warns_until_every_workspace_is_migrated() {
    let repository = Repository::new(&[("a", WORKSPACE_TOPIC)]);
    // Change the backend key.
    repository.edit("a/setup.tf", r#"= "a""#, r#"= "live/a""#);
    let migrate = |workspace: &str| {
        let topic = json!({ "arn": format!("{TOPIC_ARN}-{workspace}") });
        repository.import_state(&format!("a@{workspace}"), &[("aws_sns_topic.sales", topic)]);
    };
    // The advice is to copy the state of every workspace. A stack with a single state would instead
    // be told to fetch it first, and to copy it "Only if" none is found.
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "copy the state of each one", "Only if");
    }

    // Other workspaces may exist, so the warning stays until they are listed and all migrated.
    migrate("dev");
    assert_eq!(repository.new_findings(), ["warning abandoned-state a"]);
    let settings = "stack \"a\" { workspaces = [\"dev\", \"prod\"] }\n";
    repository.write("gantrycd.hcl", settings);
    assert_eq!(
        repository.new_findings(),
        ["warning abandoned-state a@prod"]
    );
    migrate("prod");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn duplicate_across_workspaces_suggests_using_terraform_workspace_in_the_name() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.write("gantrycd.hcl", "stack \"a\" { workspaces = [\"prod\"] }\n");
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a@prod", &[("aws_sns_topic.sales", topic)]);
    repository.commit();
    // Add the workspace `dev`, which would create the same topic as `prod`.
    repository.edit("gantrycd.hcl", "\"prod\"", r#""dev", "prod""#);
    assert_contains_but_not(
        &repository.run("check").out,
        "`terraform.workspace`",
        "shared module",
    );
}

#[test]
fn new_backend_key_advises_copying_all_workspaces_even_if_the_default_one_is_used() {
    let repository = Repository::new(&[("a", WORKSPACE_TOPIC)]);
    let topic = json!({ "arn": format!("{TOPIC_ARN}-default") });
    repository.import_state("a", &[("aws_sns_topic.sales", topic)]);
    // Change the backend key. The advice must be the same as for named workspaces above.
    repository.edit("a/setup.tf", r#"= "a""#, r#"= "live/a""#);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "copy the state of each one", "Only if");
    }
}

#[test]
fn one_fix_adds_a_moved_block_for_every_renamed_resource_in_the_stack() {
    let repository = Repository::new(&[("a", &format!("{BUCKET}{TOPIC}"))]);
    repository.edit("a/main.tf", "\"logs\" {", "\"audit\" {");
    repository.edit("a/main.tf", "\"sales\" {", "\"news\" {");
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let fix = report["findings"][0]["fixes"][0].to_string();
    for address in ["aws_s3_bucket.audit", "aws_sns_topic.news"] {
        assert!(fix.contains(&format!("to   = {address}")), "{fix}");
    }
}

#[test]
fn secret_renamed_without_a_moved_block_is_advised_to_add_one_only_if_it_keeps_its_cloud_name() {
    let secret = "resource \"aws_secretsmanager_secret\" \"old\" { name = \"token\" }\n";
    let repository = Repository::new(&[("a", secret)]);
    // Recreating the same secret at another address means that a `moved` block is missing. With
    // another `name` as well, the replacement looks deliberate.
    for (old, new, is_move) in [("old", "new", true), ("token", "other", false)] {
        repository.edit("a/main.tf", old, new);
        assert_eq!(repository.findings("--since=HEAD"), ["warning data-loss a"]);
        let report = repository.run("check --since=HEAD").out;
        assert_eq!(report.contains("`moved` block"), is_move, "{report}");
    }
}

#[test]
fn conflict_between_two_bucket_policies_prints_its_help_text_only_once() {
    let policy = "resource \"aws_s3_bucket_policy\" \"p\" { bucket = \"shop-logs\" }\n";
    let repository = Repository::new(&[("a", policy), ("b", policy)]);
    for stack in ["a", "b"] {
        let attributes = json!({ "id": "shop-logs", "bucket": "shop-logs" });
        repository.import_state(stack, &[("aws_s3_bucket_policy.p", attributes)]);
    }
    assert_eq!(
        repository.findings(""),
        ["error same-slot a", "error same-slot b"]
    );
    assert_eq!(repository.run("check").out.matches("help:").count(), 1);
}

const IMPORT: &str = indoc! {r#"
    import {
      to = aws_dynamodb_table.jobs
      id = "jobs"
    }
"#};
const TABLE: &str = "resource \"aws_dynamodb_table\" \"jobs\" { name = \"jobs\" }\n";

/// Commits `code` as stack `a`, with the table `jobs` in its state.
fn with_applied_table(code: &str) -> Repository {
    let repository = Repository::new(&[("a", code)]);
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/jobs";
    let table = json!({ "arn": arn, "id": "jobs", "name": "jobs" });
    repository.import_state("a", &[("aws_dynamodb_table.jobs", table)]);
    repository
}

#[test]
fn copied_import_block_warns_even_if_its_account_is_unknown() {
    // The stacks only name an AWS profile, so the same table name is normally just a note. With an
    // `import` block, the copy would take the table over if the accounts do match.
    for (import, severity) in [(IMPORT, "warning"), ("", "information")] {
        let repository = with_applied_table(TABLE);
        repository.use_profile("a", "shop");
        repository.add_stack("copy", "");
        repository.use_profile("copy", "shop");
        repository.commit();
        repository.write("copy/main.tf", format!("{TABLE}{import}"));
        repository.import_state("copy", &[]);
        let expected = format!("{severity} unknown-scope copy");
        assert_eq!(repository.new_findings(), [expected]);

        // Stating that the copy is in another account resolves the finding.
        repository.write(
            "gantrycd.hcl",
            "stack \"copy\" { scopes = { aws = \"444455556666\" } }\n",
        );
        assert_eq!(repository.new_findings(), NOTHING);
    }
}

#[test]
fn advice_for_importing_another_stacks_table_mentions_any_import_block_left_in_that_stack() {
    for import in [IMPORT, ""] {
        let repository = with_applied_table(&format!("{TABLE}{import}"));
        // Stack `b` imports the table, which `a` still manages.
        repository.add_stack("b", &format!("{TABLE}{IMPORT}"));
        repository.import_state("b", &[]);
        for text in repository.report_and_diagnostics() {
            assert!(text.contains("To hand the object over"), "{text}");
            assert_eq!(text.contains("its `import` block"), !import.is_empty());
        }
    }
}

#[test]
fn import_block_that_would_pull_a_prod_table_into_dev_fails_the_check_once_its_stack_is_edited() {
    let table = TABLE.replace(r#"= "jobs""#, r#"= "jobs-${terraform.workspace}""#);
    // The table is named `jobs-${terraform.workspace}`, but the `import` block has the fixed ID
    // `jobs-prod`, so the empty workspace `dev` would import that table too.
    let code = table + &IMPORT.replace("\"jobs\"", "\"jobs-prod\"");
    let repository = Repository::new(&[("a", &code), ("b", "")]);
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/jobs-prod";
    let attributes = json!({ "arn": arn, "id": "jobs-prod", "name": "jobs-prod" });
    repository.import_state("a@prod", &[("aws_dynamodb_table.jobs", attributes)]);
    repository.import_state("a@dev", &[]);
    // A change to another stack isn't blamed for that, but any edit to `a` leads to its apply.
    repository.write("b/main.tf", TOPIC);
    assert_eq!(exit_code(&repository), Some(0));

    append(&repository, "a/main.tf", "output \"x\" { value = 1 }\n");
    let findings = repository.new_findings();
    assert!(
        findings.contains(&"error unfinished-move a@dev".to_owned()),
        "{findings:?}"
    );
}

#[test]
fn resource_in_two_states_advises_removing_it_from_the_newly_added_stack() {
    // The advice must not depend on whether the copy sorts before or after `a`.
    for copy in ["0-copy", "z-copy"] {
        let repository = with_applied_table(TABLE);
        repository.add_stack(copy, TABLE);
        let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/jobs";
        let attributes = json!({ "arn": arn, "id": "jobs", "name": "jobs" });
        repository.import_state(copy, &[("aws_dynamodb_table.jobs", attributes)]);
        assert_contains_but_not(
            &repository.run("check --since=HEAD").out,
            "keep it in stack `a`",
            &format!("keep it in stack `{copy}`"),
        );
    }
}
