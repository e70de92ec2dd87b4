//! Finds the paths that a stack's strings lead to, because a provider may read the files there.
//!
//! ```hcl
//! locals { root = "${path.module}/../.." }
//! data "archive_file" "api" {
//!   source_dir = "${local.root}/src/${var.name}"
//! }
//! ```
//!
//! We don't know which arguments name files, so every string that leaves its directory counts. If
//! `name` is unknown here, that is all of `src`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use gantrycd_base::files::normalize;
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::Value;
use gantrycd_language::syntax::{Expression, ExpressionKind};

use super::Evaluation;
use super::read_files::list_block_instances;
use super::scope::EvaluationScope;
use crate::model::StackContext;

/// Finds the files and directories that a stack's arguments and Terragrunt inputs name. One that
/// contains the stack itself is left out, because it would include every neighboring stack.
pub fn find_named_paths(stack: &StackContext) -> BTreeSet<PathBuf> {
    let mut texts = BTreeSet::new();
    let mut directories = vec![&*stack.directory];
    if let Some(unit) = &stack.unit {
        add_value(&unit.inputs, &mut texts);
    }
    if let Some(tree) = &stack.tree {
        directories.push(&tree.root_module().directory);
        for node in tree.nodes().indices() {
            // Each module gets a budget of its own, since planning evaluates far less than this.
            let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
            add_module(&evaluation, node, &mut texts);
        }
    }
    let paths = (directories.iter()).flat_map(|it| texts.iter().map(|text| it.join(text)));
    let mut paths: BTreeSet<_> = paths.map(|it| normalize(&it)).collect();
    paths.retain(|path| !directories.iter().any(|it| it.starts_with(path)));
    paths
}

fn add_module(evaluation: &Evaluation, node: NodeId, texts: &mut BTreeSet<String>) {
    for file in &evaluation.tree.nodes()[node].module.files {
        for block in file.blocks() {
            let body = file.body(block.id);
            let mut arguments = body.argument_paths();
            // Reading the whole collection once for each of its elements would take quadratic time.
            arguments.retain(|it| !it.blocks.is_empty() || it.attribute.name.text != "for_each");
            for (instance, repetition) in list_block_instances(evaluation, node, file, &block) {
                let scope = EvaluationScope {
                    evaluation,
                    instance,
                    repetition: &repetition,
                    file,
                    loop_variables: &[],
                };
                for argument in &arguments {
                    add_value(&evaluation.evaluate_in(&scope, argument.expression), texts);
                    add_strings(&scope, argument.expression, texts);
                }
            }
        }
    }
}

/// Adds the strings that are written in an expression. They can lead to a file even if the
/// expression's value is unknown, as in a branch of a conditional.
fn add_strings(scope: &EvaluationScope, expression: &Expression, texts: &mut BTreeSet<String>) {
    if matches!(expression.kind, ExpressionKind::Template(_)) {
        return add_value(&scope.evaluation.evaluate_in(scope, expression), texts);
    }
    for child in expression.children() {
        add_strings(scope, child, texts);
    }
}

fn add_value(value: &Value, texts: &mut BTreeSet<String>) {
    // Only a path that is absolute or leaves a directory matters, as far as it is known.
    let directory = || Some(value.known_parts()?.start().rsplit_once('/')?.0);
    let path = value.as_text().or_else(directory);
    let path = path.filter(|it| it.contains("../") || Path::new(it).is_absolute());
    texts.extend(path.map(str::to_owned));
    value.children().for_each(|it| add_value(it, texts));
}
