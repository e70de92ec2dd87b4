//! Finds *successors*: new objects that another stack's data source may find instead of the ones
//! that the next apply removes.
//!
//! ```hcl
//! # events: the resource is renamed from "old" without a `moved` block.
//! resource "aws_sns_topic" "new" { name = "orders" }
//!
//! # app
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! Applying `events` destroys one topic and creates another with the same name, so the data source
//! in `app` still finds a topic afterward.

use std::collections::BTreeSet;

use gantrycd_identity::naming::id_segments;
use gantrycd_identity::{Address, Mode, PlacementPart, ProviderRules};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, ResourceId, RowId};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::PartialText;
use index_vec::IndexSlice;
use rustc_hash::FxHashMap;

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, Evaluations, Instance, PlannedObject,
};
use crate::model::{Place, PlanReason, ResolvedRow, Successor, Uncertainty, removed_types};

use super::Planner;
use super::object_names::{name_argument, unknown_name};

/// A name that a new object may get, and the reason if that is uncertain.
type PossibleName = (PartialText, Option<Uncertainty>);

/// Resource instances in the state, keyed by their address after applying `moved` blocks.
type RecordsByAddress<'a> = FxHashMap<&'a Address, (&'a ResolvedRow, &'a RecordedRow)>;

/// Returns an uncertainty if a block sets `provider` or `region` and the resulting account or
/// region is unknown. A block that chooses its own probably means a different one than the rest of
/// the stack.
fn find_place_uncertainty(block: &MergedBlock, place: Place) -> Option<Uncertainty> {
    let (_, resource_type, name) = block.base().resource()?;
    let behavior = ProviderRules::for_type(resource_type).behavior;
    // Skip other clouds, where most blocks routinely repeat their project and region.
    if !behavior.has_regional_names() {
        return None;
    }
    let region = behavior.placement_argument(PlacementPart::Region)?;
    let mut parts = [
        ("provider", place.scope.is_none()),
        (region, place.region.is_none()),
    ]
    .into_iter();
    let (argument, _) =
        parts.find(|(it, is_unknown)| *is_unknown && block.attribute(it).is_some())?;
    Some(Uncertainty::UnknownArgument(
        format!("{resource_type}.{name}.{argument}").into(),
    ))
}

impl Planner<'_> {
    /// Lists the possible successors of all objects that the next apply removes.
    pub(super) fn successors(&self, rows: &IndexSlice<RowId, [ResolvedRow]>) -> Vec<Successor> {
        let types = removed_types(rows);
        if types.is_empty() {
            return Vec::new();
        }
        let mut successors = successors_in_unread_modules(self.evaluations, &types);
        let recorded = rows.iter().zip(self.stack.records());
        let recorded: RecordsByAddress = recorded
            .filter(|(row, _)| types.contains(&*row.address.resource_type))
            .map(|(row, record)| (row.planned_address(), (row, record)))
            .collect();
        for (module_node, node) in self.tree.current_nodes() {
            for (resource, block) in node.module.resources().iter().enumerate() {
                if let Some((Mode::Managed, resource_type, name)) = block.base().resource()
                    && types.contains(resource_type)
                {
                    let id = ResourceId::new(module_node, resource);
                    self.add_successors(id, (resource_type, name), &recorded, &mut successors);
                }
            }
        }
        successors
    }

    /// Refines the successors from a saved plan with what their blocks reveal: the known parts of
    /// an unknown name, and any uncertainty about the account or region.
    pub(super) fn narrow_successors(&self, successors: Vec<Successor>) -> Vec<Successor> {
        let evaluation = self.without_defaults;
        let narrow = |successor: &Successor| {
            successor.uncertainty.as_ref()?;
            let address = successor.address.as_ref()?;
            let id = self.evaluations.find_resource(address)?;
            let instance = evaluation.resource_at(address)?;
            let (argument, _) = name_argument(evaluation, &instance)?;
            let pattern = evaluation.argument_text(&instance, &argument)?;
            let is_current = !self.tree.nodes()[id.module_node].is_outdated;
            is_current.then_some(pattern.anonymized())
        };
        let find_uncertainty = |successor: &Successor| {
            let block = evaluation.resource_at(successor.address.as_ref()?)?.block;
            find_place_uncertainty(block, successor.place)
        };
        let narrowed = successors.into_iter().map(|successor| Successor {
            uncertainty: successor
                .uncertainty
                .clone()
                .or_else(|| find_uncertainty(&successor)),
            name: narrow(&successor).unwrap_or(successor.name),
            ..successor
        });
        narrowed.collect()
    }

    /// Adds a successor for each possible name of a block's new, replaced or renamed instances.
    fn add_successors(
        &self,
        id: ResourceId,
        (resource_type, block_name): (&str, &str),
        recorded: &RecordsByAddress,
        successors: &mut Vec<Successor>,
    ) {
        let mut add = |address: Option<&Address>,
                       names: Vec<PossibleName>,
                       uncertainty: Option<Uncertainty>| {
            let instance = find_instance(self.without_defaults, id, address);
            let object = self.without_defaults.object(instance);
            let place = match address {
                Some(address) => self.evaluations.find_place(address, object.resource.block),
                None => Place::for_type(resource_type).with_scope(resource_type, object.scope()),
            };
            // Other facts refer to a moved resource by its address in the state.
            let address = address.map(|new| recorded.get(new).map_or(new, |(row, _)| &row.address));
            successors.extend(names.into_iter().map(|(name, name_uncertainty)| {
                Successor {
                    resource_type: resource_type.into(),
                    address: address.cloned(),
                    name,
                    place,
                    parent: object.parent(),
                    uncertainty: uncertainty
                        .clone()
                        .or(name_uncertainty)
                        .or_else(|| find_place_uncertainty(object.resource.block, place)),
                }
            }));
        };
        let mut has_unknown_instances = false;
        for instance in self.evaluations.instances(id) {
            let Instance::Known(address) = instance else {
                has_unknown_instances = true;
                continue;
            };
            let replaced = recorded.get(&address).copied();
            if replaced.is_some_and(|(row, _)| !row.change.action.removes_object()) {
                continue;
            }
            let resource = address.to_string();
            let mut names = self.possible_names(id, Some(&address), &resource);
            if let Some(replaced) = replaced {
                names = self.names_after_replacement(names, replaced);
            }
            let exists = replaced.is_some() || self.evaluations.is_certainly_created(&address);
            let uncertainty = (!exists).then(|| Uncertainty::UnknownInstances(resource.into()));
            add(Some(&address), names, uncertainty);
        }
        if has_unknown_instances {
            let resource = format!("{resource_type}.{block_name}");
            let names = self.possible_names(id, None, &resource);
            let uncertainty = if self.evaluations.resource(id).is_complete() {
                Uncertainty::UnknownInstances(resource.into())
            } else {
                self.evaluations.explain_broken_block(id)
            };
            add(None, names, Some(uncertainty));
        }
    }

    /// Lists the names that an instance may get, or that any instance of the block may get if
    /// `address` is `None`. The list is empty if the provider generates the name, since no data
    /// source can be asking for it yet.
    fn possible_names(
        &self,
        id: ResourceId,
        address: Option<&Address>,
        resource: &str,
    ) -> Vec<PossibleName> {
        let evaluation = self.without_defaults;
        let instance = find_instance(evaluation, id, address);
        let name = name_argument(evaluation, &instance);
        if let Some(name) = name.as_ref().and_then(|(_, name)| name.to_visible_text()) {
            return vec![(PartialText::from(&*name), None)];
        }
        if !self.evaluations.resource(id).is_complete() {
            return vec![(
                PartialText::unknown(),
                Some(self.evaluations.explain_broken_block(id)),
            )];
        }
        let Some((argument, _)) = name else {
            return Vec::new();
        };
        let (name, uncertainty) = unknown_name(self.evaluations, &instance, (resource, &argument));
        let likely = self.evaluations.prove(Option::is_some, |evaluation| {
            let instance = find_instance(evaluation, id, address);
            evaluation.argument(&instance, &argument).to_visible_text()
        });
        let possible = (name.anonymized(), Some(uncertainty));
        let likely = likely.as_deref().map(PartialText::from);
        let likely = likely.or(Some(name).filter(PartialText::only_needs_inputs));
        likely
            .map(|name| (name, None))
            .into_iter()
            .chain([possible])
            .collect()
    }

    /// Refines the possible names of a resource that is replaced at the same address, if its
    /// configured name is unknown.
    fn names_after_replacement(
        &self,
        mut names: Vec<PossibleName>,
        (row, record): (&ResolvedRow, &RecordedRow),
    ) -> Vec<PossibleName> {
        let evaluation = self.without_defaults;
        let instance = evaluation.resource_at(row.planned_address());
        let name = instance.and_then(|instance| name_argument(evaluation, &instance));
        let Some((argument, _)) = name.filter(|(_, name)| name.to_visible_text().is_none()) else {
            return names;
        };
        if matches!(
            row.change.reason(),
            Some(PlanReason::Replaced(changed) | PlanReason::Renamed(changed))
                if *changed == *argument
        ) {
            // The name itself forces the change, so it must differ from the old one. Drop the
            // guesses.
            names.retain(|(_, uncertainty)| uncertainty.is_none());
        } else {
            // As with a resource that isn't replaced, the state is the best evidence for an unknown
            // name.
            let recorded = record.row.attributes.text(&argument).map(|name| &**name);
            let in_id = || id_segments(&row.recorded_claim()?.id).next_back();
            let name = recorded.or_else(in_id);
            names.extend(name.map(|name| (name.into(), None)));
        }
        names
    }
}

/// Returns an uncertain successor for each of `types` that an unread or outdated module may create.
///
/// An outdated module may create anything, as may an unread module with nothing in the state.
/// Otherwise, an unread module is assumed to create only the types it already manages.
pub(crate) fn successors_in_unread_modules(
    evaluations: &Evaluations,
    types: &BTreeSet<&str>,
) -> Vec<Successor> {
    let mut uncertainties = FxHashMap::default();
    let mut applied = None;
    for (id, node) in evaluations.tree.nodes().iter_enumerated() {
        if node.is_outdated {
            for resource_type in types {
                let uncertainty = || Uncertainty::for_outdated_module(evaluations.stack, id);
                uncertainties
                    .entry(resource_type)
                    .or_insert_with(uncertainty);
            }
        }
        for call in unread_calls(evaluations, id) {
            let applied = applied.get_or_insert_with(|| types_in_unread_modules(evaluations));
            let recorded = applied.get(&(id, call));
            for resource_type in types {
                if recorded.is_none_or(|recorded| recorded.contains(resource_type)) {
                    let uncertainty = || Uncertainty::for_unread_call(evaluations.stack, id, call);
                    uncertainties
                        .entry(resource_type)
                        .or_insert_with(uncertainty);
                }
            }
        }
    }
    let successors = types.iter().filter_map(|resource_type| {
        Some(Successor {
            resource_type: (*resource_type).into(),
            address: None,
            name: PartialText::unknown(),
            place: Place::default(),
            parent: None,
            uncertainty: Some(uncertainties.remove(resource_type)?),
        })
    });
    successors.collect()
}

/// Lists the calls in a module whose source wasn't read and that may have instances.
fn unread_calls<'a>(evaluations: &Evaluations<'a>, node: NodeId) -> impl Iterator<Item = &'a str> {
    let evaluation = evaluations.without_defaults;
    let unread = evaluations.tree.nodes()[node]
        .module
        .calls
        .iter()
        .filter(move |(name, call)| {
            evaluations.tree.child(node, name).is_none()
                && !matches!(
                    evaluation.block_instances(evaluation.any_instance(node), call),
                    BlockInstances::Known(known) if known.all.is_empty()
                )
        });
    unread.map(|(name, _)| name)
}

/// Collects the managed resource types that the state contains under each unread module call.
fn types_in_unread_modules<'a>(
    evaluations: &Evaluations<'a>,
) -> FxHashMap<(NodeId, &'a str), BTreeSet<&'a str>> {
    let mut types: FxHashMap<_, BTreeSet<&str>> = FxHashMap::default();
    for RecordedRow { row, .. } in evaluations.stack.records() {
        let mut node = NodeId::ROOT;
        for (call, _) in row.address.module.steps() {
            let Some(child) = evaluations.tree.child(node, call) else {
                let of_call = types.entry((node, &**call)).or_default();
                let is_managed = row.address.mode == Mode::Managed;
                of_call.extend(is_managed.then_some(&*row.address.resource_type));
                break;
            };
            node = child;
        }
    }
    types
}

fn find_instance<'a>(
    evaluation: &Evaluation<'a>,
    id: ResourceId,
    address: Option<&Address>,
) -> BlockInstance<'a> {
    let instance = address.and_then(|address| evaluation.resource_at(address));
    instance.unwrap_or_else(|| evaluation.any_resource_instance(id))
}
