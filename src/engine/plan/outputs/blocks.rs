//! Walks a stack's blocks to find references to other states' outputs, and decides whether
//! Terraform actually evaluates each one.
//!
//! ```hcl
//! resource "aws_subnet" "a" {
//!   count  = 0
//!   vpc_id = data.terraform_remote_state.network.outputs.vpc_id
//! }
//! ```
//!
//! This block has no instances, so the read is optional: the plan succeeds without the output. If
//! `count` were unknown, the read would be marked as uncertain.
//!
//! To save time, a block is only parsed if its text mentions a name whose value contains another
//! state's outputs, such as `terraform_remote_state` or `local.network`. The code calls these names
//! `exports`.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use arcstr::ArcStr;
use gantrycd_inputs::config::{BlockRef, ConfigFile, MergedBlock, MissingFiles, Module};
use gantrycd_inputs::project::{ModuleTree, NodeId, ProviderLookup, StateAddress};
use gantrycd_language::eval::{Location, Value, ValueEntry};
use gantrycd_language::syntax::{Attribute, Body, Expression, ExpressionKind, NestedBlock};
use regex::Regex;
use rustc_hash::FxHashSet;

use crate::evaluation::{Evaluation, Evaluations, InstanceId, Repetition};
use crate::model::{OutputRead, PossibleRead, StackContext, Uncertainty};

use super::trace::OutputTrace;
use super::tracer::{OutputTracer, ReadMode, TraceScope, sources};

/// The parts of a block in which an error doesn't necessarily fail the plan. In JSON, nested blocks
/// look like arguments and `//` is a comment.
const OPTIONAL_PARTS: &[&str] = &["provisioner", "connection", "depends_on", "dynamic", "//"];

/// Matches a reference without indices, such as `local.net.vpc_id`.
static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?-u)\b(data|local|var|module)(\.[\w-]+)+").expect("the pattern is valid")
});

/// Finds a stack's references to other states' outputs. Returns the resolved ones sorted by
/// location, followed by those whose state or output name is unknown.
pub(super) fn find_output_reads<'a>(
    stack: &'a StackContext,
    tree: &'a ModuleTree,
    evaluations: &Evaluations<'a>,
) -> (Vec<OutputRead>, Vec<(PossibleRead, Location)>) {
    let trace = |evaluation| {
        let tracer = OutputTracer::new(stack, tree, evaluation);
        tracer.visit_module(InstanceId::ROOT, (ReadMode::Required, None));
        let mut reads = tracer.reads.take();
        reads.sort_by(|a, b| sort_key(a).cmp(&sort_key(b)));
        reads.dedup_by(|later, first| sort_key(later).0 == sort_key(first).0);
        (reads, tracer.possible_reads.take())
    };
    let (mut reads, possible_reads) = trace(evaluations.with_defaults);
    if evaluations.have_defaults() {
        let certain = LazyCell::new(|| trace(evaluations.without_defaults).0);
        for read in reads.iter_mut().filter(|read| read.is_required) {
            let found = certain.binary_search_by(|other| sort_key(other).cmp(&sort_key(read)));
            read.is_required = evaluations.accepts(found.is_ok());
            read.uncertainty = (!read.is_required).then_some(Uncertainty::UnknownCondition);
        }
    }
    reads.shrink_to_fit();
    (reads, possible_reads.into_iter().collect::<Vec<_>>())
}

/// A reference to an output whose state address may contain `*` for unknown parts.
pub struct GuessedRead {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    pub location: Location,
    /// Whether the plan may fail without the output, as opposed to falling back on another value.
    pub may_fail: bool,
}

/// Finds the references to named outputs, including those whose state address is only partly known.
pub(crate) fn guess_output_reads<'a>(evaluations: &'a Evaluations<'a>) -> Vec<GuessedRead> {
    let mut tracer = OutputTracer::new(
        evaluations.stack,
        evaluations.tree,
        evaluations.with_defaults,
    );
    tracer.guesses_states = true;
    tracer.visit_module(InstanceId::ROOT, (ReadMode::Required, None));
    let mut reads = Vec::new();
    for read in tracer.reads.take() {
        reads.push(GuessedRead {
            may_fail: read.is_required || read.uncertainty.is_some(),
            state: read.state,
            name: read.name,
            location: read.location,
        });
    }
    for (PossibleRead { state, name, .. }, location) in tracer.possible_reads.take() {
        reads.extend(name.map(|name| GuessedRead {
            state,
            name,
            location,
            may_fail: true,
        }));
    }
    reads
}

/// Groups the instances of the same reference, ordering them as required, then uncertain, then
/// optional.
fn sort_key(read: &OutputRead) -> (impl Ord, [bool; 2]) {
    (
        (&read.location, &read.name, &read.state, read.module_node),
        [!read.is_required, read.uncertainty.is_none()],
    )
}

/// Finds the output references that `block` would have if it were in the module `node`.
pub fn find_output_reads_in_block(
    stack: &StackContext,
    node: NodeId,
    block: &BlockRef,
) -> Vec<OutputRead> {
    let Some(tree) = &stack.tree else {
        return Vec::new();
    };
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    let tracer = OutputTracer::new(stack, tree, &evaluation);
    let known = evaluation.module_instances(node).into_iter().flatten();
    for instance in known
        .map(|(instance, _)| instance)
        .chain([evaluation.any_instance(node)])
    {
        let scope = TraceScope::new(instance, &block.file, ReadMode::Optional);
        tracer.visit_block(block, &MergedBlock::new(block.clone()), &scope);
    }
    tracer.reads.take()
}

impl OutputTracer<'_> {
    /// Visits the blocks of a module instance that may read outputs, then recurses into the modules
    /// it calls.
    pub(super) fn visit_module(
        &self,
        instance: InstanceId,
        (mode, uncertainty): (ReadMode, Option<Uncertainty>),
    ) {
        let node = self.evaluation.module_node(instance);
        let module = self.module(instance);
        let uncertainty = uncertainty.or_else(|| self.find_module_uncertainty(node));
        let exports = match self.simulation {
            Some(_) if mode != ReadMode::Required => return,
            // A changed value can make any block fail, so use the empty string, which matches every
            // block.
            Some(_) => BTreeSet::from([String::new()]),
            None => self.find_exports(instance),
        };
        for block in find_blocks(module, &exports) {
            let scope = TraceScope {
                block: Some(&block),
                ..TraceScope::new(instance, &block.file, mode)
            };
            self.visit_top_level(&block, &scope.with_uncertainty(uncertainty.clone()));
        }
        for file in find_broken_files(module, &exports) {
            self.visit_unparsed_text(TraceScope::new(instance, file, mode));
        }
        for child in self.tree.nodes()[node].children() {
            let called = &self.tree.nodes()[child];
            let Some((_, call)) = &called.caller else {
                continue;
            };
            if self.contains_source[child]
                || self.simulation.is_some()
                || mentions(call, &exports) && self.passes_outputs(instance, child)
            {
                let bytes: usize = called
                    .module
                    .files
                    .iter()
                    .map(|file| file.source().text().len())
                    .sum();
                for repetition in self.repetitions(instance, call) {
                    // Each visit scans the module's source, so the cost depends on its size.
                    if !self.evaluation.budget().spend_stack_steps(50 + bytes / 128) {
                        let location = || call.base().header_location();
                        return self.evaluation.report_refusal(instance, location);
                    }
                    let scope = TraceScope::new(instance, &call.base().file, mode);
                    let scope =
                        self.instance_scope(call, &scope.with_uncertainty(uncertainty.clone()));
                    self.visit_module(
                        self.evaluation
                            .intern_instance(instance, child, |_| repetition),
                        (scope.mode, scope.uncertainty),
                    );
                }
            }
        }
    }

    fn find_module_uncertainty(&self, node: NodeId) -> Option<Uncertainty> {
        let called = &self.tree.nodes()[node];
        if called.is_outdated {
            return Some(Uncertainty::for_outdated_module(self.stack, node));
        }
        let is_unreadable = called.module.missing_files == Some(MissingFiles::Unreadable);
        is_unreadable.then(|| Uncertainty::for_incomplete_module(self.stack, &called.module))
    }

    /// Returns the scope for a block's body. Its reads are optional if the block has no instances
    /// or `count` or `for_each` may guard them, and otherwise uncertain if the instances are
    /// unknown.
    fn instance_scope<'s>(&self, block: &MergedBlock, outer: &TraceScope<'s>) -> TraceScope<'s> {
        let outer = self.unless_broken(block.is_complete(), outer);
        let has_instances = self.has_instances(outer.instance, block);
        let is_guarded = |name: &str| {
            let argument = block.attribute(name);
            argument.is_some_and(|argument| self.may_guard(&argument.value))
        };
        let is_guarded = || is_guarded("count") || is_guarded("for_each");
        outer.branch_on(has_instances.or_else(|| is_guarded().then_some(false)))
    }

    /// Returns `scope`, marked as uncertain because of a syntax error unless `is_complete` is true.
    fn unless_broken<'s>(&self, is_complete: bool, scope: &TraceScope<'s>) -> TraceScope<'s> {
        let uncertainty =
            (!is_complete).then(|| Uncertainty::for_syntax_error(self.stack, &scope.file.path));
        scope.clone().with_uncertainty(uncertainty)
    }

    /// Scans the text of a file with syntax errors, and records the references that the parser
    /// missed.
    fn visit_unparsed_text(&self, scope: TraceScope) {
        let parsed = self.reads.take();
        let code = scope.file.code();
        let scope = self.unless_broken(false, &scope);
        for reference in REFERENCE.find_iter(&code) {
            self.trace_text(reference.as_str(), reference.start(), &scope);
        }
        let mut lost = self.reads.take();
        let locations: FxHashSet<_> = parsed.iter().map(|read| &read.location).collect();
        lost.retain(|read| !locations.contains(&read.location));
        self.reads.replace([parsed, lost].concat());
    }

    /// Whether a module instance passes a state's whole `outputs` object to the module `child`.
    fn passes_outputs(&self, instance: InstanceId, child: NodeId) -> bool {
        let called = self
            .evaluation
            .intern_instance(instance, child, |_| Repetition::Unknown);
        self.variables_with_remote_outputs(called).next().is_some()
    }

    fn variables_with_remote_outputs(
        &self,
        instance: InstanceId,
    ) -> impl Iterator<Item = Box<str>> {
        let call = self.evaluation.calling_block(instance);
        let inputs = call
            .into_iter()
            .flat_map(|call| call.block.attribute_names());
        inputs.filter(move |name| !self.trace_symbol(instance, &["var", name]).is_empty())
    }

    /// Lists the data source types, variables, module calls and locals through which a module
    /// instance may access a state's whole `outputs` object.
    fn find_exports(&self, instance: InstanceId) -> BTreeSet<String> {
        let node = &self.tree.nodes()[self.evaluation.module_node(instance)];
        let mut exports: BTreeSet<_> = sources(&node.module)
            .map(|source| source.data_type().to_owned())
            .collect();
        exports.extend(
            self.variables_with_remote_outputs(instance)
                .map(|name| format!("var.{name}")),
        );
        let children = node.children().filter(|child| self.contains_source[*child]);
        exports.extend(children.map(|child| format!("module.{}", self.tree.nodes()[child].name)));
        let mut added = exports.clone();
        while !added.is_empty() {
            added = &self.find_locals_with_remote_outputs(instance, &added) - &exports;
            exports.extend(added.iter().cloned());
        }
        exports
    }

    /// Finds the locals that obtain a state's whole `outputs` object from one of `exports`.
    fn find_locals_with_remote_outputs(
        &self,
        instance: InstanceId,
        exports: &BTreeSet<String>,
    ) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for block in self.module(instance).locals_blocks() {
            let source = block.file.source();
            if !has_export(source.slice(block.block().span), exports) {
                continue;
            }
            for Attribute { name, value } in &block.body().attributes {
                if has_export(source.slice(value.span), exports)
                    && !self
                        .trace_symbol(instance, &["local", &name.text])
                        .is_empty()
                {
                    found.insert(format!("local.{}", name.text));
                }
            }
        }
        found
    }

    fn visit_top_level(&self, block: &BlockRef, scope: &TraceScope) {
        self.iterations.set(0);
        let module = self.module(scope.instance);
        let header = block.block();
        let label = header.label().unwrap_or_default();
        let evaluated = match header.keyword {
            "locals" => return self.visit_locals(block, scope),
            "ephemeral" | "action" => {
                return self.visit_block(block, &MergedBlock::new(block.clone()), scope);
            }
            "check" | "variable" => {
                // Terraform downgrades errors in a nested data source to warnings.
                for nested in &block.body().blocks {
                    let is_required = matches!(&*nested.keyword.text, "assert" | "validation");
                    self.visit_nested(nested, &scope.branch(is_required));
                }
                return;
            }
            "module" => {
                self.visit_unread_call(label, scope);
                module.calls.get(label)
            }
            "output" => module.outputs.get(label),
            "provider" => module.providers().iter().find(|provider| {
                provider.base().header_location() == block.header_location()
                    && self.is_used(provider)
            }),
            _ => header
                .resource()
                .and_then(|(mode, resource_type, name)| module.resource(mode, resource_type, name)),
        };
        match evaluated {
            Some(merged) => self.visit_block(block, merged, scope),
            None => self.visit_body(&block.body(), &scope.branch(false)),
        }
    }

    /// Records a possible read if a state's whole `outputs` object is passed to a module that we
    /// couldn't read, since the module may need any of them.
    fn visit_unread_call(&self, name: &str, scope: &TraceScope) {
        let node = self.evaluation.module_node(scope.instance);
        let Some(call) = self.module(scope.instance).calls.get(name) else {
            return;
        };
        if self.tree.child(node, name).is_some() {
            return;
        }
        if self.instance_scope(call, scope).mode != ReadMode::Required {
            return;
        }
        let names = call.attribute_names();
        let inputs = names.iter().filter(|input| ***input != *"depends_on");
        for input in inputs.filter_map(|input| call.attribute(input)) {
            let location = Location::new(&input.file.path, input.value.span);
            let outputs = self
                .trace_argument(scope.instance, Some(input))
                .contained_outputs();
            let reads = outputs
                .iter()
                .filter(|outputs| !outputs.is_glob)
                .map(|outputs| {
                    let read = PossibleRead {
                        state: outputs.state.clone(),
                        name: None,
                        uncertainty: Some(Uncertainty::for_unread_call(self.stack, node, name)),
                    };
                    (read, location.clone())
                });
            self.possible_reads.borrow_mut().extend(reads);
        }
    }

    /// Whether any resource uses this provider block. Terraform doesn't evaluate unused ones.
    fn is_used(&self, block: &MergedBlock) -> bool {
        self.tree.current_nodes().any(|(at, node)| {
            node.module
                .resources()
                .iter()
                .filter_map(|resource| node.module.provider_of(resource))
                .any(|wanted| match self.tree.lookup_provider(at, wanted) {
                    ProviderLookup::Block { node, position, .. } => {
                        std::ptr::eq(self.tree.provider(node, position), block)
                    }
                    ProviderLookup::Implicit | ProviderLookup::Unknown => false,
                })
        })
    }

    /// Visits each value in a `locals` block. Terraform evaluates even unused locals, but not those
    /// replaced by an override file.
    fn visit_locals(&self, block: &BlockRef, scope: &TraceScope) {
        let body = block.body();
        let scope = self.unless_broken(body.errors.is_empty(), scope);
        for Attribute { name, value } in &body.attributes {
            let effective = self.module(scope.instance).local(&name.text);
            let is_overridden = effective.is_some_and(|local| local.file.path != block.file.path);
            self.visit_argument(&name.text, value, scope.branch(!is_overridden));
        }
    }

    /// Visits each instance of `block`. `merged` is the result of combining it with any overrides.
    fn visit_block(&self, block: &BlockRef, merged: &MergedBlock, outer: &TraceScope) {
        let body = block.body();
        let outer = self.unless_broken(merged.is_complete(), outer);
        let instances = self.instance_scope(merged, &outer);
        let each = self.trace_argument(outer.instance, merged.attribute("for_each"));
        for (index, repetition) in self
            .repetitions(outer.instance, merged)
            .into_iter()
            .enumerate()
        {
            let inner = instances.repeat(repetition, &each);
            for attribute in &body.attributes {
                let scope = match &*attribute.name.text {
                    "count" | "for_each" if index > 0 => continue,
                    "count" | "for_each" => &outer,
                    _ => &inner,
                };
                let is_overridden = merged.has_overrides()
                    && merged
                        .attribute(&attribute.name.text)
                        .is_some_and(|last| last.file.path != block.file.path);
                self.visit_attribute(attribute, &scope.branch(!is_overridden));
            }
            for nested in &body.blocks {
                self.visit_nested(nested, &inner.branch(!merged.has_overrides()));
            }
        }
    }

    fn visit_body(&self, body: &Body, scope: &TraceScope) {
        let scope = self.unless_broken(body.errors.is_empty(), scope);
        for attribute in &body.attributes {
            self.visit_attribute(attribute, &scope);
        }
        for nested in &body.blocks {
            self.visit_nested(nested, &scope);
        }
    }

    fn visit_attribute(&self, Attribute { name, value }: &Attribute, scope: &TraceScope) {
        let may_have_dynamic_block = scope.file.syntax().is_none() && has_dynamic_key(value);
        let scope = scope.branch(!OPTIONAL_PARTS.contains(&&*name.text) && !may_have_dynamic_block);
        let parts = self
            .visit_argument(&name.text, value, scope.clone())
            .all_parts();
        if parts.is_empty() || scope.mode != ReadMode::Required {
            return;
        }
        if self.has_unevaluated_consumers(&name.text, &scope)
            && !self.evaluate(value, &scope).is_primitive()
        {
            self.lose(parts.clone(), &scope);
        }
        self.escape(parts, value.span, &scope);
    }

    fn visit_argument(&self, name: &str, value: &Expression, mut scope: TraceScope) -> OutputTrace {
        scope.argument = Some(value.span);
        self.test(value, &scope, |value| self.refuses(name, value, &scope));
        self.trace(value, &scope)
    }

    fn visit_nested(&self, block: &NestedBlock, scope: &TraceScope) {
        let keyword = &*block.keyword.text;
        let body = &block.body;
        let scope = &TraceScope {
            nested_keyword: Some(keyword),
            ..scope.clone()
        };
        let ("dynamic", [_], Some(collection)) =
            (keyword, &block.labels[..], body.attribute("for_each"))
        else {
            return self.visit_body(body, &scope.branch(!OPTIONAL_PARTS.contains(&keyword)));
        };
        let trace = self.visit_argument("for_each", collection, scope.clone());
        self.trace_loop((collection, trace), scope, &mut |element, scope| {
            let entries = vec![
                ValueEntry::new("key", element.key),
                ValueEntry::new("value", element.value),
            ];
            let mut scope = scope.clone();
            scope.bind(
                block.iterator_name(),
                Value::object(entries),
                OutputTrace::object([("value", element.trace)]),
            );
            for content in body.blocks("content") {
                self.visit_body(&content.body, &scope);
            }
            OutputTrace::Empty
        });
    }
}

/// Whether a JSON value contains a `dynamic` key at any depth.
fn has_dynamic_key(value: &Expression) -> bool {
    matches!(
        &value.kind,
        ExpressionKind::Object(entries)
            if entries.iter().any(|entry| matches!(entry.key.literal(), Some(("dynamic", _))))
    ) || value.children().into_iter().any(has_dynamic_key)
}

/// Returns the blocks whose text may mention one of `exports`.
fn find_blocks(module: &Module, exports: &BTreeSet<String>) -> impl Iterator<Item = BlockRef> {
    module
        .files
        .iter()
        .filter(|file| has_export(file.source().text(), exports))
        .flat_map(move |file| {
            file.blocks()
                .filter(move |block| has_export(file.source().slice(block.span), exports))
                .map(move |block| BlockRef::new(file, block.id))
        })
}

/// Returns the files that have a syntax error and may mention one of `exports`.
fn find_broken_files<'a>(
    module: &'a Module,
    exports: &BTreeSet<String>,
) -> impl Iterator<Item = &'a ConfigFile> {
    let files = module.files.iter().map(|file| &**file);
    files.filter(|file| {
        has_export(file.source().text(), exports) && !file.syntax_errors().is_empty()
    })
}

fn has_export(text: &str, exports: &BTreeSet<String>) -> bool {
    exports.iter().any(|export| match export.split_once('.') {
        Some((root, name)) => text.contains(name) && may_have_reference(text, root, name),
        None => text.contains(export),
    })
}

/// Whether `text` may contain the reference `root.name`, allowing for whitespace and comments
/// between the two parts.
fn may_have_reference(text: &str, root: &str, name: &str) -> bool {
    text.match_indices(root).any(|(start, _)| {
        let rest = &text[start + root.len()..];
        let rest = rest.trim_prefix('.');
        rest.starts_with(name) || !rest.starts_with(|c: char| c.is_alphanumeric() || c == '_')
    })
}

fn mentions(block: &MergedBlock, exports: &BTreeSet<String>) -> bool {
    let mut names = exports
        .iter()
        .filter_map(|export| export.rsplit('.').next());
    names.any(|name| block.contains_word(name))
}
