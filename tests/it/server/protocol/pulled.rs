//! Tests for clients that use pull diagnostics.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{Hold, TestEditor, uri};
use serde_json::{Value, json};

use super::{CODE, DIAGNOSTIC, TEXT, modern_capabilities, workspace_with_finding};

/// A client that only requests diagnostics, and does so again when the server asks.
fn pulling_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"] = json!({ "diagnostic": {} });
    capabilities["workspace"]["diagnostics"] = json!({ "refreshSupport": true });
    capabilities
}

const REFRESH: &str = "workspace/diagnostic/refresh";

fn document_report(editor: &mut TestEditor, file: &str, previous: &Value) -> Value {
    let mut params = editor.document_params(file);
    params["previousResultId"] = previous.clone();
    editor
        .request_at_once("textDocument/diagnostic", params)
        .unwrap()
}

fn workspace_report(editor: &mut TestEditor, previous: &[Value]) -> Vec<Value> {
    let params = json!({ "previousResultIds": previous });
    let report = editor.request("workspace/diagnostic", params);
    report["items"].as_array().unwrap().clone()
}

/// `file: code …` or `file: unchanged`, sorted.
fn format_items(items: &[Value]) -> Vec<String> {
    let one = |it: &Value| {
        let file = it["uri"].as_str().unwrap().rsplit('/').next().unwrap();
        let found = match it["items"].as_array() {
            None => it["kind"].as_str().unwrap().to_owned(),
            Some(found) => {
                let codes = found.iter().map(|it| it["code"].as_str().unwrap());
                codes.collect::<Vec<_>>().join(" ")
            }
        };
        format!("{file}: {found}")
    };
    let mut format_items: Vec<_> = items.iter().map(one).collect();
    format_items.sort();
    format_items
}

fn result_ids(items: &[Value]) -> Vec<Value> {
    let result_ids = items.iter();
    let result_ids = result_ids.map(|it| json!({ "uri": it["uri"], "value": it["resultId"] }));
    result_ids.collect()
}

#[test]
fn a_client_that_requests_diagnostics_gets_no_others() {
    let example = workspace_with_finding("main.tf");
    let mut editor = TestEditor::builder(example.root())
        .capabilities(pulling_capabilities())
        .start();
    let provider = &editor.server_capabilities["diagnosticProvider"];
    assert_eq!(provider["workspaceDiagnostics"], true);
    assert_eq!(provider["interFileDependencies"], true);
    editor.take("client/registerCapability");
    assert_eq!(editor.take(REFRESH).len(), 1);
    editor.open("main.tf");
    let report = document_report(&mut editor, "main.tf", &Value::Null);
    assert_eq!(report["kind"], "full");
    assert_eq!(report["items"][0]["code"], CODE);

    let again = document_report(&mut editor, "main.tf", &report["resultId"]);
    assert_eq!(again["kind"], "unchanged");
    assert_eq!(again["resultId"], report["resultId"]);

    // the report is about the edited text, and the server asks for no refresh after the client's
    // own edit
    editor.edit("main.tf", &[([0, 0, 1, 0], "")]);
    let fixed = document_report(&mut editor, "main.tf", &report["resultId"]);
    assert_eq!(fixed["items"], json!([]));
    editor.advance(Duration::from_secs(2));
    editor.assert_silent();
    editor.finish();
}

#[test]
fn the_workspace_report_has_all_files_and_deleted_ones() {
    let example = workspace_with_finding("a.tf");
    example.write("b.tf", TEXT);
    let mut editor = TestEditor::builder(example.root())
        .capabilities(pulling_capabilities())
        .start();
    assert_eq!(editor.take(REFRESH).len(), 1);
    let items = workspace_report(&mut editor, &[]);
    assert_eq!(
        format_items(&items),
        [format!("a.tf: {CODE}"), format!("b.tf: {CODE}")]
    );
    let same = workspace_report(&mut editor, &result_ids(&items));
    assert_eq!(format_items(&same), ["a.tf: unchanged", "b.tf: unchanged"]);

    example.remove("b.tf");
    assert_eq!(editor.take(REFRESH).len(), 1);
    let gone = workspace_report(&mut editor, &result_ids(&items));
    assert_eq!(format_items(&gone), ["a.tf: unchanged", "b.tf: "]);
    editor.finish();
}

#[test]
fn a_client_that_accepts_both_gets_pushed_diagnostics_and_its_answers() {
    let example = workspace_with_finding("main.tf");
    let mut capabilities = pulling_capabilities();
    capabilities["textDocument"]["publishDiagnostics"] = json!({});
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
    // With this offer, an editor would show each diagnostic twice.
    assert_eq!(editor.server_capabilities.get("diagnosticProvider"), None);
    let pushed = json!(editor.diagnostics("main.tf").list);
    assert_eq!(pushed[0]["code"], CODE);
    let report = document_report(&mut editor, "main.tf", &Value::Null);
    assert_eq!(report["items"], pushed);
    assert_eq!(workspace_report(&mut editor, &[])[0]["items"], pushed);

    let respelled = uri(example.root()) + "/%6Dain.tf";
    let previous = json!({ "uri": respelled, "value": report["resultId"] });
    let again = workspace_report(&mut editor, &[previous]);
    assert_eq!(format_items(&again), ["%6Dain.tf: unchanged"]);
    assert!(editor.take(REFRESH).is_empty());
    editor.finish();
}

#[test]
fn after_an_edit_the_server_asks_for_a_refresh_of_other_files() {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root())
        .capabilities(pulling_capabilities())
        .start();
    assert_eq!(editor.take(REFRESH).len(), 1);
    let before = workspace_report(&mut editor, &[]);
    // with the realm of the other stack, both stacks manage the same object
    editor.open("emulators/bob/providers.tf");
    let text = example.read("emulators/bob/providers.tf");
    let line = text.lines().position(|it| it.contains("localstack/bob"));
    let line = line.unwrap() as u32;
    let others = example.read("emulators/alice/providers.tf");
    let others = others.lines().find(|it| it.contains("localstack-alice"));
    let edit = [([line, 0, line + 1, 0], &*format!("{}\n", others.unwrap()))];
    // The edited stack gets a request of its own before the other stacks.
    editor.hold(Hold::Job);
    editor.edit("emulators/bob/providers.tf", &edit);
    assert_eq!(editor.take(REFRESH).len(), 1);
    editor.release(Hold::Job);
    assert_eq!(editor.take(REFRESH).len(), 1);
    let after = format_items(&workspace_report(&mut editor, &result_ids(&before)));
    assert!(after.iter().any(|it| it.ends_with(": unchanged")));
    let mut changed = after.iter().filter(|it| !it.ends_with("unchanged"));
    assert!(
        changed.any(|it| !it.starts_with("providers.tf")),
        "{after:?}"
    );
}

#[test]
fn diagnostics_are_published_if_the_client_does_not_support_refresh() {
    let example = workspace_with_finding("main.tf");
    let mut capabilities = pulling_capabilities();
    capabilities["workspace"]["diagnostics"] = Value::Null;
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
    assert_eq!(editor.server_capabilities.get("diagnosticProvider"), None);
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    assert!(editor.take(REFRESH).is_empty());
    editor.finish();
}
