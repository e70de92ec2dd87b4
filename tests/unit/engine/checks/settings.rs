//! Tests how the settings in `gantrycd.hcl` and in the editor change a check's severity, exclude
//! files and set variables.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file. A
//! severity may precede the code. `check_with` also takes the editor's settings. `workspace-file`
//! is the code for a mistake in `gantrycd.hcl`.

use gantrycd_base::text::Source;
use gantrycd_checks::{CHECK_CODES, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, check, check_with};
use indoc::{formatdoc, indoc};
use serde_json::json;

/// Builds a fixture in which the states of `live/a` and `sandbox/deep/b` contain the same bucket.
/// `settings` is the content of `gantrycd.hcl`, and `marks` is the `^^^` line expected in each of
/// the two stacks, or `""` for no finding.
fn duplicate(settings: &str, marks: [&str; 2]) -> String {
    let [a, b] = marks;
    formatdoc! {r#"
        #- gantrycd.hcl
        {settings}
        #- live/a/main.tf
        resource "aws_s3_bucket" "b" {{}}
        {a}
        #- live/a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::x
        #- sandbox/deep/b/main.tf
        resource "aws_s3_bucket" "b" {{}}
        {b}
        #- sandbox/deep/b/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::x
    "#}
}

const ERROR: &str = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity";
const WARNING: &str = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ warning duplicate-identity";
const HINT: &str = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ hint duplicate-identity";

#[test]
fn misspelled_check_name_in_gantrycd_hcl_does_not_count_as_a_settings_change() {
    let read = |checks: &str| {
        let fixture = Fixture::new(&formatdoc! {"
            #- gantrycd.hcl
            checks {{
              {checks}
            }}
        "});
        fixture.snapshot().settings().clone()
    };
    // Whether a `checks` block with this content configures every check as an empty block does.
    let is_same = |checks| read("").has_same_checks(&read(checks), CHECK_CODES);
    assert!(is_same(r#"bare-nul = "off""#));
    assert!(!is_same(r#"bare-null = "off""#));
}

#[test]
fn configured_severity_overrides_the_default() {
    let check_severity = |value: &str, mark: &str| {
        let settings = formatdoc! {"
            checks {{
              duplicate-identity = {value}
            }}"};
        check(&duplicate(&settings, [mark, mark]));
    };
    check(&duplicate("", [ERROR, ERROR]));
    check_severity("\"hint\"", HINT);
    check_severity("\"information\"", &HINT.replace("hint", "information"));
    check_severity("\"warning\"", WARNING);
    check_severity("\"error\"", ERROR);
    check_severity("\"off\"", "");
    check_severity(r#"{ severity = "off" }"#, "");
    check_severity(r#"{ "severity" = "warning", exclude = [] }"#, WARNING);
    check_severity("null", ERROR);
}

#[test]
fn excluding_a_file_hides_only_its_own_side_of_a_duplicate() {
    let check_exclude = |globs: &str, marks: [&str; 2]| {
        let settings = formatdoc! {"
            checks {{
              duplicate-identity = {{ exclude = [{globs}] }}
            }}"};
        check(&duplicate(&settings, marks));
    };
    check_exclude("\"sandbox/**\"", [ERROR, ""]);
    check_exclude("\"**/b/*.tf\"", [ERROR, ""]);
    check_exclude("\"**/main.tf\"", ["", ""]);
    check_exclude("\"sandbox/deep/b/main.tf\"", [ERROR, ""]);
    check_exclude(r#""nowhere/**", "{live,test}/**""#, ["", ERROR]);
    // `*` doesn't cross directories, and a glob that matches a directory doesn't match its files.
    check_exclude("\"sandbox/*\"", [ERROR, ERROR]);
    check_exclude("\"sandbox\"", [ERROR, ERROR]);
    check_exclude("\"*\"", [ERROR, ERROR]);
    // A glob must match from the start of the path.
    check_exclude("\"andbox/**\"", [ERROR, ERROR]);
}

#[test]
fn valid_settings_still_apply_next_to_invalid_ones() {
    check(&duplicate(
        indoc! {r#"
            nothing {}
            ^^^^^^^ workspace-file
            checks {
              everything         = "off"
              ^^^^^^^^^^ workspace-file
              duplicate-identity = { severity = "hint", exclude = ["[", "sandbox/**"], level = 1 }
                                                                    ^ workspace-file
                                                                                       ^^^^^ workspace-file
            }
            checks {
              duplicate-identity = "off"
              syntax             = )
                                   ^ workspace-file: A value is missing here. Note: this block is ignored.
            }"#},
        [HINT, ""],
    ));
}

/// The severity comes from the second block, and `exclude` from the first. The third is invalid.
#[test]
fn last_valid_checks_block_takes_precedence() {
    check(&duplicate(
        indoc! {r#"
            checks {
              duplicate-identity = { severity = "hint", exclude = ["sandbox/**"] }
            }
            checks {
            ^^^^^^ workspace-file: `checks` appears twice in this file. Note: if both blocks set the same key, the last one wins.
              duplicate-identity = "warning"
            }
            checks {
              duplicate-identity = "off"
              duplicate-identity = "hint"
              ^^^^^^^^^^^^^^^^^^ workspace-file: This argument is already set. Note: this block is ignored.
            }"#},
        [WARNING, ""],
    ));
}

#[test]
fn editor_settings_override_the_file_key_by_key() {
    let file = indoc! {r#"
        checks {
          duplicate-identity = { severity = "hint", exclude = ["sandbox/**"] }
        }"#};
    let check_override = |setting, marks| {
        let editor = json!({ "checks": { "duplicate-identity": setting } });
        check_with(&editor, &duplicate(file, marks));
    };
    check_override(json!("warning"), [WARNING, ""]);
    check_override(json!({ "severity": "warning" }), [WARNING, ""]);
    check_override(json!({ "exclude": [] }), [HINT, HINT]);
    check_override(json!({ "exclude": ["live/**"] }), ["", HINT]);
    check_override(
        json!({ "severity": "error", "exclude": ["live/**"] }),
        ["", ERROR],
    );
    check_override(json!("off"), ["", ""]);
    // Editor settings that say nothing about this check leave the file's in effect.
    check_override(json!({}), [HINT, ""]);
    check_override(json!(null), [HINT, ""]);
    let other = json!({ "checks": { "syntax": "off" } });
    check_with(&other, &duplicate(file, [HINT, ""]));
    check_with(&json!({}), &duplicate(file, [HINT, ""]));
}

#[test]
fn duplicate_that_the_next_apply_resolves_stays_a_note_even_if_configured_as_an_error() {
    // `configured` is the severity in the settings, and `shown` is the one expected.
    let text = |configured: &str, shown: &str| {
        let mark = format!(
            "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ {shown} duplicate-identity: the next apply resolves the \
             duplicate"
        );
        let settings = formatdoc! {r#"
            checks {{
              duplicate-identity = "{configured}"
            }}"#};
        // Replaces the empty body of the bucket in `live/a` with a tag that gives it its own ID,
        // which resolves the duplicate once it is applied.
        let tags = r#"{ tags = { "gantrycd:resource-identity" = "other" } }"#;
        duplicate(&settings, [&mark, &mark]).replacen("{}", tags, 1)
    };
    check(&text("error", "information"));
    check(&text("warning", "information"));
    check(&text("hint", "hint"));
}

#[test]
fn syntax_errors_are_hints_in_editors_by_default() {
    // Returns the severity of a syntax error on the command line and in the editor.
    let severities = |settings: &str| {
        let text = formatdoc! {"
            #- gantrycd.hcl
            {settings}
            #- main.tf
            locals {{
              x = )
            }}
        "};
        let fixture = Fixture::new(&text);
        let snapshot = fixture.snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Settings::default());
        let [finding] = &findings[..] else {
            panic!("{findings:#?}");
        };
        let shown =
            gantrycd_checks::FileProblems::new(&snapshot, &finding.location.path, [finding]);
        (finding.severity, shown.problems[0].severity)
    };
    assert_eq!(severities(""), (Severity::Warning, Severity::Hint));
    for severity in [Severity::Hint, Severity::Warning, Severity::Error] {
        let settings = formatdoc! {r#"
            checks {{
              syntax = "{}"
            }}"#, severity.as_str()};
        assert_eq!(severities(&settings), (severity, severity));
    }
}

#[test]
fn unsaved_edits_to_the_settings_file_take_effect() {
    let fixture = Fixture::new(&duplicate("", ["", ""]));
    let mut workspace = fixture.workspace();
    let mut analyzer = gantrycd_analysis::Analyzer::default();
    let mut severities = |workspace: &mut gantrycd_inputs::project::Workspace| {
        let (snapshot, _) = analyzer.update(workspace);
        let findings = gantrycd_checks::run(&snapshot, &Settings::default());
        findings.iter().map(|it| it.severity).collect::<Vec<_>>()
    };
    assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
    let path = fixture.path("gantrycd.hcl");
    let text = indoc! {r#"
        checks {
          duplicate-identity = "hint"
        }
    "#};
    assert!(workspace.open_document(&path, Source::new(text)));
    assert_eq!(severities(&mut workspace), [Severity::Hint; 2]);
    workspace.close_document(&path);
    assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
    // Only the settings file at the root of the workspace is used.
    let below = fixture.path("live/gantrycd.hcl");
    assert!(!workspace.open_document(&below, Source::new(text)));
    assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
}

#[test]
fn variables_from_the_editor_settings_are_used_in_checks() {
    let editor = json!({ "variables": { "who": "c/d" } });
    // `who` is used as a realm tag, which can't contain a slash, so a finding reveals its value.
    // `a` and `b` are the malformed values expected in each stack, or `""` for no finding.
    let text = |settings: &str, a: &str, b: &str| {
        let stack = |realm: &str| {
            let mark = match realm {
                "" => String::new(),
                _ => {
                    format!("^^^^^^^^^^^^^^ malformed-realm: The realm evaluates to \"{realm}\"\n")
                }
            };
            formatdoc! {r#"
                variable "who" {{}}
                {mark}resource "aws_sqs_queue" "q" {{
                  tags = {{ "gantrycd:resource-identity-realm" = var.who }}
                }}
            "#}
        };
        let (a, b) = (stack(a), stack(b));
        formatdoc! {"
            #- gantrycd.hcl
            {settings}
            #- a/main.tf
            {a}
            #- b/main.tf
            {b}
        "}
    };
    check_with(&json!({}), &text("", "", ""));
    check_with(&editor, &text("", "c/d", "c/d"));
    // The editor's variables override the file's global variables, but not those for one stack.
    check_with(
        &editor,
        &text(r#"variables = { who = "fine" }"#, "c/d", "c/d"),
    );
    let only_for_a = indoc! {r#"
        stack "a" {
          variables = { who = "fine" }
        }"#};
    check_with(&editor, &text(only_for_a, "", "c/d"));
}
