//! Tests that changes which are already deployed, such as a colleague's, aren't attributed to the
//! user's edit.

use indoc::{formatdoc, indoc};

use super::early_apply::topic;
use super::one_list::{apply_bucket, move_bucket};
use super::*;

#[test]
fn the_unedited_block_of_another_environment_is_no_target_of_a_move() {
    let repository = Repository::new(&[("dev", TOPIC), ("prod", TOPIC)]);
    repository.use_profile("dev", "dev");
    repository.use_profile("prod", "prod");
    repository.commit();
    repository.import_state("dev", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.write("dev/main.tf", "\n");
    assert_eq!(repository.new_findings(), NOTHING);
    assert_eq!(repository.run("finish-move").out, "");

    repository.add_stack("new", TOPIC);
    repository.use_profile("new", "dev");
    assert_says(
        &repository.actions("dev/main.tf"),
        "to stack `new` (only if both stacks use the same account)",
        "prod",
    );
}

#[test]
fn a_move_in_the_base_keeps_its_error_but_has_no_fix() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    apply_bucket(&repository);
    move_bucket(&repository);
    assert!(repository.actions("b/main.tf").contains("Finish the move"));
    repository.commit();
    let [_, shown] = repository.advice();
    assert_says(&shown, "don't apply from here yet", "Finish the move");
    assert!(!repository.actions("b/main.tf").contains("Finish the move"));
    assert_eq!(repository.findings("")[0], "error unfinished-move a");
    assert_says(
        &repository.run("check --format=json").out,
        "unless you made this edit",
        "destroy = false",
    );

    // The command is the user's word, and a folder without git has no other branch.
    assert!(
        repository
            .run("finish-move")
            .out
            .contains("destroy = false")
    );
    repository.delete_directory(".git");
    assert_says(
        &repository.run("check --format=json").out,
        "destroy = false",
        "unless you made this edit",
    );
}

#[test]
fn only_the_own_deletion_is_forgotten_beside_the_object_of_a_colleague() {
    let repository = Repository::new(&[("a", BUCKET)]);
    repository.import_state(
        "a",
        &[
            ("aws_s3_bucket.logs", behind::bucket("logs")),
            ("aws_s3_bucket.fines", behind::bucket("fines")),
        ],
    );
    repository.write("a/main.tf", "\n");
    assert_says(
        &(repository.actions("a/main.tf") + &repository.actions("a/setup.tf")),
        "remove `aws_s3_bucket.logs`",
        "fines",
    );
}

#[test]
fn the_base_shows_which_block_of_a_duplicate_is_new() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    repository.write("b/main.tf", BUCKET);
    for text in repository.advice() {
        assert_says(
            &text,
            "in stack `b` hasn't been applied yet",
            "is also created by",
        );
    }
    assert!(
        repository
            .actions("b/main.tf")
            .contains("keep it in stack `a`")
    );
    assert_says(
        &repository.actions("a/main.tf"),
        "Ignore",
        "manage it in stack `b`",
    );
    repository.commit();
    assert_says(
        &repository.actions("b/main.tf"),
        "Ignore",
        "manage it in stack `a`",
    );
}

#[test]
fn the_end_of_a_duplicate_is_no_move() {
    let import = indoc! {r#"
        import {
          to = aws_s3_bucket.logs
          id = "shop-logs"
        }
    "#};
    let repository = Repository::new(&[("a", BUCKET), ("b", &format!("{BUCKET}{import}"))]);
    repository.write(
        "b/main.tf",
        indoc! {"
            removed {
              from = aws_s3_bucket.logs
              lifecycle {
                destroy = false
              }
            }
        "},
    );
    assert_eq!(
        repository.findings("--since=HEAD --only=unfinished-move"),
        NOTHING
    );
}

#[test]
fn the_repair_of_a_failed_duplicate_in_one_stack_passes() {
    for (resource_type, has_account, code) in [
        ("aws_iam_role", true, 0),
        ("aws_iam_role", false, 0),
        ("aws_sns_topic", true, 1),
    ] {
        let block = |label: &str, name: &str| {
            formatdoc! {r#"
                resource "{resource_type}" "{label}" {{
                  name = "{name}"
                }}
            "#}
        };
        let repository = Repository::new(&[("a", &block("api", "api"))]);
        if !has_account {
            repository.use_profile("a", "dev");
        }
        repository.write("a/worker.tf", block("worker", "api"));
        repository.commit();
        repository.write("a/worker.tf", block("worker", "worker"));
        let report = repository.run("check --since=HEAD");
        assert_eq!(report.code, Some(code), "{report:?}");
    }
}

#[test]
fn the_branch_of_an_environment_is_its_own_base() {
    let origin = Repository::new(&[("a", "")]);
    origin.git("checkout -b prod");
    origin.edit("a/setup.tf", "\"a\"", "\"prod/a\"");
    origin.write("a/main.tf", TOPIC);
    origin.add_stack("b", READER);
    origin.commit();
    origin.git("checkout main");
    let clone = Repository(Example::empty());
    clone.git(&format!(
        "clone --branch prod {} .",
        origin.root().display()
    ));
    assert_eq!(TestEditor::start(clone.root()).all_problems(), NOTHING);

    clone.git("checkout -b work");
    clone.write("a/main.tf", "\n");
    clone.commit();
    clone.git("push -u origin work");
    assert_says(
        &TestEditor::start(clone.root()).all_problems().concat(),
        "`origin/prod` is deployed",
        "abandoned-state",
    );
}

#[test]
fn an_old_submodule_is_updated_and_gets_no_fix() {
    let modules = Repository::new(&[]);
    modules.write("main.tf", "locals {}\n");
    modules.commit();
    modules.write("main.tf", TOPIC);
    modules.commit();
    let repository = Repository::new(&[
        (
            "a",
            indoc! {r#"
                module "m" {
                  source = "../modules"
                }
            "#},
        ),
        ("b", READER),
    ]);
    repository.git(&format!(
        "-c protocol.file.allow=always submodule add {} modules",
        modules.root().display()
    ));
    repository.commit();
    repository.git("-C modules checkout HEAD^");
    for text in repository.advice() {
        assert_says(&text, "run `git submodule update`", "to stop using");
    }
    assert_says(
        &repository.run("check --since=HEAD --format=json").out,
        "breaks-reader",
        "destroy = false",
    );
    repository.commit();
    assert_says(
        &repository.run("check --since=HEAD^").out,
        "to stop using",
        "submodule",
    );
}
