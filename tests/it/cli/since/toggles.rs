//! Tests for edits that switch an existing block off with a variable, when all state is available.
//! A new variable is assumed to use its default. If its value could be overridden, the edit is
//! listed as not checked instead.

use indoc::{formatdoc, indoc};

use super::unchecked_edits::list_unchecked;
use super::*;

const OFF: &str = "variable \"create\" { default = false }\n";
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
fn a_new_variable_that_is_off_by_default_is_a_warning() {
    let repository = with_applied_topic("");
    add_count(&repository);
    repository.write("a/toggle.tf", OFF);
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    for advice in repository.report_and_diagnostics() {
        assert!(advice.contains("`var.create`"), "{advice}");
    }
}

#[test]
fn a_new_variable_that_is_on_destroys_nothing() {
    for (variable, values) in [(&*OFF.replace("false", "true"), ""), (OFF, "create = true")] {
        let repository = with_applied_topic("");
        add_count(&repository);
        repository.write("a/toggle.tf", variable);
        repository.write("a/terraform.tfvars", values);
        assert_eq!(repository.new_findings(), NOTHING);
        assert_eq!(list_unchecked(&repository), NOTHING);
    }
}

#[test]
fn toggle_that_a_pipeline_may_switch_on_is_listed_as_not_checked() {
    // Each case is the code that is already committed, and a file that the change adds.
    for (older, added) in [
        (OFF, None),
        ("", Some(("a/toggle.tf", "variable \"create\" {}\n"))),
        (OFF, Some(("a/prod.tfvars", "create = true\n"))),
    ] {
        let repository = with_applied_topic(older);
        add_count(&repository);
        added.inspect(|(file, text)| repository.write(file, text));
        assert_eq!(repository.new_findings(), NOTHING);
        let lines = list_unchecked(&repository).concat();
        assert!(lines.contains("`aws_sns_topic.sales`"), "{lines}");
    }
}

#[test]
fn a_new_variable_is_not_trusted_if_a_variable_file_may_set_it() {
    let repository = with_applied_topic("");
    add_count(&repository);
    repository.write("a/toggle.tf", OFF);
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
    repository.edit(
        "a/main.tf",
        "var.create ?",
        r#"var.create && var.env == "prod" ?"#,
    );
    let lines = list_unchecked(&repository).concat();
    assert!(lines.contains("`aws_sns_topic.sales`"), "{lines}");
}

#[test]
fn switching_to_another_block_with_the_same_name_is_a_note() {
    let repository = with_applied_topic("");
    add_count(&repository);
    let twin = TOPIC.replacen("\"sales\"", "\"twin\"", 1);
    repository.write("a/toggle.tf", format!("{OFF}{twin}"));
    assert_eq!(repository.new_findings(), ["information breaks-reader a"]);
}

#[test]
fn moving_a_block_into_a_disabled_module_warns_or_is_listed_as_not_checked() {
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
        {moved}{OFF}"#};
    for (older, expected) in [("", &["warning breaks-reader a"][..]), (OFF, &[])] {
        let repository = with_applied_topic(older);
        repository.write("a/m/main.tf", TOPIC);
        repository.write("a/main.tf", &call);
        assert_eq!(repository.new_findings(), expected);
        // Whenever there is no warning, the edit is listed as not checked.
        assert_eq!(list_unchecked(&repository).len(), 1 - expected.len());
    }
}
