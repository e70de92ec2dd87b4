//! Predicts the identities of resources and data sources that aren't in the state yet.
//!
//! ```hcl
//! # Neither resource is in the state yet.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
//! ```
//!
//! The bucket's ARN follows from its name, so we add a [row](gantrycd_identity::StateRow) for it as
//! if it were in the state, and can report a duplicate in another stack before the apply. AWS
//! generates the VPC's ID, so its identity stays unknown and it is counted as not checked.

use std::cell::LazyCell;
use std::sync::Arc;

use gantrycd_identity as identity;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{
    Address, IdOrigin, Identity, Mode, NoIdentity, ResourceType, RowAttributes,
};
use gantrycd_inputs::config::{MergedBlock, Module};
use gantrycd_inputs::project::{ResourceId, RowId};
use index_vec::IndexSlice;
use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use crate::evaluation::{
    BlockInstance, Instance, InstancePaths, data_source_records_tags, is_repeated, takes_tags,
};
use crate::model::{
    Action, Change, GapReason, IdentityAfter, IdentityGap, PendingImports, PlanReason,
    PlannedOutcome, ResolvedRow, ResourceConfig, StackPlan, UnidentifiedInstances,
};

use super::Planner;
use super::data_sources::{configured_id, lookup_argument, planned_identity};
use super::ids::{has_predictable_id, on_conflict, predict_attributes};

/// The results for instances that have no row yet, grouped by kind.
#[derive(Default)]
struct NewRows {
    /// Data sources that will read a known object.
    readers: Vec<ResolvedRow>,
    /// The tag configuration of new resources, each with a row if its identity is certain.
    resources: Vec<(ResourceConfig, Option<ResolvedRow>)>,
    /// Resources and data sources without an identity. They only become rows if they turn out to
    /// have an overlap key or an identity suppressed by an ignore comment.
    without_identity: Vec<ResolvedRow>,
    unidentified: Vec<UnidentifiedInstances>,
}

impl NewRows {
    /// Counts a new instance whose identity is unknown. A block's first such instance determines
    /// the reported reason.
    fn count_unidentified(
        &mut self,
        block: ResourceId,
        is_opted_out: bool,
        explain: impl FnOnce() -> IdentityGap,
    ) {
        match self.unidentified.last_mut() {
            Some(last) if last.block == block => {
                last.count += 1;
                last.are_opted_out &= is_opted_out;
            }
            _ => self.unidentified.push(UnidentifiedInstances {
                block,
                count: 1,
                are_opted_out: is_opted_out,
                gap: explain(),
            }),
        }
    }
}

impl<'a> Planner<'a> {
    /// Adds a row for each new instance that will manage or read a known object. Returns the
    /// remaining new instances that may have overlap keys.
    pub(super) fn plan_new_instances(&mut self, plan: &mut StackPlan) -> Vec<ResolvedRow> {
        let mut new = NewRows::default();
        let blocks = group_by_block(&plan.rows);
        for (module_node, node) in self.tree.current_nodes() {
            let evaluation = self.evaluation;
            let modules = LazyCell::new(|| evaluation.module_instances(module_node));
            for (resource, block) in node.module.resources().iter().enumerate() {
                let id = ResourceId::new(module_node, resource);
                let rows = blocks.get(&id).map_or(&[][..], |rows| rows);
                if !self.needs_instances(block)
                    || self.keeps_all_instances(block, rows, &modules)
                    || has_duplicate_address(&node.module, resource)
                {
                    continue;
                }
                let taken: FxHashSet<_> = rows.iter().map(|row| row.planned_address()).collect();
                let mut has_unknown_instances = false;
                for instance in evaluation.list_instances(module_node, &modules, block) {
                    let address = match instance {
                        Instance::Known(address) if taken.contains(&address) => continue,
                        Instance::Known(address) => address,
                        // Data sources aren't reported as not checked, so one uncertain row
                        // represents all unknown instances.
                        Instance::Any(address, _)
                            if rows.is_empty()
                                && address.mode == Mode::Data
                                && reads_slot(&address.resource_type) =>
                        {
                            address
                        }
                        Instance::Any(..) => {
                            has_unknown_instances = true;
                            continue;
                        }
                    };
                    let instance = evaluation.instance_at(&address, block);
                    let instance = instance.expect("this evaluation has listed its module");
                    match address.mode {
                        Mode::Data if reads_slot(&address.resource_type) => {
                            let change = PlannedOutcome::kept(PlanReason::DataSource).change;
                            new.without_identity.push(ResolvedRow::planned(
                                address,
                                change,
                                Some(id),
                            ));
                        }
                        Mode::Data => new
                            .readers
                            .extend(self.plan_new_reader(id, address, &instance)),
                        Mode::Managed => self.plan_new_resource(
                            id,
                            (address, &instance),
                            &plan.imports,
                            &mut new,
                        ),
                    }
                }
                // If an existing row may be one of the unknown instances, it already reports the
                // gap.
                let is_known = |row: &&ResolvedRow| {
                    (self.evaluations).is_declared_with_defaults(row.planned_address(), id)
                };
                if has_unknown_instances && rows.iter().all(is_known) {
                    self.plan_unknown_instances(id, &mut new);
                }
            }
        }
        drop(blocks);
        plan.unidentified = new.unidentified;
        plan.rows.extend(new.readers);
        for (config, row) in new.resources {
            let row = row.map(|row| plan.rows.push(row));
            plan.resource_configs.push(ResourceConfig { row, ..config });
        }
        new.without_identity
    }

    /// Whether a block's new instances need to be listed, because they affect coverage or may
    /// become rows.
    fn needs_instances(&self, block: &MergedBlock) -> bool {
        match block.base().resource() {
            Some((Mode::Managed, ..)) => true,
            Some((Mode::Data, data_type, _)) if reads_slot(data_type) => {
                self.may_have_names(data_type)
            }
            Some((Mode::Data, data_type, _)) => {
                self.stack.completeness.is_root_module()
                    && !self.stack.completeness.lacks_var_files()
                    && !block.base().is_opted_out()
                    && (lookup_argument(block).is_some_and(|name| block.contains_word(name))
                        || ResourceType::find(data_type).has_short_id())
            }
            None => false,
        }
    }

    fn may_have_names(&self, resource_type: &str) -> bool {
        let completeness = self.stack.completeness;
        completeness.is_deployed()
            && completeness.is_root_module()
            && (OverlapType::find(resource_type).is_some() || has_predictable_id(resource_type))
    }

    /// Whether every instance of a block already has a row that stays unchanged. This is true for
    /// nearly all blocks, and counting instances is faster than listing their addresses.
    fn keeps_all_instances(
        &self,
        block: &MergedBlock,
        rows: &[&ResolvedRow],
        modules: &Option<InstancePaths>,
    ) -> bool {
        let kept = rows.iter().filter(|row| {
            row.change.action == Action::Keep
                && row.change.identity_after == IdentityAfter::Unchanged
        });
        let count = |modules: &InstancePaths| {
            if is_repeated(block) {
                self.evaluation.count_instances(block, modules)
            } else {
                Some(modules.len())
            }
        };
        !rows.is_empty() && modules.as_ref().and_then(count) == Some(kept.count())
    }

    /// Counts a resource whose `count` or `for_each` is unknown and evaluates its tags, so that
    /// coverage and the tag checks still include it.
    fn plan_unknown_instances(&mut self, id: ResourceId, new: &mut NewRows) {
        let Some((Mode::Managed, ..)) = self.evaluations.resource(id).base().resource() else {
            return;
        };
        new.count_unidentified(id, false, || GapReason::UnknownValue.into());
        if self.needs_tags() {
            let instance = self.evaluation.any_resource_instance(id);
            new.resources
                .push((self.reader.instance_config(id, &instance, None), None));
        }
    }

    fn plan_new_reader(
        &mut self,
        id: ResourceId,
        address: Address,
        instance: &BlockInstance,
    ) -> Option<ResolvedRow> {
        // Defaults are safe to use here: a dependency alone breaks nothing, and `lookup_name`
        // doesn't rely on them.
        let Some(object) = configured_id(self.evaluation, instance) else {
            return self.plan_short_id_reader(id, address);
        };
        let configured = self.reader.instance_config(id, instance, None);
        let source = configured.provider.source.as_deref()?;
        let has_tags = data_source_records_tags(self.stack, &address.resource_type, source);
        let identity = planned_identity(self.registry, &address, &configured, (&object, has_tags))?;
        let change = Change::predicted(
            Action::Keep,
            IdentityAfter::Reads(Some(identity)),
            PlanReason::IdArgument,
        );
        let mut row = ResolvedRow::planned(address, change, Some(id));
        let lookup_name = self.lookup_name(&row, None);
        row.extras.update(|it| it.lookup_name = lookup_name);
        Some(row)
    }

    fn plan_new_resource(
        &mut self,
        id: ResourceId,
        (address, instance): (Address, &BlockInstance),
        imports: &PendingImports,
        new: &mut NewRows,
    ) {
        let attributes = predict_attributes(self.evaluations, &address);
        let is_ignored = self.stack.is_ignored(Some(id));
        let mut ignored_claim = None;
        let mut untagged_claim = None;
        let mut refusal = None;
        if attributes.is_some() || self.needs_tags() {
            let configured = self.reader.instance_config(id, instance, None);
            let has_untrusted_defaults = self.stack.completeness.lacks_var_files();
            let reader = &mut self.reader_without_defaults;
            let certain =
                has_untrusted_defaults.then(|| reader.resource_config(id, &address, None));
            let tags = certain.as_ref().unwrap_or(&configured);
            let is_declared =
                |_: &Identity| !has_untrusted_defaults || self.evaluations.is_declared(&address);
            untagged_claim = self.untagged_claim(&address, tags, attributes.as_ref());
            let claim = self
                .declared_claim(&address, tags, attributes)
                .filter(is_declared);
            if is_ignored {
                ignored_claim = claim.map(Box::new);
            } else if let Some(claim) = claim
                && self.stack.completeness.is_root_module()
            {
                let change = Change {
                    on_conflict: on_conflict(self.evaluations, &address),
                    ..new_claim(claim, imports.by_address.contains_key(&address))
                };
                return new.resources.push((
                    configured,
                    Some(ResolvedRow::planned(address, change, Some(id))),
                ));
            }
            refusal = self
                .identity_from_tags(&address, &configured)
                .and_then(Result::err)
                .filter(NoIdentity::is_caused_by_tags);
            new.resources.push((configured, None));
        }
        if !self.is_scope_turned_off(instance) {
            let is_opted_out = matches!(refusal, Some(NoIdentity::OptedOutByTag(_)));
            new.count_unidentified(id, is_opted_out, || match refusal {
                Some(_) if !is_opted_out => GapReason::InvalidTag.into(),
                _ => self.explain_missing_identity(&address, instance),
            });
        }
        if self.may_have_names(&address.resource_type) {
            let action = if self.stack.imports_of(&address).is_empty() {
                Action::Create
            } else {
                Action::Import
            };
            let identity = if is_ignored {
                IdentityAfter::Changed(Err(NoIdentity::OptedOutByComment))
            } else {
                IdentityAfter::UnknownId
            };
            let change = Change::predicted(action, identity, PlanReason::OnlyKeys);
            let mut row = ResolvedRow::planned(address, change, Some(id));
            row.extras.update(|it| {
                it.ignored_claim = ignored_claim;
                it.untagged_claim = untagged_claim.map(Box::new);
            });
            new.without_identity.push(row);
        }
    }

    /// Predicts the identity of a new object whose ID is in `attributes`, assuming that its unknown
    /// tags change nothing. Returns `None` if the tags are known, or the resource is ignored.
    pub(super) fn untagged_claim(
        &self,
        address: &Address,
        configured: &ResourceConfig,
        attributes: Option<&RowAttributes>,
    ) -> Option<Identity> {
        let attributes =
            attributes.filter(|_| !self.stack.is_ignored(Some(configured.resource_id)))?;
        let (source, tags) = (
            configured.provider.source.clone()?,
            configured.assumed_tags()?,
        );
        self.new_resource_claim(address, source, Some(attributes.clone()), tags)
    }

    /// Predicts a new resource's identity from its identity tag or the ID in `attributes`,
    /// disregarding any ignore comment.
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
        self.new_resource_claim(address, source, attributes, (own, all))
    }

    /// Predicts a new resource's identity from its tags and its predicted or imported ID.
    pub(super) fn new_resource_claim(
        &self,
        address: &Address,
        provider: Arc<str>,
        attributes: Option<RowAttributes>,
        tags: (identity::RowTags, identity::RowTags),
    ) -> Option<Identity> {
        self.new_resource_identity(address, provider, attributes, tags)?
            .ok()
    }

    /// What a new resource's tags alone say about its identity. `None` if they are unknown.
    pub(super) fn identity_from_tags(
        &self,
        address: &Address,
        configured: &ResourceConfig,
    ) -> Option<Result<Identity, NoIdentity>> {
        let source = configured.provider.source.clone()?;
        self.new_resource_identity(address, source, None, configured.planned_tags(None).ok()?)
    }

    /// Applies the identity rules to a new resource. Returns `None` if the result is unknown.
    fn new_resource_identity(
        &self,
        address: &Address,
        provider: Arc<str>,
        attributes: Option<RowAttributes>,
        (own, all): (identity::RowTags, identity::RowTags),
    ) -> Option<Result<Identity, NoIdentity>> {
        let takes_tags_map = takes_tags(self.stack, &address.resource_type, &provider);
        let (tags, tags_all) = supported_tags(takes_tags_map, attributes.is_some(), own, all)?;
        let attributes = RowAttributes {
            tags: tags.map(Into::into),
            tags_all: tags_all.map(Into::into),
            ..attributes.unwrap_or_default()
        };
        let row = identity::StateRow::new(address.clone(), (&*provider).into(), attributes);
        Some(self.registry.claim(&row, false))
    }
}

fn reads_slot(data_type: &str) -> bool {
    OverlapType::find(data_type).is_some_and(|known| !known.readers.is_empty())
}

/// Whether an earlier block in the module has the same address. Terraform rejects such a module,
/// and a lookup by address would evaluate both blocks with the same arguments.
fn has_duplicate_address(module: &Module, position: usize) -> bool {
    let label = module.resources()[position].base().resource();
    let first = label.and_then(|(mode, kind, name)| module.resource_index(mode, kind, name));
    first.is_some_and(|first| first != position)
}

fn group_by_block(
    rows: &IndexSlice<RowId, [ResolvedRow]>,
) -> FxHashMap<ResourceId, SmallVec<&ResolvedRow, 2>> {
    let mut blocks: FxHashMap<_, SmallVec<_, _>> = FxHashMap::default();
    for row in rows {
        if let Some(id) = row.resource_id {
            blocks.entry(id).or_default().push(row);
        }
    }
    blocks
}

/// Returns the `tags` and `tags_all` that a new resource will have in the state. Returns `None` if
/// that depends on unknown tag support, or if the resource has neither tag support nor an ID.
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
        // A `tags` argument on the resource implies that its type supports tags.
        None if !has_id || own != identity::RowTags::default() => Some((Some(own), Some(all))),
        None => has_no_tags.then_some((None, None)),
    }
}

/// Builds the change for a resource that starts managing an object, by creating or importing it.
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
