//! A stack's backend points to a new location, but its state hasn't been migrated.
//!
//! In a fresh clone, `init` silently starts with empty state. The apply then creates everything
//! again, or fails on the first name that's taken.
//!
//! This can happen when you change the backend's `key`, bucket or type, split it into several
//! `-backend-config` files, or move a Terragrunt unit.
//!
//! Renaming an HCP Terraform workspace or removing a backend is usually deliberate, so it is only a
//! note, unless cached state shows resources being left behind.
//!
//! # Example
//!
//! You change the key of a stack that was applied with `jobs`:
//!
//! ```hcl
//! #- jobs/main.tf
//! terraform {
//!   backend "s3" {
//!   ^^^^^^^^^^^^ abandoned-state: The next apply of stack `jobs` may create its resources again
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
//! Before migrating, confirm that:
//!
//! - The new location is empty, so `state list` shows nothing with the new backend.
//! - This is the same deployment, with the same account and names. A new deployment needs no
//!   migration, so [accept the finding](../guide/reports.md#accept-a-loss) instead.
//! - The stack still declares every resource. Move or delete blocks in a separate change.
//!
//! Then [migrate the state](../guide/states.md#move-a-state) before the next apply. If you rename a
//! `cloud` or `remote` workspace, rename it in the service too. To retire a stack, destroy or move
//! its objects before removing its backend.
//!
//! Alternatively, restore the old key:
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

use crate::model::codes;
use crate::model::steps::Backend;
use crate::remedies::state_copy::StateCopy;
use std::collections::BTreeMap;

use gantrycd_analysis::{
    AbandonedState, Snapshot, StateContent, find_abandoned_states, find_conflicts,
    locate_new_address, name_state_loss,
};
use gantrycd_base::text::{
    capitalize, count_noun, describe_stacks, join_briefly, quote, quote_briefly,
};
use gantrycd_claims::{ConflictSubject, SharedKey};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::Likelihood;

use crate::evidence::sites::add_known_site;
use crate::model::notes::describe_assumed_apply;
use crate::model::{Check, CheckScope, Finding, Severity, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: codes::ABANDONED_STATE,
    page: include_str!("../../../../../docs/checks/abandoned-state.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

/// The prefix of a formatted state address for a `cloud` block or the `remote` backend.
const SERVICE_PREFIX: &str = "remote:";

/// The kind of edit that left a state behind, which determines the wording and advice.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AddressChange<'a> {
    /// The backend's key, bucket, server or type changed.
    Move,

    /// The workspace name changed within the same organization of a service such as HCP Terraform.
    WorkspaceName { old: &'a str, new: &'a str },
    /// The backend was removed, which probably means that the stack is being retired.
    LostBackend,
}

impl<'a> AddressChange<'a> {
    fn new(snapshot: &Snapshot, state: &'a AbandonedState, new_address: &'a str) -> Self {
        if state.relocated_stacks.len() > 1 {
            return Self::Move;
        }
        if state.has_lost_backend(snapshot) {
            return Self::LostBackend;
        }
        let split = |address: &'a str| address.strip_prefix(SERVICE_PREFIX)?.rsplit_once('/');
        match (split(&state.address), split(new_address)) {
            (Some((organization, old)), Some((other, new)))
                if organization == other && old != new =>
            {
                Self::WorkspaceName { old, new }
            }
            _ => Self::Move,
        }
    }

    /// Whether this kind of edit is usually deliberate. The configuration can't show whether the
    /// user has done the rest, such as renaming the workspace in the service.
    fn is_usually_intended(self) -> bool {
        matches!(self, Self::WorkspaceName { .. } | Self::LostBackend)
    }
}

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = Vec::new();
    let all = find_abandoned_states(snapshot);
    for state in &all {
        if takes_other_state(snapshot, &state.relocated_stacks) {
            // `shared-state` reports this edit. Advising a migration here would overwrite the other
            // stack's state.
            continue;
        }
        // Stacks that only differ in their `-backend-config` file share a backend block, and
        // therefore a finding.
        let mut by_location: BTreeMap<Location, Vec<StackId>> = BTreeMap::new();
        for &relocated_stack in &state.relocated_stacks {
            if let Some(location) = snapshot.stacks.lazy(relocated_stack).backend_location() {
                by_location
                    .entry(location)
                    .or_default()
                    .push(relocated_stack);
            }
        }
        for (location, relocated_stacks) in by_location {
            findings.push(describe(snapshot, state, &all, location, &relocated_stacks));
        }
    }
    findings
}

/// Whether `relocated_stacks` is a single stack whose new state address conflicts with another
/// stack's.
pub(super) fn takes_other_state(snapshot: &Snapshot, relocated_stacks: &[StackId]) -> bool {
    let [relocated_stack] = *relocated_stacks else {
        return false;
    };
    let Some(address) = snapshot.stacks.lazy(relocated_stack).find_state_address() else {
        return false;
    };
    find_conflicts(snapshot, &SharedKey::State(address))
        .iter()
        .any(|conflict| {
            conflict.subject == ConflictSubject::State
                && conflict
                    .parties()
                    .any(|party| party.stack == relocated_stack)
        })
}

/// Builds the finding for one backend block. `relocated_stacks` are the stacks that use this block
/// and have the abandoned state's configuration, but a different state address.
fn describe(
    snapshot: &Snapshot,
    state: &AbandonedState,
    all: &[AbandonedState],
    location: Location,
    relocated_stacks: &[StackId],
) -> Finding {
    let stacks = relocated_stacks.iter().map(|id| snapshot.stacks.lazy(*id));
    let addresses = stacks.clone().filter_map(|it| {
        if state.is_for_workspaces {
            it.workspace_pattern()
        } else {
            it.find_state_address()
        }
    });
    let addresses: Vec<_> = addresses
        .map(|it| it.describe_pattern(&snapshot.root))
        .collect();
    let quoted = quote_briefly(relocated_stacks.len(), &addresses);
    let addresses = join_briefly(relocated_stacks.len(), addresses);
    let mut contents = stacks.map(|stack| StateContent::new(stack));
    let is_empty = !state.is_for_workspaces && contents.all(|it| it == StateContent::Empty);
    let names = describe_stacks(relocated_stacks);
    let change = AddressChange::new(snapshot, state, &addresses);
    let title = match (is_empty, change) {
        (true, _) => format!("The next apply of {names} creates its resources again"),
        (false, AddressChange::LostBackend) => capitalize(&format!(
            "{names} no longer has a backend, so its objects are orphaned"
        )),
        (false, _) => format!("The next apply of {names} may create its resources again"),
    };
    let mut finding = CHECK
        .finding(location, title)
        .with_label(describe_addresses(state, change, &quoted, is_empty));
    if change.is_usually_intended() && !is_empty && state.resource_count.is_none() {
        finding = finding.with_severity(Severity::Information);
    }
    if let Some(count) = state.resource_count {
        let resources = count_noun(count, "resource");
        finding = finding.with_detail(format!("the old state contains {resources}"));
    } else if let Some(revision) = snapshot.base_of(state.former) {
        finding = finding.with_caveats([describe_assumed_apply(revision)]);
    }
    finding = match (change, StateCopy::prove(snapshot, state, all)) {
        (AddressChange::LostBackend, _) => finding
            .with_step(Backend::RestoreBlock)
            .with_detail("an apply without the backend would create the resources again"),
        (_, Err(help)) => finding.with_step(help),
        (AddressChange::WorkspaceName { old, new }, Ok(copy)) => {
            copy.advise_rename(finding, old, new)
        }
        (AddressChange::Move, Ok(copy)) => copy.advise(finding),
    };
    finding.parties = relocated_stacks
        .iter()
        .map(|&relocated_stack| relocated_stack.into())
        .collect();
    finding.moved_stacks = relocated_stacks.to_vec();
    finding.losses = (relocated_stacks.iter().copied().map(name_state_loss)).collect();
    // Only point at a backend argument if the stack itself is the same. After a move or split, the
    // cause is a new directory or file instead.
    if relocated_stacks == [state.former]
        && let Some(argument) =
            locate_new_address(snapshot, snapshot.stacks.lazy(state.former), &state.address)
    {
        add_known_site(&mut finding, argument, Likelihood::Confirmed);
    }
    finding
}

fn describe_addresses(
    state: &AbandonedState,
    change: AddressChange,
    quoted_addresses: &str,
    is_empty: bool,
) -> String {
    let former = state.former;
    let old = quote(&state.address);
    let new_state = if is_empty {
        "the state is empty"
    } else {
        "no state is known"
    };
    match change {
        AddressChange::LostBackend => format!("no stack uses the state {old} anymore"),
        _ if state.is_for_workspaces => format!(
            "the workspaces of {former} kept their state at {old}, and some may not be at \
             {quoted_addresses} yet"
        ),
        AddressChange::WorkspaceName { old, new } => {
            let (old, new) = (quote(old), quote(new));
            format!("{former} used workspace {old}, but {new_state} in workspace {new}")
        }
        // Formatted addresses omit the server, so if they look equal, the server is what changed.
        _ if quoted_addresses == old => {
            format!(
                "{former} kept its state {old} on a different server, but {new_state} on the new \
                 one"
            )
        }
        _ => format!("{former} kept its state at {old}, but {new_state} at {quoted_addresses}"),
    }
}
