//! Finds the new address of a data source whose label, key or module has changed.
//!
//! ```hcl
//! # The state has the result under the old address `data.aws_route53_zone.this`.
//! data "aws_route53_zone" "shop" { name = "shop.example" }
//! ```
//!
//! Terraform reads a data source again in each plan, so it needs no `moved` block. The recorded row
//! still shows which object the same question finds, also if no name predicts that.

use std::collections::BTreeMap;

use gantrycd_base::limits::Limit;
use gantrycd_identity::{Address, Mode, ProviderRules};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::state::RecordedRow;
use rustc_hash::FxHashSet;

use crate::evaluation::Instance;
use crate::model::ResolvedRow;

use super::Planner;

impl Planner<'_> {
    /// Writes the new address of each moved data source into `moved`. `moved` has an element for
    /// each recorded row, or is empty if none moves.
    pub(super) fn add_moved_readers(&self, moved: &mut Vec<Option<Address>>) {
        let mut taken = FxHashSet::default();
        let mut gone = BTreeMap::<_, Vec<_>>::new();
        for (at, record) in self.stack.records().enumerate() {
            let address = moved
                .get(at)
                .and_then(Option::as_ref)
                .unwrap_or(&record.row.address);
            if address.mode == Mode::Managed
                || !ProviderRules::for_type(&address.resource_type).has_identities()
            {
                continue;
            }
            let is_gone = match self.evaluations.find_resource(address) {
                Some(id) => self.evaluations.instance_presence(address, id) == Some(false),
                None => self.evaluations.is_undeclared(address),
            };
            if is_gone {
                gone.entry(&record.row.address.resource_type)
                    .or_default()
                    .push((at, record));
            } else {
                taken.insert(address.clone());
            }
        }
        for (data_type, mut old) in gone {
            moved.resize(self.stack.record_count(), None);
            let mut new = self.list_data_sources(data_type);
            new.retain(|address| !taken.contains(address));
            old.retain(|(at, record)| {
                let found = new
                    .iter()
                    .take(Limit::ReaderGuesses.maximum())
                    .position(|address| self.asks_for_recorded_object(record, address));
                if let Some(position) = found {
                    moved[*at] = Some(new.remove(position));
                } else if !Limit::ReaderGuesses.allows(new.len()) {
                    self.evaluation.report_stack_limit(Limit::ReaderGuesses);
                }
                found.is_none()
            });
            // One block in place of another is the same as an edit of its arguments.
            if let ([(at, record)], [address]) = (&old[..], &new[..])
                && self.may_reach_recorded_object(record, address)
            {
                moved[*at] = Some(address.clone());
            }
        }
    }

    fn list_data_sources(&self, data_type: &str) -> Vec<Address> {
        let mut addresses = Vec::new();
        for (id, node) in self.tree.current_nodes() {
            for (at, block) in node.module.data_sources() {
                if block
                    .base()
                    .resource()
                    .is_some_and(|(_, it, _)| it == data_type)
                {
                    for instance in self.evaluations.instances(ResourceId::new(id, at)) {
                        // With unknown instances, the reader stays and gets a doubt.
                        let (Instance::Known(address) | Instance::Any(address, _)) = instance;
                        addresses.push(address);
                    }
                }
            }
        }
        addresses
    }

    fn asks_for_recorded_object(&self, record: &RecordedRow, address: &Address) -> bool {
        let mut row = ResolvedRow::recorded(
            self.registry,
            record,
            self.evaluations.find_resource(address),
            false,
        );
        row.extras
            .update(|it| it.moved_to = Some(address.clone().into()));
        let name = self.lookup_name(&row, Some(record));
        name.is_some_and(|name| name.uncertainty.is_none())
            && self.may_reach_recorded_object(record, address)
    }

    /// Whether a block may find the recorded object. It cannot if its provider has another account
    /// or region.
    fn may_reach_recorded_object(&self, record: &RecordedRow, address: &Address) -> bool {
        // Only the row of a resource shows its placement.
        let mut object = record.row.clone();
        object.address.mode = Mode::Managed;
        self.evaluation.provider_at(address).is_none_or(|provider| {
            let behavior = provider.rules.behavior;
            behavior
                .find_other_placement(&object, &provider.configured)
                .is_none()
        })
    }
}
