//! Plans the rows of a stack, and answers queries about a single row.

use arcstr::ArcStr;

use crate::identity::{Address, Identity, IdentityRegistry, Mode, NoIdentity, RuleInput};
use crate::inputs::config::BlockRef;
use crate::inputs::project::{ResourceId, RowId};
use crate::inputs::state::RecordedRow;
use crate::language::eval::Value;

use super::change::{Action, Change, IdentityAfter};
use super::evaluation::{BlockInstances, Evaluation};
use super::outcome::{PlanReason, PlannedOutcome};
use super::outputs::OutputRead;
use super::outputs::StackOutputs;
use super::overlaps::find_recorded_uses;
use super::planner::Planner;
use super::real_plan;
use super::resource_config::ResourceConfig;
use super::reuse::ReusableResults;
use super::stack::Stack;
use super::tag_support::ObservedTypes;

/// A resource with its recorded and its planned identity.
#[derive(Clone, Debug)]
pub struct ResolvedRow {
    /// The recorded identity, or why there is none. `None` for a resource that does not exist yet.
    pub claim: Option<Result<Identity, NoIdentity>>,
    pub change: Change,
    /// For a data source: the identity of the object that it reads.
    pub lookup: Option<Box<Identity>>,
    /// For a data source: the name or id by which it certainly asks for its object.
    pub(crate) lookup_name: Option<ArcStr>,
    /// The new address, if a `moved` block changes it.
    pub moved_to: Option<Box<Address>>,
    /// The block that declares it.
    pub resource_id: Option<ResourceId>,
    /// The `removed` or `import` block, if there is no `resource` block.
    pub refactoring_block: Option<Box<BlockRef>>,
    /// The position of its configuration in [`Stack::resource_configs`].
    pub config_index: Option<usize>,
}

/// A resource that the next apply will create.
#[derive(Clone, Debug)]
pub struct PlannedRow {
    pub address: Address,
}

impl ResolvedRow {
    /// A row that is in no state yet.
    pub(super) fn planned(change: Change, resource_id: Option<ResourceId>) -> Self {
        Self {
            claim: None,
            change,
            lookup: None,
            lookup_name: None,
            moved_to: None,
            resource_id,
            refactoring_block: None,
            config_index: None,
        }
    }

    /// Whether the row exists only for the slots, lists or parents of a new resource.
    pub(crate) fn has_only_keys(&self) -> bool {
        self.change.reason() == Some(PlanReason::OnlyKeys)
    }

    /// The identity that it claims in the state.
    pub(crate) fn recorded_claim(&self) -> Option<&Identity> {
        self.claim.as_ref()?.as_ref().ok()
    }

    /// The identity that it claims after the next apply.
    pub fn planned_claim(&self) -> Option<&Identity> {
        match &self.change.identity_after {
            IdentityAfter::Unchanged => self.recorded_claim(),
            IdentityAfter::Changed(claim) => claim.as_ref().ok(),
            IdentityAfter::UnknownId | IdentityAfter::Reads(_) | IdentityAfter::Gone => None,
        }
    }

    /// Whether its stack still manages the recorded object after the next apply, as far as is known.
    pub(crate) fn keeps_object(&self) -> bool {
        match self.change.action {
            Action::Keep | Action::Update | Action::Rename | Action::Create | Action::Import => {
                true
            }
            Action::Unknown => self.change.identity_after != IdentityAfter::Gone,
            Action::Destroy | Action::Replace | Action::Forget => false,
        }
    }

    /// For a data source: the identity that it reads after the next apply.
    pub(crate) fn planned_lookup(&self) -> Option<&Identity> {
        match &self.change.identity_after {
            IdentityAfter::Unchanged => self.lookup.as_deref(),
            IdentityAfter::Reads(identity) => identity.as_ref(),
            IdentityAfter::Changed(_) | IdentityAfter::UnknownId | IdentityAfter::Gone => None,
        }
    }

    /// All objects that it claims or reads, recorded and planned.
    pub fn objects(&self) -> [Option<&Identity>; 4] {
        [
            self.recorded_claim(),
            self.planned_claim(),
            self.lookup.as_deref(),
            self.planned_lookup(),
        ]
    }
}

/// Plans a stack. `before` is the same stack before an edit.
pub(crate) fn plan_stack(
    stack: impl Into<Stack>,
    registry: &IdentityRegistry,
    before: Option<&Stack>,
) -> Stack {
    let mut stack = stack.into();
    if stack.tree.as_ref().is_some_and(|tree| tree.has_tofu_files) {
        // The tree depends on the tool, so a change of the tool must be noticed.
        stack.tool();
    }
    stack.outputs = match stack.saved_plan() {
        Some(plan) => real_plan::resolve_outputs(&stack, plan),
        None => StackOutputs::predict(&stack),
    };
    plan_rows(&mut stack, registry, before);
    if let Some(unit) = stack.unit.clone() {
        stack.output_reads.extend(OutputRead::find_in_unit(&unit));
        stack
            .output_reads
            .sort_by(|a, b| a.location.cmp(&b.location));
        stack.data_files.extend(unit.data_files.clone());
    }
    let claims = stack.rows.iter().filter_map(ResolvedRow::planned_claim);
    stack.realms = claims.filter_map(|it| it.realm.clone()).collect();
    stack
}

fn plan_rows(stack: &mut Stack, registry: &IdentityRegistry, before: Option<&Stack>) {
    if let Some(before) = before.filter(|it| stack.has_same_state(it)) {
        stack.observed_types = before.observed_types.clone();
        stack.state_placement = before.state_placement.clone();
    } else if let Some(state) = &stack.input.state {
        stack.observed_types = ObservedTypes::from_records(&state.file.rows).into();
    }
    let mut is_reused = false;
    let results = with_planner(stack, registry, |mut planner| {
        let reusable =
            before.and_then(|it| ReusableResults::new(it, stack, planner.mentions_gantrycd));
        let mut plan = planner.plan(reusable.as_ref());
        let providers = planner.provider_configs(reusable.as_ref());
        plan.data_files = planner.data_files();
        plan.limit_use = planner.limit_use(reusable.as_ref());
        is_reused = reusable.is_some();
        let modules = planner.modules_with_used_outputs(reusable.as_ref());
        (
            plan,
            providers,
            planner.file_dependencies(),
            planner.mentions_gantrycd,
            modules,
            planner.depends_on_all_modules(),
        )
    });
    let Some((
        plan,
        providers,
        file_dependencies,
        mentions_gantrycd,
        used_outputs,
        depends_on_all_modules,
    )) = results
    else {
        let from_state = |record: &RecordedRow| {
            resolve_row(registry, record, None, record.is_ignored_by_comment())
        };
        if let Some(saved) = stack.saved_plan() {
            let plan = real_plan::resolve_rows(stack, registry, saved, &|_| (None, None));
            stack.rows = plan.rows;
            stack.planned_rows = plan.planned_rows;
            stack.successors = plan.successors.into();
            stack.overlap_uses = plan.overlap_uses.into();
        } else {
            stack.rows = stack.records().map(from_state).collect();
            stack.overlap_uses = find_recorded_uses(stack, registry).into();
        }
        stack.index_rows();
        return;
    };
    if is_reused && !plan.limit_use.is_within_limits() {
        // Only a plan of the whole stack shows what is beyond a limit.
        return plan_rows(stack, registry, None);
    }
    stack.limit_use = plan.limit_use;
    stack.rows = plan.rows;
    stack.rows.shrink_to_fit();
    stack.planned_rows = plan.planned_rows;
    stack.successors = plan.successors.into();
    stack.overlap_uses = plan.overlap_uses.into();
    stack.remote_states = plan.remote_states;
    stack.output_reads = plan.output_reads;
    stack.data_files = plan.data_files;
    stack.resource_configs = plan.resource_configs;
    stack.resource_configs.shrink_to_fit();
    stack.provider_configs = providers;
    stack.file_dependencies = file_dependencies;
    stack.depends_on_all_modules = depends_on_all_modules;
    stack.mentions_gantrycd = mentions_gantrycd;
    stack.modules_with_used_outputs = used_outputs;
    stack.index_rows();
}

/// Runs `action` with a planner. `None` for a stack without configuration.
fn with_planner<T>(
    stack: &Stack,
    registry: &IdentityRegistry,
    action: impl FnOnce(Planner) -> T,
) -> Option<T> {
    let tree = stack.tree.as_ref()?;
    let inputs = &*stack.input_variables;
    let known_inputs = inputs.without_defaults(tree.root_module());
    let evaluation = Evaluation::new(tree, inputs, stack);
    let without_defaults = evaluation.with_inputs(&known_inputs);
    // If every variable has a value, one evaluation serves both purposes.
    let without_defaults = if known_inputs == *inputs {
        &evaluation
    } else {
        &without_defaults
    };
    let mut planner = Planner::new(stack, tree, registry, [&evaluation, without_defaults]);
    planner.mentions_gantrycd = planner.find_gantrycd_mention(inputs);
    Some(action(planner))
}

/// The stored change of a row, with the configuration behind it.
pub(crate) fn planned_outcome(
    stack: &Stack,
    registry: &IdentityRegistry,
    at: RowId,
) -> PlannedOutcome {
    let outcome = with_planner(stack, registry, |mut it| it.explain_outcome(at));
    outcome.unwrap_or_else(|| stack.rows[at].change.clone().into())
}

/// The configuration of a resource instance without a row. `None` if no block declares it.
pub(crate) fn declared_config(
    stack: &Stack,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<ResourceConfig> {
    with_planner(stack, registry, |mut it| it.declared_config(address))?
}

/// The state that each instance of a data source reads. The address is `None` for unknown instances.
pub(crate) fn read_targets(
    stack: &Stack,
    registry: &IdentityRegistry,
    block: ResourceId,
) -> Vec<(Option<Address>, super::ReadTarget)> {
    with_planner(stack, registry, |it| it.read_targets(block)).unwrap_or_default()
}

/// The value of an argument at each address. `None` where the stack does not have it.
pub(crate) fn argument_values<'a>(
    stack: &'a Stack,
    addresses: impl IntoIterator<Item = &'a Address>,
    name: &'a str,
) -> impl Iterator<Item = Option<Value>> {
    let tree = stack.tree.as_ref();
    let evaluation = tree.map(|tree| Evaluation::new(tree, &stack.input_variables, stack));
    addresses.into_iter().map(move |address| {
        let evaluation = evaluation.as_ref()?;
        let resource = evaluation.resource_at(address)?;
        let argument = resource.block.attribute(name);
        argument.map(|_| evaluation.argument(&resource, name))
    })
}

/// The number of instances that a resource block declares. `None` if it is unknown.
pub(crate) fn instance_count(stack: &Stack, id: ResourceId) -> Option<usize> {
    // The user may have overridden a default, so a remote state may have instances that were not
    // read.
    let inputs =
        if stack.completeness.state.is_partial() && stack.rows_of_resource(id).next().is_none() {
            &stack.input_variables.without_defaults(stack.module()?)
        } else {
            &*stack.input_variables
        };
    let evaluation = Evaluation::new(stack.tree.as_ref()?, inputs, stack);
    let count = |(module, _)| match evaluation.block_instances(module, stack.resource(id)) {
        BlockInstances::Known(instances) => Some(instances.all.len()),
        BlockInstances::Unknown => None,
    };
    evaluation
        .module_instances(id.module_node)?
        .into_iter()
        .map(count)
        .sum()
}

/// The input of the identity rules for a recorded row.
pub(crate) fn rule_input<'a>(
    registry: &IdentityRegistry,
    record: &'a RecordedRow,
    ignored: bool,
) -> RuleInput<'a> {
    let is_off = || {
        matches!(
            registry.provider(&record.row.provider),
            Err(NoIdentity::ProviderOff(_))
        )
    };
    let Some(verdict) = record.inventory_verdict().filter(|_| !is_off()) else {
        return registry.rule_input(&record.row, ignored);
    };
    let result = verdict.looks_up.as_ref().map(Ok);
    let stated = result.unwrap_or(verdict.identity.as_ref());
    RuleInput::from_inventory(&record.row, ignored, stated)
}

/// Applies the identity rules to a recorded row.
pub(super) fn resolve_row(
    registry: &IdentityRegistry,
    record: &RecordedRow,
    resource_id: Option<ResourceId>,
    ignored: bool,
) -> ResolvedRow {
    let result = rule_input(registry, record, ignored).identity();
    let (claim, looks_up) = match (record.row.address.mode, result) {
        (Mode::Data, Ok(identity)) => (Err(NoIdentity::DataSource), Some(Box::new(identity))),
        (_, claim) => (claim, None),
    };
    ResolvedRow {
        claim: Some(claim),
        change: Change::predicted(
            Action::Unknown,
            IdentityAfter::Unchanged,
            PlanReason::NoConfiguration,
        ),
        lookup: looks_up,
        lookup_name: None,
        moved_to: None,
        resource_id,
        refactoring_block: None,
        config_index: None,
    }
}
