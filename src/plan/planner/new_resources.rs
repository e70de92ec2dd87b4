//! Plans rows that the next apply will create, as far as their identity is known.

use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::config::{Argument, BlockRef, MergedBlock, MoveEndpoint, ProviderRef};
use crate::eval::{Value, ValueData};
use crate::identity;
use crate::identity::{
    Address, IdOrigin, IdSource, Identity, InstanceKey, Mode, ModulePath, RowAttributes,
};
use crate::plan::arn_form::ArnForm;
use crate::plan::change::{Action, Change, IdentityAfter};
use crate::plan::data_sources;
use crate::plan::evaluation::{BlockInstances, Repetition, is_repeated};
use crate::plan::outcome::PlanReason;
use crate::plan::resource_config::ResourceConfig;
use crate::plan::reuse::ReusableResults;
use crate::plan::rows::{PlannedRow, ResolvedRow};
use crate::plan::tag_support::{shows_tags, takes_tags};
use crate::plan::tags::SectionTags;
use crate::project::{ModuleNode, ResourceId};

use super::{Planner, StackPlan};

/// An instance of a resource block.
pub(super) struct ResourceInstance {
    /// The instance of its module.
    pub(super) module_instance: usize,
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
                if resource.base().is_opted_out() || !resource.contains_word("arn") {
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
                        push_planned(plan, instance.address, planned, Some(resource_id), None);
                    }
                }
            }
        }
    }

    /// The known instances of a resource block, and whether these are all.
    pub(super) fn instances(
        &self,
        resource: &MergedBlock,
        module_instances: Option<&[(usize, ModulePath)]>,
    ) -> (Vec<ResourceInstance>, bool) {
        let mut instances = Vec::new();
        let mut are_all_known = module_instances.is_some();
        let Some((mode, resource_type, name)) = resource.base().block().resource() else {
            return (instances, are_all_known);
        };
        for (module_instance, path) in module_instances.into_iter().flatten() {
            let block_instances = self.evaluation.block_instances(*module_instance, resource);
            let BlockInstances::Known(known) = block_instances else {
                are_all_known = false;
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
        let arn = data_sources::arn_argument(self.evaluation, position, resource)?;
        let configured = self.instance_config(resource_id, instance);
        let source = configured.provider_source.as_deref()?;
        let shows_tags = shows_tags(self.stack, &instance.address.resource_type, source);
        data_sources::planned_identity(
            self.registry,
            &instance.address,
            &configured,
            (&arn, shows_tags),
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
        let kept_rows = count_kept_rows(&plan.rows);
        for (node, ModuleNode { module, .. }) in self.tree.current_nodes() {
            if let Some(reusable) = reusable.filter(|it| it.can_reuse(node)) {
                for configured in reusable.configs_without_record(node) {
                    let row = configured.row.map(|at| {
                        plan.push_reused(reusable.planned_row(at));
                        plan.rows.len() - 1
                    });
                    let configured = configured.clone();
                    plan.resource_configs
                        .push(ResourceConfig { row, ..configured });
                }
                continue;
            }
            let module_instances = self.evaluation.module_instances(node);
            for (at, resource) in module.resources().iter().enumerate() {
                let Some((Mode::Managed, resource_type, _)) = resource.base().block().resource()
                else {
                    continue;
                };
                if !self.mentions_gantrycd && ArnForm::find(resource_type).is_none() {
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
            let (row, on_conflict) = (plan.rows.len(), self.on_conflict(&instance.address));
            push_planned(
                plan,
                instance.address,
                IdentityAfter::Changed(Ok(claim)),
                Some(id),
                None,
            );
            plan.rows[row].change.on_conflict = on_conflict;
            configured.row = Some(row);
        }
        plan.resource_configs.push(configured);
    }

    /// The identity that a new resource will claim: a declared id, or the id in `attributes`.
    fn declared_claim(
        &self,
        address: &Address,
        configured: &ResourceConfig,
        attributes: Option<RowAttributes>,
    ) -> Option<Identity> {
        let source = configured.provider_source.clone()?;
        let (own, all) = configured.planned_tags(None).ok()?;
        if attributes.is_none() && own.identity.is_none() {
            return None;
        }
        let ignored = self.is_ignored(Some(configured.resource_id));
        self.new_resource_claim(address, source, attributes, (own, all), ignored)
    }

    /// Adds the resources of `import` blocks that name one object.
    pub(super) fn plan_imports(&mut self, rows: &mut FxHashSet<Address>, plan: &mut StackPlan) {
        let root = self.tree.nodes()[0].module.clone();
        let imports = root.refactorings.iter();
        for import in imports.filter(|block| block.block().keyword == "import") {
            let repeated = match self.import_argument(import, "for_each", &Repetition::Single) {
                Some(each) => BlockInstances::from_for_each(&each),
                None => [Repetition::Single].into_iter().collect(),
            };
            let BlockInstances::Known(repeated) = repeated else {
                continue;
            };
            for repetition in &repeated.all {
                self.plan_import(import, repetition, rows, plan);
            }
        }
    }

    fn plan_import(
        &mut self,
        import: &BlockRef,
        repetition: &Repetition,
        rows: &mut FxHashSet<Address>,
        plan: &mut StackPlan,
    ) {
        let Some(address) = self.import_target(import, repetition) else {
            return;
        };
        if rows.contains(&address) {
            return;
        }
        // If the id is only a name, the arguments of the resource may still decide its ARN.
        plan.imported.insert(address.clone());
        let argument = |name| self.import_argument(import, name, repetition);
        let Some(imported) = imported_attributes(&address, argument("id"), argument("identity"))
        else {
            return;
        };
        let resource_id = self.find_resource(&address);
        if resource_id.is_some_and(|id| self.tree.nodes()[id.module_node].is_outdated) {
            return;
        }
        let claim = match resource_id {
            Some(resource_id) => {
                let configured = self.reader.resource_config(resource_id, &address, None);
                self.declared_claim(&address, &configured, Some(imported))
            }
            None => self.imported_claim(&address, imported),
        };
        if let Some(claim) = claim {
            rows.insert(address.clone());
            push_planned(
                plan,
                address,
                IdentityAfter::Changed(Ok(claim)),
                resource_id,
                Some(import.clone()),
            );
        }
    }

    /// The address in `to`. Only an `import` block with `for_each` may have a computed key.
    fn import_target(&self, import: &BlockRef, repetition: &Repetition) -> Option<Address> {
        let body = import.body();
        let to = body.attribute("to")?;
        let endpoint = match repetition {
            Repetition::Keyed(..) => MoveEndpoint::from_expression_with(to, &mut |index| {
                let file = &import.file;
                let key = self
                    .evaluation
                    .evaluate_expression(0, repetition, file, index);
                // The state shows a number in quotes in the same way.
                let key = Some(key).filter(|it| !it.is_sensitive())?;
                Some(Some(match &key.data {
                    ValueData::Number(_) => InstanceKey::Index(key.as_integer()?),
                    _ => InstanceKey::Name(key.as_text()?.into()),
                }))
            }),
            _ => MoveEndpoint::from_expression(to),
        };
        endpoint?.instance_address(&ModulePath::default())
    }

    fn import_argument(
        &self,
        import: &BlockRef,
        name: &str,
        repetition: &Repetition,
    ) -> Option<Value> {
        let value = import.body().attribute(name)?.clone();
        let file = &import.file;
        let argument = Argument { file, value };
        let certain = self
            .without_defaults
            .evaluate(0, repetition, argument.clone());
        if certain.is_wholly_known() || self.overrides_defaults() {
            return Some(certain);
        }
        Some(self.evaluation.evaluate(0, repetition, argument))
    }

    /// The identity of an import without a `resource` block, which `-generate-config-out` writes.
    /// The default provider configuration serves it.
    fn imported_claim(&mut self, address: &Address, imported: RowAttributes) -> Option<Identity> {
        if !address.module.steps().is_empty() {
            return None;
        }
        let wanted = ProviderRef::from_name(address.resource_type.split('_').next()?);
        let serving = self.reader.serving_provider(0, 0, Some(wanted));
        let source = serving.source?;
        let (own, all) = SectionTags::ABSENT.planned_over(&serving.default_tags)?;
        self.new_resource_claim(address, source, Some(imported), (own, all), false)
    }

    /// The identity that a new resource will claim, from its imported id and its tags.
    fn new_resource_claim(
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
fn count_kept_rows(rows: &[ResolvedRow]) -> FxHashMap<ResourceId, usize> {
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

/// The attributes that the `id` or the `identity` of an `import` block gives a resource.
fn imported_attributes(
    address: &Address,
    id: Option<Value>,
    identity: Option<Value>,
) -> Option<RowAttributes> {
    let source = IdSource::for_type(&address.resource_type, address.mode);
    // Terraform refuses sensitive values here.
    let text = |value: &Value| match &value.data {
        _ if value.is_sensitive() => None,
        ValueData::Text(text) => Some(ArcStr::from(&**text)),
        ValueData::Number(number) => Some(number.to_string().into()),
        ValueData::Bool(flag) => Some(flag.to_string().into()),
        ValueData::Null(_) => Some(ArcStr::new()),
        _ => None,
    };
    if let Some(id) = id {
        let id = text(&id)?;
        let attribute = |name: &str| (name == source.name()).then(|| id.clone());
        return Some(RowAttributes::with_id(source, attribute, None));
    }
    let identity = identity.filter(|map| map.is_wholly_known() && !map.is_sensitive())?;
    let entries = identity.entries().iter();
    let entries = entries.map(|entry| Some((ArcStr::from(&*entry.key), text(&entry.value)?)));
    let values: BTreeMap<_, _> = entries.collect::<Option<_>>()?;
    let attribute = |name: &str| values.get(name).cloned();
    Some(RowAttributes::with_id(
        source,
        attribute,
        Some(values.clone()),
    ))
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

pub(super) fn push_planned(
    plan: &mut StackPlan,
    address: Address,
    identity_after: IdentityAfter,
    resource_id: Option<ResourceId>,
    import: Option<BlockRef>,
) {
    let is_imported = plan.imported.contains(&address);
    let (action, reason) = match &identity_after {
        IdentityAfter::Changed(Ok(claim)) => match (is_imported, claim.origin) {
            (true, IdOrigin::Discovered) => (Action::Import, PlanReason::Imported),
            (true, _) => (Action::Import, PlanReason::Declared),
            (false, IdOrigin::Discovered) => (Action::Create, PlanReason::Named),
            (false, _) => (Action::Create, PlanReason::Declared),
        },
        IdentityAfter::Reads(_) => (Action::Keep, PlanReason::ArnArgument),
        _ => (Action::Keep, PlanReason::DataSource),
    };
    plan.rows.push(ResolvedRow {
        claim: None,
        change: Change::predicted(action, identity_after, reason),
        lookup: None,
        moved_to: None,
        refactoring_block: import.filter(|_| resource_id.is_none()).map(Box::new),
        config_index: None,
        resource_id,
    });
    plan.planned_rows.push(PlannedRow { address });
}
