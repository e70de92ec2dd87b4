//! Tests the `destroys-parent` check, which reports an apply that destroys an object together with
//! what another stack keeps inside it. In all but the last test, stack `a` manages an EKS cluster,
//! and stack `b` manages a Kubernetes namespace in it. The two are matched by comparing the `host`
//! of the Kubernetes provider with the cluster's endpoint.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};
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
/// A configuration for stack `a` without any blocks, so that its next apply destroys the cluster.
const CLUSTER_DELETED: &str = "";

/// Returns a Kubernetes provider that takes its `host` from this output of stack `a`.
fn provider_from_output(output: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "a" {{
          backend = "local"
          config  = {{ path = "../a/terraform.tfstate" }}
        }}
        provider "kubernetes" {{ host = data.terraform_remote_state.a.outputs.{output} }}
    "#}
}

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
fn cluster_in_state(address: &str) -> Value {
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
        &[cluster_in_state("aws_eks_cluster.main")],
        outputs,
    );
    let namespace = json!({ "attributes": { "metadata": [{ "name": "shop" }] } });
    let resources = [
        resource("kubernetes_namespace.shop", namespace),
        cluster_in_state("data.aws_eks_cluster.main"),
    ];
    write_state(&workspace, "b", &resources, json!({}));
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

/// Returns the resource `aws_eks_cluster.LABEL`, for a cluster that is called `name` in AWS.
fn cluster_block(label: &str, name: &str) -> String {
    format!("resource \"aws_eks_cluster\" \"{label}\" {{ name = \"{name}\" }}\n")
}

#[test]
fn deleting_a_cluster_is_reported_if_another_stack_has_a_namespace_in_it() {
    let from_data = indoc! {r#"
        data "aws_eks_cluster" "main" { name = "main" }
        provider "kubernetes" { host = data.aws_eks_cluster.main.endpoint }"#};
    for (provider, is_reported) in [
        // These outputs all hold the endpoint of the cluster: plain, sensitive, and inside an
        // object.
        (&*provider_from_output("host"), true),
        (&provider_from_output("secret"), true),
        (&provider_from_output("cluster.host"), true),
        // This is the endpoint of a different cluster.
        (&provider_from_output("other"), false),
        // This provider looks up the same cluster with a data source.
        (from_data, true),
    ] {
        assert_eq!(
            destroys_namespace(&workspace(provider), CLUSTER_DELETED),
            is_reported,
            "{provider}"
        );
    }
    // An empty provider block could point at any cluster, until `gantrycd.hcl` says which.
    let declared = workspace(r#"provider "kubernetes" {}"#);
    assert!(!destroys_namespace(&declared, CLUSTER_DELETED));
    let settings = format!("stack \"b\" {{ scopes = {{ kubernetes = \"{ARN}\" }} }}\n");
    declared.write("gantrycd.hcl", settings);
    assert!(destroys_namespace(&declared, CLUSTER_DELETED));
}

#[test]
fn replacing_a_cluster_is_reported_as_destroying_its_namespaces() {
    let workspace = workspace(&provider_from_output("host"));
    let moved = indoc! {"
        moved {
          from = aws_eks_cluster.main
          to = aws_eks_cluster.new
        }
    "};
    for (blocks, is_reported) in [
        // Nothing changes.
        (cluster_block("main", "main"), false),
        // Changing `name` forces replacement.
        (cluster_block("main", "next"), true),
        // Renaming the resource destroys the cluster, unless there is a `moved` block.
        (cluster_block("new", "main"), true),
        (cluster_block("new", "main") + moved, false),
    ] {
        assert_eq!(
            destroys_namespace(&workspace, &blocks),
            is_reported,
            "{blocks}"
        );
    }
}

#[test]
fn deleting_a_cluster_in_use_is_reported_without_caching_its_endpoint() {
    let workspace = workspace(&provider_from_output("secret"));
    workspace.write("a/main.tf", cluster_block("main", "main"));
    // Replace the local state file with cached state, the subset that `import-state` saves.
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
    // The cache must contain neither the endpoint, whose host name includes `gr7`, nor the
    // `@addresses` attribute with hashes of it.
    assert!(
        !stored.contains("gr7") && !stored.contains("@addresses"),
        "{stored}"
    );
    let without_cluster = r#"resource "aws_vpc" "v" {}"#;
    assert!(destroys_namespace(&workspace, without_cluster));
}

/// Stack `a` manages an IAM role, and stack `b` an inline policy whose `role` is sensitive. We
/// can't tell whether the policy belongs to that role, so `check` has to say so.
#[test]
fn iam_role_deletion_is_listed_as_unchecked_if_a_policy_names_its_role_in_a_sensitive_value() {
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
    let unchecked = "may name a removed object (`aws_iam_role_policy.p` in stack `b`)";
    // Stack `a` first deletes its role, and then keeps it.
    for (blocks, is_reported) in [("", true), (r#"resource "aws_iam_role" "ci" {}"#, false)] {
        workspace.write("a/main.tf", format!("{AWS}{blocks}"));
        let checked = run(workspace.root(), &["check"]);
        let text = checked.out + &checked.err;
        assert_eq!(text.contains(unchecked), is_reported, "{text}");
    }
}
