//! Tests that findings and advice tell the user's own edit from code that was already there, such
//! as a colleague's work, an existing duplicate, another environment's branch or an outdated
//! submodule. In particular, no quick fix may add `removed` or `import` blocks for code that the
//! user didn't edit.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. Besides its `main.tf`, each stack has a `setup.tf` that sets its AWS account
//! and an S3 backend whose key is the stack's name. `use_profile` replaces the account with an AWS
//! profile, which leaves the account unknown. `action_titles` returns the titles of a file's quick
//! fixes. Findings are listed as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::early_apply::topic;
use super::one_list::{apply_bucket, move_bucket};
use super::*;

#[test]
fn unchanged_block_in_another_environment_is_not_the_destination_of_a_move() {
    let repository = Repository::new(&[("dev", TOPIC), ("prod", TOPIC)]);
    repository.use_profile("dev", "dev");
    repository.use_profile("prod", "prod");
    repository.commit();
    repository.import_state("dev", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.write("dev/main.tf", "\n");
    assert_eq!(repository.new_findings(), NOTHING);
    assert_eq!(repository.run("finish-move").out, "");

    // A block that the same change adds can be the destination.
    repository.add_stack("new", TOPIC);
    repository.use_profile("new", "dev");
    assert_contains_but_not(
        &repository.action_titles("dev/main.tf"),
        "to stack `new` (only if both stacks use the same account)",
        "prod",
    );
}

#[test]
fn unfinished_move_that_is_already_committed_is_an_error_without_a_quick_fix() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    // The bucket is in the state of `a`, and its block is cut from there and pasted into `b`.
    apply_bucket(&repository);
    move_bucket(&repository);
    assert!(
        repository
            .action_titles("b/main.tf")
            .contains("Finish the move")
    );
    repository.commit();
    let [_, shown] = repository.report_and_diagnostics();
    assert_contains_but_not(&shown, "don't apply from here yet", "Finish the move");
    assert!(
        !repository
            .action_titles("b/main.tf")
            .contains("Finish the move")
    );
    assert_eq!(repository.findings("")[0], "error unfinished-move a");
    // The JSON report doesn't include the fix either, which would write `destroy = false`.
    assert_contains_but_not(
        &repository.run("check --format=json").out,
        "unless you made this edit",
        "destroy = false",
    );

    // Running `finish-move` is an explicit request, so it still works. Without Git, the edit can't
    // have come from another branch, so the fix is offered again.
    assert!(
        repository
            .run("finish-move")
            .out
            .contains("destroy = false")
    );
    repository.delete_directory(".git");
    assert_contains_but_not(
        &repository.run("check --format=json").out,
        "destroy = false",
        "unless you made this edit",
    );
}

#[test]
fn quick_fix_that_adds_removed_blocks_skips_a_bucket_that_the_user_did_not_delete() {
    let repository = Repository::new(&[("a", BUCKET)]);
    // A colleague applied `fines` from another branch, so it was never in this code. The "Keep the
    // object" fix must not remove it from the state.
    repository.import_state(
        "a",
        &[
            ("aws_s3_bucket.logs", behind::bucket("logs")),
            ("aws_s3_bucket.fines", behind::bucket("fines")),
        ],
    );
    repository.write("a/main.tf", "\n");
    assert_contains_but_not(
        &(repository.action_titles("a/main.tf") + &repository.action_titles("a/setup.tf")),
        "remove `aws_s3_bucket.logs`",
        "fines",
    );
}

#[test]
fn duplicate_advice_targets_the_block_that_the_change_adds() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    repository.write("b/main.tf", BUCKET);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(
            &text,
            "in stack `b` hasn't been applied yet",
            "is also created by",
        );
    }
    // Only the new block can be replaced with a data source. The old one just offers an ignore
    // comment.
    assert!(
        repository
            .action_titles("b/main.tf")
            .contains("keep it in stack `a`")
    );
    assert_contains_but_not(
        &repository.action_titles("a/main.tf"),
        "Ignore",
        "keep it in stack `b`",
    );
    // Once both blocks are in the base, neither is the new one.
    repository.commit();
    assert_contains_but_not(
        &repository.action_titles("b/main.tf"),
        "Ignore",
        "keep it in stack `a`",
    );
}

#[test]
fn resolving_a_duplicate_with_a_removed_block_is_not_an_unfinished_move() {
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
fn renaming_one_of_two_identical_resources_passes_only_if_aws_would_have_refused_the_second() {
    // Two blocks in one stack both use the name `api`, and the edit renames the second to `worker`.
    // Creating a role with a taken name fails, so the rename is harmless whether or not the account
    // is known. Creating a topic adopts the existing one, which the rename would then destroy.
    for (resource_type, has_account, exit_code) in [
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
        assert_eq!(report.code, Some(exit_code), "{report:?}");
    }
}

#[test]
fn editor_compares_with_origin_prod_on_the_prod_branch_and_on_branches_created_from_it() {
    let origin = Repository::new(&[("a", "")]);
    // The long-lived branch `prod` has its own backend key. Comparing it with `main` would report
    // that key as `abandoned-state`.
    origin.git("checkout -b prod");
    origin.edit("a/setup.tf", "\"a\"", "\"prod/a\"");
    origin.write("a/main.tf", TOPIC);
    origin.add_stack("b", TOPIC_LOOKUP);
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
    assert_contains_but_not(
        &TestEditor::start(clone.root()).all_problems().concat(),
        "`origin/prod` is deployed",
        "abandoned-state",
    );
}

#[test]
fn outdated_submodule_suggests_git_submodule_update_and_offers_no_fix() {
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
        ("b", TOPIC_LOOKUP),
    ]);
    repository.git(&format!(
        "-c protocol.file.allow=always submodule add {} modules",
        modules.root().display()
    ));
    repository.commit();
    // The submodule falls back to the commit without the topic, as after a pull without an update.
    // That looks like a deletion, but updating the consumer or adding a `removed` block would be
    // wrong.
    repository.git("-C modules checkout HEAD^");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "run `git submodule update`", "to stop using");
    }
    assert_contains_but_not(
        &repository.run("check --since=HEAD --format=json").out,
        "breaks-reader",
        "destroy = false",
    );
    // Committing the older submodule makes the deletion deliberate, so the usual advice applies.
    repository.commit();
    assert_contains_but_not(
        &repository.run("check --since=HEAD^").out,
        "to stop using",
        "submodule",
    );
}
