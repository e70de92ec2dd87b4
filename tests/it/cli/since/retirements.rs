//! Tests for a single change that both deletes an object in stack `a`, its owner, and stops using
//! it in stack `b`, its consumer. The consumer then has to be applied first, which reverses the
//! usual order. A few contrasting tests rename the object instead, or leave the consumer using it.
//!
//! `Repository::new` commits each stack's `main.tf`, and later edits are the change under test.
//! `TOPIC` declares the SNS topic `sales`, whose ARN is `TOPIC_ARN`. `remote_state("a")` declares
//! `data.terraform_remote_state.other` and reads its output `id`. Findings are written as `SEVERITY
//! CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

const TOPIC_OUTPUT: &str = indoc! {r#"
    output "topic" {
      value = aws_sns_topic.sales.arn
    }
"#};
/// An output that stack `a` keeps, so that stack `b` still reads its state after the change.
const KEPT_OUTPUT: &str = indoc! {r#"
    output "id" {
      value = "x"
    }
"#};
/// An HCL string that embeds the output `topic` of stack `a`.
const READS_TOPIC_OUTPUT: &str = r#""publish ${data.terraform_remote_state.other.outputs.topic}""#;
/// Another version of stack `a`, in which the output `topic` maps each topic's name to its ARN.
const TOPICS_BY_NAME: &str = indoc! {r#"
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
/// The values of `var.mode` and `var.other` are unknown, so the map is never fully known. The stack
/// also reads the output `id` of `a`, which would normally put `a` first.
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

/// Commits a consumer whose environment variable `SINK` is the HCL expression `value`, then deletes
/// both `SINK` and the topic. `value_in_state` is the value of `SINK` in the state, or `None` if no
/// stack has state.
fn delete_topic_and_its_use(value: &str, value_in_state: Option<&str>) -> Repository {
    let owner = [TOPIC, TOPIC_OUTPUT, KEPT_OUTPUT].concat();
    let repository =
        Repository::new(&[("a", &owner), ("b", &consumer(&format!("SINK = {value}")))]);
    if let Some(value_in_state) = value_in_state {
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state(
            "a",
            &[
                ("aws_sns_topic.sales", topic),
                ("output.topic", json!(TOPIC_ARN)),
                ("output.id", json!("x")),
            ],
        );
        let function = json!({ "function_name": "f", "environment": [{ "variables": { "SINK": value_in_state } }] });
        repository.import_state("b", &[("aws_lambda_function.f", function)]);
    }
    repository.write("a/main.tf", KEPT_OUTPUT);
    repository.write("b/main.tf", consumer(""));
    repository
}

/// Returns the output of `affected --order`, whose lines list the stacks in the order to apply
/// them.
fn apply_order(repository: &Repository) -> String {
    let result = repository.run("affected --order --since=HEAD");
    assert_eq!(result.code, Some(0), "{result:?}");
    result.out
}

#[test]
fn consumer_that_stops_using_a_deleted_topic_is_applied_first() {
    let literal = format!("{TOPIC_ARN:?}");
    // Each case is the expression that `SINK` had before the change, and its value in the state.
    for (value, value_in_state) in [
        // The consumer used the topic's ARN.
        (&*literal, TOPIC_ARN),
        // It used the output, although its state doesn't show the ARN.
        (READS_TOPIC_OUTPUT, "publish it"),
        // It used the topic's name.
        ("\"sales\"", "sales"),
    ] {
        let repository = delete_topic_and_its_use(value, Some(value_in_state));
        assert_eq!(
            repository.new_findings(),
            ["information apply-order a"],
            "{value}"
        );
        assert_eq!(apply_order(&repository), "b\na\n", "{value}");
        // The editor shows no error or warning either.
        let problems = editor::list_problems(&mut TestEditor::start(repository.root()));
        assert!(problems.is_empty(), "{problems:?}");
        assert_eq!(
            apply_order(&delete_topic_and_its_use(value, None)),
            "b\na\n",
            "{value} without states"
        );
    }
}

#[test]
fn deleting_a_topic_still_warns_if_the_consumer_replaces_its_arn_with_an_unknown_value() {
    let repository = delete_topic_and_its_use(&format!("{TOPIC_ARN:?}"), Some(TOPIC_ARN));
    // The variable might hold the same ARN.
    repository.write("b/main.tf", consumer("SINK = var.other"));
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    assert_eq!(apply_order(&repository), "b\na\n");
}

#[test]
fn upstream_stack_is_applied_first_if_the_downstream_stack_never_used_the_deleted_topic() {
    let repository = delete_topic_and_its_use("\"none\"", Some("none"));
    assert!(repository.new_findings().is_empty());
    assert_eq!(apply_order(&repository), "a\nb\n");
}

#[test]
fn renamed_topic_warns_only_if_the_consumer_read_it_before_the_change() {
    // The result must be the same with and without state.
    for value_in_state in [Some("publish it"), None] {
        // `before` is the committed value of `SINK`, which either reads the topic's output or
        // doesn't.
        for (before, expected) in [
            (READS_TOPIC_OUTPUT, &["warning breaks-reader a"][..]),
            ("\"none\"", &[]),
        ] {
            let repository = delete_topic_and_its_use(before, value_in_state);
            // Instead of deleting the topic, rename it, and have the consumer read its output.
            repository.write(
                "a/main.tf",
                [TOPIC, TOPIC_OUTPUT, KEPT_OUTPUT]
                    .concat()
                    .replace(r#"= "sales""#, r#"= "orders""#),
            );
            repository.write(
                "b/main.tf",
                consumer(&format!("SINK = {READS_TOPIC_OUTPUT}")),
            );
            assert_eq!(
                repository.new_findings(),
                expected,
                "{before} {value_in_state:?}"
            );
        }
    }
}

#[test]
fn consumer_is_applied_first_if_editing_a_variable_default_deletes_the_topic_it_used() {
    // The consumer reads `outputs.topic.sales`.
    let entry = format!(
        "SINK = {}",
        READS_TOPIC_OUTPUT.replace("topic", "topic.sales")
    );
    // The order must not depend on whether the consumer's state shows the ARN.
    for value_in_state in [TOPIC_ARN, "publish it"] {
        let repository = Repository::new(&[("a", TOPICS_BY_NAME), ("b", &consumer(&entry))]);
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        let output = json!({ "sales": TOPIC_ARN });
        repository.import_state(
            "a",
            &[
                (r#"aws_sns_topic.all["sales"]"#, topic),
                ("output.topic", output),
            ],
        );
        let function = json!({ "function_name": "f", "environment": [{ "variables": { "SINK": value_in_state } }] });
        repository.import_state("b", &[("aws_lambda_function.f", function)]);
        // Empty the default of `var.topics`, which deletes the topic.
        repository.edit("a/main.tf", "\"sales\"", "");
        repository.write("b/main.tf", consumer(""));
        assert_eq!(apply_order(&repository), "b\na\n", "{value_in_state}");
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
    let repository = Repository::new(&[("a", &[record, KEPT_OUTPUT].concat()), ("b", &reader)]);
    repository.write("a/main.tf", KEPT_OUTPUT);
    repository.write("b/main.tf", consumer(""));
    assert_eq!(apply_order(&repository), "b\na\n");
}

#[test]
fn removing_a_key_from_a_map_output_warns_only_if_the_consumer_reads_that_key() {
    for (removed_key, expected) in [
        // Both the topic and its key in the output go away, and each produces a warning.
        ("\"sales\",", &["warning breaks-reader a"; 2][..]),
        // The consumer only reads the key `sales`.
        ("\"spare\",", &[]),
    ] {
        // Stack `a` lists the topics `sales` and `spare`, and the consumer reads
        // `outputs.topic.sales`. Neither stack has state.
        let owner = TOPICS_BY_NAME.replace("var.topics", r#"["sales", "spare",]"#);
        let entry = format!(
            "SINK = {}",
            READS_TOPIC_OUTPUT.replace("topic", "topic.sales")
        );
        let repository = Repository::new(&[("a", &owner), ("b", &consumer(&entry))]);
        repository.edit("a/main.tf", removed_key, "");
        assert_eq!(repository.new_findings(), expected, "{removed_key}");
    }
}

#[test]
fn editor_stops_warning_about_a_deleted_topic_once_the_consumer_drops_it() {
    // Builds an environment variable that combines one topic's ARN with an unknown value.
    let entry = |key: &str| {
        formatdoc! {r#"
            {key} = "${{data.terraform_remote_state.other.outputs.topic["{key}"]}}:${{var.other}}"
        "#}
    };
    // Stack `a` has the topics `sales` and `spare`, and the consumer uses both.
    let owner = TOPICS_BY_NAME.replace("var.topics", r#"["sales", "spare"]"#) + KEPT_OUTPUT;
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
    // Delete the topic `sales` while the consumer still uses it.
    repository.edit("a/main.tf", "\"sales\", ", "");
    let problems = || editor::list_problems(&mut TestEditor::start(repository.root()));
    assert_ne!(problems(), NOTHING);
    // Now the consumer only uses the remaining topic.
    repository.write("b/main.tf", consumer(&entry("spare")));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
    assert_eq!(problems(), NOTHING);
}
