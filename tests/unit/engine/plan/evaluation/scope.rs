//! Tests which files an expression may read, and how module paths are resolved during evaluation.
//!
//! `evaluate_string` returns the value of a resource's argument, or `None` if it is unknown. In a
//! fixture, `#- path` starts a file.

use gantrycd_plan::internals::join_module_path;
use indoc::formatdoc;

use super::evaluate_string;

#[test]
fn file_function_only_reads_existing_files_inside_the_project() {
    let value_of = |argument: &str| {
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
        evaluate_string(&fixture, "aws_x.b", "it")
    };
    assert_eq!(
        value_of(r#"trimspace(file("x.txt"))"#).as_deref(),
        Some("hello")
    );
    assert_eq!(
        value_of(r#"trimspace(file("${path.module}/../b/y.txt"))"#).as_deref(),
        Some("there")
    );
    // A missing file is unknown rather than absent, since it may exist by the time Terraform runs.
    assert_eq!(value_of(r#"file("z.txt")"#), None);
    assert_eq!(value_of(r#"fileexists("z.txt") ? "a" : "b""#), None);
    // A file outside the project is unknown too. That isn't an error, so `try` doesn't fall back.
    assert_eq!(value_of(r#"file("/etc/hostname")"#), None);
    assert_eq!(value_of(r#"file("~/.profile")"#), None);
    assert_eq!(value_of(r#"try(file("/etc/hostname"), "none")"#), None);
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
