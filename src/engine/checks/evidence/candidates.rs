//! Ranks the source locations that may be the edit behind a finding, so that a report can point at
//! the line the user changed.
//!
//! ```hcl
//! locals {
//!   team = "shop"
//!   env  = "prod"
//! }
//! resource "aws_s3_bucket" "logs" { bucket = "${local.team}-${local.env}" }
//! ```
//!
//! If this bucket's name changes, the user may have edited either local or the resource itself.
//! Comparing with the state can only suggest which of them are likely. When a base revision is
//! available, the diff shows which were actually edited.

use gantrycd_analysis::{Snapshot, locate_edit};
use gantrycd_base::text::Span;
use gantrycd_claims::RowOrStack;
use gantrycd_identity::template::split_path;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::Likelihood;

use super::anchors::{Anchor, Role};
use crate::model::Finding;
use crate::model::causes::DeletedBlock;

/// A location that may be the edit that caused a finding.
#[derive(Clone)]
pub(crate) struct Candidate<'a> {
    pub(crate) anchor: Anchor<'a>,
    /// The location to show, which is one of the anchor's [lines](Anchor::list_lines).
    pub(crate) line: Location,
    pub(crate) key: CauseKey<'a>,
    /// Whether the location was edited since the base revision.
    pub(crate) is_edited: bool,
}

/// Identifies an edit, so that findings caused by the same edit can be grouped.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum CauseKey<'a> {
    /// The start of a line. Using the whole line makes the elements of an edited list a single
    /// edit.
    Line(Location),
    /// The line where blocks were deleted, which is unrelated to the code that is there now.
    /// Outputs are kept apart from resources, because one help can't cover both.
    Deletion { line: Location, is_output: bool },
    /// A deleted block, which is identified directly because its location is only a substitute.
    Deleted(&'a DeletedBlock),
}

impl CauseKey<'_> {
    pub(crate) fn for_line(snapshot: &Snapshot, Location { path, span }: &Location) -> Self {
        // A cross-stack finding can be older than the current text, so its span may be out of
        // bounds.
        let source = snapshot
            .source(path)
            .filter(|it| span.start as usize <= it.text().len());
        let start = source.map_or(span.start, |it| it.line_start(span.start));
        Self::Line(Location::new(path, Span::empty_at(start as usize)))
    }
}

impl<'a> Candidate<'a> {
    /// Lists a finding's edited locations or, if none was edited, its likely ones. The most likely
    /// comes first.
    pub(crate) fn list(snapshot: &Snapshot, finding: &'a Finding) -> Vec<Self> {
        if !is_attributed(finding) {
            return Vec::from_iter(Self::at_edited_list(snapshot, &Anchor::own(finding)));
        }
        let (mut likely, mut unlikely): (Vec<_>, Vec<_>) =
            Anchor::causes(finding).partition(is_likely);
        if !is_cascaded_change(finding, &likely) {
            // A deleted block remains a likely cause even if every call is confirmed, because it
            // may have been deleted from a module that many stacks call.
            if finding.causes.deleted.is_some()
                || !is_caused_elsewhere(
                    finding,
                    likely.iter().filter(|anchor| is_confirmed(anchor)),
                )
            {
                likely.push(Anchor::own(finding));
            } else {
                unlikely.push(Anchor::own(finding));
            }
        }
        let mut candidates: Vec<_> = likely
            .iter()
            .chain(&unlikely)
            .filter_map(|anchor| Self::at_edit(snapshot, anchor))
            .collect();
        if candidates.is_empty() {
            candidates.extend(likely.into_iter().map(|anchor| Self::new(snapshot, anchor)));
        }
        candidates.dedup_by(|a, b| a.key == b.key);
        candidates
    }

    /// For a finding about an authoritative list in an existing block, returns a candidate at the
    /// first of the list's arguments or nested blocks that was edited since the base revision.
    pub(crate) fn at_edited_list(snapshot: &Snapshot, anchor: &Anchor<'a>) -> Option<Self> {
        let list = anchor
            .finding
            .conflict
            .as_ref()?
            .overlap_use()?
            .rule()
            .list?;
        let (name, _) = split_path(list);
        let block = snapshot.block_at(&anchor.location)?;
        let (header, body) = (block.block().header, block.body());
        let edits = anchor.list_edits(snapshot);
        if edits.first()?.span.start <= header.end {
            return None;
        }
        let arguments = body.attributes.iter().filter(|it| it.name.text == name);
        let blocks = body
            .blocks
            .iter()
            .filter(|it| it.effective_keyword() == name);
        let mut items = arguments
            .map(|it| it.name.span)
            .chain(blocks.map(|it| it.header));
        let line =
            items.find_map(|it| locate_edit(snapshot, &Location::new(&block.file.path, it)))?;
        Some(Self {
            anchor: anchor.clone(),
            key: CauseKey::for_line(snapshot, &line),
            line,
            is_edited: true,
        })
    }

    /// Returns the candidate for an anchor, whether or not it was edited.
    pub(crate) fn for_anchor(snapshot: &Snapshot, anchor: &Anchor<'a>) -> Self {
        Self::at_edit(snapshot, anchor).unwrap_or_else(|| Self::new(snapshot, anchor.clone()))
    }

    fn new(snapshot: &Snapshot, anchor: Anchor<'a>) -> Self {
        let line = anchor
            .replacing_argument()
            .unwrap_or(&anchor.location)
            .clone();
        let key = match anchor.deleted_block() {
            Some(block) => CauseKey::Deleted(block),
            None => CauseKey::for_line(snapshot, &line),
        };
        Self {
            anchor,
            line,
            key,
            is_edited: false,
        }
    }

    /// Returns a candidate at the anchor's edited line, or `None` if the anchor hasn't been edited
    /// since the base revision.
    fn at_edit(snapshot: &Snapshot, anchor: &Anchor<'a>) -> Option<Self> {
        let (key, line) = if let Some(block) = anchor.deleted_block() {
            let line = anchor.locate_deletion(snapshot)?;
            let key = CauseKey::Deletion {
                line: line.clone(),
                is_output: &*block.header[0] == "output",
            };
            (key, line)
        } else {
            let line = anchor
                .replacing_argument()
                .into_iter()
                .chain([&anchor.location])
                .find_map(|text| locate_edit(snapshot, text))?;
            (CauseKey::for_line(snapshot, &line), line)
        };
        Some(Self {
            anchor: anchor.clone(),
            key,
            line,
            is_edited: true,
        })
    }
}

/// Whether a finding is attributed to a change, so that it has candidates.
pub(crate) fn is_attributed(finding: &Finding) -> bool {
    finding.causes.impact.is_some() || !finding.causes.sites.is_empty()
}

/// Whether an anchor is a cause site that the state suggests may be responsible.
pub(crate) fn is_likely(anchor: &Anchor) -> bool {
    matches!(anchor.role, Role::Cause(site) if site.is_likely())
}

/// Whether an anchor is a cause site that the state confirms as responsible.
pub(crate) fn is_confirmed(anchor: &Anchor) -> bool {
    matches!(anchor.role, Role::Cause(site) if site.likelihood == Likelihood::Confirmed)
}

/// Whether the finding's resource only changes because another one does, as when a subnet is
/// replaced along with its VPC.
pub(crate) fn is_cascaded_change(finding: &Finding, causes: &[Anchor]) -> bool {
    finding
        .causes
        .impact
        .as_ref()
        .is_some_and(|impact| impact.root_cause.is_some())
        && finding.parties.len() == 1
        && !causes.is_empty()
        && causes
            .iter()
            .all(|cause| cause.location != finding.location)
}

/// Whether the `confirmed` causes fully explain the finding, so that the resource's own block isn't
/// to blame.
pub(crate) fn is_caused_elsewhere<'a>(
    finding: &Finding,
    confirmed: impl Iterator<Item = &'a Anchor<'a>>,
) -> bool {
    let explained: Vec<RowOrStack> = confirmed
        .filter(|cause| cause.location != finding.location)
        .filter_map(Anchor::party)
        .collect();
    if explained.is_empty() {
        return false;
    }
    let others: Vec<_> = finding
        .parties
        .iter()
        .filter(|party| !explained.contains(party))
        .collect();
    match others[..] {
        [] => true,
        // A single remaining party that didn't cause the conflict would have no problem without the
        // others.
        [owner] => finding
            .conflict
            .as_ref()
            .is_some_and(|it| !it.causes.contains(owner)),
        _ => false,
    }
}
