//! Tests that `moved` and `removed` blocks take each resource to the same address as in Terraform.
//!
//! For the recording, Terraform applied the configuration in `moved/before.txt`, and then planned
//! the one in `moved/after.txt`, which has those blocks.

use std::collections::BTreeMap;
use std::fs;

use gantrycd_plan::IdentityAfter;
use gantrycd_support::terraform::{self, write_files};

use crate::tools::terraform::{analyze, write_state};

/// Maps each address in the state to its address in Terraform's plan, or to `None` if the resource
/// is destroyed or forgotten.
fn plan_moves() -> BTreeMap<String, Option<String>> {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let files = write_files(root, include_str!("moved/before.txt"));
    terraform::apply(root);
    for file in files {
        fs::remove_file(file).unwrap();
    }
    write_files(root, include_str!("moved/after.txt"));
    terraform::run(root, &["init", "-no-color"]);
    let plan = terraform::plan(root);
    let changes = plan["resource_changes"].as_array().unwrap().iter();
    let moves = changes.filter_map(|change| {
        let address = change["address"].as_str().unwrap();
        let before = change["previous_address"].as_str().unwrap_or(address);
        let after = match change["change"]["actions"][0].as_str().unwrap() {
            "create" => return None,
            "delete" | "forget" => None,
            _ => Some(address.to_owned()),
        };
        Some((before.to_owned(), after))
    });
    moves.collect()
}

#[test]
fn moved_and_removed_blocks_take_resources_to_the_same_addresses_as_in_terraform() {
    let planned_moves = terraform::recorded("moved", plan_moves);
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    write_files(root, include_str!("moved/after.txt"));
    // The recording's keys are the addresses in the state that Terraform planned against.
    write_state(
        &root.join("terraform.tfstate"),
        planned_moves.keys().map(|it| &**it),
    );

    let snapshot = analyze(root, ".");
    let stack = snapshot.stacks.plan_at(0);
    let (mut missed_removals, mut wrong) = (Vec::new(), Vec::new());
    // Each row is a resource instance in the state.
    for (id, instance) in stack.rows.unpack_all().iter_enumerated() {
        let before = stack.address(id).to_string();
        // Our prediction, in the same form as the recording.
        let after = match (&instance.change.identity_after, &instance.extras.moved_to) {
            (IdentityAfter::Gone, _) => None,
            (_, Some(moved)) => Some(moved.to_string()),
            (_, None) => Some(before.clone()),
        };
        match planned_moves.get(&before) {
            Some(expected) if *expected == after => {}
            // Terraform removes the resource, but we predict that it stays where it is.
            Some(None) if instance.extras.moved_to.is_none() => missed_removals.push(before),
            expected => wrong.push(format!("{before}: {after:?}, not {expected:?}")),
        }
    }
    assert_eq!(wrong, Vec::<String>::new());
    // Up to 5% of the resources may be removals that we missed.
    assert!(
        missed_removals.len() * 20 <= planned_moves.len(),
        "missed: {missed_removals:#?}"
    );
    // The loop above must have seen every resource.
    assert_eq!(stack.rows.len(), planned_moves.len());
}
