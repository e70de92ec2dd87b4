//! Tests for clusters and servers that contain other stacks' objects, such as a Kubernetes
//! namespace, and for parent objects whose name is marked as sensitive in the state.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::{Value, json};

use crate::cli::{self, run};

const ARN: &str = "arn:aws:eks:eu-west-1:111122223333:cluster/main";
const HOST: &str = "https://0A1B.gr7.eu-west-1.eks.amazonaws.com";
const AWS: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};
/// Configures the Kubernetes provider from an output of stack `a`. Tests replace `OUTPUT`.
const FROM_OUTPUT: &str = indoc! {r#"
    data "terraform_remote_state" "a" {
      backend = "local"
      config  = { path = "../a/terraform.tfstate" }
    }
    provider "kubernetes" { host = data.terraform_remote_state.a.outputs.OUTPUT }
"#};

/// Builds a state resource with a single instance.
fn resource(address: &str, instance: Value) -> Value {
    let (mode, address) = match address.strip_prefix("data.") {
        Some(rest) => ("data", rest),
        None => ("managed", address),
    };
    let (resource_type, name) = address.split_once('.').unwrap();
    let (provider, _) = resource_type.split_once('_').unwrap();
    json!({
        "mode": mode, "type": resource_type, "name": name, "instances": [instance],
        "provider": format!(r#"provider["registry.terraform.io/hashicorp/{provider}"]"#),
    })
}

fn write_state(workspace: &Example, stack: &str, resources: &[Value], outputs: Value) {
    let state = json!({
        "version": 4, "serial": 1, "lineage": stack, "resources": resources, "outputs": outputs,
    });
    workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
}

/// Builds the EKS cluster's entry in a state, as either a resource or a data source.
fn cluster_row(address: &str) -> Value {
    let attributes = json!({ "arn": ARN, "name": "main", "endpoint": HOST });
    resource(address, json!({ "attributes": attributes }))
}

/// Creates stack `a`, whose state has an EKS cluster, and stack `b`, which manages a Kubernetes
/// namespace. `provider` is the configuration of the Kubernetes provider in `b`.
fn workspace(provider: &str) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    let outputs = json!({
        "host": { "value": HOST },
        "secret": { "value": HOST, "sensitive": true },
        "cluster": { "value": { "host": HOST } },
        "other": { "value": "https://0C2D.gr7.eu-west-1.eks.amazonaws.com" },
    });
    write_state(
        &workspace,
        "a",
        &[cluster_row("aws_eks_cluster.main")],
        outputs,
    );
    let namespace = json!({ "attributes": { "metadata": [{ "name": "shop" }] } });
    let rows = [
        resource("kubernetes_namespace.shop", namespace),
        cluster_row("data.aws_eks_cluster.main"),
    ];
    write_state(&workspace, "b", &rows, json!({}));
    let block = indoc! {r#"
        resource "kubernetes_namespace" "shop" {
          metadata { name = "shop" }
        }
    "#};
    workspace.write("b/main.tf", format!("{AWS}{provider}\n{block}"));
    workspace
}

/// Sets the configuration of `a` to `blocks`, and returns whether `check` reports that applying it
/// destroys the namespace in `b`.
fn destroys_namespace(workspace: &Example, blocks: &str) -> bool {
    workspace.write("a/main.tf", format!("{AWS}{blocks}"));
    let arguments = ["check", "--only", "destroys-parent", "--format", "json"];
    let findings = cli::json(&run(workspace.root(), &arguments))["findings"].to_string();
    findings.contains("`kubernetes_namespace.shop` in stack `b`")
}

fn cluster(label: &str, name: &str) -> String {
    format!("resource \"aws_eks_cluster\" \"{label}\" {{ name = \"{name}\" }}\n")
}

#[test]
fn a_namespace_is_linked_to_its_cluster_by_output_data_source_or_scope() {
    let from_data = indoc! {r#"
        data "aws_eks_cluster" "main" { name = "main" }
        provider "kubernetes" { host = data.aws_eks_cluster.main.endpoint }"#};
    for (provider, expected) in [
        (&*FROM_OUTPUT.replace("OUTPUT", "host"), true),
        (&FROM_OUTPUT.replace("OUTPUT", "secret"), true),
        (&FROM_OUTPUT.replace("OUTPUT", "cluster.host"), true),
        (&FROM_OUTPUT.replace("OUTPUT", "other"), false),
        (from_data, true),
    ] {
        assert_eq!(
            destroys_namespace(&workspace(provider), ""),
            expected,
            "{provider}"
        );
    }
    let declared = workspace(r#"provider "kubernetes" {}"#);
    assert!(!destroys_namespace(&declared, ""));
    let settings = format!("stack \"b\" {{ scopes = {{ kubernetes = \"{ARN}\" }} }}\n");
    declared.write("gantrycd.hcl", settings);
    assert!(destroys_namespace(&declared, ""));
}

#[test]
fn replacing_a_cluster_destroys_the_namespace_in_another_stack() {
    let workspace = workspace(&FROM_OUTPUT.replace("OUTPUT", "host"));
    let moved = indoc! {"
        moved {
          from = aws_eks_cluster.main
          to = aws_eks_cluster.new
        }
    "};
    for (blocks, expected) in [
        (cluster("main", "main"), false),
        (cluster("main", "next"), true),
        (cluster("new", "main"), true),
        (cluster("new", "main") + moved, false),
    ] {
        assert_eq!(
            destroys_namespace(&workspace, &blocks),
            expected,
            "{blocks}"
        );
    }
}

#[test]
fn cached_state_links_a_cluster_output_without_storing_the_endpoint() {
    let workspace = workspace(&FROM_OUTPUT.replace("OUTPUT", "secret"));
    workspace.write("a/main.tf", cluster("main", "main"));
    std::fs::rename(
        workspace.path("a/terraform.tfstate"),
        workspace.path("a.txt"),
    )
    .unwrap();
    assert_eq!(
        run(workspace.root(), &["import-state", "a", "a.txt"]).code,
        Some(0)
    );
    let stored = workspace.read(".gantrycd/state/a.json");
    // `gr7` is part of the endpoint's host name.
    assert!(
        !stored.contains("gr7") && !stored.contains("@addresses"),
        "{stored}"
    );
    assert!(destroys_namespace(
        &workspace,
        r#"resource "aws_vpc" "v" {}"#
    ));
}

#[test]
fn deleting_a_possible_parent_with_a_sensitive_name_is_reported_as_unchecked() {
    let workspace = Example::empty();
    let role = json!({ "arn": "arn:aws:iam::111122223333:role/ci", "name": "ci" });
    let role = resource("aws_iam_role.ci", json!({ "attributes": role }));
    write_state(&workspace, "a", &[role], json!({}));
    let policy = json!({
        "attributes": { "role": "ci", "name": "logs" },
        "sensitive_attributes": [[{ "type": "get_attr", "value": "role" }]],
    });
    write_state(
        &workspace,
        "b",
        &[resource("aws_iam_role_policy.p", policy)],
        json!({}),
    );
    let block = "resource \"aws_iam_role_policy\" \"p\" { role = sensitive(\"ci\") }\n";
    workspace.write("b/main.tf", format!("{AWS}{block}"));
    let gap = "whose parent's name is marked sensitive in the state (`aws_iam_role_policy.p` in \
        stack `b`)";
    for (blocks, expected) in [("", true), (r#"resource "aws_iam_role" "ci" {}"#, false)] {
        workspace.write("a/main.tf", format!("{AWS}{blocks}"));
        let checked = run(workspace.root(), &["check"]);
        let text = checked.out + &checked.err;
        assert_eq!(text.contains(gap), expected, "{text}");
    }
}
