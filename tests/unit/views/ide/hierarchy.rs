//! Tests for the call hierarchy, which we use to show dependencies between stacks: a stack "calls"
//! the stacks whose objects its data sources read.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance with
//! its ARN.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_support::fixture::{Fixture, TWO_STACKS, describe_targets};
use gantrycd_views::ide::{RelatedStack, owner_stacks, reader_stacks, stacks_at};
use indoc::{formatdoc, indoc};

/// Stack `web` reads two roles from stack `account`, and a VPC from `network/only`, which is a
/// state file without configuration.
const WORKSPACE: &str = indoc! {r#"
    #- account/terraform.tfstate
    aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
    aws_iam_role.s arn=arn:aws:iam::111122223333:role/s
    #- account/main.tf
    resource "aws_iam_role" "r" {}
    resource "aws_iam_role" "s" {}
    #- network/only.tfstate
    aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
    #- web/terraform.tfstate
    data.aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
    data.aws_iam_role.s arn=arn:aws:iam::111122223333:role/s
    data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
    #- web/data.tf
    data "aws_iam_role" "s" {}
    data "aws_iam_role" "r" {}
    #- web/main.tf
    data "aws_vpc" "v" {}
    resource "aws_sqs_queue" "q" {}
    locals {}
"#};

/// Formats each related stack as `STACK at TARGET, via CALL SITES`. The target is the
/// `PATH:LINE HEADER` that the editor opens, and the call sites are the headers of data sources.
///
/// The call sites are quoted from `caller_file`, or from the target's file if that is `None`.
fn describe(
    snapshot: &Snapshot,
    caller_file: Option<&Path>,
    stacks: &[RelatedStack],
) -> Vec<String> {
    let describe_one = |related: &RelatedStack| {
        let target = describe_targets(snapshot, std::slice::from_ref(&related.target)).remove(0);
        let path = caller_file.unwrap_or(&related.target.location.path);
        let text = |span: &Span| {
            let source = snapshot.source(path).unwrap();
            source.slice(*span).to_owned()
        };
        let call_sites: Vec<_> = related.data_sources.iter().map(text).collect();
        let stack = related.stack.name();
        format!("{stack} at {target}, via {}", call_sites.join(" and "))
    };
    stacks.iter().map(describe_one).collect()
}

#[test]
fn call_hierarchy_in_a_shared_module_starts_at_every_stack_that_uses_the_module() {
    // In `TWO_STACKS`, stacks `a` and `b` both call the module in `m`.
    let text = formatdoc! {r#"
        {TWO_STACKS}#- m/main.tf
        resource "aws_sqs_queue" "q" {{}}
    "#};
    let fixture = Fixture::new(&text);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("m/main.tf"));
    let in_header = "res".len() as u32;
    let (stacks, target) = stacks_at(&snapshot, &path, in_header).unwrap();
    let names = stacks.iter().map(|stack| stack.name());
    assert_eq!(names.collect::<Vec<_>>(), ["a", "b"]);
    let header = r#"m/main.tf:1 resource "aws_sqs_queue" "q""#;
    assert_eq!(describe_targets(&snapshot, &[target]), [header]);
    // Later requests identify a stack by name, so the name must lead back to the same stack.
    assert_eq!(snapshot.stack_id("b"), Some(stacks[1]));
    assert_eq!(snapshot.stack_id("c"), None);
    // The block's body doesn't start a hierarchy.
    let body = snapshot.source(&path).unwrap().text().find('{').unwrap();
    assert_eq!(stacks_at(&snapshot, &path, body as u32), None);
}

#[test]
fn incoming_calls_of_a_stack_are_the_stacks_that_read_its_objects() {
    let fixture = Fixture::new(WORKSPACE);
    let snapshot = fixture.snapshot();
    let readers = |name| {
        let stack = snapshot.stack_id(name).unwrap();
        describe(&snapshot, None, &reader_stacks(&snapshot, stack))
    };
    assert_eq!(
        readers("account"),
        [concat!(
            r#"web at web/data.tf:1 data "aws_iam_role" "s", "#,
            r#"via data "aws_iam_role" "s" and data "aws_iam_role" "r""#,
        )]
    );
    assert_eq!(
        readers("network/only"),
        [r#"web at web/main.tf:1 data "aws_vpc" "v", via data "aws_vpc" "v""#]
    );
    assert_eq!(readers("web"), [""; 0]);
}

#[test]
fn outgoing_calls_of_a_stack_are_the_stacks_whose_objects_it_reads() {
    let fixture = Fixture::new(WORKSPACE);
    let snapshot = fixture.snapshot();
    let web = snapshot.stack_id("web").unwrap();
    let path = fixture.path("web/data.tf");
    // LSP requires all call sites to be in one file, here `data.tf`. For data sources in other
    // files, a fallback span is shown instead, for which we pass the file's first word.
    let fallback = Span::new(0, "data".len());
    let owners = owner_stacks(&snapshot, web, &path, fallback);
    assert_eq!(
        describe(&snapshot, Some(&path), &owners),
        [
            concat!(
                r#"account at account/main.tf:1 resource "aws_iam_role" "r", "#,
                r#"via data "aws_iam_role" "s" and data "aws_iam_role" "r""#,
            ),
            // The VPC's data source is in `main.tf`, so this shows the fallback.
            "network/only at network/only.tfstate, via data",
        ]
    );
    // `account` has no data sources.
    let account = snapshot.stack_id("account").unwrap();
    assert_eq!(
        owner_stacks(&snapshot, account, &path, Span::empty_at(0)),
        []
    );
}
