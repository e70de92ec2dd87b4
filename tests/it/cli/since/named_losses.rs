//! Tests that an `allow` comment accepts exactly the losses that it names, and that reports list
//! them.
//!
//! Findings are listed as `SEVERITY CODE STACK`. Stacks have no state unless a test imports one.

use indoc::{formatdoc, indoc};

use super::losses::{
    LOSS, TABLE, TABLE_LOOKUP, check_before_apply, check_plan, table_attributes, with_applied_table,
};
use super::*;

const ALLOW: &str = "# gantrycd-ls: allow data-loss";
const FARES: &str = "a/aws_dynamodb_table.fares";
const CALL: &str = "module \"m\" {\n  source = \"../m\"\n}\n";

/// Returns a block with one table for each of the `keys`, which are written as in a list.
fn tables(keys: &str) -> String {
    formatdoc! {r#"
        resource "aws_dynamodb_table" "all" {{
          for_each = toset([{keys}])
          name     = "t-${{md5(each.key)}}"
        }}
    "#}
}

/// Returns the `accepted` field of the JSON report.
fn list_accepted(repository: &Repository) -> Vec<Value> {
    let report = json(&repository.run("check --since=HEAD --format=json"));
    report["accepted"].as_array().unwrap().clone()
}

#[test]
fn report_and_quick_fix_accept_a_deleted_file_module_call_or_key() {
    // Each case is the old and new `main.tf` (`None` deletes it), and the address that is lost.
    let key = |key: &str| format!("aws_dynamodb_table.all[{key:?}]");
    for (old, new, address) in [
        (TABLE, None, "aws_dynamodb_table.fares"),
        (CALL, Some("\n"), "module.m.aws_dynamodb_table.fares"),
        (
            &tables(r#""eu", "us""#),
            Some(&tables(r#""eu""#)),
            &key("us"),
        ),
        // A key can contain anything that separates or ends the words of a comment.
        (
            &tables(r#""eu", "a/b, c -- #d for""#),
            Some(&tables(r#""eu""#)),
            &key("a/b, c -- #d for"),
        ),
    ] {
        for is_in_editor in [false, true] {
            let repository = Repository::new(&[("a", old)]);
            repository.write("m/main.tf", TABLE);
            repository.write("m/variables.tf", "");
            repository.commit();
            match new {
                Some(code) => repository.write("a/main.tf", code),
                None => repository.remove("a/main.tf"),
            }
            assert_eq!(repository.findings("--since=HEAD"), LOSS, "{address}");
            if is_in_editor {
                repository.accept_in_editor(new.map_or("a/setup.tf", |_| "a/main.tf"));
            } else {
                repository.accept_from_report();
            }
            assert_eq!(repository.findings("--since=HEAD"), NOTHING, "{address}");
            let accepted = list_accepted(&repository);
            assert_eq!(
                Vec::from_iter(accepted.iter().map(|it| &it["address"])),
                [address]
            );
            // Nothing but comments was added.
            let diff = repository.git("diff --ignore-blank-lines -I gantrycd-ls -- a/setup.tf m");
            assert_eq!(diff, "");
        }
    }
}

#[test]
fn one_report_accepts_thirty_stores() {
    let code = String::from_iter((0..30).map(|it| TABLE.replace("fares", &format!("t{it}"))));
    let repository = Repository::new(&[("a", &code)]);
    repository.write("a/main.tf", "\n");
    repository.accept_from_report();
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);
    assert_eq!(list_accepted(&repository).len(), 30);
}

#[test]
fn comment_must_name_the_stack_the_object_and_the_cause() {
    for (comment, is_accepted) in [
        ("data-loss a/aws_dynamodb_table.fares hash_key", true),
        (
            "data-loss a/aws_dynamodb_table.fares name, hash_key -- why",
            true,
        ),
        ("data-loss a/aws_dynamodb_table.* *", true),
        ("data-loss */* hash_key", true),
        ("data-loss", false),
        ("data-loss a/aws_dynamodb_table.fares", false),
        ("data-loss a/aws_dynamodb_table.fares name", false),
        ("data-loss a/aws_dynamodb_table.fares delete", false),
        ("data-loss a/aws_dynamodb_table.fare hash_key", false),
        ("data-loss a/aws_dynamodb_table hash_key", false),
        ("data-loss b/aws_dynamodb_table.fares hash_key", false),
        ("data-loss -- a/aws_dynamodb_table.fares hash_key", false),
        ("breaks-reader a/aws_dynamodb_table.fares hash_key", false),
    ] {
        let repository = with_applied_table(TABLE);
        let code = TABLE.replace("\"id\"", "\"day\"");
        repository.write(
            "a/main.tf",
            format!("# gantrycd-ls: allow {comment}\n{code}"),
        );
        for options in ["check", "check --since=HEAD"] {
            assert_eq!(
                repository.run(options).code == Some(0),
                is_accepted,
                "{comment}"
            );
        }
        repository.commit();
        let findings = check_before_apply(&repository, &["delete", "create"]);
        assert_eq!(findings.is_empty(), is_accepted, "{comment}");
    }
}

#[test]
fn comment_that_is_copied_to_another_stack_accepts_nothing_there() {
    let repository = Repository::new(&[("a--staging", TABLE), ("a--prod", TABLE)]);
    repository.edit("a--prod/setup.tf", "111122223333", "444455556666");
    repository.commit();
    repository.edit("a--staging/main.tf", "\"id\"", "\"day\"");
    repository.accept_from_report();
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);
    repository.commit();
    repository.write("a--prod/main.tf", repository.read("a--staging/main.tf"));
    let findings = repository.findings("--since=HEAD --only=data-loss");
    assert_eq!(findings, ["warning data-loss a--prod"]);
}

#[test]
fn consumer_that_turns_up_later_has_to_be_named_too() {
    let repository = Repository::new(&[("a", TABLE), ("b", TABLE_LOOKUP), ("c", "")]);
    repository.write("a/main.tf", "\n");
    repository.accept_from_report();
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);
    repository.write("c/main.tf", TABLE_LOOKUP);
    assert_eq!(repository.run("check --since=HEAD").code, Some(1));
    repository.accept_from_report();
    assert_eq!(
        list_accepted(&repository)[0]["consumers"],
        json!(["b", "c"])
    );
}

#[test]
fn quick_fix_replaces_a_comment_that_names_nothing_and_keeps_its_reason() {
    let repository = with_applied_table(TABLE);
    let code = TABLE.replace("\"id\"", "\"day\"");
    repository.write("a/main.tf", format!("{ALLOW} -- test data\n{code}"));
    let named = format!("{ALLOW} {FARES} hash_key");
    assert!(repository.run("check --since=HEAD").out.contains(&named));
    repository.accept_in_editor("a/main.tf");
    let fixed = repository.read("a/main.tf");
    let comments = Vec::from_iter(
        fixed
            .lines()
            .map(str::trim)
            .filter(|it| it.starts_with('#')),
    );
    assert_eq!(comments, [format!("{named} -- test data")]);
    assert_eq!(repository.findings("--since=HEAD"), NOTHING);
}

#[test]
fn no_quick_fix_accepts_the_loss_of_a_block_that_was_only_renamed() {
    let repository = with_applied_table(TABLE);
    repository.edit("a/main.tf", "\"fares\" {", "\"prices\" {");
    let actions = TestEditor::start(repository.root()).code_actions("a/main.tf", WHOLE_FILE, None);
    assert_contains_but_not(&json!(actions).to_string(), "moved {", "gantrycd-ls: allow");
}

#[test]
fn passing_reports_list_each_accepted_loss_with_its_reason() {
    let repository = with_applied_table(TABLE);
    repository.write(
        "a/main.tf",
        format!("{ALLOW} {FARES} delete -- exported in May\n"),
    );
    for options in ["", "--since=HEAD "] {
        for format in ["text", "markdown"] {
            let report = repository.run(&format!("check {options}--format={format}"));
            let mut lines = report
                .out
                .lines()
                .filter(|it| it.contains("aws_dynamodb_table.fares"));
            let line = lines.next().unwrap_or_default();
            assert!(
                line.contains("exported in May") && lines.next().is_none(),
                "{report:?}"
            );
            assert_eq!(report.code, Some(0));
        }
    }
    let accepted = &list_accepted(&repository)[0];
    assert_eq!(
        json!(["stack", "address", "cause", "codes", "reason"].map(|it| &accepted[it])),
        json!([
            "a",
            "aws_dynamodb_table.fares",
            "delete",
            ["data-loss"],
            "exported in May"
        ])
    );
}

#[test]
fn comment_is_only_called_spent_if_state_shows_that_nothing_is_pending() {
    let repository = Repository::new(&[("a", &format!("{ALLOW} {FARES} delete\n{TOPIC}"))]);
    assert_eq!(repository.findings(""), NOTHING);
    repository.import_state("a", &[("aws_dynamodb_table.fares", table_attributes("id"))]);
    assert_eq!(repository.findings(""), NOTHING);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic)]);
    assert_eq!(repository.findings(""), ["hint unused-ignore"]);
    let actions =
        TestEditor::start(repository.root()).code_actions("a/main.tf", [0, 5, 0, 5], None);
    let edits = actions[0]["edit"]["changes"].as_object().unwrap();
    let edit = &edits.values().next().unwrap()[0];
    assert_eq!(
        (&edit["newText"], &edit["range"]["end"]["line"]),
        (&json!(""), &json!(1))
    );
}

#[test]
fn mistyped_name_is_reported_with_the_name_that_would_match() {
    let repository = with_applied_table(TABLE);
    repository.write(
        "a/main.tf",
        format!("{ALLOW} a/aws_dynamodb_table.fare delete\n"),
    );
    let report = json(&repository.run("check --since=HEAD --format=json --only=unused-ignore"));
    let message = report["findings"][0]["message"].as_str().unwrap();
    assert!(message.contains(&format!("`{FARES} delete`")), "{message}");
}

#[test]
fn baseline_only_hides_a_loss_that_the_base_has_too() {
    let repository = with_applied_table(TABLE);
    repository.edit("a/main.tf", "\"id\"", "\"day\"");
    repository.run("check --write-baseline=known.json");
    repository.commit();
    assert_eq!(repository.findings("--baseline=known.json"), NOTHING);

    // The first replacement is applied, and a later change replaces the table again.
    repository.import_state(
        "a",
        &[("aws_dynamodb_table.fares", table_attributes("day"))],
    );
    repository.edit("a/main.tf", "\"day\"", "\"hour\"");
    assert_eq!(
        repository.findings("--since=HEAD --baseline=known.json"),
        LOSS
    );
}

#[test]
fn shifted_count_is_reported_with_every_instance_that_it_loses() {
    let buckets = indoc! {r#"
        locals { names = ["kiln-one", "kiln-two", "kiln-three"] }
        resource "aws_s3_bucket" "site" {
          count  = length(local.names)
          bucket = local.names[count.index]
        }
    "#};
    let repository = Repository::new(&[("a", buckets)]);
    repository.edit("a/main.tf", "\"kiln-one\", ", "");
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let group = &report["findings"][0]["group"];
    assert!(
        group["title"].as_str().unwrap().contains("3 buckets"),
        "{group}"
    );
    repository.accept_from_report();
    let accepted = list_accepted(&repository);
    let causes = Vec::from_iter(accepted.iter().map(|it| &it["cause"]));
    assert_eq!(causes, ["bucket", "bucket", "delete"]);
}

#[test]
fn comment_for_an_applied_taint_does_not_accept_the_next_one() {
    for (reason, cause) in [
        ("replace_because_tainted", "tainted"),
        ("replace_by_request", "requested"),
    ] {
        let repository = with_applied_table(TABLE);
        let change = json!({ "actions": ["delete", "create"], "after": table_attributes("id") });
        let entry = json!({ "action_reason": reason, "change": change });
        repository.write("a/allow.tf", format!("{ALLOW} {FARES} {cause}\n"));
        repository.commit();
        assert_eq!(check_plan(&repository, entry.clone()), NOTHING, "{cause}");
        repository.write("README.md", "");
        repository.commit();
        assert_eq!(check_plan(&repository, entry), LOSS, "{cause}");
    }
}

#[test]
fn pending_loss_is_listed_for_the_changes_that_accept_it_or_edit_its_stack() {
    let repository = with_applied_table(TABLE);
    repository.add_stack("b", "");
    repository.write("a/main.tf", "\n");
    repository.commit();
    for (file, text, count) in [
        ("b/allow.tf", format!("{ALLOW} {FARES} delete\n"), 1),
        ("b/main.tf", BUCKET.to_owned(), 0),
        ("a/main.tf", TOPIC.to_owned(), 1),
    ] {
        repository.write(file, text);
        assert_eq!(list_accepted(&repository).len(), count, "{file}");
        repository.commit();
    }
}
