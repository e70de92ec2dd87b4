//! Hashes a stack's configuration, to tell whether two stacks that write the same state are
//! identical copies or actually differ.
//!
//! ```hcl
//! # app
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # app-copy: the backend block is the same, but the queue's name is different.
//! resource "aws_sqs_queue" "jobs" { name = "jobs-test" }
//! ```
//!
//! Because these directories share a state, each apply undoes the other. A copy that only differs
//! in comments or formatting applies the same resources, so it isn't a conflict.

use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::{Argument, BlockHeader, ConfigFile, MergedBlock, Module};
use gantrycd_inputs::project::is_local;
use gantrycd_language::eval::{Value, ValueData, value_to_json};
use gantrycd_language::syntax::{Body, Expression};
use gantrycd_plan::{BlockInstances, Evaluation, Repetition, StackContext};
use rustc_hash::{FxBuildHasher, FxHashMap};

/// A hash of each known value in a configuration, keyed by a hash of the path to that value.
/// Comments, whitespace, block order, and unused locals and variables are ignored.
///
/// Equal digests don't prove that two configurations are equal, because some values may be unknown.
#[derive(Default, PartialEq)]
pub(crate) struct ConfigurationDigest(FxHashMap<u64, u64>);

impl ConfigurationDigest {
    pub(crate) fn new(stack: &StackContext) -> Self {
        let mut digest = Self::default();
        if let Some(unit) = stack.unit.as_ref().filter(|unit| unit.gap.is_some()) {
            // The module isn't available, so its source address, without the version, represents
            // it.
            if let Some(source) = &unit.source {
                digest.add("source", source.split('?').next());
            }
            for input in unit.inputs.entries() {
                digest.add_value(hash(("input", &*input.key)), &input.value);
            }
        } else if let Some(tree) = &stack.tree {
            let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
            for (position, node) in tree.current_nodes() {
                if node.caller.is_none() {
                    digest.add_inputs(stack, &node.module);
                }
                let mut hashes: Vec<_> = node
                    .module
                    .files
                    .iter()
                    .flat_map(|file| hash_blocks(file, &node.module))
                    .collect();
                hashes.sort_unstable();
                digest.add(("blocks", tree.call_path(position)), hashes);
                for (instance, path) in evaluation.module_instances(position).unwrap_or_default() {
                    for block in applied_blocks(&node.module) {
                        let BlockInstances::Known(known) =
                            evaluation.block_instances(instance, block)
                        else {
                            continue;
                        };
                        digest.add_instances(hash(&path), block, &known.all, &|it, argument| {
                            evaluation.evaluate(instance, it, argument)
                        });
                    }
                }
            }
        }
        digest
    }

    /// Whether the configurations differ in a part that is known in both. Other parts are ignored
    /// because, for example, only one copy may have its modules installed.
    pub(crate) fn differs_from(&self, other: &Self) -> bool {
        self.0
            .iter()
            .any(|(position, own)| other.0.get(position).is_some_and(|it| it != own))
    }

    fn add(&mut self, position: impl Hash, content: impl Hash) {
        self.0.insert(hash(position), hash(content));
    }

    /// Adds a value if it is fully known, and otherwise its known parts.
    fn add_value(&mut self, position: u64, value: &Value) {
        if let Some(json) = value_to_json(value) {
            return self.add(position, json.to_string());
        }
        for entry in value.entries() {
            self.add_value(hash((position, &*entry.key)), &entry.value);
        }
        if let ValueData::Tuple(_) | ValueData::List(..) = value.data {
            for (index, element) in value.elements().iter().enumerate() {
                self.add_value(hash((position, index)), element);
            }
        }
    }

    fn add_inputs(&mut self, stack: &StackContext, root: &Module) {
        let inputs = &stack.input_variables;
        for name in root.variables.names().filter(|it| root.uses("var", it)) {
            let position = hash(("input", name));
            match inputs.values.get(name) {
                Some(value) => self.add_value(position, value),
                None if inputs.is_complete => self.add(position, "default"),
                None => {}
            }
        }
    }

    /// Adds a block's instance keys and evaluated arguments. Identical code can evaluate
    /// differently in another directory, because of a data file or `path.module`.
    fn add_instances(
        &mut self,
        module: u64,
        block: &MergedBlock,
        instances: &[Repetition],
        evaluate: &dyn Fn(&Repetition, Argument) -> Value,
    ) {
        let header = block.base().block();
        let file = &block.base().file;
        let labels: Vec<_> = header.labels.iter().map(|label| label.text).collect();
        let alias = if header.keyword == "provider" {
            block.attribute("alias")
        } else {
            None
        };
        let alias = alias.as_ref().and_then(|it| Some(it.value.literal()?.0));
        let position = hash((module, header.keyword, labels, alias));
        self.add(
            position,
            instances.iter().map(Repetition::key).collect::<Vec<_>>(),
        );
        // The instance keys already represent `for_each`, which is too expensive to evaluate once
        // per instance.
        let mut body = Body::clone(&block.base().body());
        body.attributes.retain(|it| *it.name.text != *"for_each");
        for instance in instances {
            let position = hash((position, instance.key()));
            self.add_body(position, &body, &|value| {
                evaluate(instance, Argument { file, value })
            });
        }
    }

    fn add_body(
        &mut self,
        position: u64,
        body: &Body,
        evaluate: &dyn Fn(Arc<Expression>) -> Value,
    ) {
        for attribute in &body.attributes {
            let name = attribute.name.text.as_str();
            self.add_value(hash((position, name)), &evaluate(attribute.value.clone()));
        }
        for (index, block) in body.blocks.iter().enumerate() {
            self.add_body(hash((position, index)), &block.body, evaluate);
        }
    }
}

fn hash(value: impl Hash) -> u64 {
    FxBuildHasher.hash_one(value)
}

/// Returns the blocks whose arguments are evaluated for the digest: managed resources, providers,
/// and calls to remote modules, which may not be installed.
fn applied_blocks(module: &Module) -> impl Iterator<Item = &MergedBlock> {
    let managed = module
        .resources()
        .iter()
        .filter(|it| matches!(it.base().resource(), Some((Mode::Managed, ..))));
    let is_remote = |name: &str| module.call_source(name).is_none_or(|it| !is_local(it));
    let remote = module
        .calls
        .iter()
        .filter_map(move |(name, call)| is_remote(name).then_some(call));
    managed.chain(module.providers()).chain(remote)
}

/// Hashes the source code that determines a file's resources. This reveals differences between
/// expressions whose values are unknown.
fn hash_blocks(file: &ConfigFile, module: &Module) -> Vec<u64> {
    let mut code = file.code().into_bytes();
    for source in file.blocks().filter_map(|it| local_source(file, &it)) {
        code[source.range()].fill(b' ');
    }
    let mut hashes = Vec::new();
    let mut add = |name: &str, span: Span| {
        let mut text = code[span.range()].to_vec();
        text.retain(|byte| !byte.is_ascii_whitespace());
        hashes.push(hash((name, text)));
    };
    for block in file.blocks() {
        let label = block.label().unwrap_or_default();
        let body = file.body(block.id);
        match block.keyword {
            // An empty `provider` block has no effect.
            "provider" if is_empty(&body) => {}
            "resource" | "data" | "module" | "provider" => add(label, block.span),
            "variable" if module.uses("var", label) => {
                if let Some(default) = body.attribute("default") {
                    add(label, default.span);
                }
            }
            "locals" => {
                let locals = body.attributes.iter();
                for local in locals.filter(|it| module.uses("local", &it.name.text)) {
                    add(&local.name.text, local.value.span);
                }
            }
            _ => {}
        }
    }
    hashes
}

fn is_empty(body: &Body) -> bool {
    body.attributes.is_empty() && body.blocks.is_empty()
}

/// Returns the span of `source` in a call to a local module. It is left out of the hash, because a
/// copy at a different depth needs a different relative path.
fn local_source(file: &ConfigFile, block: &BlockHeader) -> Option<Span> {
    let body = (block.keyword == "module").then(|| file.parse_body_uncached(block.id))?;
    let (source, span) = body.attribute("source")?.literal()?;
    is_local(source).then_some(span)
}
