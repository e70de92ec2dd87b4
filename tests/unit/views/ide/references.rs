//! Tests for "find references" on a resource or data source, which lists the blocks in other stacks
//! that read or manage the same object.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance with
//! its ARN. `realm=` sets a tag that makes it a different object from one with the same ARN in
//! another realm.

use gantrycd_support::fixture::{Fixture, describe_targets};
use gantrycd_views::ide::references;
use indoc::indoc;

/// Stack `web` reads the role that `account` manages. The two state files in `old` have no
/// configuration: one also manages bucket `x`, and the other reads bucket `y`.
const WORKSPACE: &str = indoc! {r#"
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
"#};

/// Returns the references, as `PATH:LINE HEADER`, with the cursor before the first occurrence of
/// `at`. If `include_declaration` is `true`, they also include the resource that manages the
/// object.
#[track_caller]
fn references_at(at: &str, include_declaration: bool) -> Vec<String> {
    let text = WORKSPACE.replacen(at, &format!("$0{at}"), 1);
    assert_ne!(text, WORKSPACE, "{at} is not there");
    let fixture = Fixture::new(&text);
    let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
    let references = references(&snapshot, &path, offset, include_declaration);
    describe_targets(&snapshot, &references)
}

/// The data sources that read the role. `two` is listed once despite having two instances.
const READERS: [&str; 2] = [
    r#"web/main.tf:1 data "aws_iam_role" "one""#,
    r#"web/main.tf:2 data "aws_iam_role" "two""#,
];
const ROLE: &str = r#"account/main.tf:1 resource "aws_iam_role" "r""#;

#[test]
fn references_of_a_resource_are_the_data_sources_that_read_it() {
    assert_eq!(references_at(r#"resource "aws_iam_role""#, false), READERS);
    let with_itself = [&[ROLE][..], &READERS].concat();
    assert_eq!(
        references_at(r#"resource "aws_iam_role""#, true),
        with_itself
    );
}

#[test]
fn references_of_a_data_source_are_all_readers_of_the_same_object() {
    assert_eq!(
        references_at(r#"data "aws_iam_role" "one""#, false),
        READERS
    );
    let with_owner = [&[ROLE][..], &READERS].concat();
    assert_eq!(
        references_at(r#"data "aws_iam_role" "one""#, true),
        with_owner
    );
}

#[test]
fn references_of_a_for_each_resource_include_the_duplicates_and_readers_of_each_instance() {
    // The first state file also manages instance `x`, and the second reads instance `y`.
    let expected = ["old/only.tfstate", "old/readers.tfstate"];
    assert_eq!(
        references_at(r#"resource "aws_s3_bucket""#, false),
        expected
    );
    let bucket = r#"account/main.tf:2 resource "aws_s3_bucket" "b""#;
    let expected = [&[bucket][..], &expected].concat();
    assert_eq!(references_at(r#"resource "aws_s3_bucket""#, true), expected);
}

#[test]
fn block_has_no_references_if_no_other_stack_reads_or_manages_its_object() {
    for text in [
        // No other stack reads or manages the queue.
        r#"resource "aws_sqs_queue""#,
        // One data source is in another realm, and the other has an ignore comment.
        r#"data "aws_iam_role" "other""#,
        r#"data "aws_iam_role" "out""#,
        // The cursor is in the body of the bucket or the role instead of its header.
        "for_each",
        "{}\nresource \"aws_s3",
    ] {
        assert_eq!(references_at(text, true), [""; 0], "{text}");
    }
}
