//! Completes the output names of an upstream stack, for example after
//! `data.terraform_remote_state.network.outputs.` or Terragrunt's `dependency.network.outputs.`.
//!
//! We first work out which state the unfinished reference reads, and then offer the outputs that
//! the stack writing that state will have after its next apply.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::{BlockRef, ConfigFile, MergedBlock};
use gantrycd_inputs::project::StateAddress;
use gantrycd_plan::find_output_reads_in_block;

use crate::report::markdown::prose;

use super::{Completion, CompletionKind, closers, name_at};

/// The maximum number of module nodes (uses of a shared module in the stacks' module trees) in
/// which a reference is traced.
const MAX_MODULE_NODES: usize = 20;

pub(super) fn complete(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Vec<Completion> {
    let Some((span, states)) = find_states(snapshot, file, offset) else {
        return Vec::new();
    };
    let owners: BTreeSet<_> = states
        .iter()
        .flat_map(|it| snapshot.state_owners(it))
        .collect();
    let mut completions = BTreeMap::new();
    for owner in owners
        .into_iter()
        .filter_map(|id| snapshot.stacks.try_plan(*id))
    {
        for name in owner.outputs.planned() {
            let block = owner.module().and_then(|root| root.outputs.get(name));
            completions.entry(name).or_insert_with(|| Completion {
                detail: Some(format!("output of {}", owner.id.label())),
                documentation: block.and_then(description).unwrap_or_default(),
                ..Completion::new(name, CompletionKind::Key, "", span)
            });
        }
    }
    completions.into_values().collect()
}

/// Returns the span of the name being typed and the states from which it would read an output, or
/// `None` if there are no such states.
pub(super) fn find_states(
    snapshot: &Snapshot,
    file: &ConfigFile,
    offset: u32,
) -> Option<(Span, Vec<StateAddress>)> {
    let text = file.source().text();
    let follows_dot_or_quote = |name: &Span| text[..name.range().start].ends_with(['.', '"']);
    let span = name_at(text, offset).filter(follows_dot_or_quote)?;
    let states = if snapshot.is_terragrunt_file(&file.path) {
        find_dependency_states(snapshot, file, span)?
    } else {
        find_remote_states(snapshot, file, span)?
    };
    (!states.is_empty()).then_some((span, states))
}

fn find_remote_states(
    snapshot: &Snapshot,
    file: &ConfigFile,
    span: Span,
) -> Option<Vec<StateAddress>> {
    let mut nodes = snapshot
        .nodes_of_file(file)
        .iter()
        .filter(|node| snapshot.stacks.lazy(node.stack).has_state_readers())
        .peekable();
    nodes.peek()?;
    let block = repair_block(file, span)?;
    let reads = nodes
        .take(MAX_MODULE_NODES)
        .flat_map(|node| {
            let stack = snapshot.stacks.lazy(node.stack).evaluation_context();
            find_output_reads_in_block(&stack, node.node, &block)
        })
        .filter(|read| read.location.span.start == span.start);
    Some(reads.map(|read| StateAddress::clone(&read.state)).collect())
}

/// Finds the states behind `dependency.NAME.outputs.` in a Terragrunt file, where `span` is the
/// output name being typed.
fn find_dependency_states(
    snapshot: &Snapshot,
    file: &ConfigFile,
    span: Span,
) -> Option<Vec<StateAddress>> {
    let before = file.source().slice(0..span.start);
    let block = before
        .strip_suffix(".outputs.")
        .or(before.strip_suffix(".outputs[\""))?;
    let (_, name) = block.rsplit_once("dependency.")?;
    let declared = snapshot
        .units_reading(&file.path)
        .flat_map(|(_, unit)| &unit.dependencies);
    let named = declared.filter(|it| it.name.as_deref() == Some(name));
    let states = named.map(|it| StateAddress::Unit(it.directory.to_path_buf()));
    Some(states.collect())
}

/// Reparses the block with a placeholder name at `span`, because a reference that ends in a dot is
/// a syntax error. If errors remain, tries ending the block right after the name by closing any
/// open string and brackets.
fn repair_block(file: &ConfigFile, span: Span) -> Option<BlockRef> {
    let text = file.source().text();
    let before = &text[..span.range().start];
    let after = &text[span.range().end..];
    let context = file
        .syntax()
        .and_then(|syntax| syntax.cursor_context(span.start));
    let closing: String = context.iter().flat_map(closers).collect();
    let endings = [
        after,
        &closing,
        &format!("\"{closing}"),
        &format!("}}\"{closing}"),
    ];
    let mut blocks = endings.into_iter().filter_map(|ending| {
        let source = Source::new(&format!("{before}name{ending}"));
        let repaired = Arc::new(ConfigFile::parse(file.path.clone(), source));
        Some(BlockRef::new(&repaired, repaired.block_at(span.start)?.id))
    });
    let unclosed = blocks.next()?;
    let valid = once(unclosed.clone()).chain(blocks).find(is_valid);
    Some(valid.unwrap_or(unclosed))
}

fn is_valid(block: &BlockRef) -> bool {
    let mut errors = Vec::new();
    block.body().collect_errors(&mut errors);
    errors.is_empty()
}

fn description(output: &MergedBlock) -> Option<String> {
    let description = output.attribute("description")?;
    let lines = description.value.literal()?.0.lines();
    Some(lines.map(prose).collect::<Vec<_>>().join("\n"))
}
