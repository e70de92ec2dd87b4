//! Tests whether an existing instance is kept or destroyed when its `count` or `for_each` involves
//! unknown values, which here come from the data source `aws_x.y`.

use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

#[test]
fn unknown_value_in_an_untaken_branch_does_not_make_count_or_for_each_unknown() {
    // `key` is the instance's key in the state.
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
        (
            "count = true ? length(local.zones) : 0",
            "0",
            Action::Unknown,
        ),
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
