//! Tests for navigating between the stacks of `tests/example` with definitions, references,
//! document links, the call hierarchy, code lenses, inlay hints and symbols.
//!
//! Most tests follow a certificate that `live/account` manages. In `live/web`, a data source
//! *reads* it and a load balancer listener *uses* its ARN. The example also has a duplicate:
//! `live/account` and `live/legacy` manage the same bucket.
//!
//! `$0` marks a position in a snippet of a file, and ranges such as `6:0-6:41` are zero-based, as
//! in LSP.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{
    Hold, TestEditor, WHOLE_FILE, error_code, format_range, range, uri,
};
use indoc::formatdoc;
use serde_json::{Value, json};

/// The number of files with diagnostics in the example.
const FILES_WITH_DIAGNOSTICS: usize = 6;

/// The file with the data source that reads the certificate, and that block's header.
const DATA: &str = "live/web/data.tf";
const DATA_HEADER: &str = r#"data "aws_acm_certificate" "wildcard""#;
/// The file with the resource that manages the certificate, and that block's header.
const OWNER: &str = "live/account/dns.tf";
const OWNER_HEADER: &str = r#"resource "aws_acm_certificate" "wildcard""#;
const IGNORE_COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";
const CERTIFICATE: &str =
    "arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504";

/// A client that supports links to definitions, and reloads lenses and hints on request.
fn modern_capabilities() -> Value {
    json!({
        "textDocument": { "definition": { "linkSupport": true } },
        "workspace": {
            "codeLens": { "refreshSupport": true },
            "inlayHint": { "refreshSupport": true },
        },
    })
}

/// Starts an editor on a copy of the example, and consumes the refresh requests that follow the
/// first analysis.
fn start_with(capabilities: Value, settings: Value) -> (Example, TestEditor) {
    let example = Example::copy();
    let supports_refresh = capabilities["workspace"].get("codeLens").is_some();
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .settings(settings)
        .start();
    assert_eq!(editor.all_diagnostics().len(), FILES_WITH_DIAGNOSTICS);
    let refreshes = if supports_refresh { [1, 1] } else { [0, 0] };
    assert_eq!(count_refreshes(&mut editor), refreshes);
    (example, editor)
}

/// Starts an editor without optional capabilities or settings.
fn start() -> (Example, TestEditor) {
    start_with(json!({}), json!(null))
}

const LENSES: &str = "workspace/codeLens/refresh";
const HINTS: &str = "workspace/inlayHint/refresh";

/// Counts the requests to refresh code lenses and inlay hints, in that order, since the last call.
fn count_refreshes(editor: &mut TestEditor) -> [usize; 2] {
    [LENSES, HINTS].map(|method| editor.take(method).len())
}

/// Formats each LSP location as `FILE RANGE`.
fn format_locations(example: &Example, locations: &Value) -> Vec<String> {
    let locations = locations.as_array().into_iter().flatten();
    let format_location = |it: &Value| {
        let file = relative_path(example, &it["uri"]);
        format!("{file} {}", format_range(&it["range"]))
    };
    locations.map(format_location).collect()
}

fn relative_path(example: &Example, file_uri: &Value) -> String {
    let root = uri(example.root());
    let path = file_uri.as_str().unwrap().strip_prefix(&root);
    path.unwrap().trim_start_matches('/').to_owned()
}

// ------------------------------------------------------------------------------------------------
// Definition and references

/// Requests the definition at a snippet without waiting for the server first, so that the server
/// itself has to wait for its analysis of the last edit.
fn request_definition(editor: &mut TestEditor, file: &str, snippet: &str) -> Value {
    let params = editor.params_at(file, snippet);
    let id = editor.send_request("textDocument/definition", params);
    editor.answer(id).unwrap()
}

#[test]
fn the_definition_of_a_data_source_is_the_resource_in_another_stack() {
    let (example, mut editor) = start_with(modern_capabilities(), json!(null));
    editor.open(DATA);
    let response = request_definition(&mut editor, DATA, r#"data "aws_$0acm"#);
    let link = json!([{
        "originSelectionRange": editor.range_at(DATA, DATA_HEADER),
        "targetUri": uri(&example.path(OWNER)),
        // The whole resource block.
        "targetRange": range([6, 0, 17, 1]),
        "targetSelectionRange": editor.range_at(OWNER, OWNER_HEADER),
    }]);
    assert_eq!(response, link);
    let after_header = request_definition(&mut editor, DATA, r#""wildcard" {$0"#);
    assert_eq!(after_header, json!(null));
    let unmanaged = request_definition(&mut editor, DATA, r#"dat$0a "aws_vpc""#);
    assert_eq!(unmanaged, json!(null), "no stack manages the network");
    editor.finish();
}

#[test]
fn definitions_are_plain_locations_if_the_client_does_not_support_links() {
    let (example, mut editor) = start();
    // This also works in a file that isn't open.
    let response = request_definition(&mut editor, DATA, DATA_HEADER);
    assert_eq!(
        format_locations(&example, &response),
        [format!("{OWNER} 6:0-6:41")]
    );
    editor.finish();
}

#[test]
fn find_references_on_a_resource_lists_its_consumers_and_duplicates_in_other_stacks() {
    let (example, mut editor) = start();
    // The last argument says whether to list the resource itself too.
    let mut references = |file: &str, snippet: &str, include_declaration: bool| {
        let mut params = editor.params_at(file, snippet);
        params["context"] = json!({ "includeDeclaration": include_declaration });
        let response = editor.request("textDocument/references", params);
        format_locations(&example, &response)
    };
    let reader = format!("{DATA} 1:0-1:37");
    let owner = format!("{OWNER} 6:0-6:41");
    let listener = "live/web/loadbalancer.tf 23:0-23:34";
    assert_eq!(references(OWNER, OWNER_HEADER, false), [&reader, listener]);
    assert_eq!(
        references(OWNER, OWNER_HEADER, true),
        [&owner, &reader, listener]
    );
    let duplicate = "live/legacy/main.tf 3:0-3:43";
    assert_eq!(
        references("live/account/storage.tf", "res$0ource", false),
        [duplicate]
    );
    // A resource with an ignore comment has no identity, and so no references.
    let opted_out = references("live/legacy/main.tf", "# g$0antrycd:", true);
    assert_eq!(opted_out, [""; 0]);
    editor.finish();
}

/// The edits add a byte order mark, Windows line endings and non-ASCII comments. The expected
/// ranges are spelled out to verify that they count UTF-16 code units.
#[test]
fn definitions_follow_unsaved_changes_in_both_stacks() {
    let (example, mut editor) = start_with(modern_capabilities(), json!(null));
    // Convert the resource's file to CRLF, and put comments above the text and before both headers.
    let text = example.read(OWNER).replace('\n', "\r\n");
    let header = r#"resource "aws_acm_certificate""#;
    let moved = text.replace(header, &format!("/* 🌍é */ {header}"));
    editor.open_with(OWNER, &format!("\u{feff}# é\r\n{moved}"));
    editor.open(DATA);
    editor.edit_at(DATA, "$0data ", "/* 🌍 */ ");
    let response = request_definition(&mut editor, DATA, DATA_HEADER);
    let link = json!([{
        "originSelectionRange": range([1, 9, 1, 46]),
        "targetUri": uri(&example.path(OWNER)),
        "targetRange": range([7, 10, 18, 1]),
        "targetSelectionRange": range([7, 10, 7, 51]),
    }]);
    assert_eq!(response, link);

    // An unsaved ignore comment in either stack removes the dependency.
    editor.edit_at(DATA, "$0/* 🌍", IGNORE_COMMENT);
    let response = request_definition(&mut editor, DATA, DATA_HEADER);
    assert_eq!(response, json!(null));
    editor.replace(DATA, IGNORE_COMMENT, "");
    editor.edit_at(OWNER, "$0/* 🌍", IGNORE_COMMENT);
    let response = request_definition(&mut editor, DATA, DATA_HEADER);
    assert_eq!(response, json!(null));
    editor.replace(OWNER, IGNORE_COMMENT, "");
    let response = request_definition(&mut editor, DATA, DATA_HEADER);
    assert_eq!(response, link);
    assert_eq!(
        count_refreshes(&mut editor),
        [4, 4],
        "one for each ignore comment that was added or removed"
    );
    editor.close(OWNER);
    editor.finish();
}

#[test]
fn arn_in_a_comment_links_to_the_resource_that_manages_it() {
    let (example, mut editor) = start();
    // Only the first ARN becomes a link. With `/x` appended, the second names something else.
    let text = formatdoc! {r#"
        # é {CERTIFICATE}
        locals {{
          a = "{CERTIFICATE}/x"
        }}
    "#};
    editor.open_with("live/web/notes.tf", &text);
    let links = editor.request(
        "textDocument/documentLink",
        editor.document_params("live/web/notes.tf"),
    );
    let link = json!([{
        "range": editor.range_at("live/web/notes.tf", CERTIFICATE),
        "target": format!("{}#L7", uri(&example.path(OWNER))),
        "tooltip": "Managed by `aws_acm_certificate.wildcard` in stack `live/account`",
    }]);
    assert_eq!(links, link);
    let response = request_definition(&mut editor, "live/web/notes.tf", "arn:a$0ws");
    assert_eq!(
        format_locations(&example, &response),
        [format!("{OWNER} 6:0-6:41")]
    );
    editor.finish();
}

// ------------------------------------------------------------------------------------------------
// Call hierarchy

#[test]
fn the_call_hierarchy_shows_which_stacks_read_each_other() {
    let (example, mut editor) = start();
    let prepare = |editor: &mut TestEditor, file: &str, snippet: &str| {
        let position = editor.params_at(file, snippet);
        let items = editor.request("textDocument/prepareCallHierarchy", position);
        items.as_array().cloned().unwrap_or_default()
    };
    let item = &prepare(&mut editor, OWNER, OWNER_HEADER)[0];
    assert_eq!(item["name"], "live/account");
    assert_eq!(item["kind"], 2, "LSP's `SymbolKind` for a module");
    assert_eq!(item["selectionRange"], editor.range_at(OWNER, OWNER_HEADER));
    let incoming = editor.request("callHierarchy/incomingCalls", json!({ "item": item }));
    // A stack "calls" another if its data sources read that stack's objects. This formats each call
    // as the name and file of the stack at the `other` end, then the ranges of the data sources.
    let format_calls = |calls: &Value, other: &str| -> Vec<String> {
        let call = |it: &Value| {
            let spans = it["fromRanges"]
                .as_array()
                .unwrap()
                .iter()
                .map(format_range);
            let spans: Vec<_> = spans.collect();
            let name = it[other]["name"].as_str().unwrap();
            let file = relative_path(&example, &it[other]["uri"]);
            assert_eq!(it[other]["detail"], *file);
            format!("{name} {file} {}", spans.join(" "))
        };
        calls.as_array().unwrap().iter().map(call).collect()
    };
    assert_eq!(
        format_calls(&incoming, "from"),
        [
            "live/web live/web/artifacts.tf 0:0-0:28",
            "live/web live/web/data.tf 1:0-1:37 7:0-7:32",
        ]
    );

    // The outgoing calls of the reading stack lead back to the owner.
    let item = json!({ "item": incoming[1]["from"] });
    let outgoing = editor.request("callHierarchy/outgoingCalls", item);
    assert_eq!(
        format_calls(&outgoing, "to"),
        ["live/account live/account/dns.tf 1:0-1:37 7:0-7:32"]
    );
    assert_eq!(
        prepare(&mut editor, OWNER, "$0  validation_method"),
        [json!(null); 0],
        "not on a block header"
    );

    // A stack that no longer exists has no calls.
    let mut gone = prepare(&mut editor, OWNER, OWNER_HEADER).remove(0);
    gone["data"]["stack"] = json!("live/gone");
    let calls = editor.request("callHierarchy/incomingCalls", json!({ "item": gone }));
    assert_eq!(calls, json!(null));
    editor.finish();
}

// ------------------------------------------------------------------------------------------------
// Code lenses and inlay hints

/// Resolves a file's code lenses, and formats each as `RANGE: TITLE -> LOCATIONS`.
fn lenses(editor: &mut TestEditor, example: &Example, file: &str) -> Vec<String> {
    let lenses = editor.request("textDocument/codeLens", editor.document_params(file));
    let lenses = lenses.as_array().cloned().unwrap_or_default();
    let lenses = lenses.into_iter().map(|lens| {
        // The command is only filled in when the lens is resolved.
        assert_eq!(lens.get("command"), None);
        let position = format_range(&lens["range"]);
        let start = lens["range"]["start"].clone();
        let lens = editor.request("codeLens/resolve", lens);
        let command = &lens["command"];
        assert_eq!(command["command"], "gantrycd.showReferences");
        assert_eq!(relative_path(example, &command["arguments"][0]), file);
        assert_eq!(command["arguments"][1], start);
        let locations = format_locations(example, &command["arguments"][2]).join(", ");
        format!(
            "{position}: {} -> {locations}",
            command["title"].as_str().unwrap()
        )
    });
    lenses.collect()
}

#[test]
fn code_lenses_name_the_other_stacks_that_use_or_manage_the_same_object() {
    let (example, mut editor) = start();
    assert_eq!(
        lenses(&mut editor, &example, OWNER),
        [
            "0:0-0:36: read and used by live/web -> live/web/data.tf 7:0-7:32, \
             live/web/loadbalancer.tf 36:0-36:35",
            "6:0-6:41: read and used by live/web -> live/web/data.tf 1:0-1:37, \
             live/web/loadbalancer.tf 23:0-23:34",
        ]
    );
    assert_eq!(
        lenses(&mut editor, &example, DATA),
        [
            "1:0-1:37: owned by live/account → aws_acm_certificate.wildcard -> \
             live/account/dns.tf 6:0-6:41",
            "7:0-7:32: owned by live/account → aws_route53_zone.public -> \
             live/account/dns.tf 0:0-0:36",
        ]
    );
    let storage = lenses(&mut editor, &example, "live/account/storage.tf");
    assert_eq!(
        storage,
        [
            "1:0-1:34: also managed by live/legacy -> live/legacy/main.tf 3:0-3:43",
            "19:0-19:31: used by live/web -> live/web/loadbalancer.tf 0:0-0:23"
        ]
    );
    editor.finish();
}

#[test]
fn resolving_a_code_lens_fails_after_the_document_has_changed() {
    let (_example, mut editor) = start();
    editor.open(OWNER);
    let all = editor.request("textDocument/codeLens", editor.document_params(OWNER));
    editor.prepend(OWNER, "\n");
    assert_eq!(
        editor
            .try_request("codeLens/resolve", all[0].clone())
            .unwrap_err()["code"],
        error_code::CONTENT_MODIFIED
    );
    // A lens whose `data` the server didn't produce is refused in the same way.
    let broken = json!({ "range": range([0, 0, 0, 1]), "data": { "uri": 7 } });
    assert_eq!(
        editor.try_request("codeLens/resolve", broken).unwrap_err()["code"],
        error_code::CONTENT_MODIFIED
    );
    editor.finish();
}

/// Formats each inlay hint in a file as `LINE:CHARACTER LABEL`.
fn hints(editor: &mut TestEditor, file: &str) -> Vec<String> {
    let mut params = editor.document_params(file);
    params["range"] = range(WHOLE_FILE);
    let hints = editor.request("textDocument/inlayHint", params);
    let hints = hints.as_array().cloned().unwrap_or_default();
    let hint = |it: &Value| {
        let position = &it["position"];
        let label = it["label"].as_str().unwrap();
        format!("{}:{} {label}", position["line"], position["character"])
    };
    hints.iter().map(hint).collect()
}

#[test]
fn inlay_hints_appear_only_once_they_are_enabled() {
    let (_example, mut editor) = start();
    assert_eq!(hints(&mut editor, DATA), [""; 0]);
    editor.configure(json!({ "gantrycd": { "inlayHints": { "enable": true } } }));
    assert_eq!(
        hints(&mut editor, DATA),
        [
            "1:37 reads acm:…:certificate/06298432-e806-4b29-a222-3bcc23aa9504",
            "7:32 reads route53:…:hostedzone/Z08423091KQXN5R7V2M4T",
            "12:21 reads ec2:…:vpc/vpc-038faba71b3a6cfc9",
        ]
    );
    editor.finish();
}

#[test]
fn block_with_a_breaking_change_has_a_code_lens_only_on_the_edited_line() {
    let (example, file) = (Example::copy(), "live/web/security.tf");
    // Changing the description of a security group forces its replacement, which breaks another
    // stack that depends on it.
    let text = example.read(file);
    example.write(
        file,
        text.replacen("description = \"", "description = \"New ", 1),
    );
    let mut editor = TestEditor::start(example.root());
    assert!(editor.all_problems().concat().contains("breaks-reader"));
    let all = editor.request("textDocument/codeLens", editor.document_params(file));
    let lines = all
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["range"]["start"]["line"].as_u64().unwrap());
    // The security group is the file's first block, and an ingress rule follows it. The group's
    // only lens is on the edited line, rather than on its header.
    let [edited_line, ..] = editor.locate(file, "New ").map(u64::from);
    let [next_block, ..] = editor.locate(file, "ingress_rule").map(u64::from);
    let in_block = lines.filter(|line| *line < next_block);
    assert_eq!(Vec::from_iter(in_block), [edited_line]);
}

#[test]
fn lenses_can_be_turned_off() {
    let (example, mut editor) = start_with(
        modern_capabilities(),
        json!({ "codeLens": { "enable": false } }),
    );
    assert_eq!(lenses(&mut editor, &example, OWNER), [""; 0]);
    // The default settings turn them back on.
    editor.configure(json!({ "gantrycd": {} }));
    assert_eq!(count_refreshes(&mut editor), [1, 1]);
    assert_eq!(lenses(&mut editor, &example, OWNER).len(), 2);
    editor.finish();
}

#[test]
fn code_lenses_are_not_refreshed_until_typing_pauses() {
    let (example, mut editor) = start_with(
        modern_capabilities(),
        json!({ "inlayHints": { "enable": true } }),
    );
    editor.open(DATA);
    // Simulate continued typing, by keeping the debounce delay from ending.
    editor.hold(Hold::Pauses);
    editor.edit_at(DATA, "$0data ", IGNORE_COMMENT);
    assert_eq!(count_refreshes(&mut editor), [0, 0]);
    editor.release(Hold::Pauses);
    assert_eq!(count_refreshes(&mut editor), [1, 1]);
    // The data source is ignored now, so the certificate's lens says "used by" instead of "read and
    // used by".
    assert!(lenses(&mut editor, &example, OWNER)[1].contains(": used by live/web"));
    editor.finish();
}

// ------------------------------------------------------------------------------------------------
// Symbols

/// Formats each matching symbol as `KIND NAME | CONTAINER | LOCATION`. The kind is LSP's
/// `SymbolKind`: 5 (class) for a resource, and 13 (variable) for a data source.
fn symbols(editor: &mut TestEditor, example: &Example, query: &str) -> Vec<String> {
    let symbols = editor.request("workspace/symbol", json!({ "query": query }));
    let symbol = |it: &Value| {
        let location = format_locations(example, &json!([it["location"]])).remove(0);
        let container = it["containerName"].as_str().unwrap_or("-");
        format!(
            "{} {} | {container} | {location}",
            it["kind"],
            it["name"].as_str().unwrap()
        )
    };
    symbols.as_array().unwrap().iter().map(symbol).collect()
}

#[test]
fn symbol_search_finds_resources_by_arn_id_and_address() {
    let (example, mut editor) = start();
    let owner =
        format!("5 aws_acm_certificate.wildcard | live/account: {CERTIFICATE} | {OWNER} 6:0-6:41");
    let reader = format!(
        "13 data.aws_acm_certificate.wildcard | live/web: reads {CERTIFICATE} | {DATA} 1:0-1:37"
    );
    assert_eq!(
        symbols(&mut editor, &example, CERTIFICATE),
        [&*owner, &*reader]
    );
    // Part of an ID matches too, in any letter case.
    assert_eq!(symbols(&mut editor, &example, "06298432-E806"), [&*owner]);
    let by_address = symbols(
        &mut editor,
        &example,
        "live/account/aws_acm_certificate.wildcard",
    );
    assert_eq!(by_address, [&*owner]);
    assert_eq!(
        symbols(&mut editor, &example, "nothing of the kind"),
        [""; 0]
    );

    // Unsaved changes move the symbol.
    editor.open(OWNER);
    editor.prepend(OWNER, "\n\n");
    let moved = owner.replace("6:0-6:41", "8:0-8:41");
    assert_eq!(symbols(&mut editor, &example, "06298432"), [moved]);
    editor.finish();
}

#[test]
fn symbol_search_covers_all_folders() {
    let example = Example::copy();
    let folders = ["live/account", "live/web"];
    let mut editor = TestEditor::builder(example.root())
        .folders(&folders)
        .start();
    let found = symbols(&mut editor, &example, "aws_acm_certificate.wildcard");
    let names: Vec<_> = found
        .iter()
        .map(|it| it.split(" | ").next().unwrap())
        .collect();
    assert_eq!(
        names,
        [
            "5 aws_acm_certificate.wildcard",
            "13 data.aws_acm_certificate.wildcard"
        ]
    );
    editor.finish();
}

#[test]
fn cancelling_a_symbol_search_does_not_affect_later_searches() {
    let example = Example::copy();
    // Pause the first analysis, so that the search stays pending.
    let mut editor = TestEditor::builder(example.root())
        .hold(Hold::Plans)
        .start();
    let waiting = editor.send_request("workspace/symbol", json!({ "query": "aws" }));
    editor.cancel(waiting);
    assert_eq!(
        editor.answer(waiting).unwrap_err()["code"],
        error_code::REQUEST_CANCELLED
    );

    editor.release(Hold::Plans);
    let answered = editor.send_request("workspace/symbol", json!({ "query": "aws" }));
    assert!(editor.answer(answered).is_ok());
    editor.cancel(answered);
    assert!(!symbols(&mut editor, &example, "aws").is_empty());
    editor.finish();
}
