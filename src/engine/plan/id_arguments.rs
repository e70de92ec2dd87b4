//! Finds the arguments of a stack whose whole value is the full id of an object.
//!
//! To evaluate all arguments is slow. So a search in the text first shows which ids a stack may have,
//! and both steps run only if some apply removes an object.

use std::sync::Arc;

use rustc_hash::FxHashSet;

use crate::identity::Mode;
use crate::identity::naming::{id_prefixes, is_free_text, is_same_id};
use crate::inputs::config::IdMentions;
use crate::inputs::project::{RowId, StackInput};
use crate::language::eval::{Location, Value};
use crate::language::syntax::Body;

use super::evaluation::{BlockInstance, Evaluation};
use super::model::{FileStamps, IdArgument, IdentityAfter, Stack};

impl Stack {
    pub(crate) fn arguments_with_id<'a>(
        &'a self,
        id: &'a str,
    ) -> impl Iterator<Item = &'a IdArgument> {
        let (arguments, _) = self
            .indexes
            .id_arguments
            .get_or_init(|| evaluate_arguments(self));
        arguments
            .iter()
            .filter(move |argument| is_same_id(&argument.id, id))
    }
}

fn starts_like_id(text: &str) -> bool {
    id_prefixes().any(|prefix| text.starts_with(prefix))
}

pub(super) fn find_mentions(stack: &StackInput) -> IdMentions {
    let mut mentions = IdMentions::default();
    let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    let mut seen = FxHashSet::default();
    let nodes = nodes.filter(|node| seen.insert(Arc::as_ptr(&node.module)));
    for file in nodes.flat_map(|node| &node.module.files) {
        mentions.add(file.id_mentions());
    }
    let mut values: Vec<&Value> = stack.input_variables.values.values().collect();
    while let Some(value) = values.pop() {
        let keys = value.entries().iter().map(|entry| &*entry.key);
        keys.chain(value.as_text())
            .for_each(|text| mentions.add_text(text));
        values.extend(value.children());
    }
    mentions
}

fn evaluate_arguments(stack: &Stack) -> (Vec<IdArgument>, FileStamps) {
    let Some(tree) = &stack.tree else {
        return Default::default();
    };
    // The pipeline may pass another id than the default of a variable.
    let inputs = stack.input_variables.without_defaults(tree.root_module());
    let evaluation = Evaluation::new(tree, &inputs, stack);
    let mut found = Vec::new();
    for (at, row) in stack.rows.iter_enumerated() {
        let address = row.planned_address();
        if address.mode == Mode::Managed
            && row.change.identity_after != IdentityAfter::Gone
            && let Some(instance) = evaluation.resource_at(address)
            && !instance.block.base().is_opted_out()
            && !instance.block.has_overrides()
        {
            add_arguments(
                &evaluation,
                (at, &instance),
                &instance.block.base().body(),
                &mut found,
            );
        }
    }
    (found, evaluation.file_dependencies())
}

fn add_arguments(
    evaluation: &Evaluation,
    (row, instance): (RowId, &BlockInstance),
    body: &Body,
    found: &mut Vec<IdArgument>,
) {
    let file = &instance.block.base().file;
    for attribute in &body.attributes {
        let name = &attribute.name.text;
        if is_free_text(name) || **name == *"for_each" {
            continue;
        }
        let value = evaluation.evaluate_expression(
            instance.module_instance,
            &instance.repetition,
            file,
            &attribute.value,
        );
        let texts = value
            .elements()
            .iter()
            .chain([&value])
            .filter_map(Value::to_visible_text);
        found.extend(
            texts
                .filter(|text| starts_like_id(text) && !value.is_sensitive())
                .map(|id| IdArgument {
                    id,
                    row,
                    name: name.as_str().into(),
                    location: Location::new(&file.path, attribute.value.span),
                }),
        );
    }
    // A `dynamic` block may create no block at all.
    for block in &body.blocks {
        if !is_free_text(&block.keyword.text) && *block.keyword.text != *"dynamic" {
            add_arguments(evaluation, (row, instance), &block.body, found);
        }
    }
}
