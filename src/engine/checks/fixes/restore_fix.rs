//! The quick fix "Restore the recorded name". It undoes an edit that replaces or renames an object.
//!
//! ```hcl
//! # The state has the bucket "acme-logs", so the fix writes `prefix = "acme"`.
//! locals { prefix = "corp" }
//! resource "aws_s3_bucket" "logs" { bucket = "${local.prefix}-logs" }
//! ```
//!
//! A literal can reach many resources. So the fix tries each candidate, and takes the best.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::ResourceType;
use gantrycd_inputs::project::StackId;
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::causes::{LiteralEdit, edited_arguments, literal_edits};

use super::trial::{removed_rows, try_edits};
use super::{Edit, Fix, FixKind, UnsoundState};

/// The maximum number of stacks that may use the edited file. The fix plans each of them.
const MAX_STACKS: usize = 16;

/// The fix is not offered if the stack removes more objects than this. Each object needs a plan.
const MAX_REMOVALS: usize = 100;

/// The edited arguments of a row, each with its recorded text. The list is empty if no edit may
/// restore them.
pub(crate) fn list_restorable_names(snapshot: &Snapshot, at: RowRef) -> Vec<(&str, &str)> {
    let stack = snapshot.stacks.try_plan(at.stack);
    let Some((stack, record)) = stack.and_then(|it| Some((it, it.record(at.row)?))) else {
        return Vec::new();
    };
    // The object may have another name by now, and the recorded one would then replace it.
    if stack.plan.is_some() || UnsoundState::find(snapshot, at.stack).is_some() {
        return Vec::new();
    }
    // The recorded id in place of a reference would keep the row, but not the object with that id.
    let replacement = stack.rows[at.row].change.replacement();
    if replacement.is_some_and(|it| it.origin.is_some()) {
        return Vec::new();
    }
    let edited = edited_arguments(stack, at.row);
    let recorded = &record.row;
    let arguments =
        ResourceType::find(&recorded.address.resource_type).recorded_arguments(recorded);
    let arguments = arguments.into_iter().filter(|it| edited.contains(&it.0));
    arguments
        .filter_map(|(argument, name)| Some((argument, name?)))
        .collect()
}

/// Finds one edit that keeps the object, and removes no other.
pub(crate) fn restore_fix(snapshot: &Snapshot, at: RowRef) -> Option<Fix> {
    let names = list_restorable_names(snapshot, at);
    if names.is_empty() || removed_rows(snapshot.stack(at)).nth(MAX_REMOVALS).is_some() {
        return None;
    }
    let stack = snapshot.stack(at);
    let address = snapshot.planned_address(at);
    let replacement = stack.rows[at.row].change.replacement();
    let is_only_name = names.len() == 1;
    names.into_iter().find_map(|(argument, name)| {
        let mut edits: Vec<_> = literal_edits(stack, address, argument, name)
            .into_iter()
            .filter_map(|literal| edit_literal(snapshot, at.stack, literal))
            .collect();
        let noun = replacement.map_or("name", |_| argument);
        let title = format!("Restore the recorded {noun} {name:?} of {address}");
        if let Some(whole) = replace_argument(snapshot, at, argument, name) {
            let is_inside = |edit: &Edit| {
                edit.location.path == whole.location.path
                    && whole.location.span.contains(edit.location.span)
            };
            // These edits have one effect, so the choice needs no trial. A report limits the later
            // one.
            if is_only_name && edits.iter().all(is_inside) {
                let edit = edits.into_iter().next().unwrap_or(whole);
                return Some(Fix::new(title, vec![edit]).with_kind(FixKind::Restore(at)));
            }
            edits.push(whole);
        }
        let counted = edits
            .into_iter()
            .filter_map(|edit| Some((count_removals_after(snapshot, at, &edit)?, edit)));
        let (_, edit) = counted.min_by_key(|(count, _)| *count)?;
        Some(Fix::new(title, vec![edit]))
    })
}

/// Builds the edit that gives a literal its new text. Returns `None` if a text needs escapes, or is
/// the default of a root variable, which may not count.
fn edit_literal(snapshot: &Snapshot, stack: StackId, literal: LiteralEdit) -> Option<Edit> {
    let LiteralEdit {
        location,
        old_text,
        new_text,
    } = literal;
    let is_default = snapshot.block_at(&location).is_some_and(|block| {
        block.block().keyword == "variable"
            && block.file.path.parent() == Some(&*snapshot.stacks.plan(stack).directory)
    });
    let source = snapshot.source(&location.path)?;
    let is_plain = source.slice(location.span) == old_text
        // A number has no quotes, so it cannot become any text.
        && (old_text.parse::<f64>().is_err() || source.text()[location.span.range().end..].starts_with('"'))
        && !new_text.contains(['"', '\\', '$', '%', '\n']);
    (is_plain && !is_default).then(|| Edit::new(location, new_text))
}

/// Writes the name in place of the whole expression, if the block has no other instance.
fn replace_argument(snapshot: &Snapshot, at: RowRef, argument: &str, name: &str) -> Option<Edit> {
    let resource = snapshot.stack(at).resource(snapshot.row(at).resource_id?);
    let argument = resource.attribute(argument)?;
    let value = snapshot
        .source(&argument.file.path)?
        .slice(argument.value.span);
    let is_single = argument.file.syntax().is_some()
        && !value.starts_with("<<")
        && snapshot.nodes_of_file(argument.file).len() == 1
        && snapshot.instance_count(resource.base())? == 1;
    is_single.then(|| Edit::in_file(argument.file, argument.value.span, string_literal(name)))
}

/// The number of objects that all stacks of the edited file still remove. Returns `None` if the row
/// is among them, or if the edit fails the trial.
fn count_removals_after(snapshot: &Snapshot, at: RowRef, edit: &Edit) -> Option<usize> {
    let stacks = snapshot.stacks_affected_by(&edit.location.path);
    if stacks.len() > MAX_STACKS {
        return None;
    }
    let after = try_edits(snapshot, std::slice::from_ref(edit)).ok()?;
    if removed_rows(after.stack(at)).any(|row| row == at.row) {
        return None;
    }
    let count = |id: StackId| {
        removed_rows(after.stacks.plan(id))
            .collect::<BTreeSet<_>>()
            .len()
    };
    Some(stacks.into_iter().map(count).sum())
}
