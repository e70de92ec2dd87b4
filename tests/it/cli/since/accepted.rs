//! Tests that an `allow` comment above the underlined line suppresses a problem, both in the editor
//! and in `check --since`. Unless a test says otherwise, stack `a` owns an object and `b` reads it.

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

fn topic_with_argument(argument: &str) -> String {
    TOPIC.replace("{\n", &format!("{{\n  {argument}\n"))
}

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
    let keys =
        topic_with_argument(r#"for_each = toset(["sales"])"#).replace(r#"= "sales""#, "= each.key");
    let map = OUTPUT.replace("\"x\"", "{ x = 1 }");
    // Each case is the code of stacks `a` and `b`, followed by the edit to `a`.
    for (owner, reader, old, new) in [
        (
            &*topic_with_argument("count = 1"),
            TOPIC_LOOKUP,
            "= 1",
            "= 0",
        ),
        (&module_call("count = 1"), TOPIC_LOOKUP, "= 1", "= 0"),
        (&keys, TOPIC_LOOKUP, "[\"sales", "[\"orders"),
        (NETWORK, SUBNET_LOOKUP, r#"Tier = "db""#, r#"Tier = "data""#),
        (
            &map,
            &remote_state("a").replace("outputs.id", "outputs.id.x"),
            "x =",
            "y =",
        ),
        (OUTPUT, &remote_state("a"), "\"id\"", "\"key\""),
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
        suppress_first_problem(&repository, "a/main.tf");
        assert_no_findings(&repository);
    }
}

#[test]
fn allow_comment_suppresses_unknown_scope_note_on_a_pasted_block() {
    let repository = Repository::new(&[("a", TOPIC), ("b", "")]);
    for file in ["a/setup.tf", "b/setup.tf"] {
        repository.edit(file, "allowed_account_ids", "# allowed_account_ids");
    }
    repository.commit();
    repository.write("b/main.tf", TOPIC);
    // Bypass `Repository::run`, which compares the report with the editor, because the report shows
    // this note at both backends.
    let report = run(repository.root(), &["check", "--since=HEAD"]).out;
    assert!(report.contains("unknown-scope"), "{report}");
    suppress_first_problem(&repository, "b/main.tf");
    assert_no_findings(&repository);
}

#[test]
fn comment_and_baseline_still_suppress_after_the_apply_but_only_for_their_edit() {
    let named = |name: &str| TOPIC.replace(r#"= "sales""#, &format!("= {name}"));
    let with_variable = named("var.n") + "variable \"n\" {}\n";
    // Each case is the `main.tf` of stack `a`, and another file that determines the topic's name.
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
        repository.run("check --write-baseline empty.json");
        repository.edit(file, r#"= "sales""#, r#"= "orders""#);
        // A comment on an unrelated edit must not suppress the finding.
        repository.edit("a/other.tf", "  other = 1", &format!("{ALLOW}  other = 2"));
        repository.run("check --write-baseline known.json");

        apply("orders");
        assert_eq!(
            repository.findings("--since=HEAD --baseline=empty.json"),
            BREAKS_READER_WARNING,
            "{file}"
        );
        assert_eq!(
            repository.findings("--since=HEAD --baseline=known.json"),
            NOTHING,
            "{file}"
        );
        apply("sales");
        suppress_first_problem(&repository, file);
        assert_no_findings(&repository);
        apply("orders");
        assert_no_findings(&repository);
    }
}

#[test]
fn deleted_output_is_suppressed_once_every_consumer_has_an_allow_comment() {
    let repository = Repository::new(&[
        ("a", OUTPUT),
        ("b", &remote_state("a")),
        ("c", &remote_state("a")),
    ]);
    repository.write("a/main.tf", "\n");
    let comment = indoc! {r#"
        # gantrycd-ls: allow breaks-reader, missing-output
        output ""#};
    repository.edit("b/main.tf", "output \"", comment);
    assert_eq!(
        repository.new_findings(),
        [BREAKS_READER_WARNING[0], "warning missing-output c"]
    );
    repository.edit("c/main.tf", "output \"", comment);
    assert_no_findings(&repository);
}

#[test]
fn existing_allow_comment_on_a_neighboring_block_does_not_suppress_a_deletion() {
    for owner in [[TOPIC, ALLOW, BUCKET], [ALLOW, BUCKET, TOPIC]] {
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
fn one_allow_comment_suppresses_the_move_of_one_object_but_not_of_two() {
    let two = [BUCKET, &BUCKET.replace("logs", "mail")].concat();
    for (blocks, remaining) in [
        (BUCKET, &NOTHING[..]),
        (&two, &["warning unfinished-move b"]),
    ] {
        let repository = Repository::new(&[("a", blocks), ("b", "")]);
        repository.write("a/main.tf", "\n");
        repository.write("b/main.tf", blocks);
        suppress_first_problem(&repository, "a/main.tf");
        assert_eq!(repository.new_findings(), remaining);
    }
}

#[test]
fn allow_comment_in_either_stack_suppresses_a_new_dependency_cycle() {
    for file in ["a/main.tf", "b/main.tf"] {
        let repository = Repository::new(&[("a", &remote_state("b")), ("b", OUTPUT)]);
        repository.write("b/main.tf", remote_state("a"));
        assert_eq!(repository.new_findings().len(), 2);
        suppress_first_problem(&repository, file);
        assert_no_findings(&repository);
    }
}
