//! Inlay hints: the short identity behind the header of a block.

use std::path::Path;

use crate::base::text::{Span, capitalize, join_names};
use crate::engine::analysis::Snapshot;
use crate::engine::claims::RowRef;
use crate::identity::Identity;
use crate::views::report::{IdentityStatus, Markup, ResourceReport};

/// A hint behind the header of a block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hint {
    /// The end of the header, in bytes of the file.
    pub offset: u32,
    /// The short identity.
    pub label: String,
    /// The full identity.
    pub(crate) tooltip: String,
}

/// The middle of a longer id is replaced by `…`.
const MAX_CHARACTERS: usize = 48;

/// The hints of the blocks whose headers end within `span` of a file, in order. Without a recorded
/// identity, a hint shows the planned one.
pub fn hints(snapshot: &Snapshot, path: &Path, span: Span) -> Vec<Hint> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let blocks = file.blocks();
    let in_range =
        blocks.filter(|block| block.resource().is_some() && span.touches(block.header.end));
    let hints = in_range.filter_map(|block| {
        let rows = snapshot.rows_of(file, block.id);
        let (labels, mut tooltips): (Vec<String>, Vec<String>) = rows
            .iter()
            .filter_map(|it| label_and_tooltip(snapshot, *it))
            .unzip();
        let first = labels.first()?;
        let has_one_label = labels.iter().all(|label| label == first);
        tooltips.sort_unstable();
        tooltips.dedup();
        Some(Hint {
            offset: block.header.end,
            label: if has_one_label {
                first.clone()
            } else {
                format!("{} identities", tooltips.len())
            },
            tooltip: join_names(tooltips.into_iter(), "\n"),
        })
    });
    hints.collect()
}

/// `None` if the resource has neither a recorded nor a planned identity.
fn label_and_tooltip(snapshot: &Snapshot, row: RowRef) -> Option<(String, String)> {
    let report = ResourceReport::new(snapshot, row);
    let short = shorten_identity(report.identity()?);
    let label = match (report.recorded, report.planned) {
        (IdentityStatus::Claims(_), _) => short,
        (IdentityStatus::Reads(_), _) => format!("reads {short}"),
        (_, Some(IdentityStatus::Reads(_))) => format!("reads {short} after the next apply"),
        _ => format!("{short} after the next apply"),
    };
    let mut lines = Vec::new();
    if report.recorded.identity().is_some() {
        lines.push(report.recorded.describe(Markup::Plain));
    }
    let planned = report.describe_planned(Markup::Plain);
    lines.extend(planned.map(|it| capitalize(&it)));
    Some((label, lines.join("\n")))
}

/// The service and the resource of an ARN, or another id, and the realm.
fn shorten_identity(identity: &Identity) -> String {
    let fields: Vec<&str> = identity.id.splitn(6, ':').collect();
    let id = match fields[..] {
        ["arn", _, service, _, _, resource] => format!("{service}:…:{}", elide_middle(resource)),
        _ => elide_middle(&identity.id),
    };
    match &identity.realm {
        Some(realm) => format!("{id} in realm {realm}"),
        None => id,
    }
}

/// Replaces the middle of a long text by `…`.
fn elide_middle(text: &str) -> String {
    let count = text.chars().count();
    if count <= MAX_CHARACTERS {
        return text.to_owned();
    }
    let half = MAX_CHARACTERS / 2;
    let start = text.chars().take(half);
    let end = text.chars().skip(count - half);
    start.chain(['…']).chain(end).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Fixture;

    const WORKSPACE: &str = r#"
#- a/main.tf
resource "aws_iam_role" "r" {}
resource "aws_s3_bucket" "b" {
  for_each = toset(["x", "y"])
}
resource "aws_sqs_queue" "same" {
  count = 2
}
data "aws_iam_role" "read" {}
resource "aws_sns_topic" "moved" {
  tags = { "gantrycd:resource-identity-realm" = "live" }
}
resource "aws_sns_topic" "out" {
  tags = { "gantrycd:resource-identity" = "null" }
}
resource "aws_acm_certificate" "long" {}
resource "aws_sns_topic" "new" {}
import {
  to = aws_sns_topic.new
  id = "arn:aws:sns:eu-west-1:111122223333:new"
}
resource "aws_sns_topic" "nothing" {}
resource "null_resource" "n" {}
variable "v" {}
#- a/terraform.tfstate
aws_iam_role.r arn=arn:aws:iam::111122223333:role/r realm=live
aws_s3_bucket.b["x"] arn=arn:aws:s3:::x
aws_s3_bucket.b["y"] arn=arn:aws:s3:::y
aws_sqs_queue.same[0] id=mine
aws_sqs_queue.same[1] id=mine
data.aws_iam_role.read arn=arn:aws:iam::111122223333:role/x
aws_sns_topic.moved arn=arn:aws:sns:eu-west-1:111122223333:m
aws_sns_topic.out arn=arn:aws:sns:eu-west-1:111122223333:o
aws_acm_certificate.long arn=arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504-and-more
null_resource.n provider=registry.terraform.io/hashicorp/null
"#;

    /// `line: label | tooltip`, and whether it stands behind the last label.
    fn hints_in(span: impl Fn(&str) -> Span) -> Vec<String> {
        let fixture = Fixture::new(WORKSPACE);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("a/main.tf"));
        let source = snapshot.source(&path).unwrap();
        let hints = hints(&snapshot, &path, span(source.text()));
        let one = |hint: &Hint| {
            let rest = &source.text()[hint.offset as usize..];
            assert!(rest.starts_with(" {"), "{rest}");
            let line = source.position(hint.offset, Default::default()).line + 1;
            format!("{line}: {} | {}", hint.label, hint.tooltip)
        };
        hints.iter().map(one).collect()
    }

    #[test]
    fn the_identity_of_each_block_in_short() {
        let expected = [
            "1: iam:…:role/r in realm live | arn:aws:iam::111122223333:role/r in realm live\n\
             After the next apply: arn:aws:iam::111122223333:role/r",
            "2: 2 identities | arn:aws:s3:::x\narn:aws:s3:::y",
            "5: mine | mine\nAfter the next apply: no identity: the state records no arn",
            "8: reads iam:…:role/x | reads arn:aws:iam::111122223333:role/x",
            "9: sns:…:m | arn:aws:sns:eu-west-1:111122223333:m\n\
             After the next apply: arn:aws:sns:eu-west-1:111122223333:m in realm live",
            "12: sns:…:o | arn:aws:sns:eu-west-1:111122223333:o\n\
             After the next apply: no identity: the tag gantrycd:resource-identity opts this \
             resource out",
            "15: acm:…:certificate/06298432-e80…22-3bcc23aa9504-and-more | arn:aws:acm",
            "16: sns:…:new after the next apply | \
             After the next apply: arn:aws:sns:eu-west-1:111122223333:new",
        ];
        let hints = hints_in(|text| Span::new(0, text.len()));
        assert_eq!(hints.len(), expected.len());
        for (hint, expected) in hints.iter().zip(expected) {
            assert!(hint.starts_with(expected), "{hint}\nnot\n{expected}");
        }
    }

    #[test]
    fn only_where_it_is_asked_for() {
        let one = hints_in(|text| {
            let at = text.find("data").unwrap();
            Span::new(
                at,
                text.find("resource \"aws_sns_topic\" \"moved\"").unwrap(),
            )
        });
        assert_eq!(one.len(), 1);
        assert!(one[0].starts_with("8: reads"));
    }

    #[test]
    fn of_many_identities_ten_are_listed() {
        let mut text = String::from(
            "#- a/main.tf\nresource \"aws_s3_bucket\" \"b\" {\n  count = 12\n}\n\
             #- a/terraform.tfstate\n",
        );
        for number in 0..12 {
            text += &format!("aws_s3_bucket.b[{number}] arn=arn:aws:s3:::b{number:02}\n");
        }
        let fixture = Fixture::new(&text);
        let hints = hints(
            &fixture.snapshot(),
            &fixture.path("a/main.tf"),
            Span::new(0, 99),
        );
        assert_eq!(hints[0].label, "12 identities");
        let tooltip = &hints[0].tooltip;
        assert!(
            tooltip.ends_with("arn:aws:s3:::b09\nand 2 more"),
            "{tooltip}"
        );
    }

    #[test]
    fn long_ids_lose_their_middle() {
        let long = "x".repeat(MAX_CHARACTERS);
        assert_eq!(elide_middle(&long), long);
        let longer = format!("a{}é", "x".repeat(MAX_CHARACTERS - 1));
        let half = "x".repeat(MAX_CHARACTERS / 2 - 1);
        assert_eq!(elide_middle(&longer), format!("a{half}…{half}é"));
    }
}
