//! Tests that we only advise copying a state or leaving it behind when there is evidence that doing
//! so is safe.

use indoc::{formatdoc, indoc};

use super::behind::bucket;
use super::*;

const COPY: &str = "copy the state";

fn replace_directory(old: &str, new: &str) -> Repository {
    let repository = Repository::new(&[("old", old)]);
    repository.delete_directory("old");
    repository.add_stack("new", new);
    repository
}

#[test]
fn a_directory_with_other_inputs_is_another_deployment() {
    for code in [
        indoc! {r#"
            module "db" {
              source     = "shop/rds/aws"
              identifier = "acme"
            }
        "#},
        indoc! {r#"
            variable "env" {}
            resource "aws_s3_bucket" "b" {
              bucket = "acme-${var.env}"
            }
        "#},
    ] {
        assert_eq!(
            replace_directory(code, &code.replace("acme", "globex")).new_findings(),
            NOTHING
        );
        for text in replace_directory(code, code).advice() {
            assert_says(
                &text,
                "Only if it finds no state for this stack, copy the state",
                "may be unsafe",
            );
        }
    }
}

#[test]
fn no_state_is_copied_to_another_account_or_login() {
    let repository = replace_directory(TOPIC, TOPIC);
    repository.edit("new/setup.tf", "111122223333", "444455556666");
    assert_eq!(repository.new_findings(), NOTHING);

    let repository = replace_directory(TOPIC, TOPIC);
    repository.use_profile("new", "prod");
    assert_says(
        &repository.advice().concat(),
        "this stack uses different credentials",
        COPY,
    );
}

#[test]
fn no_state_is_copied_to_a_stack_that_would_destroy_a_part() {
    let repository = replace_directory(&format!("{TOPIC}{BUCKET}"), TOPIC);
    assert_says(
        &repository.advice().concat(),
        "this stack doesn't declare `aws_s3_bucket.logs`",
        COPY,
    );
}

#[test]
fn no_state_is_copied_over_that_of_a_stack_which_moves_too() {
    let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
    repository.edit("a/setup.tf", "\"a\"", "\"b\"");
    repository.edit("b/setup.tf", "\"b\"", "\"c\"");
    assert!(
        !repository
            .advice()
            .concat()
            .contains("\"no state yet\" for stack `a`")
    );
}

#[test]
fn merged_stacks_get_imports_and_no_copies() {
    for has_states in [false, true] {
        let blocks = ["a", "b", "c"].map(|name| BUCKET.replace("logs", name));
        let repository =
            Repository::new(&[("a", &blocks[0]), ("b", &blocks[1]), ("c", &blocks[2])]);
        for name in ["a", "b", "c"] {
            if has_states {
                repository.import_state(name, &[(&format!("aws_s3_bucket.{name}"), bucket(name))]);
            }
            repository.delete_directory(name);
        }
        repository.add_stack("all", &blocks.concat());
        let findings = repository.new_findings();
        assert!(
            findings.len() == 3
                && findings
                    .iter()
                    .all(|it| it.ends_with("unfinished-move all")),
            "{findings:?}"
        );
    }
}

#[test]
fn only_a_new_stack_is_given_another_key() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.add_stack("b", BUCKET);
    repository.edit("b/setup.tf", "\"b\"", "\"a\"");
    for text in repository.advice() {
        assert_says(
            &text,
            "if nothing has been applied or imported from stack `b` yet, give it its own `key`",
            "from stack `a`",
        );
    }
    repository.commit();
    assert_says(
        &repository.advice().concat(),
        "apply neither stack",
        "reconfigure",
    );
}

#[test]
fn an_assumed_state_proves_no_apply_in_the_default_workspace() {
    let repository = Repository::new(&[]);
    for name in ["shop", "blog"] {
        repository.add_stack(
            name,
            &formatdoc! {r#"
                resource "aws_sqs_queue" "{name}" {{
                  name = "{name}-${{terraform.workspace}}"
                }}
            "#},
        );
        repository.edit(
            &format!("{name}/setup.tf"),
            "key    =",
            "key = \"terraform.tfstate\"\n    workspace_key_prefix =",
        );
    }
    repository.write("shop/topic.tf", TOPIC);
    repository.commit();
    repository.write("shop/topic.tf", "\n");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn swapped_keys_are_restored() {
    let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
    repository.edit("a/setup.tf", r#"= "a""#, r#"= "b""#);
    repository.edit("b/setup.tf", r#"= "b""#, r#"= "a""#);
    for text in repository.advice() {
        assert_says(&text, "restore the old state address", "the move");
    }
}

#[test]
fn a_stack_forgets_no_object_of_another_state() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.edit("a/setup.tf", r#"= "a""#, r#"= "other""#);
    repository.import_state("a", &[("aws_s3_bucket.logs", behind::bucket("logs"))]);
    assert_says(
        &repository.run("check --since=HEAD --details").out,
        "restore the old state address",
        "`removed`",
    );
}

#[test]
fn an_old_state_is_not_the_origin_of_a_pasted_block() {
    let forgotten = indoc! {"
        removed {
          from = aws_s3_bucket.logs
          lifecycle { destroy = false }
        }
    "};
    let repository = Repository::new(&[("a", forgotten), ("b", BUCKET), ("c", "")]);
    repository.import_state("a", &[("aws_s3_bucket.logs", behind::bucket("logs"))]);
    repository.import_state("b", &[]);
    repository.import_state("c", &[]);
    repository.write("b/main.tf", "\n");
    repository.write("c/main.tf", BUCKET);
    assert_says(
        &repository.run("finish-move --since=HEAD").err,
        "the block comes from stack `b`",
        "--write",
    );
}

#[test]
fn a_move_to_another_login_needs_its_account() {
    for (profile, code) in [("dev", 0), ("prod", 1)] {
        let repository = Repository::new(&[("a", TOPIC), ("b", "")]);
        repository.use_profile("a", "dev");
        repository.use_profile("b", profile);
        repository.commit();
        repository.import_state(
            "a",
            &[(
                "aws_sns_topic.sales",
                json!({ "arn": TOPIC_ARN, "id": TOPIC_ARN, "name": "sales" }),
            )],
        );
        repository.write("a/main.tf", "\n");
        repository.write("b/main.tf", TOPIC);
        let result = repository.run("finish-move --since=HEAD");
        assert_eq!(result.code, Some(code), "{result:?}");
    }
}
