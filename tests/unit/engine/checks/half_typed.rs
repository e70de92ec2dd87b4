//! Tests that a half-typed argument neither hides a breaking change nor causes a false positive.
//!
//! Stack `b` reads the topic `orders`, so it breaks if stack `a` renames or removes that topic.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address followed by
//! its attributes, as in `arn=…` or `.name=…`.

use gantrycd_checks as checks;
use gantrycd_checks::Severity;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Stack `b`, which looks up the topic by name.
const READER: &str = indoc! {r#"
    #- b/main.tf
    data "aws_sns_topic" "t" {
      name = "orders"
    }
    #- b/terraform.tfstate
    data.aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:orders .name=orders
"#};

const TOPIC_STATE: &str =
    "aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:orders .name=orders";

/// A module that declares the topic. If a half-typed `name` were treated as unset, the default
/// would rename it.
const MODULE: &str = indoc! {r#"
    #- m/main.tf
    variable "name" {
      default = "other"
    }
    resource "aws_sns_topic" "t" {
      name = var.name
    }
"#};

/// Incomplete lines that are unrelated to the topic's name. `d` and `c` are the first letter of an
/// argument, and differ in that `c` could become `count`.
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

/// Returns whether `stack` is reported to break `b`. If so, the finding must be an error.
fn breaks_reader(stack: &str) -> bool {
    let snapshot = Fixture::new(&format!("{READER}{stack}")).snapshot();
    let findings = checks::run(&snapshot, &Default::default());
    let finding = findings.iter().find(|it| it.code == "breaks-reader");
    finding
        .inspect(|it| assert_eq!(it.severity, Severity::Error, "{stack}"))
        .is_some()
}

/// Returns stack `a` with `lines` in the body of the topic.
fn in_resource(lines: &str) -> String {
    formatdoc! {r#"
        #- a/main.tf
        resource "aws_sns_topic" "t" {{
          {lines}
        }}

        locals {{}}
        #- a/terraform.tfstate
        {TOPIC_STATE}
    "#}
}

/// Returns stack `a` with `lines` in a call to [`MODULE`].
fn in_call(lines: &str) -> String {
    formatdoc! {r#"
        {MODULE}#- a/main.tf
        module "m" {{
          source = "../m"
          {lines}
        }}
        #- a/terraform.tfstate
        module.m.{TOPIC_STATE}
    "#}
}

/// Returns stack `a` with `lines` in a `locals` block, from which the topic takes its name.
fn in_locals(lines: &str) -> String {
    // This closes the resource, so that its own closing brace ends the `locals` block instead.
    in_resource(&formatdoc! {"
        name = local.name
        }}
        locals {{
          {lines}"})
}

/// Returns stack `a` as a Terragrunt unit, with `lines` in its inputs for [`MODULE`].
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
        {TOPIC_STATE}
    "#}
}

/// Each builds stack `a` with the given lines in a different place that can set the topic's name.
const STACK_BUILDERS: [fn(&str) -> String; 4] = [in_resource, in_call, in_locals, in_inputs];

#[test]
fn topic_rename_is_still_detected_next_to_a_half_typed_argument() {
    for build_stack in STACK_BUILDERS {
        for typed in HALF_TYPED {
            for (name, is_reported) in [("new", true), ("orders", false)] {
                let stack = build_stack(&format!("name = \"{name}\"\n  {typed}"));
                assert_eq!(breaks_reader(&stack), is_reported, "{stack}");
            }
            // The rename is also found if the half-typed line comes first.
            let stack = build_stack(&format!("{typed}\n  name = \"new\""));
            assert!(breaks_reader(&stack), "{stack}");
        }
    }
}

#[test]
fn half_typed_name_is_not_reported_as_a_rename() {
    for build_stack in STACK_BUILDERS {
        for typed in ["na", "name", "name =", "name = \"ord", "name = \"x${var."] {
            assert!(
                !breaks_reader(&build_stack(typed)),
                "{}",
                build_stack(typed)
            );
        }
    }
}

#[test]
fn topic_rename_is_reported_unless_a_half_typed_block_could_become_ignore_changes() {
    // The topic is renamed to `new`, and each case is the text typed below its name.
    for (typed, is_reported) in [
        // None of these can turn into `ignore_changes`, so the rename is certain.
        ("rule {", true),
        ("lifecycle {\n    create_before\n  }", true),
        ("dynamic \"rule\" {\n    for_each = []\n  }\n  d", true),
        // These may be the start of `ignore_changes = [name]`, which would keep the topic.
        ("lifecycle", false),
        ("lifecycle {\n    ignore_changes\n  }", false),
        ("lifecycle {\n    ignore_changes [name]\n  }", false),
        ("lifecycle {\n    ignore_changes = [\n  }", false),
        // An unclosed string or heredoc has swallowed the `lifecycle` block.
        ("x = \"a lifecycle { ignore_changes = [name] }", false),
        (
            "x = <<EOT\n  lifecycle {\n    ignore_changes = [name]\n  }",
            false,
        ),
    ] {
        let stack = in_resource(&format!("name = \"new\"\n  {typed}"));
        assert_eq!(breaks_reader(&stack), is_reported, "{stack}");
    }
}

#[test]
fn half_typed_count_is_not_reported_as_removing_an_instance() {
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
        // Put the topic in the state as `t[1]`, which would be destroyed if there were no `count`.
        let stack = stack.replace(".t arn", ".t[1] arn");
        assert!(!breaks_reader(&stack), "{stack}");
    }
}

#[test]
fn deleted_resource_is_reported_unless_a_syntax_error_could_be_hiding_it() {
    // Each case is the whole configuration of `a`, which has a syntax error and no valid block for
    // the topic.
    for (text, is_reported) in [
        // These errors are in unrelated blocks.
        (
            indoc! {r#"
                locals {
                  a = "b
                }"#},
            true,
        ),
        ("resource \"aws_vpc\" \"v\" {\n  tags = {\n}", true),
        // The topic's own header is broken.
        ("resource \"aws_sns_topic\" \"t {\n}", false),
        // The topic's block is inside the broken one.
        (
            indoc! {r#"
                locals {
                  a = "b resource
                  resource "aws_sns_topic" "t" {}
                }"#},
            false,
        ),
        // The broken `moved` block may move the topic.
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
            {TOPIC_STATE}
        "};
        assert_eq!(breaks_reader(&stack), is_reported, "{stack}");
    }
}
