//! Tests whether an existing instance is kept or destroyed when its `count` or `for_each` involves
//! unknown values, which here come from the data source `aws_x.y`.
//!
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes.

use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

#[test]
fn count_and_for_each_ignore_unknown_values_in_the_untaken_branch() {
    // Each case is the bucket's `count` or `for_each`, the key of its instance in the state, and
    // the predicted action.
    for (argument, key, expected) in [
        (
            "count = false ? length(local.zones) : 0",
            "0",
            Action::Destroy,
        ),
        (
            "count = false ? data.aws_x.y.size : 0",
            "0",
            Action::Destroy,
        ),
        ("count = true ? 1 : data.aws_x.y.size", "0", Action::Keep),
        // For contrast, the unknown value is in the branch that is taken.
        (
            "count = true ? length(local.zones) : 0",
            "0",
            Action::Unknown,
        ),
        // The conditional is in a local.
        ("count = length(local.none)", "0", Action::Destroy),
        ("count = local.is_on ? 1 : 0", "0", Action::Destroy),
        ("for_each = toset(local.none)", "\"a\"", Action::Destroy),
        (
            "for_each = false ? toset(local.zones) : []",
            "\"a\"",
            Action::Destroy,
        ),
        (
            "for_each = false ? { for it in local.zones : it => 1 } : {}",
            "\"a\"",
            Action::Destroy,
        ),
        (
            "for_each = false ? data.aws_x.y.map : { a = 1 }",
            "\"a\"",
            Action::Keep,
        ),
        // For contrast, the unknown map may or may not contain the key `a`.
        (
            "for_each = merge(data.aws_x.y.map, { b = 1 })",
            "\"a\"",
            Action::Unknown,
        ),
    ] {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- main.tf
            data "aws_x" "y" {{}}
            locals {{
              zones = data.aws_x.y.names
              none  = false ? local.zones : []
              is_on = false ? data.aws_x.y.is_on : false
            }}
            resource "aws_s3_bucket" "b" {{
              {argument}
            }}
            #- terraform.tfstate
            aws_s3_bucket.b[{key}] arn=arn:aws:s3:::files
        "#});
        let action = fixture.snapshot().stacks.plan_at(0).rows[0].change.action;
        assert_eq!(action, expected, "{argument}");
    }
}
