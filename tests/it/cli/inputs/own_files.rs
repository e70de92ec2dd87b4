//! Tests that settings, configuration, baselines and caches are handled correctly when they are
//! damaged or saved with Windows encodings and line endings. A baseline lists known findings to
//! suppress. One more test covers a standard error that can't be written to.
//!
//! In `two_stacks()`, stack `a` manages a bucket. `state("b")` contains the same bucket, so once
//! stack `b` has that state, the finding codes from `codes()` equal `DUPLICATE`.

use indoc::indoc;

use super::*;

/// A realm tag with the invalid value `a/b`. Its `malformed-realm` finding spans several lines, so
/// the flagged text includes line endings.
const MULTI_LINE_REALM: &str = indoc! {r#"
    resource "aws_vpc" "v" {
      tags = {
        "gantrycd:resource-identity-realm" = join("/", [
          "a",
          "b",
        ])
      }
    }
"#};

#[test]
fn settings_saved_as_utf16_are_read() {
    let workspace = two_stacks();
    workspace.write("b/terraform.tfstate", state("b"));
    workspace.write("gantrycd.hcl", utf16("\r\n"));
    assert_eq!(codes(&workspace), DUPLICATE);
    workspace.write(
        "gantrycd.hcl",
        utf16("checks {\r\n  duplicate-identity = \"off\"\r\n}\r\n"),
    );
    assert!(codes(&workspace).is_empty());
}

#[test]
fn a_fix_keeps_the_encoding_of_a_file() {
    let workspace = two_stacks();
    let settings = |value| {
        utf16(&format!(
            "# é\r\nvariables = [{{ name = \"A\", value = \"{value}\" }}]\r\n"
        ))
    };
    // In HCL, a GitHub expression has to be escaped as `$${{ x }}`, which `--fix` does.
    workspace.write(".github/settings.hcl", settings("${{ x }}"));
    run(workspace.root(), &["check", "--fix"]);
    let fixed = std::fs::read(workspace.path(".github/settings.hcl")).unwrap();
    assert_eq!(fixed, settings("$${{ x }}"));
}

#[test]
fn utf16_configuration_is_rejected_as_it_is_by_terraform() {
    let workspace = two_stacks();
    workspace.write("b/main.tf", utf16(BUCKET));
    assert_eq!(codes(&workspace), ["unreadable-file"]);
    for format in ["text", "sarif", "github", "junit"] {
        let checked = run(workspace.root(), &["check", "--format", format]);
        assert!(checked.out.contains("save it as UTF-8"), "{checked:?}");
    }
}

#[test]
fn a_baseline_is_read_despite_other_encodings_and_surrounding_log_lines() {
    let workspace = two_stacks();
    workspace.write("b/terraform.tfstate", state("b"));
    run(workspace.root(), &["check", "--write-baseline", "known"]);
    // The forms are other encodings, and output with extra lines from a hook or CI wrapper.
    for (form, bytes) in saved_forms(&workspace.read("known")) {
        workspace.write("known", bytes);
        let checked = run(workspace.root(), &["check", "--baseline", "known"]);
        assert_eq!((checked.code, &*checked.err), (Some(0), ""), "{form}");
    }
}

#[test]
fn a_baseline_does_not_depend_on_line_endings() {
    let workspace = Example::empty();
    let baselines = ["\n", "\r\n"].map(|line_end| {
        workspace.write("main.tf", MULTI_LINE_REALM.replace('\n', line_end));
        assert_eq!(codes(&workspace), ["malformed-realm"]);
        run(workspace.root(), &["check", "--write-baseline", "known"]);
        workspace.read("known")
    });
    assert_eq!(baselines[0], baselines[1]);
}

#[test]
fn baseline_from_an_earlier_release_still_suppresses_a_finding_in_a_crlf_file() {
    let workspace = Example::empty();
    workspace.write("main.tf", MULTI_LINE_REALM.replace('\n', "\r\n"));
    let baseline = gantrycd_support::released::released("crlf-baseline.json");
    let checked = run(
        workspace.root(),
        &["check", "--baseline", baseline.to_str().unwrap()],
    );
    assert_eq!(checked.code, Some(0), "{checked:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn failing_to_write_to_stderr_does_not_change_the_exit_code() {
    let workspace = two_stacks();
    // Each case is a command that prints to standard error, and its usual exit code.
    for (arguments, code) in [
        (&["check", "--stats"][..], 0),
        (&["check", "--write-baseline", "known"], 0),
        (&["check", "--baseline", "missing"], 2),
        (&["check", "--unknown"], 2),
        (&["explain", "missing"], 1),
        (&["graph", "--format", "dot", "--stack", "missing"], 1),
        (&["replay", "missing"], 2),
    ] {
        // Every write to `/dev/full` fails.
        let full = std::fs::File::create("/dev/full").unwrap();
        let done = crate::cli::binary(workspace.root(), arguments)
            .stderr(full)
            .output()
            .unwrap();
        assert_eq!(done.status.code(), Some(code), "{arguments:?}");
    }
}

#[test]
fn corrupt_schema_and_github_caches_produce_warnings() {
    let workspace = two_stacks();
    // These are the cached GitHub settings and a cached provider schema.
    workspace.write(".gantrycd/github.json", r#"{"version": 2}"#);
    workspace.write(".gantrycd/schemas/x.json", "{");
    let warnings = run(workspace.root(), &["check"]).err;
    assert_eq!(
        warnings.matches("ignored, because it is corrupt").count(),
        2,
        "{warnings}"
    );
}
