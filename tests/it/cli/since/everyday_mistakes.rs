//! Tests that `check --since` and the editor report common mistakes, such as a forgotten `moved`
//! block or a copied backend file, but not similar edits that are harmless.
//!
//! `TOPIC` declares the SNS topic `sales`. Besides its `main.tf`, each stack has a `setup.tf` that
//! sets its AWS account and an S3 backend whose key is the stack's name. `use_profile` replaces the
//! account with an AWS profile, which leaves the account unknown. Findings are listed as `SEVERITY
//! CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

#[test]
fn table_renamed_without_a_moved_block_warns_about_the_policy_that_names_it() {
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
    // Each pair of backend and variable files is a stack, such as `a@prod`, whether it is detected
    // or the variable files are listed in `gantrycd.hcl`.
    for settings in ["", "stack \"a\" { var_files = [\"*.tfvars\"] }\n"] {
        let topic = TOPIC.replace(r#"= "sales""#, "= var.env") + "variable \"env\" {}\n";
        let repository = Repository::new(&[("a", &topic)]);
        repository.edit("a/setup.tf", r#"key    = "a""#, "");
        repository.write("gantrycd.hcl", settings);
        repository.write("a/prod.tfbackend", "key = \"prod\"\n");
        repository.write("a/prod.tfvars", "env = \"prod\"\n");
        repository.commit();
        let warns_of_shared_state = || {
            repository
                .new_findings()
                .concat()
                .contains("warning shared-state")
        };
        // Without a variable file of its own, the copy may be another way to reach the same
        // deployment.
        repository.write("a/test.tfbackend", "key = \"prod\"\n");
        assert!(!warns_of_shared_state(), "{settings}");
        repository.write("a/test.tfvars", "env = \"test\"\n");
        assert!(warns_of_shared_state(), "{settings}");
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
fn deleting_a_topic_mentions_another_stack_that_declares_it_only_if_their_aws_profiles_match() {
    // The same profile suggests the same account, where `a` would destroy the topic of `billing`.
    // That isn't certain, so the check passes either way.
    for (profile, mentions_billing) in [("shop", true), ("other", false)] {
        let repository = Repository::new(&[("a", TOPIC), ("billing", TOPIC)]);
        repository.use_profile("a", "shop");
        repository.use_profile("billing", profile);
        repository.commit();
        repository.write("a/main.tf", "\n");
        assert_eq!(repository.run("check --since=HEAD").code, Some(0));
        for advice in repository.report_and_diagnostics() {
            assert_eq!(advice.contains("billing"), mentions_billing, "{advice}");
        }
    }
}

#[test]
fn names_built_with_format_and_with_interpolation_are_recognized_as_possible_duplicates() {
    let policy = |name| {
        formatdoc! {r#"
            variable "env" {{}}
            resource "aws_iam_policy" "p" {{
              name = {name}
            }}
        "#}
    };
    let repository = Repository::new(&[("a", &policy("\"${var.env}-read\"")), ("b", "")]);
    // `var.env` is unknown, so a name with the same pattern is only an `unknown-scope` note, and
    // one with another suffix isn't reported.
    for (name, count) in [
        (r#"format("%s-read", var.env)"#, 1),
        (r#"format("%s-write", var.env)"#, 0),
    ] {
        repository.write("b/main.tf", policy(name));
        let problems = TestEditor::start(repository.root()).problems("b/main.tf");
        // Diagnostics are listed as `LINE SEVERITY CODE`, and line 2 is the `resource` header.
        assert_eq!(problems, vec!["2 information unknown-scope"; count]);
    }
}
