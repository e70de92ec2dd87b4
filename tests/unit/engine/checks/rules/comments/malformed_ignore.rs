//! Tests for `malformed-ignore`, which reports typos in the comment that excludes a resource from
//! duplicate detection: `# gantrycd:resource-identity: ignore=true`.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Any unmarked finding fails the test.

use gantrycd_support::fixture::{TWO_STACKS, check, check_action, check_no_action};
use indoc::{formatdoc, indoc};

#[test]
fn misspelled_ignore_comment_is_reported_in_any_position() {
    check(indoc! {r#"
        #- main.tf
        # gantrycd.resource-identity: ignore=true
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: This comment has no effect: the key must be `gantrycd:resource-identity`, not `gantrycd.resource-identity`. Help: write `gantrycd:resource-identity: ignore=true`.
        resource "aws_vpc" "v" { # gantrycd:resource-identity: ignore=yes
                                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: takes `true` or `false`, not `yes`
          # é gantrycd:resource-identity ignore=true
              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: a colon is missing
        }
        locals {
          x = 1 /* gantrycd:resource-identity: skip=true */
                   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: the only parameter is `ignore`, not `skip`
        }
    "#});
}

#[test]
fn ignore_directive_quoted_in_prose_or_in_a_string_is_not_reported() {
    check(indoc! {r#"
        #- main.tf
        # The tag gantrycd:resource-identity names the object; see the handbook.
        # "gantrycd:resource-identity" = "null"
        locals {
          x = "gantrycd.resource-identity: ignore=true"
          y = <<EOT
            # gantrycd.resource-identity: ignore=true
          EOT
          z = "${upper(" # gantrycd.resource-identity: ignore=true ")}"
        }
    "#});
}

#[test]
fn comment_in_a_shared_module_is_reported_once() {
    // `TWO_STACKS` contains two stacks that both call the module `m`.
    check(&formatdoc! {"
        {TWO_STACKS}
        #- m/main.tf
        locals {{
          # é gantrycd:resource-identity: ignore=yes
              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore
        }}
    "});
}

#[test]
fn fix_rewrites_a_malformed_comment_in_the_correct_syntax() {
    // Checks that the fix named `title` turns `comment` into `fixed`. The `é` tests that offsets
    // are right after a multibyte character.
    let check_fix = |comment: &str, title: &str, fixed: &str| {
        let file = |comment: &str| {
            formatdoc! {r#"
                # café
                {comment}
                resource "aws_vpc" "v" {{}}
            "#}
        };
        let marked = format!("#- main.tf\n{}", file(comment));
        check_action(&marked, title, &file(fixed));
    };
    let write_true = "Write `gantrycd:resource-identity: ignore=true`";
    let write_false = "Write `gantrycd:resource-identity: ignore=false`";
    check_fix(
        "# $0gantrycd.resource-identity: ignore=true",
        write_true,
        "# gantrycd:resource-identity: ignore=true",
    );
    // The text around the directive is kept.
    check_fix(
        "# tfsec:ignore:x gantrycd:resource-identity$0: ignore=yes # of team a",
        write_true,
        "# tfsec:ignore:x gantrycd:resource-identity: ignore=true # of team a",
    );
    // `Off` and `no` clearly mean `false`.
    check_fix(
        r#"/*Gantrycd_Resource-Identity IGNORE="Off"$0*/"#,
        write_false,
        "/*gantrycd:resource-identity: ignore=false*/",
    );
    check_fix(
        "//gantrycd:resource-identity: ignore: no$0",
        write_false,
        "//gantrycd:resource-identity: ignore=false",
    );
    check_fix(
        "# gantrycd:resource-identity $0ignore = true, and more",
        write_true,
        "# gantrycd:resource-identity: ignore=true, and more",
    );
}

#[test]
fn fix_keeps_line_endings_and_byte_order_mark() {
    check_action(
        "#- main.tf\n\u{feff}# gantrycd:$0resource_identity: ignore=true\r\nlocals {}\r\n",
        "Write",
        "\u{feff}# gantrycd:resource-identity: ignore=true\r\nlocals {}\r\n",
    );
}

#[test]
fn no_fix_is_offered_if_the_comment_could_mean_true_or_false() {
    for comment in [
        "gantrycd:resource-identity: skip=true",
        "gantrycd.resource-identity: ignore=maybe",
        "gantrycd:resource-identity: ignore=",
        "gantrycd:resource-identity: ignore",
        "gantrycd.resource-identity: ignore no longer needed",
        "gantrycd:resource-identity: ignore: true/false",
    ] {
        check_no_action(&formatdoc! {"
            #- main.tf
            # $0{comment}
            locals {{}}
        "});
    }
}

#[test]
fn no_fix_is_offered_in_a_downloaded_module() {
    let manifest = r#"{"Modules":[{"Key":"m","Source":"x","Dir":".terraform/modules/m"}]}"#;
    check_no_action(&formatdoc! {r#"
        #- main.tf
        module "m" {{
          source = "x"
        }}
        #- .terraform/modules/modules.json
        {manifest}
        #- .terraform/modules/m/main.tf
        # $0gantrycd.resource-identity: ignore=true
    "#});
}
