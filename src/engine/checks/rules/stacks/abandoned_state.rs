//! A stack has a new state address, but its state is still at the old one.
//!
//! This happens if you change the `key`, the bucket or the type of a backend, split a stack into
//! backend files, or move a Terragrunt unit whose key comes from its path. In a fresh clone, `init`
//! then starts with an empty state and gives no warning. The apply creates everything a second time,
//! or fails at the first name that exists.
//!
//! [Move the state](../guide/states.md#move-a-state) before the next apply, and run
//! `gantrycd-ls refresh`. If the stack should start empty, accept the finding. The old objects then
//! stay, without a stack.
//!
//! The old address comes from [`check --since`](../reference/since.md), or from a copy that `refresh`
//! has stored. The title says "may" if the content of the new address is not stored, and no plan
//! shows it. These cases have no finding:
//!
//! - The new state has resources, or `import` blocks cover all of them. After a split, one state with
//!   resources is enough.
//! - The old state is known to be empty, or another stack writes it.
//! - One of the addresses is unknown, or has a placeholder.
//! - A directory is deleted, and a similar one is added whose objects all have other names.
//! - A directory is deleted, and its blocks go into a stack that has a state. Move them in a change
//!   of its own first.
//! - A directory gets one backend file, and its `backend` block alone still has the old address.
//! - Without `--since`: a directory was moved, and none of its ids can be predicted.
//! - Without a stored copy: only `backend_config` in `gantrycd.hcl` has changed.
//!
//! # Example
//!
//! ```hcl
//! #- jobs/main.tf
//! terraform {
//!   backend "s3" {
//!   ^^^^^^^^^^^^ abandoned-state: The next apply of jobs may create its resources again
//!     bucket = "shop-states"
//!     key    = "live/jobs"
//!   }
//! }
//! resource "aws_sqs_queue" "jobs" {}
//! #- .gantrycd/state/jobs.json
//! {"version": 1, "name": "jobs",
//!  "backend": {"address": "s3:shop-states/jobs", "digest": "d245bb001c5502fc71882563e6b15505"},
//!  "resources": [{"address": "aws_sqs_queue.jobs", "provider": "aws", "attributes": {}}]}
//! ```
//!
//! # Fixed
//!
//! The stack keeps its old key.
//!
//! ```hcl
//! #- jobs/main.tf
//! terraform {
//!   backend "s3" {
//!     bucket = "shop-states"
//!     key    = "jobs"
//!   }
//! }
//! resource "aws_sqs_queue" "jobs" {}
//! ```

use std::collections::BTreeMap;

use crate::base::text::{count_noun, join_briefly};
use crate::engine::analysis::{AbandonedState, Snapshot, StateContent, find_abandoned_states};
use crate::engine::checks::{Check, CheckScope, Finding, Severity, no_fixes};
use crate::inputs::project::StackId;
use crate::language::eval::Location;

pub(crate) const CHECK: Check = Check {
    code: "abandoned-state",
    page: include_str!("../../../../../docs/checks/abandoned-state.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

/// `init -migrate-state` is no advice: in a fresh clone, it succeeds and moves nothing.
const HELP: &str = "restore the old address, or copy the state before the next apply: run \
                    `state pull` at the old address and `state push` at the new one, each after \
                    `init -reconfigure`. Then run `gantrycd-ls refresh --all`";

const SPLIT_NOTE: &str = "divide the pulled state with `state mv -state=OLD -state-out=PART`: an \
                          apply destroys each resource in its state that it does not declare";

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = Vec::new();
    for state in find_abandoned_states(snapshot) {
        // The backend files of a directory share one block.
        let mut by_location: BTreeMap<Location, Vec<StackId>> = BTreeMap::new();
        for &heir in &state.heirs {
            if let Some(location) = snapshot.stacks.lazy(heir).backend_location() {
                by_location.entry(location).or_default().push(heir);
            }
        }
        for (location, heirs) in by_location {
            findings.push(describe(snapshot, &state, location, &heirs));
        }
    }
    findings
}

fn describe(
    snapshot: &Snapshot,
    state: &AbandonedState,
    location: Location,
    heirs: &[StackId],
) -> Finding {
    let stacks = heirs.iter().map(|id| snapshot.stacks.lazy(*id));
    let addresses = stacks.clone().filter_map(|it| {
        if state.is_for_workspaces {
            it.workspace_pattern()
        } else {
            it.find_state_address()
        }
    });
    let addresses = join_briefly(
        heirs.len(),
        addresses.map(|it| it.describe_pattern(&snapshot.root)),
    );
    let mut contents = stacks.map(|stack| StateContent::new(stack));
    let is_empty = !state.is_for_workspaces && contents.all(|it| it == StateContent::Empty);
    let (verb, new_state) = if is_empty {
        (
            "creates",
            format!("no resources are recorded at {addresses}"),
        )
    } else {
        ("may create", format!("no state is known at {addresses}"))
    };
    let names = join_briefly(heirs.len(), heirs);
    let (former, address) = (state.former, &state.address);
    let mut finding = CHECK
        .finding(
            location,
            format!("The next apply of {names} {verb} its resources again"),
        )
        .with_label(format!("{former} had the state {address}, and {new_state}"))
        .with_help(HELP);
    if state.is_for_workspaces {
        finding = finding.with_note("`refresh --all-workspaces` finds the states that were moved");
    }
    if addresses == *address {
        finding = finding.with_note("the backend names another server now");
    }
    if let Some(count) = state.resource_count {
        finding = finding.with_detail(format!(
            "the old state has {}",
            count_noun(count, "resource")
        ));
    } else if let Some(revision) = &snapshot.revision {
        finding = finding.with_note(format!("this holds if {} was applied", revision.name));
    }
    finding = if state.heirs.len() > 1 {
        finding.with_note(SPLIT_NOTE)
    } else {
        finding
            .with_note("with the old state, the apply destroys each resource whose block is gone")
    };
    finding.parties = heirs.iter().map(|&heir| heir.into()).collect();
    finding.moved_stacks = heirs.to_vec();
    finding
}
