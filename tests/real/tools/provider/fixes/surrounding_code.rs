//! Tests with a real plan that quick fixes account for the surrounding code, such as existing
//! `moved` and `import` blocks and other uses of a value.
//!
//! Stacks `a` and `b` start out managing the same objects. The test edits `b`, applies the fixes
//! there, and expects a plan that destroys nothing.

use gantrycd_support::programs::Tool;
use indoc::indoc;

use super::{actions, apply_fixes, stacks_sharing_objects};
use crate::tools::provider::cloud::Cloud;

/// Applied in both stacks. `local.team` isn't a valid value for the realm tag, but it is also part
/// of a name, so a fix that changed the local itself would force replacement.
const MAIN: &str = indoc! {r#"

    locals { team = "shop/web" }
    resource "aws_cloudwatch_log_group" "team" {
      name = "/${local.team}"
      tags = { "gantrycd:resource-identity-realm" = local.team }
    }
    resource "aws_cloudwatch_log_group" "second" { name = "/moved" }
    moved {
      from = aws_cloudwatch_log_group.first
      to   = aws_cloudwatch_log_group.second
    }
"#};

/// Applied in both stacks, and then deleted from `b`.
const DELETED: &str = r#"resource "aws_cloudwatch_log_group" "deleted" { name = "/deleted" }"#;

/// Added to `b`: two blocks that refer to the deleted resource, and tags on an untaggable type.
const ADDED: &str = indoc! {r#"

    import {
      to = aws_cloudwatch_log_group.deleted
      id = "/deleted"
    }
    moved {
      from = aws_cloudwatch_log_group.earlier
      to   = aws_cloudwatch_log_group.deleted
    }
    resource "aws_kms_alias" "app" {
      target_key_id = "key"
      tags          = { "gantrycd:resource-identity" = "app" }
    }
"#};

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn plan_after_quick_fixes_succeeds_and_replaces_nothing() {
    let aws = Cloud::start(Tool::OpenTofu);
    let workspace = stacks_sharing_objects(
        &aws,
        Tool::OpenTofu,
        &format!("#- main.tf{MAIN}{DELETED}\n"),
    );
    // Besides dropping `DELETED` and appending `ADDED`, the edit renames `second` to `third`. The
    // existing `moved` block now leads from `first` to `third`, so nothing moves `second`.
    workspace.write("b/main.tf", MAIN.replace("second", "third") + ADDED);

    for (title, count) in [
        // One fix is for `deleted`, and the other for the renamed `second`.
        ("Keep the object", 2),
        // This corrects the realm tag of `team`, which the plan then updates in place.
        ("Change the realm", 1),
        // `aws_kms_alias` doesn't support tags.
        ("Delete the tags", 1),
    ] {
        assert_eq!(apply_fixes(&workspace, title), count, "{title}");
    }

    let plan = aws.plan(&workspace.path("b"), &[]);
    let expected = [
        ("create", "aws_kms_alias.app"),
        ("forget", "aws_cloudwatch_log_group.deleted"),
        ("no-op", "aws_cloudwatch_log_group.third"),
        ("update", "aws_cloudwatch_log_group.team"),
    ];
    // `actions` groups the addresses by a JSON list of actions, such as `["create"]`.
    let expected = expected.map(|(action, address)| (format!("[{action:?}]"), [address].into()));
    assert_eq!(actions(&plan), expected.into());
}
