//! Tests that the editor and `check --since` agree on findings, help text and fixes, because both
//! derive them from the same comparison with the base revision. In the editor, that comparison runs
//! as a background job. It is *pending* while `Hold::Job` pauses it.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend whose key is the stack's name. `TOPIC` and `BUCKET` declare the topic `sales` and
//! the bucket `shop-logs`, and `TOPIC_LOOKUP` reads the topic. `bucket(NAME)` and `topic(NAME)`
//! return the state attributes of the bucket `shop-NAME` and the topic `NAME`.
//!
//! The editor's `problems` lists a file's diagnostics as `LINE SEVERITY CODE`, and `new_findings`
//! lists the findings of `check --since=HEAD` as `SEVERITY CODE STACK`.

use gantrycd_support::test_editor::Hold;
use indoc::{formatdoc, indoc};

use super::behind::{branch_behind_main, bucket};
use super::early_apply::{topic, with_applied_reader};
use super::*;

const BUCKET_LOOKUP: &str = indoc! {r#"
    data "aws_s3_bucket" "logs" {
      bucket = "shop-logs"
    }
"#};

/// Cuts the bucket from stack `a` and pastes it into stack `b`.
pub(super) fn move_bucket(repository: &Repository) {
    repository.write("a/main.tf", "\n");
    repository.write("b/main.tf", BUCKET);
}

/// Caches a state with the bucket for stack `a`, and an empty one for stack `b`.
pub(super) fn apply_bucket(repository: &Repository) {
    let mut attributes = bucket("logs");
    attributes["id"] = "shop-logs".into();
    repository.import_state("a", &[("aws_s3_bucket.logs", attributes)]);
    repository.import_state("b", &[]);
}

/// Returns the titles of the code actions at the start of a file, as a JSON array.
fn list_actions(editor: &mut TestEditor, file: &str) -> String {
    let actions = editor.code_actions(file, FILE_START, None);
    Value::from_iter(actions.iter().map(|it| it["title"].clone())).to_string()
}

#[test]
fn ignore_comment_is_not_offered_for_an_unfinished_move_and_does_not_suppress_it() {
    for has_states in [false, true] {
        // `origin/main` is one unrelated commit ahead of the checkout.
        let repository = branch_behind_main(&[("a", BUCKET), ("b", ""), ("c", "")], |it| {
            it.write("c/main.tf", TOPIC)
        });
        if has_states {
            apply_bucket(&repository);
        }
        move_bucket(&repository);
        let actions = list_actions(&mut TestEditor::start(repository.root()), "b/main.tf");
        assert!(!actions.contains("Ignore"), "{actions}");
        // This fix needs the bucket's ID from the state.
        assert_eq!(actions.contains("Finish the move"), has_states, "{actions}");

        repository.write(
            "b/main.tf",
            format!("# gantrycd:resource-identity: ignore=true\n{BUCKET}"),
        );
        let report = repository.run("check --since=origin/main --only=unfinished-move");
        assert_eq!(report.code, Some(1), "{report:?}");
    }
}

#[test]
fn unfinished_move_and_the_consumer_it_breaks_are_one_problem_with_the_same_help_text() {
    let repository = Repository::new(&[("a", BUCKET), ("b", ""), ("c", BUCKET_LOOKUP)]);
    apply_bucket(&repository);
    repository.import_state("c", &[("data.aws_s3_bucket.logs", bucket("logs"))]);
    move_bucket(&repository);
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(editor.problems("a/main.tf"), ["1 error unfinished-move"]);
    assert!(editor.all_problems()[0].contains("this also affects stack `c`"));

    let report = json(&repository.run("check --since=HEAD --format=json"));
    let findings = report["findings"].as_array().unwrap();
    // The move is reported in both of its stacks, and the third finding is the broken consumer.
    assert_eq!(findings.len(), 3);
    for finding in findings {
        assert_eq!(finding["group"]["id"], 0);
        assert!(
            finding["message"]
                .as_str()
                .unwrap()
                .ends_with("finish-move --since HEAD`.")
        );
    }
}

#[test]
fn switching_to_another_stacks_backend_key_suggests_restoring_the_old_key() {
    for has_states in [false, true] {
        let repository = Repository::new(&[("a", BUCKET), ("b", TOPIC), ("c", &remote_state("b"))]);
        if has_states {
            apply_bucket(&repository);
            repository.import_state("b", &[("aws_sns_topic.sales", topic("sales"))]);
        }
        // Change the backend key of stack `b` to that of `a`. Stack `c` still reads the old key.
        repository.edit("b/setup.tf", "\"b\"", "\"a\"");
        let shown = TestEditor::start(repository.root()).all_problems().concat();
        for text in [shown, repository.run("check --since=HEAD").out] {
            assert!(text.contains("restore the `key` of stack `b`"), "{text}");
            // Migrating with `terraform init` would overwrite the state of `a`, so nothing may
            // suggest it.
            assert!(
                !["abandoned-state", "init", "new state"]
                    .iter()
                    .any(|it| text.contains(it)),
                "{text}"
            );
        }
        // A key that no other stack uses does call for a migration.
        repository.edit("b/setup.tf", "\"a\"", "\"free\"");
        assert_eq!(repository.new_findings()[0], "warning abandoned-state b");
    }
}

#[test]
fn deleting_one_copy_of_an_existing_duplicate_is_not_an_unfinished_move() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
    repository.import_state("a", &[("aws_sns_topic.sales", topic("sales"))]);
    repository.write("a/main.tf", "\n");
    let shown = TestEditor::start(repository.root()).all_problems().concat();
    assert!(
        shown.contains("duplicate-identity") && !shown.contains("unfinished-move"),
        "{shown}"
    );
}

#[test]
fn deleting_a_used_topic_stays_an_error_when_a_second_consumer_has_no_state() {
    // Stack `a` owns the topic and `b` reads it, and both have state. `c` reads it without state.
    let repository = with_applied_reader(TOPIC);
    repository.add_stack("c", TOPIC_LOOKUP);
    repository.commit();
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), ["error breaks-reader a"]);
    assert_eq!(
        TestEditor::start(repository.root()).problems("a/main.tf"),
        ["1 error breaks-reader"]
    );
}

#[test]
fn existing_duplicate_stays_an_error_while_a_stack_without_state_is_edited() {
    let repository = Repository::new(&[
        ("a", &[BUCKET, TOPIC].concat()),
        ("b", &[BUCKET, TOPIC_LOOKUP].concat()),
        ("c", BUCKET),
    ]);
    let mut editor = TestEditor::start(repository.root());
    // Delete the topic. Without state, the server has to assume that the base revision is deployed,
    // and findings that rely on this are only warnings. The duplicate bucket doesn't rely on it, so
    // it stays an error.
    editor.open_with("a/main.tf", BUCKET);
    for file in ["a/main.tf", "b/main.tf", "c/main.tf"] {
        assert_eq!(
            editor.problems(file)[0],
            "1 error duplicate-identity",
            "{file}"
        );
    }
}

#[test]
fn diagnostics_in_a_multi_root_workspace_name_the_base_revision_of_their_own_repository() {
    // The base of `other` is `origin/main`. `own` has no remote, so its base is `HEAD`.
    let other = branch_behind_main(&[("x", "")], |it| it.write("x/main.tf", "locals {}\n"));
    let own = Repository::new(&[
        ("a", &[BUCKET, TOPIC].concat()),
        ("b", ""),
        ("c", TOPIC_LOOKUP),
    ]);
    let parent = Example::empty();
    // Moves both repositories under one directory for long enough to collect the diagnostics.
    let collect_diagnostics = || {
        for (name, repository) in [("own", &own), ("other", &other)] {
            fs::rename(repository.root(), parent.path(name)).unwrap();
        }
        let shown = TestEditor::builder(parent.root())
            .folders(&["own", "other"])
            .start()
            .all_problems()
            .concat();
        for (name, repository) in [("own", &own), ("other", &other)] {
            fs::rename(parent.path(name), repository.root()).unwrap();
        }
        // All diagnostics are in `own`, and they point to quick fixes rather than commands.
        assert!(
            !shown.contains("origin/main") && !shown.contains("gantrycd-ls"),
            "{shown}"
        );
        shown
    };
    move_bucket(&own);
    assert!(collect_diagnostics().contains("this assumes that revision `HEAD` is deployed"));
    apply_bucket(&own);
    assert!(
        collect_diagnostics()
            .contains(r#"help: to keep the object, use the "Finish the move" quick fix"#)
    );
}

#[test]
fn editor_keeps_diagnostics_but_offers_no_fix_while_comparing_with_the_base_revision() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    apply_bucket(&repository);
    move_bucket(&repository);
    let mut editor = TestEditor::start(repository.root());
    let before = editor.problems("b/main.tf");
    editor.hold(Hold::Job);
    // The malformed comment needs no comparison, so it is reported at once.
    editor.open_with("b/main.tf", &format!("{BUCKET}# gantrycd-ls: allow\n"));
    assert_eq!(
        editor.problems("b/main.tf"),
        [&before[0], "4 warning malformed-allow"]
    );

    // Request code actions by hand, and let the server give up waiting for the comparison. No
    // action may contain an edit (`newText`).
    let mut params = editor.document_params("b/main.tf");
    params["range"] = gantrycd_support::test_editor::range(FILE_START);
    params["context"] = json!({ "diagnostics": [] });
    let request = editor.send_request("textDocument/codeAction", params);
    editor.advance(std::time::Duration::from_secs(1));
    assert!(
        !editor
            .answer(request)
            .unwrap()
            .to_string()
            .contains("newText")
    );

    editor.release(Hold::Job);
    assert!(list_actions(&mut editor, "b/main.tf").contains("Finish the move"));
    // An earlier diagnostic disappears with its block, even while the comparison is pending.
    editor.hold(Hold::Job);
    editor.set_text("b/main.tf", "\n");
    assert_eq!(editor.problems("b/main.tf"), NOTHING);
}

#[test]
fn bucket_rename_in_a_shared_module_still_reports_data_loss_after_one_of_two_stacks_applies_it() {
    let call = |name| {
        formatdoc! {r#"
            module "m" {{
              source = "../m"
              n      = "{name}"
            }}
        "#}
    };
    let repository = Repository::new(&[
        ("a", &call("logs")),
        ("b", &call("mail")),
        ("c", BUCKET_LOOKUP),
    ]);
    // The module creates the bucket `shop-${var.n}`, and the edit renames it to
    // `shop-new-${var.n}`.
    repository.write(
        "m/main.tf",
        BUCKET.replace("-logs", "-${var.n}") + "variable \"n\" {}\n",
    );
    repository.commit();
    repository.edit("m/main.tf", "shop-", "shop-new-");
    // Stack `a` has applied the rename, which broke `c`. Stack `b` hasn't, so it will lose its
    // bucket.
    let address = "module.m.aws_s3_bucket.logs";
    repository.import_state("a", &[(address, bucket("new-logs"))]);
    repository.import_state("b", &[(address, bucket("mail"))]);
    repository.import_state("c", &[("data.aws_s3_bucket.logs", bucket("logs"))]);
    let shown = TestEditor::start(repository.root()).all_problems().concat();
    assert!(
        shown.contains("Stack `a` no longer has") && shown.contains("data-loss"),
        "{shown}"
    );
}

#[test]
fn editor_clears_the_diagnostic_of_a_deleted_duplicate_before_comparing_with_the_base_revision() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
    for stack in ["a", "b"] {
        repository.import_state(stack, &[("aws_sns_topic.sales", topic("sales"))]);
    }
    repository.write("a/other.tf", "locals {}\n");
    let mut editor = TestEditor::start(repository.root());
    assert_eq!(editor.problems("a/main.tf").len(), 1);
    editor.hold(Hold::Job);
    // Delete the topic from `a`. The duplicate's diagnostic must go at once, although both states
    // still contain the topic. The comparison then finds that `a` destroys it.
    editor.open_with("a/main.tf", "\n");
    assert_eq!(editor.problems("a/main.tf"), NOTHING);
    editor.release(Hold::Job);
    assert!(editor.all_problems()[0].contains("destroys"));
}

#[test]
fn new_inline_rule_is_underlined_rather_than_its_security_group() {
    let group = |rules: &str| {
        format!("resource \"aws_security_group\" \"web\" {{\n  name = \"web\"\n{rules}}}\n")
    };
    let ports = |port: u16| {
        formatdoc! {r#"
            from_port   = {port}
            to_port     = {port}
            protocol    = "tcp"
            cidr_blocks = ["10.0.0.0/8"]
        "#}
    };
    let rule = formatdoc! {r#"
        resource "aws_security_group_rule" "ssh" {{
          security_group_id = "sg-0123456789abcdef0"
          type              = "ingress"
          {}
        }}
    "#, ports(22)};
    let repository = Repository::new(&[("a", &group("")), ("b", &rule)]);
    let id = "sg-0123456789abcdef0";
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:security-group/{id}");
    let attributes = serde_json::json!({ "id": id, "arn": arn, "name": "web", "ingress": [] });
    repository.import_state("a", &[("aws_security_group.web", attributes)]);
    let attributes = serde_json::json!({
        "security_group_id": id, "type": "ingress", "from_port": 22, "to_port": 22,
        "protocol": "tcp", "cidr_blocks": ["10.0.0.0/8"],
    });
    repository.import_state("b", &[("aws_security_group_rule.ssh", attributes)]);
    repository.write(
        "a/main.tf",
        group(&format!("  ingress {{\n{}}}\n", ports(443))),
    );
    let report = repository.run("check --since=HEAD").out;
    assert!(report.contains("--> a/main.tf:3:3"), "{report}");
    let mut editor = TestEditor::start(repository.root());
    editor.open("a/main.tf");
    let problems = editor.problems("a/main.tf");
    assert!(
        matches!(&problems[..], [it] if it.starts_with("3 ")),
        "{problems:?}"
    );
}
