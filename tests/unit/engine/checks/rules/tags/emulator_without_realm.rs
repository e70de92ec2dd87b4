//! Tests for `emulator-without-realm`, which reports a provider that seems to use an emulator such
//! as LocalStack, but sets no realm tag to tell its objects apart from real ones.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. `TWO_STACKS` adds the stacks `a` and `b`, which both call the
//! module in `m`. A state lists one resource per line, as its address and attributes, where
//! `realm=` sets the realm tag.

use gantrycd_support::fixture::{TWO_STACKS, check, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn provider_with_several_local_endpoints_is_reported_only_at_the_first() {
    check(indoc! {r#"
        #- main.tf
        variable "port" {
          default = 4566
        }
        locals {
          url = "http://localhost:${var.port}"
                ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ emulator-without-realm: Provider `aws` seems to use an emulator, but sets no realm: "http://localhost:4566" is a local or private address. Note: emulated objects can look like duplicates of real ones. Help: choose a name for this emulator, and add `"gantrycd:resource-identity-realm" = "my-emulator"` to `default_tags`.
        }
        provider "aws" {
          endpoints {
            sts = "https://sts.amazonaws.com"
            s3  = local.url
            sqs = "http://é:1"
          }
        }
        provider "aws" {
          alias = "two"
          endpoints {
            s3  = "http://10.0.0.1"
                   ^^^^^^^^^^^^^^^ emulator-without-realm
            sqs = "http://10.0.0.1"
          }
        }
    "#});
}

/// The finding is shown at the provider block or, without one, at the first resource in the state.
#[test]
fn emulator_account_in_the_state_is_reported_once_per_stack() {
    let state = indoc! {"
        aws_sqs_queue.a arn=arn:aws:sqs:us-east-1:000000000000:a
        aws_sqs_queue.b arn=arn:aws:sqs:us-east-1:000000000000:b
    "};
    // The second stack's queues are called `other-a` and `other-b`, so they aren't duplicates.
    let other_state = state.replace("000:", "000:other-");
    check(&formatdoc! {r#"
        #- with_a_block/main.tf
        provider "aws" {{
        ^^^^^^^^^^^^^^ emulator-without-realm: `aws_sqs_queue.a` is in account 000000000000, which every emulator uses. Note: without a realm, it looks like a duplicate of any object with the same ARN elsewhere. Help: choose a name for this emulator, and add `"gantrycd:resource-identity-realm" = "my-emulator"` to `default_tags`.
          region = "us-east-1"
        }}
        resource "aws_sqs_queue" "a" {{}}
        resource "aws_sqs_queue" "b" {{}}
        #- with_a_block/terraform.tfstate
        {state}
        #- without/main.tf
        resource "aws_sqs_queue" "b" {{}}
        resource "aws_sqs_queue" "a" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ emulator-without-realm
        #- without/terraform.tfstate
        {other_state}
    "#});
}

#[test]
fn provider_in_a_shared_module_is_reported_once() {
    check(&formatdoc! {r#"
        {TWO_STACKS}
        #- m/main.tf
        provider "aws" {{
          endpoints {{
            s3 = "http://localhost"
                  ^^^^^^^^^^^^^^^^ emulator-without-realm
          }}
        }}
    "#});
}

#[test]
fn local_endpoint_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"endpoints": {"s3": "http://localhost"}}}}
                                                   ^^^^^^^^^^^^^^^^ emulator-without-realm
    "#});
}

#[test]
fn provider_is_not_reported_unless_emulated_objects_are_known_to_lack_a_realm() {
    let endpoints = r#"endpoints { s3 = "http://localhost" }"#;
    for tags in [
        r#""gantrycd:resource-identity-realm" = "alice""#,
        r#""gantrycd:resource-identity-realm" = var.realm"#,
        // This opts all resources out of duplicate detection.
        r#""gantrycd:resource-identity" = "null""#,
        // The unknown key may be the realm tag.
        r#"(var.key) = "x""#,
    ] {
        check(&formatdoc! {r#"
            #- main.tf
            provider "aws" {{
              default_tags {{
                tags = {{ {tags} }}
              }}
              {endpoints}
            }}
            resource "aws_sqs_queue" "q" {{}}
        "#});
    }
    // Each stack has its own reason: `oracle` uses an unsupported provider, `realms` sets the realm
    // on its resource, `ignored` has an ignore comment, `fixed` adds the realm in its next apply,
    // and `public` has no endpoint that is known to be local.
    check(&formatdoc! {r#"
        #- oracle/main.tf
        provider "oracle" {{
          {endpoints}
        }}
        #- realms/main.tf
        provider "aws" {{
          {endpoints}
        }}
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "alice" }}
        }}
        #- realms/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:000000000000:q realm=alice
        #- ignored/main.tf
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "q" {{}}
        #- ignored/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:000000000000:r
        #- fixed/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "bob" }}
        }}
        #- fixed/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:000000000000:s
        #- public/main.tf
        provider "aws" {{
          endpoints {{
            s3  = "https://s3.example.com"
            sqs = var.unknown
          }}
        }}
    "#});
}

#[test]
fn fix_adds_a_realm_to_the_default_tags() {
    let endpoints = "  endpoints {\n    s3 = \"http://local$0host\"\n  }";
    // The provider has no default tags, a literal map of them, or a reference. The fix derives the
    // realm from the stack's path, `emulators/alice`.
    for (before, after) in [
        (
            formatdoc! {r#"
                provider "aws" {{
                  region = "us-east-1"
                {endpoints}
                }}
            "#},
            formatdoc! {r#"
                provider "aws" {{
                  region = "us-east-1"
                {endpoints}

                  default_tags {{
                    tags = {{
                      "gantrycd:resource-identity-realm" = "emulators-alice"
                    }}
                  }}
                }}
            "#},
        ),
        (
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = {{
                      Name = "x"
                    }}
                  }}
                {endpoints}
                }}
            "#},
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = {{
                      Name                               = "x"
                      "gantrycd:resource-identity-realm" = "emulators-alice"
                    }}
                  }}
                {endpoints}
                }}
            "#},
        ),
        (
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = local.tags
                  }}
                {endpoints}
                }}

                locals {{
                  tags = {{}}
                }}
            "#},
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = merge(local.tags, {{ "gantrycd:resource-identity-realm" = "emulators-alice" }})
                  }}
                {endpoints}
                }}

                locals {{
                  tags = {{}}
                }}
            "#},
        ),
    ] {
        check_action(
            &format!("#- emulators/alice/main.tf\n{before}"),
            "realm",
            &after.replace("$0", ""),
        );
    }
}
