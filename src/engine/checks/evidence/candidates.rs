//! Ranks the locations that may be the edit behind a finding.
//!
//! ```hcl
//! locals {
//!   team = "shop"
//!   env  = "prod"
//! }
//! resource "aws_s3_bucket" "logs" { bucket = "${local.team}-${local.env}" }
//! ```
//!
//! If the bucket gets a new name, the user may have edited a local or the resource. A state only
//! shows which texts may be the edit. An older revision shows which of them are edited.

use gantrycd_analysis::{Snapshot, locate_edit};
use gantrycd_base::text::Span;
use gantrycd_claims::RowOrStack;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::Likelihood;

use super::anchors::{Anchor, Role};
use crate::model::Finding;
use crate::model::causes::DeletedBlock;

/// A location that may be the edit.
#[derive(Clone)]
pub(crate) struct Candidate<'a> {
    pub(crate) anchor: Anchor<'a>,
    /// The text to show: one of the [lines](Anchor::list_lines) of the location.
    pub(crate) line: Location,
    pub(crate) key: CauseKey<'a>,
    /// Whether the change since a revision has edited it.
    pub(crate) is_edited: bool,
}

/// Equal for the findings of one edit.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum CauseKey<'a> {
    /// The start of a line. The elements of an edited list are one edit.
    Line(Location),
    /// The location is only a substitute for the block.
    Deleted(&'a DeletedBlock),
}

impl CauseKey<'_> {
    pub(crate) fn for_line(snapshot: &Snapshot, Location { path, span }: &Location) -> Self {
        // A finding between stacks can be older than the text.
        let source = snapshot
            .source(path)
            .filter(|it| span.start as usize <= it.text().len());
        let start = source.map_or(span.start, |it| it.line_start(span.start));
        Self::Line(Location::new(path, Span::empty_at(start as usize)))
    }
}

impl<'a> Candidate<'a> {
    /// Lists the edited locations of a finding, or else the likely ones. The likeliest comes first.
    pub(crate) fn list(snapshot: &Snapshot, finding: &'a Finding) -> Vec<Self> {
        if finding.causes.impact.is_none() && finding.causes.sites.is_empty() {
            // It blames no change.
            return Vec::new();
        }
        let (mut likely, mut unlikely): (Vec<_>, Vec<_>) =
            Anchor::causes(finding).partition(is_likely);
        if !is_cascaded_change(finding, &likely) {
            // A module that many stacks call can lose a block, although each call is confirmed.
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

    /// Returns the candidate at the edited line of a site, or `None` if the change since a revision
    /// has not edited the site.
    fn at_edit(snapshot: &Snapshot, anchor: &Anchor<'a>) -> Option<Self> {
        let line = if anchor.deleted_block().is_some() {
            anchor.locate_deletion(snapshot)?
        } else {
            anchor
                .replacing_argument()
                .into_iter()
                .chain([&anchor.location])
                .find_map(|text| locate_edit(snapshot, text))?
        };
        Some(Self {
            anchor: anchor.clone(),
            key: CauseKey::for_line(snapshot, &line),
            line,
            is_edited: true,
        })
    }
}

/// Whether the state points at a cause.
pub(crate) fn is_likely(anchor: &Anchor) -> bool {
    matches!(anchor.role, Role::Cause(site) if site.is_likely())
}

/// Whether the state points only at this cause.
pub(crate) fn is_confirmed(anchor: &Anchor) -> bool {
    matches!(anchor.role, Role::Cause(site) if site.likelihood == Likelihood::Confirmed)
}

/// Whether a resource only changes because another one does, as a subnet does with its VPC.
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

/// Whether the `confirmed` causes explain everything, so that the block of the resource is not to
/// blame.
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
        // A single owner has no problem without the others.
        [owner] => finding
            .conflict
            .as_ref()
            .is_some_and(|it| !it.causes.contains(owner)),
        _ => false,
    }
}
