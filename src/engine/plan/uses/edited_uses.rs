//! Decides whether an edit stops a resource from using another stack's object, even though part of
//! the argument is unknown.
//!
//! ```hcl
//! resource "aws_lb" "web" {
//!   # Before the edit: concat(var.subnets, ["subnet-0a1b2c3d4e5f60718"])
//!   subnets = var.subnets
//! }
//! ```
//!
//! The state doesn't say which part of the argument supplied the subnet ID, so the unknown variable
//! could still contain it. Comparing with the base revision shows that the ID came from the deleted
//! part, so the resource stops using the subnet.

use std::collections::BTreeSet;

use arcstr::ArcStr;
use gantrycd_identity::Mode;
use gantrycd_language::eval::value_to_json;

use crate::evaluation::{Evaluation, Evaluations, SourceAttribute};
use crate::model::Stack;
use crate::predict::{name_argument, with_evaluations};

use super::found_ids::{has_hash, has_source_hash};
use super::mentioned_ids::RowMention;

/// How an edit to a partly unknown argument affects its use of an ID.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum UseEdit {
    /// The part that supplied the ID was removed, and no unknown part was added.
    Ends,
    /// An unknown part was removed, and it may have supplied the ID.
    MayEnd,
}

/// The parts that make up an argument's value in one revision.
#[derive(Default)]
struct ArgumentParts {
    /// Whether a known part contains the ID.
    has_id: bool,
    /// The unknown parts that may contain the ID, each as a data source type (empty for other
    /// references) and a description.
    unknown: BTreeSet<(ArcStr, String)>,
    /// The subset of `unknown` whose result in the state contains the ID.
    suppliers: BTreeSet<(ArcStr, String)>,
}

/// Compares the argument that mentions an ID before and after an edit, to see whether the edit
/// removes the ID. `old` and `new` are two versions of one stack with the same state.
///
/// Returns `None` if there is no evidence that it does.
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
    // Switching to another kind of source, such as from a parameter to an output, usually just
    // fetches the same ID another way. So does renaming a variable.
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
    // Only data sources matter: the ID belongs to another stack, so none of this stack's resources
    // can supply it.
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

/// Describes what a data source looks up, in a form that can be compared between revisions. The
/// block's own name is ignored.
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
    // Skip the attribute name but keep the keys below it: `value` and `insecure_value` are the same
    // result, but two outputs of one state aren't.
    Some(format!("{question:?} {:?}", source.path.get(1..)))
}
