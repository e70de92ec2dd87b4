//! Tests that `import` blocks resolve to the same addresses and IDs as in Terraform.
//!
//! `imports.txt` is a configuration with 20 imports, whose resource type is the placeholder `TYPE`.
//! Terraform plans it with `terraform_data`, which needs no provider. We analyze it with
//! `aws_sqs_queue`, because we need a resource type that has an ARN.

use std::collections::BTreeMap;

use gantrycd_support::terraform::{self, write_files};

use crate::tools::terraform::analyze;

const FILES: &str = include_str!("imports.txt");

/// Returns the IDs that Terraform plans to import, keyed by address.
fn plan_imports() -> BTreeMap<String, String> {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    write_files(root, &FILES.replace("TYPE", "terraform_data"));
    terraform::run(root, &["init", "-no-color"]);
    let plan = terraform::plan(root);
    let changes = plan["resource_changes"].as_array().unwrap().iter();
    let imported = changes.filter_map(|change| {
        let address = change["address"].as_str().unwrap();
        let id = change["change"]["importing"]["id"].as_str()?;
        Some((address.replace("terraform_data", "TYPE"), id.to_owned()))
    });
    imported.collect()
}

#[test]
fn import_blocks_resolve_to_the_same_addresses_and_ids_as_in_terraform() {
    let theirs = terraform::recorded("imports", plan_imports);
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), &FILES.replace("TYPE", "aws_sqs_queue"));
    // Mark the directory as a root module with a provider block. Otherwise, it could be a child
    // module whose caller overrides the variable defaults that some IDs use.
    std::fs::write(
        directory.path().join("provider.tf"),
        "provider \"aws\" { region = \"eu-west-1\" }\n",
    )
    .unwrap();
    let snapshot = analyze(directory.path(), ".");
    let stack = snapshot.stacks.plan_at(0);
    // Each row is a resource instance. `planned_claim` is its identity after the next apply, which
    // for an imported resource has the import's ID.
    let imported = stack
        .rows
        .unpack_all()
        .iter_enumerated()
        .filter_map(|(row, instance)| {
            let address = stack.address(row).to_string();
            let id = instance.planned_claim()?.id.to_string();
            Some((address.replace("aws_sqs_queue", "TYPE"), id))
        });
    let ours: BTreeMap<_, _> = imported.collect();
    assert_eq!(ours, theirs);
    assert_eq!(theirs.len(), 20, "the recording must cover every import");
}
