use gantrycd_base::text::Source;
use gantrycd_checks::{CHECK_CODES, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, check, check_with};
use indoc::{formatdoc, indoc};
use serde_json::json;

/// Two stacks that manage one bucket, with these settings.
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
fn a_half_typed_code_changes_no_check() {
    let read = |checks: &str| {
        let fixture = Fixture::new(&formatdoc! {"
            #- gantrycd.hcl
            checks {{
              {checks}
            }}
        "});
        fixture.snapshot().settings().clone()
    };
    let is_same = |checks| read("").has_same_checks(&read(checks), CHECK_CODES);
    assert!(is_same(r#"bare-nul = "off""#));
    assert!(!is_same(r#"bare-null = "off""#));
}

#[test]
fn a_severity_replaces_the_default() {
    let check_set = |value: &str, mark: &str| {
        let settings = formatdoc! {"
            checks {{
              duplicate-identity = {value}
            }}"};
        check(&duplicate(&settings, [mark, mark]));
    };
    check(&duplicate("", [ERROR, ERROR]));
    check_set("\"hint\"", HINT);
    check_set("\"information\"", &HINT.replace("hint", "information"));
    check_set("\"warning\"", WARNING);
    check_set("\"error\"", ERROR);
    check_set("\"off\"", "");
    check_set(r#"{ severity = "off" }"#, "");
    check_set(r#"{ "severity" = "warning", exclude = [] }"#, WARNING);
    check_set("null", ERROR);
}

#[test]
fn excluded_files_have_no_findings_but_take_part_in_duplicates() {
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
    // `*` stays within one directory, and a glob for a directory does not match its files
    check_exclude("\"sandbox/*\"", [ERROR, ERROR]);
    check_exclude("\"sandbox\"", [ERROR, ERROR]);
    check_exclude("\"*\"", [ERROR, ERROR]);
    check_exclude("\"andbox/**\"", [ERROR, ERROR]);
}

#[test]
fn settings_beside_a_mistake_apply() {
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

#[test]
fn the_last_of_two_values_applies() {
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
fn the_editor_wins_key_by_key() {
    let file = indoc! {r#"
        checks {
          duplicate-identity = { severity = "hint", exclude = ["sandbox/**"] }
        }"#};
    let over = |of_check, marks| {
        let editor = json!({ "checks": { "duplicate-identity": of_check } });
        check_with(&editor, &duplicate(file, marks));
    };
    over(json!("warning"), [WARNING, ""]);
    over(json!({ "severity": "warning" }), [WARNING, ""]);
    over(json!({ "exclude": [] }), [HINT, HINT]);
    over(json!({ "exclude": ["live/**"] }), ["", HINT]);
    over(
        json!({ "severity": "error", "exclude": ["live/**"] }),
        ["", ERROR],
    );
    over(json!("off"), ["", ""]);
    over(json!({}), [HINT, ""]);
    over(json!(null), [HINT, ""]);
    let other = json!({ "checks": { "syntax": "off" } });
    check_with(&other, &duplicate(file, [HINT, ""]));
    check_with(&json!({}), &duplicate(file, [HINT, ""]));
}

#[test]
fn findings_that_the_next_apply_resolves_do_not_get_more_severe() {
    let text = |severity: &str, shown: &str| {
        let mark = format!(
            "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ {shown} duplicate-identity: the next apply resolves the \
             duplicate"
        );
        let settings = formatdoc! {r#"
            checks {{
              duplicate-identity = "{severity}"
            }}"#};
        let text = duplicate(&settings, [&mark, &mark]);
        let (before, after) = text.split_once("{}").unwrap();
        let tags = r#"{ tags = { "gantrycd:resource-identity" = "other" } }"#;
        [before, tags, after].concat()
    };
    check(&text("error", "information"));
    check(&text("warning", "information"));
    check(&text("hint", "hint"));
}

#[test]
fn syntax_errors_are_hints_in_editors_by_default() {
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
fn unsaved_text_of_the_settings_file_applies() {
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
    let below = fixture.path("live/gantrycd.hcl");
    assert!(!workspace.open_document(&below, Source::new(text)));
    assert_eq!(severities(&mut workspace), [Severity::Error; 2]);
}

#[test]
fn an_editor_can_set_variables() {
    let editor = json!({ "variables": { "who": "c/d" } });
    let text = |settings: &str, a: &str, b: &str| {
        let stack = |mark: &str| {
            let mark = match mark {
                "" => String::new(),
                realm => {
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
    // they override the file's variables for all stacks, but not those for one stack
    check_with(
        &editor,
        &text(r#"variables = { who = "fine" }"#, "c/d", "c/d"),
    );
    let own = indoc! {r#"
        stack "a" {
          variables = { who = "fine" }
        }"#};
    check_with(&editor, &text(own, "", "c/d"));
}
