//! Tests for a single change that both deletes an object in stack `a` and stops using it in stack
//! `b`. The consumer then has to be applied first, which reverses the usual order.

use indoc::{formatdoc, indoc};

use super::*;

const OUTPUT: &str = indoc! {r#"
    output "topic" {
      value = aws_sns_topic.sales.arn
    }
"#};
/// An output that stack `a` keeps, so that stack `b` still reads its state after the change.
const KEPT: &str = indoc! {r#"
    output "id" {
      value = "x"
    }
"#};
/// A string that contains the topic's ARN, which it reads from the output `topic`.
const SCRIPT: &str = r#""publish ${data.terraform_remote_state.other.outputs.topic}""#;
const TOPICS: &str = indoc! {r#"
    variable "topics" {
      default = ["sales"]
    }
    resource "aws_sns_topic" "all" {
      for_each = toset(var.topics)
      name     = each.key
    }
    output "topic" {
      value = { for name, topic in aws_sns_topic.all : name => topic.arn }
    }
"#};

/// Returns the code of stack `b`: a Lambda function with `entry` among its environment variables.
/// The stack also reads the state of `a`, which would normally put `a` first.
fn consumer(entry: &str) -> String {
    let state = remote_state("a");
    formatdoc! {r#"
        {state}variable "mode" {{}}
        variable "other" {{}}
        resource "aws_lambda_function" "f" {{
          function_name = "f"
          environment {{
            variables = {{
              MODE = var.mode
              {entry}
            }}
          }}
        }}
    "#}
}

/// Commits a consumer whose `SINK` variable is `value`, then deletes both that variable and the
/// topic. `recorded` is the variable's value in the state, or `None` if no stack has state.
fn retire(value: &str, recorded: Option<&str>) -> Repository {
    let owner = [TOPIC, OUTPUT, KEPT].concat();
    let repository =
        Repository::new(&[("a", &owner), ("b", &consumer(&format!("SINK = {value}")))]);
    if let Some(recorded) = recorded {
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state(
            "a",
            &[
                ("aws_sns_topic.sales", topic),
                ("output.topic", json!(TOPIC_ARN)),
                ("output.id", json!("x")),
            ],
        );
        let function =
            json!({ "function_name": "f", "environment": [{ "variables": { "SINK": recorded } }] });
        repository.import_state("b", &[("aws_lambda_function.f", function)]);
    }
    repository.write("a/main.tf", KEPT);
    repository.write("b/main.tf", consumer(""));
    repository
}

/// Returns the apply order, with one wave of stacks per line.
fn order(repository: &Repository) -> String {
    let result = repository.run("affected --order --since=HEAD");
    assert_eq!(result.code, Some(0), "{result:?}");
    result.out
}

#[test]
fn consumer_is_applied_first_even_if_part_of_its_argument_is_unknown() {
    let literal = format!("{TOPIC_ARN:?}");
    for (value, recorded) in [
        (&*literal, TOPIC_ARN),
        (SCRIPT, "publish it"),
        ("\"sales\"", "sales"),
    ] {
        let repository = retire(value, Some(recorded));
        assert_eq!(
            repository.new_findings(),
            ["information apply-order a"],
            "{value}"
        );
        assert_eq!(order(&repository), "b\na\n", "{value}");
        let problems = editor::list_problems(&mut TestEditor::start(repository.root()));
        assert!(problems.is_empty(), "{problems:?}");
        assert_eq!(
            order(&retire(value, None)),
            "b\na\n",
            "{value} without states"
        );
    }
}

#[test]
fn replacing_the_arn_with_an_unknown_value_keeps_the_warning() {
    let repository = retire(&format!("{TOPIC_ARN:?}"), Some(TOPIC_ARN));
    repository.write("b/main.tf", consumer("SINK = var.other"));
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    assert_eq!(order(&repository), "b\na\n");
}

#[test]
fn owner_is_applied_first_if_the_consumer_never_used_the_object() {
    let repository = retire("\"none\"", Some("none"));
    assert!(repository.new_findings().is_empty());
    assert_eq!(order(&repository), "a\nb\n");
}

#[test]
fn replacement_warns_only_if_the_consumer_already_read_the_output_in_the_base() {
    for recorded in [Some("publish it"), None] {
        for (before, expected) in [
            (SCRIPT, &["warning breaks-reader a"][..]),
            ("\"none\"", &[]),
        ] {
            let repository = retire(before, recorded);
            repository.write(
                "a/main.tf",
                [TOPIC, OUTPUT, KEPT]
                    .concat()
                    .replace(r#"= "sales""#, r#"= "orders""#),
            );
            repository.write("b/main.tf", consumer(&format!("SINK = {SCRIPT}")));
            assert_eq!(repository.new_findings(), expected, "{before} {recorded:?}");
        }
    }
}

#[test]
fn consumer_is_applied_first_if_an_edited_default_deletes_the_object() {
    let entry = format!("SINK = {}", SCRIPT.replace("topic", "topic.sales"));
    for recorded in [TOPIC_ARN, "publish it"] {
        let repository = Repository::new(&[("a", TOPICS), ("b", &consumer(&entry))]);
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        let output = json!({ "sales": TOPIC_ARN });
        repository.import_state(
            "a",
            &[
                (r#"aws_sns_topic.all["sales"]"#, topic),
                ("output.topic", output),
            ],
        );
        let function =
            json!({ "function_name": "f", "environment": [{ "variables": { "SINK": recorded } }] });
        repository.import_state("b", &[("aws_lambda_function.f", function)]);
        repository.edit("a/main.tf", "\"sales\"", "");
        repository.write("b/main.tf", consumer(""));
        assert_eq!(order(&repository), "b\na\n", "{recorded}");
    }
}

#[test]
fn consumer_of_a_deleted_dns_record_is_applied_first() {
    let record = indoc! {r#"
        resource "aws_route53_record" "r" {
          zone_id = "Z0123456789"
          type = "A"
          name = "api.shop.example"
        }
    "#};
    let reader = consumer(r#"SINK = "https://api.shop.example/v1""#);
    let repository = Repository::new(&[("a", &[record, KEPT].concat()), ("b", &reader)]);
    repository.write("a/main.tf", KEPT);
    repository.write("b/main.tf", consumer(""));
    assert_eq!(order(&repository), "b\na\n");
}

#[test]
fn removing_a_map_key_without_state_warns_only_if_the_consumer_reads_that_key() {
    for (gone, expected) in [
        // Both the topic and its key in the output go away, and each produces a warning.
        ("\"sales\",", &["warning breaks-reader a"; 2][..]),
        ("\"spare\",", &[]),
    ] {
        let owner = TOPICS.replace("var.topics", r#"["sales", "spare",]"#);
        let entry = format!("SINK = {}", SCRIPT.replace("topic", "topic.sales"));
        let repository = Repository::new(&[("a", &owner), ("b", &consumer(&entry))]);
        repository.edit("a/main.tf", gone, "");
        assert_eq!(repository.new_findings(), expected, "{gone}");
    }
}

#[test]
fn editor_stops_warning_once_the_change_also_removes_the_reference() {
    let entry = |key: &str| {
        formatdoc! {r#"
            {key} = "${{data.terraform_remote_state.other.outputs.topic["{key}"]}}:${{var.other}}"
        "#}
    };
    let owner = TOPICS.replace("var.topics", r#"["sales", "spare"]"#) + KEPT;
    let repository = Repository::new(&[
        ("a", &owner),
        ("b", &consumer(&(entry("sales") + &entry("spare")))),
    ]);
    let spare = TOPIC_ARN.replace("sales", "spare");
    repository.import_state(
        "a",
        &[
            (r#"aws_sns_topic.all["sales"]"#, json!({ "arn": TOPIC_ARN })),
            (r#"aws_sns_topic.all["spare"]"#, json!({ "arn": spare })),
            (
                "output.topic",
                json!({ "sales": TOPIC_ARN, "spare": spare }),
            ),
            ("output.id", json!("x")),
        ],
    );
    let function = json!({ "function_name": "f", "environment": [{ "variables": { "sales": TOPIC_ARN, "spare": spare } }] });
    repository.import_state("b", &[("aws_lambda_function.f", function)]);
    repository.edit("a/main.tf", "\"sales\", ", "");
    let problems = || editor::list_problems(&mut TestEditor::start(repository.root()));
    assert_ne!(problems(), NOTHING);
    repository.write("b/main.tf", consumer(&entry("spare")));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
    assert_eq!(problems(), NOTHING);
}
