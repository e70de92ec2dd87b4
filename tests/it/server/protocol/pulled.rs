//! Tests for clients that use LSP pull diagnostics, requesting reports instead of having the server
//! push them.
//!
//! A *refresh* is the server's request that the client pull again. `workspace_with_finding` creates
//! a file whose only finding is the misplaced ignore comment `COMMENT`.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{Hold, TestEditor, uri};
use serde_json::{Value, json};

use super::{
    COMMENT, DIAGNOSTIC, FINDING_CODE, TEXT_WITH_FINDING, modern_capabilities,
    workspace_with_finding,
};

/// The capabilities of a client that only pulls diagnostics, and supports refresh requests.
fn pulling_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"] = json!({ "diagnostic": {} });
    capabilities["workspace"]["diagnostics"] = json!({ "refreshSupport": true });
    capabilities
}

const REFRESH: &str = "workspace/diagnostic/refresh";

/// Pulls one file's diagnostics. `previous` is the result ID of the last report, or null.
fn document_report(editor: &mut TestEditor, file: &str, previous: &Value) -> Value {
    let mut params = editor.document_params(file);
    params["previousResultId"] = previous.clone();
    editor
        .request_at_once("textDocument/diagnostic", params)
        .unwrap()
}

/// Pulls the workspace's diagnostics. `previous` comes from [`result_ids`].
fn workspace_report(editor: &mut TestEditor, previous: &[Value]) -> Vec<Value> {
    let params = json!({ "previousResultIds": previous });
    let report = editor.request("workspace/diagnostic", params);
    report["items"].as_array().unwrap().clone()
}

/// Formats each file in a workspace report as `FILE: CODES` or `FILE: unchanged`, sorted. A file
/// without findings is `FILE: `.
fn format_items(items: &[Value]) -> Vec<String> {
    let format_item = |it: &Value| {
        let file = it["uri"].as_str().unwrap().rsplit('/').next().unwrap();
        let summary = match it["items"].as_array() {
            None => it["kind"].as_str().unwrap().to_owned(),
            Some(diagnostics) => {
                let codes = diagnostics.iter().map(|it| it["code"].as_str().unwrap());
                codes.collect::<Vec<_>>().join(" ")
            }
        };
        format!("{file}: {summary}")
    };
    let mut lines: Vec<_> = items.iter().map(format_item).collect();
    lines.sort();
    lines
}

/// Builds the `previousResultIds` for the request that follows this workspace report.
fn result_ids(items: &[Value]) -> Vec<Value> {
    let result_id = |it: &Value| json!({ "uri": it["uri"], "value": it["resultId"] });
    items.iter().map(result_id).collect()
}

#[test]
fn diagnostics_are_not_pushed_to_a_client_that_only_pulls() {
    let example = workspace_with_finding("main.tf");
    let mut editor = TestEditor::builder(example.root())
        .capabilities(pulling_capabilities())
        .start();
    let provider = &editor.server_capabilities["diagnosticProvider"];
    assert_eq!(provider["workspaceDiagnostics"], true);
    assert_eq!(provider["interFileDependencies"], true);
    // Take the two messages from startup, so that `assert_silent` would notice any push.
    editor.take("client/registerCapability");
    assert_eq!(editor.take(REFRESH).len(), 1);
    editor.open("main.tf");
    let report = document_report(&mut editor, "main.tf", &Value::Null);
    assert_eq!(report["kind"], "full");
    assert_eq!(report["items"][0]["code"], FINDING_CODE);

    let again = document_report(&mut editor, "main.tf", &report["resultId"]);
    assert_eq!(again["kind"], "unchanged");
    assert_eq!(again["resultId"], report["resultId"]);

    // The next report reflects the edit. The server doesn't ask for a refresh, because the client
    // knows about its own edit.
    editor.replace("main.tf", COMMENT, "");
    let fixed = document_report(&mut editor, "main.tf", &report["resultId"]);
    assert_eq!(fixed["items"], json!([]));
    editor.advance(Duration::from_secs(2));
    editor.assert_silent();
    editor.finish();
}

#[test]
fn pulled_workspace_diagnostics_cover_all_files_and_are_empty_for_a_deleted_file() {
    let example = workspace_with_finding("a.tf");
    example.write("b.tf", TEXT_WITH_FINDING);
    let mut editor = TestEditor::builder(example.root())
        .capabilities(pulling_capabilities())
        .start();
    assert_eq!(editor.take(REFRESH).len(), 1);
    let items = workspace_report(&mut editor, &[]);
    assert_eq!(
        format_items(&items),
        [
            format!("a.tf: {FINDING_CODE}"),
            format!("b.tf: {FINDING_CODE}")
        ]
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
fn client_that_supports_push_and_pull_receives_pushed_diagnostics() {
    let example = workspace_with_finding("main.tf");
    let mut capabilities = pulling_capabilities();
    capabilities["textDocument"]["publishDiagnostics"] = json!({});
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
    // If the server also advertised pull support, the editor would show each diagnostic twice.
    assert_eq!(editor.server_capabilities.get("diagnosticProvider"), None);
    let pushed = json!(editor.diagnostics("main.tf").list);
    assert_eq!(pushed[0]["code"], FINDING_CODE);
    // Pulling still works, and returns the same diagnostics.
    let report = document_report(&mut editor, "main.tf", &Value::Null);
    assert_eq!(report["items"], pushed);
    assert_eq!(workspace_report(&mut editor, &[])[0]["items"], pushed);

    // A result ID is recognized even if its URI is percent-encoded differently.
    let respelled = uri(example.root()) + "/%6Dain.tf";
    let previous = json!({ "uri": respelled, "value": report["resultId"] });
    let again = workspace_report(&mut editor, &[previous]);
    assert_eq!(format_items(&again), ["%6Dain.tf: unchanged"]);
    assert!(editor.take(REFRESH).is_empty());
    editor.finish();
}

#[test]
fn client_is_asked_to_pull_diagnostics_again_after_an_edit_affects_other_files() {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root())
        .capabilities(pulling_capabilities())
        .start();
    assert_eq!(editor.take(REFRESH).len(), 1);
    let before = workspace_report(&mut editor, &[]);
    let file = "emulators/bob/providers.tf";
    editor.open(file);
    // The example has the same stack twice, under `emulators/alice` and `emulators/bob`, kept apart
    // only by their realm tags. Giving Bob's stack Alice's realm makes them duplicates. The server
    // asks for one refresh after checking the edited stack, and for another after the background
    // job has compared the stacks.
    editor.hold(Hold::Job);
    editor.replace(file, "localstack/bob", "localstack-alice");
    assert_eq!(editor.take(REFRESH).len(), 1);
    editor.release(Hold::Job);
    assert_eq!(editor.take(REFRESH).len(), 1);
    let after = format_items(&workspace_report(&mut editor, &result_ids(&before)));
    // Some files are unaffected, but at least one besides the edited file has changed.
    assert!(after.iter().any(|it| it.ends_with(": unchanged")));
    let mut changed = after.iter().filter(|it| !it.ends_with("unchanged"));
    assert!(
        changed.any(|it| !it.starts_with("providers.tf")),
        "{after:?}"
    );
}

#[test]
fn diagnostics_are_pushed_if_the_client_can_pull_them_but_does_not_support_refresh_requests() {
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
