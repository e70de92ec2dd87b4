//! Tests for a branch that is behind `origin/main`, because a colleague has merged and applied work
//! in the meantime. gantrycd-ls merges `origin/main` into the user's files in memory, so that their
//! edits are checked against the colleague's work too.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. Each stack's backend is in its `setup.tf`. A stack has no state until
//! `import_state` caches one. Findings are listed as `SEVERITY CODE STACK`. Exit code 1 means that
//! findings failed the check, and 2 that it couldn't run.

use gantrycd_support::test_editor::{TestEditor, range};
use indoc::{formatdoc, indoc};

use super::*;

const REPORTS_BUCKET: &str = indoc! {r#"
    resource "aws_s3_bucket" "reports" {
      bucket = "shop-reports"
    }
"#};
const SINCE: &str = "--since=origin/main";

/// Returns a clone whose branch starts at a commit with `stacks`. `origin/main` is one commit
/// ahead, with the changes that `colleague_edits` makes.
pub(super) fn branch_behind_main(
    stacks: &[(&str, &str)],
    colleague_edits: impl FnOnce(&Repository),
) -> Repository {
    let origin = Repository::new(stacks);
    colleague_edits(&origin);
    origin.commit();
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b change HEAD^");
    repository
}

/// Returns the state attributes of the bucket `shop-{name}`.
pub(super) fn bucket(name: &str) -> Value {
    json!({ "arn": format!("arn:aws:s3:::shop-{name}"), "bucket": format!("shop-{name}") })
}

/// Caches states in which stack `a` manages the topic and stack `b` reads it.
fn apply_topic_and_reader(repository: &Repository) {
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
}

/// Lists the editor's diagnostics as `FILE:LINE SEVERITY CODE`.
fn list_diagnostics(editor: &mut TestEditor) -> Vec<String> {
    let all = editor.all_problems();
    Vec::from_iter(
        all.iter()
            .map(|it| it.split_once(": ").unwrap().0.to_owned()),
    )
}

/// Runs `check --since=origin/main`. Unlike [`Repository::run`], it doesn't compare the report with
/// the editor.
fn check(repository: &Repository, option: &str) -> Run {
    run(repository.root(), &["check", SINCE, option])
}

#[test]
fn consumer_that_only_exists_on_main_is_reported_as_broken() {
    let repository = branch_behind_main(&[("a", TOPIC), ("b", "")], |it| {
        it.write("b/main.tf", TOPIC_LOOKUP)
    });
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
    apply_topic_and_reader(&repository);
    assert_eq!(repository.findings(SINCE), ["error breaks-reader a"]);
    // Without `--since`, the consumer's code isn't seen.
    assert_eq!(repository.findings(""), NOTHING);
    let shown = TestEditor::start(repository.root()).all_problems().concat();
    assert!(
        shown.contains("code in `b/main.tf` that only exists in origin/main"),
        "{shown}"
    );
    assert_eq!(
        repository.run("affected --since=origin/main --order").out,
        "a\n"
    );
}

#[test]
fn resource_moved_between_stacks_on_main_is_reported_as_branch_behind_without_a_quick_fix() {
    let repository = branch_behind_main(&[("a", BUCKET), ("z", "")], |it| {
        it.write("a/main.tf", "");
        it.write("z/main.tf", BUCKET);
    });
    repository.import_state("a", &[]);
    repository.import_state("z", &[("aws_s3_bucket.logs", bucket("logs"))]);
    // To a plain `check`, the outdated branch looks like a move from `z` back to `a`.
    assert_eq!(repository.run("check").code, Some(1));
    assert_eq!(
        repository.findings(SINCE),
        ["information branch-behind a", "information branch-behind z"]
    );
    // The notes don't fail even the strictest check, and the report counts no finding as "Already
    // in" the base.
    let report = check(&repository, "--fail-on=hint");
    assert!(
        report.code == Some(0) && !report.out.contains("Already in"),
        "{report:?}"
    );
    assert_eq!(repository.run("finish-move --since=origin/main").out, "");

    let mut editor = TestEditor::start(repository.root());
    editor.open_with("a/main.tf", &format!("{BUCKET}{TOPIC}"));
    // The findings are on the new topic in `a`, and on the backend block of `z`.
    assert_eq!(
        list_diagnostics(&mut editor),
        [
            "a/main.tf:4 warning branch-behind",
            "z/setup.tf:2 information branch-behind"
        ]
    );
    let fixes = editor.code_actions("a/main.tf", WHOLE_FILE, Some(&["quickfix"]));
    assert!(fixes.iter().all(|it| it["edit"].is_null()), "{fixes:?}");

    // Saving that edit doesn't make `affected --order` fail on an unfinished move either.
    repository.write("a/main.tf", format!("{BUCKET}{TOPIC}"));
    assert_eq!(
        repository.run("affected --since=origin/main --order").code,
        Some(0)
    );
}

#[test]
fn finish_move_ignores_a_move_that_was_made_on_main() {
    let repository = branch_behind_main(&[("a", BUCKET), ("z", REPORTS_BUCKET)], |it| {
        it.rename("a/main.tf", "z/logs.tf")
    });
    repository.import_state("a", &[]);
    let resources = [
        ("aws_s3_bucket.logs", bucket("logs")),
        ("aws_s3_bucket.reports", bucket("reports")),
    ];
    repository.import_state("z", &resources);
    // `main` moved `logs` from `a` to `z`. The user now moves `reports` in the opposite direction.
    repository.write("z/main.tf", "\n");
    repository.write("a/reports.tf", REPORTS_BUCKET);
    assert!(
        check(&repository, "--format=text")
            .out
            .contains("merge origin/main, and run")
    );
    let mut editor = TestEditor::start(repository.root());
    let fixes = editor.code_actions("a/reports.tf", FILE_START, None);
    let diff = repository.run("finish-move --since=origin/main").out;
    for edits in [fixes[0]["edit"].to_string(), diff] {
        assert!(
            edits.contains("bucket.reports") && !edits.contains("bucket.logs"),
            "{edits}"
        );
    }
}

#[test]
fn name_already_taken_on_main_is_reported_as_a_duplicate() {
    let repository = branch_behind_main(&[("a", "")], |it| it.add_stack("b", BUCKET));
    repository.import_state("a", &[]);
    repository.write("a/main.tf", BUCKET);
    // Stack `b` has no state, but it only exists on `main`, so `--require-states` doesn't demand
    // one.
    assert_eq!(check(&repository, "--require-states").code, Some(1));
    assert_eq!(
        list_diagnostics(&mut TestEditor::start(repository.root())),
        ["a/main.tf:1 error duplicate-identity"]
    );
    repository.write("a/main.tf", REPORTS_BUCKET);
    assert_eq!(check(&repository, "--require-states").code, Some(0));
}

#[test]
fn findings_and_fixes_use_the_line_numbers_of_the_checkout() {
    for line_end in ["\n", "\r\n"] {
        let repository = branch_behind_main(&[("a", TOPIC), ("b", TOPIC_LOOKUP)], |it| {
            it.write("a/main.tf", [BUCKET, TOPIC, REPORTS_BUCKET].concat())
        });
        apply_topic_and_reader(&repository);
        let text = TOPIC.replace("= \"sales", "= \"orders");
        repository.write("a/main.tf", text.replace('\n', line_end));
        assert!(
            check(&repository, "--format=github")
                .out
                .contains("file=a/main.tf,line=2,")
        );
        let mut editor = TestEditor::start(repository.root());
        assert_eq!(
            list_diagnostics(&mut editor),
            ["a/main.tf:2 error breaks-reader"]
        );
        // The cursor is on the topic's `name`, which is three lines further down on `main`.
        let actions = editor.code_actions("a/main.tf", [1, 4, 1, 4], Some(&["quickfix"]));
        let uri = editor.uri("a/main.tf");
        let edit = &actions[0]["edit"]["changes"][&uri][0];
        let comment = "# gantrycd-ls: allow breaks-reader a/aws_sns_topic.sales name for b";
        assert_eq!(
            *edit,
            json!({ "range": range([1, 0, 1, 0]), "newText": format!("  {comment}{line_end}") })
        );
    }
}

#[test]
fn breaking_edit_is_found_when_either_branch_renames_a_file() {
    // `main` renames the file that the user edits.
    let owner = [TOPIC, BUCKET].concat();
    let repository = branch_behind_main(&[("a", &owner), ("b", TOPIC_LOOKUP)], |it| {
        it.rename("a/main.tf", "a/topics.tf")
    });
    repository.edit("a/main.tf", "= \"sales", "= \"orders");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);

    // The user renames the file in which `main` adds a consumer.
    let repository = branch_behind_main(&[("a", TOPIC), ("b", BUCKET)], |it| {
        it.write("b/main.tf", [BUCKET, TOPIC_LOOKUP].concat())
    });
    repository.rename("b/main.tf", "b/buckets.tf");
    assert_eq!(repository.findings(SINCE), NOTHING);
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
}

#[test]
fn finding_uses_the_local_file_path_even_if_main_has_moved_the_directory() {
    let repository = branch_behind_main(&[("a", TOPIC), ("b", TOPIC_LOOKUP)], |it| {
        it.rename("a", "core")
    });
    repository.edit("a/main.tf", "= \"sales", "= \"orders");
    assert_eq!(
        list_diagnostics(&mut TestEditor::start(repository.root())),
        ["a/main.tf:2 warning breaks-reader"]
    );
}

/// Runs `check` with a plan file in which stack `a` deletes the bucket.
fn check_plan_that_deletes_bucket(repository: &Repository) -> Run {
    let mut resource = json!({
        "address": "aws_s3_bucket.logs", "mode": "managed", "type": "aws_s3_bucket", "name": "logs",
        "provider_name": "registry.terraform.io/hashicorp/aws", "values": bucket("logs"),
    });
    let state = json!({ "format_version": "1.0", "values": { "root_module": { "resources": [resource] } } });
    resource["change"] = json!({ "actions": ["delete"], "before": bucket("logs"), "after": null });
    let plan = json!({ "format_version": "1.2", "planned_values": {}, "prior_state": state, "resource_changes": [resource] });
    repository.write("a/plan.json", plan.to_string());
    check(repository, "--plan=a=a/plan.json")
}

#[test]
fn plan_file_that_deletes_a_bucket_added_on_main_reports_data_loss() {
    let repository = branch_behind_main(&[("a", "")], |it| it.write("a/main.tf", BUCKET));
    let report = check_plan_that_deletes_bucket(&repository);
    assert!(report.out.contains("[data-loss]"), "{report:?}");
}

#[test]
fn plan_file_is_checked_against_consumers_added_on_main() {
    let repository = branch_behind_main(&[("a", BUCKET), ("b", "")], |it| {
        // `main` adds a data source that reads the bucket.
        it.write("b/main.tf", BUCKET.replace("resource", "data"))
    });
    repository.import_state("b", &[("data.aws_s3_bucket.logs", bucket("logs"))]);
    repository.write("a/main.tf", "\n");
    // The consumer's code is on `main`, so the breakage is certain.
    assert_contains_but_not(
        &check_plan_that_deletes_bucket(&repository).out,
        "error[breaks-reader]",
        "warning[breaks-reader]",
    );
}

#[test]
fn renaming_a_topic_that_both_main_and_the_branch_added_warns_about_its_consumer() {
    let add = |it: &Repository| {
        it.write("a/main.tf", TOPIC);
        it.write("b/main.tf", TOPIC_LOOKUP);
    };
    let repository = branch_behind_main(&[("a", ""), ("b", "")], add);
    add(&repository);
    assert_eq!(repository.findings(SINCE), NOTHING);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
}

#[test]
fn breaking_edit_is_found_when_main_moves_the_block() {
    let moved = |to| {
        formatdoc! {"
            moved {{
              from = aws_sns_topic.sales
              to = {to}
            }}
        "}
    };
    // The same topic at the address `aws_sns_topic.main`.
    let relabeled = TOPIC.replace("\"sales\" {", "\"main\" {") + &moved("aws_sns_topic.main");
    let call = indoc! {r#"
        module "m" {
          source = "./m"
        }
    "#}
    .to_owned()
        + &moved("module.m.aws_sns_topic.sales");
    // On `main`, the topic moves to another file, where it may also be renamed or put in a module.
    for (text, address) in [
        (TOPIC, "aws_sns_topic.sales"),
        (&relabeled, "aws_sns_topic.main"),
        (&call, "module.m.aws_sns_topic.sales"),
    ] {
        let repository = branch_behind_main(
            &[("a", &format!("locals {{}}\n{TOPIC}")), ("b", TOPIC_LOOKUP)],
            |it| {
                it.write("a/main.tf", "locals {}\n");
                it.write("a/events.tf", text);
                if text == call {
                    it.write("a/m/main.tf", TOPIC);
                }
            },
        );
        let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("a", &[(address, topic.clone())]);
        repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
        // The user edits the block in its old place. A comment is harmless, but a new name isn't.
        repository.edit("a/main.tf", "\"sales\"\n", "\"sales\" # Harmless\n");
        assert_eq!(check(&repository, "--quiet").code, Some(0), "{address}");
        repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
        // The topic is renamed rather than deleted, so a `removed` block would be the wrong advice.
        assert_contains_but_not(
            &check(&repository, "--details").out,
            "error[breaks-reader]",
            "`removed`",
        );
    }
}

#[test]
fn merge_conflict_is_reported_as_branch_behind_and_not_as_a_breaking_change() {
    let repository = branch_behind_main(&[("a", BUCKET)], |it| {
        it.edit("a/main.tf", "shop-logs", "shop-audit")
    });
    repository.import_state("a", &[("aws_s3_bucket.logs", bucket("audit"))]);
    // The user adds a comment to the line that `main` changed, which causes the conflict.
    repository.edit("a/main.tf", "shop-logs\"", "shop-logs\" # keep");
    assert_eq!(repository.findings(SINCE), ["information branch-behind a"]);
    let report = check(&repository, "--format=text").out;
    assert!(
        report.contains("changes to `a/main.tf` in origin/main conflict with yours"),
        "{report}"
    );
    assert_eq!(
        list_diagnostics(&mut TestEditor::start(repository.root())),
        ["a/main.tf:1 warning branch-behind"]
    );
}

#[test]
fn module_upgrade_on_main_does_not_hide_a_breaking_edit() {
    let call = indoc! {r#"
        module "m" {
          source = "git::https://example.com/m.git?ref=v1"

          name = "sales"
        }
    "#};
    let repository = branch_behind_main(&[("a", call), ("b", TOPIC_LOOKUP)], |it| {
        it.edit("a/main.tf", "v1", "v2")
    });
    // The user has `v1` installed, whereas `main` calls `v2`.
    let entry = json!({ "Key": "m", "Source": "git::https://example.com/m.git?ref=v1", "Dir": ".terraform/modules/m" });
    repository.write(
        "a/.terraform/modules/modules.json",
        json!({ "Modules": [entry] }).to_string(),
    );
    // The installed module creates a topic that is named by `var.name`.
    let module = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    repository.write("a/.terraform/modules/m/main.tf", module);
    repository.edit("a/main.tf", "sales", "orders");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
    // The report lists the version mismatch under `gaps`, the things that weren't checked.
    let report = json(&check(&repository, "--format=json"));
    assert!(
        report["summary"]["since"]["gaps"]
            .to_string()
            .contains("different module versions")
    );
}

#[test]
fn partial_clone_finds_a_consumer_on_main_after_the_suggested_fetch() {
    let origin = Repository::new(&[("a", TOPIC)]);
    origin.git("config uploadpack.allowFilter true");
    origin.git("branch change");
    origin.add_stack("b", TOPIC_LOOKUP);
    origin.commit();
    let repository = git::clone(&origin, "--filter=blob:none --branch=change");
    repository.write("a/main.tf", "\n");
    // The clone lacks the files of stack `b`, so the check prints a Git command that fetches them.
    let report = check(&repository, "--quiet");
    assert_eq!(report.code, Some(2));
    bases::follow_advice(&repository, &report.err);
    assert_eq!(check(&repository, "--quiet").code, Some(1));
}

#[test]
fn partial_clone_only_has_to_fetch_files_that_a_stack_uses() {
    let named_by_file = TOPIC.replace(r#"= "sales""#, r#"= file("name.txt")"#);
    // Each case is a file, the branch that edits it, and the exit codes before and after a fetch.
    for (file, branch, before, after) in [
        ("README.md", "change", 0, 0),
        ("README.md", "main", 0, 0),
        ("a/src/handler.py", "change", 0, 0),
        ("a/name.txt", "change", 2, 1),
        ("a/name.txt", "main", 2, 0),
    ] {
        let origin = Repository::new(&[("a", &named_by_file), ("b", TOPIC_LOOKUP)]);
        origin.git("config uploadpack.allowFilter true");
        origin.write(file, "old");
        origin.write("a/name.txt", "sales");
        origin.commit();
        origin.git("branch change");
        origin.git(&format!("checkout {branch}"));
        origin.write(file, "new");
        origin.commit();
        let repository = git::clone(&origin, "--filter=blob:none --branch=change");
        let report = check(&repository, "--quiet");
        assert_eq!(report.code, Some(before), "{file} on {branch}: {report:?}");
        if before == 2 {
            bases::follow_advice(&repository, &report.err);
        }
        assert_eq!(check(&repository, "--quiet").code, Some(after), "{file}");
        let affected = repository.run("affected --since=origin/main").out;
        assert_eq!(affected == "a\n", branch == "change" && file != "README.md");
    }
}

#[test]
fn git_commands_in_the_error_message_and_ci_guide_fetch_what_a_partial_clone_lacks() {
    let origin = Repository::new(&[("a", TOPIC)]);
    origin.git("config uploadpack.allowFilter true");
    origin.git("checkout -b change");
    origin.write("a/main.tf", "\n");
    origin.commit();
    origin.git("checkout main");
    origin.add_stack("b", TOPIC_LOOKUP);
    origin.commit();
    let page = include_str!("../../../../docs/guide/ci.md");
    let mut blocks = gantrycd_support::manual::code_blocks(page);
    let recipe = blocks
        .find(|block| block.code.starts_with("git diff"))
        .unwrap();
    for filter in ["blob:none", "tree:0"] {
        // `None` follows the command in the error message instead of the one in the guide.
        for advice in [None, Some(format!("`{}`", recipe.code))] {
            let repository = git::clone(&origin, &format!("--filter={filter} --branch=change"));
            let report = check(&repository, "--quiet");
            assert_eq!(report.code, Some(2));
            bases::follow_advice(&repository, &advice.unwrap_or(report.err));
            assert_eq!(check(&repository, "--quiet").code, Some(1), "{filter}");
        }
    }
}

/// A colleague has applied an open pull request, so the states contain the bucket `reports` and a
/// lookup of the topic, which neither branch declares.
#[test]
fn editor_warns_against_applying_if_state_has_resources_that_no_branch_declares() {
    let repository = branch_behind_main(&[("a", TOPIC), ("b", ""), ("c", BUCKET)], |it| {
        it.write("README", "")
    });
    apply_topic_and_reader(&repository);
    let resources = [
        ("aws_s3_bucket.logs", bucket("logs")),
        ("aws_s3_bucket.reports", bucket("reports")),
    ];
    repository.import_state("c", &resources);
    let shown = TestEditor::start(repository.root()).all_problems();
    assert!(
        shown.len() == 1 && shown[0].contains("help: don't apply"),
        "{shown:?}"
    );

    // The "Keep the object" fix would remove the colleague's bucket from the state.
    assert!(
        !repository
            .action_titles("c/setup.tf")
            .contains("Keep the object")
    );

    // Drop the colleague's bucket from the state. The user's own deletions are then reported as
    // usual, but the lookup is only a note, because no branch has its code.
    repository.import_state("c", &resources[..1]);
    repository.write("c/main.tf", "\n");
    repository.write("a/main.tf", "\n");
    assert_eq!(
        repository.findings(SINCE),
        ["information breaks-reader a", "warning data-loss c"]
    );
    let shown = TestEditor::start(repository.root()).all_problems().concat();
    assert!(
        shown.contains("only in the state of stack `b`") && !shown.contains("don't apply"),
        "{shown}"
    );
}

#[test]
fn editor_reports_a_consumer_that_only_exists_on_main_of_another_open_repository() {
    let consumer_origin = Repository::new(&[("b", "")]);
    consumer_origin.write("b/main.tf", TOPIC_LOOKUP);
    consumer_origin.commit();
    let window = Repository(Example::empty());
    for (name, origin) in [
        ("one", Repository::new(&[("a", TOPIC)])),
        ("two", consumer_origin),
    ] {
        window.git(&format!("clone {} {name}", origin.root().display()));
    }
    // In the second folder, go back to before the lookup was added.
    window.git("-C two checkout -b change HEAD^");
    let mut editor = TestEditor::builder(window.root())
        .folders(&["one", "two"])
        .start();
    editor.open_with("one/a/main.tf", "\n");
    assert_eq!(
        list_diagnostics(&mut editor),
        ["one/a/main.tf:1 warning breaks-reader"]
    );
}

#[test]
fn keystroke_does_not_replan_the_stacks_added_on_main() {
    let repository = branch_behind_main(&[("own", "\n")], |it| {
        for name in ["a", "b", "c", "d", "e", "f"] {
            it.add_stack(name, &TOPIC.replace("sales", name));
        }
    });
    let mut editor = deployed::start_with_log(&repository);
    // Simulate three keystrokes, and record the total number of plans after each.
    let counts = ["# a\n", "# ab\n", "# abc\n"].map(|text| {
        editor.open_with("own/main.tf", text);
        deployed::count_plans(&repository, &mut editor)
    });
    // Only `own` is planned: once without state, and once with its assumed state.
    assert_eq!(counts[2] - counts[1], 2);
}
