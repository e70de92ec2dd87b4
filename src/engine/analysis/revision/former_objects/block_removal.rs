//! Tells from the code alone whether an edit takes a name away. That is needed if the block can't
//! be planned, because its module isn't installed, its instances are unknown, or its Terragrunt
//! unit wasn't fully read.
//!
//! ```hcl
//! # The module isn't installed, and the change deletes this call.
//! module "vpc" {
//!   source = "terraform-aws-modules/vpc/aws"
//!   name   = "shop"
//! }
//! ```
//!
//! The VPC is gone, unless a `removed` block keeps it or a new call to the same module takes it
//! over.

use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_claims::NameOwner;
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::config::{MissingFiles, Module, MoveEndpoint, MovedBlock};
use gantrycd_inputs::project::ModuleTree;
use gantrycd_plan::LazyStack;

use crate::revision::affected::ObjectChange;

/// Determines whether the edit deletes `block` or changes the literal text of one of its `ended`
/// names. Returns `None` if the object may keep its name, for example because that has merely
/// become unknown.
pub(super) fn find_plain_removal(
    stacks: Versions<&LazyStack>,
    block: &str,
    ended: &[NameOwner],
) -> Option<ObjectChange> {
    let (old, new) = (stacks.old.tree.as_ref()?, stacks.new.tree.as_ref()?);
    let gaps = stacks.map(|it| it.unit.as_ref()?.gap);
    let is_read = |module: &Module| {
        module.missing_files != Some(MissingFiles::Unreadable)
            && module.files.iter().all(|it| it.is_complete())
    };
    if gaps.old != gaps.new || !new.distinct_modules().all(|it| is_read(it)) {
        return None;
    }
    let resource = Address::parse(block);
    let is_declared = match &resource {
        Some(resource) => new.find_resource(resource).is_some(),
        None => find_call(new, block).is_some(),
    };
    if !is_declared {
        // Any address inside a module call shows whether a block covers the whole call.
        let inside = resource
            .clone()
            .or_else(|| Address::parse(&format!("{block}.any.any")))?;
        let list_alike = |tree| match &resource {
            Some(resource) => list_resources(tree, &resource.resource_type),
            None => list_calls(tree, find_call(old, block).flatten()),
        };
        // A new resource of the same type, or a new call to the same module, may take it over.
        let is_deleted =
            !is_moved_or_removed(new, &inside) && list_alike(new).is_subset(&list_alike(old));
        return is_deleted.then_some(ObjectChange::Leaving);
    }
    let old_names = || stacks.old.argument_ids().written_names();
    let gained = stacks.new.argument_ids().written_names();
    let mut gained = gained.filter(|(instance, new)| {
        instance.block.address == block && old_names().all(|(_, it)| it.id != new.id)
    });
    gained
        .any(|(_, new)| {
            ended
                .iter()
                .any(|it| it.name.form.is_comparable_with(new.form))
        })
        .then_some(ObjectChange::Renamed)
}

/// Finds the module call at `address`, and returns its source if that is a literal.
fn find_call<'a>(tree: &'a ModuleTree, address: &str) -> Option<Option<&'a str>> {
    let path = ModulePath::parse(address)?;
    let ((name, _), parent) = path.steps().split_last()?;
    let module = &tree.nodes()[tree.find(&parent.iter().cloned().collect())?].module;
    module
        .calls
        .contains(name)
        .then(|| find_source(module, name))
}

/// Whether a `moved` or `removed` block covers `address`.
fn is_moved_or_removed(tree: &ModuleTree, address: &Address) -> bool {
    let steps = address.module.steps();
    (0..=steps.len()).any(|depth| {
        let path: ModulePath = steps[..depth].iter().cloned().collect();
        let nodes = tree.find(&path).into_iter();
        let blocks = nodes.flat_map(|it| &tree.nodes()[it].module.refactorings);
        let mut sources = blocks.filter_map(|block| match block.block().keyword {
            "removed" => MoveEndpoint::from_target(block),
            _ => Some(MovedBlock::from_block(block)?.from),
        });
        sources.any(|it| it.covers(&path, address))
    })
}

/// Lists the names of the resources of one type.
fn list_resources<'a>(tree: &'a ModuleTree, wanted: &str) -> BTreeSet<&'a str> {
    let resources = tree.distinct_modules().flat_map(|it| it.resources());
    resources
        .filter_map(|it| it.base().resource())
        .filter(|(mode, resource_type, _)| *mode == Mode::Managed && *resource_type == wanted)
        .map(|(.., name)| name)
        .collect()
}

/// Lists the names of the calls that may have this source.
fn list_calls<'a>(tree: &'a ModuleTree, source: Option<&str>) -> BTreeSet<&'a str> {
    let calls = tree.distinct_modules().flat_map(|module| {
        let names = module.calls.names();
        names.filter(move |name| {
            source
                .zip(find_source(module, name))
                .is_none_or(|(a, b)| a == b)
        })
    });
    calls.collect()
}

/// Returns a call's literal source, without a query such as `?ref=v2`.
fn find_source<'a>(module: &'a Module, call: &str) -> Option<&'a str> {
    module.call_source(call)?.split('?').next()
}
