//! Tests when a reference to another resource or module can be evaluated from the configuration
//! alone.
//!
//! `evaluate_string` returns the value of a resource's argument, or `None` if it is unknown. In a
//! fixture, `#- path` starts a file, and `aws_x` is a made-up resource type.

use indoc::formatdoc;

use super::evaluate_string;

#[test]
fn references_to_attributes_that_the_provider_may_change_are_unknown() {
    let value_of = |argument: &str| {
        let fixture = formatdoc! {r#"
            #- main.tf
            resource "aws_x" "a" {{
              name    = "n"
              port    = "080"
              on      = "true"
              number  = 5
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
        evaluate_string(&fixture, "aws_x.b", "it")
    };
    // Providers store ordinary strings and tags as they are configured.
    assert_eq!(value_of("aws_x.a.name").as_deref(), Some("n"));
    assert_eq!(value_of("aws_x.a.tags.Team").as_deref(), Some("t"));
    assert_eq!(value_of(r#"aws_x.a.tags["Team"]"#).as_deref(), Some("t"));
    for unknown in [
        // The provider may convert these to another type, or reorder the list.
        "aws_x.a.port",
        "aws_x.a.on",
        "aws_x.a.number",
        "aws_x.a.list[0]",
        // With `ignore_changes`, the state may keep an older value.
        "aws_x.a.ignored",
        // Only the provider knows these.
        "aws_x.a.arn",
        "aws_x.a.tags.Id",
        // The provider drops a null tag, so the fallback is an acceptable result too.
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
fn references_to_a_resource_or_module_are_unknown_unless_lifecycle_enabled_is_known_to_be_true() {
    // Evaluates `argument` when both the resource and the module call set OpenTofu's `enabled` to
    // the given expression.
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
        evaluate_string(&fixture, "aws_x.b", "it")
    };
    for argument in ["aws_x.a.name", "module.m.name"] {
        // These are all known to be true, or convert to it.
        for enabled in ["true", "\"true\"", "\"1\"", "local.on", "!false"] {
            let found = value_of(enabled, argument);
            assert_eq!(found.as_deref(), Some("n"), "{enabled} {argument}");
        }
        // These are false, unknown or invalid. Not even `try` yields a known value then.
        let with_fallback = format!(r#"try({argument}, "none")"#);
        for enabled in ["false", "var.on", "null", "sensitive(true)", "aws_x.b.id"] {
            for argument in [argument, &with_fallback] {
                assert_eq!(value_of(enabled, argument), None, "{enabled} {argument}");
            }
        }
    }
}
