//! Tests how the server handles `gantrycd.hcl` and the editor's settings, mostly by changing the
//! severity of the duplicates in a copy of `tests/example`, which are errors by default.
//!
//! `editor.configure` sends `workspace/didChangeConfiguration`. `$0` marks the cursor in a snippet
//! of a file, and diagnostics are written as `SEVERITY CODE RANGE`.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FileEvents, TestEditor, range, uri};
use indoc::indoc;
use serde_json::json;

use super::{
    EXAMPLE_DIAGNOSTICS, IN_KMS_ALIAS, MAIN, example_diagnostics_without, modern_capabilities,
    modern_editor, read_hover, start, start_watching, titles,
};

const GANTRYCD_HCL: &str = "gantrycd.hcl";

/// The files of the example that contain a duplicate.
const DUPLICATES: [&str; 4] = [
    MAIN,
    "emulators/bob/main.tf",
    "live/account/storage.tf",
    "live/legacy/main.tf",
];

/// The same files, split by their top-level directory.
const EMULATOR_DUPLICATES: [&str; 2] = [DUPLICATES[0], DUPLICATES[1]];
const LIVE_DUPLICATES: [&str; 2] = [DUPLICATES[2], DUPLICATES[3]];

/// Returns [`EXAMPLE_DIAGNOSTICS`] with a different severity for the duplicates.
fn example_with_severity(severity: &str) -> String {
    EXAMPLE_DIAGNOSTICS.replace("error duplicate", &format!("{severity} duplicate"))
}

/// Checks that these files have a duplicate with this severity, or none if it is `off`.
#[track_caller]
fn expect_duplicates(editor: &mut TestEditor, files: &[&str], severity: &str) {
    for file in files {
        let text = editor.diagnostics(file).to_string();
        let duplicate = format!("  {severity} duplicate-identity");
        match severity {
            "off" => assert!(!text.contains("duplicate-identity"), "{file}\n{text}"),
            _ => assert!(text.contains(&duplicate), "{file}\n{text}"),
        }
    }
}

#[test]
fn gantrycd_hcl_supports_diagnostics_quick_fixes_and_hover() {
    let (example, mut editor) = start(modern_capabilities());
    let text = indoc! {r#"
        checks {
          duplicate-identty = "off"
          syntax = "hint"
        }
    "#};
    editor.open_with(GANTRYCD_HCL, text);
    let published = editor.diagnostics(GANTRYCD_HCL);
    // `workspace-file` is the code for mistakes in `gantrycd.hcl` itself.
    assert_eq!(published.to_string(), "  error workspace-file 1:2-1:19\n");
    assert_eq!(
        published.list[0]["message"],
        indoc! {"
            Unknown check `duplicate-identty`
            it is ignored
            help: did you mean `duplicate-identity`?"}
    );
    let in_typo = editor.locate(GANTRYCD_HCL, "dup$0licate-identty");
    let actions = editor.code_actions(GANTRYCD_HCL, in_typo, Some(&["quickfix"]));
    assert_eq!(
        titles(&actions),
        ["Change `duplicate-identty` to `duplicate-identity`"]
    );
    let change = &actions[0]["edit"]["documentChanges"][0];
    assert_eq!(
        change["textDocument"]["uri"],
        uri(&example.path(GANTRYCD_HCL))
    );
    let typo = editor.range_at(GANTRYCD_HCL, "duplicate-identty");
    let edit = json!({ "range": typo, "newText": "duplicate-identity" });
    assert_eq!(change["edits"], json!([edit]));

    // A known check and the block each have a hover, but the misspelled check doesn't.
    let (shown, at) = read_hover(&mut editor, GANTRYCD_HCL, "sy$0ntax");
    assert!(shown.starts_with("A file has a syntax error."), "{shown}");
    assert_eq!(at, editor.range_at(GANTRYCD_HCL, "syntax"));
    let (shown, at) = read_hover(&mut editor, GANTRYCD_HCL, "$0checks");
    assert!(
        shown.starts_with("Changes the severity of individual checks"),
        "{shown}"
    );
    assert_eq!(at, editor.range_at(GANTRYCD_HCL, "checks"));
    assert_eq!(editor.hover_at(GANTRYCD_HCL, "dup$0licate-identty"), None);
    editor.finish();
}

#[test]
fn gantrycd_hcl_completes_severities_check_codes_and_stack_names() {
    let mut capabilities = modern_capabilities();
    // Fall back to UTF-16 positions, which differ from byte offsets after `é😀`.
    capabilities["general"] = json!({});
    let (_example, mut editor) = start(capabilities);
    editor.open_with(
        GANTRYCD_HCL,
        indoc! {r#"
            checks {
              /* é😀 */ syntax = "h"
              du
            }
        "#},
    );

    let list = editor.complete_at(GANTRYCD_HCL, r#""h$0""#);
    assert_eq!(list["isIncomplete"], false);
    let items = list["items"].as_array().unwrap();
    let labels: Vec<_> = items.iter().map(|it| &it["label"]).collect();
    assert_eq!(labels, ["off", "hint", "information", "warning", "error"]);
    // This is the `h`, counted in UTF-16 code units.
    let edit = json!({ "range": range([1, 22, 1, 23]), "newText": "hint" });
    assert_eq!(items[1]["textEdit"], edit);
    assert_eq!(items[1]["documentation"]["kind"], "markdown");

    // Check codes are offered as keys, except for those that are already set.
    let list = editor.complete_at(GANTRYCD_HCL, "du$0");
    let items = list["items"].as_array().unwrap();
    let duplicate = items.iter().find(|it| it["label"] == "duplicate-in-stack");
    let typed = editor.range_at(GANTRYCD_HCL, "du");
    let edit = json!({ "range": typed, "newText": "duplicate-in-stack" });
    assert_eq!(duplicate.unwrap()["textEdit"], edit);
    assert!(
        items.iter().all(|it| it["label"] != "syntax"),
        "already set"
    );

    editor.set_text(GANTRYCD_HCL, r#"stack """#);
    let list = editor.complete_at(GANTRYCD_HCL, r#"stack "$0""#);
    let items = list["items"].as_array().unwrap();
    let labels: Vec<_> = items
        .iter()
        .map(|it| it["label"].as_str().unwrap())
        .collect();
    assert!(labels.contains(&"live/account"), "{labels:?}");

    // None of this is offered in a Terraform file or in a missing file.
    assert_eq!(editor.complete_at(MAIN, IN_KMS_ALIAS), json!(null));
    assert_eq!(editor.complete("no-such-file.tf", 0, 0), json!(null));
    editor.finish();
}

#[test]
fn unsaved_changes_to_gantrycd_hcl_take_effect_immediately() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open_with(
        GANTRYCD_HCL,
        indoc! {r#"
            checks {
              duplicate-identity = "hint"
            }
        "#},
    );
    expect_duplicates(&mut editor, &DUPLICATES, "hint");
    editor.replace(GANTRYCD_HCL, "hint", "off");
    expect_duplicates(&mut editor, &DUPLICATES, "off");
    let exclude = r#"{ exclude = ["live/legacy/**"] }"#;
    editor.replace(GANTRYCD_HCL, r#""off""#, exclude);
    editor.expect_diagnostics(&example_diagnostics_without(&["live/legacy/main.tf"]));
    editor.close(GANTRYCD_HCL);
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    editor.finish();
}

#[test]
fn changes_to_gantrycd_hcl_on_disk_take_effect() {
    for file_events in FileEvents::BOTH_WATCHERS {
        let (example, mut editor) = start_watching(file_events);
        let text = indoc! {r#"
            checks {
              duplicate-identity = "hint"
            }
        "#};
        example.replace(GANTRYCD_HCL, text);
        editor.report_files(&[GANTRYCD_HCL]);
        editor.expect_diagnostics(&example_with_severity("hint"));
        example.remove(GANTRYCD_HCL);
        editor.report_files(&[GANTRYCD_HCL]);
        editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
        editor.finish();
    }
}

#[test]
fn settings_in_initialization_options_take_effect() {
    let settings = json!({ "checks": { "duplicate-identity": "warning" } });
    // The settings work with or without the enclosing `gantrycd` section.
    for options in [settings.clone(), json!({ "gantrycd": settings })] {
        let example = Example::copy();
        let mut editor = modern_editor(&example).settings(options).start();
        editor.expect_diagnostics(&example_with_severity("warning"));
        editor.finish();
    }
}

#[test]
fn changed_editor_settings_take_effect_and_override_gantrycd_hcl() {
    let (_example, mut editor) = start(modern_capabilities());
    let checks = |severity: &str| json!({ "checks": { "duplicate-identity": severity } });
    // Sections for other tools are ignored, even if they would be invalid.
    editor.configure(json!({ "gantrycd": checks("warning"), "other": { "checks": 7 } }));
    expect_duplicates(&mut editor, &DUPLICATES, "warning");
    editor.configure(checks("hint"));
    expect_duplicates(&mut editor, &DUPLICATES, "hint");
    // Sending the same settings again changes nothing.
    editor.take_all();
    editor.configure(checks("hint"));
    editor.assert_silent();
    // Empty settings restore the default.
    editor.configure(json!({ "gantrycd": {} }));
    expect_duplicates(&mut editor, &DUPLICATES, "error");

    // The editor's severity overrides the one in `gantrycd.hcl`, but the file's `exclude` still
    // applies.
    let file = indoc! {r#"
        checks {
          duplicate-identity = { severity = "hint", exclude = ["live/**"] }
        }
    "#};
    editor.open_with(GANTRYCD_HCL, file);
    expect_duplicates(&mut editor, &EMULATOR_DUPLICATES, "hint");
    expect_duplicates(&mut editor, &LIVE_DUPLICATES, "off");
    editor.configure(checks("warning"));
    expect_duplicates(&mut editor, &EMULATOR_DUPLICATES, "warning");
    expect_duplicates(&mut editor, &LIVE_DUPLICATES, "off");
    // Without editor settings, the file's severity applies again.
    editor.configure(json!(null));
    expect_duplicates(&mut editor, &EMULATOR_DUPLICATES, "hint");
    assert_eq!(editor.take_notices(), [""; 0]);
    editor.finish();
}

#[test]
fn invalid_editor_settings_are_reported_once_and_the_valid_ones_still_apply() {
    let (_example, mut editor) = start(modern_capabilities());
    let settings = json!({ "checks": {
        "duplicate-identity": "warning",
        "malformed-relm": "off",
        "syntax": { "exclude": "sandbox" },
    }, "colour": "red" });
    // Send the settings twice, to verify that the notice isn't repeated.
    for _ in 0..2 {
        editor.configure(json!({ "gantrycd": settings }));
    }
    expect_duplicates(&mut editor, &DUPLICATES, "warning");
    let notice = "warning: gantrycd settings: Unknown check `malformed-relm`: did you mean \
                  `malformed-realm`? It is ignored. `exclude` has an invalid value: expected a \
                  list of globs, such as `[\"sandbox/**\"]`, but found \"sandbox\". It is \
                  ignored. Unknown setting `colour`. It is ignored.";
    assert_eq!(editor.take_notices(), [notice]);
    editor.configure(json!({ "gantrycd": "off" }));
    expect_duplicates(&mut editor, &DUPLICATES, "error");
    let notice = r#"warning: gantrycd settings: The settings must be an object, not `"off"`."#;
    assert_eq!(editor.take_notices(), [notice]);
    editor.finish();

    // Invalid initialization options are reported too.
    let example = Example::copy();
    let mut editor = modern_editor(&example)
        .settings(json!({ "colour": "red" }))
        .start();
    let notice = "warning: gantrycd settings: Unknown setting `colour`. It is ignored.";
    assert_eq!(editor.take_notices(), [notice]);
    editor.finish();
}

#[test]
fn the_server_requests_settings_if_the_client_supports_it() {
    // The test responds to the server's `workspace/configuration` requests itself: `leave_open`
    // turns off the automatic response, and `answer_question` sends one.
    let mut capabilities = modern_capabilities();
    capabilities["workspace"]["configuration"] = json!(true);
    capabilities["workspace"]["didChangeConfiguration"] = json!({ "dynamicRegistration": true });
    let example = Example::copy();
    let options = json!({ "checks": { "duplicate-identity": "information" } });
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .settings(options)
        .leave_open("workspace/configuration")
        .start();
    let mut registered = editor.take("client/registerCapability");
    registered.retain(|params| {
        params["registrations"][0]["method"] == "workspace/didChangeConfiguration"
    });
    assert_eq!(registered.len(), 1);
    // When the client has no settings, the initialization options still apply.
    let request = editor.answer_question("workspace/configuration", json!([null]));
    assert_eq!(request, json!({ "items": [{ "section": "gantrycd" }] }));
    editor.expect_diagnostics(&example_with_severity("information"));

    let response = |severity: &str| json!([{ "checks": { "duplicate-identity": severity } }]);
    // A notification without our settings makes the server request them.
    for (changed, severity) in [
        (json!(null), "warning"),
        (json!({}), "hint"),
        (json!({ "other": 1 }), "off"),
    ] {
        editor.configure(changed);
        editor.answer_question("workspace/configuration", response(severity));
        expect_duplicates(&mut editor, &DUPLICATES, severity);
    }

    // The response to a request is ignored if newer settings have arrived in the meantime.
    editor.configure(json!(null));
    assert_eq!(editor.open_questions("workspace/configuration").len(), 1);
    editor.configure(json!({ "gantrycd": { "checks": { "duplicate-identity": "hint" } } }));
    expect_duplicates(&mut editor, &DUPLICATES, "hint");
    editor.answer_question("workspace/configuration", response("warning"));
    expect_duplicates(&mut editor, &DUPLICATES, "hint");
    editor.configure(json!({ "gantrycd": { "checks": { "duplicate-identity": "error" } } }));
    expect_duplicates(&mut editor, &DUPLICATES, "error");
    editor.finish();
}

#[test]
fn terraform_variables_can_be_set_in_editor_settings() {
    let example = Example::empty();
    let realm = indoc! {r#"
        variable "realm" {}
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = var.realm }
          }
        }
        resource "aws_sqs_queue" "q" {}
    "#};
    example.write("main.tf", realm);
    let mut editor = modern_editor(&example).start();
    // The stack is analyzed, but nothing is reported while the realm is unknown.
    assert!(editor.hover_at("main.tf", "$0provider").is_some());
    editor.expect_diagnostics("");
    // A space makes the realm malformed. The finding is on the variable that supplies it.
    editor.configure(json!({ "variables": { "realm": "a b" } }));
    let published = editor.diagnostics("main.tf");
    assert_eq!(
        published.to_string().lines().next(),
        Some("  error malformed-realm 0:0-0:16")
    );
    editor.configure(json!({ "variables": { "realm": "ab" } }));
    assert_eq!(editor.diagnostics("main.tf").to_string(), "");
    editor.finish();
}
