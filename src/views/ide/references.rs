//! References of a resource, a module call or a unit: the blocks that read, use or claim its objects.

use std::path::Path;

use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::identity::Mode;
use crate::language::eval::Location;
use crate::views::report::{BlockObjects, RowRelation, list_state_readers, related_rows};

use super::definition::{declared_owners_at, owners_of_block};
use super::target::{NavigationTarget, related_targets, sorted_targets, targets};

/// The references of the block whose header byte `offset` of a file touches, sorted. For a data
/// source: all readers of the object that it reads. With `declaration` also the block itself, or the
/// owners of that object.
pub fn references(
    snapshot: &Snapshot,
    path: &Path,
    offset: u32,
    declaration: bool,
) -> Vec<NavigationTarget> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    if let Some(repository) = snapshot.github().of_file(path) {
        return super::github::references(repository, path, offset, declaration);
    }
    if let Some((_, owners)) = declared_owners_at(snapshot, file, offset) {
        let mut found = related_targets(snapshot, &list_state_readers(snapshot, &owners));
        found.extend(targets(
            snapshot,
            owners.into_iter().filter(|_| declaration),
        ));
        found.sort();
        return found;
    }
    let block = file.block_at(offset);
    let Some(block) = block.filter(|it| it.header.touches(offset) && it.keyword != "output") else {
        return super::output_readers::references(snapshot, file, offset, declaration)
            .unwrap_or_default();
    };
    let is_data = matches!(block.resource(), Some((Mode::Data, ..)));
    let (mut related, declared) = if is_data {
        let owners = owners_of_block(snapshot, file, &block);
        (related_rows(snapshot, &owners), owners)
    } else {
        let objects = BlockObjects::new(snapshot, file, &block);
        (objects.related(snapshot), objects.rows)
    };
    related.retain(|it| {
        (it.relation == RowRelation::Reader || !is_data) && !it.is_among(snapshot, &declared)
    });
    let mut locations = Vec::from_iter(related.iter().filter_map(|it| it.end.location(snapshot)));
    if declaration && !related.is_empty() {
        // A call or a unit declares itself, and not each of its resources.
        if declared.is_empty() || block.resource().is_none() {
            locations.push(Location::new(&file.path, block.header));
        } else {
            let rows = declared.iter();
            locations.extend(rows.filter_map(|row| snapshot.target_location(*row)));
        }
    }
    sorted_targets(snapshot, locations.into_iter())
}

/// The victims of the findings at byte `offset` of their file, sorted. They stand in for the
/// references of a deleted block. The finding of such a block matches anywhere in its line.
pub(crate) fn victims_at<'a>(
    snapshot: &Snapshot,
    findings: impl Iterator<Item = &'a Finding>,
    offset: u32,
) -> Vec<NavigationTarget> {
    let is_at_cursor = |finding: &&Finding| {
        let (span, source) = (
            finding.location.span,
            snapshot.source(&finding.location.path),
        );
        span.touches(offset)
            || span.range().is_empty()
                && source.is_some_and(|it| it.line_start(offset) == span.start)
    };
    let findings = findings.filter(is_at_cursor);
    sorted_targets(
        snapshot,
        findings.flat_map(|it| victim_locations(snapshot, it)),
    )
}

/// The findings can be older than the snapshot, so their rows are not looked up.
fn victim_locations(snapshot: &Snapshot, finding: &Finding) -> Vec<Location> {
    let Some(conflict) = &finding.conflict else {
        return Vec::new();
    };
    if conflict.duplicate_key().is_some() {
        let related = finding.related.iter().filter(|_| finding.is_cause());
        return related.map(|it| it.location.clone()).collect();
    }
    let is_at_cause = conflict.causes.contains(&finding.parties[0]);
    let victims = conflict.victims.iter().filter(|_| is_at_cause);
    let locations = victims.filter_map(|victim| {
        let location = victim.location.clone()?;
        let block = snapshot
            .block_at(&location)
            .filter(|_| victim.party.row().is_some());
        Some(block.map_or(location, |block| block.header_location()))
    });
    locations.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Fixture, describe_targets};

    const WORKSPACE: &str = r#"
#- account/terraform.tfstate
aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
aws_s3_bucket.b["x"] arn=arn:aws:s3:::x
aws_s3_bucket.b["y"] arn=arn:aws:s3:::y
aws_sqs_queue.alone arn=arn:aws:sqs:eu-west-1:111122223333:q
#- account/main.tf
resource "aws_iam_role" "r" {}
resource "aws_s3_bucket" "b" {
  for_each = toset(["x", "y"])
}
resource "aws_sqs_queue" "alone" {}
#- old/only.tfstate
aws_s3_bucket.mine arn=arn:aws:s3:::x
#- old/readers.tfstate
data.aws_s3_bucket.y arn=arn:aws:s3:::y
#- web/terraform.tfstate
data.aws_iam_role.one arn=arn:aws:iam::111122223333:role/r
data.aws_iam_role.two[0] arn=arn:aws:iam::111122223333:role/r
data.aws_iam_role.two[1] arn=arn:aws:iam::111122223333:role/r
data.aws_iam_role.other arn=arn:aws:iam::111122223333:role/r realm=live
data.aws_iam_role.out arn=arn:aws:iam::111122223333:role/r
#- web/main.tf
data "aws_iam_role" "one" {}
data "aws_iam_role" "two" {
  count = 2
}
data "aws_iam_role" "other" {}
# gantrycd:resource-identity: ignore=true
data "aws_iam_role" "out" {}
"#;

    #[track_caller]
    fn references_at(at: &str, declaration: bool) -> Vec<String> {
        let text = WORKSPACE.replacen(at, &format!("$0{at}"), 1);
        assert_ne!(text, WORKSPACE, "{at} is not there");
        let fixture = Fixture::new(&text);
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let references = references(&snapshot, &path, offset, declaration);
        describe_targets(&snapshot, &references)
    }

    const READERS: [&str; 2] = [
        "web/main.tf:1 data \"aws_iam_role\" \"one\"",
        "web/main.tf:2 data \"aws_iam_role\" \"two\"",
    ];
    const ROLE: &str = "account/main.tf:1 resource \"aws_iam_role\" \"r\"";

    #[test]
    fn a_resource_has_its_readers() {
        assert_eq!(references_at("resource \"aws_iam_role\"", false), READERS);
        let with_itself = [&[ROLE][..], &READERS].concat();
        assert_eq!(
            references_at("resource \"aws_iam_role\"", true),
            with_itself
        );
    }

    #[test]
    fn a_data_source_has_the_readers_of_the_same_object() {
        assert_eq!(
            references_at("data \"aws_iam_role\" \"one\"", false),
            READERS
        );
        let with_owner = [&[ROLE][..], &READERS].concat();
        assert_eq!(
            references_at("data \"aws_iam_role\" \"one\"", true),
            with_owner
        );
    }

    #[test]
    fn a_duplicate_lists_the_other_claimants_of_all_instances() {
        let expected = ["old/only.tfstate", "old/readers.tfstate"];
        assert_eq!(references_at("resource \"aws_s3_bucket\"", false), expected);
        let bucket = "account/main.tf:2 resource \"aws_s3_bucket\" \"b\"";
        let expected = [&[bucket][..], &expected].concat();
        assert_eq!(references_at("resource \"aws_s3_bucket\"", true), expected);
    }

    #[test]
    fn no_references_without_a_dependency_or_duplicate() {
        for text in [
            "resource \"aws_sqs_queue\"",
            "data \"aws_iam_role\" \"other\"",
            "data \"aws_iam_role\" \"out\"",
            "for_each",
            "{}\nresource \"aws_s3",
        ] {
            assert_eq!(references_at(text, true), [""; 0], "{text}");
        }
    }
}
