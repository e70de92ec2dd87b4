//! Computes the dependencies between stacks from the data sources that read another stack's objects
//! or state.
//!
//! ```hcl
//! # storage
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//!
//! # app
//! data "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! ```
//!
//! Here `app` (the *reader*) depends on a resource in `storage` (the *owner*). With
//! `terraform_remote_state` or a Terragrunt `dependency`, the reader depends on the owner's whole
//! stack instead. A dependency isn't a problem in itself, but it determines the apply order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_identity::Address;
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::Action;
use rayon::prelude::*;

use crate::index::ClaimIndex;
use crate::index::facts::{ObjectReader, UseRole};
use crate::index::object_uses::Claimant;
use crate::model::{RowOrStack, RowRef, StackDependency, Timing};
use crate::reads::searches::{found_owners, searches_of};

/// Returns the dependencies that other stacks have on one resource instance.
pub fn dependencies_on(claims: &ClaimIndex, owner: RowRef) -> Vec<StackDependency> {
    let readers = claims
        .object_keys(owner)
        .flat_map(|key| claims.object_uses(&key).readers);
    let searching = searches_of(claims, owner).map(|reader| reader.stack);
    let readers = readers.map(|reader| reader.stack.id).chain(searching);
    let readers: BTreeSet<StackId> = readers.collect();
    readers
        .into_iter()
        .flat_map(|reader| claims.dependencies_of(reader))
        .filter(|dependency| dependency.owner.row() == Some(owner))
        .copied()
        .collect()
}

/// Recomputes the dependencies of the stacks in `readers`.
pub(crate) fn update_dependencies(claims: &mut ClaimIndex, readers: &BTreeSet<StackId>) {
    let changed: Vec<_> = readers
        .par_iter()
        .map(|reader| (*reader, find_dependencies(claims, *reader)))
        .filter(|(reader, found)| **found != *claims.dependencies_of(*reader))
        .collect();
    claims.dependencies.extend(changed);
}

/// Finds one stack's dependencies, both current and after the next apply.
fn find_dependencies(claims: &ClaimIndex, reader: StackId) -> Arc<[StackDependency]> {
    if !claims.has_stack(reader) {
        return Arc::default();
    }
    let stack = claims.facts(reader);
    let mut found = BTreeMap::new();
    let mut add = |addresses: (&Address, Option<&Address>), new: StackDependency| {
        // Key by address, so that a deposed object and the current one are treated as a single
        // owner.
        let key = (
            addresses.0.to_string(),
            new.owner.stack,
            addresses.1.map(Address::to_string),
        );
        let known = found.entry(key).or_insert(new);
        known.timing = known.timing.or(new.timing);
    };
    let dependency = |row: RowId, owner: RowOrStack, timing| StackDependency {
        reader: RowOrStack {
            stack: reader,
            row: Some(row),
        },
        owner,
        timing,
        reads_unfetched_workspace: false,
        is_in_list: false,
    };
    for object in stack.objects.select(|key| key.is_reader) {
        let UseRole::Reader(role) = &object.role else {
            continue;
        };
        for owner in claims.managers_of(&object.key()) {
            if !owner.stack.state.is_same(&stack.state)
                && !stack.is_apart(object.row, owner.stack, owner.object.row)
                && let Some(timing) = dependency_timing(object.timing, role, owner)
            {
                let addresses = (&object.address, Some(&owner.object.address));
                add(
                    addresses,
                    dependency(object.row, owner.row().into(), timing),
                );
            }
        }
    }
    let results = stack.searches.results.iter();
    for result in results.filter(|result| result.is_list()) {
        for owner in found_owners(claims, reader, result) {
            let is_lost = claims
                .facts(owner.stack)
                .ids
                .lost_by_row(owner.row)
                .is_some();
            let timing = Timing::new(true, !result.is_gone && !is_lost);
            let in_list = StackDependency {
                is_in_list: true,
                ..dependency(result.row, owner.into(), timing)
            };
            add((&result.address, claims.address(owner)), in_list);
        }
    }
    for read in &stack.state_reads {
        let on_state = |stack| dependency(read.row, RowOrStack::from(stack), read.timing);
        for &owner in claims.states.owners(&read.state) {
            add((&read.address, None), on_state(owner));
        }
        if let Some(owner) = claims
            .states
            .workspace_owner(&read.state)
            .filter(|it| *it != reader)
        {
            let on_workspace = StackDependency {
                reads_unfetched_workspace: true,
                ..on_state(owner)
            };
            add((&read.address, None), on_workspace);
        }
    }
    let declared = stack.declared_dependencies.iter();
    let owners: BTreeSet<_> = declared.flat_map(|it| claims.states.owners(it)).collect();

    let declared = owners.into_iter().map(|owner| StackDependency {
        reader: reader.into(),
        owner: (*owner).into(),
        timing: Timing::Always,
        reads_unfetched_workspace: false,
        is_in_list: false,
    });
    found.into_values().chain(declared).collect()
}

/// Returns when a data source depends on `owner`, or `None` if the two never use the object at the
/// same time.
fn dependency_timing(read: Timing, reader: &ObjectReader, owner: Claimant) -> Option<Timing> {
    let is_recorded = read.is_recorded() && owner.object.timing.is_recorded();
    // If the owner's identity changes through its tags, the data source picks up the new tags and
    // the dependency continues.
    let follows_tags = is_recorded
        && reader.records_tags
        && owner.role.changes_identity
        && matches!(
            owner.role.action,
            Action::Keep | Action::Update | Action::Unknown
        );
    let is_planned = read.is_planned() && (owner.object.timing.is_planned() || follows_tags);
    (is_recorded || is_planned).then(|| Timing::new(is_recorded, is_planned))
}
