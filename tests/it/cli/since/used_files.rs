//! Tests that a breaking change fails the check no matter which file causes it, including files
//! that are generated or ignored by Git.

use indoc::{formatdoc, indoc};

use super::*;

const BREAKS_READER: [&str; 1] = ["error breaks-reader a"];
const CALL: &str = r#"module "m" { source = "../modules/m" }"#;
const NAME_FROM_MODULE: &str = "module.m.name";

/// Commits and applies stack `a`, whose topic is named by the expression `name`, stack `b`, which
/// reads the topic `sales`, and an unrelated stack `c`. `rest` is more code for `a`, and `files`
/// are extra files as pairs of a path and its contents.
fn with_name(name: &str, rest: &str, files: &[(&str, &str)]) -> Repository {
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
fn passing_a_file_or_its_parent_directory_selects_the_stacks_that_read_it() {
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
        (r#"templatefile("t.tpl", {})"#, "", "conf/a/name", "sales"),
    ] {
        let template = ("a/t.tpl", r#"${file("../conf/a/name")}"#);
        let repository = with_name(name, rest, &[(path, text), template, ("conf/b/t.yaml", "")]);
        repository.edit(path, "sales", "orders");
        assert_eq!(repository.new_findings(), BREAKS_READER, "{path}");
        for part in std::path::Path::new(path).ancestors().take(3) {
            let part = part.to_str().unwrap();
            assert_eq!(repository.findings(part), BREAKS_READER, "{part}");
            assert_eq!(repository.run(&format!("affected {part}")).out, "a\n");
        }
        assert_eq!(repository.findings("c conf/b conf/b/t.yaml"), NOTHING);
    }
}

#[test]
fn file_that_only_an_output_reads_is_compared_with_its_base_version() {
    let owner = r#"output "id" { value = yamldecode(file("net.yaml")) }"#;
    let reader = remote_state("a").replace("outputs.id", "outputs.id.vpc");
    let repository = Repository::new(&[("a", owner), ("b", &reader)]);
    repository.write("a/net.yaml", "vpc: x");
    repository.commit();
    let output = json!({ "value": { "vpc": "x" }, "type": ["object", { "vpc": "string" }] });
    let state = json!({ "version": 4, "serial": 1, "lineage": "a", "resources": [], "outputs": { "id": output } });
    repository.write("a.tfstate", state.to_string());
    assert_eq!(repository.run("import-state a a.tfstate").code, Some(0));
    repository.remove("a.tfstate");
    repository.write("a/net.yaml", "other: x");
    assert_eq!(repository.new_findings(), BREAKS_READER);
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
    let repository = with_name("var.name", r#"variable "name" { default = "x" }"#, &files);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.edit("a/terraform.tfvars", "sales", "orders");
    assert_eq!(repository.new_findings(), BREAKS_READER);
    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("no earlier version of `a/terraform.tfvars`"),
        "{text}"
    );
    assert_eq!(repository.run("affected --since=HEAD").out, "");

    // Once the name no longer comes from the ignored file, the finding can be recognized as old.
    repository.edit("a/main.tf", "var.name", r#""orders""#);
    repository.commit();
    assert_eq!(repository.findings(""), BREAKS_READER);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn breaking_change_from_generated_code_or_a_nested_clone_is_always_new() {
    for ignored in ["a", "a/main.tf"] {
        let repository = with_name(r#""orders""#, "", &[(".git/info/exclude", ignored)]);
        repository.git(&format!("rm -r --cached {ignored}"));
        repository.commit();
        assert_eq!(repository.new_findings(), BREAKS_READER, "{ignored}");
    }
    let repository = with_name(NAME_FROM_MODULE, CALL, &[]);
    repository.write("modules/m/main.tf", r#"output "name" { value = "orders" }"#);
    repository.git("-C modules init");
    assert_eq!(repository.new_findings(), BREAKS_READER);
}

#[test]
fn edit_is_found_in_an_assume_unchanged_or_skip_worktree_file() {
    for flag in ["assume-unchanged", "skip-worktree"] {
        let repository = with_name(r#""sales""#, "", &[]);
        repository.git(&format!("update-index --{flag} a/main.tf c/main.tf"));
        repository.edit("a/main.tf", r#"= "sales""#, r#"= "orders""#);
        assert_eq!(repository.new_findings(), BREAKS_READER, "{flag}");
        assert_eq!(repository.run("affected --since=HEAD").out, "a\n");
    }
}

#[test]
fn baselined_warning_is_reported_again_when_it_becomes_an_error() {
    // This module isn't downloaded and might declare the topic, so the breakage is uncertain.
    let unread = r#"module "m" { source = "example.com/acme/topic/aws" }"#;
    let repository = with_name(r#""orders""#, "", &[("a/call.tf", unread)]);
    assert_eq!(repository.findings(""), ["warning breaks-reader a"]);
    repository.run("check --write-baseline=doubt.json");
    assert_eq!(repository.findings("--baseline=doubt.json"), NOTHING);
    repository.remove("a/call.tf");
    assert_eq!(repository.findings("--baseline=doubt.json"), BREAKS_READER);
    assert_eq!(repository.new_findings(), BREAKS_READER);

    // Baselines from older releases don't record which findings were uncertain.
    let mut older: Value = repository.read("doubt.json").parse().unwrap();
    older["conflicts"]
        .as_object_mut()
        .unwrap()
        .remove("unproven")
        .unwrap();
    repository.write("older.json", older.to_string());
    assert_eq!(repository.findings("--baseline=older.json"), NOTHING);

    repository.run("check --write-baseline=proof.json");
    repository.write("a/call.tf", unread);
    assert_eq!(repository.findings("--baseline=proof.json"), NOTHING);
}

#[test]
fn changed_backend_key_or_new_cycle_is_reported_for_the_path_that_causes_it() {
    let owner = r#"output "id" { value = 1 }"#;
    let repository = Repository::new(&[("a", owner), ("b", &remote_state("a")), ("c", "")]);
    let find =
        |path| repository.findings(&format!("--since=HEAD --exclude=abandoned-state {path}"));
    repository.edit("a/setup.tf", r#""a""#, r#""new""#);
    for path in ["a", "a/setup.tf", "b"] {
        assert_eq!(find(path), ["warning missing-stack b"], "{path}");
    }
    assert_eq!(find("c"), NOTHING);

    repository.add_stack("a", &(remote_state("${var.key}") + r#"variable "key" {}"#));
    repository.write("a/terraform.tfvars", r#"key = "b""#);
    assert_eq!(find("a/terraform.tfvars"), ["warning dependency-cycle a"]);
}

#[test]
fn apply_order_follows_dependencies_through_an_unchanged_stack() {
    let [of_a, of_b] = ["a", "b"].map(remote_state);
    let owner = r#"output "id" { value = 1 }"#;
    let repository = Repository::new(&[("a", owner), ("b", &of_a), ("c", &of_b), ("d", &of_b)]);
    assert_eq!(repository.run("affected --order a c d").out, "a\nc d\n");
    assert_eq!(repository.run("affected --order c d").out, "c d\n");
}

#[test]
fn affected_dependents_include_the_consumer_of_a_deleted_block() {
    let user = indoc! {r#"
        resource "aws_s3_object" "a" {
          bucket = "shop-logs"
        }
    "#};
    let repository = Repository::new(&[("a", BUCKET), ("b", user), ("c", TOPIC)]);
    let arguments = ["affected", "--since", "HEAD", "--dependents"];
    repository.write("a/main.tf", "");
    assert_eq!(run(repository.root(), &arguments).out, "a\nb\n");
    repository.delete_directory("a");
    assert_eq!(run(repository.root(), &arguments).out, "a\nb\n");
}
