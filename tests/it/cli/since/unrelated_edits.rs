//! Tests that something unrelated doesn't hide a risky edit: an `ignore_changes` entry for another
//! part of a block, a harmless edit, or the empty state of a new stack. The edit must still produce
//! a finding, or appear in the report's list of unchecked edits, which `list_unchecked` returns.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it. `CALL` calls
//! `module.m`, which isn't downloaded. `remote_state(KEY)` reads the output `id` of the stack with
//! that backend key. Findings are written as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::unchecked_edits::{CALL, list_unchecked};
use super::*;

const SUBNET_ID: &str = "subnet-0123456789abcdef0";

/// Returns a `lifecycle` block with `entry` in its `ignore_changes`.
fn ignoring(entry: &str) -> String {
    formatdoc! {"
        lifecycle {{
          ignore_changes = [{entry}]
        }}
    "}
}

/// Commits stack `net` with a subnet, and stack `eks` with a cluster in that subnet whose
/// `ignore_changes` contains `entry`.
fn with_cluster(entry: &str) -> Repository {
    let subnet = indoc! {r#"
        resource "aws_subnet" "a" {
          cidr_block = "10.0.1.0/24"
        }
        output "id" {
          value = aws_subnet.a.id
        }
    "#};
    // `remote_state` returns a `terraform_remote_state` block named `other`, followed by an output.
    // Keep only the first block.
    let state = remote_state("net");
    let (data_source, _) = state.split_once("output \"").unwrap();
    let lifecycle = ignoring(entry);
    let cluster = formatdoc! {r#"
        {data_source}resource "aws_eks_cluster" "main" {{
          name = "main"
          vpc_config {{
            subnet_ids = [data.terraform_remote_state.other.outputs.id]
          }}
          {lifecycle}
        }}
    "#};
    Repository::new(&[("net", subnet), ("eks", &cluster)])
}

/// Caches a state for both stacks of [`with_cluster`].
fn import_cluster_states(repository: &Repository) {
    let arn =
        |service: &str, name: &str| format!("arn:aws:{service}:eu-west-1:111122223333:{name}");
    let subnet = json!({
        "id": SUBNET_ID, "arn": arn("ec2", &format!("subnet/{SUBNET_ID}")),
        "cidr_block": "10.0.1.0/24",
    });
    let resources = [("aws_subnet.a", subnet), ("output.id", json!(SUBNET_ID))];
    repository.import_state("net", &resources);
    let cluster = json!({
        "arn": arn("eks", "cluster/main"), "name": "main",
        "vpc_config": [{ "subnet_ids": [SUBNET_ID] }],
    });
    repository.import_state("eks", &[("aws_eks_cluster.main", cluster)]);
}

#[test]
fn replacing_a_used_subnet_warns_unless_the_consumer_has_ignore_changes_on_its_subnet_ids() {
    const BROKEN: &[&str] = &["warning breaks-reader net"];
    const POSSIBLE: &[&str] = &["information breaks-reader net"];
    // Each case is the cluster's `ignore_changes` entry, and the findings without and with state.
    for (entry, without_state, with_state) in [
        ("", BROKEN, BROKEN),
        ("vpc_config[0].public_access_cidrs", BROKEN, BROKEN),
        // The cluster ignores the new ID, but its state shows that it still uses the old subnet.
        ("vpc_config[0].subnet_ids", &[], POSSIBLE),
        ("vpc_config", &[], POSSIBLE),
    ] {
        let repository = with_cluster(entry);
        // A new CIDR block replaces the subnet.
        repository.edit("net/main.tf", "10.0.1.0", "10.0.2.0");
        assert_eq!(repository.new_findings(), without_state, "{entry}");
        import_cluster_states(&repository);
        assert_eq!(repository.new_findings(), with_state, "{entry}");
    }
}

#[test]
fn ignore_changes_hides_edits_to_the_ignored_attribute_but_not_to_its_siblings() {
    // Both resources lack their closing brace, so that a `lifecycle` block can be appended.
    let namespace = indoc! {r#"
        resource "kubernetes_namespace" "n" {
          metadata {
            name = "shop"
            labels = { team = "red" }
          }
    "#};
    let vpc = indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { Name = "shop", Owner = "red" }
    "#};
    let vpc_lookup = indoc! {r#"
        data "aws_vpc" "v" {
          tags = { Name = "shop" }
        }
    "#};
    // Each entry ignores the value `red`, but not the value `shop` next to it.
    for (block, entry) in [
        (namespace, "metadata[0].labels"),
        (vpc, r#"tags["Owner"]"#),
        (vpc, "tags.Owner"),
    ] {
        // Changes the value `old`, and returns the findings and unchecked edits.
        let report_edit = |entry: &str, old: &str| {
            let code = format!("{block}{}}}\n", ignoring(entry));
            let repository = Repository::new(&[("a", &code), ("b", vpc_lookup)]);
            repository.edit("a/main.tf", old, "other");
            [repository.new_findings(), list_unchecked(&repository)].concat()
        };
        // Editing `shop` is reported in the same way with and without the entry.
        assert_ne!(report_edit("", "shop"), NOTHING);
        assert_eq!(
            report_edit(entry, "shop"),
            report_edit("", "shop"),
            "{entry}"
        );
        assert_eq!(report_edit(entry, "red"), NOTHING, "{entry}");
    }
}

#[test]
fn tag_added_by_another_stack_conflicts_unless_ignore_changes_covers_it() {
    const VPC_ID: &str = "vpc-0123456789abcdef0";
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{VPC_ID}");
    let tag = formatdoc! {r#"
        resource "aws_ec2_tag" "t" {{
          resource_id = "{VPC_ID}"
          key = "Cluster"
          value = "main"
        }}
    "#};
    // Stack `b` adds the tag `Cluster` to the VPC of stack `a`, whose next apply would remove it.
    // Each case is the VPC's `ignore_changes` entry, and whether the stacks conflict.
    for (entry, conflicts) in [
        ("", true),
        (r#"tags["Owner"]"#, true),
        (r#"tags["Cluster"]"#, false),
        ("tags", false),
    ] {
        let lifecycle = ignoring(entry);
        let vpc = formatdoc! {r#"
            resource "aws_vpc" "v" {{
              tags = {{ Name = "shop" }}
              {lifecycle}
            }}
        "#};
        let repository = Repository::new(&[("a", &vpc), ("b", "locals {}\n")]);
        let tags = json!({ "Name": "shop" });
        let recorded = json!({ "id": VPC_ID, "arn": arn, "tags": tags, "tags_all": tags });
        repository.import_state("a", &[("aws_vpc.v", recorded)]);
        repository.write("b/main.tf", &tag);
        let findings = repository.new_findings().concat();
        assert_eq!(findings.contains("exclusive-list"), conflicts, "{entry}");
    }
}

#[test]
fn harmless_edit_to_an_earlier_resource_does_not_hide_an_unchecked_edit() {
    let code = indoc! {r#"
        variable "key" {}
        variable "new_key" {}
        resource "aws_cloudwatch_log_group" "app" {
          name              = "app"
          retention_in_days = 7
        }
        resource "aws_db_instance" "orders" {
          identifier = "orders"
          kms_key_id = var.key
        }
    "#};
    let repository = Repository::new(&[("a", code)]);
    let arn =
        |service: &str, name: &str| format!("arn:aws:{service}:eu-west-1:111122223333:{name}");
    let logs = json!({ "arn": arn("logs", "log-group:app"), "name": "app" });
    let database = json!({ "arn": arn("rds", "db:orders"), "identifier": "orders" });
    let resources = [
        ("aws_cloudwatch_log_group.app", logs),
        ("aws_db_instance.orders", database),
    ];
    repository.import_state("a", &resources);
    // Both keys are unknown, and a different key would replace the database.
    repository.edit("a/main.tf", "= var.key", "= var.new_key");
    let alone = list_unchecked(&repository);
    assert!(alone.concat().contains("`aws_db_instance.orders`"));
    // Also change the log group's retention, which is harmless.
    repository.edit("a/main.tf", "= 7", "= 14");
    assert_eq!(list_unchecked(&repository), alone);
}

#[test]
fn new_stack_with_an_empty_state_is_checked_as_part_of_the_change() {
    let repository = Repository::new(&[("a", TOPIC)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic)]);
    let queue = indoc! {r#"
        variable "n" {}
        resource "aws_sqs_queue" "q" {
          name = var.n
        }
    "#};
    // The new stack has two blocks that can't be checked, duplicates the topic, and reads an output
    // that stack `a` lacks.
    repository.add_stack("b", &format!("{queue}{CALL}{TOPIC}{}", remote_state("a")));
    repository.import_state("b", &[]);
    let lines = list_unchecked(&repository).concat();
    for edit in ["`aws_sqs_queue.q`", "`module.m`"] {
        assert!(lines.contains(edit), "{lines}");
    }
    let findings = repository.new_findings();
    assert!(findings.contains(&"error duplicate-identity b".into()));
    assert!(findings.contains(&"warning missing-output b".into()));
    // The advice must not claim that the new stack "isn't part of your change".
    for advice in repository.report_and_diagnostics() {
        assert!(!advice.contains("part of your change"), "{advice}");
    }
}

#[test]
fn unchecked_edits_of_a_new_stack_are_listed_even_if_it_reuses_a_moved_stacks_directory() {
    let repository = Repository::new(&[("a", TOPIC)]);
    // The old stack keeps the backend key `a`, and the new one gets a key of its own.
    repository.rename("a", "b");
    repository.add_stack("a", CALL);
    repository.edit("a/setup.tf", "\"a\"", "\"new\"");
    let lines = list_unchecked(&repository).concat();
    assert!(lines.contains("`module.m` in stack `a`"), "{lines}");
}

#[test]
fn new_variable_file_does_not_hide_an_edit_to_the_same_variable() {
    const SOPS: &str = r#"{"data": "ENC[]", "sops": {"mac": "ENC[]"}}"#;
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name") + "variable \"name\" {}\n";
    // Renames the topic in `terraform.tfvars`, and adds a `prod.tfvars` that contains `text`.
    let rename_and_add_tfvars = |text: &str| {
        let repository = Repository::new(&[("a", &topic), ("b", TOPIC_LOOKUP)]);
        repository.write("a/terraform.tfvars", "name = \"sales\"\n");
        repository.commit();
        repository.write("a/terraform.tfvars", "name = \"other\"\n");
        repository.write("a/prod.tfvars", text);
        (
            repository.new_findings(),
            list_unchecked(&repository).concat(),
        )
    };
    // An encrypted SOPS file is assumed to hold only secrets, so it doesn't override the name.
    let (findings, _) = rename_and_add_tfvars(SOPS);
    assert_eq!(findings, ["warning breaks-reader a"]);
    // This file may override the name, so the edit is listed as not checked.
    let (_, unchecked) = rename_and_add_tfvars("name = \"third\"\n");
    assert!(unchecked.contains("`aws_sns_topic.sales`"), "{unchecked}");
}
