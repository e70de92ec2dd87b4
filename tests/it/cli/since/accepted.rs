//! Tests that a `# gantrycd-ls: allow` comment suppresses each kind of finding, both in the editor
//! and in `check --since`. Unless a test says otherwise, stack `a` owns an object and `b` reads it.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. `remote_state(KEY)` reads the output `id` from the state with that backend key.
//! Findings are listed as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::deployed::{BREAKS_READER_WARNING, NETWORK, SUBNET_LOOKUP};
use super::early_apply::{topic, with_applied_reader};
use super::*;

const ALLOW: &str = "# gantrycd-ls: allow breaks-reader\n";
const OUTPUT: &str = indoc! {r#"
    output "id" {
      value = "x"
    }
"#};

/// Types an `allow` comment above the first diagnostic in `file`, and saves the file.
#[track_caller]
fn suppress_first_problem(repository: &Repository, file: &str) {
    let mut editor = TestEditor::start(repository.root());
    editor.open(file);
    let problem = editor.problems(file).swap_remove(0);
    // The diagnostic is formatted as `LINE SEVERITY CODE`.
    let words: Vec<_> = problem.split([' ', ':']).collect();
    let line = words[0].parse::<u32>().unwrap() - 1;
    let comment = format!("# gantrycd-ls: allow {}\n", words[2]);
    editor.edit(file, &[([line, 0, line, 0], &comment)]);
    editor.save(file);
}

/// Asserts that neither `check --since` nor the editor reports anything.
#[track_caller]
fn assert_no_findings(repository: &Repository) {
    let diff = repository.git("diff");
    assert_eq!(repository.new_findings(), NOTHING, "{diff}");
    assert_eq!(
        TestEditor::start(repository.root()).all_problems(),
        NOTHING,
        "{diff}"
    );
}

/// Returns the topic's block with one more argument.
fn topic_with_argument(argument: &str) -> String {
    TOPIC.replace("{\n", &format!("{{\n  {argument}\n"))
}

/// Returns a call of the module in directory `m`, which the test has to write.
fn module_call(argument: &str) -> String {
    formatdoc! {r#"
        module "m" {{
          source = "../m"
          {argument}
        }}
    "#}
}

#[test]
fn allow_comment_suppresses_each_kind_of_breaking_edit() {
    // A topic with `for_each = toset(["sales"])` and `name = each.key`, and an output whose value
    // is the map `{ x = 1 }`.
    let topic_per_key =
        topic_with_argument(r#"for_each = toset(["sales"])"#).replace(r#"= "sales""#, "= each.key");
    let map_output = OUTPUT.replace("\"x\"", "{ x = 1 }");
    // Each case is the code of stacks `a` and `b`, then the text to replace in `a` and its
    // replacement.
    for (owner, reader, old, new) in [
        // `count` drops to zero, on the topic or on its module call.
        (
            &*topic_with_argument("count = 1"),
            TOPIC_LOOKUP,
            "= 1",
            "= 0",
        ),
        (&module_call("count = 1"), TOPIC_LOOKUP, "= 1", "= 0"),
        // A `for_each` key changes.
        (&topic_per_key, TOPIC_LOOKUP, "[\"sales", "[\"orders"),
        // A subnet loses the tag that `b` looks it up by.
        (NETWORK, SUBNET_LOOKUP, r#"Tier = "db""#, r#"Tier = "data""#),
        // An output's key, or the output itself, is renamed.
        (
            &map_output,
            &remote_state("a").replace("outputs.id", "outputs.id.x"),
            "x =",
            "y =",
        ),
        (OUTPUT, &remote_state("a"), "\"id\"", "\"key\""),
        // The topic is deleted, from the start or the end of the file.
        (&format!("{TOPIC}\n{BUCKET}"), TOPIC_LOOKUP, TOPIC, ""),
        (&format!("{BUCKET}\n{TOPIC}"), TOPIC_LOOKUP, TOPIC, ""),
    ] {
        let repository = Repository::new(&[("a", owner), ("b", reader)]);
        if owner.starts_with("module") {
            repository.write("m/main.tf", TOPIC);
            repository.commit();
        }
        repository.edit("a/main.tf", old, new);
        assert_eq!(
            repository.new_findings()[0],
            BREAKS_READER_WARNING[0],
            "{owner}"
        );
        repository.accept_from_report();
        assert_no_findings(&repository);
    }
}

#[test]
fn allow_comment_suppresses_unknown_scope_note_on_a_pasted_block() {
    let repository = Repository::new(&[("a", TOPIC), ("b", "")]);
    // Without `allowed_account_ids` in the provider blocks, both accounts are unknown.
    for file in ["a/setup.tf", "b/setup.tf"] {
        repository.edit(file, "allowed_account_ids", "# allowed_account_ids");
    }
    repository.commit();
    repository.write("b/main.tf", TOPIC);
    // `Repository::run` would assert that the editor agrees with the report. Bypass it, because the
    // report shows this note at both backends rather than on the pasted block.
    let report = run(repository.root(), &["check", "--since=HEAD"]).out;
    assert!(report.contains("unknown-scope"), "{report}");
    suppress_first_problem(&repository, "b/main.tf");
    assert_no_findings(&repository);
}

#[test]
fn rename_suppressed_by_a_comment_stays_suppressed_after_it_is_applied() {
    // Returns the topic with this expression as its `name`.
    let named = |name: &str| TOPIC.replace(r#"= "sales""#, &format!("= {name}"));
    let with_variable = named("var.n") + "variable \"n\" {}\n";
    // Each case is the `main.tf` of stack `a`, and the path and text of another file that
    // determines the topic's name.
    for (owner, file, text) in [
        ("", "a/topic.tf", TOPIC),
        (
            &named("local.n"),
            "a/locals.tf",
            indoc! {r#"
                locals {
                  n = "sales"
                }
            "#},
        ),
        (&with_variable, "a/terraform.tfvars", "n = \"sales\"\n"),
        ("", "a/call.tf", &module_call(r#"n = "sales""#)),
    ] {
        let repository = Repository::new(&[("a", owner), ("b", TOPIC_LOOKUP)]);
        let mut address = "aws_sns_topic.sales";
        if text.starts_with("module") {
            repository.write("m/main.tf", &with_variable);
            address = "module.m.aws_sns_topic.sales";
        }
        repository.write(file, text);
        repository.write(
            "a/other.tf",
            indoc! {"
                locals {
                  other = 1
                }
            "},
        );
        repository.commit();
        let apply = |name| repository.import_state("a", &[(address, topic(name))]);
        apply("sales");
        repository.import_state("b", &[("data.aws_sns_topic.sales", topic("sales"))]);
        repository.edit(file, r#"= "sales""#, r#"= "orders""#);
        // A comment on an unrelated edit must not suppress the finding.
        repository.edit("a/other.tf", "  other = 1", &format!("{ALLOW}  other = 2"));
        apply("orders");
        assert_eq!(repository.new_findings(), BREAKS_READER_WARNING, "{file}");

        // Go back to before the apply, and suppress the rename.
        apply("sales");
        repository.accept_in_editor(file);
        assert_no_findings(&repository);
        apply("orders");
        assert_no_findings(&repository);
    }
}

#[test]
fn deleted_output_is_suppressed_once_comments_name_every_consumer() {
    let repository = Repository::new(&[
        ("a", OUTPUT),
        ("b", &remote_state("a")),
        ("c", &remote_state("a")),
    ]);
    let allow_for =
        |stack| format!("# gantrycd-ls: allow breaks-reader a/output.id delete for {stack}\n");
    repository.write("a/main.tf", allow_for("b"));
    assert_eq!(repository.new_findings()[0], BREAKS_READER_WARNING[0]);
    repository.write("c/allow.tf", allow_for("c"));
    assert_no_findings(&repository);
}

#[test]
fn existing_allow_comment_on_a_neighboring_block_does_not_suppress_a_deletion() {
    // The comment belongs to the bucket, which comes after or before the deleted topic.
    for owner in [[TOPIC, ALLOW, BUCKET], [ALLOW, BUCKET, TOPIC]] {
        // Both stacks have state, which makes the finding an error.
        let repository = with_applied_reader(&owner.concat());
        repository.edit("a/main.tf", TOPIC, "");
        assert_eq!(repository.new_findings(), ["error breaks-reader a"]);
        assert_eq!(TestEditor::start(repository.root()).all_problems().len(), 1);
    }
}

#[test]
fn duplicate_is_suppressed_only_when_both_blocks_have_an_allow_comment() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    repository.write("b/main.tf", BUCKET);
    suppress_first_problem(&repository, "b/main.tf");
    assert_eq!(repository.new_findings(), ["error duplicate-identity a"]);
    suppress_first_problem(&repository, "a/main.tf");
    assert_no_findings(&repository);
}

#[test]
fn one_allow_comment_does_not_suppress_the_unfinished_move_of_a_second_bucket() {
    // The buckets `shop-logs` and `shop-mail`. Each case moves its blocks from `a` to `b`, adds one
    // comment, and lists the findings that remain.
    let two_buckets = [BUCKET, &BUCKET.replace("logs", "mail")].concat();
    for (blocks, remaining) in [
        (BUCKET, &["information apply-order b"][..]),
        (
            &two_buckets,
            &[
                "warning unfinished-move a",
                "information apply-order b",
                "warning unfinished-move b",
            ],
        ),
    ] {
        let repository = Repository::new(&[("a", blocks), ("b", "")]);
        let comment = "# gantrycd-ls: allow unfinished-move a/aws_s3_bucket.logs delete\n";
        repository.write("a/main.tf", comment);
        repository.write("b/main.tf", blocks);
        assert_eq!(repository.new_findings(), remaining);
    }
}

#[test]
fn allow_comment_in_either_stack_suppresses_a_new_dependency_cycle() {
    for file in ["a/main.tf", "b/main.tf"] {
        let repository = Repository::new(&[("a", &remote_state("b")), ("b", OUTPUT)]);
        repository.write("b/main.tf", remote_state("a"));
        // The stacks now read each other's state, and the cycle is reported in both.
        assert_eq!(repository.new_findings().len(), 2);
        suppress_first_problem(&repository, file);
        assert_no_findings(&repository);
    }
}
