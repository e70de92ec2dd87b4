//! Tests that `moved` and `removed` blocks have the same effect as in Terraform, which applies
//! `moved/before.txt` and then plans `moved/after.txt`.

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
fn resources_move_to_the_addresses_that_terraform_plans() {
    let theirs = terraform::recorded("moved", plan_moves);
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    write_files(root, include_str!("moved/after.txt"));
    write_state(
        &root.join("terraform.tfstate"),
        theirs.keys().map(|it| &**it),
    );

    let snapshot = analyze(root, ".");
    let stack = snapshot.stacks.plan_at(0);
    let (mut unknown, mut wrong) = (Vec::new(), Vec::new());
    for (at, row) in stack.rows.unpack_all().iter_enumerated() {
        let before = stack.address(at).to_string();
        let after = match (&row.change.identity_after, &row.extras.moved_to) {
            (IdentityAfter::Gone, _) => None,
            (_, Some(moved)) => Some(moved.to_string()),
            (_, None) => Some(before.clone()),
        };
        match theirs.get(&before) {
            Some(expected) if *expected == after => {}
            // The analysis couldn't tell that this resource is removed, which is tolerated for up
            // to 5% of them.
            Some(None) if row.extras.moved_to.is_none() => unknown.push(before),
            expected => wrong.push(format!("{before}: {after:?}, not {expected:?}")),
        }
    }
    assert_eq!(wrong, Vec::<String>::new());
    assert!(unknown.len() * 20 <= theirs.len(), "unknown: {unknown:#?}");
    assert_eq!(stack.rows.len(), theirs.len());
}
