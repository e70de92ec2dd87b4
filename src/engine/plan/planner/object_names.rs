//! Evaluates the names that decide whether a reader still finds its object after an apply.

use arcstr::ArcStr;
use index_vec::IndexSlice;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::engine::plan::evaluation::{
    BlockInstance, ConfiguredObject, Evaluation, PlannedObject, Repetition,
};
use crate::engine::plan::model::{
    Change, PlanReason, ResolvedRow, Successor, SuccessorName, removed_types,
};
use crate::identity::naming::{
    SCOPE_ARGUMENTS, SEARCH_ARGUMENTS, id_has_name, id_segments, is_name_argument,
};
use crate::identity::{Address, IdSource, Mode};
use crate::inputs::project::{ResourceId, RowId, is_local};
use crate::inputs::state::RecordedRow;
use crate::language::eval::Value;

use super::Planner;

impl Planner<'_> {
    /// The name or id by which a data source certainly asks for the object that it reads. `None` if it
    /// searches, or if its block may now ask for another object than its state records.
    pub(super) fn lookup_name(
        &self,
        row: &ResolvedRow,
        record: Option<&RecordedRow>,
    ) -> Option<ArcStr> {
        let (identity, address) = (row.planned_lookup()?, row.planned_address());
        let record = record.filter(|_| row.lookup.as_deref() == Some(identity));
        // Only a recorded name can confirm the default of a variable.
        let evaluation = record.map_or(self.without_defaults, |_| self.evaluation);
        let instance = evaluation.resource_at(address)?;
        let argument = |name: &str| evaluation.argument(&instance, name);
        if matches!(instance.repetition, Repetition::Unknown)
            || instance.block.has_blocks(&SEARCH_ARGUMENTS)
            || SEARCH_ARGUMENTS
                .iter()
                .any(|name| !argument(name).is_null())
        {
            return None;
        }
        let (name_argument, name) = name_argument(evaluation, &instance)?;
        let name = name.to_visible_text()?;

        let recorded = |attribute: &str| record?.row.attributes.text(attribute);
        let id_source = IdSource::for_type(&address.resource_type, Mode::Data);
        let id = recorded(id_source.name()).unwrap_or(&identity.id);
        let has_same_name = match recorded(&name_argument) {
            Some(recorded) => recorded.trim_end_matches('.') == name.trim_end_matches('.'),
            None => id_has_name(id, &name),
        };
        let mut scopes = SCOPE_ARGUMENTS
            .iter()
            .filter_map(|scope| argument(scope).to_visible_text());
        let has_same_scope =
            scopes.all(|scope| id_segments(id).any(|segment| segment.eq_ignore_ascii_case(&scope)));
        (has_same_name && has_same_scope).then(|| name.into())
    }

    /// The possible successors of all objects that the next apply removes.
    pub(super) fn successors(&self, rows: &IndexSlice<RowId, [ResolvedRow]>) -> Vec<Successor> {
        let types = removed_types(rows);
        let mut successors = Vec::new();
        if types.is_empty() {
            return successors;
        }
        if let Some(doubt) = self.find_new_unread_module() {
            successors.extend(types.iter().map(|&resource_type| Successor {
                resource_type: resource_type.into(),
                address: None,
                name: SuccessorName::InUnreadModule(doubt.as_str().into()),
            }));
        }
        let changes = rows
            .iter()
            .filter(|row| types.contains(&*row.planned_address().resource_type));
        let changes = changes
            .map(|row| (row.planned_address(), &row.change))
            .collect();
        for (module_node, node) in self.tree.current_nodes() {
            for (resource, block) in node.module.resources().iter().enumerate() {
                if let Some((Mode::Managed, resource_type, _)) = block.base().resource()
                    && types.contains(resource_type)
                {
                    self.add_successors(
                        ResourceId {
                            module_node,
                            resource,
                        },
                        &changes,
                        &mut successors,
                    );
                }
            }
        }
        successors
    }

    /// Adds the instances of a block that get a new object or a new name.
    fn add_successors(
        &self,
        id: ResourceId,
        changes: &FxHashMap<&Address, &Change>,
        successors: &mut Vec<Successor>,
    ) {
        let evaluation = self.without_defaults;
        let any_instance = || evaluation.object(evaluation.any_resource_instance(id));
        let (instances, are_all_known) = self.instances(id);
        for (address, _) in instances {
            let change = changes.get(&address).copied();
            if change.is_none_or(|change| change.action.removes_object()) {
                let object = evaluation.object_at(&address).unwrap_or_else(any_instance);
                successors.extend(to_successor(&object, Some(&address), change));
            }
        }
        if !are_all_known {
            successors.extend(to_successor(&any_instance(), None, None));
        }
    }

    /// Describes a call of a module that may create any object: one that is outdated, or one that
    /// was not read and has no rows.
    fn find_new_unread_module(&self) -> Option<String> {
        let steps = self
            .stack
            .records()
            .flat_map(|record| record.row.address.module.steps());
        let applied: FxHashSet<&str> = steps.map(|(call, _)| &**call).collect();
        self.tree.nodes().iter_enumerated().find_map(|(id, node)| {
            let mut unread = node
                .module
                .calls
                .names()
                .filter(|call| self.tree.child(id, call).is_none());
            let (call, problem) = match unread.find(|call| !applied.contains(call)) {
                _ if node.is_outdated => (None, "is outdated"),
                Some(call)
                    if node
                        .module
                        .call_source(call)
                        .is_some_and(|it| !is_local(it)) =>
                {
                    (Some(call), "is not installed")
                }
                call => (Some(call?), "was not read"),
            };
            let mut path = self.tree.call_path(id);
            path.extend(call.map(Box::from));
            Some(format!("module.{} {problem}", path.join(".module.")))
        })
    }
}

fn to_successor(
    object: &ConfiguredObject,
    address: Option<&Address>,
    change: Option<&Change>,
) -> Option<Successor> {
    if !object.resource.block.is_complete() {
        let (resource_type, address) = (object.resource_type().into(), address.cloned());
        return Some(Successor {
            resource_type,
            address,
            name: SuccessorName::Unknown,
        });
    }
    let (argument, _) = name_argument(object.evaluation, &object.resource)?;
    // An unknown name that causes the change is certainly not the old one.
    let is_new = matches!(
        change.and_then(Change::reason),
        Some(PlanReason::Replaced(changed) | PlanReason::Renamed(changed)) if *changed == *argument
    );
    let successor = object.to_successor(address, &argument)?;
    (!is_new || successor.name != SuccessorName::Unknown).then_some(successor)
}

/// The argument that names the object of a block, and its value. Of several, `name` counts.
fn name_argument(evaluation: &Evaluation, instance: &BlockInstance) -> Option<(Box<str>, Value)> {
    let resource_type = instance.block.base().block().label()?;
    instance
        .block
        .attribute_names()
        .into_iter()
        .filter(|name| is_name_argument(resource_type, name))
        .filter_map(|name| {
            let value = evaluation.argument(instance, &name);
            (!value.is_null()).then_some((name, value))
        })
        .min_by_key(|(name, _)| **name != *"name")
}
