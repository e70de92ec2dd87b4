//! Plans the resources of `import` blocks. Since Terraform 1.16, every module can have them.

use std::collections::BTreeMap;

use arcstr::ArcStr;
use rustc_hash::FxHashSet;

use crate::engine::plan::Stack;
use crate::engine::plan::evaluation::{BlockInstances, InstanceId, Repetition};
use crate::engine::plan::tags::SectionTags;
use crate::identity::{Address, IdSource, Identity, InstanceKey, ModulePath, RowAttributes};
use crate::inputs::config::{Argument, BlockRef, MoveEndpoint, ProviderRef};
use crate::inputs::project::NodeId;
use crate::language::eval::{Value, ValueData};

use super::new_resources::new_claim;
use super::{Planner, StackPlan};

/// The cost of one imported instance.
const STEPS_PER_IMPORT: usize = 100;

/// An `import` block in one module instance.
struct ModuleImport<'a> {
    block: &'a BlockRef,
    module: ModulePath,
    /// The instance in [`Planner::evaluation`].
    instance: InstanceId,
}

impl Stack {
    /// The `import` blocks that may name an address, in its module and in those above it.
    pub(crate) fn imports_of(&self, address: &Address) -> Vec<BlockRef> {
        let blocks = self
            .tree
            .iter()
            .flat_map(|tree| tree.refactorings_of("import", address));
        blocks.cloned().collect()
    }
}

impl Planner<'_> {
    /// Adds the resources of `import` blocks that name one object.
    pub(super) fn plan_imports(&mut self, rows: &mut FxHashSet<Address>, plan: &mut StackPlan) {
        for (at, node) in self.tree.current_nodes() {
            let blocks = node.module.refactorings.iter();
            for block in blocks.filter(|block| block.block().keyword == "import") {
                for (instance, module) in self.evaluation.module_instances(at).unwrap_or_default() {
                    self.plan_import_block(
                        &ModuleImport {
                            block,
                            module,
                            instance,
                        },
                        rows,
                        plan,
                    );
                }
            }
        }
    }

    fn plan_import_block(
        &mut self,
        import: &ModuleImport,
        rows: &mut FxHashSet<Address>,
        plan: &mut StackPlan,
    ) {
        if !self.has_module_instance(&import.module) && self.overrides_defaults() {
            return;
        }
        let repeated = match self.import_argument(import, "for_each", &Repetition::Single) {
            Some(each) => BlockInstances::from_for_each(&each),
            None => [Repetition::Single].into_iter().collect(),
        };
        let BlockInstances::Known(repeated) = repeated else {
            return;
        };
        let steps = (1 + repeated.all.len()) * STEPS_PER_IMPORT;
        if self.evaluation.budget().spend_stack_steps(steps) {
            for repetition in &repeated.all {
                self.plan_import(import, repetition, rows, plan);
            }
        }
        let location = || import.block.header_location();
        self.evaluation.report_refusal(import.instance, location);
    }

    fn plan_import(
        &mut self,
        import: &ModuleImport,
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
        // If the id is only a name, the arguments of the resource may still decide its identity.
        plan.imported.insert(address.clone());
        if self.evaluation.may_be_in_other_cloud(&address) {
            return;
        }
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
            let row = plan.push_new(address, new_claim(claim, true), resource_id);
            if resource_id.is_none() {
                plan.rows[row].refactoring_block = Some(import.block.clone().into());
            }
        }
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
        let argument = Argument { file, value };
        let instance = self.without_defaults.find_instance(&import.module)?;
        let certain = self
            .without_defaults
            .evaluate(instance, repetition, argument.clone());
        if certain.is_wholly_known() || self.overrides_defaults() {
            return Some(certain);
        }
        Some(
            self.evaluation
                .evaluate(import.instance, repetition, argument),
        )
    }

    /// The identity of an import without a `resource` block, which `-generate-config-out` writes.
    /// The default provider configuration serves it.
    fn imported_claim(&mut self, address: &Address, imported: RowAttributes) -> Option<Identity> {
        if !address.module.steps().is_empty() {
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
