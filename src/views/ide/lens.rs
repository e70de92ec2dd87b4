//! Code lenses that show how a block relates to other stacks, such as
//! `read by web; also managed by legacy`.
//!
//! A lens has one part for each relation (`RowRelation`): other resources may read the block's
//! objects through a data source, use their IDs, manage them too or conflict with them, and a data
//! source links to the resource that manages what it reads. [`lens_spans`] lists where the parts
//! are, and [`lens`] computes a part's title and targets on demand.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, count_noun};
use gantrycd_claims::RowRef;
use gantrycd_claims::Timing;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::StackId;

use crate::report::uses::end_name;
use crate::report::{
    BlockObjects, ReadStates, RelatedRow, RowRelation, block_relations_elsewhere,
    relations_elsewhere, timing_prefix,
};

use super::target::{NavigationTarget, related_targets, targets};
use super::{elsewhere, output_readers};

/// The part of a block's code lens that describes one relation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lens {
    /// The byte range of the block's header.
    pub span: Span,
    /// How the targets relate to the block.
    pub relation: RowRelation,
    /// The text to display.
    pub title: String,
    /// Set if all related resources are in one stack, have the same timing and are certain.
    /// [`join_lens_titles`] uses this to merge two parts.
    only_stack: Option<(StackId, Timing)>,
    /// The locations of the related resources, sorted.
    pub targets: Vec<NavigationTarget>,
    /// The URL of the first related resource in another repository.
    pub link: Option<String>,
}

/// Lists the header span and relation of each lens part in a file, without computing the titles,
/// which is expensive.
pub fn lens_spans(snapshot: &Snapshot, path: &Path) -> Vec<(Span, RowRelation)> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let objects: Vec<_> = BlockObjects::list(snapshot, file).collect();
    let spans = objects.iter().flat_map(|(block, objects)| {
        let related = objects.related(snapshot);
        let relations = RowRelation::WITH_LENS
            .into_iter()
            .filter(move |it| related.iter().any(|row| row.relation == *it));
        let state_owner = ReadStates::new(snapshot, &objects.rows).map(|_| RowRelation::Owner);
        (relations.chain(state_owner)).map(|relation| (block.header, relation))
    });
    let outputs = output_readers::lens_spans(snapshot, file).into_iter();
    let mut spans: Vec<_> = spans
        .chain(outputs.map(|span| (span, RowRelation::Reader)))
        .collect();
    if snapshot.claims_elsewhere().is_some() {
        let mut known: HashSet<_> = spans.iter().copied().collect();
        let elsewhere = objects.iter().flat_map(|(block, objects)| {
            let related = match block.keyword {
                "output" => block_relations_elsewhere(snapshot, file, block),
                _ => relations_elsewhere(snapshot, &objects.rows),
            };
            related
                .into_iter()
                .map(move |related| (block.header, related.relation))
        });
        spans.extend(elsewhere.filter(|lens| known.insert(*lens)));
    }
    spans
}

/// Resolves the lens part for `relation` on the block whose header starts at byte `start`. Returns
/// `None` if the block or the relation no longer exists.
pub fn lens(snapshot: &Snapshot, path: &Path, start: u32, relation: RowRelation) -> Option<Lens> {
    let file = snapshot.file(path)?;
    let block = file
        .block_at(start)
        .filter(|block| block.header.start == start)?;
    let here = lens_within_workspace(snapshot, file, &block, relation);
    let mut related = block_relations_elsewhere(snapshot, file, &block);
    related.retain(|it| it.relation == relation);
    if related.is_empty() {
        return here;
    }
    let mut title = elsewhere::lens_title(&related);
    if let Some(here) = &here {
        title = format!("{}; {title}", here.title);
    }
    Some(Lens {
        span: block.header,
        relation,
        only_stack: None,
        title,
        targets: here.map_or_default(|lens| lens.targets),
        link: related.iter().find_map(|it| it.row.url()),
    })
}

/// Joins the parts of a block's lens into one title, such as
/// `read and used by web; also managed by legacy`.
pub fn join_lens_titles(parts: &[Lens]) -> String {
    let mut titles: Vec<_> = parts.iter().map(|part| part.title.clone()).collect();
    if let [first, second, ..] = parts
        && (first.relation, second.relation) == (RowRelation::Reader, RowRelation::User)
        && first.only_stack == second.only_stack
        && let Some((stack, timing)) = first.only_stack
    {
        titles.splice(
            ..2,
            [format!(
                "{}read and used by {}",
                timing_prefix(timing),
                stack.label()
            )],
        );
    }
    titles.join("; ")
}

fn lens_within_workspace(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
    relation: RowRelation,
) -> Option<Lens> {
    let objects = BlockObjects::new(snapshot, file, block);
    let mut only_stack = None;
    let (title, targets) = if block.keyword == "output" {
        output_readers::lens(snapshot, file, block)?
    } else if let Some(states) = ReadStates::new(snapshot, &objects.rows) {
        let title = states.describe(|owner| owner.stack.label());
        (title, targets(snapshot, states.0.into_keys()))
    } else {
        let rows = find_shown_rows(snapshot, &objects, relation)?;
        let first = (rows[0].end.stack(), rows[0].shown_timing());
        if rows
            .iter()
            .all(|it| (it.end.stack(), it.shown_timing()) == first && !it.confidence.is_possible())
        {
            only_stack = Some(first);
        }
        let title = title(snapshot, &objects.rows, relation, &rows);
        (title, related_targets(snapshot, &rows))
    };
    Some(Lens {
        span: block.header,
        relation,
        title,
        only_stack,
        targets,
        link: None,
    })
}

/// Selects the related resource instances that the lens for `relation` lists, or returns `None` if
/// there are none.
fn find_shown_rows(
    snapshot: &Snapshot,
    objects: &BlockObjects,
    relation: RowRelation,
) -> Option<Vec<RelatedRow>> {
    let mut rows = objects.related(snapshot);
    rows.retain(|related| related.relation == relation);
    let is_own = |related: &RelatedRow| related.is_among(snapshot, &objects.rows);
    // The block's own instances only matter if nothing else has this relation to its objects.
    if relation != RowRelation::User && !rows.iter().all(is_own) {
        rows.retain(|it| !is_own(it));
    }
    // A title expresses a single confidence level, so drop merely possible consumers if there are
    // definite ones. The hover lists both.
    if !rows.iter().all(|it| it.confidence.is_possible()) {
        rows.retain(|it| !it.confidence.is_possible());
    }
    (!rows.is_empty()).then_some(rows)
}

/// Returns the stack's name if there is only one, and otherwise a count such as `3 stacks`.
pub(super) fn name_or_count(stacks: &BTreeSet<StackId>) -> String {
    match stacks.first() {
        Some(only) if stacks.len() == 1 => only.label(),
        _ => count_noun(stacks.len(), "stack"),
    }
}

fn title(
    snapshot: &Snapshot,
    own: &[RowRef],
    relation: RowRelation,
    related: &[RelatedRow],
) -> String {
    let timing = related[0].shown_timing();
    let has_one_timing = related
        .iter()
        .all(|related| related.shown_timing() == timing);
    let timing = if has_one_timing {
        timing_prefix(timing)
    } else {
        ""
    };
    let phrase = match relation {
        RowRelation::Claimant
            if related
                .iter()
                .any(|it| own.iter().any(|row| it.end.row() == Some(*row))) =>
        {
            "managed by"
        }
        _ if related.iter().all(|it| it.confidence.is_possible()) => related[0].phrase(),
        _ => relation.phrase(),
    };
    let own_stacks: BTreeSet<StackId> = own.iter().map(|it| it.stack).collect();
    let stacks: BTreeSet<StackId> = related.iter().map(|it| it.end.stack()).collect();
    let other_stacks = &stacks - &own_stacks;
    let who = match related {
        [owner] if relation == RowRelation::Owner => {
            format!(
                "{} → {}",
                owner.end.stack().label(),
                end_name(&owner.end, snapshot)
            )
        }
        _ if !other_stacks.is_empty() => name_or_count(&other_stacks),
        _ if stacks.len() > 1 => count_noun(stacks.len(), "stack"),
        _ => count_noun(related.len(), "resource"),
    };
    format!("{timing}{phrase} {who}")
}
