//! Tests that advice, such as reverting an edit, is only offered while the conditions that make it
//! safe still hold.

use indoc::{formatdoc, indoc};

use super::behind::bucket;
use super::early_apply::{topic, with_applied_reader};
use super::one_list::{apply_bucket, move_bucket};
use super::*;

const REVERT: &str = "if your edit hasn't been applied anywhere yet, revert it";

/// Makes a stack's cached state older than every commit in the repository.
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
fn revert_is_not_suggested_once_one_stack_has_applied_the_edit() {
    let repository = with_bucket_module(&["dev", "prod"]);
    repository.edit("m/main.tf", "shop-", "shop-new-");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, REVERT, "has already applied");
    }
    assert_contains_but_not(&repository.run("check").out, "shares its block", REVERT);

    repository.import_state("dev", &[("module.m.aws_s3_bucket.logs", bucket("new-dev"))]);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "stack `dev` has already applied this edit", REVERT);
    }
}

#[test]
fn rename_is_suggested_only_for_the_new_caller_of_a_shared_module() {
    let repository = with_bucket_module(&["a"]);
    repository.add_stack("b", &module_call("a"));
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "hasn't been applied yet", "data source");
        assert!(!text.contains("in stack `a` hasn't"), "{text}");
        assert!(text.contains("Change only that instance"), "{text}");
    }
    repository.commit();
    assert_contains_but_not(
        &repository.report_and_diagnostics()[1],
        "isn't part of your change",
        "choose another",
    );
}

#[test]
fn applied_rename_suggests_updating_the_consumer_instead_of_reverting() {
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
    repository.edit("b/main.tf", "shop-logs", "shop-other");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn stale_state_suggests_fetching_and_blocks_finish_move() {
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
    apply_bucket(&repository);
    assert_eq!(repository.run("finish-move").code, Some(0));
}

#[test]
fn state_that_predates_a_committed_moved_block_is_treated_as_stale() {
    let named = |name| BUCKET.replace("\"logs\"", name);
    let moved = indoc! {"
        moved {
          from = aws_s3_bucket.logs
          to = aws_s3_bucket.second
        }
    "};
    let repository = Repository::new(&[("a", &(named("\"second\"") + moved)), ("b", "")]);
    apply_bucket(&repository);
    backdate_state(&repository, "a");
    repository.write("a/main.tf", named("\"third\""));
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "first, because the cached state", "keep the object");
    }
}

#[test]
fn an_edit_that_stale_state_hides_is_reported_as_not_checked() {
    let repository = Repository::new(&[("a", BUCKET)]);
    repository.import_state("a", &[]);
    repository.write("a/main.tf", "\n");
    let warns = || format!("{:?}", repository.run("check --since HEAD")).contains("may be unsafe");
    assert!(!warns());
    backdate_state(&repository, "a");
    assert!(warns());
}

#[test]
fn changing_the_backend_key_again_is_reported_as_a_new_finding() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    apply_bucket(&repository);
    repository.edit("a/setup.tf", "\"a\"", "\"second\"");
    repository.commit();
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("a/setup.tf", "second", "third");
    assert_eq!(repository.new_findings(), ["warning abandoned-state a"]);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "s3:states/second", "copy the state");
    }
}

#[test]
fn the_help_of_a_problem_covers_each_missing_move() {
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
fn the_help_for_a_shared_module_covers_each_caller() {
    let repository = with_bucket_module(&["dev", "prod"]);
    repository.edit("m/main.tf", "\"logs\"", "\"audit\"");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(
            &text,
            "to `aws_s3_bucket.audit` in module `m`",
            "Repeat this",
        );
    }
    repository.write("m/main.tf", "variable \"name\" {}\n");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "for every instance in stack `prod`", "`moved`");
    }

    let repository = with_bucket_module(&["dev"]);
    repository.edit("m/main.tf", "\"logs\"", "\"audit\"");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "`moved` block", "Repeat this");
    }
}

#[test]
fn committed_rename_with_stale_state_suggests_fetching_instead_of_reverting() {
    let repository = Repository::new(&[("a", &BUCKET.replace("shop-logs", "shop-new")), ("b", "")]);
    apply_bucket(&repository);
    backdate_state(&repository, "a");
    assert_contains_but_not(
        &repository.report_and_diagnostics()[1],
        r#"help: use the "Fetch state" quick fix first"#,
        "revert",
    );
    assert_contains_but_not(
        &repository.action_titles("a/main.tf"),
        "Fetch state",
        "shop-logs",
    );
}

#[test]
fn apply_order_advice_holds_back_a_stack_with_a_breaking_change() {
    let repository = Repository::new(&[("net", TOPIC), ("app", ""), ("other", TOPIC_LOOKUP)]);
    repository.import_state("net", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.import_state("other", &[("data.aws_sns_topic.sales", topic("sales"))]);
    repository.write("net/outputs.tf", "output \"id\" { value = \"1\" }\n");
    repository.write("app/main.tf", remote_state("net"));
    let held_back = "don't apply stack `net` until its `breaks-reader` finding";
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "Apply stack `net` first", held_back);
    }
    let before = repository.run("affected --order --since=HEAD");
    assert_eq!(before.err, "");

    repository.write("net/main.tf", "\n");
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, held_back, "Apply stack `net` first");
    }
    let after = repository.run("affected --order --since=HEAD");
    assert!(after.err.contains(held_back), "{after:?}");
    assert_eq!((after.code, after.out), (before.code, before.out));

    repository.delete_directory(".git");
    assert_contains_but_not(
        &repository.report_and_diagnostics()[1],
        held_back,
        "Apply stack `net` first",
    );
}

#[test]
fn baseline_entry_for_a_destroyed_parent_still_applies_after_the_apply() {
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
    repository.run("check --write-baseline=empty.json");
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.new_findings(), ["error destroys-parent a"]);
    repository.run("check --write-baseline=known.json");

    repository.import_state("a", &[("aws_sns_topic.sales", topic("orders"))]);
    assert_eq!(
        repository.findings("--since=HEAD --baseline=empty.json"),
        ["warning breaks-reader a"]
    );
    assert_eq!(
        repository.findings("--since=HEAD --baseline=known.json"),
        NOTHING
    );
}

#[test]
fn rename_refuses_the_name_of_a_block_that_the_change_deletes() {
    let other = BUCKET.replace("logs", "files");
    let repository = Repository::new(&[("a", &format!("{other}{BUCKET}"))]);
    repository.write("a/main.tf", &other);
    let mut editor = TestEditor::start(repository.root());
    editor.open("a/main.tf");
    editor.all_problems();
    let name_column = other.find("files").unwrap() as u32;
    for (name, answer) in [
        ("logs", "deletes a block with the new name"),
        ("unused", "newText"),
    ] {
        let mut params = editor.position_params("a/main.tf", 0, name_column);
        params["newName"] = json!(name);
        let result = editor.request_at_once("textDocument/rename", params);
        let text = result.unwrap_or_else(|error| error).to_string();
        assert!(text.contains(answer), "{text}");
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
