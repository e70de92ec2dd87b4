//! Tests when a reference to another resource or module can be evaluated from the configuration
//! alone.

use indoc::formatdoc;

use super::text;

#[test]
fn references_to_attributes_that_the_provider_may_change_are_unknown() {
    let value_of = |argument: &str| {
        let fixture = formatdoc! {r#"
            #- main.tf
            resource "aws_x" "a" {{
              name    = "n"
              port    = "080"
              on      = "true"
              count_  = 5
              list    = ["a"]
              ignored = "i"
              tags    = {{ Team = "t", None = null, Id = aws_x.other.id }}
              lifecycle {{
                ignore_changes = [ignored]
              }}
            }}
            resource "aws_x" "b" {{
              it = {argument}
            }}
        "#};
        text(&fixture, "aws_x.b", "it")
    };
    assert_eq!(value_of("aws_x.a.name").as_deref(), Some("n"));
    assert_eq!(value_of("aws_x.a.tags.Team").as_deref(), Some("t"));
    assert_eq!(value_of(r#"aws_x.a.tags["Team"]"#).as_deref(), Some("t"));
    // The provider may convert, reorder or compute these values, or keep an old one.
    for unknown in [
        "aws_x.a.port",
        "aws_x.a.on",
        "aws_x.a.count_",
        "aws_x.a.list[0]",
        "aws_x.a.ignored",
        "aws_x.a.arn",
        "aws_x.a.tags.Id",
        r#"try(aws_x.a.tags.None, "absent")"#,
    ] {
        let found = value_of(unknown);
        assert!(
            found.is_none() || found.as_deref() == Some("absent"),
            "{unknown}"
        );
    }
}

#[test]
fn references_to_blocks_that_may_be_disabled_are_unknown() {
    let value_of = |enabled: &str, argument: &str| {
        let fixture = formatdoc! {r#"
            #- main.tf
            variable "on" {{}}
            locals {{
              on = true
            }}
            resource "aws_x" "a" {{
              name = "n"
              lifecycle {{
                enabled = {enabled}
              }}
            }}
            module "m" {{
              source = "./m"
              lifecycle {{
                enabled = {enabled}
              }}
            }}
            resource "aws_x" "b" {{
              it = {argument}
            }}
            #- m/main.tf
            output "name" {{
              value = "n"
            }}
        "#};
        text(&fixture, "aws_x.b", "it")
    };
    for argument in ["aws_x.a.name", "module.m.name"] {
        for enabled in ["true", "\"true\"", "\"1\"", "local.on", "!false"] {
            let found = value_of(enabled, argument);
            assert_eq!(found.as_deref(), Some("n"), "{enabled} {argument}");
        }
        let or_else = format!(r#"try({argument}, "none")"#);
        for enabled in ["false", "var.on", "null", "sensitive(true)", "aws_x.b.id"] {
            for argument in [argument, &or_else] {
                assert_eq!(value_of(enabled, argument), None, "{enabled} {argument}");
            }
        }
    }
}
