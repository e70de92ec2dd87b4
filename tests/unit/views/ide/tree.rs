//! Tests for the editor's sidebar tree, which is rendered as text for comparison.
//!
//! Each line is `KIND LABEL: DESCRIPTION`. Users only see the label and description, while the kind
//! selects the icon. In `Stack base: 3 resources`, the kind is `Stack` and the label is `base`. The
//! less obvious kinds are:
//!
//! - `Gaps`: how many resources were compared, with a `Gap` for each reason why others weren't.
//! - `Claims`: the resources that have an identity (an ID plus an optional realm).
//! - `Others`: the resources that don't.
//! - `EndingDuplicate`: a duplicate that the next apply resolves.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance,
//! with its ARN and realm tag.

use std::fmt::Write as _;

use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::ide::tree::{PAGE_SIZE, TreeLine, TreeNode};
use indoc::indoc;

/// Stacks `base` and `shop` manage the same bucket, and `shop` reads the VPC of `base`. Stack `new`
/// has no state, and `aws_thing` is a type whose ID we can't determine.
const WORKSPACE: &str = indoc! {r#"
    #- live/base/main.tf
    resource "aws_vpc" "main" {}
    resource "aws_s3_bucket" "logs" {
      tags = { "gantrycd:resource-identity-realm" = "live" }
    }
    resource "aws_thing" "none" {}
    #- live/base/terraform.tfstate
    aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
    aws_s3_bucket.logs arn=arn:aws:s3:::logs realm=live
    aws_thing.none
    #- live/shop/main.tf
    data "aws_vpc" "main" {}
    resource "aws_s3_bucket" "b" {
      tags = { "gantrycd:resource-identity-realm" = "live" }
    }
    #- live/shop/terraform.tfstate
    data.aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
    aws_s3_bucket.b arn=arn:aws:s3:::logs realm=live
    #- live/new/main.tf
    resource "aws_s3_bucket" "n" {}
"#};

/// Returns the children of a node, for a workspace without findings.
fn children(snapshot: &Snapshot, node: Option<&TreeNode>) -> Vec<TreeLine> {
    gantrycd_views::ide::tree::children(snapshot, &[], node)
}

/// Renders `depth` levels of the tree below `node`, or from the top if that is `None`.
fn render(snapshot: &Snapshot, node: Option<&TreeNode>, depth: usize) -> String {
    let mut out = String::new();
    render_into(snapshot, node, depth, 0, &mut out);
    out
}

fn render_into(
    snapshot: &Snapshot,
    node: Option<&TreeNode>,
    depth: usize,
    indent: usize,
    out: &mut String,
) {
    for item in children(snapshot, node) {
        let TreeLine {
            kind,
            label,
            description,
            ..
        } = &item;
        writeln!(out, "{:indent$}{kind:?} {label}: {description}", "").unwrap();
        if depth > 1 && item.node.is_some() {
            render_into(snapshot, item.node.as_ref(), depth - 1, indent + 2, out);
        }
    }
}

fn stack(name: &str) -> TreeNode {
    TreeNode::Stack(name.to_owned())
}

#[test]
fn sidebar_lists_how_many_resources_were_compared_then_duplicates_then_stacks() {
    let snapshot = Fixture::new(WORKSPACE).snapshot();
    assert_eq!(
        render(&snapshot, None, 3),
        "Gaps Compared: 3 of 5 resources
  Gap No state (stack `live/new`), so at least 1 resource wasn't compared: if a stack is already deployed, import its state with `gantrycd-ls import-state STACK FILE`: 
  Gap No rule for the resource type (aws_thing), so 1 resource wasn't compared: 
Duplicates Duplicates: 1
  Duplicate aws_s3_bucket: logs (arn:aws:s3:::logs in realm live)
    DuplicateResource aws_s3_bucket.logs: live/base
    DuplicateResource aws_s3_bucket.b: live/shop
Stacks Stacks: 3
  Stack base: 3 resources
    Duplicates Duplicates: 1
    Claims With identity: 2
    Others Without identity: 1
    ReadBy Read by: 1 stack
  Stack new: no state
  Stack shop: 2 resources
    Duplicates Duplicates: 1
    Claims With identity: 1
    ReadsFrom Reads from: 1 stack
"
    );
}

#[test]
fn expanding_a_stack_lists_its_duplicates_its_resources_and_the_stacks_that_read_it() {
    let snapshot = Fixture::new(WORKSPACE).snapshot();
    assert_eq!(
        render(&snapshot, Some(&stack("live/base")), 3),
        "Duplicates Duplicates: 1
  Duplicate aws_s3_bucket: logs (arn:aws:s3:::logs in realm live)
    DuplicateResource aws_s3_bucket.logs: live/base
    DuplicateResource aws_s3_bucket.b: live/shop
Claims With identity: 2
  Resource aws_vpc.main: arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
  DuplicateResource aws_s3_bucket.logs: arn:aws:s3:::logs in realm live
Others Without identity: 1
  Resource aws_thing.none: no identity: it has no ARN in the state
ReadBy Read by: 1 stack
  ReadBy live/shop: 1 data source
    Resource aws_vpc.main: read by data.aws_vpc.main
"
    );
    assert_eq!(
        render(
            &snapshot,
            Some(&TreeNode::ReadsFrom("live/shop".to_owned())),
            2
        ),
        "\
ReadsFrom live/base: 1 data source
  DataSource data.aws_vpc.main: reads aws_vpc.main
"
    );
}

#[test]
fn resource_item_has_the_location_of_its_block_and_a_tooltip() {
    let fixture = Fixture::new(WORKSPACE);
    let snapshot = fixture.snapshot();
    let items = children(&snapshot, Some(&TreeNode::Claims("live/base".to_owned())));
    let bucket = &items[1];
    let location = bucket.location.as_ref().unwrap();
    assert_eq!(*location.path, *fixture.path("live/base/main.tf"));
    let text = snapshot.source(&location.path).unwrap().text();
    assert_eq!(
        &text[location.span.range()],
        r#"resource "aws_s3_bucket" "logs""#
    );
    assert_eq!(
        bucket.tooltip,
        "`aws_s3_bucket.logs` in stack `live/base`\narn:aws:s3:::logs in realm live"
    );
}

#[test]
fn items_show_how_the_next_apply_changes_an_identity() {
    // The next apply gives the bucket `b` and the queue an ID tag, removes `gone` from the state
    // and imports `come`.
    let snapshot = Fixture::new(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "b" {
          tags = { "gantrycd:resource-identity" = "b" }
        }
        removed {
          from = aws_s3_bucket.gone
          lifecycle { destroy = false }
        }
        import {
          to = aws_s3_bucket.come
          id = "come"
        }
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity" = "q" }
        }
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::b
        aws_s3_bucket.gone arn=arn:aws:s3:::b
        aws_sqs_queue.q
    "#})
    .snapshot();
    let items = children(&snapshot, Some(&TreeNode::Claims("a".to_owned())));
    let shown: Vec<_> = items
        .iter()
        .map(|line| (&*line.label, &*line.description, &*line.tooltip))
        .collect();
    assert_eq!(
        shown,
        [
            (
                "aws_s3_bucket.b",
                "arn:aws:s3:::b",
                "`aws_s3_bucket.b` in stack `a`\narn:aws:s3:::b\nafter the next apply: b"
            ),
            (
                "aws_s3_bucket.gone",
                "arn:aws:s3:::b",
                indoc! {"
                    `aws_s3_bucket.gone` in stack `a`
                    arn:aws:s3:::b
                    after the next apply: not in the state"}
            ),
            (
                "aws_sqs_queue.q",
                "after the next apply: q",
                "`aws_sqs_queue.q` in stack `a`\nafter the next apply: q"
            ),
            (
                "aws_s3_bucket.come",
                "after the next apply: arn:aws:s3:::come",
                "`aws_s3_bucket.come` in stack `a`\nafter the next apply: arn:aws:s3:::come"
            ),
        ]
    );
    // `b` and `gone` are the same bucket, but only until that apply.
    let duplicates = render(&snapshot, Some(&TreeNode::Duplicates), 1);
    assert_eq!(
        duplicates,
        "EndingDuplicate aws_s3_bucket: b (until the next apply: arn:aws:s3:::b)\n"
    );
}

#[test]
fn duplicate_is_not_shown_as_resolved_if_the_next_apply_destroys_the_object() {
    // The bucket's block was deleted from `a`, so applying `a` would destroy the bucket of `b`.
    let fixture = Fixture::new(indoc! {"
        #- a/main.tf
        locals {}
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::b
        #- b/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::b
    "});
    assert_eq!(
        render(&fixture.snapshot(), Some(&TreeNode::Duplicates), 1),
        "Duplicate aws_s3_bucket: b (arn:aws:s3:::b)\n"
    );
}

#[test]
fn duplicate_is_shown_as_resolved_if_the_next_apply_changes_its_realm() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "b" {
          tags = { "gantrycd:resource-identity-realm" = "test" }
        }
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::b
        #- b/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::b
    "#});
    assert_eq!(
        render(&fixture.snapshot(), Some(&TreeNode::Duplicates), 1),
        "EndingDuplicate aws_s3_bucket: b (until the next apply: arn:aws:s3:::b)\n"
    );
}

/// A state with `count` queues.
fn queues(count: usize) -> String {
    let row = |it| format!("aws_sqs_queue.q[{it}] arn=arn:aws:sqs:eu-west-1:111122223333:q{it}\n");
    (0..count).map(row).collect()
}

#[test]
fn long_list_is_split_into_pages() {
    let state = format!("#- a/terraform.tfstate\n{}", queues(2 * PAGE_SIZE + 1));
    let snapshot = Fixture::new(&state).snapshot();
    let claims = TreeNode::Claims("a".to_owned());
    assert_eq!(
        render(&snapshot, Some(&claims), 1),
        "\
Page 1 to 200: aws_sqs_queue.q[0] … aws_sqs_queue.q[199]
Page 201 to 400: aws_sqs_queue.q[200] … aws_sqs_queue.q[399]
Page 401 to 401: aws_sqs_queue.q[400] … aws_sqs_queue.q[400]
"
    );
    // Returns the items on the page that starts at index `from`.
    let page = |from| {
        children(
            &snapshot,
            Some(&TreeNode::Page(Box::new(claims.clone()), from)),
        )
    };
    let labels = |items: Vec<TreeLine>| items.into_iter().map(|it| it.label).collect::<Vec<_>>();
    let second = labels(page(PAGE_SIZE));
    assert_eq!(second.len(), PAGE_SIZE);
    assert_eq!(second[0], "aws_sqs_queue.q[200]");
    assert_eq!(labels(page(2 * PAGE_SIZE)), ["aws_sqs_queue.q[400]"]);
    assert_eq!(page(3 * PAGE_SIZE), []);

    // A list that fits on one page isn't split.
    let state = format!("#- a/terraform.tfstate\n{}", queues(PAGE_SIZE));
    let snapshot = Fixture::new(&state).snapshot();
    assert_eq!(children(&snapshot, Some(&claims)).len(), PAGE_SIZE);
}

/// Analyzes a workspace of stacks with these names, each with one resource in its state.
fn stacks(names: impl IntoIterator<Item = String>) -> Snapshot {
    let state = |name| format!("#- {name}/terraform.tfstate\naws_thing.r\n");
    let states: String = names.into_iter().map(state).collect();
    Fixture::new(&states).snapshot()
}

#[test]
fn many_stacks_are_grouped_by_directory() {
    // Lists of more than 50 stacks are grouped. A group's description is its number of stacks.
    let names = (0..30).flat_map(|number| {
        [
            format!("live/eu/s{number:02}"),
            format!("test/us/s{number:02}"),
        ]
    });
    let snapshot = stacks(names.chain(["test/lonely".to_owned(), "all".to_owned()]));
    // `Stacks` lists the stacks with a given path prefix, so an empty prefix is the top level.
    assert_eq!(
        render(&snapshot, Some(&TreeNode::Stacks(String::new())), 1),
        "\
Stack all: 1 resource
Stacks live: 30
Stacks test: 31
"
    );
    // A directory that all the stacks share, `eu`, is left out of their labels.
    let live = render(&snapshot, Some(&TreeNode::Stacks("live/".to_owned())), 1);
    assert_eq!(live.lines().count(), 30);
    assert!(live.starts_with("Stack s00: 1 resource\n"), "{live}");
    let test = render(&snapshot, Some(&TreeNode::Stacks("test/".to_owned())), 1);
    assert_eq!(test.lines().next(), Some("Stack lonely: 1 resource"));
    assert_eq!(test.lines().nth(1), Some("Stack us/s00: 1 resource"));
}

#[test]
fn directory_with_a_single_stack_is_shown_as_that_stack_instead_of_a_group() {
    let names = (0..60).map(|it| format!("stacks/s{it:02}/prod"));
    let snapshot = stacks(names);
    let all = render(&snapshot, Some(&TreeNode::Stacks(String::new())), 1);
    assert_eq!(all.lines().count(), 60);
    assert!(all.starts_with("Stack s00/prod: 1 resource\n"), "{all}");
}

#[test]
fn expanding_a_node_that_no_longer_exists_returns_no_children() {
    let snapshot = Fixture::new(WORKSPACE).snapshot();
    let duplicate = |realm: Option<&str>| TreeNode::Duplicate {
        id: "arn:aws:s3:::logs".to_owned(),
        realm: realm.map(str::to_owned),
        resource_type: "aws_s3_bucket".to_owned(),
    };
    // As a control, a node that does exist lists the two buckets.
    assert_eq!(children(&snapshot, Some(&duplicate(Some("live")))).len(), 2);
    for node in [
        // There is no such stack or directory.
        stack("live/gone"),
        TreeNode::Stacks("gone/".to_owned()),
        // The duplicate only exists in the realm `live`.
        duplicate(None),
        duplicate(Some("no realm")),
        // The list of what `live/shop` reads from a stack that doesn't exist.
        TreeNode::Reads {
            reader: "live/shop".to_owned(),
            owner: "live/gone".to_owned(),
            from_reader: true,
        },
        // Pages are never nested.
        TreeNode::Page(
            Box::new(TreeNode::Page(Box::new(TreeNode::Duplicates), 0)),
            0,
        ),
    ] {
        assert_eq!(children(&snapshot, Some(&node)), [], "{node:?}");
    }
}

#[test]
fn empty_groups_are_shown_with_a_count_of_zero() {
    let snapshot = stacks(["a".to_owned()]);
    assert_eq!(
        render(&snapshot, None, 2),
        "Gaps Compared: 0 of 1 resource\n  Gap Missing configuration (stack `a`), so at least 1 \
         resource wasn't compared: \n\
         Duplicates Duplicates: 0\nStacks Stacks: 1\n  Stack a: 1 resource\n"
    );
    let nothing = Fixture::new("#- README.md\n").snapshot();
    assert_eq!(
        render(&nothing, None, 2),
        "Duplicates Duplicates: 0\nStacks Stacks: 0\n"
    );
}

#[test]
fn listing_stacks_does_not_evaluate_cached_stacks_again() {
    let stack = |name| format!("#- {name}/main.tf\nresource \"aws_vpc\" \"v\" {{}}\n");
    let fixture = Fixture::new(&["a", "b"].map(stack).concat());
    let snapshot = fixture.cached_snapshot();
    // Counts the stacks that were planned, meaning evaluated instead of served from the cache.
    let planned = || {
        snapshot
            .stacks
            .iter_lazy()
            .filter_map(|it| it.if_planned())
            .count()
    };
    // List the three top-level groups and the two stacks.
    assert_eq!(children(&snapshot, None).len(), 3);
    assert_eq!(
        children(&snapshot, Some(&TreeNode::Stacks(String::new()))).len(),
        2
    );
    assert_eq!(planned(), 0);
    // Listing the resources of `a` plans only that stack.
    children(&snapshot, Some(&TreeNode::Others("a".to_owned())));
    assert_eq!(planned(), 1);
}
