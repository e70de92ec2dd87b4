//! Tests for a single change that both deletes an object and stops using it in another stack, where
//! the apply order matters.

use indoc::{formatdoc, indoc};

use super::*;

const OUTPUT: &str = indoc! {r#"
    output "topic" {
      value = aws_sns_topic.sales.arn
    }
"#};
const KEPT: &str = indoc! {r#"
    output "id" {
      value = "x"
    }
"#};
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

/// It also reads the state of the owner, which would put the owner first.
fn user(entry: &str) -> String {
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

/// `recorded` is the value of the entry in the state. Without it, no stack has a state.
fn retire(value: &str, recorded: Option<&str>) -> Repository {
    let owner = [TOPIC, OUTPUT, KEPT].concat();
    let repository = Repository::new(&[("a", &owner), ("b", &user(&format!("SINK = {value}")))]);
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
    repository.write("b/main.tf", user(""));
    repository
}

fn order(repository: &Repository) -> String {
    let result = repository.run("affected --order --since=HEAD");
    assert_eq!(result.code, Some(0), "{result:?}");
    result.out
}

#[test]
fn the_user_goes_first_although_a_part_of_its_argument_is_unknown() {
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
fn a_new_unknown_part_may_still_have_the_id() {
    let repository = retire(&format!("{TOPIC_ARN:?}"), Some(TOPIC_ARN));
    repository.write("b/main.tf", user("SINK = var.other"));
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    assert_eq!(order(&repository), "b\na\n");
}

#[test]
fn the_owner_goes_first_if_the_edited_stack_has_not_used_the_object() {
    let repository = retire("\"none\"", Some("none"));
    assert!(repository.new_findings().is_empty());
    assert_eq!(order(&repository), "a\nb\n");
}

#[test]
fn only_an_applied_reader_of_an_output_suffers_from_a_new_object() {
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
            repository.write("b/main.tf", user(&format!("SINK = {SCRIPT}")));
            assert_eq!(repository.new_findings(), expected, "{before} {recorded:?}");
        }
    }
}

#[test]
fn the_user_goes_first_if_an_edited_default_removes_the_object() {
    let entry = format!("SINK = {}", SCRIPT.replace("topic", "topic.sales"));
    for recorded in [TOPIC_ARN, "publish it"] {
        let repository = Repository::new(&[("a", TOPICS), ("b", &user(&entry))]);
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
        repository.write("b/main.tf", user(""));
        assert_eq!(order(&repository), "b\na\n", "{recorded}");
    }
}

#[test]
fn the_user_of_an_object_without_an_identity_goes_first() {
    let record = indoc! {r#"
        resource "aws_route53_record" "r" {
          zone_id = "Z0123456789"
          type = "A"
          name = "api.shop.example"
        }
    "#};
    let reader = user(r#"SINK = "https://api.shop.example/v1""#);
    let repository = Repository::new(&[("a", &[record, KEPT].concat()), ("b", &reader)]);
    repository.write("a/main.tf", KEPT);
    repository.write("b/main.tf", user(""));
    assert_eq!(order(&repository), "b\na\n");
}

#[test]
fn without_states_only_the_read_key_of_a_map_must_stay() {
    for (gone, expected) in [
        // The topic goes away, and so does its key.
        ("\"sales\",", &["warning breaks-reader a"; 2][..]),
        ("\"spare\",", &[]),
    ] {
        let owner = TOPICS.replace("var.topics", r#"["sales", "spare",]"#);
        let entry = format!("SINK = {}", SCRIPT.replace("topic", "topic.sales"));
        let repository = Repository::new(&[("a", &owner), ("b", &user(&entry))]);
        repository.edit("a/main.tf", gone, "");
        assert_eq!(repository.new_findings(), expected, "{gone}");
    }
}

#[test]
fn the_editor_has_no_warning_for_a_use_that_the_change_may_end() {
    let entry = |key: &str| {
        format!(
            "{key} = \
             \"${{data.terraform_remote_state.other.outputs.topic[{key:?}]}}:${{var.other}}\"\n"
        )
    };
    let owner = TOPICS.replace("var.topics", r#"["sales", "spare"]"#) + KEPT;
    let repository = Repository::new(&[
        ("a", &owner),
        ("b", &user(&(entry("sales") + &entry("spare")))),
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
    repository.write("b/main.tf", user(&entry("spare")));
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
    assert_eq!(problems(), NOTHING);
}
