//! Tests that a half-typed argument neither hides a breaking change nor causes a false positive.

use gantrycd_checks as checks;
use gantrycd_checks::Severity;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const READER: &str = indoc! {r#"
    #- b/main.tf
    data "aws_sns_topic" "t" {
      name = "orders"
    }
    #- b/terraform.tfstate
    data.aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:orders .name=orders
"#};

const ROW: &str = "aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:orders .name=orders";

const MODULE: &str = indoc! {r#"
    #- m/main.tf
    variable "name" {
      default = "other"
    }
    resource "aws_sns_topic" "t" {
      name = var.name
    }
"#};

const HALF_TYPED: [&str; 8] = [
    "d",
    "c",
    "description =",
    "description = \"ab",
    "description = var.",
    "x = f(",
    "tags = {",
    "x = [",
];

fn has_harm(stack: &str) -> bool {
    let snapshot = Fixture::new(&format!("{READER}{stack}")).snapshot();
    let findings = checks::run(&snapshot, &Default::default());
    let harm = findings.iter().find(|it| it.code == "breaks-reader");
    harm.inspect(|it| assert_eq!(it.severity, Severity::Error, "{stack}"))
        .is_some()
}

fn in_resource(lines: &str) -> String {
    formatdoc! {r#"
        #- a/main.tf
        resource "aws_sns_topic" "t" {{
          {lines}
        }}

        locals {{}}
        #- a/terraform.tfstate
        {ROW}
    "#}
}

fn in_call(lines: &str) -> String {
    formatdoc! {r#"
        {MODULE}#- a/main.tf
        module "m" {{
          source = "../m"
          {lines}
        }}
        #- a/terraform.tfstate
        module.m.{ROW}
    "#}
}

fn in_locals(lines: &str) -> String {
    in_resource(&formatdoc! {"
        name = local.name
        }}
        locals {{
          {lines}"})
}

fn in_inputs(lines: &str) -> String {
    formatdoc! {r#"
        {MODULE}#- a/terragrunt.hcl
        terraform {{
          source = "../m"
        }}
        inputs = {{
          {lines}
        }}
        remote_state {{
          backend = "local"
          generate = {{ path = "b.tf", if_exists = "overwrite" }}
          config = {{ path = "${{get_terragrunt_dir()}}/terraform.tfstate" }}
        }}
        #- a/terraform.tfstate
        {ROW}
    "#}
}

const FORMS: [fn(&str) -> String; 4] = [in_resource, in_call, in_locals, in_inputs];

#[test]
fn a_complete_neighbor_decides() {
    for form in FORMS {
        for typed in HALF_TYPED {
            for (name, is_harm) in [("new", true), ("orders", false)] {
                let stack = form(&format!("name = \"{name}\"\n  {typed}"));
                assert_eq!(has_harm(&stack), is_harm, "{stack}");
            }
            let stack = form(&format!("{typed}\n  name = \"new\""));
            assert!(has_harm(&stack), "{stack}");
        }
    }
}

#[test]
fn a_half_typed_or_missing_name_is_unknown() {
    for form in FORMS {
        for typed in ["na", "name", "name =", "name = \"ord", "name = \"x${var."] {
            assert!(!has_harm(&form(typed)), "{}", form(typed));
        }
    }
}

#[test]
fn a_half_typed_nested_block_hides_only_what_it_may_set() {
    for (typed, is_harm) in [
        ("rule {", true),
        ("lifecycle {\n    create_before\n  }", true),
        ("dynamic \"rule\" {\n    for_each = []\n  }\n  d", true),
        ("lifecycle", false),
        ("lifecycle {\n    ignore_changes\n  }", false),
        ("lifecycle {\n    ignore_changes [name]\n  }", false),
        ("lifecycle {\n    ignore_changes = [\n  }", false),
        ("x = \"a lifecycle { ignore_changes = [name] }", false),
        (
            "x = <<EOT\n  lifecycle {\n    ignore_changes = [name]\n  }",
            false,
        ),
    ] {
        let stack = in_resource(&format!("name = \"new\"\n  {typed}"));
        assert_eq!(has_harm(&stack), is_harm, "{stack}");
    }
}

#[test]
fn a_half_typed_count_removes_no_instance() {
    for typed in [
        "c",
        "coun",
        "count",
        "count =",
        "count 2",
        "for_e",
        "x = \"a count = 2",
    ] {
        let stack = in_resource(&format!("name = \"orders\"\n  {typed}"));
        assert!(!has_harm(&stack.replace(".t arn", ".t[1] arn")), "{stack}");
    }
}

#[test]
fn a_deleted_block_stays_deleted_unless_broken_text_may_have_it() {
    for (text, is_harm) in [
        (
            indoc! {r#"
                locals {
                  a = "b
                }"#},
            true,
        ),
        ("resource \"aws_vpc\" \"v\" {\n  tags = {\n}", true),
        ("resource \"aws_sns_topic\" \"t {\n}", false),
        (
            indoc! {r#"
                locals {
                  a = "b resource
                  resource "aws_sns_topic" "t" {}
                }"#},
            false,
        ),
        (
            indoc! {r#"
                moved {
                  from = "
                }"#},
            false,
        ),
    ] {
        let stack = formatdoc! {"
            #- a/main.tf
            {text}
            #- a/terraform.tfstate
            {ROW}
        "};
        assert_eq!(has_harm(&stack), is_harm, "{stack}");
    }
}
