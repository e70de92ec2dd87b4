//! Tests which files an expression may read, and how module paths are resolved during evaluation.

use gantrycd_plan::internals::join_module_path;
use indoc::formatdoc;

use super::text;

#[test]
fn file_function_only_reads_existing_files_inside_the_workspace() {
    let text_of = |argument: &str| {
        let fixture = formatdoc! {r#"
            #- a/main.tf
            resource "aws_x" "b" {{
              it = {argument}
            }}
            #- a/x.txt
            hello
            #- b/y.txt
            there
        "#};
        text(&fixture, "aws_x.b", "it")
    };
    assert_eq!(
        text_of(r#"trimspace(file("x.txt"))"#).as_deref(),
        Some("hello")
    );
    assert_eq!(
        text_of(r#"trimspace(file("${path.module}/../b/y.txt"))"#).as_deref(),
        Some("there")
    );
    assert_eq!(text_of(r#"file("z.txt")"#), None);
    assert_eq!(text_of(r#"fileexists("z.txt") ? "a" : "b""#), None);
    assert_eq!(text_of(r#"file("/etc/hostname")"#), None);
    assert_eq!(text_of(r#"file("~/.profile")"#), None);
    assert_eq!(text_of(r#"try(file("/etc/hostname"), "none")"#), None);
}

/// Each case is the caller's `path.module`, the `source` of a call, and the `path.module` that
/// Terraform gives the called module.
#[test]
fn path_module_joins_the_callers_path_with_the_source() {
    for (base, source, expected) in [
        (".", "./m", "m"),
        (".", "../m", "../m"),
        (".", "../stack/m", "../stack/m"),
        (".", "../", ".."),
        ("m", "../n", "n"),
        ("m", "..", "."),
        ("../m", "../../n", "../../n"),
        ("m", "./././a//b/", "m/a/b"),
        (".terraform/modules/x", "./y", ".terraform/modules/x/y"),
    ] {
        assert_eq!(join_module_path(base, source), expected, "{base} {source}");
    }
}
