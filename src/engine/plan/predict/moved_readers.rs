//! Matches data sources in the state with their blocks after their name, instance key or module has
//! changed.
//!
//! ```hcl
//! # The state records the result under the old address `data.aws_route53_zone.this`.
//! data "aws_route53_zone" "shop" { name = "shop.example" }
//! ```
//!
//! Terraform rereads data sources in every plan, so nobody writes `moved` blocks for them. The old
//! result still tells us which object the same lookup will find, even if we couldn't predict that
//! from its arguments.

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
    /// Writes the new address of each moved data source into `moved`, which either has one element
    /// per resource instance in the state, or is empty if nothing has moved so far.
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
            // If exactly one data source disappeared and one appeared, treat that as an edit to its
            // arguments.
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
                        // Include blocks with unknown instances, so that the dependency is kept and
                        // marked as uncertain.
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

    /// Whether the block at `address` could find the object in `record`. It can't if its provider
    /// uses a different account or region.
    fn may_reach_recorded_object(&self, record: &RecordedRow, address: &Address) -> bool {
        // The placement is only read from managed resources, so pretend that this is one.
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
