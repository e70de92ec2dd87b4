//! Decides whether an edit ends a recorded use, although a part of the argument is unknown.
//!
//! ```hcl
//! resource "aws_lb" "web" {
//!   # Before the edit: concat(var.subnets, ["subnet-0a1b2c3d4e5f60718"])
//!   subnets = var.subnets
//! }
//! ```
//!
//! A state does not show which part of the argument had the id, so the unknown variable could still
//! have it. The older revision shows that the id came from the deleted part, so the use ends.

use std::collections::BTreeSet;

use arcstr::ArcStr;
use gantrycd_identity::Mode;
use gantrycd_language::eval::value_to_json;

use crate::evaluation::{Evaluation, Evaluations, SourceAttribute};
use crate::model::Stack;
use crate::predict::{name_argument, with_evaluations};

use super::found_ids::{has_hash, has_source_hash};
use super::mentioned_ids::RowMention;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum UseEdit {
    /// The part that had the id is gone, and no unknown part is new.
    Ends,
    /// An unknown part is gone, which may have had the id.
    MayEnd,
}

/// The parts of an argument in one revision.
#[derive(Default)]
struct ArgumentParts {
    /// Whether a known part has the id.
    has_id: bool,
    /// The kind and the description of each unknown part that may have the id.
    unknown: BTreeSet<(ArcStr, String)>,
    /// Those of them whose recorded result has the id.
    suppliers: BTreeSet<(ArcStr, String)>,
}

/// Compares the argument of a mention before and after an edit, to see whether the edit ends the
/// use. `versions` are the older and the current version of a stack, with the same state.
pub fn find_use_edit(old: &Stack, new: &Stack, used: &RowMention) -> Option<UseEdit> {
    let [old, new] =
        [old, new].map(|stack| with_evaluations(stack, |it| read_parts(it, stack, used))?);
    let old = old?;
    let new = new?;
    if new.has_id || !old.suppliers.is_disjoint(&new.unknown) {
        return None;
    }
    if (old.has_id || !old.suppliers.is_empty()) && new.unknown.is_subset(&old.unknown) {
        return Some(UseEdit::Ends);
    }
    // An output in place of a parameter is mostly another way to the same id. So is a renamed variable.
    let mut added = new.unknown.difference(&old.unknown);
    let has_old_kinds =
        added.all(|(kind, _)| !kind.is_empty() && old.unknown.iter().any(|(old, _)| old == kind));
    (has_old_kinds && !old.unknown.is_subset(&new.unknown)).then_some(UseEdit::MayEnd)
}

fn read_parts(
    evaluations: &Evaluations,
    stack: &Stack,
    used: &RowMention,
) -> Option<ArgumentParts> {
    let evaluation = evaluations.with_defaults;
    let id = used.mention.id;
    let name = &used.mention.attribute;
    let resource = evaluation.resource_at(stack.rows[used.row].planned_address())?;
    let value = evaluation.argument_or_blocks(&resource, name);
    let mut parts = ArgumentParts {
        has_id: has_hash(&value, id),
        ..ArgumentParts::default()
    };
    if value.is_wholly_known() {
        return Some(parts);
    }
    let sources = evaluation.find_sources_through_templates(&resource, name);
    if sources.is_truncated || evaluations.has_truncated_values() || !resource.block.is_complete() {
        return None;
    }
    parts.has_id |= sources.known.iter().any(|part| has_source_hash(part, id));
    // The id belongs to another stack, so no own resource has it.
    for source in sources
        .attributes
        .iter()
        .filter(|it| it.address.mode == Mode::Data)
    {
        let part = (
            source.address.resource_type.clone(),
            describe_read(evaluation, source)?,
        );
        let result = stack.records().find(|it| it.row.address == source.address);
        if source.names_object()
            && result.is_some_and(|it| it.row.attributes.mentions.iter().any(|it| it.id == id))
        {
            parts.suppliers.insert(part.clone());
        }
        parts.unknown.insert(part);
    }
    let open = sources.open_references.iter();
    parts
        .unknown
        .extend(open.map(|(reference, _)| (ArcStr::new(), format!("{reference:?}"))));
    Some(parts)
}

/// Describes the question of a data source, so that two revisions can be compared. Its label does
/// not count.
fn describe_read(evaluation: &Evaluation, source: &SourceAttribute) -> Option<String> {
    let data = evaluation.resource_at(&source.address)?;
    let question = match name_argument(evaluation, &data) {
        Some((_, name)) => vec![value_to_json(&name)],
        None => data
            .block
            .provider_arguments()
            .iter()
            .map(|name| value_to_json(&evaluation.argument_or_blocks(&data, name)))
            .collect::<Vec<_>>(),
    };
    // `value` and `insecure_value` are one answer, but two outputs of a state are not.
    Some(format!("{question:?} {:?}", source.path.get(1..)))
}
