//! Tests for `malformed-realm` with realms that are computed from templates and function calls. A
//! *realm* is a tag that tells apart objects with the same ID, for example in separate emulators. A
//! computed one is reported if it contains an invalid character, such as `/`, whatever its unknown
//! parts turn out to be.
//!
//! `check` asserts that these fixtures have no findings. `check_action` applies the quick fix at
//! the cursor `$0` whose title contains the given text, and compares the resulting file.

use gantrycd_support::fixture::{check, check_action, hover};
use indoc::formatdoc;

/// Returns a configuration whose realm tag is the expression `realm`. It can refer to `var.who`,
/// which is unknown, and to `var.branch` and `local.prefix`, which both contain a `/`.
fn file(realm: &str) -> String {
    formatdoc! {r#"
        variable "who" {{}}
        variable "branch" {{
          default = "fix/a"
        }}
        locals {{
          prefix = "team/"
        }}
        resource "aws_sqs_queue" "q" {{
          tags = {{ "gantrycd:resource-identity-realm" = {realm} }}
        }}
    "#}
}

/// Returns a fixture with `text` as its `main.tf`, and an empty state file that makes it a stack.
fn stack(text: &str) -> String {
    formatdoc! {"
        #- terraform.tfstate
        #- main.tf
        {text}"}
}

#[test]
fn fix_corrects_the_literal_parts_of_an_expression() {
    for (before, after) in [
        (
            r#""team/${terraform.workspace}""#,
            r#""team-${terraform.workspace}""#,
        ),
        (r#""é ${var.who}:a""#, r#""--${var.who}-a""#),
        (
            r#"format("team/%03d", var.who)"#,
            r#"format("team-%03d", var.who)"#,
        ),
        (
            r#"join("/", ["a", var.who])"#,
            r#"join("-", ["a", var.who])"#,
        ),
    ] {
        check_action(
            &stack(&file(&format!("$0{before}"))),
            "Change the realm",
            &file(after),
        );
    }
}

#[test]
fn fix_wraps_the_realm_in_replace_if_the_invalid_character_comes_from_a_variable_or_local() {
    for realm in [r#""a/${var.branch}""#, r#""${local.prefix}${var.who}""#] {
        let after = format!(r#"replace({realm}, "/[^A-Za-z0-9._-]/", "-")"#);
        check_action(
            &stack(&file(&format!("$0{realm}"))),
            "Replace",
            &file(&after),
        );
    }
}

#[test]
fn fix_edits_the_realm_tag_instead_of_a_local_that_also_names_the_queue() {
    // Sets `local.prefix` to `"team/${var.who}"`, and adds `name = local.prefix` to the queue. The
    // finding is shown at the local, but editing it there would also rename the queue.
    let with_shared_local = |realm: &str, cursor: &str| {
        file(realm)
            .replace(r#""team/""#, &format!(r#"{cursor}"team/${{var.who}}""#))
            .replace("  tags", "  name = local.prefix\n  tags")
    };
    let after = r#"replace(local.prefix, "/[^A-Za-z0-9._-]/", "-")"#;
    check_action(
        &stack(&with_shared_local("local.prefix", "$0")),
        "Replace",
        &with_shared_local(after, ""),
    );
}

#[test]
fn expression_that_may_evaluate_to_a_valid_realm_is_not_reported() {
    for realm in [
        r#""team-${var.who}""#,
        // The slash is removed again, or is in a branch that may not be taken.
        r#"replace("team/${var.who}", "/", "-")"#,
        r#""${basename("a/${var.who}")}-b""#,
        r#""a%{if var.who}/%{endif}""#,
        r#"replace(var.who ? "a/b" : "a", "/", "-")"#,
        // The `%` and brackets are format syntax, which doesn't appear in the result.
        r#"format("%-5s%[1]s", var.who)"#,
        // A list with only one element is joined without the separator.
        r#"join("/", [var.who])"#,
        r#"join("/", var.who)"#,
    ] {
        check(&stack(&file(realm)));
    }
}

#[test]
fn hover_on_a_new_resource_shows_its_realm_or_why_it_is_malformed() {
    // Hovers over the queue's `resource` line.
    let hover_text =
        |realm| hover(&stack(&file(realm).replace("resource \"", "resource $0\""))).unwrap();
    assert!(hover_text(r#""a/b""#).contains(r#"The realm "a/b" is malformed"#));
    assert!(hover_text(r#""a/${var.who}""#).contains("it contains the character `/`"));
    assert!(hover_text(r#""a-b""#).contains("Configured realm: `a-b`"));
}
