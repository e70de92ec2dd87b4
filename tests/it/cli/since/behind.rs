//! Tests for a branch that is behind its base, because a colleague has merged and applied work in
//! the meantime.

use gantrycd_support::test_editor::{TestEditor, range};
use indoc::{formatdoc, indoc};

use super::*;

const REPORTS: &str = indoc! {r#"
    resource "aws_s3_bucket" "reports" {
      bucket = "shop-reports"
    }
"#};
const SINCE: &str = "--since=origin/main";

/// A branch of the first commit. `work` makes the second one.
pub(super) fn behind(stacks: &[(&str, &str)], work: impl FnOnce(&Repository)) -> Repository {
    let origin = Repository::new(stacks);
    work(&origin);
    origin.commit();
    let repository = git::clone(&origin, "--quiet");
    repository.git("checkout -b change HEAD^");
    repository
}

pub(super) fn bucket(name: &str) -> Value {
    json!({ "arn": format!("arn:aws:s3:::shop-{name}"), "bucket": format!("shop-{name}") })
}

fn apply_topic_and_reader(repository: &Repository) {
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
}

/// The location, severity and code of each diagnostic.
fn list_shown(editor: &mut TestEditor) -> Vec<String> {
    let all = editor.all_problems();
    Vec::from_iter(
        all.iter()
            .map(|it| it.split_once(": ").unwrap().0.to_owned()),
    )
}

/// Unlike `Repository::run`, it does not expect each line of the report in the editor.
fn check(repository: &Repository, option: &str) -> Run {
    run(repository.root(), &["check", SINCE, option])
}

#[test]
fn a_reader_that_only_the_tip_has_still_reads() {
    let repository = behind(&[("a", TOPIC), ("b", "")], |it| {
        it.write("b/main.tf", READER)
    });
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
    apply_topic_and_reader(&repository);
    assert_eq!(repository.findings(SINCE), ["error breaks-reader a"]);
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
fn a_finished_move_is_never_moved_back() {
    let repository = behind(&[("a", BUCKET), ("z", "")], |it| {
        it.write("a/main.tf", "");
        it.write("z/main.tf", BUCKET);
    });
    repository.import_state("a", &[]);
    repository.import_state("z", &[("aws_s3_bucket.logs", bucket("logs"))]);
    assert_eq!(repository.run("check").code, Some(1));
    assert_eq!(
        repository.findings(SINCE),
        ["information branch-behind a", "information branch-behind z"]
    );
    let report = check(&repository, "--fail-on=hint");
    assert!(
        report.code == Some(0) && !report.out.contains("Already in"),
        "{report:?}"
    );
    assert_eq!(repository.run("finish-move --since=origin/main").out, "");

    let mut editor = TestEditor::start(repository.root());
    editor.open_with("a/main.tf", &format!("{BUCKET}{TOPIC}"));
    assert_eq!(
        list_shown(&mut editor),
        [
            "a/main.tf:4 warning branch-behind",
            "z/setup.tf:2 information branch-behind"
        ]
    );
    let fixes = editor.code_actions("a/main.tf", [0, 0, 5, 0], Some(&["quickfix"]));
    assert!(fixes.iter().all(|it| it["edit"].is_null()), "{fixes:?}");

    repository.write("a/main.tf", format!("{BUCKET}{TOPIC}"));
    assert_eq!(
        repository.run("affected --since=origin/main --order").code,
        Some(0)
    );
}

#[test]
fn the_own_move_leaves_the_one_of_the_tip_alone() {
    let repository = behind(&[("a", BUCKET), ("z", REPORTS)], |it| {
        it.rename("a/main.tf", "z/logs.tf")
    });
    repository.import_state("a", &[]);
    let rows = [
        ("aws_s3_bucket.logs", bucket("logs")),
        ("aws_s3_bucket.reports", bucket("reports")),
    ];
    repository.import_state("z", &rows);
    repository.write("z/main.tf", "\n");
    repository.write("a/reports.tf", REPORTS);
    assert!(
        check(&repository, "--format=text")
            .out
            .contains("merge origin/main, and run")
    );
    let mut editor = TestEditor::start(repository.root());
    let fixes = editor.code_actions("a/reports.tf", [0; 4], None);
    let diff = repository.run("finish-move --since=origin/main").out;
    for edits in [fixes[0]["edit"].to_string(), diff] {
        assert!(
            edits.contains("bucket.reports") && !edits.contains("bucket.logs"),
            "{edits}"
        );
    }
}

#[test]
fn a_name_that_the_tip_has_taken_is_a_duplicate() {
    let repository = behind(&[("a", "")], |it| it.add_stack("b", BUCKET));
    repository.import_state("a", &[]);
    repository.write("a/main.tf", BUCKET);
    assert_eq!(check(&repository, "--require-states").code, Some(1));
    assert_eq!(
        list_shown(&mut TestEditor::start(repository.root())),
        ["a/main.tf:1 error duplicate-identity"]
    );
    repository.write("a/main.tf", REPORTS);
    assert_eq!(check(&repository, "--require-states").code, Some(0));
}

#[test]
fn findings_and_fixes_have_the_lines_of_the_checkout() {
    for line_end in ["\n", "\r\n"] {
        let repository = behind(&[("a", TOPIC), ("b", READER)], |it| {
            it.write("a/main.tf", [BUCKET, TOPIC, REPORTS].concat())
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
        assert_eq!(list_shown(&mut editor), ["a/main.tf:2 error breaks-reader"]);
        let actions = editor.code_actions("a/main.tf", [1, 4, 1, 4], Some(&["quickfix"]));
        let uri = editor.uri("a/main.tf");
        let edit = &actions[0]["edit"]["changes"][&uri][0];
        assert_eq!(
            *edit,
            json!({ "range": range([0; 4]), "newText": format!("# gantrycd-ls: allow breaks-reader{line_end}") })
        );
    }
}

#[test]
fn an_edit_follows_a_file_that_the_other_side_renames() {
    let owner = [TOPIC, BUCKET].concat();
    let repository = behind(&[("a", &owner), ("b", READER)], |it| {
        it.rename("a/main.tf", "a/topics.tf")
    });
    repository.edit("a/main.tf", "= \"sales", "= \"orders");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);

    let repository = behind(&[("a", TOPIC), ("b", BUCKET)], |it| {
        it.write("b/main.tf", [BUCKET, READER].concat())
    });
    repository.rename("b/main.tf", "b/buckets.tf");
    assert_eq!(repository.findings(SINCE), NOTHING);
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
}

#[test]
fn the_harm_stays_in_a_directory_that_the_tip_moves() {
    let repository = behind(&[("a", TOPIC), ("b", READER)], |it| it.rename("a", "core"));
    repository.edit("a/main.tf", "= \"sales", "= \"orders");
    assert_eq!(
        list_shown(&mut TestEditor::start(repository.root())),
        ["a/main.tf:2 warning breaks-reader"]
    );
}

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
fn a_real_plan_is_applied_without_the_merge() {
    let repository = behind(&[("a", "")], |it| it.write("a/main.tf", BUCKET));
    let report = check_plan_that_deletes_bucket(&repository);
    assert!(report.out.contains("[data-loss]"), "{report:?}");
}

#[test]
fn a_real_plan_meets_the_readers_of_the_tip() {
    let repository = behind(&[("a", BUCKET), ("b", "")], |it| {
        it.write("b/main.tf", BUCKET.replace("resource", "data"))
    });
    repository.import_state("b", &[("data.aws_s3_bucket.logs", bucket("logs"))]);
    repository.write("a/main.tf", "\n");
    assert_says(
        &check_plan_that_deletes_bucket(&repository).out,
        "error[breaks-reader]",
        "may need",
    );
}

#[test]
fn a_block_that_both_sides_add_is_deployed_as_the_tip_has_it() {
    let add = |it: &Repository| {
        it.write("a/main.tf", TOPIC);
        it.write("b/main.tf", READER);
    };
    let repository = behind(&[("a", ""), ("b", "")], add);
    add(&repository);
    assert_eq!(repository.findings(SINCE), NOTHING);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
}

#[test]
fn an_edit_counts_although_the_tip_moves_its_block() {
    let moved = |to| {
        formatdoc! {"
            moved {{
              from = aws_sns_topic.sales
              to = {to}
            }}
        "}
    };
    let relabeled = TOPIC.replace("\"sales\" {", "\"main\" {") + &moved("aws_sns_topic.main");
    let call = indoc! {r#"
        module "m" {
          source = "./m"
        }
    "#}
    .to_owned()
        + &moved("module.m.aws_sns_topic.sales");
    for (text, address) in [
        (TOPIC, "aws_sns_topic.sales"),
        (&relabeled, "aws_sns_topic.main"),
        (&call, "module.m.aws_sns_topic.sales"),
    ] {
        let repository = behind(
            &[("a", &format!("locals {{}}\n{TOPIC}")), ("b", READER)],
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
        repository.edit("a/main.tf", "\"sales\"\n", "\"sales\" # Harmless\n");
        assert_eq!(check(&repository, "--quiet").code, Some(0), "{address}");
        repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
        assert_says(
            &check(&repository, "--details").out,
            "error[breaks-reader]",
            "`removed`",
        );
    }
}

#[test]
fn a_conflict_is_a_gap_and_no_harm() {
    let repository = behind(&[("a", BUCKET)], |it| {
        it.edit("a/main.tf", "shop-logs", "shop-audit")
    });
    repository.import_state("a", &[("aws_s3_bucket.logs", bucket("audit"))]);
    repository.edit("a/main.tf", "shop-logs\"", "shop-logs\" # keep");
    assert_eq!(repository.findings(SINCE), ["information branch-behind a"]);
    let report = check(&repository, "--format=text").out;
    assert!(
        report.contains("changes to `a/main.tf` in origin/main conflict with yours"),
        "{report}"
    );
    assert_eq!(
        list_shown(&mut TestEditor::start(repository.root())),
        ["a/main.tf:1 warning branch-behind"]
    );
}

#[test]
fn an_upgrade_in_the_tip_hides_no_harm_in_the_installed_module() {
    let call = indoc! {r#"
        module "m" {
          source = "git::https://example.com/m.git?ref=v1"

          name = "sales"
        }
    "#};
    let repository = behind(&[("a", call), ("b", READER)], |it| {
        it.edit("a/main.tf", "v1", "v2")
    });
    let entry = json!({ "Key": "m", "Source": "git::https://example.com/m.git?ref=v1", "Dir": ".terraform/modules/m" });
    repository.write(
        "a/.terraform/modules/modules.json",
        json!({ "Modules": [entry] }).to_string(),
    );
    let module = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    repository.write("a/.terraform/modules/m/main.tf", module);
    repository.edit("a/main.tf", "sales", "orders");
    assert_eq!(repository.findings(SINCE), ["warning breaks-reader a"]);
    let report = json(&check(&repository, "--format=json"));
    assert!(
        report["summary"]["since"]["gaps"]
            .to_string()
            .contains("different module versions")
    );
}

#[test]
fn a_partial_clone_without_the_files_of_the_tip_still_passes() {
    let origin = Repository::new(&[("a", TOPIC)]);
    origin.git("config uploadpack.allowFilter true");
    origin.git("branch change");
    origin.add_stack("b", READER);
    origin.commit();
    let repository = git::clone(&origin, "--filter=blob:none --branch=change");
    repository.write("a/main.tf", "\n");
    let report = check(&repository, "--quiet");
    assert_eq!(report.code, Some(0));
    bases::follow_advice(&repository, &report.err);
    assert_eq!(check(&repository, "--quiet").code, Some(1));
}

#[test]
fn the_first_message_and_the_recipe_complete_a_partial_clone() {
    let origin = Repository::new(&[("a", TOPIC)]);
    origin.git("config uploadpack.allowFilter true");
    origin.git("checkout -b change");
    origin.write("a/main.tf", "\n");
    origin.commit();
    origin.git("checkout main");
    origin.add_stack("b", READER);
    origin.commit();
    let page = include_str!("../../../../docs/guide/ci.md");
    let mut blocks = gantrycd_support::manual::code_blocks(page);
    let recipe = blocks
        .find(|block| block.code.starts_with("git diff"))
        .unwrap();
    for filter in ["blob:none", "tree:0"] {
        for advice in [None, Some(format!("`{}`", recipe.code))] {
            let repository = git::clone(&origin, &format!("--filter={filter} --branch=change"));
            let report = check(&repository, "--quiet");
            assert_eq!(report.code, Some(2));
            bases::follow_advice(&repository, &advice.unwrap_or(report.err));
            assert_eq!(check(&repository, "--quiet").code, Some(1), "{filter}");
        }
    }
}

#[test]
fn a_state_can_be_ahead_of_the_tip() {
    let repository = behind(&[("a", TOPIC), ("b", ""), ("c", BUCKET)], |it| {
        it.write("README", "")
    });
    apply_topic_and_reader(&repository);
    let rows = [
        ("aws_s3_bucket.logs", bucket("logs")),
        ("aws_s3_bucket.reports", bucket("reports")),
    ];
    repository.import_state("c", &rows);
    let shown = TestEditor::start(repository.root()).all_problems();
    assert!(
        shown.len() == 1 && shown[0].contains("help: don't apply"),
        "{shown:?}"
    );

    assert!(!repository.actions("c/setup.tf").contains("Keep the object"));

    repository.import_state("c", &rows[..1]);
    repository.write("c/main.tf", "\n");
    repository.write("a/main.tf", "\n");
    assert_eq!(
        repository.findings(SINCE),
        ["information breaks-reader a", "information data-loss c"]
    );
    let shown = TestEditor::start(repository.root()).all_problems().concat();
    assert!(
        shown.contains("only in the state of stack `b`") && !shown.contains("don't apply"),
        "{shown}"
    );
}

#[test]
fn the_tip_of_another_repository_of_the_window_counts() {
    let reading = Repository::new(&[("b", "")]);
    reading.write("b/main.tf", READER);
    reading.commit();
    let window = Repository(Example::empty());
    for (name, origin) in [("one", Repository::new(&[("a", TOPIC)])), ("two", reading)] {
        window.git(&format!("clone {} {name}", origin.root().display()));
    }
    window.git("-C two checkout -b change HEAD^");
    let mut editor = TestEditor::builder(window.root())
        .folders(&["one", "two"])
        .start();
    editor.open_with("one/a/main.tf", "\n");
    assert_eq!(
        list_shown(&mut editor),
        ["one/a/main.tf:1 warning breaks-reader"]
    );
}

#[test]
fn a_key_press_plans_no_stack_of_the_tip() {
    let repository = behind(&[("own", "\n")], |it| {
        for name in ["a", "b", "c", "d", "e", "f"] {
            it.add_stack(name, &TOPIC.replace("sales", name));
        }
    });
    let mut editor = deployed::start_with_log(&repository);
    let counts = ["# a\n", "# ab\n", "# abc\n"].map(|text| {
        editor.open_with("own/main.tf", text);
        deployed::count_plans(&repository, &mut editor)
    });
    // Once as it is, and once with its assumed state.
    assert_eq!(counts[2] - counts[1], 2);
}
