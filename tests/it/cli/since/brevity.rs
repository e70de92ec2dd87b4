//! Tests how findings are presented in reports and in the editor. Findings with one cause are
//! grouped so that nothing is repeated, help text points at that cause, and quick fixes and
//! diagnostics only appear while they apply.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! `editor::list_problems` lists the editor's errors and warnings as `FILE:LINE SEVERITY CODE:
//! MESSAGE`.

use gantrycd_support::test_editor::{Hold, TestEditor};
use indoc::{formatdoc, indoc};

use super::{
    FILE_START, Repository, TOPIC, TOPIC_LOOKUP, WHOLE_FILE, assert_contains_but_not, editor, json,
    remote_state,
};

const MODULE_CALL: &str = indoc! {r#"
    module "m" {
      source = "../modules/m"
    }
"#};

/// Commits stacks `a` and `b`, which each create a bucket through the same module, and stack `web`,
/// which reads both buckets.
fn shared_module() -> Repository {
    // Returns `MODULE_CALL` with a `name` argument added.
    let call = |name| MODULE_CALL.replace('}', &format!("  name = \"{name}\"\n}}"));
    let read = |name| format!("data \"aws_s3_bucket\" \"{name}\" {{ bucket = \"shop-{name}\" }}\n");
    let reads = read("a") + &read("b");
    let repository = Repository::new(&[("a", &call("a")), ("b", &call("b")), ("web", &reads)]);
    repository.write("modules/m/variables.tf", "variable \"name\" {}\n");
    repository.write(
        "modules/m/main.tf",
        indoc! {r#"
            resource "aws_s3_bucket" "it" {
              bucket = "shop-${var.name}"
            }
        "#},
    );
    repository.commit();
    repository
}

#[test]
fn module_edit_that_affects_two_stacks_prints_their_shared_notes_only_once() {
    let repository = shared_module();
    repository.edit("modules/m/main.tf", "shop-", "store-");
    // Neither stack has state, so both findings assume that `HEAD` is deployed.
    let report = repository.run("check --since=HEAD").out;
    assert_eq!(report.matches("this assumes").count(), 1, "{report}");
    let loss = "the contents of `module.m.aws_s3_bucket.it` in stacks `a` and `b` are lost";
    assert!(report.contains(loss), "{report}");
}

#[test]
fn line_that_causes_several_findings_shows_one_diagnostic_and_one_code_lens() {
    let repository = shared_module();
    // This replaces both buckets, breaks their consumer, and gives them the same name.
    repository.edit("modules/m/main.tf", "${var.name}", "one");
    let mut editor = TestEditor::start(repository.root());
    let problems = editor::list_problems(&mut editor);
    let in_module = problems.iter().filter(|it| it.starts_with("modules/m/"));
    assert_eq!(in_module.count(), 1, "{problems:#?}");
    let document = editor.document_params("modules/m/main.tf");
    let lenses = editor.request("textDocument/codeLens", document);
    assert_eq!(lenses.as_array().unwrap().len(), 1, "{lenses}");
    assert!(lenses.to_string().contains("replace 2 buckets"), "{lenses}");
}

#[test]
fn code_actions_at_a_deleted_block_do_not_target_its_neighbor() {
    // The topic `news` follows `sales`, and moves up to its line when `sales` is deleted.
    let neighbor = TOPIC.replace("sales", "news");
    let both = format!("{TOPIC}{neighbor}");
    let repository = Repository::new(&[("a", &both), ("b", TOPIC_LOOKUP)]);
    repository.write("a/main.tf", neighbor);
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    let actions = editor.code_actions("a/main.tf", FILE_START, None);
    let titles = Vec::from_iter(actions.iter().map(|it| it["title"].as_str().unwrap()));
    assert!(titles[0].starts_with("Keep the object"), "{titles:?}");
    // Offering an ignore comment for the neighbor would look like a fix for the deletion.
    assert_eq!(
        titles[1..],
        ["Suppress this finding with a comment", "Fetch state"]
    );
}

#[test]
fn fetch_state_is_no_longer_offered_once_both_stacks_have_fresh_state() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    repository.write("a/main.tf", "\n");
    let offers_fetch = || {
        let mut editor = TestEditor::start(repository.root());
        assert_eq!(editor::list_problems(&mut editor).len(), 1);
        let actions = editor.code_actions("a/main.tf", FILE_START, None);
        actions.iter().any(|it| it["title"] == "Fetch state")
    };
    let topic = json!({ "arn": super::TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    assert!(offers_fetch());
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    assert!(!offers_fetch());
}

#[test]
fn undoing_an_edit_clears_its_finding_before_the_next_analysis() {
    let bucket = |name| {
        formatdoc! {r#"
            resource "aws_s3_bucket" "x" {{
              bucket = "{name}"
            }}
        "#}
    };
    let repository = Repository::new(&[
        ("a", &bucket("shop-uploads")),
        ("b", &bucket("shop-reports")),
    ]);
    let mut editor = TestEditor::start(repository.root());
    editor.replace("a/main.tf", "uploads", "reports");
    assert_eq!(editor.problems("a/main.tf").len(), 1);
    // Pause background work, so that the server can't finish analyzing the undo.
    editor.hold(Hold::Job);
    editor.replace("a/main.tf", "reports", "uploads");
    let shown = editor.problems("a/main.tf");
    assert!(shown.is_empty(), "{shown:?}");
}

#[test]
fn findings_for_several_imports_into_one_module_share_a_single_help_message() {
    let repository = Repository::new(&[("a", MODULE_CALL)]);
    // An import can't fill in `triggers_replace`, so each of these would be replaced, and is
    // reported.
    let block =
        |name| format!("resource \"terraform_data\" \"{name}\" {{ triggers_replace = [1] }}\n");
    repository.write("modules/m/main.tf", block("x") + &block("y"));
    repository.write("a/own.tf", block("z"));
    let addresses = [
        "module.m.terraform_data.x",
        "module.m.terraform_data.y",
        "terraform_data.z",
    ];
    let imports = addresses.map(|to| {
        formatdoc! {r#"
            import {{
              to = {to}
              id = "{to}"
            }}
        "#}
    });
    repository.write("a/imports.tf", imports.concat());

    let report = repository.run("check --since=HEAD").out;
    // One help message covers both imports into the module, and the other is for `z`.
    assert_eq!(report.matches("help: ").count(), 2, "{report}");
    assert!(
        report.contains("the same applies to `module.m.terraform_data.y`\n"),
        "{report}"
    );
    // `--details` and the JSON report still list all three findings separately.
    let details = repository.run("check --since=HEAD --details").out;
    assert_eq!(details.matches("help: ").count(), 3, "{details}");
    let all = json(&repository.run("check --since=HEAD --format=json"));
    assert_eq!(all["findings"].as_array().unwrap().len(), 3);
}

#[test]
fn duplicate_in_a_shared_module_advises_changing_the_call() {
    let repository = Repository::new(&[("a", MODULE_CALL), ("b", MODULE_CALL)]);
    repository.write("modules/m/main.tf", TOPIC);
    let report = repository.run("check").out;
    for expected in [
        "This topic is also created by",
        "if the settings differ, the apply fails instead",
        "pass another name in that call",
    ] {
        assert!(report.contains(expected), "{report}");
    }
}

#[test]
fn renamed_module_call_is_reported_as_missing_a_moved_block() {
    let repository = shared_module();
    repository.edit("a/main.tf", r#"module "m""#, r#"module "files""#);
    let mut editor = TestEditor::start(repository.root());
    let problems = editor::list_problems(&mut editor).join("\n");
    let title = "`module.m` has a new address but no `moved` block";
    assert!(problems.contains(title), "{problems}");
}

#[test]
fn breaking_replacement_offers_a_quick_fix_that_suppresses_it() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "news""#);
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    let actions = editor.code_actions("a/main.tf", WHOLE_FILE, None);
    let title = "Suppress this finding with a comment";
    assert!(actions.iter().any(|it| it["title"] == title), "{actions:?}");
}

#[test]
fn subnet_replaced_by_a_vpc_rename_suggests_a_moved_block_for_the_vpc() {
    let network = indoc! {r#"
        resource "aws_vpc" "old" { cidr_block = "10.0.0.0/16" }
        resource "aws_subnet" "a" {
          vpc_id     = aws_vpc.old.id
          cidr_block = "10.0.1.0/24"
        }
        output "id" { value = aws_subnet.a.id }
    "#};
    // Stack `b` puts an instance in the subnet, whose ID it reads through remote state.
    let instance = indoc! {r#"
        resource "aws_instance" "i" { subnet_id = data.terraform_remote_state.other.outputs.id }
    "#};
    let consumer = remote_state("a") + instance;
    let repository = Repository::new(&[("a", network), ("b", &consumer)]);
    // Rename `aws_vpc.old` to `aws_vpc.new`. The new `vpc_id` replaces the subnet.
    repository.edit("a/main.tf", "old", "new");
    // Adding the new subnet "beside the old one" is the advice for a deliberate replacement.
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(
            &text,
            "`moved` block from `aws_vpc.old` to `aws_vpc.new`",
            "beside the old one",
        );
    }
    // If the old VPC is still declared, the new one is an addition rather than a rename.
    let old_vpc = network.lines().next().unwrap();
    let both = repository.read("a/main.tf") + old_vpc + "\n";
    repository.write("a/main.tf", both);
    for text in repository.report_and_diagnostics() {
        assert_contains_but_not(&text, "beside the old one", "`moved`");
    }
}
