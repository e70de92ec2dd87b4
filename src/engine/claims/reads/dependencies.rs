//! Finds the data sources that read a resource or the state of another stack.
//!
//! ```hcl
//! # storage
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//!
//! # app
//! data "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! ```
//!
//! Here the reader `app` depends on the owner `storage`. A `terraform_remote_state` and
//! Terragrunt's `dependency` make the reader depend on the owner's whole stack. A dependency is no
//! harm by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_identity::Address;
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::Action;
use rayon::prelude::*;

use crate::index::facts::{ObjectReader, UseRole};
use crate::index::object_uses::Claimant;
use crate::{ClaimIndex, RowOrStack, RowRef, Timing};

/// A data source reads an object that another stack manages, or the state of that stack.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StackDependency {
    /// The data source, or the whole stack if Terragrunt's configuration declares the dependency.
    pub reader: RowOrStack,
    /// The resource, or the whole stack if its state is read.
    pub owner: RowOrStack,
    pub timing: Timing,
    /// Whether the state is that of another Terraform workspace of the owner. The dependencies of
    /// that workspace are unknown, so this one proves no cycle.
    pub(crate) reads_unfetched_workspace: bool,
    /// Whether the reader has found the object in a list. gantrycd knows no such
    /// dependency, and an empty list fails no plan, so it is not exported and proves no cycle.
    pub is_in_list: bool,
}

impl StackDependency {
    /// Whether the dependency comes from a Terragrunt block.
    pub fn is_declared(&self) -> bool {
        self.reader.row().is_none()
    }

    /// Whether the dependency can be part of a cycle.
    pub fn forces_order(&self) -> bool {
        !self.reads_unfetched_workspace && !self.is_in_list
    }

    /// The name of its kind in JSON output.
    pub fn kind(&self) -> &'static str {
        match (self.reader.row(), self.owner.row()) {
            (None, _) => "declared",
            (Some(_), Some(_)) => "inferred",
            (Some(_), None) => "remote-state",
        }
    }
}

impl ClaimIndex {
    /// All dependencies, sorted by reader.
    pub fn dependencies(&self) -> impl Iterator<Item = &StackDependency> {
        self.dependencies.values().flat_map(|it| &**it)
    }

    /// The dependencies of one stack, sorted by reader.
    pub fn dependencies_of(&self, stack: StackId) -> &[StackDependency] {
        self.dependencies.get(&stack).map_or(&[], |it| it)
    }

    /// The dependencies on one resource.
    pub fn dependencies_on(&self, owner: RowRef) -> Vec<StackDependency> {
        let readers = self
            .object_keys(owner)
            .flat_map(|key| self.object_uses(&key).readers);
        let searching = self.searches_of(owner).map(|reader| reader.stack);
        let readers = readers.map(|reader| reader.stack.id).chain(searching);
        let readers: BTreeSet<StackId> = readers.collect();
        readers
            .into_iter()
            .flat_map(|reader| self.dependencies_of(reader))
            .filter(|dependency| dependency.owner.row() == Some(owner))
            .copied()
            .collect()
    }

    /// Recomputes the dependencies of some stacks.
    pub(crate) fn update_dependencies(&mut self, readers: &BTreeSet<StackId>) {
        let changed: Vec<_> = readers
            .par_iter()
            .map(|reader| (*reader, self.find_dependencies(*reader)))
            .filter(|(reader, found)| **found != *self.dependencies_of(*reader))
            .collect();
        self.dependencies.extend(changed);
    }

    /// The recorded and planned dependencies of one stack.
    fn find_dependencies(&self, reader: StackId) -> Arc<[StackDependency]> {
        if !self.has_stack(reader) {
            return Arc::default();
        }
        let stack = self.facts(reader);
        let mut found = BTreeMap::new();
        let mut add = |addresses: (&Address, Option<&Address>), new: StackDependency| {
            // A deposed and a current object at one address are one owner.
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
            for owner in self.managers_of(&object.key()) {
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
            for owner in self.found_owners(reader, result) {
                let is_lost = self.facts(owner.stack).ids.lost_by_row(owner.row).is_some();
                let timing = Timing::new(true, !result.is_gone && !is_lost);
                let in_list = StackDependency {
                    is_in_list: true,
                    ..dependency(result.row, owner.into(), timing)
                };
                add((&result.address, self.address(owner)), in_list);
            }
        }
        for read in &stack.state_reads {
            let on_state = |stack| dependency(read.row, RowOrStack::from(stack), read.timing);
            for &owner in self.states.owners(&read.state) {
                add((&read.address, None), on_state(owner));
            }
            if let Some(owner) = self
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
        let owners: BTreeSet<_> = declared.flat_map(|it| self.states.owners(it)).collect();

        let declared = owners.into_iter().map(|owner| StackDependency {
            reader: reader.into(),
            owner: (*owner).into(),
            timing: Timing::Always,
            reads_unfetched_workspace: false,
            is_in_list: false,
        });
        found.into_values().chain(declared).collect()
    }
}

/// The time at which a data source reads the object of an owner. `None` if they never overlap.
fn dependency_timing(read: Timing, reader: &ObjectReader, owner: Claimant) -> Option<Timing> {
    let is_recorded = read.is_recorded() && owner.object.timing.is_recorded();
    // After the next apply, the data source reads the owner's new tags.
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
