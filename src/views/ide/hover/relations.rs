//! Words the hover lines that describe how a resource relates to those in other stacks.
//!
//! Another resource may manage the same object, use it, or be used by it. It may also *overlap*
//! with the hovered one, by competing for a slot (such as a bucket's only policy), a list or a
//! parent object. Each line says whether the relationship begins or ends with the next apply,
//! except for overlaps, which explain the conflict instead.

use std::collections::BTreeMap;

use gantrycd_base::text::{capitalize, join_with};
use gantrycd_claims::{Confidence, RowRef, Timing, overlaps_with_keys_of};
use gantrycd_identity::overlap::{OverlapEffect, OverlapRelation};
use gantrycd_plan::Action;

use super::HoverPrinter;
use crate::report::markdown::{code, prose};
use crate::report::{RelatedRow, RowRelation, group_by_phrase};

impl HoverPrinter<'_> {
    /// Describes the resources related to the hovered instances `own`, grouped into lines by the
    /// kind of relationship.
    pub(super) fn describe_related(
        &self,
        own: &[RowRef],
        mut related: Vec<RelatedRow>,
    ) -> Vec<String> {
        related.sort_by_key(|related| related.end.stack());
        let mut lines = Vec::new();
        for (_, rows) in group_by_phrase(&related) {
            match rows[0].relation {
                RowRelation::Overlapping => lines.extend(self.describe_conflicts(own, &rows)),
                _ => lines.push(self.describe_relation(own, &rows)),
            }
        }
        lines
    }

    /// Builds one sentence about `rows`, which must all have the same relation and timing.
    fn describe_relation(&self, own: &[RowRef], rows: &[&RelatedRow]) -> String {
        let first = rows[0];
        let (phrase, links) = (first.phrase(), self.row_links(rows));
        let is_tentative = |row: &RowRef| self.snapshot.row(*row).tentative_claim().is_some();
        let sentence = match (first.shown_timing(), first.relation) {
            (Timing::Always, _) => format!("{phrase} {links}"),
            (Timing::UntilApply, _) => format!("{phrase} {links} until the next apply"),
            (_, RowRelation::Claimant) if !own.is_empty() && own.iter().all(is_tentative) => {
                format!("if this stack is deployed, the object will also be managed by {links}")
            }
            _ if first.confidence.is_possible() => format!("{phrase} {links} after the next apply"),
            (_, RowRelation::Claimant) => {
                format!("will also be managed by {links} after the next apply")
            }
            (_, RowRelation::Used) => format!("will use {links} after the next apply"),
            _ => format!("will be {phrase} {links} after the next apply"),
        };
        capitalize(&sentence)
    }

    /// Describes how `rows` conflict with the hovered instances `own`, with one line per reason.
    fn describe_conflicts(&self, own: &[RowRef], rows: &[&RelatedRow]) -> Vec<String> {
        let mut by_reason: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for related in rows {
            let other = related.end.row();
            let reason = other.and_then(|other| self.explain_conflict(own, other));
            by_reason.entry(reason).or_default().push(*related);
        }
        let lines = by_reason.into_iter().map(|(reason, rows)| {
            let reason = reason.map(|it| format!(": {it}")).unwrap_or_default();
            format!("Conflicts with {}{reason}", self.row_links(&rows))
        });
        lines.collect()
    }

    fn explain_conflict(&self, own: &[RowRef], other: RowRef) -> Option<String> {
        let overlap = overlaps_with_keys_of(&self.snapshot.claims, other).find(|overlap| {
            overlap.causing_row().is_some_and(|cause| {
                let mut consumers = overlap.consumer_rows();
                if cause == other {
                    consumers.any(|consumer| own.contains(&consumer))
                } else {
                    own.contains(&cause) && consumers.any(|consumer| consumer == other)
                }
            })
        })?;
        let used = overlap.overlap_use()?;
        let own_noun = self.snapshot.noun(overlap.causing_row()?);
        let noun = prose(used.rule().noun.unwrap_or(own_noun));
        let is_caused_here = overlap.causing_row() != Some(other);
        let (cause, consumer) = if is_caused_here {
            ("this", "that")
        } else {
            ("that", "this")
        };
        let reason = match overlap.relation()? {
            OverlapRelation::Slot if used.rule().is_range => "their address ranges overlap",
            OverlapRelation::Slot if used.effect == OverlapEffect::Fails => {
                &format!("both declare the same {noun}, and there can be only one")
            }
            OverlapRelation::Slot => &format!("both manage the same {noun}"),
            OverlapRelation::List if used.action == Action::Destroy => &format!(
                "destroying {cause} resource removes every {noun}, including {consumer} one"
            ),
            OverlapRelation::List => &format!(
                "applying {cause} resource removes any {noun} it doesn't declare, including \
                 {consumer} one"
            ),
            OverlapRelation::Parent if is_caused_here => {
                "the next apply destroys or renames this object, which the other stack needs"
            }
            OverlapRelation::Parent => &format!(
                "the next apply there destroys or renames the {noun} that this resource needs"
            ),
            OverlapRelation::Read if is_caused_here => {
                &format!("the next apply removes or renames the {noun} that the other stack reads")
            }
            OverlapRelation::Read => {
                &format!("the next apply there removes or renames the {noun} that this block reads")
            }
        };
        Some(reason.to_owned())
    }
}

/// Says which attributes link two resources, as in "through its `subnet_id`". Returns `None` unless
/// one of the resources uses the other.
pub(super) fn describe_attributes(related: &RelatedRow) -> Option<String> {
    match &related.attributes[..] {
        [] => return None,
        [only] if related.confidence == Confidence::Named && only == "name" => {
            return Some("by name".to_owned());
        }
        _ => {}
    }
    let names = join_with("and", related.attributes.iter().map(code));
    Some(match (related.confidence, related.relation) {
        (Confidence::Named, RowRelation::User) => format!("by name, through its {names}"),
        (Confidence::Named, _) => format!("by name, through {names}"),
        (_, RowRelation::User) => format!("through its {names}"),
        _ => format!("through {names}"),
    })
}
