//! Plans each row of a stack.

mod declarations;
mod existing_resources;
mod given_plan;
mod ids;
mod imports;
mod new_resources;
mod object_names;
mod overlap_uses;
mod read_targets;
mod remote_states;
mod removal;

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;

use rustc_hash::FxHashSet;

use index_vec::IndexVec;

use crate::identity::{Address, IdentityRegistry, Mode, ModulePath, ProviderRules};
use crate::inputs::config::{IgnoredPart, MergedBlock, mentions_gantrycd_tag};
use crate::inputs::project::{FileStamp, InputVariables, ModuleTree, NodeId, ResourceId, RowId};
use crate::inputs::state::RecordedRow;
use crate::language::eval::Value;

use super::change::{Action, IdentityAfter};
use super::data_files::DataFiles;
use super::data_sources;
use super::evaluation::{Evaluation, LimitUse};
use super::moves::Moves;
use super::outcome::{PlanReason, PlannedOutcome};
use super::outputs::OutputRead;
use super::overlaps::OverlapUse;
use super::resource_config::{ProviderConfig, ResourceConfig, StackConfigReader};
use super::reuse::ReusableResults;
use super::rows::{PlannedRow, ResolvedRow, resolve_row};
use super::stack::Stack;
use super::successor::Successor;

use declarations::ModuleContext;
use existing_resources::ExistingResource;
pub(super) use existing_resources::{change_to, has_gantrycd_tag, is_independent_of_id};

pub(crate) use read_targets::ReadTarget;
pub use remote_states::RemoteState;

/// The planned rows of a stack, and the configuration behind them.
#[derive(Default)]
pub(super) struct StackPlan {
    pub(super) rows: IndexVec<RowId, ResolvedRow>,
    pub(super) planned_rows: Vec<PlannedRow>,
    pub(super) successors: Vec<Successor>,
    pub(super) overlap_uses: Vec<OverlapUse>,
    pub(crate) resource_configs: Vec<ResourceConfig>,
    pub(super) remote_states: Vec<RemoteState>,
    pub(super) output_reads: Vec<OutputRead>,
    pub(super) data_files: DataFiles,
    pub(super) limit_use: LimitUse,
    /// The new addresses that `import` blocks certainly name.
    imported: FxHashSet<Address>,
}

impl StackPlan {
    /// Adds a row that does not exist yet, from the last plan.
    fn push_reused(&mut self, (row, planned): (ResolvedRow, PlannedRow)) -> RowId {
        self.planned_rows.push(planned);
        self.rows.push(row)
    }
}

/// Plans one stack.
pub(super) struct Planner<'a> {
    stack: &'a Stack,
    tree: &'a ModuleTree,
    registry: &'a IdentityRegistry,
    evaluation: &'a Evaluation<'a>,
    reader: StackConfigReader<'a>,
    /// The same without defaults of root variables. For an existing row, the state is stronger
    /// evidence than a default.
    without_defaults: &'a Evaluation<'a>,
    reader_without_defaults: StackConfigReader<'a>,
    /// Whether the configuration may have a gantrycd tag. If not, most tags are not evaluated.
    pub(super) mentions_gantrycd: bool,
    /// The module of the last row. Neighbouring rows usually belong to the same module.
    last_module: RefCell<Option<(ModulePath, Rc<ModuleContext>)>>,
    /// Whether recorded ids contradict the defaults of root variables. Set when it is first needed.
    are_defaults_contradicted: OnceCell<bool>,
}

impl<'a> Planner<'a> {
    pub(crate) fn new(
        stack: &'a Stack,
        tree: &'a ModuleTree,
        registry: &'a IdentityRegistry,
        [evaluation, without_defaults]: [&'a Evaluation<'a>; 2],
    ) -> Self {
        Self {
            stack,
            tree,
            registry,
            evaluation,
            reader: StackConfigReader::new(tree, evaluation),
            without_defaults,
            reader_without_defaults: StackConfigReader::new(tree, without_defaults),
            mentions_gantrycd: false,
            last_module: RefCell::default(),
            are_defaults_contradicted: OnceCell::new(),
        }
    }

    /// Whether a file or an input variable may have a gantrycd tag.
    pub(super) fn find_gantrycd_mention(&self, inputs: &InputVariables) -> bool {
        let files = self.tree.nodes().iter().flat_map(|it| &it.module.files);
        let mut files = files.filter(|file| file.mentions_gantrycd() || file.may_decode_data());
        files.next().is_some() || inputs.values.values().any(value_mentions_gantrycd)
    }

    fn resource(&self, resource_id: ResourceId) -> &'a MergedBlock {
        &self.tree.nodes()[resource_id.module_node]
            .module
            .resources()[resource_id.resource]
    }

    /// Plans every row. Reuses the results of the last plan that are still valid.
    pub(super) fn plan(&mut self, reusable: Option<&ReusableResults>) -> StackPlan {
        let mut plan = StackPlan::default();
        match self.stack.saved_plan() {
            Some(saved) => self.follow_plan(saved, &mut plan),
            None => self.predict_rows(reusable, &mut plan),
        }
        self.plan_remote_states(reusable, &mut plan);
        for (at, configured) in plan.resource_configs.iter().enumerate() {
            if let Some(row) = configured.row {
                plan.rows[row].config_index = Some(at);
            }
        }
        plan
    }

    fn predict_rows(&mut self, reusable: Option<&ReusableResults>, plan: &mut StackPlan) {
        let stack = self.stack;
        plan.rows.reserve(stack.records().len());
        let reused = |at| reusable?.row(at);
        let mut addresses: FxHashSet<Address> = FxHashSet::default();
        let recomputed = stack
            .records_enumerated()
            .filter(|(at, _)| reused(*at).is_none());
        let old = recomputed.map(|(_, record)| &record.row.address);
        let mut moved = Moves::new(self.tree, stack)
            .moved_addresses(old, &|it| self.is_declared(it))
            .into_iter();
        addresses.reserve(moved.len());
        for (at, record) in stack.records_enumerated() {
            if let Some((row, configured)) = reused(at) {
                plan.resource_configs.extend(configured.cloned());
                plan.rows.push(row.clone());
                continue;
            }
            let moved_to = moved.next().flatten();
            let address = moved_to.as_ref().unwrap_or(&record.row.address);
            let resource_id = self.find_resource(address);
            let mut row = resolve_row(
                self.registry,
                record,
                resource_id,
                self.is_ignored(resource_id),
            );
            if resource_id.is_none() {
                row.refactoring_block = self.removed_block(address).map(Box::new);
            }
            let outcome = self.planned_outcome(at, record, &row, address);
            row.change = outcome.change;
            row.lookup_name = self.lookup_name(&row, address, Some(record));
            plan.resource_configs.extend(outcome.config);
            addresses.insert(address.clone());
            row.moved_to = moved_to.map(Box::new);
            plan.rows.push(row);
        }
        plan.successors = self.successors(&plan.rows.raw);
        self.plan_imports(&mut addresses, plan);
        self.plan_new_data_sources(&addresses, reusable, plan);
        if self.mentions_gantrycd || self.stack.completeness.is_deployed() {
            self.plan_new_resources(&addresses, reusable, plan);
        }
        self.plan_overlaps(&addresses, reusable, plan);
    }

    /// The configuration of every provider block.
    pub(super) fn provider_configs(
        &mut self,
        reusable: Option<&ReusableResults>,
    ) -> Vec<ProviderConfig> {
        let nodes = self.tree.nodes().indices();
        let node_configs = |node| match reusable.filter(|it| it.can_reuse(node)) {
            Some(reusable) => reusable.provider_configs(node).cloned().collect(),
            None => self.reader.provider_configs(node),
        };
        nodes.flat_map(node_configs).collect()
    }

    /// The modules whose outputs are used elsewhere in the stack, sorted.
    pub(super) fn modules_with_used_outputs(
        &self,
        reusable: Option<&ReusableResults>,
    ) -> Box<[NodeId]> {
        let mut modules = self.evaluation.modules_with_used_outputs();
        modules.extend(self.without_defaults.modules_with_used_outputs());
        modules.extend(
            reusable
                .iter()
                .flat_map(|it| it.modules_with_used_outputs()),
        );
        modules.into_iter().collect()
    }

    /// The data files that were decoded so far.
    pub(super) fn data_files(&self) -> DataFiles {
        self.evaluation.data_files.take()
    }

    /// The files that expressions read, each with its stamp before the first read.
    pub(crate) fn file_dependencies(&self) -> Box<[(PathBuf, Option<FileStamp>)]> {
        let both = self
            .evaluation
            .file_dependencies()
            .chain(self.without_defaults.file_dependencies());
        let all: BTreeMap<_, _> = both.collect();
        all.into_iter().collect()
    }

    /// The use of the limits, including that of reused results.
    pub(super) fn limit_use(&self, reusable: Option<&ReusableResults>) -> LimitUse {
        let mut used = self.evaluation.limit_use(self.without_defaults);
        used.share += reusable.map_or(0.0, |it| it.previous().limit_use.share);
        used
    }

    /// Whether a result in one module depends on the resources of all others.
    pub(super) fn depends_on_all_modules(&self) -> bool {
        self.are_defaults_contradicted.get().is_some()
            || self.evaluation.depends_on_all_modules()
            || self.without_defaults.depends_on_all_modules()
    }

    /// Plans the recorded row at position `at`. `address` is its address after `moved` blocks.
    pub(crate) fn planned_outcome(
        &mut self,
        at: RowId,
        record: &RecordedRow,
        row: &ResolvedRow,
        address: &Address,
    ) -> PlannedOutcome {
        let mut outcome = match row.resource_id {
            Some(resource_id) => self.declared_outcome(&ExistingResource {
                at,
                record,
                row,
                address,
                resource_id,
            }),
            None if row.refactoring_block.is_some() => {
                PlannedOutcome::destroyed(PlanReason::Removed)
            }
            None if self.is_undeclared(address) => {
                PlannedOutcome::destroyed(PlanReason::Undeclared)
            }
            None => PlannedOutcome::unknown(PlanReason::BlockNotFound(self.missing_files())),
        };
        if record.row.deposed.is_some() {
            outcome = PlannedOutcome {
                config: outcome.config,
                ..PlannedOutcome::destroyed(PlanReason::Deposed)
            };
        }
        if matches!(outcome.change.action, Action::Destroy | Action::Replace) {
            self.limit_removal(record, row, &mut outcome.change);
        }
        outcome
    }

    /// The outcome of a recorded row that has a block.
    fn declared_outcome(&mut self, resource: &ExistingResource) -> PlannedOutcome {
        let &ExistingResource {
            record,
            address,
            resource_id,
            ..
        } = resource;
        if self.tree.nodes()[resource_id.module_node].is_outdated {
            return PlannedOutcome::unknown(PlanReason::OutdatedModule);
        }
        let presence = self.instance_presence(address, resource_id);
        if presence == Some(false) {
            return self.excluded_outcome(address, resource_id);
        }
        let mut outcome = match address.mode {
            Mode::Data => self
                .data_source_outcome(record, address, resource_id)
                .unwrap_or_else(|| PlannedOutcome::kept(PlanReason::DataSource)),
            Mode::Managed => self.existing_outcome(resource),
        };
        // An unknown `count` or `for_each` may exclude the instance.
        if presence.is_none() && matches!(outcome.change.action, Action::Keep | Action::Update) {
            outcome.change.action = Action::Unknown;
        }
        outcome
    }

    /// The outcome of a recorded instance that its block or a module call excludes.
    fn excluded_outcome(&self, address: &Address, resource_id: ResourceId) -> PlannedOutcome {
        if self.tree.has_unread_files_above(resource_id.module_node) {
            PlannedOutcome::unknown(PlanReason::UnreadFiles(self.missing_files()))
        } else if self.may_move_with_module(address) {
            PlannedOutcome::unknown(PlanReason::UnknownTool)
        } else {
            PlannedOutcome::destroyed(PlanReason::InstanceExcluded(
                self.find_exclusion(address, resource_id),
            ))
        }
    }

    /// The stored change of any row, always with its configuration.
    pub(super) fn explain_outcome(&mut self, at: RowId) -> PlannedOutcome {
        self.evaluation.collect_unknown_references();
        let (stack, row) = (self.stack, &self.stack.rows[at]);
        let address = row.moved_to.as_deref().unwrap_or(stack.address(at));
        let change = row.change.clone();
        let mut outcome = match stack.record(at).filter(|_| change.reason().is_some()) {
            // The planned tags behind a prediction are not stored.
            Some(record) => PlannedOutcome {
                change,
                ..self.planned_outcome(at, record, row, address)
            },
            None => change.into(),
        };
        if let (None, Some(resource_id)) = (&outcome.config, row.resource_id) {
            outcome.config = Some(self.reader.resource_config(resource_id, address, Some(at)));
        }
        outcome
    }

    /// The configuration of a resource instance without a row. `None` if no block declares it.
    pub(crate) fn declared_config(&mut self, address: &Address) -> Option<ResourceConfig> {
        self.evaluation.collect_unknown_references();
        let resource_id = self.find_resource(address)?;
        let mut keys = address.module.steps().iter().map(|(_, key)| key);
        let has_key = address.key.is_some() || keys.any(Option::is_some);
        // Without a key, the address stands for any instance.
        if has_key && self.instance_presence(address, resource_id) == Some(false) {
            return None;
        }
        Some(self.reader.resource_config(resource_id, address, None))
    }

    /// The outcome of a recorded data source that will certainly read another object.
    fn data_source_outcome(
        &mut self,
        record: &RecordedRow,
        address: &Address,
        resource_id: ResourceId,
    ) -> Option<PlannedOutcome> {
        let behavior = ProviderRules::for_type(&address.resource_type).behavior;
        let verdict = record.inventory_verdict.as_ref();
        let recorded_id = match verdict.and_then(|it| it.looks_up.as_ref()) {
            Some(identity) => &identity.id,
            None => record.row.attributes.text(behavior.lookup_argument()?)?,
        };
        let instance = self.instance_without_defaults(address, resource_id)?;
        let position = (instance.module_instance, &instance.repetition);
        let id = data_sources::configured_id(self.without_defaults, position, instance.block)?;
        if self.is_ignored(Some(resource_id)) || !behavior.names_other_object(&id, recorded_id) {
            return None;
        }
        let configured = self
            .reader_without_defaults
            .resource_config(resource_id, address, None);
        let shows_tags = record.row.attributes.tags.is_some();
        let identity =
            data_sources::planned_identity(self.registry, address, &configured, (&id, shows_tags));
        Some(PlannedOutcome::new(
            Action::Keep,
            IdentityAfter::Reads(identity),
            PlanReason::IdArgument,
        ))
    }

    /// Whether an ignore comment opts out the resource.
    pub(super) fn is_ignored(&self, resource_id: Option<ResourceId>) -> bool {
        resource_id.is_some_and(|id| self.resource(id).base().is_opted_out())
    }
}

/// Whether `ignore_changes` of a resource may cover a gantrycd tag: a whole map of tags, or the
/// tag's entry in it.
pub fn may_ignore_tag_changes(resource: &MergedBlock) -> bool {
    let scheme = resource.tag_scheme();
    resource.may_ignore_changes(&|name, part| {
        (name == scheme.own || name == scheme.sent)
            && match part {
                IgnoredPart::All | IgnoredPart::Unknown => true,
                IgnoredPart::Entry(key) => scheme.keys().contains(&key),
                IgnoredPart::Attribute => false,
            }
    })
}

fn value_mentions_gantrycd(value: &Value) -> bool {
    value.as_text().is_some_and(mentions_gantrycd_tag)
        || value
            .entries()
            .iter()
            .any(|it| mentions_gantrycd_tag(&it.key))
        || value.children().any(value_mentions_gantrycd)
}

#[cfg(test)]
mod tests;
