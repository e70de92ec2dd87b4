//! Finds the ids that the arguments of a stack evaluate to. They count also without a state.

use rustc_hash::{FxHashMap, FxHashSet};
use serde::de::DeserializeSeed as _;
use serde_json::Value as Json;

use crate::engine::plan::evaluation::Evaluations;
use crate::engine::plan::model::{Stack, StackContext};
use crate::engine::plan::predict::with_evaluations;
use crate::identity::mention::{FoundId, IdFinder};
use crate::identity::{Address, IdHash, Mention, MentionKind, Mode, can_mention};
use crate::inputs::config::MergedBlock;
use crate::inputs::project::{ReadableStates, RowId};
use crate::language::eval::{Location, Value};
use crate::language::syntax::{Expression, ExpressionKind};

/// An argument of a resource evaluates to a value that mentions an id.
#[derive(Debug)]
pub(crate) struct IdArgument {
    pub mention: Mention,
    pub address: Address,
    /// `None` for a new resource without an identity or a key.
    pub row: Option<RowId>,
    pub location: Option<Location>,
}

/// The arguments of a stack that evaluate to a value with this id.
pub(crate) fn id_arguments<'a>(stack: &'a Stack, id: IdHash) -> &'a [IdArgument] {
    let arguments = all_id_arguments(stack);
    let rest = &arguments[arguments.partition_point(|it| it.mention.id < id)..];
    &rest[..rest.partition_point(|it| it.mention.id == id)]
}

/// The arguments with any id, sorted by id. An id from an output does not
/// count: the apply that removes the object changes the output too.
pub(crate) fn all_id_arguments<'a>(stack: &'a Stack) -> &'a [IdArgument] {
    stack.answers.get_or_init(|| {
        let stack = &stack.temporary();
        let without_outputs = (!stack.readable_states.is_empty()).then(|| {
            let mut input = stack.input.clone();
            input.readable_states = ReadableStates::default();
            StackContext::new(input, Some(stack)).with_toolchain(stack.toolchain())
        });
        with_evaluations(without_outputs.as_ref().unwrap_or(stack), |it| {
            find_id_arguments(it, stack)
        })
        .unwrap_or_default()
    })
}

/// The ids in the value of an argument that [bind](MentionKind::Binding) its resource.
pub(crate) fn bound_ids(value: &Value, address: &Address, argument: &str) -> Vec<IdHash> {
    let mut found = find_ids_in(value);
    found.retain(|it| it.kind_in(&address.resource_type, argument) == Some(MentionKind::Binding));
    Vec::from_iter(found.iter().map(|it| it.id))
}

/// Evaluates all arguments, which is slow. Sorted by id, and without the stack's own objects.
fn find_id_arguments(evaluations: &Evaluations, stack: &Stack) -> Vec<IdArgument> {
    let rows = stack.rows.unpack_all().iter_enumerated();
    let rows: FxHashMap<_, _> = rows.map(|(id, row)| (row.planned_address(), id)).collect();
    let own: FxHashSet<_> = stack.records().flat_map(|it| it.row.own_ids()).collect();
    let mut found = Vec::new();
    for (node, module_node) in evaluations.tree.current_nodes() {
        let modules = evaluations.with_defaults.module_instances(node);
        for block in module_node.module.resources() {
            let names = names_with_possible_ids(block);
            if names.is_empty() {
                continue;
            }
            for (address, _) in evaluations.instances_in(block, &modules).0 {
                let row = rows.get(&address).copied();
                let is_recorded = row.is_some_and(|row| stack.record(row).is_some());
                let mut mentions = find_mentions(evaluations, &address, &names);
                mentions.retain(|mention| !own.contains(&mention.id));
                if mentions.is_empty()
                    || !is_recorded && !evaluations.is_certainly_created(&address)
                {
                    continue;
                }
                found.extend(mentions.into_iter().map(|mention| {
                    IdArgument {
                        location: find_argument(block, &mention.attribute).and_then(|location| {
                            evaluations.tree.editable_location(node, location)
                        }),
                        mention,
                        address: address.clone(),
                        row,
                    }
                }));
            }
        }
    }
    found.sort_by_key(|argument| argument.mention.id);
    found
}

fn find_mentions(evaluations: &Evaluations, address: &Address, names: &[Box<str>]) -> Vec<Mention> {
    // The pipeline may pass another id than the default of a variable.
    let evaluation = evaluations.without_defaults;
    let Some(instance) = evaluation.resource_at(address) else {
        return Vec::new();
    };
    let mut mentions = Vec::new();
    for name in names {
        for found in find_ids_in(&evaluation.argument_or_blocks(&instance, name)) {
            let kind = found.kind_in(&address.resource_type, name);
            mentions.extend(kind.map(|kind| Mention {
                id: found.id,
                attribute: (**name).into(),
                kind,
            }));
        }
    }
    mentions.sort_unstable();
    mentions.dedup();
    mentions
}

/// The arguments and nested blocks of a block that may mention an object.
pub(super) fn names_with_possible_ids(block: &MergedBlock) -> Vec<Box<str>> {
    let resource = block
        .base()
        .resource()
        .filter(|_| !block.base().is_opted_out());
    let Some((Mode::Managed, resource_type, _)) = resource else {
        return Vec::new();
    };
    let lacks_ids = |value: &Expression| match value.literal() {
        Some((text, _)) => IdFinder::search_text(text).is_empty(),
        None => matches!(
            value.kind,
            ExpressionKind::Bool(_) | ExpressionKind::Number(_)
        ),
    };
    let names = block.provider_arguments().into_iter();
    names
        .filter(|name| !block.attribute(name).is_some_and(|it| lacks_ids(&it.value)))
        .filter(|name| can_mention(resource_type, name))
        .collect()
}

/// The value of an argument, or the keyword of the first nested block with this name.
pub(super) fn find_argument(block: &MergedBlock, name: &str) -> Option<Location> {
    if let Some(argument) = block.attribute(name) {
        return Some(Location::new(&argument.file.path, argument.value.span));
    }
    let nested = block.blocks(name).into_iter();
    let (file, nested) = nested.chain(block.dynamic_blocks(name)).next()?;
    Some(Location::new(&file.path, nested.keyword.span))
}

/// The ids in the known parts of a value, by the rules for states.
pub(super) fn find_ids_in(value: &Value) -> Vec<FoundId> {
    let mut found = Vec::new();
    // The finder accepts any value.
    _ = IdFinder::new(&mut found).deserialize(known_texts(value));
    found
}

fn known_texts(value: &Value) -> Json {
    match (value.as_text(), value.entries()) {
        (Some(text), _) => text.into(),
        (None, []) => value.elements().iter().map(known_texts).collect(),
        (None, entries) => {
            let entries = entries.iter();
            entries
                .map(|it| (&*it.key, known_texts(&it.value)))
                .collect()
        }
    }
}
