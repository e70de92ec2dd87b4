//! Different spellings of URIs.

use gantrycd_support::client::{Client, uri};
use serde_json::{Value, json};

use super::{
    DIAGNOSTIC, TEXT, hover_params, modern_capabilities, watching_capabilities,
    workspace_with_finding,
};

/// A directory name that must be escaped in a URI.
const ODD: &str = "a b [c] {d}^|";
const ODD_ESCAPED: &str = "a%20b%20%5Bc%5D%20%7Bd%7D%5E%7C";

#[test]
fn diagnostics_use_the_spelling_of_the_client() {
    let file = format!("{ODD}/main.tf");
    let example = workspace_with_finding(&file);
    let mut client = Client::start(&example.path(ODD), modern_capabilities());
    let published = client.receive("diagnostics", |it| {
        it["method"] == "textDocument/publishDiagnostics"
    });
    let published = &published["params"]["uri"];
    let escaped = uri(&example.path(&format!("{ODD_ESCAPED}/main.tf")));
    // the file is not open: the server escapes its name
    assert_eq!(*published, escaped);
    client.open("main.tf");
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (Some(1), DIAGNOSTIC.into())
    );
    client.edit("main.tf", 2, &[([0, 0, 0, 0], "\n")]);
    assert_eq!(client.receive_diagnostics("main.tf").version, Some(2));
    client.finish();
}

#[test]
fn two_spellings_of_a_uri_are_one_document() {
    let example = workspace_with_finding("a b/main.tf");
    let mut client = Client::start(example.root(), modern_capabilities());
    let first = uri(&example.path("a%20b/main.tf"));
    assert_eq!(
        client.receive_diagnostics("a%20b/main.tf").to_string(),
        DIAGNOSTIC
    );
    client.open_uri(&first, TEXT);
    assert_eq!(client.receive_diagnostics("a%20b/main.tf").version, Some(1));
    let mut version = 1;
    for spelling in [
        example.path("a b/main.tf"),
        example.path("a%20b/./main.tf"),
        example.path("x/../%61%20b//main%2etf"),
    ] {
        version += 1;
        let document = json!({ "uri": uri(&spelling), "version": version });
        let change = json!({ "text": format!("{}{TEXT}", "\n".repeat(version)) });
        let params = json!({ "textDocument": document, "contentChanges": [change] });
        client.notify("textDocument/didChange", params);
        // the spelling of `didOpen`
        let pushed = client.receive_diagnostics("a%20b/main.tf");
        assert_eq!(pushed.version, Some(version as i64));
    }
    let document = json!({ "uri": uri(&example.path("a b/main.tf")) });
    client.notify("textDocument/didClose", json!({ "textDocument": document }));
    let pushed = client.receive_diagnostics("a%20b/main.tf");
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (None, DIAGNOSTIC.into())
    );
    client.finish();
}

#[test]
fn code_actions_use_the_spelling_of_the_client() {
    let example = workspace_with_finding("main.tf");
    let mut client = Client::start(example.root(), modern_capabilities());
    client.receive_diagnostics("main.tf");
    client.open_uri(&uri(&example.path("./main.tf")), TEXT);
    assert_eq!(client.receive_diagnostics("./main.tf").version, Some(1));
    let actions = client.code_actions("main.tf", [0, 5, 0, 5], None);
    let edit = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(edit["uri"], uri(&example.path("./main.tf")));
    client.finish();
}

#[test]
fn documents_that_are_no_files_are_ignored() {
    let example = workspace_with_finding("main.tf");
    let mut client = Client::start(example.root(), modern_capabilities());
    client.receive_diagnostics("main.tf");
    for stranger in [
        "untitled:Untitled-1",
        "untitled:a [b]",
        "git:/a/main.tf?{\"ref\":\"HEAD\"}",
        "vscode-notebook-cell:/a.ipynb#1",
        "file:///c%3A/a/main.tf",
        "file:///C:/a/main.tf",
        "file://server/share/a b.tf",
        "file:///100%/main.tf",
        "file:///%00.tf",
        "file:",
        "C:\\a\\main.tf",
        "/a/main.tf",
        "main.tf",
        "",
        "::",
        "http://[::1/",
    ] {
        client.open_uri(stranger, TEXT);
        assert!(
            client
                .request("textDocument/hover", hover_params(stranger, 0))
                .is_null()
        );
        let document = json!({ "uri": stranger, "version": 2 });
        let params = json!({ "textDocument": document, "contentChanges": [{ "text": "" }] });
        client.notify("textDocument/didChange", params);
        client.notify("textDocument/didSave", json!({ "textDocument": document }));
        client.notify("textDocument/didClose", json!({ "textDocument": document }));
    }
    client.open("main.tf");
    assert_eq!(client.receive_diagnostics("main.tf").version, Some(1));
    client.finish();
}

#[test]
fn an_invalid_uri_does_not_affect_other_changes() {
    let example = workspace_with_finding("main.tf");
    let mut client = Client::start(example.root(), watching_capabilities());
    client.answer_request("client/registerCapability");
    client.receive_diagnostics("main.tf");
    example.write("main.tf", format!("\n{TEXT}"));
    let changes = [
        "",
        "no uri",
        "%",
        "file:///[",
        &uri(&example.path("main.tf")),
    ];
    let changes: Vec<_> = changes
        .iter()
        .map(|it| json!({ "uri": it, "type": 2 }))
        .collect::<Vec<Value>>();
    client.notify(
        "workspace/didChangeWatchedFiles",
        json!({ "changes": changes }),
    );
    let pushed = client.receive_diagnostics("main.tf").to_string();
    assert_eq!(pushed, "  warning misplaced-ignore 1:2-1:41\n");
    client.finish();
}
