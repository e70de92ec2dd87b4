//! Finds the files that any expression of a stack reads. Planning does not find them all, because
//! it evaluates only a few expressions.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::engine::plan::model::Stack;
use crate::inputs::config::{BlockHeader, ConfigFile};
use crate::inputs::project::{NodeId, normalize};
use crate::language::syntax::{Body, Call, Expression, ExpressionKind};

use super::{BlockInstances, Evaluation, Repetition};

/// The files that one call of a function may read.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum ReadFiles {
    One(PathBuf),
    /// A part of the path is unknown: all files below this directory whose paths have this suffix.
    Below(PathBuf, String),
}

impl ReadFiles {
    /// Reads a path relative to a directory. `*` is an unknown part.
    fn new(directory: &Path, pattern: &str) -> Self {
        let Some((start, rest)) = pattern.split_once(['*', '?', '{', '[']) else {
            return Self::One(normalize(&directory.join(pattern)));
        };
        let parent = start.rsplit_once('/').map_or("", |(parent, _)| parent);
        let ending = rest
            .rsplit(['*', '?', '}', ']', '/'])
            .next()
            .unwrap_or_default();
        Self::Below(normalize(&directory.join(parent)), ending.to_owned())
    }

    pub(crate) fn contains(&self, path: &Path) -> bool {
        match self {
            Self::One(file) => file == path,
            Self::Below(directory, ending) => {
                path.starts_with(directory) && path.to_string_lossy().ends_with(ending)
            }
        }
    }
}

/// The files of all calls of `file`, `templatefile`, `fileset`, `filemd5` and the like.
pub(crate) fn find_read_files(stack: &Stack) -> BTreeSet<ReadFiles> {
    let mut found = BTreeSet::new();
    let Some(tree) = &stack.tree else {
        return found;
    };
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    for (node, module_node) in tree.nodes().iter_enumerated() {
        for file in &module_node.module.files {
            let blocks = file.blocks();
            for block in blocks.filter(|block| file.source().slice(block.span).contains("file")) {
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
    /// The paths that all instances of a block read.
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
        let module = &self.tree.nodes()[node].module;
        let repeated = match block.keyword {
            "module" => block.label().and_then(|name| module.calls.get(name)),
            _ => module.declared_resource(file, block),
        };
        // A deleted file can be the reason why no instance is left.
        let instances = match self.module_instances(node).filter(|it| !it.is_empty()) {
            Some(instances) => instances
                .into_iter()
                .map(|(instance, _)| instance)
                .collect(),
            None => vec![self.any_instance(node)],
        };
        let mut patterns = Vec::new();
        for instance in instances {
            let repetitions = match repeated.map(|it| self.block_instances(instance, it)) {
                Some(BlockInstances::Known(known)) if !known.all.is_empty() => known.all.clone(),
                _ => vec![Repetition::Unknown],
            };
            for repetition in &repetitions {
                let glob = |path| self.pattern_in(instance, repetition, file, path).to_glob();
                patterns.extend(calls.iter().map(|call| {
                    // `fileset` takes a directory and a glob.
                    let count = if *call.name.text == *"fileset" { 2 } else { 1 };
                    let parts = call.arguments.iter().take(count);
                    parts.map(glob).collect::<Vec<_>>().join("/")
                }));
            }
        }
        patterns
    }
}

fn calls_in_body(body: &Body) -> Vec<&Call> {
    let own = body.attributes.iter().flat_map(|it| calls_in(&it.value));
    own.chain(body.blocks.iter().flat_map(|it| calls_in_body(&it.body)))
        .collect()
}

/// The calls of functions that read files.
fn calls_in(value: &Expression) -> Vec<&Call> {
    let mut calls: Vec<_> = value.children().into_iter().flat_map(calls_in).collect();
    if let ExpressionKind::Call(call) = &value.kind
        && (call.name.text.starts_with("file") || *call.name.text == *"templatefile")
    {
        calls.push(call);
    }
    calls
}
