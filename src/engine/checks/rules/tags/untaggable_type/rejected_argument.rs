//! The part of `untaggable-type` that reports a `tags` argument which the provider rejects.
//!
//! ```hcl
//! resource "aws_s3_bucket_policy" "logs" {
//!   count = 0
//!   tags  = var.tags
//! }
//! ```
//!
//! Neither the value nor the instances matter, so the block's type and text are enough. A stack
//! only contributes its provider version.

use gantrycd_analysis::{Snapshot, lone_module};
use gantrycd_identity::{IdentityRegistry, Mode, TagScheme};
use gantrycd_inputs::config::{BlockRef, ConfigFile, MergedBlock, MissingFiles, Module};
use gantrycd_inputs::project::{NodeId, TagSupport, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::ExpressionKind;
use gantrycd_plan::{StackContext, TagsRejection, find_tags_rejection, may_reject_tags};

use super::CHECK;
use crate::model::{Edit, Finding, Severity, StackFindings};
use crate::rules::tags::tag_keys::describe_support;

/// Checks the modules of a stack. `warned` lists the gantrycd tags that already have a warning, which
/// a note about the argument around them would only repeat.
pub(super) fn check_stack(
    registry: &IdentityRegistry,
    stack: &StackContext,
    warned: &[Location],
    findings: &mut StackFindings,
) {
    let modules = stack.tree.iter().flat_map(|it| it.distinct_modules());
    for module in modules.filter(|it| is_editable(&it.directory)) {
        for resource in module.resources() {
            let Some(location) = locate_suspect_argument(resource) else {
                continue;
            };
            let is_inside =
                |key: &Location| key.path == location.path && location.span.contains(key.span);
            match check_resource(registry, stack, module, resource) {
                Some(finding) if !warned.iter().any(is_inside) => findings.report(finding),
                _ => findings.mark_harmless(location),
            }
        }
    }
}

/// Checks the blocks of a file as if no stack used it.
pub(super) fn check_file(snapshot: &Snapshot, file: &ConfigFile) -> Vec<Finding> {
    // Preparing the module is slow, so first look for a block that is worth it.
    let is_suspect = file.blocks().any(|block| {
        block.resource().is_some_and(|(mode, resource_type, _)| {
            let name = TagScheme::for_type(resource_type).own;
            mode == Mode::Managed
                && file.source().slice(block.span).contains(name)
                && may_reject_tags(resource_type)
                && file.body(block.id).attribute(name).is_some()
        })
    });
    let Some(stack) = is_suspect.then(|| lone_module(snapshot, file)).flatten() else {
        return Vec::new();
    };
    let module = stack.node_module(NodeId::ROOT);
    let resources = module.resources().iter();
    let findings =
        resources.filter_map(|it| check_resource(&snapshot.registry, &stack, module, it));
    findings
        .filter(|it| it.location.path == file.path)
        .collect()
}

/// Locates a resource's tags argument, if the bundled table says that its type has no such argument.
fn locate_suspect_argument(resource: &MergedBlock) -> Option<Location> {
    let (Mode::Managed, resource_type, _) = resource.base().resource()? else {
        return None;
    };
    let name = resource.tag_scheme().own;
    if !resource.contains_word(name) || !may_reject_tags(resource_type) {
        return None;
    }
    resource.parts().rev().find_map(|part| {
        let body = part.body();
        let argument = body.attributes.iter().find(|it| it.name.text == name)?;
        let span = argument.name.span.start..argument.value.span.end;
        Some(Location::new(&part.file.path, span.into()))
    })
}

/// Whether the provider that `stack` uses rejects a resource's tags argument, and how we know.
pub(super) fn find_rejection(
    registry: &IdentityRegistry,
    stack: &StackContext,
    module: &Module,
    resource: &MergedBlock,
) -> Option<TagsRejection> {
    // An unreadable file may name another provider or version.
    locate_suspect_argument(resource)
        .filter(|_| module.missing_files != Some(MissingFiles::Unreadable))?;
    let source = module.provider_source_in_read_files(&module.provider_of(resource)?.name)?;
    registry.provider(&source).ok()?;
    find_tags_rejection(stack, resource.base().block().label()?, &source)
}

fn check_resource(
    registry: &IdentityRegistry,
    stack: &StackContext,
    module: &Module,
    resource: &MergedBlock,
) -> Option<Finding> {
    let TagsRejection {
        support,
        evidence,
        is_certain,
    } = find_rejection(registry, stack, module, resource)?;
    let (_, resource_type, _) = resource.base().resource()?;
    let name = resource.tag_scheme().own;
    let (label, help) = match support {
        TagSupport::Blocks => (
            format!("`{resource_type}` takes its tags as blocks"),
            format!("delete `{name}`, and write each tag as a block"),
        ),
        _ => (
            describe_support(resource_type, support, &evidence),
            format!("delete `{name}`"),
        ),
    };
    let location = locate_suspect_argument(resource)?;
    if is_certain {
        let title = format!("`{name}` is an unsupported argument, so the plan fails");
        return Some((CHECK.finding(location, title).with_label(label)).with_help(help));
    }
    let title = format!("`{name}` is probably an unsupported argument, so the plan may fail");
    let table = evidence.summary();
    Some(
        CHECK
            .finding(location, title)
            .with_severity(Severity::Information)
            .with_label(format!("{label} in {table}, but you use another version"))
            .with_help(format!("if `validate` rejects it, {help}")),
    )
}

/// Whether a finding is about a whole argument, rather than one of the keys in its value.
pub(super) fn is_at_argument(snapshot: &Snapshot, location: &Location) -> bool {
    snapshot.block_at(location).is_some_and(|block| {
        let body = block.body();
        let mut arguments = body.attributes.iter();
        arguments.any(|it| it.name.span.start == location.span.start)
    })
}

/// Builds the edits that delete a block's tags argument. Returns `None` if a stack that uses the
/// block accepts the argument, since stacks can use different provider versions.
pub(super) fn delete_tags(snapshot: &Snapshot, block: &BlockRef) -> Option<Vec<Edit>> {
    let is_rejected = |stack: &StackContext, node| {
        let module = stack.node_module(node);
        let resource = block.resource();
        let resource = resource.and_then(|(mode, kind, name)| module.resource(mode, kind, name));
        resource.is_some_and(|it| find_rejection(&snapshot.registry, stack, module, it).is_some())
    };
    let mut nodes = snapshot.nodes_of_linked_file(&block.file);
    if !nodes.all(|at| is_rejected(snapshot.stacks.plan(at.stack), at.node)) {
        return None;
    }
    let name = TagScheme::for_type(block.block().label()?).own;
    let mut edits = vec![delete_argument(block, name)?];
    edits.extend(remove_from_ignore_changes(block, name));
    Some(edits)
}

/// Removes the argument `name` from a block's `ignore_changes`, where Terraform would also reject
/// it.
fn remove_from_ignore_changes(block: &BlockRef, name: &str) -> Option<Edit> {
    let source = block.file.source();
    let body = block.body();
    let list = body
        .blocks("lifecycle")
        .next()?
        .body
        .attribute("ignore_changes")?;
    let ExpressionKind::Tuple(entries) = &list.kind else {
        return None;
    };
    let mut kept: Vec<_> = entries
        .iter()
        .map(|entry| source.slice(entry.span))
        .collect();
    kept.retain(|entry| entry.split(['.', '[']).next() != Some(name));
    (kept.len() < entries.len()).then(|| {
        Edit::new(
            Location::new(&block.file.path, list.span),
            format!("[{}]", kept.join(", ")),
        )
    })
}

/// Deletes an argument along with the whitespace before it. Returns `None` for JSON files.
fn delete_argument(block: &BlockRef, name: &str) -> Option<Edit> {
    let source = block.file.syntax()?.source();
    let body = block.body();
    let argument = body.attributes.iter().find(|it| it.name.text == name)?;
    let start = source.slice(0..argument.name.span.start).trim_end().len() as u32;
    let location = Location::new(&block.file.path, (start..argument.value.span.end).into());
    Some(Edit::new(location, ""))
}
