//! Finds the `data` and `ephemeral` blocks that look up an object by name when the state has no
//! result for that lookup.
//!
//! ```hcl
//! # app: this block is new, or looked up a different name during the last apply.
//! data "aws_sns_topic" "sales" { name = "sales" }
//! ```
//!
//! Since the state has no row (a recorded instance) for this name, the ARN is predicted from the
//! name, account and region. If another stack deletes that topic, the next plan of `app` fails.

use std::cell::LazyCell;
use std::rc::Rc;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::naming::{OWNER_ARGUMENTS, id_prefixes};
use gantrycd_identity::{Address, IdentityRegistry, Mode, PlacementPart, ResourceType, StateRow};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::evaluation::{
    BlockInstance, Evaluated, Evaluation, Evaluations, Instance, PlacedProvider, PlannedObject,
};
use crate::model::{IdentityAfter, NewRead, ReadingBlock, ResolvedRow, StackPlan, Uncertainty};
use crate::predict::{name_argument, searches};

/// Looks up an account or region that neither the provider block nor its resources reveal.
type PlacementFallback<'a> = &'a dyn Fn(&PlacedProvider, PlacementPart) -> Option<Arc<str>>;

/// Lists the blocks that look up a known name whose result isn't in the state, sorted by address.
pub(crate) fn find_new_reads(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    plan: &StackPlan,
) -> Vec<NewRead> {
    let rows = plan
        .rows
        .iter_enumerated()
        .filter(|(_, row)| row.address.mode == Mode::Data);
    let rows: FxHashMap<_, _> = rows
        .map(|(id, row)| (row.planned_address(), (id, row)))
        .collect();
    let placements = LazyCell::new(|| find_read_placements(evaluations, plan));
    let fallback = |provider: &PlacedProvider, part| {
        let found = placements.iter().filter(|(other, it, _)| {
            *it == part && other.key == provider.key && other.source == provider.source
        });
        let mut values = found.map(|(.., value)| value);
        let first = values.next()?;
        values.all(|value| value == first).then(|| first.clone())
    };
    let mut reads = Vec::new();
    for (id, row) in rows
        .values()
        .filter(|(_, row)| may_ask_for_unrecorded_object(row))
    {
        if let Some(block) = row.resource_id {
            let address = row.planned_address();
            let read = new_read(
                evaluations,
                registry,
                address,
                ReadingBlock::Data(block),
                &fallback,
            );
            if let Some(mut read) = read {
                read.previous = evaluations.stack.record(*id).map(|_| *id);
                if !evaluations.accepts(evaluations.is_declared(address)) {
                    read.uncertainty =
                        Some(Uncertainty::UnknownInstances(address.to_string().into()));
                }
                reads.push(read);
            }
        }
    }
    // If a block's instances are unknown, assume that its existing rows cover them.
    let staying = rows
        .values()
        .filter(|(_, row)| row.change.identity_after != IdentityAfter::Gone);
    let with_rows: FxHashSet<_> = staying.filter_map(|(_, row)| row.resource_id).collect();
    for block in list_reading_blocks(evaluations) {
        let data_source = block.data_source();
        let declared = block.find(evaluations.stack);
        // There is no evidence that a pipeline enables this block. If one might, `ArgumentIds`
        // reports it as not checked.
        if evaluations.is_off_by_default(block.node(), declared) {
            continue;
        }
        for instance in evaluations.possible_instances(block.node(), declared) {
            let (address, uncertainty) = match instance {
                Instance::Known(address)
                    if data_source.is_some() && rows.contains_key(&address) =>
                {
                    continue;
                }
                Instance::Any(..) if data_source.is_some_and(|it| with_rows.contains(&it)) => {
                    continue;
                }
                Instance::Known(address) => (address, None),
                Instance::Any(address, uncertainty) => (address, Some(uncertainty)),
            };
            let read = new_read(evaluations, registry, &address, block, &fallback);
            reads.extend(read.map(|read| NewRead {
                uncertainty,
                ..read
            }));
        }
    }
    if let Some(evaluation) = evaluations.with_defaults.without_outputs() {
        for read in &mut reads {
            read.follows_output = find_name(
                &evaluation,
                &read.address,
                read.block.find(evaluations.stack),
            )
            .is_none();
        }
    }
    reads.sort_by(|a, b| a.address.cmp(&b.address));
    reads
}

/// Lists the `data` and `ephemeral` blocks whose type identifies its object by name.
fn list_reading_blocks(evaluations: &Evaluations) -> impl Iterator<Item = ReadingBlock> {
    let blocks = evaluations.tree.current_nodes().flat_map(|(id, node)| {
        let data = node
            .module
            .data_sources()
            .map(move |(at, _)| ReadingBlock::Data(ResourceId::new(id, at)));
        data.chain(
            (0..node.module.ephemeral_blocks.len()).map(move |at| ReadingBlock::Ephemeral(id, at)),
        )
    });
    blocks.filter(|block| {
        let header = block.find(evaluations.stack).base().resource_or_ephemeral();
        header.is_some_and(|(_, data_type, _)| ResourceType::find(data_type).is_read_by_name())
    })
}

/// Evaluates the name that a block looks up and predicts that object's ID. Returns `None` unless
/// the block looks up a single known name.
fn new_read(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    address: &Address,
    block: ReadingBlock,
    fallback: PlacementFallback,
) -> Option<NewRead> {
    let declared = block.find(evaluations.stack);
    if !evaluations.stack.completeness.is_deployed()
        || searches(
            evaluations.with_defaults,
            &evaluations.with_defaults.instance_at(address, declared)?,
        )
        || evaluations.stack.is_ignored(block.data_source())
        || !declared.is_complete()
    {
        return None;
    }
    let name = evaluations.evaluate(
        |evaluation| find_name(evaluation, address, declared),
        || Uncertainty::UnknownName(address.to_string().into()),
    );
    let name = match name {
        Evaluated::Certain(name) | Evaluated::ByDefault(name) => name,
        // `ArgumentIds` covers this block, and reports it as not checked when an object of its type
        // is removed.
        Evaluated::Unknown(_) => return None,
    };
    let id = evaluations.prove(Option::is_some, |evaluation| {
        if id_prefixes().any(|prefix| name.starts_with(prefix)) {
            return Some(ArcStr::from(&*name));
        }
        predict_read_id(registry, evaluation, address, declared, fallback)
    });
    Some(NewRead {
        address: address.clone(),
        block,
        previous: None,
        name: ArcStr::from(&*name),
        id,
        follows_output: false,
        uncertainty: None,
    })
}

fn predict_read_id(
    registry: &IdentityRegistry,
    evaluation: &Evaluation,
    address: &Address,
    block: &MergedBlock,
    fallback: PlacementFallback,
) -> Option<ArcStr> {
    let object = evaluation.object(evaluation.instance_at(address, block)?);
    let provider = evaluation.placed_provider(&object.resource)?;
    let behavior = object.id_provider()?;
    let known = ResourceType::find(&address.resource_type);
    let argument = |name: &str| object.argument(known.reading_argument(name));
    let placement = |part| {
        let label = || (part == PlacementPart::Account).then(|| object.label())?;
        object
            .placement(part)
            .or_else(|| fallback(&provider, part))
            .or_else(label)
    };
    if OWNER_ARGUMENTS.iter().any(|it| !argument(it).is_null()) {
        return None;
    }
    let address = Address {
        resource_type: (known.reads).map_or(address.resource_type.clone(), |it| it.0.into()),
        ..address.clone()
    };
    let read = ResourceType::find(&address.resource_type);
    if !read.has_predictable_id() {
        return read.fill_lookup_id(&argument, &placement).map(ArcStr::from);
    }
    let attributes = behavior.predict_id(&address.resource_type, &argument, &placement)?;
    let row = StateRow::new(address, provider.source.as_str().into(), attributes);
    Some(registry.look_up(&row, false).ok()?.id)
}

/// Collects the accounts and regions in which data sources found an object by its name alone. For a
/// stack that only reads, this may be the only evidence of its account.
fn find_read_placements(
    evaluations: &Evaluations,
    plan: &StackPlan,
) -> Vec<(Rc<PlacedProvider>, PlacementPart, Arc<str>)> {
    let evaluation = evaluations.with_defaults;
    let mut found = Vec::new();
    for (row, record) in plan.rows.iter().zip(evaluations.stack.records()) {
        if let Some(object) = &row.lookup
            && record.inventory_verdict().is_none()
            && let Some(data) = evaluation.resource_at(row.planned_address())
            && data.block.provider_arguments().len() == 1
            && name_argument(evaluation, &data)
                .is_some_and(|(_, name)| name.as_text().is_some_and(|text| !text.contains(':')))
            && let Some(provider) = evaluation.placed_provider(&data)
            && !provider.is_turned_off()
        {
            let known = ResourceType::find(&row.address.resource_type);
            let [account, region] = [PlacementPart::Account, PlacementPart::Region]
                .map(|part| Some((part, known.find_placement(&object.id, part)?)));
            // AWS-managed policies and public parameters don't belong to any account.
            let account = account.filter(|(_, id)| provider.rules.behavior.is_scope_id(id));
            found.extend(
                account
                    .into_iter()
                    .chain(region)
                    .map(|(part, value)| (provider.clone(), part, value.into())),
            );
        }
    }
    found
}

fn may_ask_for_unrecorded_object(row: &ResolvedRow) -> bool {
    match row.change.identity_after {
        IdentityAfter::Unchanged
            if ResourceType::find(&row.address.resource_type)
                .reads
                .is_some() =>
        {
            row.extras.uncertainty.is_none()
        }
        IdentityAfter::Unchanged => row.lookup.is_some() && row.extras.lookup_name.is_none(),
        IdentityAfter::Reads(_) => true,
        _ => false,
    }
}

fn find_name(evaluation: &Evaluation, address: &Address, block: &MergedBlock) -> Option<Arc<str>> {
    let instance = evaluation.instance_at(address, block)?;
    find_name_argument(evaluation, address, &instance)?
        .1
        .to_visible_text()
}

/// Returns the argument that names the object a block looks up, along with its value.
pub(super) fn find_name_argument(
    evaluation: &Evaluation,
    address: &Address,
    instance: &BlockInstance,
) -> Option<(Box<str>, Value)> {
    match ResourceType::find(&address.resource_type).reads {
        Some((_, argument)) => Some((argument.into(), evaluation.argument(instance, argument))),
        None => name_argument(evaluation, instance),
    }
}
