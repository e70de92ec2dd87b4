//! Plans the resources of `import` blocks. Since Terraform 1.16, every module can have them.

use std::collections::BTreeMap;

use arcstr::ArcStr;
use rustc_hash::FxHashSet;

use crate::engine::plan::evaluation::{BlockInstances, InstanceId, Repetition};
use crate::engine::plan::model::{
    Action, Change, IdentityAfter, PlanReason, ResolvedRow, ResourceConfig, SectionTags,
    ShownScope, StackPlan,
};
use crate::identity::{
    Address, IdSource, Identity, InstanceKey, ModulePath, ResourceType, RowAttributes, StateRow,
    opts_out,
};
use crate::inputs::config::{BlockRef, MergedBlock, MoveEndpoint, ProviderRef};
use crate::inputs::project::NodeId;
use crate::language::eval::{Value, ValueData};

use super::Planner;
use super::new_resources::new_claim;

/// The cost of one imported instance.
const STEPS_PER_IMPORT: usize = 100;

/// An `import` block in one module instance.
struct ModuleImport<'a> {
    block: &'a BlockRef,
    module: ModulePath,
    /// The instance in [`Planner::evaluation`].
    instance: InstanceId,
}

impl<'a> Planner<'a> {
    /// Adds the resources of `import` blocks that name one object. Returns all new addresses that
    /// these blocks certainly name.
    pub(super) fn plan_imports(&mut self, plan: &mut StackPlan) -> FxHashSet<Address> {
        let (mut imported, mut taken) = (FxHashSet::default(), None);
        for import in self.list_imports() {
            let taken: &mut FxHashSet<_> = taken.get_or_insert_with(|| {
                plan.rows
                    .iter()
                    .map(|row| row.planned_address().clone())
                    .collect()
            });
            for repetition in self.import_repetitions(&import) {
                let address = self.import_target(&import, &repetition);
                let Some(address) = address.filter(|address| !taken.contains(address)) else {
                    continue;
                };
                // If the id is only a name, the arguments of the resource may still decide its identity.
                imported.insert(address.clone());
                if let Some(row) =
                    self.plan_import(&import, &repetition, address, &mut plan.shown_scopes)
                {
                    taken.insert(row.address.clone());
                    plan.rows.push(row);
                }
            }
        }
        plan.shown_scopes.dedup();
        imported
    }

    fn list_imports(&self) -> Vec<ModuleImport<'a>> {
        let mut imports = Vec::new();
        for (at, node) in self.tree.current_nodes() {
            let blocks = node.module.refactorings.iter();
            for block in blocks.filter(|block| block.block().keyword == "import") {
                let modules = self.evaluation.module_instances(at).into_iter().flatten();
                imports.extend(modules.map(|(instance, module)| ModuleImport {
                    block,
                    module,
                    instance,
                }));
            }
        }
        imports.retain(|import| {
            self.evaluations
                .accepts(self.has_module_instance(&import.module))
        });
        imports
    }

    /// The instances of an `import` block, if they are known and within the limits.
    fn import_repetitions(&self, import: &ModuleImport) -> Vec<Repetition> {
        let each = self.import_argument(import, "for_each", &Repetition::Single);
        let all = match each.as_ref().map(BlockInstances::from_for_each) {
            Some(BlockInstances::Known(known)) => known.all.clone(),
            Some(BlockInstances::Unknown) => return Vec::new(),
            None => vec![Repetition::Single],
        };
        let has_steps = self
            .evaluation
            .budget()
            .spend_stack_steps((1 + all.len()) * STEPS_PER_IMPORT);
        self.evaluation
            .report_refusal(import.instance, || import.block.header_location());
        if has_steps { all } else { Vec::new() }
    }

    fn plan_import(
        &mut self,
        import: &ModuleImport,
        repetition: &Repetition,
        address: Address,
        shown_scopes: &mut Vec<ShownScope>,
    ) -> Option<ResolvedRow> {
        if self.evaluation.may_be_in_other_cloud(&address) {
            return None;
        }
        let argument = |name| self.import_argument(import, name, repetition);
        let id = argument("id");
        let text = id.as_ref().and_then(Value::to_visible_text);
        let imported = imported_attributes(&address, id, argument("identity"))?;
        let resource_id = self.find_resource(&address);
        let is_in_outdated_module =
            resource_id.is_some_and(|id| self.tree.nodes()[id.module_node].is_outdated);
        if is_in_outdated_module || resource_id.is_none() && !self.may_lack_block(&address) {
            return None;
        }
        let configured = resource_id.map(|id| self.reader.resource_config(id, &address, None));
        let configured = configured.as_ref();
        if let Some(source) = configured.and_then(|it| it.provider.source.as_deref()) {
            let row = StateRow::new(address.clone(), source.into(), imported.clone());
            shown_scopes.extend(self.without_defaults.find_imported_scope(&row));
        }
        let claim = self
            .imported_claim(&address, configured, imported)
            .or_else(|| {
                let expanded = self.expand_import_id(&address, text.as_deref()?)?;
                self.imported_claim(&address, configured, expanded)
            });
        let (change, short_id) = match claim {
            Some(claim) => (new_claim(claim, true), None),
            None if configured.is_some_and(|it| self.may_opt_out(it)) => return None,
            None => {
                let short_id = ResourceType::find(&address.resource_type).hash_short_id(&text?)?;
                let change = Change::predicted(
                    Action::Import,
                    IdentityAfter::UnknownId,
                    PlanReason::Imported,
                );
                (change, Some(short_id))
            }
        };
        let mut row = ResolvedRow::planned(address, change, resource_id);
        row.extras.update(|it| {
            it.refactoring_block = resource_id.is_none().then(|| import.block.clone().into());
            it.short_id = short_id;
        });
        Some(row)
    }

    /// Whether an import works without a block that was read. `-generate-config-out` writes one in the
    /// root module, and a module that is not installed may have one.
    fn may_lack_block(&self, address: &Address) -> bool {
        let calls = self.list_calls(address);
        calls
            .last()
            .is_none_or(|(call, is_read)| call.is_some() && !is_read)
            && !self.is_module_excluded(address)
    }

    /// The `module` blocks above an address, each with whether its module was read. The list ends
    /// with the first that was not.
    fn list_calls(&self, address: &Address) -> Vec<(Option<&'a MergedBlock>, bool)> {
        let mut node = Some(NodeId::ROOT);
        let calls = address.module.steps().iter().map_while(|(name, _)| {
            let caller = node?;
            node = self.tree.child(caller, name);
            Some((
                self.tree.nodes()[caller].module.calls.get(name),
                node.is_some(),
            ))
        });
        calls.collect()
    }

    fn may_opt_out(&self, configured: &ResourceConfig) -> bool {
        let sections = [&configured.own_tags, &*configured.provider.default_tags];
        self.stack.is_ignored(Some(configured.resource_id))
            || (sections.iter()).any(|tags| tags.identity.text().is_some_and(opts_out))
    }

    /// The address in `to`. Only an `import` block with `for_each` may have a computed key.
    fn import_target(&self, import: &ModuleImport, repetition: &Repetition) -> Option<Address> {
        let body = import.block.body();
        let to = body.attribute("to")?;
        let endpoint = match repetition {
            Repetition::Keyed(..) => MoveEndpoint::from_expression_with(to, &mut |index| {
                let file = &import.block.file;
                let key =
                    self.evaluation
                        .evaluate_expression(import.instance, repetition, file, index);
                // The state shows a number in quotes in the same way.
                let key = Some(key).filter(|it| !it.is_sensitive())?;
                Some(Some(match &key.data {
                    ValueData::Number(_) => InstanceKey::Index(key.as_integer()?),
                    _ => InstanceKey::Name(key.as_text()?.into()),
                }))
            }),
            _ => MoveEndpoint::from_expression(to),
        };
        endpoint?.instance_address(&import.module)
    }

    fn import_argument(
        &self,
        import: &ModuleImport,
        name: &str,
        repetition: &Repetition,
    ) -> Option<Value> {
        let value = import.block.body().attribute(name)?.clone();
        let file = &import.block.file;
        let is_known = |value: &Option<Value>| value.as_ref().is_none_or(Value::is_wholly_known);
        self.evaluations.prove(is_known, |evaluation| {
            let instance = evaluation.find_instance(&import.module)?;
            Some(evaluation.evaluate_expression(instance, repetition, file, &value))
        })
    }

    /// The identity of an import. Without a `resource` block, the default provider configuration
    /// serves it, unless a module call passes another.
    fn imported_claim(
        &mut self,
        address: &Address,
        configured: Option<&ResourceConfig>,
        imported: RowAttributes,
    ) -> Option<Identity> {
        if let Some(configured) = configured {
            return self.declared_claim(address, configured, Some(imported));
        }
        let mut calls = self.list_calls(address).into_iter();
        if calls.any(|(call, _)| call.is_none_or(|it| it.attribute("providers").is_some())) {
            return None;
        }
        let wanted = ProviderRef::from_name(address.resource_type.split('_').next()?);
        let serving = self
            .reader
            .serving_provider(NodeId::ROOT, InstanceId::ROOT, Some(wanted));
        let source = serving.source.clone()?;
        let (own, all) = SectionTags::ABSENT.planned_over(&serving.default_tags)?;
        self.new_resource_claim(address, source, Some(imported), (own, all), false)
    }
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
