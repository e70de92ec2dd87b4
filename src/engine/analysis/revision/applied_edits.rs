//! Finds the consumers that an edit has already broken because it was applied before being merged.
//!
//! ```hcl
//! # events: the topic was renamed from "orders", and the new one is already in the state.
//! resource "aws_sns_topic" "orders" { name = "orders-v2" }
//!
//! # billing
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! The plan for `events` is empty, but the next plan for `billing` fails. Assuming that `events` is
//! still at the base revision wouldn't work here, because that would also blame the edit for
//! consumers that have caught up since. Instead, each submodule looks for one kind of consumer that
//! still relies on the old version.

mod ended_names;
mod new_values;
mod old_ids;
mod other_managers;
mod searches;

use std::ops::Deref;

use gantrycd_base::versions::Versions;
use gantrycd_claims::OwnerlessReader;
use gantrycd_identity::Address;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::{find_change_sources, find_root_cause, locate_replacing_argument};

use crate::revision::former_objects::ObjectChange;
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit};
use crate::snapshot::Snapshot;

impl StackEdit<'_> {
    /// Finds the consumers broken by this stack's applied edit, grouped by what happened to the
    /// object or output they depend on.
    pub(super) fn find_applied_breaks<'r>(
        &self,
        reviewed: &Snapshot,
        ownerless: &impl Deref<Target = Vec<OwnerlessReader<'r>>>,
    ) -> Vec<(ObjectChange, ConsumersByAddress)> {
        let [mut gone, mut second, mut values]: [ConsumersByAddress; 3] = Default::default();
        self.add_users_of_names(&mut gone);
        self.add_users_of_keys(&mut gone);
        self.add_recorded_readers(ownerless, &mut gone);
        self.add_other_managers(&mut gone);
        self.add_applied_outputs(reviewed, &mut values);
        if self.has_applied_tags() {
            self.add_searches(&mut gone);
            self.add_second_matches(&mut second);
        }
        self.add_readers_of_old_ids(&mut gone);
        vec![
            (ObjectChange::Gone, gone),
            (ObjectChange::SecondMatch, second),
            (ObjectChange::NewValue, values),
        ]
    }

    /// Locates the edits that may have removed the object at `address`, using the plan that the
    /// stack would have had before it was applied.
    pub(crate) fn locate_causes(&self, address: &str) -> Vec<Location> {
        let effect = self.older.find_effect(Versions {
            old: self.old,
            new: self.new,
        });
        let (Some(plan), Some(address)) = (effect.plan, Address::parse(address)) else {
            return Vec::new();
        };
        let Some(row) = plan
            .losing_rows()
            .find(|row| *plan.address(*row) == address)
        else {
            return Vec::new();
        };
        let root_cause = find_root_cause(&plan, row);
        let sources =
            find_change_sources(&plan, root_cause, &|path| self.current.file(path).cloned());
        let block = plan
            .rows
            .resource_id(root_cause)
            .map(|id| plan.resource(id).base().header_location());
        sources
            .iter()
            .map(|source| source.location.clone())
            .chain(locate_replacing_argument(&plan, root_cause))
            .chain(block)
            .collect()
    }
}
