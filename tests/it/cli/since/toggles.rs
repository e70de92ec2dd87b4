//! Tests for edits that switch an existing block off with a variable, when all state is available.
//! A new variable is assumed to use its default. If its value could be overridden, the report lists
//! the edit as not checked instead, and `list_unchecked` returns that list.
//!
//! `Repository::new` commits each stack's `main.tf`, and later edits are the change under test.
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! Findings are written as `SEVERITY CODE STACK`, and a *note* has the severity `information`.

use indoc::{formatdoc, indoc};

use super::unchecked_edits::list_unchecked;
use super::*;

const OFF_BY_DEFAULT: &str = "variable \"create\" { default = false }\n";
const COUNT: &str = "count = var.create ? 1 : 0";

/// Commits and applies stack `a`, which contains a topic followed by `rest`, and stack `b`, which
/// reads the topic.
fn with_applied_topic(rest: &str) -> Repository {
    let repository = Repository::new(&[("a", &format!("{TOPIC}{rest}")), ("b", TOPIC_LOOKUP)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    repository
}

/// Makes the topic conditional on `var.create`.
fn add_count(repository: &Repository) {
    repository.edit("a/main.tf", "  name", &format!("  {COUNT}\n  name"));
}

#[test]
fn disabling_a_topic_with_a_new_variable_warns_about_its_consumer() {
    let repository = with_applied_topic("");
    add_count(&repository);
    repository.write("a/toggle.tf", OFF_BY_DEFAULT);
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    for advice in repository.report_and_diagnostics() {
        assert!(advice.contains("`var.create`"), "{advice}");
    }
}

#[test]
fn making_a_topic_conditional_is_not_reported_if_the_variable_is_true() {
    // The variable is true either by default or through `terraform.tfvars`.
    for (variable, values) in [
        (&*OFF_BY_DEFAULT.replace("false", "true"), ""),
        (OFF_BY_DEFAULT, "create = true"),
    ] {
        let repository = with_applied_topic("");
        add_count(&repository);
        repository.write("a/toggle.tf", variable);
        repository.write("a/terraform.tfvars", values);
        assert_eq!(repository.new_findings(), NOTHING);
        assert_eq!(list_unchecked(&repository), NOTHING);
    }
}

#[test]
fn making_a_topic_conditional_is_listed_as_not_checked_if_a_pipeline_may_set_the_variable() {
    // Each case is the code that is already committed, and a file that the change adds.
    for (committed, added) in [
        // A pipeline may already be setting a variable that existed before.
        (OFF_BY_DEFAULT, None),
        // A variable without a default has to be set from outside.
        ("", Some(("a/toggle.tf", "variable \"create\" {}\n"))),
        // A pipeline may pass this file with `-var-file`.
        (OFF_BY_DEFAULT, Some(("a/prod.tfvars", "create = true\n"))),
    ] {
        let repository = with_applied_topic(committed);
        add_count(&repository);
        if let Some((file, text)) = added {
            repository.write(file, text);
        }
        assert_eq!(repository.new_findings(), NOTHING);
        let lines = list_unchecked(&repository).concat();
        assert!(lines.contains("`aws_sns_topic.sales`"), "{lines}");
    }
}

#[test]
fn disabling_a_topic_with_a_new_variable_is_listed_as_not_checked_if_a_tfvars_file_may_set_it() {
    let repository = with_applied_topic("");
    add_count(&repository);
    repository.write("a/toggle.tf", OFF_BY_DEFAULT);
    repository.write("a/prod.tfvars", "create = true\n");
    assert_eq!(repository.new_findings(), NOTHING);
    assert_ne!(list_unchecked(&repository), NOTHING);
}

#[test]
fn switching_off_a_block_with_an_unknown_count_is_listed_as_not_checked() {
    let repository = with_applied_topic(indoc! {r#"
        variable "create" {}
        variable "env" { default = "dev" }
    "#});
    add_count(&repository);
    repository.commit();
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales[0]", topic)]);
    // `var.env` defaults to `dev`, but a pipeline may override it.
    repository.edit(
        "a/main.tf",
        "var.create ?",
        r#"var.create && var.env == "prod" ?"#,
    );
    let lines = list_unchecked(&repository).concat();
    assert!(lines.contains("`aws_sns_topic.sales`"), "{lines}");
}

#[test]
fn disabling_a_used_topic_is_only_a_note_if_another_block_recreates_it() {
    let repository = with_applied_topic("");
    add_count(&repository);
    // `aws_sns_topic.twin` declares a topic that is also named `sales`.
    let twin = TOPIC.replacen("\"sales\"", "\"twin\"", 1);
    repository.write("a/toggle.tf", format!("{OFF_BY_DEFAULT}{twin}"));
    assert_eq!(repository.new_findings(), ["information breaks-reader a"]);
}

#[test]
fn moving_a_used_topic_into_a_module_disabled_by_a_variable_warns_only_if_the_variable_is_new() {
    let moved = indoc! {"
        moved {
          from = aws_sns_topic.sales
          to = module.m[0].aws_sns_topic.sales
        }
    "};
    let call = formatdoc! {r#"
        module "m" {{
          source = "./m"
          {COUNT}
        }}
        {moved}{OFF_BY_DEFAULT}"#};
    // A new variable is assumed to be off, but one that was already committed may be overridden.
    for (committed, expected) in [
        ("", &["warning breaks-reader a"][..]),
        (OFF_BY_DEFAULT, &[]),
    ] {
        let repository = with_applied_topic(committed);
        repository.write("a/m/main.tf", TOPIC);
        repository.write("a/main.tf", &call);
        assert_eq!(repository.new_findings(), expected);
        // The edit is listed as not checked exactly when there is no warning.
        let unchecked_edits = if expected.is_empty() { 1 } else { 0 };
        assert_eq!(list_unchecked(&repository).len(), unchecked_edits);
    }
}
