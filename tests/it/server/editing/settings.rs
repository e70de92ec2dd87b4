//! The settings of `gantrycd.hcl` and of the editor.

use gantrycd_support::client::{Client, range, uri};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

use super::{
    EXAMPLE, FILES, MAIN, expected_diagnostics, format_files, hover, modern_capabilities, replace,
    start, titles, watching_capabilities,
};

const SETTINGS: &str = "gantrycd.hcl";

/// The files of the example that contain a duplicate.
const DUPLICATES: [&str; 4] = [
    MAIN,
    "emulators/bob/main.tf",
    "live/account/storage.tf",
    "live/legacy/main.tf",
];

/// Checks that the next diagnostics of these files contain a duplicate with this severity, or none
/// if it is `off`.
fn expect_duplicates(client: &mut Client, files: &[&str], severity: &str) {
    for file in files {
        let text = client.receive_diagnostics(file).to_string();
        let duplicate = format!("  {severity} duplicate-identity");
        match severity {
            "off" => assert!(!text.contains("duplicate-identity"), "{file}\n{text}"),
            _ => assert!(text.contains(&duplicate), "{file}\n{text}"),
        }
    }
}

#[test]
fn gantrycd_hcl_has_diagnostics_hover_and_fixes() {
    let (example, mut client) = start(modern_capabilities());
    let text = "checks {\n  duplicate-identty = \"off\"\n  syntax = \"hint\"\n}\n";
    client.open_with(SETTINGS, text);
    let pushed = client.receive_diagnostics(SETTINGS);
    assert_eq!(pushed.to_string(), "  error workspace-file 1:2-1:19\n");
    assert_eq!(
        pushed.diagnostics[0]["message"],
        "There is no check `duplicate-identty`\nit is ignored\n\
         help: did you mean `duplicate-identity`?"
    );
    let actions = client.code_actions(SETTINGS, [1, 5, 1, 5], Some(&["quickfix"]));
    assert_eq!(
        titles(&actions),
        ["Change `duplicate-identty` to `duplicate-identity`"]
    );
    let change = &actions[0]["edit"]["documentChanges"][0];
    assert_eq!(change["textDocument"]["uri"], uri(&example.path(SETTINGS)));
    let edit = json!({ "range": range([1, 2, 1, 19]), "newText": "duplicate-identity" });
    assert_eq!(change["edits"], json!([edit]));

    let (shown, at) = hover(&mut client, SETTINGS, 2, 4);
    let here = format!(
        "Severity `hint`, set [here]({}#L3)",
        uri(&example.path(SETTINGS))
    );
    assert!(shown.starts_with(&here), "{shown}");
    assert_eq!(at, "2:2-2:8");
    let (shown, at) = hover(&mut client, SETTINGS, 0, 0);
    assert!(shown.starts_with("Severity of each check"), "{shown}");
    assert_eq!(at, "0:0-0:6");
    assert_eq!(client.hover(SETTINGS, 1, 5), None);
    client.finish();
}

#[test]
fn gantrycd_hcl_has_completion() {
    let mut capabilities = modern_capabilities();
    // positions are UTF-16 units, after characters that need more bytes than units
    capabilities["general"] = json!({});
    let (_example, mut client) = start(capabilities);
    client.open_with(SETTINGS, "checks {\n  /* é😀 */ syntax = \"h\"\n  du\n}\n");
    client.receive_diagnostics(SETTINGS);

    let list = client.complete(SETTINGS, 1, 23);
    assert_eq!(list["isIncomplete"], false);
    let items = list["items"].as_array().unwrap();
    let labels: Vec<_> = items.iter().map(|it| &it["label"]).collect();
    assert_eq!(labels, ["off", "hint", "information", "warning", "error"]);
    let edit = json!({ "range": range([1, 22, 1, 23]), "newText": "hint" });
    assert_eq!(items[1]["textEdit"], edit);
    assert_eq!(items[1]["documentation"]["kind"], "markdown");

    let list = client.complete(SETTINGS, 2, 4);
    let items = list["items"].as_array().unwrap();
    let duplicate = items.iter().find(|it| it["label"] == "duplicate-in-stack");
    let edit = json!({ "range": range([2, 2, 2, 4]), "newText": "duplicate-in-stack" });
    assert_eq!(duplicate.unwrap()["textEdit"], edit);
    assert!(items.iter().all(|it| it["label"] != "syntax"), "it is set");

    client.edit(SETTINGS, 2, &[([0, 0, 4, 0], "stack \"\"")]);
    client.receive_diagnostics(SETTINGS);
    let list = client.complete(SETTINGS, 0, 7);
    let items = list["items"].as_array().unwrap();
    let labels: Vec<_> = items
        .iter()
        .map(|it| it["label"].as_str().unwrap())
        .collect();
    assert!(labels.contains(&"live/account"), "{labels:?}");

    assert_eq!(client.complete(MAIN, 5, 3), json!(null));
    assert_eq!(client.complete("no-such-file.tf", 0, 0), json!(null));
    client.finish();
}

#[test]
fn unsaved_changes_of_gantrycd_hcl_apply_immediately() {
    let (_example, mut client) = start(modern_capabilities());
    client.open_with(SETTINGS, "checks {\n  duplicate-identity = \"hint\"\n}\n");
    expect_duplicates(&mut client, &DUPLICATES, "hint");
    client.edit(SETTINGS, 2, &[([1, 24, 1, 28], "off")]);
    expect_duplicates(&mut client, &DUPLICATES, "off");
    let exclude = "{ exclude = [\"live/legacy/**\"] }";
    client.edit(SETTINGS, 3, &[([1, 23, 1, 28], exclude)]);
    for file in &DUPLICATES[..3] {
        assert_eq!(
            client.receive_diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    client.close(SETTINGS);
    let legacy = client
        .receive_diagnostics("live/legacy/main.tf")
        .to_string();
    assert_eq!(legacy, expected_diagnostics("live/legacy/main.tf"));
    client.finish();
}

#[test]
fn saved_changes_of_gantrycd_hcl_apply() {
    for (capabilities, client_watches) in [
        (watching_capabilities(), true),
        (modern_capabilities(), false),
    ] {
        let (example, mut client) = start(capabilities);
        let text = "checks {\n  duplicate-identity = \"hint\"\n}\n";
        replace(&mut client, &example, SETTINGS, text, client_watches);
        expect_duplicates(&mut client, &DUPLICATES, "hint");
        example.remove(SETTINGS);
        if client_watches {
            client.disk_changed(SETTINGS);
        }
        expect_duplicates(&mut client, &DUPLICATES, "error");
        client.finish();
    }
}

#[test]
fn initial_editor_settings_apply() {
    let settings = json!({ "checks": { "duplicate-identity": "warning" } });
    for options in [settings.clone(), json!({ "gantrycd": settings })] {
        let example = Example::copy();
        let mut client = Client::start_with(example.root(), modern_capabilities(), options);
        let text = format_files(&client.receive_all_diagnostics(FILES));
        assert_eq!(
            text,
            EXAMPLE.replace("error duplicate", "warning duplicate")
        );
        client.finish();
    }
}

#[test]
fn changed_editor_settings_apply() {
    let (example, mut client) = start(modern_capabilities());
    let checks = |severity: &str| json!({ "checks": { "duplicate-identity": severity } });
    client.configure(json!({ "gantrycd": checks("warning"), "other": { "checks": 7 } }));
    expect_duplicates(&mut client, &DUPLICATES, "warning");
    client.configure(checks("hint"));
    expect_duplicates(&mut client, &DUPLICATES, "hint");
    // the same settings again, and those of other extensions, change nothing
    client.configure(checks("hint"));
    client.configure(json!({ "gantrycd": {} }));
    expect_duplicates(&mut client, &DUPLICATES, "error");

    // each editor setting overrides that of the workspace file
    let file =
        "checks {\n  duplicate-identity = { severity = \"hint\", exclude = [\"live/**\"] }\n}\n";
    client.open_with(SETTINGS, file);
    expect_duplicates(&mut client, &DUPLICATES[..2], "hint");
    expect_duplicates(&mut client, &DUPLICATES[2..], "off");
    client.configure(checks("warning"));
    expect_duplicates(&mut client, &DUPLICATES[..2], "warning");
    let (shown, _) = hover(&mut client, SETTINGS, 1, 5);
    let here = uri(&example.path(SETTINGS));
    let expected = format!(
        "Severity `warning`, set by the editor  \nHidden in `live/**`, set [here]({here}#L2)"
    );
    assert!(shown.starts_with(&expected), "{shown}");
    client.configure(json!(null));
    expect_duplicates(&mut client, &DUPLICATES[..2], "hint");
    client.finish();
}

#[test]
fn invalid_editor_settings_are_reported_once_and_the_others_apply() {
    let (_example, mut client) = start(modern_capabilities());
    let settings = json!({ "checks": {
        "duplicate-identity": "warning",
        "malformed-relm": "off",
        "syntax": { "exclude": "sandbox" },
    }, "colour": "red" });
    for _ in 0..2 {
        client.configure(json!({ "gantrycd": settings }));
    }
    expect_duplicates(&mut client, &DUPLICATES, "warning");
    assert_eq!(
        client.receive_warning(),
        "gantrycd settings: There is no check `malformed-relm`: did you mean `malformed-realm`? It \
         is ignored. `exclude` has an invalid value: \
         it takes a list of globs, as in `[\"sandbox/**\"]`, not \"sandbox\". It \
         is ignored. There is no setting `colour`. It is ignored."
    );
    client.configure(json!({ "gantrycd": "off" }));
    expect_duplicates(&mut client, &DUPLICATES, "error");
    let what = "gantrycd settings: The settings must be an object, not `\"off\"`.";
    assert_eq!(client.receive_warning(), what);
    client.finish();

    let example = Example::copy();
    let mut client = Client::start_with(
        example.root(),
        modern_capabilities(),
        json!({ "colour": "red" }),
    );
    client.receive_all_diagnostics(FILES);
    let what = "gantrycd settings: There is no setting `colour`. It is ignored.";
    assert_eq!(client.receive_warning(), what);
    client.finish();
}

#[test]
fn the_server_requests_settings_if_the_client_supports_it() {
    let mut capabilities = modern_capabilities();
    capabilities["workspace"]["configuration"] = json!(true);
    capabilities["workspace"]["didChangeConfiguration"] = json!({ "dynamicRegistration": true });
    let example = Example::copy();
    let options = json!({ "checks": { "duplicate-identity": "information" } });
    let mut client = Client::start_with(example.root(), capabilities, options);
    let registered = client.answer_request("client/registerCapability");
    let method = &registered["registrations"][0]["method"];
    assert_eq!(method, "workspace/didChangeConfiguration");
    // the client has none: the initial settings apply
    let asked = client.answer_request_with("workspace/configuration", json!([null]));
    assert_eq!(asked, json!({ "items": [{ "section": "gantrycd" }] }));
    let text = format_files(&client.receive_all_diagnostics(FILES));
    assert_eq!(
        text,
        EXAMPLE.replace("error duplicate", "information duplicate")
    );

    let answer = |severity: &str| json!([{ "checks": { "duplicate-identity": severity } }]);
    for (changed, severity) in [
        (json!(null), "warning"),
        (json!({}), "hint"),
        (json!({ "other": 1 }), "off"),
    ] {
        client.configure(changed);
        client.answer_request_with("workspace/configuration", answer(severity));
        expect_duplicates(&mut client, &DUPLICATES, severity);
    }

    // the answer to an outdated request is ignored
    client.configure(json!(null));
    let question = |it: &Value| it["method"] == "workspace/configuration";
    let older = client.receive("a question", question);
    client.configure(json!({ "gantrycd": { "checks": { "duplicate-identity": "hint" } } }));
    expect_duplicates(&mut client, &DUPLICATES, "hint");
    let answer = json!({ "jsonrpc": "2.0", "id": older["id"], "result": answer("warning") });
    client.send(answer.to_string().as_bytes());
    client.configure(json!({ "gantrycd": { "checks": { "duplicate-identity": "error" } } }));
    expect_duplicates(&mut client, &DUPLICATES, "error");
    client.finish();
}

#[test]
fn variables_can_be_set_in_editor_settings() {
    let example = Example::empty();
    let realm = "variable \"realm\" {}\nprovider \"aws\" {\n  default_tags {\n    tags = { \"gantrycd:resource-identity-realm\" = var.realm }\n  }\n}\nresource \"aws_sqs_queue\" \"q\" {}\n";
    example.write("main.tf", realm);
    let mut client = Client::start_in(example.root(), &[""], modern_capabilities());
    assert!(client.hover("main.tf", 1, 0).is_some());
    client.configure(json!({ "variables": { "realm": "a b" } }));
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(
        pushed.to_string().lines().next(),
        Some("  error malformed-realm 0:0-0:16")
    );
    client.configure(json!({ "variables": { "realm": "ab" } }));
    assert_eq!(client.receive_diagnostics("main.tf").to_string(), "");
    client.finish();
}
