//! Tests that `graph`, `affected` and `explain` show the links between stacks, even when no state
//! is available. A *link* is a dependency inferred from an argument that names another stack's
//! object. Its *grade* is `named` for a definite match, and `possible` if the name could refer to
//! another object.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::cli::{json, run};

/// The account of stack `z`, quoted for HCL.
const SAME_ACCOUNT: &str = r#""111122223333""#;
const OTHER_ACCOUNT: &str = r#""444455556666""#;
const UNKNOWN_ACCOUNT: &str = "";

/// Writes a stack with an S3 backend, no state, and a provider for `account`.
fn write_unfetched(workspace: &Example, name: &str, account: &str, blocks: &str) {
    let accounts = format!("allowed_account_ids = [{account}]");
    workspace
        .stack(name)
        .s3_backend(name)
        .aws_provider(&[r#"region = "eu-west-1""#, &accounts])
        .blocks(&format!("{blocks}\n"))
        .write();
}

/// Creates stack `z`, which manages the SSM parameter `name` and stack `b`, which looks it up in
/// `reader_account`. Stack `c` is unrelated. `z` sorts last, so that alphabetical order can't be
/// mistaken for apply order.
fn with_parameter(reader_account: &str, name: &str) -> Example {
    let workspace = Example::empty();
    let parameter = |keyword: &str| {
        formatdoc! {r#"
            variable "env" {{}}
            {keyword} "aws_ssm_parameter" "db" {{
              name = "{name}"
            }}
        "#}
    };
    write_unfetched(&workspace, "z", SAME_ACCOUNT, &parameter("resource"));
    write_unfetched(&workspace, "b", reader_account, &parameter("data"));
    write_unfetched(
        &workspace,
        "c",
        UNKNOWN_ACCOUNT,
        r#"resource "aws_sqs_queue" "jobs" {}"#,
    );
    workspace
}

/// Returns each link in the graph as `CONSUMER OWNER GRADE`. For example, `b z named` means that
/// stack `b` definitely uses an object that stack `z` manages.
fn list_links(workspace: &Example) -> Vec<String> {
    let graph = json(&run(workspace.root(), &["graph", "--format", "json"]));
    let links = graph["dependencies"].as_array().unwrap().iter();
    let describe = |link: &Value| {
        let parts = [
            &link["reader"],
            &link["owner"],
            &link["objects"][0]["grade"],
        ];
        parts.map(|part| part.as_str().unwrap_or("-")).join(" ")
    };
    links.map(describe).collect()
}

#[test]
fn ssm_parameter_lookup_is_a_definite_dependency_only_if_its_account_and_name_are_known() {
    for (account, name, expected) in [
        // Each case is the account of `b`, the parameter's name in both stacks, and the links.
        (SAME_ACCOUNT, "/shop/db", &["b z named"][..]),
        (UNKNOWN_ACCOUNT, "/shop/db", &["b z possible"]),
        // `var.env` has no value, so it may differ between the stacks.
        (SAME_ACCOUNT, "/${var.env}/db", &["b z possible"]),
        // `terraform.workspace` is known to be `default` in both.
        (SAME_ACCOUNT, "/${terraform.workspace}/db", &["b z named"]),
        (OTHER_ACCOUNT, "/shop/db", &[]),
    ] {
        assert_eq!(
            list_links(&with_parameter(account, name)),
            expected,
            "{account} {name}"
        );
    }
}

#[test]
fn a_stack_that_creates_an_object_is_ordered_before_its_consumer() {
    let workspace = with_parameter(UNKNOWN_ACCOUNT, "/shop/db");
    // Each line of the output is a group of stacks that can be applied in parallel.
    let done = run(workspace.root(), &["affected", "--order", "b", "c", "z"]);
    assert_eq!((done.code, done.out.as_str()), (Some(0), "c z\nb\n"));
}

#[test]
fn affected_lists_downstream_stacks_only_with_the_dependents_flag() {
    let workspace = with_parameter(UNKNOWN_ACCOUNT, "/shop/db");
    let list = |arguments: &[&str]| run(workspace.root(), &[&["affected"], arguments].concat());
    assert_eq!(list(&["z"]).out, "z\n");
    assert_eq!(list(&["--dependents", "z"]).out, "b\nz\n");
    assert_eq!(list(&["--dependents", "b"]).out, "b\n");
    let report = json(&list(&["--dependents", "--format", "json", "z"]));
    // `b` is only listed because it depends on `z`.
    let is_dependent = [0, 1].map(|at| report["stacks"][at]["is_dependent"].clone());
    assert_eq!(is_dependent, [true, false]);
}

#[test]
fn explain_shows_a_cross_stack_data_source_lookup_from_both_sides() {
    let workspace = with_parameter(SAME_ACCOUNT, "/shop/db");
    let text = run(workspace.root(), &["explain", "b"]).out;
    assert!(
        text.contains("data.aws_ssm_parameter.db uses aws_ssm_parameter.db by name"),
        "{text}"
    );
    let report = json(&run(
        workspace.root(),
        &["explain", "--format", "json", "z/aws_ssm_parameter.db"],
    ));
    let consumer = json!({ "stack": "b", "address": "data.aws_ssm_parameter.db", "attributes": ["name"], "grade": "named" });
    assert_eq!(report["resources"][0]["used_by"], json!([consumer]));
}

#[test]
fn stacks_that_look_up_parameters_from_each_other_are_not_reported_as_a_cycle() {
    let workspace = with_parameter(SAME_ACCOUNT, "/shop/db");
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
