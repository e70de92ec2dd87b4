//! Tests that hovers, code lenses, references and the sidebar tree show when a resource refers to
//! another stack's object by name, even without state.
//!
//! In a fixture, `#- PATH` starts a file. A name is only unique within an AWS account, so the
//! reference is certain if both stacks use the same account, and merely possible if one account is
//! unknown.

use gantrycd_support::fixture;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::ide::tree::{TreeNode, children};
use gantrycd_views::report::RowRelation;
use indoc::indoc;

/// Stack `b` names a parameter group that `a` manages. The tests replace `ACCOUNT` with the account
/// of `b`, or with nothing to leave it unknown.
const STACKS: &str = indoc! {r#"
    #- a/main.tf
    terraform {
      backend "s3" {}
    }
    provider "aws" {
      allowed_account_ids = ["111122223333"]
    }
    resource "aws_db_parameter_group" "tuned" {
      name = "shop-tuned"
    }
    #- b/main.tf
    terraform {
      backend "s3" {}
    }
    provider "aws" {
      allowed_account_ids = [ACCOUNT]
    }
    resource "aws_db_instance" "shop" {
      parameter_group_name = "shop-tuned"
    }
"#};

const SAME_ACCOUNT: &str = r#""111122223333""#;
const OTHER_ACCOUNT: &str = r#""444455556666""#;
const UNKNOWN_ACCOUNT: &str = "";

const PARAMETER_GROUP: &str = r#"resource "aws_db_parameter_group""#;
const DATABASE: &str = r#"resource "aws_db_instance""#;

/// Returns [`STACKS`] with this account for `b`, and the cursor before the first occurrence of
/// `at`.
fn with_cursor(account: &str, at: &str) -> String {
    STACKS
        .replace("ACCOUNT", account)
        .replacen(at, &format!("$0{at}"), 1)
}

#[test]
fn hovers_show_that_a_database_uses_the_parameter_group_of_another_stack_by_name() {
    // Matches backticks and the Markdown around a link's label.
    let markup = regex::Regex::new(r"[`\[]|\]\([^)]*\)").unwrap();
    // Each case is the account of `b`, the block to hover over and a fragment of the hover.
    for (account, at, expected) in [
        (
            SAME_ACCOUNT,
            PARAMETER_GROUP,
            "Used by aws_db_instance.shop in stack b (by name, through its parameter_group_name)",
        ),
        (
            SAME_ACCOUNT,
            DATABASE,
            "Uses aws_db_parameter_group.tuned in stack a (by name, through parameter_group_name",
        ),
        (
            UNKNOWN_ACCOUNT,
            PARAMETER_GROUP,
            "May be used by aws_db_instance.shop in stack b (through its",
        ),
    ] {
        let hover = fixture::hover(&with_cursor(account, at)).unwrap();
        let without_links = markup.replace_all(&hover, "");
        assert!(without_links.contains(expected), "{hover}");
    }
}

#[test]
fn used_by_lens_leads_to_a_resource_that_names_the_object_unless_their_aws_accounts_differ() {
    // Each case is the account of `b`, and the title of the lens on the parameter group.
    for (account, title) in [
        (SAME_ACCOUNT, Some("used by b")),
        (UNKNOWN_ACCOUNT, Some("may be used by b")),
        (OTHER_ACCOUNT, None),
    ] {
        let fixture = Fixture::new(&with_cursor(account, PARAMETER_GROUP));
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        // `User` selects the "used by" lens.
        let lens = gantrycd_views::ide::lens(&snapshot, &path, offset, RowRelation::User);
        assert_eq!(lens.as_ref().map(|it| &*it.title), title);
        // The lens leads to `b/main.tf`, and so does "find references" (`false` leaves out the
        // declaration).
        let targets = lens.map(|it| it.targets).unwrap_or_default();
        assert_eq!(
            targets,
            gantrycd_views::ide::references(&snapshot, &path, offset, false)
        );
        assert!(
            targets
                .iter()
                .all(|it| *it.location.path == fixture.path("b/main.tf"))
        );
    }
}

#[test]
fn sidebar_tree_lists_the_stacks_that_refer_to_a_resource_by_its_cloud_name() {
    let snapshot = Fixture::new(&STACKS.replace("ACCOUNT", SAME_ACCOUNT)).snapshot();
    // Expand stack `a`, and keep descending into the last child until there is a leaf.
    let (mut node, mut lines) = (Some(TreeNode::Stack("a".into())), Vec::new());
    while let Some(parent) = node {
        let line = children(&snapshot, &[], Some(&parent)).pop().unwrap();
        lines.push(format!("{}: {}", line.label, line.description));
        node = line.node;
    }
    let link =
        "aws_db_instance.shop: uses aws_db_parameter_group.tuned by name in parameter_group_name";
    assert_eq!(lines, ["Used by: 1 stack", "b: 1 use", link]);
}
