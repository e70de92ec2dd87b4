//! Builds the fix that adds arguments to `ignore_changes` when an import can't read their values.
//! Without it, the apply that imports the object would also replace it or overwrite a secret.
//!
//! ```hcl
//! resource "aws_db_instance" "main" {
//!   snapshot_identifier = "seed"
//!
//!   # An import cannot read `snapshot_identifier`, so the apply would replace the object.
//!   # Edits of an ignored argument have no effect.
//!   lifecycle {
//!     ignore_changes = [snapshot_identifier]
//!   }
//! }
//! ```
//!
//! The fix writes the comment and the `lifecycle` block, or extends an existing block.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Source, Span, join_with};
use gantrycd_identity::{Address, ImportEffect};
use gantrycd_inputs::config::{ConfigFile, MergedBlock};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{ExpressionKind, NestedBlock};
use gantrycd_plan::{Stack, UnimportedArgumentRisk};

use super::forget_fix::{append_lines, can_write_blocks_to, write_lines};
use super::{Edit, indent_before};
use crate::model::steps::Recipe;

/// Why the fix can't add `ignore_changes` to a block.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
pub(crate) enum IgnoreRefusal {
    #[error(
        "an import cannot read {0}, and the fix can't edit this block because it is downloaded, \
         generated, overridden or in JSON; add `ignore_changes` at its source, or see {recipe}",
        recipe = Recipe::MoveByHand
    )]
    NotEditable(String),
    #[error(
        "an import cannot read {0}, and `ignore_changes` would also freeze that value in {1}, \
         which uses the same module. See {recipe}",
        recipe = Recipe::MoveByHand
    )]
    SharedSecret(String, StackId),
}

/// The arguments to ignore, keyed by the location of their block's header, so that all instances of
/// a block share one entry.
#[derive(Default)]
pub(crate) struct IgnoredArguments<'a> {
    blocks: BTreeMap<Location, (&'a MergedBlock, Vec<UnimportedArgumentRisk>)>,
}

impl<'a> IgnoredArguments<'a> {
    /// Records that the block declaring `address` must ignore the `unread` arguments.
    ///
    /// # Errors
    ///
    /// Fails if the block can't be edited, or if ignoring an argument would freeze a secret for
    /// another stack that uses the same module.
    pub(crate) fn add(
        &mut self,
        snapshot: &Snapshot,
        stack: &'a Stack,
        address: &Address,
        unread: &[UnimportedArgumentRisk],
    ) -> Result<(), IgnoreRefusal> {
        if unread.is_empty() {
            return Ok(());
        }
        let names = || describe_paths(unread.iter());
        let block = find_block(stack, address).filter(|block| {
            let file = &block.base().file;
            !block.has_overrides()
                && can_write_blocks_to(snapshot, file)
                && !snapshot.is_generated_in_memory(&file.path)
                && write_entries(block, unread).is_some()
        });
        let block = block.ok_or_else(|| IgnoreRefusal::NotEditable(names()))?;
        // Ignoring an argument that is only used at creation costs the module's other callers
        // nothing. Ignoring a secret, however, would stop them from changing it.
        let mut users = snapshot.stacks_of(&block.base().file).into_iter();
        let is_other = |user: &StackId| snapshot.stacks.lazy(*user).directory != stack.directory;
        if has_effect(unread, ImportEffect::Overwrites)
            .next()
            .is_some()
            && let Some(other) = users.find(is_other)
        {
            return Err(IgnoreRefusal::SharedSecret(names(), other));
        }
        let entry = self.blocks.entry(block.base().header_location());
        entry.or_insert((block, Vec::new())).1.extend(unread);
        Ok(())
    }

    pub(crate) fn into_edits(self) -> Vec<Edit> {
        let edits = self
            .blocks
            .into_values()
            .filter_map(|(block, unread)| write_entries(block, &unread));
        edits.flatten().collect()
    }
}

/// Formats the argument names for a message, such as `` `a` and `b` ``.
pub(crate) fn describe_paths<'a>(
    unread: impl Iterator<Item = &'a UnimportedArgumentRisk>,
) -> String {
    let paths: BTreeSet<_> = unread.map(|used| used.argument.path).collect();
    join_with("and", paths.iter().map(|path| format!("`{path}`")))
}

/// Formats the arguments as `ignore_changes` entries, such as `a, b[0].c`.
pub(crate) fn list_entries(unread: &[UnimportedArgumentRisk]) -> String {
    find_entries(unread)
        .into_iter()
        .collect::<Vec<_>>()
        .join(", ")
}

fn find_entries(unread: &[UnimportedArgumentRisk]) -> BTreeSet<&'static str> {
    unread
        .iter()
        .flat_map(|used| used.argument.ignore_entries())
        .collect()
}

fn has_effect(
    unread: &[UnimportedArgumentRisk],
    effect: ImportEffect,
) -> impl Iterator<Item = &UnimportedArgumentRisk> {
    (unread.iter()).filter(move |used| used.argument.rule.effect == effect)
}

fn find_block<'a>(stack: &'a Stack, address: &Address) -> Option<&'a MergedBlock> {
    let module = stack.node_module(stack.tree.as_ref()?.find(&address.module)?);
    module.resource(address.mode, &address.resource_type, &address.name)
}

/// Builds the HCL comment that explains why the `ignore_changes` entries are needed.
fn write_comment(unread: &[UnimportedArgumentRisk]) -> String {
    let mut comment = String::new();
    for (effect, harm) in [
        (ImportEffect::Replaces, "replace the object"),
        (ImportEffect::Overwrites, "overwrite the current value"),
    ] {
        let uses: Vec<_> = has_effect(unread, effect).collect();
        if uses.is_empty() {
            continue;
        }
        let (reads, does) = if uses.iter().all(|used| used.argument.rule.may) {
            ("may not", "could")
        } else {
            ("cannot", "would")
        };
        let paths = describe_paths(uses.into_iter());
        comment += &format!("# An import {reads} read {paths}, so the apply {does} {harm}.\n");
    }
    comment + "# Edits of an ignored argument have no effect."
}

/// Adds the missing entries to `ignore_changes`, along with a comment. The comment goes above
/// `lifecycle`, where it can't affect how `fmt` aligns the arguments.
fn write_entries(block: &MergedBlock, unread: &[UnimportedArgumentRisk]) -> Option<Vec<Edit>> {
    let file = &block.base().file;
    let body = block.base().body();
    let mut entries = find_entries(unread);
    entries.retain(|entry| !block.may_ignore_path(entry));
    let comment = write_comment(unread);
    let entries = entries.into_iter().collect::<Vec<_>>().join(", ");
    let Some(lifecycle) = body.blocks("lifecycle").next() else {
        let lines = format!("{comment}\nlifecycle {{\n  ignore_changes = [{entries}]\n}}");
        return Some(vec![append_lines(block.base(), &lines)?]);
    };
    let start = Span::empty_at(lifecycle.header.start as usize);
    let indent = indent_before(file.source(), start.start)?;
    let comment = (comment + "\n").replace('\n', &format!("\n{indent}"));
    let mut edits = vec![write_lines(file, start, &comment)];
    let Some(list) = lifecycle.body.attribute("ignore_changes") else {
        edits.extend(add_argument(file, lifecycle, indent, &entries)?);
        return Some(edits);
    };
    let ExpressionKind::Tuple(elements) = &list.kind else {
        return None;
    };
    let inside = Span::empty_at(list.span.start as usize + 1);
    let text = match elements.first() {
        None => entries,
        Some(first) => match indent_before(file.source(), first.span.start) {
            Some(indent) => format!("\n{indent}{entries},"),
            None => format!("{entries}, "),
        },
    };
    edits.push(write_lines(file, inside, &text));
    Some(edits)
}

/// Inserts `ignore_changes` at the top of an existing `lifecycle` block. A blank line after it
/// preserves the alignment of the other arguments.
fn add_argument(
    file: &ConfigFile,
    lifecycle: &NestedBlock,
    indent: &str,
    entries: &str,
) -> Option<Vec<Edit>> {
    let source = file.source();
    let inside = find_after(source, lifecycle.header.end, '{')? + 1;
    let line = format!("\n{indent}  ignore_changes = [{entries}]\n");
    let rest = &source.text()[inside..];
    let rest_of_line = rest.lines().next().unwrap_or_default();
    let first = lifecycle.body.attributes.first();
    if let Some(only) = first.filter(|it| indent_before(source, it.name.span.start).is_none()) {
        // A single-line block can only hold one argument, so expand it.
        let before = Span::new(inside, only.name.span.start as usize);
        let close = find_after(source, only.value.span.end, '}')?;
        let after = Span::new(only.value.span.end as usize, close);
        return Some(vec![
            write_lines(file, before, &format!("{line}\n{indent}  ")),
            write_lines(file, after, &format!("\n{indent}")),
        ]);
    }
    if rest_of_line.trim_start().starts_with('}') {
        let blank = Span::new(inside, find_after(source, inside as u32, '}')?);
        return Some(vec![write_lines(file, blank, &format!("{line}{indent}"))]);
    }
    let line_end = Span::empty_at(inside + rest_of_line.len());
    Some(vec![write_lines(file, line_end, &line)])
}

/// Returns the offset of `wanted` if it is the first non-whitespace character at or after `offset`.
fn find_after(source: &Source, offset: u32, wanted: char) -> Option<usize> {
    let text = source.text();
    let rest = text[offset as usize..].trim_start();
    rest.starts_with(wanted).then(|| text.len() - rest.len())
}
