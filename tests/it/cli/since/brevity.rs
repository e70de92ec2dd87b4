//! Tests that reports and editor diagnostics don't repeat the same information.

use gantrycd_support::test_editor::{Hold, TestEditor};
use indoc::{formatdoc, indoc};

use super::{READER, Repository, TOPIC, assert_says, editor, json, remote_state};

const CALL: &str = indoc! {r#"
    module "m" {
      source = "../modules/m"
    }
"#};

/// Two stacks get a bucket from one module, and a third reads both.
fn shared_module() -> Repository {
    let call = |name| CALL.replace('}', &format!("  name = \"{name}\"\n}}"));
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
fn a_problem_lists_each_assumption_and_each_address_once() {
    let repository = shared_module();
    repository.edit("modules/m/main.tf", "shop-", "store-");
    let report = repository.run("check --since=HEAD").out;
    assert_eq!(report.matches("this assumes").count(), 1, "{report}");
    let loss = "the contents of `module.m.aws_s3_bucket.it` in stacks `a` and `b` are lost";
    assert!(report.contains(loss), "{report}");
}

#[test]
fn a_line_with_two_harms_has_one_problem_and_one_lens() {
    let repository = shared_module();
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
fn the_first_action_at_a_deleted_block_is_for_that_block() {
    let neighbor = TOPIC.replace("sales", "news");
    let both = format!("{TOPIC}{neighbor}");
    let repository = Repository::new(&[("a", &both), ("b", READER)]);
    repository.write("a/main.tf", neighbor);
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    let actions = editor.code_actions("a/main.tf", [0; 4], None);
    let titles = Vec::from_iter(actions.iter().map(|it| it["title"].as_str().unwrap()));
    assert!(titles[0].starts_with("Keep the object"), "{titles:?}");
    // An ignore comment for the neighbour would look like a fix.
    assert_eq!(titles[1..], ["Fetch state"]);
}

#[test]
fn a_finding_offers_no_fetch_right_after_one() {
    let repository = Repository::new(&[("a", TOPIC), ("b", READER)]);
    repository.write("a/main.tf", "\n");
    let offers_fetch = || {
        let mut editor = TestEditor::start(repository.root());
        assert_eq!(editor::list_problems(&mut editor).len(), 1);
        let actions = editor.code_actions("a/main.tf", [0; 4], None);
        actions.iter().any(|it| it["title"] == "Fetch state")
    };
    let topic = json!({ "arn": super::TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    assert!(offers_fetch());
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    assert!(!offers_fetch());
}

#[test]
fn an_undo_uncovers_no_finding_about_the_undone_text() {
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
    editor.hold(Hold::Job);
    editor.replace("a/main.tf", "reports", "uploads");
    let shown = editor.problems("a/main.tf");
    assert!(shown.is_empty(), "{shown:?}");
}

#[test]
fn imports_into_one_call_are_one_problem_if_one_remedy_helps() {
    let repository = Repository::new(&[("a", CALL)]);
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
    assert_eq!(report.matches("help: ").count(), 2, "{report}");
    assert!(
        report.contains("the same applies to `module.m.terraform_data.y`\n"),
        "{report}"
    );
    let details = repository.run("check --since=HEAD --details").out;
    assert_eq!(details.matches("help: ").count(), 3, "{details}");
    let all = json(&repository.run("check --since=HEAD --format=json"));
    assert_eq!(all["findings"].as_array().unwrap().len(), 3);
}

#[test]
fn a_copied_module_call_names_the_takeover_once_and_points_to_the_call() {
    let repository = Repository::new(&[("a", CALL), ("b", CALL)]);
    repository.write("modules/m/main.tf", TOPIC);
    let report = repository.run("check").out;
    for expected in [
        "This topic is also created by",
        "if the settings differ, the apply fails instead",
        "shares its block with other instances or stacks",
    ] {
        assert!(report.contains(expected), "{report}");
    }
}

#[test]
fn a_renamed_module_call_lacks_a_moved_block() {
    let repository = shared_module();
    repository.edit("a/main.tf", r#"module "m""#, r#"module "files""#);
    let mut editor = TestEditor::start(repository.root());
    let problems = editor::list_problems(&mut editor).join("\n");
    let title = "`module.m` has a new address but no `moved` block";
    assert!(problems.contains(title), "{problems}");
}

#[test]
fn the_harm_of_one_replacement_can_be_accepted() {
    let repository = Repository::new(&[("a", TOPIC), ("b", READER)]);
    repository.edit("a/main.tf", r#"= "sales""#, r#"= "news""#);
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(editor::list_problems(&mut editor).len(), 1);
    let actions = editor.code_actions("a/main.tf", [0, 0, 99, 0], None);
    let title = "Suppress this finding with a comment";
    assert!(actions.iter().any(|it| it["title"] == title), "{actions:?}");
}

#[test]
fn a_subnet_of_a_renamed_vpc_needs_the_move_of_that_vpc() {
    let network = indoc! {r#"
        resource "aws_vpc" "old" { cidr_block = "10.0.0.0/16" }
        resource "aws_subnet" "a" {
          vpc_id     = aws_vpc.old.id
          cidr_block = "10.0.1.0/24"
        }
        output "id" { value = aws_subnet.a.id }
    "#};
    let user = remote_state("a")
        + "resource \"aws_instance\" \"i\" { subnet_id = \
           data.terraform_remote_state.other.outputs.id }\n";
    let repository = Repository::new(&[("a", network), ("b", &user)]);
    repository.edit("a/main.tf", "old", "new");
    for text in repository.advice() {
        assert_says(
            &text,
            "`moved` block from `aws_vpc.old` to `aws_vpc.new`",
            "beside the old one",
        );
    }
    // The old VPC stays, so the new one is no new label.
    let both = repository.read("a/main.tf") + network.lines().next().unwrap() + "\n";
    repository.write("a/main.tf", both);
    for text in repository.advice() {
        assert_says(&text, "beside the old one", "`moved`");
    }
}
