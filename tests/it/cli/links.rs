//! Tests that all commands show the same dependencies between stacks, even when no state is
//! available.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{json, run};

/// A stack with a remote state that was not fetched.
fn write_unfetched(workspace: &Example, name: &str, account: &str, blocks: &str) {
    let accounts = format!("allowed_account_ids = [{account}]");
    workspace
        .stack(name)
        .s3_backend(name)
        .aws_provider(&[r#"region = "eu-west-1""#, &accounts])
        .blocks(&format!("{blocks}\n"))
        .write();
}

/// `z` owns a parameter, `b` reads it, and `c` is unrelated.
fn with_parameter(reader_account: &str, name: &str) -> Example {
    let workspace = Example::empty();
    let block = format!("\"aws_ssm_parameter\" \"db\" {{\n  name = \"{name}\"\n}}");
    write_unfetched(
        &workspace,
        "z",
        "\"111122223333\"",
        &format!("variable \"env\" {{}}\nresource {block}"),
    );
    write_unfetched(
        &workspace,
        "b",
        reader_account,
        &format!("variable \"env\" {{}}\ndata {block}"),
    );
    write_unfetched(&workspace, "c", "", r#"resource "aws_sqs_queue" "jobs" {}"#);
    workspace
}

/// Each link as `READER OWNER GRADE`.
fn list_links(workspace: &Example) -> Vec<String> {
    let graph = json(&run(workspace.root(), &["graph", "--format", "json"]));
    let lines = graph["dependencies"].as_array().unwrap().iter();
    let describe = |line: &Value| {
        let parts = [
            &line["reader"],
            &line["owner"],
            &line["objects"][0]["grade"],
        ];
        parts.map(|part| part.as_str().unwrap_or("-")).join(" ")
    };
    lines.map(describe).collect()
}

#[test]
fn the_grade_of_a_link_follows_from_the_evidence() {
    for (account, name, expected) in [
        ("\"111122223333\"", "/shop/db", &["b z named"][..]),
        ("", "/shop/db", &["b z possible"]),
        ("\"111122223333\"", "/${var.env}/db", &["b z possible"]),
        (
            "\"111122223333\"",
            "/${terraform.workspace}/db",
            &["b z named"],
        ),
        ("\"444455556666\"", "/shop/db", &[]),
    ] {
        assert_eq!(
            list_links(&with_parameter(account, name)),
            expected,
            "{account} {name}"
        );
    }
}

#[test]
fn a_new_object_comes_before_its_reader() {
    let workspace = with_parameter("", "/shop/db");
    let done = run(workspace.root(), &["affected", "--order", "b", "c", "z"]);
    assert_eq!((done.code, done.out.as_str()), (Some(0), "c z\nb\n"));
}

#[test]
fn affected_lists_the_linked_stacks_on_request() {
    let workspace = with_parameter("", "/shop/db");
    let list = |arguments: &[&str]| run(workspace.root(), &[&["affected"], arguments].concat());
    assert_eq!(list(&["z"]).out, "z\n");
    assert_eq!(list(&["--dependents", "z"]).out, "b\nz\n");
    assert_eq!(list(&["--dependents", "b"]).out, "b\n");
    let report = json(&list(&["--dependents", "--format", "json", "z"]));
    let flags = [0, 1].map(|at| report["stacks"][at]["is_dependent"].clone());
    assert_eq!(flags, [true, false]);
}

#[test]
fn explain_shows_both_ends_of_a_link_with_its_grade() {
    let workspace = with_parameter("\"111122223333\"", "/shop/db");
    let text = run(workspace.root(), &["explain", "b"]).out;
    assert!(
        text.contains("data.aws_ssm_parameter.db uses aws_ssm_parameter.db by name"),
        "{text}"
    );
    let report = json(&run(
        workspace.root(),
        &["explain", "--format", "json", "z/aws_ssm_parameter.db"],
    ));
    let user = json!({ "stack": "b", "address": "data.aws_ssm_parameter.db", "attributes": ["name"], "grade": "named" });
    assert_eq!(report["resources"][0]["used_by"], json!([user]));
}

#[test]
fn links_in_both_directions_are_no_cycle() {
    let workspace = with_parameter("\"111122223333\"", "/shop/db");
    workspace.write(
        "b/more.tf",
        indoc! {r#"
            resource "aws_ssm_parameter" "url" {
              name = "/shop/url"
            }
        "#},
    );
    workspace.write(
        "z/more.tf",
        indoc! {r#"
            data "aws_ssm_parameter" "url" {
              name = "/shop/url"
            }
        "#},
    );
    assert_eq!(list_links(&workspace), ["b z named", "z b named"]);
    assert_eq!(run(workspace.root(), &["check"]).code, Some(0));
    assert_eq!(
        run(workspace.root(), &["affected", "--order", "b", "z"]).code,
        Some(0)
    );
}
