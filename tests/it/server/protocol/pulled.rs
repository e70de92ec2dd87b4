//! Clients that request diagnostics.

use std::time::Duration;

use gantrycd_support::client::{Client, uri};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

use super::{CODE, TEXT, modern_capabilities, workspace_with_finding};

/// A client that only requests diagnostics, and does so again when the server asks.
fn pulling_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"] = json!({ "diagnostic": {} });
    capabilities["workspace"]["diagnostics"] = json!({ "refreshSupport": true });
    capabilities
}

const REFRESH: &str = "workspace/diagnostic/refresh";

fn document_report(client: &mut Client, example: &Example, file: &str, previous: &Value) -> Value {
    let params = json!({
        "textDocument": { "uri": uri(&example.path(file)) },
        "previousResultId": previous,
    });
    client.request("textDocument/diagnostic", params)
}

fn workspace_report(client: &mut Client, previous: &[Value]) -> Vec<Value> {
    let params = json!({ "previousResultIds": previous });
    let report = client.request("workspace/diagnostic", params);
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
    let mut client = Client::spawn(example.root());
    let result = client.initialize(pulling_capabilities());
    let provider = &result["diagnosticProvider"];
    assert_eq!(provider["workspaceDiagnostics"], true);
    assert_eq!(provider["interFileDependencies"], true);
    client.notify("initialized", json!({}));
    client.answer_request(REFRESH);
    client.open("main.tf");
    let report = document_report(&mut client, &example, "main.tf", &Value::Null);
    assert_eq!(report["kind"], "full");
    assert_eq!(report["items"][0]["code"], CODE);

    let again = document_report(&mut client, &example, "main.tf", &report["resultId"]);
    assert_eq!(again["kind"], "unchanged");
    assert_eq!(again["resultId"], report["resultId"]);

    // the report is about the edited text, and the server asks for no refresh after the client's
    // own edit
    client.edit("main.tf", 2, &[([0, 0, 1, 0], "")]);
    let fixed = document_report(&mut client, &example, "main.tf", &report["resultId"]);
    assert_eq!(fixed["items"], json!([]));
    assert_eq!(client.next(Duration::from_millis(400)), None);
    client.finish();
}

#[test]
fn the_workspace_report_has_all_files_and_deleted_ones() {
    let example = workspace_with_finding("a.tf");
    example.write("b.tf", TEXT);
    let mut client = Client::start(example.root(), pulling_capabilities());
    client.answer_request(REFRESH);
    let items = workspace_report(&mut client, &[]);
    assert_eq!(
        format_items(&items),
        [format!("a.tf: {CODE}"), format!("b.tf: {CODE}")]
    );
    let same = workspace_report(&mut client, &result_ids(&items));
    assert_eq!(format_items(&same), ["a.tf: unchanged", "b.tf: unchanged"]);

    example.remove("b.tf");
    client.answer_request(REFRESH);
    let gone = workspace_report(&mut client, &result_ids(&items));
    assert_eq!(format_items(&gone), ["a.tf: unchanged", "b.tf: "]);
    client.finish();
}

#[test]
fn a_client_that_accepts_both_gets_pushed_diagnostics_and_its_answers() {
    let example = workspace_with_finding("main.tf");
    let mut capabilities = pulling_capabilities();
    capabilities["textDocument"]["publishDiagnostics"] = json!({});
    let mut client = Client::spawn(example.root());
    // With this offer, an editor would show each diagnostic twice.
    assert_eq!(
        client.initialize(capabilities).get("diagnosticProvider"),
        None
    );
    client.notify("initialized", json!({}));
    let pushed = json!(client.receive_diagnostics("main.tf").diagnostics);
    assert_eq!(pushed[0]["code"], CODE);
    let report = document_report(&mut client, &example, "main.tf", &Value::Null);
    assert_eq!(report["items"], pushed);
    assert_eq!(workspace_report(&mut client, &[])[0]["items"], pushed);

    let respelled = uri(example.root()) + "/%6Dain.tf";
    let previous = json!({ "uri": respelled, "value": report["resultId"] });
    let again = workspace_report(&mut client, &[previous]);
    assert_eq!(format_items(&again), ["%6Dain.tf: unchanged"]);
    client.finish();
}

#[test]
fn after_an_edit_the_server_asks_for_a_refresh_of_other_files() {
    let example = Example::copy();
    let mut client = Client::start(example.root(), pulling_capabilities());
    client.answer_request(REFRESH);
    let before = workspace_report(&mut client, &[]);
    // with the realm of the other stack, both stacks manage the same object
    client.open("emulators/bob/providers.tf");
    let text = example.read("emulators/bob/providers.tf");
    let line = text.lines().position(|it| it.contains("localstack/bob"));
    let line = line.unwrap() as u32;
    let others = example.read("emulators/alice/providers.tf");
    let others = others.lines().find(|it| it.contains("localstack-alice"));
    let edit = [([line, 0, line + 1, 0], &*format!("{}\n", others.unwrap()))];
    client.edit("emulators/bob/providers.tf", 2, &edit);
    // The edited stack can get a request of its own before the other stacks.
    loop {
        client.answer_request(REFRESH);
        let after = format_items(&workspace_report(&mut client, &result_ids(&before)));
        assert!(after.iter().any(|it| it.ends_with(": unchanged")));
        let mut changed = after.iter().filter(|it| !it.ends_with("unchanged"));
        if changed.any(|it| !it.starts_with("providers.tf")) {
            break;
        }
    }
}

#[test]
fn diagnostics_are_published_if_the_client_does_not_support_refresh() {
    let example = workspace_with_finding("main.tf");
    let mut capabilities = pulling_capabilities();
    capabilities["workspace"]["diagnostics"] = Value::Null;
    let mut client = Client::spawn(example.root());
    let result = client.initialize(capabilities);
    assert_eq!(result.get("diagnosticProvider"), None);
    client.notify("initialized", json!({}));
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        super::DIAGNOSTIC
    );
    client.finish();
}
