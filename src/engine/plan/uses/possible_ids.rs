//! Finds the ids that the arguments of a stack may have, without parsing or evaluating its resources.

use rustc_hash::FxHashMap;

use crate::engine::plan::evaluation::{Evaluation, InstanceId};
use crate::engine::plan::model::StackContext;
use crate::inputs::config::{ConfigFile, PossibleIds, ReferencedText};
use crate::inputs::project::StackInput;
use crate::language::eval::Value;

/// The ids for the values that the variables and locals have in this stack.
pub(in crate::engine::plan) fn find_possible_ids(stack: &StackContext) -> PossibleIds {
    let mut ids = find_literal_ids(stack);
    let Some(tree) = stack.tree.as_ref().filter(|_| !ids.contains_all()) else {
        return ids;
    };
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    for (node, module_node) in tree.nodes().iter_enumerated() {
        let files = module_node.module.files.iter();
        let mut files = Vec::from_iter(files.map(|file| (file, file.possible_ids())));
        files.retain(|(_, written)| written.has_templates());
        if files.is_empty() {
            continue;
        }
        let Some(instances) = evaluation.module_instances(node) else {
            files
                .iter()
                .for_each(|(_, written)| ids.add_templates(written, |_| ReferencedText::Any));
            continue;
        };
        for (instance, _) in instances {
            let mut known = FxHashMap::default();
            for (file, written) in &files {
                ids.add_templates(written, |reference| {
                    let evaluate = || evaluate_reference(&evaluation, instance, file, reference);
                    known.entry(reference).or_insert_with(evaluate).clone()
                });
            }
        }
    }
    ids
}

/// The ids for any values of its variables and locals.
pub(in crate::engine::plan) fn find_written_ids(stack: &StackInput) -> PossibleIds {
    let mut ids = find_literal_ids(stack);
    for file in files_of(stack) {
        ids.add_templates(&file.possible_ids(), |_| ReferencedText::Any);
    }
    ids
}

fn files_of(stack: &StackInput) -> impl Iterator<Item = &ConfigFile> {
    let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
    modules.flat_map(|module| &module.files).map(|file| &**file)
}

/// Searches the files and the inputs of a stack.
fn find_literal_ids(stack: &StackInput) -> PossibleIds {
    let mut ids = PossibleIds::default();
    files_of(stack).for_each(|file| ids.add(&file.possible_ids()));
    let mut values: Vec<&Value> = stack.input_variables.values.values().collect();
    while let Some(value) = values.pop() {
        let keys = value.entries().iter().map(|entry| &*entry.key);
        keys.chain(value.as_text())
            .for_each(|text| ids.add_text(text));
        values.extend(value.children());
    }
    ids
}

fn evaluate_reference(
    evaluation: &Evaluation,
    instance: InstanceId,
    file: &ConfigFile,
    reference: &str,
) -> ReferencedText {
    let value = evaluation.evaluate_reference(instance, file, reference);
    match value.to_visible_text() {
        Some(text) => ReferencedText::Known(text),
        None if value.is_known() => ReferencedText::Any,
        None => ReferencedText::Unknown,
    }
}
