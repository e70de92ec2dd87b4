//! Keeps lenses, hovers and `explain` from describing harm as the end of a relation between stacks.

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{RowRef, Timing};

use super::{RelatedRow, RowRelation, related_rows};

/// Like [`related_rows`], but a relation holds "until the next apply" only if it ends without harm.
pub(crate) fn lasting_relations(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelatedRow> {
    extend_harmful_ends(snapshot, own, related_rows(snapshot, own))
}

pub(super) fn extend_harmful_ends(
    snapshot: &Snapshot,
    own: &[RowRef],
    mut related: Vec<RelatedRow>,
) -> Vec<RelatedRow> {
    for related in &mut related {
        if related.timing == Timing::UntilApply && ends_with_harm(snapshot, own, related) {
            related.timing = Timing::Always;
        }
    }
    related
}

fn ends_with_harm(snapshot: &Snapshot, own: &[RowRef], related: &RelatedRow) -> bool {
    snapshot.claims.object_keys(related.row).any(|object| {
        let readers = match related.relation {
            RowRelation::Claimant => {
                return snapshot.duplicate_group(&object).is_some_and(|group| {
                    group.harm.is_some()
                        && (group.is_loss() || group.timing() == Timing::UntilApply)
                });
            }
            RowRelation::Reader => &[related.row],
            RowRelation::Owner => own,
            RowRelation::Overlapping => return true,
        };
        let removals = snapshot.claims.removals(&object);
        let mut broken = removals.iter().flat_map(|removal| &removal.broken_readers);
        broken.any(|reader| readers.contains(reader))
    })
}

#[cfg(test)]
mod tests {
    use crate::fixture::hover;

    #[test]
    fn only_a_harmless_end_is_until_the_next_apply() {
        let forget =
            "removed {\n  from = aws_s3_bucket.b\n  lifecycle {\n    destroy = false\n  }\n}";
        for (owner, keyword, prefix, expected) in [
            ("locals {}", "resource", "", "\nAlso claimed by"),
            (
                forget,
                "resource",
                "",
                "\nUntil the next apply: also claimed by",
            ),
            ("locals {}", "data", "data.", "\nOwned by"),
        ] {
            let text = hover(&format!(
                "#- a/main.tf\n{owner}\n\
                 #- a/terraform.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::b\n\
                 #- b/main.tf\n$0{keyword} \"aws_s3_bucket\" \"b\" {{\n  bucket = \"b\"\n}}\n\
                 #- b/terraform.tfstate\n{prefix}aws_s3_bucket.b arn=arn:aws:s3:::b\n"
            ))
            .unwrap();
            assert!(text.contains(expected), "{text}");
        }
    }
}
