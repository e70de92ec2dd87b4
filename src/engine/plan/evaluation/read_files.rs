//! Finds the files that a stack reads through functions such as `file` and `templatefile`, so that
//! editing one of them marks the stack as affected. This needs a separate pass, because planning
//! only evaluates the few expressions it needs.
//!
//! ```hcl
//! resource "aws_instance" "web" {
//!   user_data = file("${path.module}/scripts/${var.role}.sh")
//! }
//! ```
//!
//! If `role` is unknown, editing any file that matches `scripts/*.sh` may affect the stack.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use gantrycd_base::files::ReadFiles;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::NodeId;
use gantrycd_language::syntax::{Body, Call, Expression, ExpressionKind};
use regex::Regex;

use crate::model::StackContext;

use super::{BlockInstances, Evaluation, InstanceId, Repetition};

/// A prefilter for source text that may call a file function. False positives just cost time. It
/// also accepts `/` and `#`, because a comment may separate the function name from its parenthesis.
static FILE_CALL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?-u)file\w*\s*[(/#]").expect("the pattern is valid"));

/// Finds the files read by all calls to `file`, `templatefile`, `fileset`, `filemd5` and similar
/// functions in a stack.
pub(crate) fn find_read_files(stack: &StackContext) -> BTreeSet<ReadFiles> {
    let mut found = BTreeSet::new();
    let Some(tree) = &stack.tree else {
        return found;
    };
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    for (node, module_node) in tree.nodes().iter_enumerated() {
        let files = module_node.module.files.iter();
        for file in files.filter(|file| FILE_CALL.is_match(file.source().text())) {
            let blocks = file.blocks();
            for block in blocks.filter(|block| FILE_CALL.is_match(file.source().slice(block.span)))
            {
                let patterns = evaluation.path_patterns(node, file, &block);
                for directory in [&stack.directory, &tree.root_module().directory] {
                    found.extend(patterns.iter().map(|it| ReadFiles::new(directory, it)));
                }
            }
        }
    }
    found
}

impl Evaluation<'_> {
    /// Returns a glob for each path that any instance of a block reads.
    fn path_patterns(
        &self,
        node: NodeId,
        file: &Arc<ConfigFile>,
        block: &BlockHeader,
    ) -> Vec<String> {
        let body = file.body(block.id);
        let calls = calls_in_body(&body);
        if calls.is_empty() {
            return Vec::new();
        }
        let mut patterns = Vec::new();
        for (instance, repetition) in list_block_instances(self, node, file, block) {
            let glob = |path| {
                let value = self.evaluate_expression(instance, &repetition, file, path);
                value.to_partial_text().to_glob()
            };
            patterns.extend(calls.iter().map(|call| {
                // `fileset` takes a directory and a glob.
                let count = if call.name.text.ends_with("fileset") {
                    2
                } else {
                    1
                };
                let parts = call.arguments.iter().take(count);
                parts.map(glob).collect::<Vec<_>>().join("/")
            }));
        }
        patterns
    }
}

/// Lists the instances of any top-level block, across all instances of its module. A generic
/// instance stands in if they are unknown. It also does if there are none, which may be the result
/// of deleting a file.
pub(super) fn list_block_instances(
    evaluation: &Evaluation,
    node: NodeId,
    file: &Arc<ConfigFile>,
    block: &BlockHeader,
) -> Vec<(InstanceId, Repetition)> {
    let module = &evaluation.tree.nodes()[node].module;
    let repeated = match block.keyword {
        "module" => block.label().and_then(|name| module.calls.get(name)),
        _ => module.declared_resource(file, block),
    };
    let modules = match evaluation
        .module_instances(node)
        .filter(|it| !it.is_empty())
    {
        Some(known) => known.into_iter().map(|(instance, _)| instance).collect(),
        None => vec![evaluation.any_instance(node)],
    };
    let instances = modules.into_iter().flat_map(|instance| {
        let repetitions = match repeated.map(|it| evaluation.block_instances(instance, it)) {
            Some(BlockInstances::Known(known)) if !known.all.is_empty() => known.all.clone(),
            _ => vec![Repetition::Unknown],
        };
        repetitions.into_iter().map(move |it| (instance, it))
    });
    instances.collect()
}

/// Collects the calls to file-reading functions in a block body.
fn calls_in_body(body: &Body) -> Vec<&Call> {
    let paths = body
        .argument_paths()
        .into_iter()
        .flat_map(|path| path.find(&|it| as_file_call(it).is_some()));
    paths
        .filter_map(|path| as_file_call(path.expression))
        .collect()
}

fn as_file_call(expression: &Expression) -> Option<&Call> {
    match &expression.kind {
        ExpressionKind::Call(call) if call.reads_files() => Some(call),
        _ => None,
    }
}
