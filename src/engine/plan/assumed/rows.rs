//! Predicts the [rows](gantrycd_identity::StateRow) that applying a configuration would write. They
//! make up the assumed state, which substitutes for real state by supposing that the base revision
//! was applied. Values that only the provider can compute stay unknown.
//!
//! ```hcl
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16"
//!   tags       = { Name = "shop" }
//! }
//! ```
//!
//! The row for this VPC stores a digest of its CIDR block, so that editing the block is detected as
//! a replacement, and its tag, so that a data source lookup can find it. A hash of the stack name
//! and the address serves as a placeholder for the generated ID.

use std::collections::BTreeMap;

use gantrycd_identity::mention::{NameForm, has_generated_id, opaque_id};
use gantrycd_identity::overlap::{OverlapType, PROVIDER_ATTRIBUTE};
use gantrycd_identity::replacement::{ComparedArgument, ConfiguredArgument, RecordedArguments};
use gantrycd_identity::search::SearchType;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{
    Address, IdHash, Identity, IdentityRegistry, Mode, ProviderRules, RowAttributes, SENSITIVE,
    StateRow,
};
use gantrycd_inputs::project::AppliedConfiguration;
use gantrycd_language::eval::HoleKind;
use index_vec::IndexVec;

use crate::evaluation::contents::{holds_no_data, list_keeping_arguments};
use crate::evaluation::{
    BlockInstance, Evaluation, Evaluations, Guesses, Instance, PlannedObject, StackConfigReader,
    find_tag_mention, takes_tags,
};
use crate::model::{Stack, TagMention, Uncertainty};
use crate::overlaps::StackConfiguration;
use crate::predict::{find_destroy_flag, predict_attributes, predict_in_scope};
use crate::uses::{assume_properties, predict_ids};

/// Adds a row for each managed resource instance that can be predicted. For the other instances,
/// the resource type is recorded as uncertain.
pub(super) fn add_rows(
    applied: &mut AppliedConfiguration,
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    stack: &Stack,
) {
    let no_rows = IndexVec::new();
    let mentions_gantrycd =
        find_tag_mention(evaluations.tree, evaluations.with_defaults.inputs) == TagMention::InCode;
    let mut reader = StackConfigReader::new(evaluations.tree, evaluations.with_defaults);
    let configuration =
        StackConfiguration::new(evaluations.stack, &no_rows, evaluations, mentions_gantrycd);
    let planned = stack.rows.unpack_all().iter();
    let claims: BTreeMap<_, _> = planned
        .clone()
        .filter_map(|row| Some((row.planned_address(), row.planned_claim()?)))
        .collect();
    let guesses = Guesses::new(evaluations);
    for instance in list_instances(evaluations) {
        let (Instance::Known(address) | Instance::Any(address, _)) = &instance;
        let claim = claims.get(address).copied();
        if matches!(instance, Instance::Known(_))
            && let Some(resource) = evaluations.likely().resource_at(address)
            && let Some(AssumedRow {
                mut row,
                has_unknown_tags,
            }) = assume_row(evaluations, registry, &mut reader, address, claim)
        {
            if has_unknown_tags {
                applied.unknown_tags.insert(address.clone());
            }
            add_key_attributes(&configuration, address, &mut row.attributes);
            add_ids_and_names(evaluations, &guesses, &resource, &mut row);
            row.attributes.arguments = assume_arguments(evaluations.likely(), address, &resource);
            row.attributes.properties = assume_properties(evaluations.likely(), address, &resource);
            applied.rows.insert(address.clone(), row);
        } else {
            applied
                .uncertain_types
                .insert(address.resource_type.clone());
        }
    }
    let recorded = planned.take(stack.record_count());
    applied.recorded = recorded.map(|row| row.planned_address().clone()).collect();
    applied.has_unread_code = evaluations.tree.current_nodes().any(|(id, node)| {
        let mut calls = node.module.calls.names();
        !node.module.has_all_blocks()
            || calls.any(|it| Uncertainty::for_call(stack, id, it).is_some())
    });
    let uses = stack
        .overlap_uses
        .iter()
        .chain(&*stack.ignored_overlap_uses);
    applied.keys = uses.map(|used| used.key).collect();
}

fn list_instances(evaluations: &Evaluations) -> Vec<Instance> {
    let mut instances = Vec::new();
    for (id, node) in evaluations.tree.current_nodes() {
        for block in node.module.resources() {
            if matches!(block.base().resource(), Some((Mode::Managed, ..))) {
                instances.extend(evaluations.possible_instances(id, block));
            }
        }
    }
    instances
}

fn add_ids_and_names(
    evaluations: &Evaluations,
    guesses: &Guesses,
    resource: &BlockInstance,
    row: &mut StateRow,
) {
    let address = &row.address;
    if let Some(key) = find_configuration_key(evaluations, address) {
        row.attributes.others.insert(PROVIDER_ATTRIBUTE, &key);
    }
    let mut names = evaluations.configured_names(guesses, address, resource.block);
    // IDs that are certain are already among the row's attributes, so only add the other forms.
    let ids = predict_ids(evaluations, guesses, address, resource.block, &names);
    names.extend(ids.into_iter().filter(|id| id.form != NameForm::Id));
    row.attributes.names = names.into();

    let mut ids = predict_unique_names(evaluations, address);
    if has_generated_id(address) || SearchType::find(&address.resource_type).is_some() {
        ids.push(opaque_id(&evaluations.stack.name, address));
    }
    ids.sort_unstable();
    row.attributes.further_ids = ids.into();
}

/// Digests the arguments that may force replacement if they are edited later.
fn assume_arguments(
    evaluation: &Evaluation,
    address: &Address,
    resource: &BlockInstance,
) -> Option<RecordedArguments> {
    let arguments = ComparedArgument::list(Mode::Managed, &address.resource_type);
    RecordedArguments::predict_from_config(arguments, |argument| {
        let outer = evaluation.argument_or_blocks(resource, split_path(argument.path).0);
        // With `ignore_changes`, the state may hold an older value. Sensitive values are never
        // digested.
        if resource.block.may_ignore_part_of(argument.path) || outer.all_marks().is_sensitive() {
            return None;
        }
        // The provider only fills in an argument such as `name_prefix` if the name looks generated.
        // This one doesn't end in a digit, so the prefix is empty.
        if let Some(name) = argument.path.strip_suffix("_prefix")
            && outer.is_null()
            && evaluation
                .argument(resource, name)
                .as_text()
                .is_some_and(|it| !it.ends_with(char::is_numeric))
        {
            return Some(ConfiguredArgument {
                blocks: 1,
                ..ConfiguredArgument::default()
            });
        }
        Some(evaluation.read_argument_in(&outer, argument).configured)
    })
}

/// Predicts the host names and addresses that can be derived from a new resource's arguments.
fn predict_unique_names(evaluations: &Evaluations, address: &Address) -> Vec<IdHash> {
    evaluations.prove(
        |names: &Vec<IdHash>| !names.is_empty(),
        |evaluation| match evaluation.object_at(address) {
            Some(object) => object.predict_unique_names(),
            None => Vec::new(),
        },
    )
}

fn find_configuration_key(evaluations: &Evaluations, address: &Address) -> Option<String> {
    ProviderRules::for_type(&address.resource_type).endpoint()?;
    let resource = evaluations.with_defaults.resource_at(address)?;
    evaluations
        .with_defaults
        .placed_provider(&resource)?
        .key_in_state()
}

struct AssumedRow {
    row: StateRow,
    /// Whether the row may be missing a gantrycd tag that would change its identity.
    has_unknown_tags: bool,
}

/// Builds the row that creating a resource instance would write to the state. Returns `None` if the
/// creation or a required fact is uncertain, or if the row's identity would differ from `planned`,
/// the identity predicted for the resource.
fn assume_row(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    reader: &mut StackConfigReader,
    address: &Address,
    planned: Option<&Identity>,
) -> Option<AssumedRow> {
    let id = evaluations.find_resource(address)?;
    if !evaluations.is_certainly_created(address) {
        return None;
    }
    // A hole for an unknown account. It's unique to this stack, so an ID that contains it
    // can't match an ID from another stack.
    let own_scope = HoleKind::Label.hole(&format!("scope-of-{}", evaluations.stack.name));
    let with_id = predict_attributes(evaluations, address).or_else(|| {
        let (attributes, _) = predict_in_scope(evaluations, address, &own_scope)?;
        planned.is_none().then_some(attributes)
    });
    let configured = reader.resource_config(id, address, None);
    let source = configured.provider.source.as_deref()?;
    let evaluation = evaluations.with_defaults;
    let resource = evaluation.resource_at(address)?;
    let mut keeping = list_keeping_arguments(evaluation, &resource, &address.resource_type);
    let attributes = RowAttributes {
        survives_destroy: keeping.try_fold(false, |any, (_, keeps)| Some(any || keeps?))?,
        holds_no_data: holds_no_data(evaluation, &resource, &address.resource_type),
        ..with_id.unwrap_or_default()
    };
    let mut assumed = StateRow {
        skip_destroy: !find_destroy_flag(evaluations, id)?,
        ..StateRow::new(address.clone(), source.into(), attributes)
    };
    let tags = configured.planned_tags(None);
    let has_unknown_tags = tags.is_err();
    if takes_tags(evaluations.stack, &address.resource_type, source) != Some(false)
        && let Ok((own, all)) = tags
    {
        assumed = assumed.with_tags(own, all);
    }
    let is_ignored = evaluations.stack.is_ignored(Some(id));
    let claim = registry.claim(&assumed, is_ignored).ok();
    let object = |claim: &Identity| (claim.id.clone(), claim.realm.clone());
    let claim = claim.filter(|claim| !claim.id.contains(&own_scope));
    // Unknown tags leave the resource without a predicted identity, but its object still exists.
    let agrees = has_unknown_tags || claim.as_ref().map(object) == planned.map(object);
    agrees.then_some(AssumedRow {
        row: assumed,
        has_unknown_tags,
    })
}

/// Adds the arguments that are needed to detect overlaps, in which different resources conflict
/// through a slot (a bucket's only policy), a list or a parent. An unknown value is stored as if it
/// were sensitive.
fn add_key_attributes(
    configuration: &StackConfiguration,
    address: &Address,
    attributes: &mut RowAttributes,
) {
    let Some(known) = OverlapType::find(&address.resource_type) else {
        return;
    };
    for path in known.stored_attributes(Mode::Managed) {
        if attributes.text(path).is_some() {
            continue;
        }
        let values = configuration.argument(address, path);
        let texts = values.iter().map(|it| it.as_deref().unwrap_or(SENSITIVE));
        if let Some(stored) = known.stored_text(path, texts) {
            attributes.others.insert(path, &stored);
        }
    }
}
