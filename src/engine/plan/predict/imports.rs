//! Predicts which existing objects a stack takes over through `import` blocks, and adds a
//! [row](gantrycd_identity::StateRow) for each.
//!
//! ```hcl
//! import {
//!   to = aws_vpc.main
//!   id = "vpc-0a1b2c3d4e5f60718"
//! }
//! resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
//! ```
//!
//! This apply adopts an existing VPC instead of creating one. If another stack keeps that VPC in
//! its state, both will manage it. All modules are searched, because Terraform 1.16 and later allow
//! `import` blocks outside the root module.

use gantrycd_identity::{
    Address, Identity, InstanceKey, ModulePath, NoIdentity, PlacementPart, ResourceType,
    RowAttributes, StateRow, opts_out,
};
use gantrycd_inputs::config::{BlockRef, MergedBlock, MoveEndpoint, ProviderRef};
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::{Value, ValueData};
use rustc_hash::FxHashSet;

use crate::evaluation::{BlockInstances, Evaluations, InstanceId, Repetition};
use crate::model::{
    Action, Change, IdentityAfter, PlanReason, ResolvedRow, ResourceConfig, SectionTags,
    ShownScope, StackPlan,
};

use super::Planner;
use super::ids::find_placement;
use super::import_risks::find_import_risks;
use super::imported_objects::ImportedObject;
use super::new_resources::new_claim;

/// The evaluation budget charged for each imported instance.
const STEPS_PER_IMPORT: usize = 100;

/// An `import` block in one module instance.
struct ModuleImport<'a> {
    block: &'a BlockRef,
    module: ModulePath,
    /// The module instance within [`Planner::evaluation`].
    instance: InstanceId,
}

impl<'a> Planner<'a> {
    /// Records the pending imports, and adds a row for each one whose object can be identified.
    pub(super) fn plan_imports(&mut self, plan: &mut StackPlan) {
        let mut taken = None;
        for import in self.list_imports() {
            let taken: &mut FxHashSet<_> = taken.get_or_insert_with(|| {
                plan.rows
                    .iter()
                    .map(|row| row.planned_address().clone())
                    .collect()
            });
            let repetitions = self.import_repetitions(&import);
            plan.imports.is_partial |= repetitions.is_none();
            for repetition in repetitions.into_iter().flatten() {
                let address = self.import_target(&import, &repetition);
                plan.imports.is_partial |= address.is_none();
                let Some(address) = address.filter(|address| !taken.contains(address)) else {
                    continue;
                };
                // Record the import even if it gets no row here. When the ID is just a name, the
                // resource's arguments may still determine its identity later.
                let pending = plan.imports.by_address.entry(address.clone()).or_default();
                pending.risks = find_import_risks(self.evaluations, &address, None);
                let Some(object) = self.read_imported_object(&import, &repetition, &address) else {
                    continue;
                };
                pending.id.clone_from(&object.id);
                pending.replacement = self.explain_replaced_import(&address, &object);
                if let Some(row) =
                    self.plan_import(&import, &object, address, &mut plan.shown_scopes)
                {
                    taken.insert(row.address.clone());
                    plan.rows.push(row);
                }
            }
        }
        plan.shown_scopes.dedup();
    }

    /// Evaluates an import's `id` or `identity` argument. Returns `None` if it is unknown.
    fn read_imported_object(
        &self,
        import: &ModuleImport,
        repetition: &Repetition,
        address: &Address,
    ) -> Option<ImportedObject> {
        if let Some(id) = self.import_argument(import, "id", repetition) {
            let region = find_placement(self.evaluations, address, PlacementPart::Region);
            return ImportedObject::from_id(address, &id, region.as_deref());
        }
        let identity = self.import_argument(import, "identity", repetition)?;
        ImportedObject::from_identity(address, &identity)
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
                .accepts(self.evaluations.has_module_instance(&import.module))
        });
        imports
    }

    /// Expands an `import` block's `for_each`. Returns `None` if it is unknown or exceeds the
    /// evaluation budget.
    fn import_repetitions(&self, import: &ModuleImport) -> Option<Vec<Repetition>> {
        let each = self.import_argument(import, "for_each", &Repetition::Single);
        let all = match each.as_ref().map(BlockInstances::from_for_each) {
            Some(BlockInstances::Known(known)) => known.all.clone(),
            Some(BlockInstances::Unknown) => return None,
            None => vec![Repetition::Single],
        };
        let has_steps = self
            .evaluation
            .budget()
            .spend_stack_steps((1 + all.len()) * STEPS_PER_IMPORT);
        self.evaluation
            .report_refusal(import.instance, || import.block.header_location());
        has_steps.then_some(all)
    }

    fn plan_import(
        &mut self,
        import: &ModuleImport,
        object: &ImportedObject,
        address: Address,
        shown_scopes: &mut Vec<ShownScope>,
    ) -> Option<ResolvedRow> {
        if self.evaluation.may_be_in_other_cloud(&address) {
            return None;
        }
        let imported = object.attributes.clone();
        let resource_id = self.evaluations.find_resource(&address);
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
                let expanded = self.expand_import_id(&address, object)?;
                self.imported_claim(&address, configured, expanded)
            });
        if self.stack.is_ignored(resource_id) {
            let claim = claim?;
            let identity = IdentityAfter::Changed(Err(NoIdentity::OptedOutByComment));
            let change = Change::predicted(Action::Import, identity, PlanReason::OnlyKeys);
            let mut row = ResolvedRow::planned(address, change, resource_id);
            row.extras
                .update(|it| it.ignored_claim = Some(claim.into()));
            return Some(row);
        }
        let (mut short_id, mut untagged_claim) = (None, None);
        let change = match claim {
            Some(claim) => new_claim(claim, true),
            None if configured.is_some_and(Self::has_opt_out_tag) => return None,
            None => {
                let known = ResourceType::find(&address.resource_type);
                short_id = object.id.as_ref().and_then(|id| known.hash_short_id(id));
                if short_id.is_none() {
                    let claim = |ids: &_| self.untagged_claim(&address, configured?, Some(ids));
                    let expanded = || claim(&self.expand_import_id(&address, object)?);
                    untagged_claim = Some(claim(&object.attributes).or_else(expanded)?.into());
                }
                Change::predicted(
                    Action::Import,
                    IdentityAfter::UnknownId,
                    PlanReason::Imported,
                )
            }
        };
        let mut row = ResolvedRow::planned(address, change, resource_id);
        row.extras.update(|it| {
            it.refactoring_block = resource_id.is_none().then(|| import.block.clone().into());
            it.short_id = short_id;
            it.untagged_claim = untagged_claim;
        });
        Some(row)
    }

    /// Whether an import can work even though we found no `resource` block for it. In the root
    /// module, `-generate-config-out` can write one, and a module that isn't installed may contain
    /// one.
    fn may_lack_block(&self, address: &Address) -> bool {
        let calls = list_calls(self.evaluations, address);
        calls
            .last()
            .is_none_or(|(call, is_read)| call.is_some() && !is_read)
            && !self.evaluations.is_module_excluded(address)
    }

    fn has_opt_out_tag(configured: &ResourceConfig) -> bool {
        let sections = [&configured.own_tags, &*configured.provider.default_tags];
        sections
            .iter()
            .any(|tags| tags.identity.text().is_some_and(opts_out))
    }

    /// Evaluates the address in `to`. Computed instance keys are only allowed if the `import` block
    /// has `for_each`.
    fn import_target(&self, import: &ModuleImport, repetition: &Repetition) -> Option<Address> {
        let body = import.block.body();
        let to = body.attribute("to")?;
        let endpoint = match repetition {
            Repetition::Keyed(..) => MoveEndpoint::from_expression_with(to, &mut |index| {
                let file = &import.block.file;
                let key =
                    self.evaluation
                        .evaluate_expression(import.instance, repetition, file, index);
                // A sensitive key must not leak into an address.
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

    /// Predicts an imported object's identity. Without a `resource` block, the default provider
    /// configuration is assumed, unless a module call sets `providers`.
    fn imported_claim(
        &mut self,
        address: &Address,
        configured: Option<&ResourceConfig>,
        imported: RowAttributes,
    ) -> Option<Identity> {
        if let Some(configured) = configured {
            return self.declared_claim(address, configured, Some(imported));
        }
        let mut calls = list_calls(self.evaluations, address).into_iter();
        if calls.any(|(call, _)| call.is_none()) || passes_providers(self.evaluations, address) {
            return None;
        }
        let wanted = ProviderRef::from_name(address.resource_type.split('_').next()?);
        let serving = self
            .reader
            .serving_provider(NodeId::ROOT, InstanceId::ROOT, Some(wanted));
        let source = serving.source.clone()?;
        let (own, all) = SectionTags::ABSENT.planned_over(&serving.default_tags)?;
        self.new_resource_claim(address, source, Some(imported), (own, all))
    }
}

/// Lists the `module` blocks leading to an address, each with whether its module was read. The list
/// ends at the first unread module.
fn list_calls<'a>(
    evaluations: &Evaluations<'a>,
    address: &Address,
) -> Vec<(Option<&'a MergedBlock>, bool)> {
    let mut node = Some(NodeId::ROOT);
    let calls = address.module.steps().iter().map_while(|(name, _)| {
        let caller = node?;
        node = evaluations.tree.child(caller, name);
        Some((
            evaluations.tree.nodes()[caller].module.calls.get(name),
            node.is_some(),
        ))
    });
    calls.collect()
}

/// Whether any module call leading to `address` sets `providers`.
pub(super) fn passes_providers(evaluations: &Evaluations, address: &Address) -> bool {
    list_calls(evaluations, address)
        .into_iter()
        .any(|(call, _)| call.is_some_and(|it| it.attribute("providers").is_some()))
}
