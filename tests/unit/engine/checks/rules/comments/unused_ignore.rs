//! Tests for `unused-ignore`, which reports an ignore comment on a resource that has no identity
//! (such as an ARN) and so could never be reported as a duplicate anyway.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Any unmarked finding fails the test. Each line of a
//! state is a resource address, followed by its ARN if it has one. `untaggable` means that it can't
//! have tags, so no tag can give it an identity either. `aws_thing` and `oracle_thing` are made-up
//! types.

use gantrycd_checks::{FindingGroup, Problem};
use gantrycd_support::fixture::{Fixture, check, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn comment_is_reported_if_no_instance_of_the_resource_has_an_identity() {
    let text = indoc! {r#"
        #- a/main.tf
        # gantrycd:resource-identity: ignore=true
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore: This comment has no effect: `aws_security_group_rule.r[0]` has no identity anyway, because it has no ARN in the state. Help: you can remove the comment.
        resource "aws_security_group_rule" "r" {
          count = 2
        }
        resource "aws_iam_policy" "é" { # gantrycd:resource-identity: ignore=true
                                          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore: belongs to AWS
        }
        data "aws_vpc" "v" {
          # gantrycd:resource-identity: ignore=true
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore
        }
        resource "oracle_thing" "g" {} # gantrycd:resource-identity: ignore=true
                                         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore: no identity rule
        #- a/terraform.tfstate
        aws_security_group_rule.r[0] untaggable
        aws_security_group_rule.r[1] untaggable
        aws_iam_policy.é arn=arn:aws:iam::aws:policy/ReadOnlyAccess
        data.aws_vpc.v untaggable
        oracle_thing.g arn=x provider=registry.terraform.io/hashicorp/oracle
    "#};
    check(text);
    // The findings are also marked as unnecessary code, which editors fade out.
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    assert!(
        findings
            .iter()
            .all(|it| Problem::for_part(FindingGroup::alone(it)).is_unnecessary())
    );
}

#[test]
fn comment_in_a_shared_module_is_not_reported_if_one_stack_needs_it() {
    let stack = |name: &str, arn: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            module "m" {{
              source = "../m"
            }}
            #- {name}/terraform.tfstate
            module.m.aws_sqs_queue.q {arn}
        "#}
    };
    // Returns the shared module. `mark` is the `^^^` line expected under its comment, or empty.
    let module = |mark: &str| {
        formatdoc! {r#"
            #- m/main.tf
            # gantrycd:resource-identity: ignore=true
            {mark}resource "aws_sqs_queue" "q" {{}}
        "#}
    };
    let mark = "  ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unused-ignore\n";
    // The queue has no ARN in either stack.
    check(&[stack("a", ""), stack("b", ""), module(mark)].concat());
    // Once the queue has an ARN in one of the stacks, the comment has an effect there.
    let arn = "arn=arn:aws:sqs:eu-west-1:111122223333:q";
    check(&[stack("a", ""), stack("b", arn), module("")].concat());
}

#[test]
fn ignore_comment_on_a_resource_that_may_have_an_identity_is_not_reported() {
    // Each block's name says why its comment isn't reported. All but the last have an identity, or
    // may get one.
    check(indoc! {r#"
        #- main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "has_an_arn" {}
        # gantrycd:resource-identity: ignore=true
        data "aws_sqs_queue" "looks_up" {}
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "not_applied_yet" {}
        # gantrycd:resource-identity: ignore=true
        resource "aws_thing" "gets_an_id_tag" {
          tags = { "gantrycd:resource-identity" = "x" }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_thing" "has_unknown_tags" {
          tags = var.tags
        }
        # gantrycd:resource-identity: ignore=false
        resource "aws_thing" "not_ignored" {}
        #- terraform.tfstate
        aws_sqs_queue.has_an_arn arn=arn:aws:sqs:eu-west-1:111122223333:q
        data.aws_sqs_queue.looks_up arn=arn:aws:sqs:eu-west-1:111122223333:r
        aws_thing.gets_an_id_tag
        aws_thing.has_unknown_tags
        aws_thing.not_ignored untaggable
    "#});
}

#[test]
fn fix_removes_only_the_comment() {
    let state = "\n#- terraform.tfstate\naws_thing.r untaggable\n";
    // Each case is the file before and after the fix. The state gives `aws_thing.r` no identity.
    for (before, after) in [
        // Line endings, a byte order mark and neighboring comments are kept.
        (
            "# gantrycd:resource$0-identity: ignore=true\r\nresource \"aws_thing\" \"r\" {}\r\n",
            "resource \"aws_thing\" \"r\" {}\r\n",
        ),
        (
            "\u{feff}# é\n  # gantrycd:resource-identity: ignore=true$0\n# tflint-ignore: x\n\
             resource \"aws_thing\" \"r\" {}\n",
            "\u{feff}# é\n# tflint-ignore: x\nresource \"aws_thing\" \"r\" {}\n",
        ),
        (
            indoc! {r#"
                resource "aws_thing" "r" { # $0gantrycd:resource-identity: ignore=true
                }
            "#},
            "resource \"aws_thing\" \"r\" {\n}\n",
        ),
        (
            indoc! {r#"
                /* $0gantrycd:resource-identity: ignore=true */
                resource "aws_thing" "r" {}
            "#},
            "resource \"aws_thing\" \"r\" {}\n",
        ),
        // If the comment contains other text, only our directive is removed.
        (
            indoc! {r#"
                # tfsec:ignore:x $0gantrycd:resource-identity: ignore=true # shared
                resource "aws_thing" "r" {}
            "#},
            indoc! {r#"
                # tfsec:ignore:x # shared
                resource "aws_thing" "r" {}
            "#},
        ),
        (
            indoc! {r#"
                /*
                 * a
                 * $0gantrycd:resource-identity: ignore=true
                 */
                resource "aws_thing" "r" {}
            "#},
            indoc! {r#"
                /*
                 * a
                 */
                resource "aws_thing" "r" {}
            "#},
        ),
        (
            indoc! {r#"
                resource "aws_thing" "r" {
                  /* $0gantrycd:resource-identity: ignore=true */ region = 1
                }
            "#},
            indoc! {r#"
                resource "aws_thing" "r" {
                  region = 1
                }
            "#},
        ),
    ] {
        check_action(
            &format!("#- main.tf\n{before}{state}"),
            "Remove",
            &format!("{after}\n"),
        );
    }
}
