//! Lists the [rows](gantrycd_identity::StateRow) in the state whose objects survive the next apply.
//!
//! For these, an output such as `value = aws_vpc.main.id` can take the ID from the state. This is
//! the only part of the plan that outputs need, so storing it lets a cached stack evaluate them
//! without being planned again.

use std::collections::BTreeMap;
use std::rc::Rc;

use gantrycd_identity::{Address, StateRow};
use gantrycd_inputs::project::RowId;
use serde::{Deserialize, Serialize};

use crate::evaluation::{Evaluations, LastingObjects};
use crate::model::{Stack, StackContext};
use crate::overlaps::StackConfiguration;

/// The serializable form of [`LastingObjects`].
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub(super) struct LastingRows {
    rows: Vec<RowId>,
    new_addresses: BTreeMap<RowId, Address>,
}

impl LastingRows {
    pub(super) fn find(stack: &Stack, evaluations: &Evaluations) -> Self {
        let configuration =
            StackConfiguration::new(stack, stack.rows.unpack_all(), evaluations, false);
        let objects = configuration.lasting_objects();
        let mut found = Self::default();
        for (id, record) in stack.records_enumerated() {
            let address = stack.rows[id].planned_address();
            // A deposed object has the same address as the current one, so check that this is the
            // same record.
            if objects
                .get(address)
                .is_some_and(|it| std::ptr::eq(*it, &record.row.attributes))
            {
                found.rows.push(id);
                if *address != record.row.address {
                    found.new_addresses.insert(id, address.clone());
                }
            }
        }
        found
    }

    pub(super) fn contains(&self, row: RowId) -> bool {
        self.rows.binary_search(&row).is_ok()
    }

    /// Lists the rows, each with its address after any `moved` blocks.
    pub(super) fn list<'s, 'a: 's>(
        &'s self,
        stack: &'a StackContext,
    ) -> impl Iterator<Item = (RowId, &'s Address, &'a StateRow)> {
        self.rows.iter().map(|id| {
            let row = &stack.records.unpack_all()[id.index()].row;
            (*id, self.new_addresses.get(id).unwrap_or(&row.address), row)
        })
    }

    pub(super) fn to_objects<'a>(&self, stack: &'a StackContext) -> LastingObjects<'a> {
        let objects =
            (self.list(stack)).map(|(_, address, row)| (address.clone(), &row.attributes));
        Rc::new(objects.collect())
    }
}
