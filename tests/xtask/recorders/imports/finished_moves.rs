//! Records whether `gantrycd-ls finish-move` moves each AWS resource type between stacks without
//! replacing the object or overwriting a secret.
//!
//! Stack `a` has created a batch of objects in moto, an AWS emulator. Their blocks are cut and
//! pasted into stack `b`, and `finish-move --write` ("the fix") adds `removed` blocks to `a` and
//! `import` blocks to `b`. The real plans must then only forget the objects in `a`, and import them
//! in `b`.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::organization::{FIRST_COMMIT, Outcome};
use gantrycd_support::{terraform, test_editor};
use regex::Regex;
use serde_json::Value as Json;

use super::batch::{self, AppliedBatch};
use super::comparison::{find_harm, list_replacing_paths};
use crate::tools::provider::imports::effects::Effect;
use crate::tools::provider::imports::finished_moves::{
    MoveResult, MoveResults, RECORDING, assert_no_harm,
};
use crate::tools::provider::{items, read_state, text};

/// Records a result for every resource, by type, and fails if any move did damage.
pub fn record_the_moves_with_the_fix() {
    let mut results = MoveResults::new();
    for (name, moves) in batch::apply_each(|batch| (batch.name, move_batch(batch))) {
        for (address, result) in moves {
            let (resource_type, label) = address.split_once('.').unwrap();
            let labels = results.entry(resource_type.to_owned()).or_default();
            labels.insert(format!("{name} {label}"), result);
        }
    }
    terraform::write_recorded(RECORDING, &results);
    assert_no_harm(&results);
}

/// Moves a batch from `a` to `b`, and returns the result for each resource address.
fn move_batch(batch: &AppliedBatch) -> BTreeMap<String, MoveResult> {
    cut_and_paste(batch);
    let mut results = finish_move(batch);
    let refused = BTreeSet::from_iter(results.keys().map(|address| strip_key(address).to_owned()));
    for resource in items(&batch.plan("b")["resource_changes"]) {
        let address = text(&resource["address"]);
        if !refused.contains(strip_key(address)) {
            results.insert(address.to_owned(), classify_import(batch, resource));
        }
    }
    // Stack `a` has no resource blocks left, so it must forget every resource instead of deleting
    // it.
    for resource in items(&batch.plan_with("a", &[])["resource_changes"]) {
        if resource["change"]["actions"][0] != "forget" {
            let address = text(&resource["address"]).to_owned();
            results.insert(address, classify_unmoved(batch, resource));
        }
    }
    results
}

/// Commits the workspace with an empty stack `b`, and then moves the applied resource blocks there
/// from `a`, as a user would before running `finish-move`.
fn cut_and_paste(batch: &AppliedBatch) {
    let workspace = &batch.workspace;
    let provider = Regex::new(r"(?ms)^provider .*?^\}\n").unwrap();
    let provider = provider.find(&batch.configuration).unwrap().as_str();
    let mut state = read_state(workspace, "a");
    let applied = BTreeSet::from_iter(items(&state["resources"]).iter().map(block_address));
    state["resources"] = Json::Array(Vec::new());
    state["lineage"] = "b".into();
    workspace.write("b/terraform.tfstate", state.to_string());
    workspace.write("b/main.tf", provider);
    workspace.commit(FIRST_COMMIT);

    // Matches a whole resource block. Blocks that were never applied are left out of `b`.
    let resource = Regex::new(r#"(?ms)^resource "(\w+)" "(\w+)" \{(\}|.*?^\})\n"#).unwrap();
    let pasted = resource.replace_all(&batch.configuration, |block: &regex::Captures| {
        let is_applied = applied.contains(&format!("{}.{}", &block[1], &block[2]));
        if is_applied { &block[0] } else { "" }.to_owned()
    });
    workspace.write("a/main.tf", provider);
    workspace.write("b/main.tf", &*pasted);
}

/// Runs `finish-move` until it succeeds, and returns the resources that it refused to move along
/// the way. Those are moved directly in the state before each retry.
fn finish_move(batch: &AppliedBatch) -> BTreeMap<String, MoveResult> {
    // Matches a line of the error message that holds a resource's address and the reason.
    let refusal = Regex::new(r"(?m)^  `(\w+\.\w+(?:\[.*?\])?)`: (.*)$").unwrap();
    let mut refusals = BTreeMap::new();
    loop {
        // Despite its name, `server` just returns a command that runs the gantrycd-ls binary.
        let mut command = test_editor::server();
        command.current_dir(batch.workspace.root());
        let outcome = Outcome::new(command.args(["finish-move", "--write"]));
        if outcome.code == 0 {
            return refusals;
        }
        let known_refusals = refusals.len();
        for line in refusal.captures_iter(&outcome.stderr) {
            move_in_states(batch, strip_key(&line[1]));
            refusals.insert(line[1].to_owned(), MoveResult::Refused(line[2].to_owned()));
        }
        // A failure without a new refusal has another cause, and would repeat forever.
        assert!(refusals.len() > known_refusals, "{}", outcome.stderr);
    }
}

/// Does the equivalent of `terraform state mv` for a block that `finish-move` refused. The block
/// can't just be dropped from `b`, because other blocks refer to it.
fn move_in_states(batch: &AppliedBatch, block: &str) {
    let workspace = &batch.workspace;
    let [mut old, mut new] = ["a", "b"].map(|stack| read_state(workspace, stack));
    let resources = old["resources"].as_array_mut().unwrap();
    let moved = resources.extract_if(.., |resource| block_address(resource) == block);
    new["resources"].as_array_mut().unwrap().extend(moved);
    workspace.write("a/terraform.tfstate", old.to_string());
    workspace.write("b/terraform.tfstate", new.to_string());
}

/// Classifies the change that the new stack plans for a moved resource.
fn classify_import(batch: &AppliedBatch, resource: &Json) -> MoveResult {
    let actions = &resource["change"]["actions"];
    if !resource["change"]["importing"].is_object() {
        return classify_unmoved(batch, resource);
    }
    let harm = find_harm(batch, resource);
    // A replacement shows every secret as changed, even those listed in `ignore_changes`.
    let is_replaced = items(actions).iter().any(|action| action == "delete");
    let has_effect = |effect: Effect| harm.values().any(|found| *found == effect);
    if has_effect(Effect::Replaces) || has_effect(Effect::Overwrites) && !is_replaced {
        MoveResult::Harmed(format!("{harm:?}"))
    } else if !harm.is_empty() {
        MoveResult::Emulator(harm.into_keys().collect())
    } else if actions[0] == "no-op" || actions[0] == "update" {
        MoveResult::Kept
    } else {
        MoveResult::Harmed(format!("the new stack plans {actions}"))
    }
}

/// Classifies a resource for which the fix wrote no `import` or no `removed` block.
///
/// This is a bug, unless moto caused it. The fix doesn't recognize a pasted block if one of its
/// arguments that force replacement differs from the state, and moto sometimes returns such values.
/// In that case, `a` already planned a replacement right after its own apply.
fn classify_unmoved(batch: &AppliedBatch, resource: &Json) -> MoveResult {
    let paths = list_replacing_paths(batch.second_change(text(&resource["address"])));
    if paths.is_empty() {
        let actions = &resource["change"]["actions"];
        return MoveResult::Harmed(format!("the plan after the fix is {actions}"));
    }
    MoveResult::Emulator(paths)
}

fn block_address(resource: &Json) -> String {
    format!("{}.{}", text(&resource["type"]), text(&resource["name"]))
}

/// Removes the instance key from an address, turning `aws_vpc.main[0]` into `aws_vpc.main`.
fn strip_key(address: &str) -> &str {
    address.split_once('[').map_or(address, |(block, _)| block)
}
