//! Tests that advice, such as reverting an edit, is safe to follow. It must cover everything that
//! the edit affects, quote its commands correctly, and be withdrawn once the edit is applied or the
//! cached state is stale. A few tests check that following advice, by renaming a duplicate or
//! writing a baseline, leaves no finding behind.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, `TOPIC_LOOKUP` reads it, and `BUCKET` declares the bucket
//! `shop-logs` as `aws_s3_bucket.logs`. `apply_bucket` caches a state with that bucket for stack
//! `a` and an empty one for `b`, and `move_bucket` moves its block from `a` to `b`. `bucket(NAME)`
//! and `topic(NAME)` return the state attributes of the bucket `shop-NAME` and the topic `NAME`.
//!
//! `report_and_diagnostics` returns the text of `check --since=HEAD` and of the editor.
//! `assert_contains_but_not` takes a string, a fragment that it must contain, and one that it must
//! not. Findings are written as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::behind::bucket;
use super::early_apply::{topic, with_applied_reader};
use super::one_list::{apply_bucket, move_bucket};
use super::*;

const REVERT: &str = "if your edit hasn't been applied anywhere yet, revert it";

/// Returns the text of all the editor's diagnostics.
fn editor_diagnostics(repository: &Repository) -> String {
    let [_report, diagnostics] = repository.report_and_diagnostics();
    diagnostics
}

/// Makes a stack's cached state older than every commit in the repository. Such a state is *stale*
/// if it also disagrees with the committed code.
fn backdate_state(repository: &Repository, stack: &str) {
    let path = format!(".gantrycd/state/{stack}.json");
    let date = repository.read(&path).parse::<Value>().unwrap()["cached_at"].to_string();
    repository.edit(&path, &date, "1700000000");
}

fn module_call(name: &str) -> String {
    formatdoc! {r#"
        module "m" {{
          source = "../m"
          name = "{name}"
        }}
    "#}
}

/// Commits and applies these stacks, each of which creates the bucket `shop-STACK` through the
/// shared module `m`.
fn with_bucket_module(callers: &[&str]) -> Repository {
    let repository = Repository::new(&[]);
    let module = BUCKET.replace("shop-logs", "shop-${var.name}") + "variable \"name\" {}\n";
    repository.write("m/main.tf", module);
    for name in callers {
        repository.add_stack(name, &module_call(name));
        repository.import_state(name, &[("module.m.aws_s3_bucket.logs", bucket(name))]);
    }
    repository.commit();
    repository
}

#[test]
fn reverting_a_shared_module_edit_is_not_suggested_once_one_stack_has_applied_it() {
    let repository = with_bucket_module(&["dev", "prod"]);
    // Rename each stack's bucket from `shop-STACK` to `shop-new-STACK`.
    repository.edit("m/main.tf", "shop-", "shop-new-");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, REVERT, "has already applied");
    }
    // Plain `check` doesn't know what was edited, so it doesn't suggest a revert.
    assert_contains_but_not(&repository.run("check").out, "shares its block", REVERT);

    // Stack `dev` applies the edit, so a revert would destroy its new bucket.
    repository.import_state("dev", &[("module.m.aws_s3_bucket.logs", bucket("new-dev"))]);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "stack `dev` has already applied this edit", REVERT);
    }
}

#[test]
fn advice_to_rename_a_duplicate_targets_only_the_new_caller_of_a_module() {
    let repository = with_bucket_module(&["a"]);
    // The new stack `b` asks for the bucket that stack `a` already has.
    repository.add_stack("b", &module_call("a"));
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "hasn't been applied yet", "data source");
        assert!(!text.contains("in stack `a` hasn't"), "{text}");
        assert!(text.contains("Change only that instance"), "{text}");
    }
    // Once stack `b` is committed, it may be deployed, so choosing another name isn't safe.
    repository.commit();
    assert_contains_but_not(
        &editor_diagnostics(&repository),
        "isn't part of your change",
        "choose another",
    );
}

#[test]
fn applied_rename_suggests_updating_the_consumer_instead_of_reverting() {
    // Stack `a` has the topic, stack `b` reads it, and both have state.
    let repository = with_applied_reader(TOPIC);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "update stack `b` in this change", "revert");
    }
}

#[test]
fn renaming_a_duplicate_that_was_never_created_is_not_reported() {
    let repository = Repository::new(&[("a", BUCKET), ("b", BUCKET)]);
    apply_bucket(&repository);
    // Only the state of stack `a` has the bucket, so this destroys nothing.
    repository.edit("b/main.tf", "shop-logs", "shop-other");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn finish_move_is_refused_until_stale_state_is_fetched_again() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    apply_bucket(&repository);
    backdate_state(&repository, "a");
    move_bucket(&repository);
    // Age alone doesn't make a state stale.
    assert_eq!(repository.run("finish-move").code, Some(0));

    // The state becomes stale once a later commit adds a resource that it lacks.
    repository.git("checkout .");
    repository.write("a/colleague.tf", TOPIC);
    repository.commit();
    move_bucket(&repository);
    let stale = "the cached state of stack `a` is older than";
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, stale, "to keep the object");
    }
    assert!(
        !repository
            .action_titles("b/main.tf")
            .contains("Finish the move")
    );
    for command in ["finish-move --write", "finish-move --write --since=HEAD"] {
        let refused = repository.run(command);
        assert!(
            refused.code == Some(1) && refused.err.contains(stale),
            "{refused:?}"
        );
        assert_eq!(repository.read("b/main.tf"), BUCKET);
    }
    // Fetching the state again lifts the refusal.
    apply_bucket(&repository);
    assert_eq!(repository.run("finish-move").code, Some(0));
}

#[test]
fn state_that_predates_a_committed_moved_block_is_treated_as_stale() {
    // Returns the bucket's block with another resource name.
    let named = |name| BUCKET.replace("\"logs\"", name);
    let moved = indoc! {"
        moved {
          from = aws_s3_bucket.logs
          to = aws_s3_bucket.second
        }
    "};
    // A commit renamed `logs` to `second`, but the cached state still has `logs`.
    let repository = Repository::new(&[("a", &(named("\"second\"") + moved)), ("b", "")]);
    apply_bucket(&repository);
    backdate_state(&repository, "a");
    // The change renames the resource again, and drops the `moved` block.
    repository.write("a/main.tf", named("\"third\""));
    // The help says to fetch state first, instead of offering a `moved` block.
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "first, because the cached state", "keep the object");
    }
}

#[test]
fn deleting_a_bucket_missing_from_cached_state_fails_only_if_that_state_is_stale() {
    let repository = Repository::new(&[("a", BUCKET)]);
    repository.import_state("a", &[]);
    repository.write("a/main.tf", "\n");
    // A recent state without the bucket shows that the bucket was never created.
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);
    // An older one doesn't, since the bucket may have been created later.
    backdate_state(&repository, "a");
    assert_eq!(repository.findings("--since=HEAD"), ["warning data-loss a"]);
}

#[test]
fn second_change_of_a_backend_key_is_reported_as_a_new_finding() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    apply_bucket(&repository);
    // The backend key goes from `a` to `second` in a commit, and then to `third` in the change.
    repository.edit("a/setup.tf", "\"a\"", "\"second\"");
    repository.commit();
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("a/setup.tf", "second", "third");
    assert_eq!(repository.new_findings(), ["warning abandoned-state a"]);
    // The cached state is from the first key, so it's unclear which state should be copied.
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "s3:states/second", "copy the state");
    }
}

#[test]
fn switch_from_count_to_for_each_advises_a_moved_block_for_every_instance() {
    let counted = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          count = 2
          bucket = ["shop-a", "shop-b"][count.index]
        }
    "#};
    let repository = Repository::new(&[("a", counted)]);
    repository.edit(
        "a/main.tf",
        r#"["shop-a", "shop-b"][count.index]"#,
        "each.key",
    );
    repository.edit(
        "a/main.tf",
        "count = 2",
        r#"for_each = toset(["shop-a", "shop-b"])"#,
    );
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "do the same for every other resource", "`removed`");
    }
}

#[test]
fn advice_for_an_edit_to_a_shared_module_covers_every_calling_stack() {
    let repository = with_bucket_module(&["dev", "prod"]);
    // Rename the resource `logs` to `audit`. One `moved` block in the module covers every caller.
    repository.edit("m/main.tf", "\"logs\"", "\"audit\"");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(
            &text,
            "to `aws_s3_bucket.audit` in module `m`",
            "Repeat this",
        );
    }
    // After a deletion, the advice has to be repeated in the other stack.
    repository.write("m/main.tf", "variable \"name\" {}\n");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "for every instance in stack `prod`", "`moved`");
    }

    // With a single caller, there is nothing to repeat.
    let repository = with_bucket_module(&["dev"]);
    repository.edit("m/main.tf", "\"logs\"", "\"audit\"");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "`moved` block", "Repeat this");
    }
}

#[test]
fn committed_rename_with_stale_state_suggests_fetching_instead_of_reverting() {
    // The committed code says `shop-new`, while the old cached state still has `shop-logs`.
    let repository = Repository::new(&[("a", &BUCKET.replace("shop-logs", "shop-new")), ("b", "")]);
    apply_bucket(&repository);
    backdate_state(&repository, "a");
    assert_contains_but_not(
        &editor_diagnostics(&repository),
        r#"help: use the "Fetch state" quick fix first"#,
        "revert",
    );
    // No quick fix offers to restore the old name either.
    assert_contains_but_not(
        &repository.action_titles("a/main.tf"),
        "Fetch state",
        "shop-logs",
    );
}

#[test]
fn apply_order_advice_says_not_to_apply_a_stack_that_has_a_breaking_change() {
    let repository = Repository::new(&[("net", TOPIC), ("app", ""), ("other", TOPIC_LOOKUP)]);
    repository.import_state("net", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.import_state("other", &[("data.aws_sns_topic.sales", topic("sales"))]);
    // Stack `app` starts to read a new output `id` of stack `net`, so `net` has to go first.
    repository.write("net/outputs.tf", "output \"id\" { value = \"1\" }\n");
    repository.write("app/main.tf", remote_state("net"));
    let held_back = "don't apply stack `net` until its `breaks-reader` finding";
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "Apply stack `net` first", held_back);
    }
    let before = repository.run("affected --order --since=HEAD");
    assert_eq!(before.err, "");

    // Now applying `net` would also delete the topic that stack `other` reads.
    repository.write("net/main.tf", "\n");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, held_back, "Apply stack `net` first");
    }
    let after = repository.run("affected --order --since=HEAD");
    assert!(after.err.contains(held_back), "{after:?}");
    // The order itself doesn't change.
    assert_eq!((after.code, after.out), (before.code, before.out));

    // The editor gives the same advice without a base revision.
    repository.delete_directory(".git");
    assert_contains_but_not(
        &editor_diagnostics(&repository),
        held_back,
        "Apply stack `net` first",
    );
}

#[test]
fn baseline_does_not_hide_a_new_replacement_before_or_after_it_is_applied() {
    let subscription = formatdoc! {r#"
        resource "aws_sns_topic_subscription" "s" {{
          topic_arn = "{TOPIC_ARN}"
        }}
    "#};
    let repository = Repository::new(&[("a", TOPIC), ("b", &subscription)]);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.import_state(
        "b",
        &[(
            "aws_sns_topic_subscription.s",
            json!({ "topic_arn": TOPIC_ARN }),
        )],
    );
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), ["error destroys-parent a"]);
    repository.run("check --write-baseline=known.json");

    let findings = |baseline| repository.findings(&format!("--since=HEAD --baseline={baseline}"));
    assert_eq!(findings("known.json"), ["error destroys-parent a"]);

    // An early apply gives the finding another code, but the loss is still new.
    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    assert_eq!(findings("known.json"), ["warning breaks-reader a"]);
    repository.commit();
    assert_eq!(findings("known.json"), NOTHING);
}

#[test]
fn editor_refuses_to_rename_a_resource_to_the_name_of_one_being_deleted() {
    let other = BUCKET.replace("logs", "files");
    let repository = Repository::new(&[("a", &format!("{other}{BUCKET}"))]);
    // Delete the resource `logs`, and then try to rename the resource `files`.
    repository.write("a/main.tf", &other);
    let mut editor = TestEditor::start(repository.root());
    editor.open("a/main.tf");
    // Wait for the analysis to finish.
    editor.all_problems();
    let name_column = other.find("files").unwrap() as u32;
    for (name, expected) in [
        ("logs", "deletes a block with the new name"),
        // Any other name is accepted, so the response contains a text edit.
        ("unused", "newText"),
    ] {
        let mut params = editor.position_params("a/main.tf", 0, name_column);
        params["newName"] = json!(name);
        let result = editor.request_at_once("textDocument/rename", params);
        let text = result.unwrap_or_else(|error| error).to_string();
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn suggested_command_quotes_stack_names_with_shell_characters() {
    for (name, quoted) in [
        ("web (old)", "'web (old)'"),
        ("R&D", "'R&D'"),
        ("live/a", "live/a"),
    ] {
        let repository = Repository::new(&[(name, TOPIC)]);
        // Prefix the backend key with `new/`, which makes the report suggest `gantrycd-ls refresh`.
        repository.edit(
            &format!("{name}/setup.tf"),
            "key    = \"",
            "key    = \"new/",
        );
        let report = repository.run("check --since HEAD").out;
        assert!(
            report.contains(&format!("`gantrycd-ls refresh {quoted}`")),
            "{report}"
        );
    }
}
