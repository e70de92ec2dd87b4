//! Finds the data sources that ask for an object which they have not read before.

use arcstr::ArcStr;
use rustc_hash::FxHashSet;

use crate::engine::plan::evaluation::{Evaluation, PlannedObject};
use crate::engine::plan::model::{IdentityAfter, NewRead, StackPlan};
use crate::identity::{Address, Mode, StateRow};
use crate::inputs::project::{ResourceId, RowId};

use super::Planner;
use super::ids::has_predictable_id;
use super::lookup_names::searches;
use super::object_names::name_argument;

impl Planner<'_> {
    /// Sorted by address.
    pub(super) fn find_new_reads(&self, plan: &StackPlan) -> Vec<NewRead> {
        let mut reads = Vec::new();
        let mut known = FxHashSet::default();
        for (id, row) in plan.rows.iter_enumerated() {
            let block = row.resource_id.filter(|_| row.address.mode == Mode::Data);
            let Some(block) = block else {
                continue;
            };
            known.insert(row.planned_address());
            let may_ask_for_another = match row.change.identity_after {
                IdentityAfter::Unchanged => {
                    row.lookup.is_some() && row.extras.lookup_name.is_none()
                }
                IdentityAfter::Reads(_) => true,
                _ => false,
            };
            if may_ask_for_another {
                let previous = self.stack.record(id).map(|_| id);
                reads.extend(self.new_read(row.planned_address(), block, previous));
            }
        }
        for block in self.predictable_data_sources() {
            let (instances, _) = self.instances(block);
            let new = instances.iter().filter(|(it, _)| !known.contains(it));
            reads.extend(new.filter_map(|(address, _)| self.new_read(address, block, None)));
        }
        reads.sort_unstable_by(|a, b| a.address.cmp(&b.address));
        reads
    }

    /// The `data` blocks of the types whose names give an id.
    fn predictable_data_sources(&self) -> impl Iterator<Item = ResourceId> {
        self.tree.current_nodes().flat_map(|(module_node, node)| {
            let blocks = node.module.data_sources();
            blocks.filter_map(move |(resource, block)| {
                let (_, data_type, _) = block.base().resource()?;
                has_predictable_id(data_type).then_some(ResourceId::new(module_node, resource))
            })
        })
    }

    fn new_read(
        &self,
        address: &Address,
        block: ResourceId,
        previous: Option<RowId>,
    ) -> Option<NewRead> {
        let instance = self.evaluation.resource_at(address)?;
        if searches(self.evaluation, &instance)
            || self.stack.is_ignored(Some(block))
            || !self.resource(block).is_complete()
        {
            return None;
        }
        let name = self.evaluations.prove(Option::is_some, |evaluation| {
            let (_, name) = name_argument(evaluation, &evaluation.resource_at(address)?)?;
            name.to_visible_text()
        })?;
        self.is_certainly_created(address).then(|| NewRead {
            address: address.clone(),
            block,
            previous,
            name: ArcStr::from(&*name),
            id: (self.evaluations).prove(Option::is_some, |it| self.predict_read_id(it, address)),
        })
    }

    fn predict_read_id(&self, evaluation: &Evaluation, address: &Address) -> Option<ArcStr> {
        let object = evaluation.object_at(address)?;
        let provider = evaluation.placed_provider(&object.resource)?;
        let source = provider.source.as_str().into();
        let row = StateRow::new(address.clone(), source, object.predict_id()?);
        Some(self.registry.look_up(&row, false).ok()?.id)
    }
}
