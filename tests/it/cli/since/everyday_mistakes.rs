//! Tests that common mistakes are reported, and that similar but harmless edits aren't.

use indoc::{formatdoc, indoc};

use super::*;

#[test]
fn a_forgotten_moved_block_warns_if_another_stack_may_access_the_table() {
    const ARN: &str = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
    let table = indoc! {r#"
        resource "aws_dynamodb_table" "orders" {
          name = "orders"
        }
    "#};
    let document = json!({ "Statement": [{ "Effect": "Allow", "Action": "dynamodb:GetItem", "Resource": ARN }] });
    let policy = formatdoc! {r#"
        resource "aws_iam_policy" "p" {{
          name = "p"
          policy = jsonencode({document})
        }}
    "#};
    for has_state in [false, true] {
        let repository = Repository::new(&[("db", table), ("app", &policy)]);
        if has_state {
            repository.import_state(
                "db",
                &[(
                    "aws_dynamodb_table.orders",
                    json!({ "arn": ARN, "name": "orders" }),
                )],
            );
            let policy = json!({ "arn": "arn:aws:iam::111122223333:policy/p", "name": "p", "policy": document.to_string() });
            repository.import_state("app", &[("aws_iam_policy.p", policy)]);
        }
        repository.edit("db/main.tf", "\"orders\" {", "\"main\" {");
        assert_eq!(
            repository.new_findings(),
            ["warning breaks-reader db"],
            "{has_state}"
        );
        repository.write(
            "db/moved.tf",
            indoc! {"
                moved {
                  from = aws_dynamodb_table.orders
                  to = aws_dynamodb_table.main
                }
            "},
        );
        assert_eq!(repository.new_findings(), NOTHING);
    }
}

#[test]
fn copied_backend_file_warns_until_its_key_is_changed() {
    for settings in ["", "stack \"a\" { var_files = [\"*.tfvars\"] }\n"] {
        let topic = TOPIC.replace(r#"= "sales""#, "= var.env") + "variable \"env\" {}\n";
        let repository = Repository::new(&[("a", &topic)]);
        repository.edit("a/setup.tf", r#"key    = "a""#, "");
        repository.write("gantrycd.hcl", settings);
        repository.write("a/prod.tfbackend", "key = \"prod\"\n");
        repository.write("a/prod.tfvars", "env = \"prod\"\n");
        repository.commit();
        let is_shared = || {
            repository
                .new_findings()
                .concat()
                .contains("warning shared-state")
        };
        // Without a variable file of its own, the copy may be another way to reach the same
        // deployment.
        repository.write("a/test.tfbackend", "key = \"prod\"\n");
        assert!(!is_shared(), "{settings}");
        repository.write("a/test.tfvars", "env = \"test\"\n");
        assert!(is_shared(), "{settings}");
        for advice in repository.report_and_diagnostics() {
            assert!(
                advice.contains("from stack `a@test` yet, give it its own `key`")
                    && !advice.contains("delete"),
                "{advice}"
            );
        }
        repository.edit("a/test.tfbackend", "prod", "test");
        assert_eq!(repository.new_findings(), NOTHING);
    }
}

#[test]
fn deleting_a_possible_duplicate_names_the_other_stack_if_the_profiles_match() {
    for (profile, is_named) in [("shop", true), ("other", false)] {
        let repository = Repository::new(&[("a", TOPIC), ("billing", TOPIC)]);
        repository.use_profile("a", "shop");
        repository.use_profile("billing", profile);
        repository.commit();
        repository.write("a/main.tf", "\n");
        assert_eq!(repository.run("check --since=HEAD").code, Some(0));
        for advice in repository.report_and_diagnostics() {
            assert_eq!(advice.contains("billing"), is_named, "{advice}");
        }
    }
}

#[test]
fn same_name_written_with_format_is_noted_as_a_possible_duplicate() {
    let policy = |name| {
        formatdoc! {r#"
            variable "env" {{}}
            resource "aws_iam_policy" "p" {{
              name = {name}
            }}
        "#}
    };
    let repository = Repository::new(&[("a", &policy("\"${var.env}-read\"")), ("b", "")]);
    for (name, count) in [
        (r#"format("%s-read", var.env)"#, 1),
        (r#"format("%s-write", var.env)"#, 0),
    ] {
        repository.write("b/main.tf", policy(name));
        let problems = TestEditor::start(repository.root()).problems("b/main.tf");
        // Line 2 is the `resource` header.
        assert_eq!(problems, vec!["2 information unknown-scope"; count]);
    }
}
