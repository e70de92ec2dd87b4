//! Tests for the advice that follows a change of *state address*, the place where a backend keeps a
//! stack's state. We only suggest copying a state or leaving it behind when there is evidence that
//! doing so is safe. The last two tests apply the same caution to `finish-move`, which moves a
//! single resource between states.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, and `BUCKET` declares the bucket `shop-logs` as
//! `aws_s3_bucket.logs`. `bucket(NAME)` returns the state attributes of `shop-NAME`.
//!
//! `report_and_diagnostics` returns the text of `check --since=HEAD` and of the editor.
//! `assert_contains_but_not` takes a string, a fragment that it must contain, and one that it must
//! not.

use indoc::{formatdoc, indoc};

use super::behind::bucket;
use super::*;

const COPY: &str = "copy the state";

/// Commits a stack with the code `old`, then replaces it with a stack that has another directory,
/// another backend key and the code `new`.
fn replace_directory(old: &str, new: &str) -> Repository {
    let repository = Repository::new(&[("old", old)]);
    repository.delete_directory("old");
    repository.add_stack("new", new);
    repository
}

#[test]
fn deleted_and_added_stack_are_treated_as_a_move_only_if_their_cloud_object_names_match() {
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
        // If the cloud object is named after `globex` instead of `acme`, it's an unrelated stack
        // that happens to look alike.
        assert_eq!(
            replace_directory(code, &code.replace("acme", "globex")).new_findings(),
            NOTHING
        );
        // With the same names, the stack has moved and left its state behind.
        for text in replace_directory(code, code).report_and_diagnostics() {
            assert_contains_but_not(
                &text,
                "Only if it finds no state for this stack, copy the state",
                "may be unsafe",
            );
        }
    }
}

#[test]
fn copying_state_is_not_advised_if_a_renamed_stack_may_now_use_another_account() {
    let repository = replace_directory(TOPIC, TOPIC);
    // In another account it's a different topic, so nothing has moved.
    repository.edit("new/setup.tf", "111122223333", "444455556666");
    assert_eq!(repository.new_findings(), NOTHING);

    let repository = replace_directory(TOPIC, TOPIC);
    // With a profile instead of an account ID, we can't tell whether it's the same topic.
    repository.use_profile("new", "prod");
    assert_contains_but_not(
        &repository.report_and_diagnostics().concat(),
        "this stack uses different credentials",
        COPY,
    );
}

#[test]
fn copying_state_is_not_advised_if_the_new_stack_lacks_some_resources() {
    let repository = replace_directory(&format!("{TOPIC}{BUCKET}"), TOPIC);
    assert_contains_but_not(
        &repository.report_and_diagnostics().concat(),
        "this stack doesn't declare `aws_s3_bucket.logs`",
        COPY,
    );
}

#[test]
fn copying_state_is_not_advised_if_it_would_overwrite_another_moved_stack() {
    let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
    // Stack `b` moves to the backend key `c`, and stack `a` takes the key `b`, which still holds
    // the state of stack `b`.
    repository.edit("a/setup.tf", "\"a\"", "\"b\"");
    repository.edit("b/setup.tf", "\"b\"", "\"c\"");
    // This phrase introduces the advice to copy the state of `a`.
    assert!(
        !repository
            .report_and_diagnostics()
            .concat()
            .contains("finds no state for stack `a`")
    );
}

#[test]
fn merged_stacks_are_reported_as_unfinished_moves_and_not_as_abandoned_state() {
    for has_states in [false, true] {
        // Stacks `a`, `b` and `c` each have one bucket named after them, and are merged into `all`.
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
        // Each bucket still has to be moved into the state of stack `all`.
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
fn stack_that_shares_a_backend_key_is_advised_to_change_it_only_if_the_stack_is_new() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.add_stack("b", BUCKET);
    // The new stack `b` uses the backend key of stack `a`.
    repository.edit("b/setup.tf", "\"b\"", "\"a\"");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(
            &text,
            "if nothing has been applied or imported from stack `b` yet, give it its own `key`",
            "from stack `a`",
        );
    }
    // Once that is committed, either stack may have written the state.
    repository.commit();
    assert_contains_but_not(
        &repository.report_and_diagnostics().concat(),
        "apply neither stack",
        "reconfigure",
    );
}

#[test]
fn stacks_with_the_same_backend_key_but_different_workspace_key_prefixes_do_not_share_state() {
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
        // Give both stacks the same key, and turn the old key into the `workspace_key_prefix`. They
        // would only share a state in the default Terraform workspace.
        repository.edit(
            &format!("{name}/setup.tf"),
            "key    =",
            "key = \"terraform.tfstate\"\n    workspace_key_prefix =",
        );
    }
    repository.write("shop/topic.tf", TOPIC);
    repository.commit();
    // Without state, `--since` assumes that the base revision is deployed. That assumption isn't
    // evidence that anyone uses the default workspace.
    repository.write("shop/topic.tf", "\n");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn swapping_the_backend_keys_of_two_stacks_advises_restoring_the_old_keys() {
    let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
    repository.edit("a/setup.tf", r#"= "a""#, r#"= "b""#);
    repository.edit("b/setup.tf", r#"= "b""#, r#"= "a""#);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "restore the old state address", "the move");
    }
}

#[test]
fn backend_key_that_points_at_an_unrelated_state_advises_restoring_the_old_key() {
    let repository = Repository::new(&[("a", TOPIC)]);
    // Change the backend key from `a` to `other`.
    repository.edit("a/setup.tf", r#"= "a""#, r#"= "other""#);
    // The state under the new key contains a bucket that the stack never declared.
    repository.import_state("a", &[("aws_s3_bucket.logs", bucket("logs"))]);
    assert_contains_but_not(
        &repository.run("check --since=HEAD --details").out,
        "restore the old state address",
        "`removed`",
    );
}

#[test]
fn finish_move_does_not_mistake_an_outdated_state_for_the_source_of_a_move() {
    let forgotten = indoc! {"
        removed {
          from = aws_s3_bucket.logs
          lifecycle { destroy = false }
        }
    "};
    // A commit moved the bucket from `a` to `b`, but the cached states predate that move.
    let repository = Repository::new(&[("a", forgotten), ("b", BUCKET), ("c", "")]);
    repository.import_state("a", &[("aws_s3_bucket.logs", bucket("logs"))]);
    repository.import_state("b", &[]);
    repository.import_state("c", &[]);
    // The change moves it on to `c`. `finish-move` must refuse, rather than take it from `a`.
    repository.write("b/main.tf", "\n");
    repository.write("c/main.tf", BUCKET);
    assert_contains_but_not(
        &repository.run("finish-move --since=HEAD").err,
        "the block comes from stack `b`",
        "--write",
    );
}

#[test]
fn finish_move_refuses_a_move_to_another_aws_profile_whose_account_is_unknown() {
    // The topic moves from profile `dev` to `profile`. Each case ends with the expected exit code.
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
