//! Tests for the inlay hints that show an abbreviated identity after each block's header. An
//! identity is an object's ID, usually its ARN, plus an optional realm.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance.
//! There, `arn=` sets its ARN, and `id=` and `realm=` set the gantrycd tags that override the ID
//! and name the realm.

use gantrycd_base::text::Span;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::ide::Hint;
use gantrycd_views::ide::hints;
use indoc::indoc;

/// A stack with one block for each kind of hint. The first test explains them in order.
const WORKSPACE: &str = indoc! {r#"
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
"#};

/// Formats each hint as `LINE: LABEL | TOOLTIP`, and checks that it follows the block's last label.
/// `span` selects the requested range from the file's text.
fn hints_in(span: impl Fn(&str) -> Span) -> Vec<String> {
    let fixture = Fixture::new(WORKSPACE);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("a/main.tf"));
    let source = snapshot.source(&path).unwrap();
    let hints = hints(&snapshot, &path, span(source.text()));
    let describe = |hint: &Hint| {
        let rest = &source.text()[hint.offset as usize..];
        assert!(rest.starts_with(" {"), "{rest}");
        let line = source.position(hint.offset, Default::default()).line + 1;
        format!("{line}: {} | {}", hint.label, hint.tooltip)
    };
    hints.iter().map(describe).collect()
}

#[test]
fn each_block_shows_its_abbreviated_identity_with_details_in_the_tooltip() {
    // Each string is the start of `LINE: LABEL | TOOLTIP`. The label shows the identity in the
    // state, and the tooltip adds how the next apply changes it.
    let expected = [
        // The role's realm tag is in the state but not in the code, so the next apply removes it.
        "1: iam:…:role/r in realm live | arn:aws:iam::111122223333:role/r in realm live\n\
         After the next apply: arn:aws:iam::111122223333:role/r",
        // Instances with different identities are counted.
        "2: 2 identities | arn:aws:s3:::x\narn:aws:s3:::y",
        // Both queues have the ID tag `mine` in the state. The next apply removes it too.
        "5: mine | mine\nAfter the next apply: no identity: it has no ARN in the state",
        "8: reads iam:…:role/x | reads arn:aws:iam::111122223333:role/x",
        // These two topics gain a realm and an opt-out in the next apply.
        "9: sns:…:m | arn:aws:sns:eu-west-1:111122223333:m\n\
         After the next apply: arn:aws:sns:eu-west-1:111122223333:m in realm live",
        "12: sns:…:o | arn:aws:sns:eu-west-1:111122223333:o\n\
         After the next apply: no identity: the `gantrycd:resource-identity` tag opts this \
         resource out",
        // A long ID is elided in the middle.
        "15: acm:…:certificate/06298432-e80…22-3bcc23aa9504-and-more | arn:aws:acm",
        // This topic is about to be imported. The remaining blocks have no identity, so no hint.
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
fn hints_are_limited_to_the_requested_range() {
    // Request only the line of the data source.
    let hints = hints_in(|text| {
        let start = text.find("data").unwrap();
        let next_block = text.find(r#"resource "aws_sns_topic" "moved""#).unwrap();
        Span::new(start, next_block)
    });
    assert_eq!(hints.len(), 1);
    assert!(hints[0].starts_with("8: reads"));
}

#[test]
fn tooltip_lists_ten_identities_and_counts_the_rest() {
    let mut text = String::from(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "b" {
          count = 12
        }
        #- a/terraform.tfstate
    "#});
    for number in 0..12 {
        text += &format!("aws_s3_bucket.b[{number}] arn=arn:aws:s3:::b{number:02}\n");
    }
    let fixture = Fixture::new(&text);
    let hints = hints(
        &fixture.snapshot(),
        &fixture.path("a/main.tf"),
        Span::new(0, text.len()),
    );
    assert_eq!(hints[0].label, "12 identities");
    let tooltip = &hints[0].tooltip;
    assert!(
        tooltip.ends_with("arn:aws:s3:::b09\nand 2 more"),
        "{tooltip}"
    );
}

#[test]
fn long_ids_are_elided_in_the_middle() {
    use gantrycd_base::text::elide_middle;
    assert_eq!(elide_middle("abcdé", 5), "abcdé");
    assert_eq!(elide_middle("abcdeé", 5), "ab…eé");
}
