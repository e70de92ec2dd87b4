use gantrycd_support::fixture::{TWO_STACKS, check, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn reported_at_the_first_local_endpoint() {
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

#[test]
fn by_account_once_for_a_stack() {
    let state = "aws_sqs_queue.a arn=arn:aws:sqs:us-east-1:000000000000:a\naws_sqs_queue.b \
                 arn=arn:aws:sqs:us-east-1:000000000000:b\n";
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
        {}
    "#, state.replace("000:", "000:other-")});
}

#[test]
fn once_in_a_module_of_two_stacks() {
    check(&formatdoc! {r#"
        {TWO_STACKS}#- m/main.tf
        provider "aws" {{
          endpoints {{
            s3 = "http://localhost"
                  ^^^^^^^^^^^^^^^^ emulator-without-realm
          }}
        }}
    "#});
}

#[test]
fn in_json() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"endpoints": {"s3": "http://localhost"}}}}
                                                   ^^^^^^^^^^^^^^^^ emulator-without-realm
    "#});
}

#[test]
fn silent_with_a_realm_an_opt_out_or_unknown_tags() {
    let endpoints = "endpoints {\n    s3 = \"http://localhost\"\n  }\n";
    for tags in [
        r#""gantrycd:resource-identity-realm" = "alice""#,
        "\"gantrycd:resource-identity-realm\" = var.realm",
        r#""gantrycd:resource-identity" = "null""#,
        r#"(var.key) = "x""#,
    ] {
        check(&formatdoc! {r#"
            #- main.tf
            provider "aws" {{
              default_tags {{
                tags = {{ {tags} }}
              }}
              {endpoints}}}
            resource "aws_sqs_queue" "q" {{}}
        "#});
    }
    check(&formatdoc! {r#"
        #- oracle/main.tf
        provider "oracle" {{
          {endpoints}}}
        #- realms/main.tf
        provider "aws" {{
          {endpoints}}}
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
        #- mended/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = "bob" }}
        }}
        #- mended/terraform.tfstate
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
    let endpoints = "  endpoints {\n    s3 = \"http://local$0host\"\n  }\n";
    for (before, after) in [
        (
            formatdoc! {r#"
                provider "aws" {{
                  region = "us-east-1"
                {endpoints}}}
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
                {endpoints}}}
            "#},
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = {{
                      Name                               = "x"
                      "gantrycd:resource-identity-realm" = "emulators-alice"
                    }}
                  }}
                {endpoints}}}
            "#},
        ),
        (
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = local.tags
                  }}
                {endpoints}}}

                locals {{
                  tags = {{}}
                }}
            "#},
            formatdoc! {r#"
                provider "aws" {{
                  default_tags {{
                    tags = merge(local.tags, {{ "gantrycd:resource-identity-realm" = "emulators-alice" }})
                  }}
                {endpoints}}}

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
