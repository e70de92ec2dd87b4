//! Determines whether a map entry typed at the cursor would end up in a resource's `tags` or a
//! provider's `default_tags`, so that completion knows when to offer tag keys.
//!
//! ```hcl
//! locals {
//!   common = { team = "shop" }  # The cursor is in this map, so completion offers tags.
//! }
//!
//! resource "aws_s3_bucket" "logs" { tags = merge(local.common, { Name = "logs" }) }
//! ```
//!
//! Completion inserts a probe key into a copy of the file. This module then evaluates the stacks
//! that use the file and looks for that key in their tags, so the answer follows references, module
//! calls and expressions exactly as the analysis does.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_identity::{DefaultTagsSyntax, Mode, TagScheme};
use gantrycd_inputs::config::{
    Argument, BlockHeader, ConfigFile, MergedBlock, Module, provider_name,
};
use gantrycd_inputs::project::{InputVariables, ModuleTree, NodeId, StackId, is_module_file};
use gantrycd_inputs::terragrunt::GeneratedFile;
use gantrycd_language::eval::{Location, Value, ValueEntry};
use gantrycd_plan::{BlockInstances, Evaluation, InstanceId, LazyStack, Repetition, takes_tags};

use crate::snapshot::Snapshot;

/// The maximum number of stacks to evaluate for one file. The first one is nearly always enough.
const MAX_STACKS: usize = 8;

/// The maximum number of instances to evaluate for one resource or provider block.
const MAX_INSTANCES: usize = 64;

/// The tag maps that a map entry ends up in.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct TagDestination {
    /// The entry reaches the `tags` of a resource whose type supports tags.
    pub own_tags: bool,
    /// The entry reaches a provider's `default_tags`.
    pub(crate) default_tags: bool,
    /// The tagging conventions of the providers that receive the entry, with one scheme for each
    /// distinct set of tag keys.
    pub schemes: Vec<&'static TagScheme>,
}

impl TagDestination {
    pub fn is_any(&self) -> bool {
        self.own_tags || self.default_tags
    }

    fn has_keys_of(&self, scheme: &TagScheme) -> bool {
        self.schemes
            .iter()
            .any(|known| known.keys() == scheme.keys())
    }

    fn add_scheme(&mut self, scheme: &'static TagScheme) {
        if !self.has_keys_of(scheme) {
            self.schemes.push(scheme);
        }
    }
}

/// A stack with the module tree and variables it would have after an edit.
struct EditedStack<'a> {
    stack: &'a LazyStack,
    tree: Arc<ModuleTree>,
    inputs: InputVariables,
    generated: Vec<Arc<GeneratedFile>>,
}

impl<'a> EditedStack<'a> {
    fn new(stack: &'a LazyStack, tree: Arc<ModuleTree>, inputs: InputVariables) -> Self {
        Self {
            stack,
            tree,
            inputs,
            generated: Vec::new(),
        }
    }
}

/// Finds where the map entry whose key spans `key` ends up. `file` is an edited version of a file
/// in the snapshot.
pub fn find_tag_destination(
    snapshot: &Snapshot,
    file: &Arc<ConfigFile>,
    key: Span,
) -> TagDestination {
    let edited_key = Location::new(&file.path, key);
    let sources = |path: &Path| {
        if *path == *file.path {
            Some(file.source())
        } else {
            snapshot.source(path)
        }
    };
    let mut destination = TagDestination::default();
    for edited in with_speculative_edit(snapshot, file) {
        let is_edited_entry = |entry: &ValueEntry| {
            entry.key_location.as_ref().is_some_and(|location| {
                let generated = edited
                    .generated
                    .iter()
                    .find(|it| it.file.path == location.path);
                let written = generated.and_then(|it| it.locate(location.span, &sources));
                *written.as_ref().unwrap_or(location) == edited_key
            })
        };
        find_destination(snapshot, &edited, &is_edited_entry, &mut destination);
        if destination.own_tags && destination.default_tags {
            break;
        }
    }
    destination
}

/// Whether a block's provider has identity rules. `file` is an edited version of a file in the
/// snapshot.
pub fn supports_block(snapshot: &Snapshot, file: &Arc<ConfigFile>, block: &BlockHeader) -> bool {
    let directory = file.path.parent().unwrap_or(Path::new(""));
    let Some(first) = snapshot.nodes_of_directory(directory).first() else {
        return false;
    };
    let module = snapshot.module_node(*first).module.with_file(file);
    let declared = module.declared_resource(file, block);
    let provider = declared.and_then(|it| module.provider_of(it));
    let source = provider.and_then(|it| module.provider_source(&it.name));
    snapshot.supports(source.as_deref())
}

/// Returns up to `MAX_STACKS` stacks that use `file`, with its edited contents applied to their
/// module trees and variables.
fn with_speculative_edit<'s>(
    snapshot: &'s Snapshot,
    file: &Arc<ConfigFile>,
) -> Vec<EditedStack<'s>> {
    let directory = file.path.parent().unwrap_or(Path::new(""));
    if snapshot.is_terragrunt_file(&file.path) {
        let units = snapshot.units_reading(&file.path).take(MAX_STACKS);
        return units
            .filter_map(|(stack, _)| edit_unit(snapshot, stack, file))
            .collect();
    }
    if !is_module_file(&file.path) {
        let sources = snapshot.sources.with_file(file);
        let beside = snapshot
            .nodes_of_directory(directory)
            .iter()
            .map(|it| it.stack);
        let stacks = snapshot
            .stacks_given_file(&file.path)
            .chain(beside)
            .take(MAX_STACKS);
        let stacks = stacks.filter_map(|at| {
            let stack = snapshot.stacks.lazy(at);
            let variables = sources.variables(stack, stack.module()?, stack.backend.as_deref());
            Some(EditedStack::new(stack, stack.tree.clone()?, variables))
        });
        return stacks.collect();
    }
    let nodes = snapshot.nodes_of_directory(directory);
    let nodes_by_stack = nodes.chunk_by(|a, b| a.stack == b.stack);
    let mut module: Option<Arc<Module>> = None;
    let stacks = nodes_by_stack.take(MAX_STACKS).filter_map(|nodes| {
        let at = nodes[0];
        let stack = snapshot.stacks.lazy(at.stack);
        let tree = stack.tree.as_ref()?;
        // Each Terragrunt unit has its own root module, so it can't share the edited module.
        module.take_if(|_| stack.unit.is_some());
        let module =
            module.get_or_insert_with(|| Arc::new(snapshot.module_node(at).module.with_file(file)));
        let tree = Arc::new(tree.with_module(module));
        let variables = InputVariables::clone(&stack.input_variables);
        Some(EditedStack::new(stack, tree, variables))
    });
    stacks.collect()
}

fn edit_unit<'s>(
    snapshot: &'s Snapshot,
    stack: StackId,
    file: &Arc<ConfigFile>,
) -> Option<EditedStack<'s>> {
    let stack = snapshot.stacks.lazy(stack);
    let unit = snapshot.unit_with_file(stack.unit.as_ref()?, file)?;
    let definition = stack.with_unit(&unit);
    Some(EditedStack {
        stack,
        tree: Arc::new(stack.tree.as_ref()?.with_module(&unit.module)),
        inputs: snapshot
            .sources
            .variables(&definition, &unit.module, unit.backend.as_deref()),
        generated: unit.generated.clone(),
    })
}

fn find_destination<'s>(
    snapshot: &'s Snapshot,
    edited: &EditedStack,
    is_edited_entry: &dyn Fn(&ValueEntry) -> bool,
    destination: &'s mut TagDestination,
) {
    let stack = &edited.stack.context();
    let tree = &*edited.tree;
    let inputs = with_empty_maps(&edited.inputs, tree.root_module());
    let evaluation = Evaluation::new(tree, &inputs, stack);
    let has_edited_entry = |node, block: &MergedBlock, tags: Argument| {
        sample_instances(&evaluation, node, block)
            .iter()
            .any(|(instance, repetition)| {
                let tags = evaluation.evaluate(*instance, repetition, tags.clone());
                tags.entries().iter().any(is_edited_entry)
            })
    };
    for (node, it) in tree.nodes().iter_enumerated() {
        let module = &it.module;
        for resource in module.resources() {
            let Some((Mode::Managed, resource_type, _)) = resource.base().resource() else {
                continue;
            };
            let scheme = TagScheme::for_type(resource_type);
            let is_known = destination.own_tags && destination.has_keys_of(scheme);
            if is_known || !resource.contains_word(scheme.own) {
                continue;
            }
            let provider = module.provider_of(resource);
            let source = provider.and_then(|it| module.provider_source(&it.name));
            let takes = |source: &String| takes_tags(stack, resource_type, source) == Some(true);
            if !snapshot.supports(source.as_deref()) || !source.as_ref().is_some_and(takes) {
                continue;
            }
            if resource
                .attribute(scheme.own)
                .is_some_and(|tags| has_edited_entry(node, resource, tags))
            {
                destination.own_tags = true;
                destination.add_scheme(scheme);
            }
        }
    }
    for (node, it) in tree.nodes().iter_enumerated() {
        for provider in it.module.providers() {
            let source = it.module.provider_source(provider_name(provider));
            let Some(source) = source.filter(|it| snapshot.registry.supports(it)) else {
                continue;
            };
            let scheme = TagScheme::for_provider(&source);
            if default_tags(provider, scheme)
                .is_some_and(|tags| has_edited_entry(node, provider, tags))
            {
                destination.default_tags = true;
                destination.add_scheme(scheme);
            }
        }
    }
}

/// Returns the expression that sets a provider block's default tags.
fn default_tags<'a>(provider: &'a MergedBlock, scheme: &TagScheme) -> Option<Argument<'a>> {
    match scheme.defaults {
        DefaultTagsSyntax::None => None,
        DefaultTagsSyntax::Argument(name) => provider.attribute(name),
        DefaultTagsSyntax::Block => {
            let (file, block) = provider.blocks("default_tags").pop()?;
            let value = block.body.attribute("tags")?.clone();
            Some(Argument { file, value })
        }
    }
}

/// Returns up to `MAX_INSTANCES` known instances of a block. If none is known, returns a single
/// generic instance that represents them all.
fn sample_instances(
    evaluation: &Evaluation,
    node: NodeId,
    block: &MergedBlock,
) -> Vec<(InstanceId, Repetition)> {
    let modules = evaluation.module_instances(node).unwrap_or_default();
    let known = modules.into_iter().flat_map(|(instance, _)| {
        let repetitions = match evaluation.block_instances(instance, block) {
            BlockInstances::Known(all) => all.all.to_vec(),
            BlockInstances::Unknown => Vec::new(),
        };
        repetitions
            .into_iter()
            .map(move |repetition| (instance, repetition))
    });
    let known: Vec<_> = known.take(MAX_INSTANCES).collect();
    if known.is_empty() {
        vec![(evaluation.any_instance(node), Repetition::Unknown)]
    } else {
        known
    }
}

/// Assigns an empty map to each root variable of type `map` that has neither a value nor a default.
/// This keeps an expression such as `merge(var.tags, {...})` known without changing where the probe
/// key ends up.
fn with_empty_maps(inputs: &InputVariables, root: &Module) -> InputVariables {
    let mut inputs = inputs.clone();
    let values = &mut inputs.values;
    for (name, variable) in root.variables.iter() {
        let is_map = || {
            let constraint = variable.attribute("type");
            constraint.is_some_and(|it| it.value.call_of("map").is_some())
        };
        if variable.attribute("default").is_none() && !values.contains_key(name) && is_map() {
            values.insert(name.into(), Value::object(Vec::new()));
        }
    }
    inputs
}
