//! Tests that a breaking change can't slip past `check` or `affected`, whichever file causes it.
//! They cover data files, files that Git ignores or doesn't track, path arguments, baselines, and
//! stacks that are only affected through another stack.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, `TOPIC_LOOKUP` reads it, and `BUCKET` declares the bucket
//! `shop-logs`. `remote_state(KEY)` reads the output `id` of the stack with that backend key.
//! `findings` runs `check` with the given arguments, and `new_findings` runs `check --since=HEAD`.
//! Findings are written as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

const BREAKS_READER: [&str; 1] = ["error breaks-reader a"];
const CALL: &str = r#"module "m" { source = "../modules/m" }"#;
const NAME_FROM_MODULE: &str = "module.m.name";

/// Commits and applies stack `a`, whose topic is named by the expression `name`, stack `b`, which
/// reads the topic `sales`, and an unrelated stack `c`. `rest` is more code for `a`, and `files`
/// are extra files as pairs of a path and its contents.
fn with_topic_named(name: &str, rest: &str, files: &[(&str, &str)]) -> Repository {
    let owner = formatdoc! {r#"
        resource "aws_sns_topic" "sales" {{ name = {name} }}
        {rest}
    "#};
    let repository = Repository::new(&[("a", &owner), ("b", TOPIC_LOOKUP), ("c", BUCKET)]);
    for (path, text) in files {
        repository.write(path, text);
    }
    repository.commit();
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    repository
}

#[test]
fn path_argument_selects_the_stacks_that_read_that_file_or_a_file_in_that_directory() {
    // Each case is the topic's name expression, more code for stack `a`, and the path and contents
    // of the file that the name comes from.
    for (name, rest, path, text) in [
        (
            NAME_FROM_MODULE,
            CALL,
            "modules/m/main.tf",
            r#"output "name" { value = "sales" }"#,
        ),
        (
            r#"yamldecode(file("../conf/a/t.yaml")).name"#,
            "",
            "conf/a/t.yaml",
            "name: sales",
        ),
        // The file is only read indirectly, through the template below.
        (r#"templatefile("t.tpl", {})"#, "", "conf/a/name", "sales"),
    ] {
        let template = ("a/t.tpl", r#"${file("../conf/a/name")}"#);
        let repository =
            with_topic_named(name, rest, &[(path, text), template, ("conf/b/t.yaml", "")]);
        repository.edit(path, "sales", "orders");
        assert_eq!(repository.new_findings(), BREAKS_READER, "{path}");
        // Pass the file, its directory, and the directory above that.
        for part in std::path::Path::new(path).ancestors().take(3) {
            let part = part.to_str().unwrap();
            assert_eq!(repository.findings(part), BREAKS_READER, "{part}");
            assert_eq!(repository.run(&format!("affected {part}")).out, "a\n");
        }
        // Stack `a` doesn't use any of these paths.
        assert_eq!(repository.findings("c conf/b conf/b/t.yaml"), NOTHING);
    }
}

#[test]
fn breaking_edit_to_a_yaml_file_that_an_output_reads_is_reported_as_new_until_it_is_committed() {
    let owner = r#"output "id" { value = yamldecode(file("net.yaml")) }"#;
    // Stack `b` reads the key `vpc` of that output.
    let reader = remote_state("a").replace("outputs.id", "outputs.id.vpc");
    let repository = Repository::new(&[("a", owner), ("b", &reader)]);
    repository.write("a/net.yaml", "vpc: x");
    repository.commit();
    // Write the state by hand, because it has to include the output's type.
    let output = json!({ "value": { "vpc": "x" }, "type": ["object", { "vpc": "string" }] });
    let state = json!({ "version": 4, "serial": 1, "lineage": "a", "resources": [], "outputs": { "id": output } });
    repository.write("a.tfstate", state.to_string());
    assert_eq!(repository.run("import-state a a.tfstate").code, Some(0));
    repository.remove("a.tfstate");
    // The output loses the key `vpc`, which stack `b` reads.
    repository.write("a/net.yaml", "other: x");
    assert_eq!(repository.new_findings(), BREAKS_READER);
    // Once that is committed, a further edit to the file doesn't make the finding new again.
    repository.commit();
    repository.write("a/net.yaml", "other: z");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn breaking_change_from_a_gitignored_file_is_always_reported_as_new() {
    let files = [
        ("a/.gitignore", "*.tfvars"),
        ("a/terraform.tfvars", r#"name = "sales""#),
    ];
    let repository = with_topic_named("var.name", r#"variable "name" { default = "x" }"#, &files);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("a/terraform.tfvars", "sales", "orders");
    assert_eq!(repository.new_findings(), BREAKS_READER);
    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("no earlier version of `a/terraform.tfvars`"),
        "{text}"
    );
    // Git doesn't see the edit, so `affected` lists nothing.
    assert_eq!(repository.run("affected --since=HEAD").out, "");

    // Once the name no longer comes from the ignored file, the finding can be recognized as old.
    repository.edit("a/main.tf", "var.name", r#""orders""#);
    repository.commit();
    assert_eq!(repository.findings(""), BREAKS_READER);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn breaking_change_in_code_that_git_does_not_track_is_always_reported_as_new() {
    // The topic is `sales` in the state and `orders` in code that Git ignores, as if generated.
    for ignored in ["a", "a/main.tf"] {
        let repository = with_topic_named(r#""orders""#, "", &[(".git/info/exclude", ignored)]);
        repository.git(&format!("rm -r --cached {ignored}"));
        repository.commit();
        assert_eq!(repository.new_findings(), BREAKS_READER, "{ignored}");
    }
    // Here the new name comes from a module in a nested Git repository.
    let repository = with_topic_named(NAME_FROM_MODULE, CALL, &[]);
    repository.write("modules/m/main.tf", r#"output "name" { value = "orders" }"#);
    repository.git("-C modules init");
    assert_eq!(repository.new_findings(), BREAKS_READER);
}

#[test]
fn edit_is_found_in_an_assume_unchanged_or_skip_worktree_file() {
    for flag in ["assume-unchanged", "skip-worktree"] {
        let repository = with_topic_named(r#""sales""#, "", &[]);
        repository.git(&format!("update-index --{flag} a/main.tf c/main.tf"));
        repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
        assert_eq!(repository.new_findings(), BREAKS_READER, "{flag}");
        assert_eq!(repository.run("affected --since=HEAD").out, "a\n");
    }
}

#[test]
fn baselined_warning_is_reported_again_when_it_becomes_an_error() {
    // This module isn't downloaded and might declare the topic, so the breakage is uncertain.
    let missing_module = r#"module "m" { source = "example.com/acme/topic/aws" }"#;
    let repository = with_topic_named(r#""orders""#, "", &[("a/call.tf", missing_module)]);
    assert_eq!(repository.findings(""), ["warning breaks-reader a"]);
    repository.run("check --write-baseline=warning.json");
    assert_eq!(repository.findings("--baseline=warning.json"), NOTHING);
    // Without the module, the breakage is certain.
    repository.remove("a/call.tf");
    assert_eq!(
        repository.findings("--baseline=warning.json"),
        BREAKS_READER
    );
    assert_eq!(repository.new_findings(), BREAKS_READER);

    // A baseline records its uncertain findings in `unproven`. Older releases didn't write that
    // field, so their baselines suppress the error too.
    let mut older: Value = repository.read("warning.json").parse().unwrap();
    older["conflicts"]
        .as_object_mut()
        .unwrap()
        .remove("unproven")
        .unwrap();
    repository.write("older.json", older.to_string());
    assert_eq!(repository.findings("--baseline=older.json"), NOTHING);

    // A baselined error stays suppressed when it drops back to a warning.
    repository.run("check --write-baseline=error.json");
    repository.write("a/call.tf", missing_module);
    assert_eq!(repository.findings("--baseline=error.json"), NOTHING);
}

#[test]
fn checking_one_path_reports_the_broken_remote_state_or_dependency_cycle_that_it_causes() {
    let owner = r#"output "id" { value = 1 }"#;
    let repository = Repository::new(&[("a", owner), ("b", &remote_state("a")), ("c", "")]);
    let find =
        |path| repository.findings(&format!("--since=HEAD --exclude=abandoned-state {path}"));
    // Stack `a` changes its backend key, while stack `b` still reads the old one.
    repository.edit("a/setup.tf", r#""a""#, r#""new""#);
    for path in ["a", "a/setup.tf", "b"] {
        assert_eq!(find(path), ["warning missing-stack b"], "{path}");
    }
    assert_eq!(find("c"), NOTHING);

    // Restore the key, and let a variable file make `a` read `b`, which closes a cycle.
    repository.add_stack("a", &(remote_state("${var.key}") + r#"variable "key" {}"#));
    repository.write("a/terraform.tfvars", r#"key = "b""#);
    assert_eq!(find("a/terraform.tfvars"), ["warning dependency-cycle a"]);
}

#[test]
fn apply_order_follows_dependencies_through_an_unchanged_stack() {
    let [reads_a, reads_b] = ["a", "b"].map(remote_state);
    let owner = r#"output "id" { value = 1 }"#;
    let repository = Repository::new(&[
        ("a", owner),
        ("b", &reads_a),
        ("c", &reads_b),
        ("d", &reads_b),
    ]);
    // Stacks on the same line can be applied in parallel. `c` and `d` depend on `a` through `b`.
    assert_eq!(repository.run("affected --order a c d").out, "a\nc d\n");
    assert_eq!(repository.run("affected --order c d").out, "c d\n");
}

#[test]
fn affected_with_the_dependents_flag_lists_the_consumer_of_a_deleted_bucket() {
    // This object is in `shop-logs`, the bucket that `BUCKET` declares.
    let consumer = indoc! {r#"
        resource "aws_s3_object" "a" {
          bucket = "shop-logs"
        }
    "#};
    let repository = Repository::new(&[("a", BUCKET), ("b", consumer), ("c", TOPIC)]);
    let arguments = ["affected", "--since", "HEAD", "--dependents"];
    // Delete the bucket's block, and then the whole stack.
    repository.write("a/main.tf", "");
    assert_eq!(run(repository.root(), &arguments).out, "a\nb\n");
    repository.delete_directory("a");
    assert_eq!(run(repository.root(), &arguments).out, "a\nb\n");
}
