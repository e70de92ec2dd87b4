//! Plans rows that the next apply will create, as far as their identity is known.

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::engine::plan::change::{Action, Change, IdentityAfter};
use crate::engine::plan::data_sources;
use crate::engine::plan::evaluation::{BlockInstances, InstanceId, Repetition, is_repeated};
use crate::engine::plan::outcome::PlanReason;
use crate::engine::plan::resource_config::ResourceConfig;
use crate::engine::plan::reuse::ReusableResults;
use crate::engine::plan::rows::{PlannedRow, ResolvedRow};
use crate::engine::plan::tag_support::{shows_tags, takes_tags};
use crate::identity;
use crate::identity::{Address, IdOrigin, Identity, Mode, ModulePath, RowAttributes};
use crate::inputs::config::MergedBlock;
use crate::inputs::project::{ModuleNode, ResourceId, RowId};

use super::ids::has_predictable_id;
use super::{Planner, StackPlan};

/// An instance of a resource block.
pub(super) struct ResourceInstance {
    /// The instance of its module.
    pub(super) module_instance: InstanceId,
    pub(super) repetition: Repetition,
    pub(super) address: Address,
}

impl Planner<'_> {
    /// Adds data sources without a row that will certainly read a known object.
    pub(super) fn plan_new_data_sources(
        &mut self,
        rows: &FxHashSet<Address>,
        reusable: Option<&ReusableResults>,
        plan: &mut StackPlan,
    ) {
        if !self.stack.completeness.is_root_module() {
            return;
        }
        for (node, ModuleNode { module, .. }) in self.tree.current_nodes() {
            if let Some(reusable) = reusable.filter(|it| it.can_reuse(node)) {
                for at in reusable.planned_data(node) {
                    plan.push_reused(reusable.planned_row(at));
                }
                continue;
            }
            for (at, resource) in module.data_sources() {
                if resource.base().is_opted_out()
                    || !data_sources::lookup_argument(resource)
                        .is_some_and(|name| resource.contains_word(name))
                {
                    continue;
                }
                let module_instances = self.evaluation.module_instances(node);
                let resource_id = ResourceId {
                    module_node: node,
                    resource: at,
                };
                let (instances, _) = self.instances(resource, module_instances.as_deref());
                for instance in instances {
                    if rows.contains(&instance.address) {
                        continue;
                    }
                    if let Some(identity) = self.new_data_source_identity(resource_id, &instance) {
                        let planned = IdentityAfter::Reads(Some(identity));
                        let change =
                            Change::predicted(Action::Keep, planned, PlanReason::IdArgument);
                        let row =
                            plan.push_new(instance.address.clone(), change, Some(resource_id));
                        plan.rows[row].lookup_name =
                            self.lookup_name(&plan.rows[row], &instance.address, None);
                    }
                }
            }
        }
    }

    /// The known instances of a resource block, and whether these are all.
    pub(super) fn instances(
        &self,
        resource: &MergedBlock,
        module_instances: Option<&[(InstanceId, ModulePath)]>,
    ) -> (Vec<ResourceInstance>, bool) {
        let mut instances = Vec::new();
        let mut are_all_known = module_instances.is_some();
        let Some((mode, resource_type, name)) = resource.base().resource() else {
            return (instances, are_all_known);
        };
        for (module_instance, path) in module_instances.into_iter().flatten() {
            let block_instances = self.evaluation.block_instances(*module_instance, resource);
            let BlockInstances::Known(known) = block_instances else {
                are_all_known = false;
                if self.evaluation.lacks_room_for_instances() {
                    break;
                }
                continue;
            };
            instances.extend(known.all.iter().map(|repetition| ResourceInstance {
                module_instance: *module_instance,
                repetition: repetition.clone(),
                address: Address {
                    module: path.clone(),
                    mode,
                    resource_type: resource_type.into(),
                    name: name.into(),
                    key: repetition.key().cloned(),
                },
            }));
        }
        (instances, are_all_known)
    }

    /// The identity that a data source without a row will read.
    fn new_data_source_identity(
        &mut self,
        resource_id: ResourceId,
        instance: &ResourceInstance,
    ) -> Option<Identity> {
        let position = (instance.module_instance, &instance.repetition);
        let resource = self.resource(resource_id);
        let id = data_sources::configured_id(self.evaluation, position, resource)?;
        let configured = self.instance_config(resource_id, instance);
        let source = configured.provider.source.as_deref()?;
        let shows_tags = shows_tags(self.stack, &instance.address.resource_type, source);
        data_sources::planned_identity(
            self.registry,
            &instance.address,
            &configured,
            (&id, shows_tags),
        )
    }

    fn instance_config(&mut self, id: ResourceId, instance: &ResourceInstance) -> ResourceConfig {
        let module_instance = instance.module_instance;
        self.reader
            .instance_config(id, module_instance, &instance.repetition, None)
    }

    /// Adds resources without a row that will certainly claim a known object.
    pub(super) fn plan_new_resources(
        &mut self,
        rows: &FxHashSet<Address>,
        reusable: Option<&ReusableResults>,
        plan: &mut StackPlan,
    ) {
        let kept_rows = count_kept_rows(&plan.rows.raw);
        for (node, ModuleNode { module, .. }) in self.tree.current_nodes() {
            if let Some(reusable) = reusable.filter(|it| it.can_reuse(node)) {
                for configured in reusable.configs_without_record(node) {
                    let row = configured
                        .row
                        .map(|at| plan.push_reused(reusable.planned_row(at)));
                    let configured = configured.clone();
                    plan.resource_configs
                        .push(ResourceConfig { row, ..configured });
                }
                continue;
            }
            let module_instances = self.evaluation.module_instances(node);
            for (at, resource) in module.resources().iter().enumerate() {
                let Some((Mode::Managed, resource_type, _)) = resource.base().resource() else {
                    continue;
                };
                if !self.mentions_gantrycd && !has_predictable_id(resource_type) {
                    continue;
                }
                let resource_id = ResourceId {
                    module_node: node,
                    resource: at,
                };
                let kept = kept_rows.get(&resource_id).copied();
                // Nearly all blocks have no new instance.
                if kept.is_some()
                    && kept == module_instances.as_ref().map(Vec::len)
                    && !is_repeated(resource)
                {
                    continue;
                }
                let (instances, are_all_known) =
                    self.instances(resource, module_instances.as_deref());
                let has_instance = !instances.is_empty() || kept.is_some();
                for instance in instances {
                    if !rows.contains(&instance.address) {
                        self.plan_new_resource(resource_id, instance, plan);
                    }
                }
                if self.mentions_gantrycd && !has_instance && !are_all_known {
                    let instance = self.evaluation.any_instance(node);
                    let repetition = Repetition::Unknown;
                    let configured =
                        self.reader
                            .instance_config(resource_id, instance, &repetition, None);
                    plan.resource_configs.push(configured);
                }
            }
        }
    }

    fn plan_new_resource(
        &mut self,
        id: ResourceId,
        instance: ResourceInstance,
        plan: &mut StackPlan,
    ) {
        let attributes = self.predict_attributes(&instance.address);
        if attributes.is_none() && !self.mentions_gantrycd {
            return;
        }
        let mut configured = self.instance_config(id, &instance);
        let claim = self.declared_claim(&instance.address, &configured, attributes);
        if let Some(claim) = claim.filter(|_| self.stack.completeness.is_root_module()) {
            let change = Change {
                on_conflict: self.on_conflict(&instance.address),
                ..new_claim(claim, plan.imported.contains(&instance.address))
            };
            configured.row = Some(plan.push_new(instance.address, change, Some(id)));
        }
        plan.resource_configs.push(configured);
    }

    /// The identity that a new resource will claim: a declared id, or the id in `attributes`.
    pub(super) fn declared_claim(
        &self,
        address: &Address,
        configured: &ResourceConfig,
        attributes: Option<RowAttributes>,
    ) -> Option<Identity> {
        let source = configured.provider.source.clone()?;
        let (own, all) = configured.planned_tags(None).ok()?;
        if attributes.is_none() && own.identity.is_none() {
            return None;
        }
        let ignored = self.is_ignored(Some(configured.resource_id));
        self.new_resource_claim(address, source, attributes, (own, all), ignored)
    }

    /// The identity that a new resource will claim, from its imported id and its tags.
    pub(super) fn new_resource_claim(
        &self,
        address: &Address,
        provider: Arc<str>,
        attributes: Option<RowAttributes>,
        (own, all): (identity::RowTags, identity::RowTags),
        ignored: bool,
    ) -> Option<Identity> {
        let takes_tags_map = takes_tags(self.stack, &address.resource_type, &provider);
        let (tags, tags_all) = supported_tags(takes_tags_map, attributes.is_some(), own, all)?;
        let attributes = RowAttributes {
            tags: tags.map(Into::into),
            tags_all: tags_all.map(Into::into),
            ..attributes.unwrap_or_default()
        };
        let row = identity::StateRow::new(address.clone(), (&*provider).into(), attributes);
        self.registry.claim(&row, ignored).ok()
    }
}

/// For each block with rows, the number of recorded rows that certainly stay as they are.
pub(super) fn count_kept_rows(rows: &[ResolvedRow]) -> FxHashMap<ResourceId, usize> {
    let mut counts = FxHashMap::default();
    for row in rows {
        let is_kept = row.change.action == Action::Keep
            && row.change.identity_after == IdentityAfter::Unchanged;
        if let Some(id) = row.resource_id {
            *counts.entry(id).or_default() += usize::from(is_kept);
        }
    }
    counts
}

/// The tags that a new row will have. `None` if it depends on whether the type takes tags, and this
/// is unknown.
fn supported_tags(
    takes_tags_map: Option<bool>,
    has_id: bool,
    own: identity::RowTags,
    all: identity::RowTags,
) -> Option<(Option<identity::RowTags>, Option<identity::RowTags>)> {
    let has_no_tags = all == identity::RowTags::default();
    match takes_tags_map {
        Some(true) => Some((Some(own), Some(all))),
        Some(false) if has_id => Some((None, None)),
        Some(false) => None,
        // The `tags` argument shows that the type takes tags.
        None if !has_id || own != identity::RowTags::default() => Some((Some(own), Some(all))),
        None => has_no_tags.then_some((None, None)),
    }
}

/// The change of a resource that starts to claim an object.
pub(super) fn new_claim(claim: Identity, is_imported: bool) -> Change {
    let action = if is_imported {
        Action::Import
    } else {
        Action::Create
    };
    let reason = match claim.origin {
        IdOrigin::Discovered if is_imported => PlanReason::Imported,
        IdOrigin::Discovered => PlanReason::Named,
        IdOrigin::Declared | IdOrigin::Inventory => PlanReason::Declared,
    };
    Change::predicted(action, IdentityAfter::Changed(Ok(claim)), reason)
}

impl StackPlan {
    /// Adds a row that does not exist yet, and returns its position.
    pub(super) fn push_new(
        &mut self,
        address: Address,
        change: Change,
        resource_id: Option<ResourceId>,
    ) -> RowId {
        self.push_reused((
            ResolvedRow::planned(change, resource_id),
            PlannedRow { address },
        ))
    }
}
