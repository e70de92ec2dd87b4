use gantrycd_support::fixture::{check, check_action, hover};
use indoc::formatdoc;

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

fn stack(text: &str) -> String {
    formatdoc! {"
        #- terraform.tfstate
        #- main.tf
        {text}"}
}

#[test]
fn the_fix_corrects_the_written_parts() {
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
fn the_tag_replaces_a_character_from_elsewhere() {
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
fn a_local_that_is_also_a_name_stays() {
    let file = |realm: &str, cursor: &str| {
        file(realm)
            .replace(r#""team/""#, &format!(r#"{cursor}"team/${{var.who}}""#))
            .replace("  tags", "  name = local.prefix\n  tags")
    };
    let after = r#"replace(local.prefix, "/[^A-Za-z0-9._-]/", "-")"#;
    check_action(
        &stack(&file("local.prefix", "$0")),
        "Replace",
        &file(after, ""),
    );
}

#[test]
fn silent_if_some_value_gives_a_valid_realm() {
    for realm in [
        r#""team-${var.who}""#,
        r#"replace("team/${var.who}", "/", "-")"#,
        r#""${basename("a/${var.who}")}-b""#,
        r#""a%{if var.who}/%{endif}""#,
        r#"replace(var.who ? "a/b" : "a", "/", "-")"#,
        r#"format("%-5s%[1]s", var.who)"#,
        r#"join("/", [var.who])"#,
        r#"join("/", var.who)"#,
    ] {
        check(&stack(&file(realm)));
    }
}

#[test]
fn the_hover_of_a_new_resource_names_the_realm() {
    let hover =
        |realm| hover(&stack(&file(realm).replace("resource \"", "resource $0\""))).unwrap();
    assert!(hover(r#""a/b""#).contains(r#"The realm "a/b" is malformed"#));
    assert!(hover(r#""a/${var.who}""#).contains("it contains the character `/`"));
    assert!(hover(r#""a-b""#).contains("Configured realm: `a-b`"));
}
