//! Tests that an `allow` comment above the underlined line suppresses the problem, both in the
//! editor and in `check --since`.

use indoc::{formatdoc, indoc};

use super::deployed::{NETWORK, SEARCH, WARNING};
use super::early_apply::{topic, with_applied_reader};
use super::*;

const ALLOW: &str = "# gantrycd-ls: allow breaks-reader\n";
const OUTPUT: &str = indoc! {r#"
    output "id" {
      value = "x"
    }
"#};

/// Types the comment above the first problem of a file.
#[track_caller]
fn accept_first_problem(repository: &Repository, file: &str) {
    let mut editor = TestEditor::start(repository.root());
    editor.open(file);
    let problem = editor.problems(file).swap_remove(0);
    let words: Vec<_> = problem.split([' ', ':']).collect();
    let line = words[0].parse::<u32>().unwrap() - 1;
    let comment = format!("# gantrycd-ls: allow {}\n", words[2]);
    editor.edit(file, &[([line, 0, line, 0], &comment)]);
    editor.save(file);
}

#[track_caller]
fn assert_quiet(repository: &Repository) {
    let diff = repository.git("diff");
    assert_eq!(repository.new_findings(), NOTHING, "{diff}");
    assert_eq!(
        TestEditor::start(repository.root()).all_problems(),
        NOTHING,
        "{diff}"
    );
}

fn with_argument(argument: &str) -> String {
    TOPIC.replace("{\n", &format!("{{\n  {argument}\n"))
}

fn call(argument: &str) -> String {
    formatdoc! {r#"
        module "m" {{
          source = "../m"
          {argument}
        }}
    "#}
}

#[test]
fn the_comment_works_for_each_kind_of_edit() {
    let keys =
        with_argument(r#"for_each = toset(["sales"])"#).replace(r#"= "sales""#, "= each.key");
    let map = OUTPUT.replace("\"x\"", "{ x = 1 }");
    for (owner, reader, old, new) in [
        (&*with_argument("count = 1"), READER, "= 1", "= 0"),
        (&call("count = 1"), READER, "= 1", "= 0"),
        (&keys, READER, "[\"sales", "[\"orders"),
        (NETWORK, SEARCH, r#"Tier = "db""#, r#"Tier = "data""#),
        (
            &map,
            &remote_state("a").replace("outputs.id", "outputs.id.x"),
            "x =",
            "y =",
        ),
        (OUTPUT, &remote_state("a"), "\"id\"", "\"key\""),
        (&format!("{TOPIC}\n{BUCKET}"), READER, TOPIC, ""),
        (&format!("{BUCKET}\n{TOPIC}"), READER, TOPIC, ""),
    ] {
        let repository = Repository::new(&[("a", owner), ("b", reader)]);
        if owner.starts_with("module") {
            repository.write("m/main.tf", TOPIC);
            repository.commit();
        }
        repository.edit("a/main.tf", old, new);
        assert_eq!(repository.new_findings()[0], WARNING[0], "{owner}");
        accept_first_problem(&repository, "a/main.tf");
        assert_quiet(&repository);
    }
}

#[test]
fn the_comment_works_for_a_typed_copy_with_an_unknown_scope() {
    let repository = Repository::new(&[("a", TOPIC), ("b", "")]);
    for file in ["a/setup.tf", "b/setup.tf"] {
        repository.edit(file, "allowed_account_ids", "# allowed_account_ids");
    }
    repository.commit();
    repository.write("b/main.tf", TOPIC);
    // The report has this note at both backends, so it is not compared with the editor.
    let report = run(repository.root(), &["check", "--since=HEAD"]).out;
    assert!(report.contains("unknown-scope"), "{report}");
    accept_first_problem(&repository, "b/main.tf");
    assert_quiet(&repository);
}

#[test]
fn a_comment_and_a_baseline_outlast_the_apply_but_accept_no_other_edit() {
    let named = |name: &str| TOPIC.replace(r#"= "sales""#, &format!("= {name}"));
    let with_variable = named("var.n") + "variable \"n\" {}\n";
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
        ("", "a/call.tf", &call(r#"n = "sales""#)),
    ] {
        let repository = Repository::new(&[("a", owner), ("b", READER)]);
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
        repository.edit("a/other.tf", "  other = 1", &format!("{ALLOW}  other = 2"));
        repository.run("check --write-baseline known.json");

        apply("orders");
        assert_eq!(
            repository.findings("--since=HEAD --baseline=empty.json"),
            WARNING,
            "{file}"
        );
        assert_eq!(
            repository.findings("--since=HEAD --baseline=known.json"),
            NOTHING,
            "{file}"
        );
        apply("sales");
        accept_first_problem(&repository, file);
        assert_quiet(&repository);
        apply("orders");
        assert_quiet(&repository);
    }
}

#[test]
fn a_comment_at_each_reader_accepts_a_deleted_output() {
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
        [WARNING[0], "warning missing-output c"]
    );
    repository.edit("c/main.tf", "output \"", comment);
    assert_quiet(&repository);
}

#[test]
fn the_old_comment_of_a_neighbour_accepts_no_deletion() {
    for owner in [[TOPIC, ALLOW, BUCKET], [ALLOW, BUCKET, TOPIC]] {
        let repository = with_applied_reader(&owner.concat());
        repository.edit("a/main.tf", TOPIC, "");
        assert_eq!(repository.new_findings(), ["error breaks-reader a"]);
        assert_eq!(TestEditor::start(repository.root()).all_problems().len(), 1);
    }
}

#[test]
fn a_duplicate_needs_the_comment_at_each_block() {
    let repository = Repository::new(&[("a", BUCKET), ("b", "")]);
    repository.write("b/main.tf", BUCKET);
    accept_first_problem(&repository, "b/main.tf");
    assert_eq!(repository.new_findings(), ["error duplicate-identity a"]);
    accept_first_problem(&repository, "a/main.tf");
    assert_quiet(&repository);
}

#[test]
fn one_comment_accepts_the_move_of_one_object_but_not_of_two() {
    let two = [BUCKET, &BUCKET.replace("logs", "mail")].concat();
    for (blocks, remaining) in [
        (BUCKET, &NOTHING[..]),
        (&two, &["warning unfinished-move b"]),
    ] {
        let repository = Repository::new(&[("a", blocks), ("b", "")]);
        repository.write("a/main.tf", "\n");
        repository.write("b/main.tf", blocks);
        accept_first_problem(&repository, "a/main.tf");
        assert_eq!(repository.new_findings(), remaining);
    }
}

#[test]
fn a_comment_at_either_read_accepts_a_new_cycle() {
    for file in ["a/main.tf", "b/main.tf"] {
        let repository = Repository::new(&[("a", &remote_state("b")), ("b", OUTPUT)]);
        repository.write("b/main.tf", remote_state("a"));
        assert_eq!(repository.new_findings().len(), 2);
        accept_first_problem(&repository, file);
        assert_quiet(&repository);
    }
}
