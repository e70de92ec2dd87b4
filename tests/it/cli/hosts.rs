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
const FROM_OUTPUT: &str = indoc! {r#"

    data "terraform_remote_state" "a" {
      backend = "local"
      config  = { path = "../a/terraform.tfstate" }
    }
    provider "kubernetes" { host = data.terraform_remote_state.a.outputs.OUTPUT }
"#};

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

fn cluster_row(address: &str) -> Value {
    let attributes = json!({ "arn": ARN, "name": "main", "endpoint": HOST });
    resource(address, json!({ "attributes": attributes }))
}

/// The stack `a` has the cluster, and `b` a namespace in it.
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
fn each_proof_of_an_endpoint_puts_the_objects_into_the_cluster() {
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
fn a_cluster_with_a_new_name_or_address_loses_its_objects() {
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
fn a_stored_state_links_the_output_without_the_address() {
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
fn a_sensitive_name_of_a_removed_parent_is_a_gap() {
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
