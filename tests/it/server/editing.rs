//! An editor that opens, edits and closes files of the example workspace.

use std::collections::BTreeMap;

use gantrycd_support::client::{Client, FileDiagnostics, format_range, range, uri};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

/// All diagnostics of the example by file, each with its related locations.
const EXAMPLE: &str = "\
emulators/alice/main.tf
  error duplicate-identity 5:0-5:30
    emulators/bob/main.tf 5:0-5:30
emulators/alice/workers.tf
  information declaration-does-not-reach 6:0-6:42
    emulators/alice/providers.tf 21:44-21:60
emulators/bob/main.tf
  error duplicate-identity 5:0-5:30
    emulators/alice/main.tf 5:0-5:30
emulators/bob/providers.tf
  error malformed-realm 21:44-21:58
    emulators/bob/main.tf 0:0-0:28
    emulators/bob/workers.tf 0:0-0:40
    emulators/bob/main.tf 10:0-10:33
live/account/storage.tf
  error duplicate-identity 1:0-1:34
    live/legacy/main.tf 3:0-3:43
live/legacy/main.tf
  error duplicate-identity 3:0-3:43
    live/account/storage.tf 1:0-1:34
";

const MAIN: &str = "emulators/alice/main.tf";
const WORKERS: &str = "emulators/alice/workers.tf";
const COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";

/// The number of files with diagnostics in the example.
const FILES: usize = 6;

/// The capabilities of a modern client that does not watch files.
fn modern_capabilities() -> Value {
    json!({
        "general": { "positionEncodings": ["utf-8", "utf-16"] },
        "textDocument": {
            "publishDiagnostics": {
                "relatedInformation": true,
                "versionSupport": true,
                "codeDescriptionSupport": true,
                "tagSupport": { "valueSet": [1, 2] },
            },
        },
        "workspace": { "workspaceEdit": { "documentChanges": true } },
    })
}

/// A client that requests the edit of a code action only when the user chooses it.
fn resolving_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"]["codeAction"] = json!({
        "dataSupport": true,
        "resolveSupport": { "properties": ["command", "edit"] },
    });
    capabilities
}

/// A client that watches files for the server.
fn watching_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["workspace"]["didChangeWatchedFiles"] = json!({ "dynamicRegistration": true });
    capabilities
}

/// Starts a client on a copy of the example, and receives all diagnostics.
fn start(capabilities: Value) -> (Example, Client) {
    let example = Example::copy();
    let watches = capabilities["workspace"]
        .get("didChangeWatchedFiles")
        .is_some();
    let mut client = Client::start(example.root(), capabilities);
    client.receive_all_diagnostics(FILES);
    if watches {
        client.answer_request("client/registerCapability");
    }
    (example, client)
}

fn format_files(all: &BTreeMap<String, FileDiagnostics>) -> String {
    let text = all.iter().map(|(file, it)| format!("{file}\n{it}"));
    text.collect()
}

/// The part of [`EXAMPLE`] about one file.
fn expected_diagnostics(file: &str) -> String {
    let lines = EXAMPLE.lines().skip_while(|it| *it != file).skip(1);
    let lines = lines.take_while(|it| it.starts_with(' '));
    lines.map(|it| format!("{it}\n")).collect()
}

fn titles(actions: &[Value]) -> Vec<&str> {
    let titles = actions.iter().map(|it| it["title"].as_str().unwrap());
    titles.collect()
}

// ------------------------------------------------------------------------------------------------
// Initialization

#[test]
fn the_server_chooses_a_position_encoding_that_the_client_supports() {
    let cases = [
        (json!(["utf-8", "utf-16"]), "utf-8"),
        (json!(["utf-16", "utf-8"]), "utf-8"),
        (json!(["utf-16"]), "utf-16"),
        (json!(["utf-32"]), "utf-16"),
        (json!(null), "utf-16"),
    ];
    for (offered, agreed) in cases {
        let example = Example::empty();
        let mut client = Client::spawn(example.root());
        let capabilities = if offered.is_null() {
            json!({})
        } else {
            json!({ "general": { "positionEncodings": offered } })
        };
        let server = client.initialize(capabilities);
        assert_eq!(server["positionEncoding"], agreed, "offered: {offered}");
        assert_eq!(server["textDocumentSync"]["openClose"], true);
        assert_eq!(server["textDocumentSync"]["change"], 2, "incremental");
        assert_eq!(server["hoverProvider"], true);
        client.finish();
    }
}

#[test]
fn requests_before_initialize_are_refused() {
    let example = Example::copy();
    let mut client = Client::spawn(example.root());
    let not_initialized = client.request_error("textDocument/hover", json!({}));
    assert_eq!(not_initialized, -32002);
    client.initialize(json!({}));
    client.notify("initialized", json!({}));
    client.receive_all_diagnostics(FILES);
    client.finish();
}

// ------------------------------------------------------------------------------------------------
// Diagnostics

#[test]
fn the_server_publishes_diagnostics_after_its_start() {
    let example = Example::copy();
    let mut client = Client::start(example.root(), modern_capabilities());
    let all = client.receive_all_diagnostics(FILES);
    assert_eq!(format_files(&all), EXAMPLE);
    assert!(all.values().all(|it| it.version.is_none()), "none is open");
    for it in all.values().flat_map(|it| &it.diagnostics) {
        assert_eq!(it["source"], "gantrycd");
        assert_ne!(it["message"], "");
    }
    client.finish();
}

#[test]
fn a_client_without_capabilities_gets_plain_diagnostics_and_edits() {
    let example = Example::copy();
    let mut client = Client::start(example.root(), json!({}));
    let lines = EXAMPLE.lines().filter(|it| !it.starts_with("    "));
    let without_related: String = lines.map(|it| format!("{it}\n")).collect();
    let all = client.receive_all_diagnostics(FILES);
    assert_eq!(format_files(&all), without_related);
    for it in all.values().flat_map(|it| &it.diagnostics) {
        assert_eq!(it.get("codeDescription"), None);
    }

    let actions = client.code_actions(WORKERS, [6, 3, 6, 3], None);
    let edits = &actions[0]["edit"]["changes"][uri(&example.path(WORKERS))];
    let edit = json!({ "range": range([6, 0, 6, 0]), "newText": COMMENT });
    assert_eq!(*edits, json!([edit]));
    client.finish();
}

/// The help pages that diagnostics link to, by code.
fn links(client: &mut Client) -> BTreeMap<String, Value> {
    client.initialize(modern_capabilities());
    client.notify("initialized", json!({}));
    let all = client.receive_all_diagnostics(FILES);
    let all = all.values().flat_map(|it| &it.diagnostics);
    let link = |it: &Value| {
        let code = it["code"].as_str().unwrap().to_owned();
        (code, it["codeDescription"]["href"].clone())
    };
    all.map(link).collect()
}

#[test]
fn diagnostics_link_to_the_help_page_of_their_check() {
    let (example, cache) = (Example::copy(), Example::empty());
    let pages = format!("gantrycd-ls/{}", env!("CARGO_PKG_VERSION"));
    let page = |code: &str| format!("{pages}/{code}.md");
    // an outdated page of another build
    cache.write(&page("malformed-realm"), "# malformed-realm\n\nOld.\n");
    for _ in 0..2 {
        let mut client = Client::spawn_caching_in(example.root(), cache.root());
        let links = links(&mut client);
        assert_eq!(links.len(), 3);
        for (code, href) in links {
            assert_eq!(href, uri(&cache.path(&page(&code))));
            let text = cache.read(&page(&code));
            assert!(text.starts_with(&format!("# {code}\n\n")), "{text}");
            assert!(text.contains("\n## Example\n"), "{text}");
        }
        client.finish();
    }
    let files = std::fs::read_dir(cache.path(&pages)).unwrap();
    assert_eq!(
        files.count(),
        gantrycd_checks::ALL.len(),
        "one page for each check"
    );
}

#[test]
fn diagnostics_have_no_link_if_the_help_page_cannot_be_written() {
    let (example, cache) = (Example::copy(), Example::empty());
    cache.write("gantrycd-ls", "this is no directory");
    let mut client = Client::spawn_caching_in(example.root(), cache.root());
    let links = links(&mut client);
    assert!(links.values().all(Value::is_null), "{links:?}");
    client.finish();
}

#[test]
fn unused_comments_are_faded_if_the_client_supports_it() {
    let mut other_tags = modern_capabilities();
    other_tags["textDocument"]["publishDiagnostics"]["tagSupport"]["valueSet"] = json!([2]);
    for (capabilities, tags) in [
        (modern_capabilities(), json!([1])),
        (other_tags, json!(null)),
        (json!({}), json!(null)),
    ] {
        let example = Example::empty();
        let block = "resource \"aws_kms_alias\" \"a\" {}\n";
        example.write("main.tf", format!("{COMMENT}{block}"));
        let alias = r#""type": "aws_kms_alias", "name": "a""#;
        example.write("terraform.tfstate", state(alias, r#""name": "alias/a""#));
        let mut client = Client::start(example.root(), capabilities);
        let pushed = client.receive_diagnostics("main.tf");
        assert_eq!(pushed.to_string(), "  hint unused-ignore 0:2-0:41\n");
        assert_eq!(pushed.diagnostics[0]["tags"], tags);
        client.finish();
    }
}

#[test]
fn diagnostics_of_an_open_document_have_its_version() {
    let (_example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    let pushed = client.receive_diagnostics(MAIN);
    assert_eq!(pushed.version, Some(1));
    assert_eq!(pushed.to_string(), expected_diagnostics(MAIN));

    client.edit(MAIN, 7, &[([0, 0, 0, 0], "\n")]);
    let pushed = client.receive_diagnostics(MAIN);
    assert_eq!(pushed.version, Some(7));
    let moved = "  error duplicate-identity 6:0-6:30
    emulators/bob/main.tf 5:0-5:30
";
    assert_eq!(pushed.to_string(), moved);
    let other_side = client
        .receive_diagnostics("emulators/bob/main.tf")
        .to_string();
    assert!(other_side.ends_with(" emulators/alice/main.tf 6:0-6:30\n"));

    client.edit(MAIN, 8, &[([0, 0, 1, 0], "")]);
    let pushed = client.receive_diagnostics(MAIN);
    assert_eq!(pushed.version, Some(8));
    assert_eq!(pushed.to_string(), expected_diagnostics(MAIN));
    client.receive_diagnostics("emulators/bob/main.tf");
    client.finish();
}

#[test]
fn a_file_gets_its_diagnostics_each_time_it_is_opened_or_closed() {
    let (_example, mut client) = start(modern_capabilities());
    for _ in 0..3 {
        client.open(MAIN);
        let pushed = client.receive_diagnostics(MAIN);
        assert_eq!(pushed.version, Some(1));
        assert_eq!(pushed.to_string(), expected_diagnostics(MAIN));
        client.close(MAIN);
        assert_eq!(client.receive_diagnostics(MAIN).version, None);
    }
    client.finish();
}

#[test]
fn a_syntax_error_hides_no_findings_in_other_blocks() {
    let (_example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    let broken = [
        "  description = \"no end\n",
        "  tags = {\n",
        "  policy = jsonencode([\n",
        "  = = \n",
        "}\n",
        "  <<EOF\n",
    ];
    let mut version = 1;
    for line in broken {
        version += 1;
        client.edit(MAIN, version, &[([1, 0, 1, 0], line)]);
        let pushed = client.receive_diagnostics(MAIN);
        assert_eq!(pushed.version, Some(version));
        let text = pushed.to_string();
        assert!(text.contains("duplicate-identity 6:0-6:30"), "{line}{text}");
        client.receive_diagnostics("emulators/bob/main.tf");

        version += 1;
        client.edit(MAIN, version, &[([1, 0, 2, 0], "")]);
        assert_eq!(
            client.receive_diagnostics(MAIN).to_string(),
            expected_diagnostics(MAIN)
        );
        client.receive_diagnostics("emulators/bob/main.tf");
    }
    client.finish();
}

#[test]
fn unsaved_changes_are_analysed_until_the_file_is_closed() {
    const REALM: &str = "emulators/bob/providers.tf";
    let (example, mut client) = start(modern_capabilities());
    let on_disk = example.read(REALM);
    client.open(REALM);
    assert_eq!(
        client.receive_diagnostics(REALM).to_string(),
        expected_diagnostics(REALM)
    );

    // "localstack/bob" becomes "localstack-bob", a valid realm that a group of workers does not get
    client.edit(REALM, 2, &[([21, 54, 21, 55], "-")]);
    let pushed = client.receive_diagnostics(REALM);
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (Some(2), String::new())
    );
    let missed = client
        .receive_diagnostics("emulators/bob/workers.tf")
        .to_string();
    assert!(missed.starts_with("  information declaration-does-not-reach 6:0-6:42\n"));
    assert_eq!(example.read(REALM), on_disk);

    client.close(REALM);
    let pushed = client.receive_diagnostics(REALM);
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (None, expected_diagnostics(REALM))
    );
    assert_eq!(
        client
            .receive_diagnostics("emulators/bob/workers.tf")
            .to_string(),
        ""
    );
    client.finish();
}

#[test]
fn a_file_that_was_never_saved_is_analysed() {
    const NEW: &str = "emulators/bob/locals.tf";
    let (_example, mut client) = start(modern_capabilities());
    client.open_with(
        NEW,
        "# gantrycd:resource-identity: ignore=true\nlocals {}\n",
    );
    let pushed = client.receive_diagnostics(NEW);
    assert_eq!(pushed.version, Some(1));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 0:2-0:41\n");
    client.close(NEW);
    assert_eq!(client.receive_diagnostics(NEW).to_string(), "");
    client.finish();
}

// ------------------------------------------------------------------------------------------------
// Edits

/// Two edits in one message make a realm malformed. The second one follows characters that need
/// more bytes than UTF-16 units.
fn edit_after_wide_characters(capabilities: Value, comment: u32) {
    const REALM: &str = "emulators/alice/providers.tf";
    let (_example, mut client) = start(capabilities);
    client.open(REALM);
    let dash = 44 + comment + "localstack".len() as u32;
    let edits = [
        ([21, 6, 21, 6], "/* é😀 */ "),
        ([21, dash, 21, dash + 1], "/"),
    ];
    client.edit(REALM, 2, &edits);
    let pushed = client.receive_diagnostics(REALM);
    let (start, end) = (44 + comment, 44 + comment + 16);
    let text = pushed.to_string();
    let first = text.lines().next().unwrap();
    assert_eq!(
        first,
        format!("  error malformed-realm 21:{start}-21:{end}")
    );
    let message = pushed.diagnostics[0]["message"].as_str().unwrap();
    assert!(message.contains("\"localstack/alice\""), "{message}");
    // there is no valid realm left that could be missing
    assert_eq!(client.receive_diagnostics(WORKERS).to_string(), "");
    let main = client.receive_diagnostics(MAIN).to_string();
    assert!(main.starts_with("  error duplicate-identity"), "{main}");
    // the help of the duplicate depends on the realms, so it changes on both sides
    client.receive_diagnostics("emulators/bob/main.tf");
    client.finish();
}

#[test]
fn edit_positions_are_bytes_if_the_client_supports_utf_8() {
    edit_after_wide_characters(modern_capabilities(), 13);
}

#[test]
fn edit_positions_are_utf_16_units_by_default() {
    let mut capabilities = modern_capabilities();
    capabilities["general"] = json!({});
    edit_after_wide_characters(capabilities, 10);
}

#[test]
fn invalid_edits_are_reported_and_the_saved_text_is_used() {
    let (_example, mut client) = start(modern_capabilities());
    let out_of_step = [
        (1, [0, 0, 0, 0]),
        (-5, [0, 0, 0, 0]),
        (2, [900, 0, 900, 1]),
        (2, [3, 4, 1, 0]),
        (2, [u32::MAX, u32::MAX, u32::MAX, u32::MAX]),
    ];
    for (version, at) in out_of_step {
        client.open(MAIN);
        assert_eq!(client.receive_diagnostics(MAIN).version, Some(1));
        client.edit(MAIN, version, &[(at, "resource \"x\" \"y\" {\n\n")]);
        // from now on, the server uses the saved text
        client.edit(MAIN, 3, &[([0, 0, 0, 0], "\n\n")]);
        let text = client.receive_log_message();
        assert!(text.contains(" do not fit the text "), "{text}");
        assert_eq!(client.receive_diagnostics(MAIN).version, None);
        let (_, at) = client.hover(MAIN, 5, 0).unwrap();
        assert_eq!(format_range(&at), "5:0-5:30");
        client.close(MAIN);
    }
    client.finish();
}

#[test]
fn documents_outside_of_the_workspace_are_ignored() {
    let (_example, mut client) = start(modern_capabilities());
    let strangers = [
        "untitled:Untitled-1",
        "vscode-notebook-cell:/a.ipynb#1",
        "git:/a/main.tf?ref=HEAD",
        "file:///nowhere/at/all/main.tf",
        "file:///",
        "file://server/share/main.tf",
        "file:///with%20a%20space/%C3%A9/main.tf",
        "file:///%FF/main.tf",
    ];
    for stranger in strangers {
        client.open_uri(stranger, "resource \"aws_s3_bucket\" \"a\" {}\n");
        let document = json!({ "uri": stranger });
        let at = json!({ "line": 0, "character": 3 });
        let params = json!({ "textDocument": document, "position": at });
        assert!(client.request("textDocument/hover", params).is_null());
        let context = json!({ "diagnostics": [] });
        let at = range([0, 3, 0, 3]);
        let params = json!({ "textDocument": document, "range": at, "context": context });
        let actions = client.request("textDocument/codeAction", params);
        assert!(actions.is_null() || actions == json!([]), "{actions}");
        let change = json!([{ "range": range([0, 0, 9, 9]), "text": "" }]);
        let changed = json!({ "uri": stranger, "version": 2 });
        let params = json!({ "textDocument": changed, "contentChanges": change });
        client.notify("textDocument/didChange", params);
        client.notify("textDocument/didSave", json!({ "textDocument": document }));
        client.notify("textDocument/didClose", json!({ "textDocument": document }));
    }
    assert!(client.hover(MAIN, 5, 0).is_some());
    client.finish();
}

#[test]
fn folders_can_be_added_and_removed() {
    let example = Example::copy();
    let mut client = Client::start_in(example.root(), &["modules"], modern_capabilities());
    assert!(client.hover(MAIN, 5, 0).is_none());
    client.change_folders(&["live"], &[]);
    for file in ["live/account/storage.tf", "live/legacy/main.tf"] {
        assert_eq!(
            client.receive_diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    client.change_folders(&[], &["live"]);
    for file in ["live/account/storage.tf", "live/legacy/main.tf"] {
        assert_eq!(client.receive_diagnostics(file).to_string(), "");
    }
    client.finish();
}

/// A state with one resource.
fn state(resource: &str, attributes: &str) -> String {
    let provider = r#""provider": "provider[\"registry.terraform.io/hashicorp/aws\"]""#;
    let instances = format!(r#""instances": [{{"attributes": {{{attributes}}}}}]"#);
    let resource = format!(r#"{{"mode": "managed", {resource}, {provider}, {instances}}}"#);
    format!(r#"{{"version": 4, "serial": 1, "lineage": "l", "resources": [{resource}]}}"#)
}

/// Two stacks with a malformed realm each.
fn two_stacks() -> Example {
    let example = Example::empty();
    let realm = Example::copy().read("emulators/bob/providers.tf");
    for stack in ["a", "b"] {
        example.write(&format!("{stack}/providers.tf"), &realm);
        example.write(&format!("{stack}/.terraform.lock.hcl"), "");
    }
    example
}

#[test]
fn removing_a_folder_keeps_the_findings_of_the_others() {
    let example = two_stacks();
    // the folder that stays is inside the removed one
    let mut client = Client::start_in(example.root(), &["", "a"], modern_capabilities());
    client.receive_all_diagnostics(2);
    client.change_folders(&[], &[""]);
    assert_eq!(client.receive_diagnostics("b/providers.tf").to_string(), "");
    assert!(client.hover("a/providers.tf", 21, 50).is_some());
    client.finish();
    // both folders belong to one workspace
    example.write("gantrycd.hcl", "");
    let mut client = Client::start_in(example.root(), &["a", "b"], modern_capabilities());
    client.receive_all_diagnostics(2);
    client.change_folders(&[], &["b"]);
    assert!(client.hover("a/providers.tf", 21, 50).is_some());
    client.finish();
}

#[test]
fn open_files_are_analysed_without_a_folder() {
    let example = two_stacks();
    let mut client = Client::start_in(example.root(), &[], modern_capabilities());
    for file in ["a/providers.tf", "b/providers.tf"] {
        client.open(file);
        let pushed = client.receive_diagnostics(file);
        assert_eq!(pushed.version, Some(1));
        assert_eq!(pushed.to_string(), "  error malformed-realm 21:44-21:58\n");
    }
    // another spelling of a path means the same file
    for file in ["a/providers.tf", "b/providers.tf", "a/../b/providers.tf"] {
        assert!(client.hover(file, 21, 50).is_some(), "{file}");
    }
    client.finish();
}

// ------------------------------------------------------------------------------------------------
// Hover

/// The text of a hover and its range. The age of the state is left out, because it depends on the
/// speed of the test.
fn hover(client: &mut Client, file: &str, line: u32, character: u32) -> (String, String) {
    let (text, at) = client
        .hover(file, line, character)
        .unwrap_or_else(|| panic!("{file}:{line}:{character} has no hover"));
    let text = match text.split_once(", stored ") {
        Some((before, age)) => [before, age.split_once(" ago").unwrap().1].concat(),
        None => text,
    };
    (text, format_range(&at))
}

#[test]
fn hover_on_a_resource_shows_its_identity_its_state_and_its_readers() {
    let (example, mut client) = start(modern_capabilities());
    let (text, at) = hover(&mut client, "live/account/dns.tf", 6, 0);
    let reader = uri(&example.path("live/web/data.tf"));
    let user = uri(&example.path("live/web/loadbalancer.tf"));
    let id = "arn:aws:acm:eu-west-1:111122223333:certificate/06298432-e806-4b29-a222-3bcc23aa9504";
    assert_eq!(
        text,
        format!(
            "Identity `{id}`  \n\
             discovered from its `arn`, no realm  \n\
             Read by [`data.aws_acm_certificate.wildcard` of `live/web`]({reader}#L2)  \n\
             Used by [`aws_lb_listener.https` of `live/web`]({user}#L24) in `certificate_arn`  \n\
             Recorded in the state of stack `live/account`, serial 41"
        )
    );
    assert_eq!(at, "6:0-6:41");

    let (text, at) = hover(&mut client, "live/web/data.tf", 1, 37);
    let owner = uri(&example.path("live/account/dns.tf"));
    assert_eq!(
        text,
        format!(
            "Reads `{id}`  \n\
             discovered from its `arn`, no realm  \n\
             Owned by [`aws_acm_certificate.wildcard` of `live/account`]({owner}#L7)  \n\
             Recorded in the state of stack `live/web`, serial 87"
        )
    );
    assert_eq!(at, "1:0-1:37");
    client.finish();
}

#[test]
fn hover_explains_why_a_realm_does_not_reach_a_resource() {
    let (example, mut client) = start(modern_capabilities());
    let (text, at) = hover(&mut client, MAIN, 5, 12);
    let realm = uri(&example.path("emulators/alice/providers.tf"));
    let other = uri(&example.path("emulators/bob/main.tf"));
    assert_eq!(
        text,
        format!(
            "Identity `arn:aws:kms:eu-west-1:000000000000:alias/app`  \n\
             discovered from its `arn`, no realm  \n\
             Without the [realm localstack-alice of default_tags]({realm}#L22)  \n\
             Also managed by [`aws_kms_alias.app` of `emulators/bob`]({other}#L6)  \n\
             Recorded in the state of stack `emulators/alice`, serial 9"
        )
    );
    assert_eq!(at, "5:0-5:30");

    // the next resource supports tags
    let (text, _) = hover(&mut client, MAIN, 10, 12);
    let from = format!("realm `localstack-alice` from [default_tags]({realm}#L22)  \n");
    assert!(text.contains(&from), "{text}");
    client.finish();
}

#[test]
fn hover_on_a_realm_shows_what_it_applies_to() {
    let (_example, mut client) = start(modern_capabilities());
    let (text, at) = hover(&mut client, "emulators/alice/providers.tf", 21, 50);
    let good = "Realm `localstack-alice` of every resource of this provider that has tags  \n\
                Part of `emulators/alice`";
    assert_eq!((text.as_str(), at.as_str()), (good, "21:44-21:60"));

    let bad = "Realm `localstack/bob` removes the identity of every resource \
               of this provider that has tags  \n\
               Part of `emulators/bob`";
    for (line, character, at) in [
        (21, 44, "21:44-21:58"),
        (21, 8, "21:6-21:40"),
        (18, 4, "18:2-18:14"),
        (1, 0, "1:0-1:14"),
    ] {
        let (text, here) = hover(&mut client, "emulators/bob/providers.tf", line, character);
        assert_eq!((text.as_str(), here.as_str()), (bad, at));
    }
    let (text, _) = hover(&mut client, "emulators/bob/main.tf", 10, 0);
    assert!(text.starts_with("No identity: the realm is malformed: it has the character `/`"));
    client.finish();
}

#[test]
fn hover_on_an_ignore_comment_shows_what_it_does() {
    let (_example, mut client) = start(modern_capabilities());
    let (text, at) = hover(&mut client, "live/legacy/main.tf", 20, 20);
    assert_eq!(
        text,
        "gantrycd gives `aws_cloudwatch_log_group.audit` no identity, for duplicates and for \
         dependencies. It covers 1 instance in the states."
    );
    assert_eq!(at, "20:2-20:41");
    let (text, _) = hover(&mut client, "live/legacy/main.tf", 21, 20);
    assert!(text.starts_with("No identity: an ignore comment opts this resource out"));
    client.finish();
}

#[test]
fn other_places_have_no_hover() {
    let (_example, mut client) = start(modern_capabilities());
    for (file, line, character) in [
        ("live/account/dns.tf", 8, 24),     // an ordinary text
        ("live/account/dns.tf", 5, 5),      // an ordinary comment
        ("live/account/dns.tf", 4, 0),      // an empty line
        ("live/account/dns.tf", 9999, 0),   // after the end
        ("live/account/versions.tf", 0, 3), // another kind of block
        ("live/account/terraform.tfstate", 5, 5),
        ("live/account/no-such-file.tf", 0, 0),
    ] {
        let shown = client.hover(file, line, character);
        assert_eq!(shown, None, "{file}:{line}:{character}");
    }
    client.finish();
}

// ------------------------------------------------------------------------------------------------
// Fixes

#[test]
fn a_fix_is_offered_on_its_finding_and_nowhere_else() {
    for capabilities in [modern_capabilities(), resolving_capabilities()] {
        check_where_a_fix_is_offered(capabilities);
    }
}

fn check_where_a_fix_is_offered(capabilities: Value) {
    let (_example, mut client) = start(capabilities);
    let ignore = ["Ignore aws_kms_alias.app with a comment"];
    for at in [
        [5, 0, 5, 0],
        [5, 15, 5, 15],
        [5, 30, 5, 30],
        [5, 3, 5, 9],
        [5, 0, 5, 30],
        [3, 0, 8, 0],
    ] {
        let actions = client.code_actions(MAIN, at, Some(&["quickfix"]));
        assert_eq!(titles(&actions), ignore, "{at:?}");
        assert_eq!(actions[0]["kind"], "quickfix");
    }
    for at in [
        [4, 0, 4, 0],
        [5, 31, 5, 31],
        [6, 0, 6, 0],
        [6, 2, 8, 1],
        [9999, 0, 9999, 0],
    ] {
        let actions = client.code_actions(MAIN, at, None);
        assert_eq!(titles(&actions), [""; 0], "{at:?}");
    }
    client.finish();
}

#[test]
fn code_actions_are_filtered_by_kind() {
    let (_example, mut client) = start(modern_capabilities());
    let kms_alias = [5, 3, 5, 3];
    let fix: &[&str] = &["Ignore aws_kms_alias.app with a comment"];
    for (only, offered) in [
        (&["quickfix"][..], fix),
        (&["refactor", "quickfix"], fix),
        (&[""], fix),
        (&["quickfix.gantrycd"], &[]),
        (&["quick"], &[]),
        (&["refactor"], &[]),
        (&["source.fixAll"], &[]),
        (&[], &[]),
    ] {
        let actions = client.code_actions(MAIN, kms_alias, Some(only));
        assert_eq!(titles(&actions), offered, "{only:?}");
    }
    // the queue has no finding: to opt it out is a refactoring
    let queue = [10, 3, 10, 3];
    let refactoring: &[&str] = &["Ignore aws_sqs_queue.orders with a comment"];
    for (only, offered) in [
        (&["refactor.rewrite"][..], refactoring),
        (&["refactor"], refactoring),
        (&["refactor.extract"], &[]),
        (&["quickfix"], &[]),
    ] {
        let actions = client.code_actions(MAIN, queue, Some(only));
        assert_eq!(titles(&actions), offered, "{only:?}");
    }
    client.finish();
}

#[test]
fn a_fix_names_the_diagnostics_that_it_fixes() {
    let (_example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    let sent = client.receive_diagnostics(MAIN).diagnostics;
    // some clients send only these properties back
    let bare = json!({ "code": sent[0]["code"], "message": "", "range": sent[0]["range"] });
    let other = json!({ "code": "other", "message": "", "range": sent[0]["range"] });
    for (diagnostics, fixed) in [
        (json!([sent[0]]), json!([sent[0]])),
        (json!([bare, other]), json!([bare])),
        (json!([other]), json!(null)),
        (json!([]), json!(null)),
    ] {
        let context = json!({ "diagnostics": diagnostics });
        let actions = client.code_actions_with(MAIN, [5, 0, 5, 30], context);
        assert_eq!(actions.len(), 1);
        assert_eq!(actions[0]["diagnostics"], fixed);
    }
    client.finish();
}

#[test]
fn an_applied_fix_removes_the_finding() {
    let (example, mut client) = start(modern_capabilities());
    // a closed document has no version
    let actions = client.code_actions(MAIN, [5, 3, 5, 3], None);
    let document = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(
        *document,
        json!({ "uri": uri(&example.path(MAIN)), "version": null })
    );

    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    client.edit(MAIN, 2, &[([5, 0, 5, 0], "\n")]);
    client.receive_diagnostics_of_version(MAIN, 2);
    client.receive_diagnostics("emulators/bob/main.tf");

    let actions = client.code_actions(MAIN, [6, 3, 6, 3], None);
    assert_eq!(
        titles(&actions),
        ["Ignore aws_kms_alias.app with a comment"]
    );
    let document = json!({ "uri": uri(&example.path(MAIN)), "version": 2 });
    let edit = json!({ "range": range([6, 0, 6, 0]), "newText": COMMENT });
    let change = json!({ "textDocument": document, "edits": [edit] });
    assert_eq!(actions[0]["edit"], json!({ "documentChanges": [change] }));

    client.edit(MAIN, 3, &[([6, 0, 6, 0], COMMENT)]);
    let pushed = client.receive_diagnostics(MAIN);
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (Some(3), String::new())
    );
    // without a second claim, there is no duplicate
    assert_eq!(
        client
            .receive_diagnostics("emulators/bob/main.tf")
            .to_string(),
        ""
    );
    for line in [6, 7] {
        assert_eq!(
            client.code_actions(MAIN, [line, 3, line, 3], None),
            [json!(null); 0]
        );
    }
    let (text, _) = hover(&mut client, MAIN, 7, 3);
    assert!(text.starts_with("No identity: an ignore comment"), "{text}");
    client.finish();
}

#[test]
fn the_server_announces_its_kinds_of_code_actions() {
    let without = |property: &str| {
        let mut capabilities = resolving_capabilities();
        let actions = &mut capabilities["textDocument"]["codeAction"];
        actions.as_object_mut().unwrap().remove(property);
        capabilities
    };
    let mut other_property = resolving_capabilities();
    other_property["textDocument"]["codeAction"]["resolveSupport"]["properties"] =
        json!(["command"]);
    for (capabilities, resolves) in [
        (resolving_capabilities(), true),
        (modern_capabilities(), false),
        (json!({}), false),
        (without("dataSupport"), false),
        (without("resolveSupport"), false),
        (other_property, false),
    ] {
        let example = Example::empty();
        let mut client = Client::spawn(example.root());
        let provider = client.initialize(capabilities)["codeActionProvider"].take();
        let kinds = json!(["quickfix", "refactor.rewrite", "source.fixAll.gantrycd"]);
        assert_eq!(provider["codeActionKinds"], kinds);
        assert_eq!(
            provider.get("resolveProvider"),
            resolves.then_some(&json!(true))
        );
        client.finish();
    }
}

#[test]
fn the_edit_of_a_fix_is_computed_when_the_user_chooses_it() {
    let (_example, mut client) = start(modern_capabilities());
    let at = [5, 3, 5, 3];
    let whole = client.code_actions(MAIN, at, None);
    client.finish();

    let (example, mut client) = start(resolving_capabilities());
    client.open(MAIN);
    let sent = client.receive_diagnostics(MAIN).diagnostics;
    let context = json!({ "diagnostics": [sent[0]] });
    let mut offered = client.code_actions_with(MAIN, at, context);
    assert_eq!(titles(&offered), titles(&whole));
    let offered = offered.remove(0);
    assert_eq!(offered.get("edit"), None);
    assert!(offered["data"].to_string().len() < 500);

    let chosen = client.request("codeAction/resolve", offered.clone());
    let document = json!({ "uri": uri(&example.path(MAIN)), "version": 1 });
    let edit = json!({ "range": range([5, 0, 5, 0]), "newText": COMMENT });
    let change = json!({ "textDocument": document, "edits": [edit] });
    let mut expected = offered;
    expected["edit"] = json!({ "documentChanges": [change] });
    assert_eq!(chosen, expected);
    // an action with an edit is returned unchanged
    let again = client.request("codeAction/resolve", chosen.clone());
    assert_eq!(again, chosen);
    client.finish();
}

/// The error code for requests about a text or finding that has changed.
const CONTENT_MODIFIED: i64 = -32801;

#[test]
fn a_fix_is_refused_after_the_text_changed() {
    let (example, mut client) = start(resolving_capabilities());
    let at = [5, 3, 5, 3];
    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    let offered = client.code_actions(MAIN, at, None).remove(0);

    // although the fix would be the same
    client.edit(MAIN, 2, &[([6, 0, 6, 0], "# within\n")]);
    let refused = client.request_error("codeAction/resolve", offered.clone());
    assert_eq!(refused, CONTENT_MODIFIED);
    // the same text again, with a new version
    client.edit(MAIN, 3, &[([6, 0, 7, 0], "")]);
    let resolved = client.request("codeAction/resolve", offered.clone());
    let document = &resolved["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(document["version"], 3);

    // another text with the version for which the fix was offered
    client.close(MAIN);
    assert_eq!(client.receive_diagnostics(MAIN).version, None);
    client.open_with(MAIN, &format!("{}# below\n", example.read(MAIN)));
    let refused = client.request_error("codeAction/resolve", offered);
    assert_eq!(refused, CONTENT_MODIFIED);
    client.receive_diagnostics(MAIN);
    for data in [json!(null), json!([1]), json!({ "uri": "untitled:a" })] {
        let other = json!({ "title": "x", "kind": "quickfix", "data": data });
        let refused = client.request_error("codeAction/resolve", other);
        assert_eq!(refused, CONTENT_MODIFIED);
    }
    client.finish();
}

#[test]
fn a_fix_is_refused_after_its_finding_disappeared() {
    const STORAGE: &str = "live/account/storage.tf";
    let (example, mut client) = start(resolving_capabilities());
    let offered = client.code_actions(STORAGE, [1, 3, 1, 3], None).remove(0);
    assert_eq!(offered["kind"], "quickfix");
    let state = example.read(LEGACY);
    example.replace(
        LEGACY,
        state.replace(UPLOADS, "arn:aws-cn:s3:::another-bucket"),
    );
    assert_eq!(client.receive_diagnostics(STORAGE).to_string(), "");
    client.receive_diagnostics("live/legacy/main.tf");
    let refused = client.request_error("codeAction/resolve", offered);
    assert_eq!(refused, CONTENT_MODIFIED);
    client.finish();
}

/// A workspace with a misspelt key, which has a safe fix, and a duplicate, which does not.
fn workspace_with_misspelt_key() -> Example {
    let example = Example::copy();
    let file = example.read("live/legacy/main.tf");
    let queue = r#"
resource "aws_sqs_queue" "jobs" {
  tags = { "gantrycd:resource-identity-relam" = "jobs" }
}
"#;
    example.write("live/legacy/main.tf", file + queue);
    example
}

#[test]
fn fix_all_applies_every_safe_fix_of_a_file() {
    const FILE: &str = "live/legacy/main.tf";
    let example = workspace_with_misspelt_key();
    let line = example.read(FILE).lines().count() as u32 - 2;
    for capabilities in [modern_capabilities(), resolving_capabilities()] {
        let mut client = Client::start(example.root(), capabilities);
        client.receive_all_diagnostics(FILES);
        let start = [0, 0, 0, 0];
        for only in ["source.fixAll.gantrycd", "source.fixAll", "source", ""] {
            let actions = client.code_actions(FILE, start, Some(&[only]));
            let [action] = &actions[..] else {
                panic!("{only}: {actions:#?}");
            };
            assert_eq!(action["kind"], "source.fixAll.gantrycd");
            let action = match action.get("edit") {
                Some(_) => action.clone(),
                None => client.request("codeAction/resolve", action.clone()),
            };
            let edits = &action["edit"]["documentChanges"][0]["edits"];
            let new_text = "\"gantrycd:resource-identity-realm\"";
            let edit = json!({ "range": range([line, 11, line, 45]), "newText": new_text });
            assert_eq!(*edits, json!([edit]));
        }
        for only in [
            &["source.fixAll.eslint"][..],
            &["source.organizeImports"],
            &["source.fixAll.gantrycd.more"],
            &["quickfix", "refactor"],
        ] {
            assert_eq!(
                client.code_actions(FILE, start, Some(only)),
                [json!(null); 0]
            );
        }
        // menus do not list it
        assert_eq!(client.code_actions(FILE, start, None), [json!(null); 0]);
        // this file has only fixes that need a decision
        let fixes = client.code_actions(MAIN, [5, 0, 5, 0], Some(&["source.fixAll"]));
        assert_eq!(fixes, [json!(null); 0]);
        client.finish();
    }
}

#[test]
fn a_safe_fix_is_preferred() {
    const FILE: &str = "live/legacy/main.tf";
    let example = workspace_with_misspelt_key();
    let mut client = Client::start(example.root(), modern_capabilities());
    client.receive_all_diagnostics(FILES);
    let end = [0, 0, 9999, 0];
    let actions = client.code_actions(FILE, end, Some(&["quickfix"]));
    assert!(titles(&actions).contains(&"Ignore aws_s3_bucket.customer_uploads with a comment"));
    let (preferred, others): (Vec<_>, Vec<_>) = actions
        .into_iter()
        .partition(|it| it.get("isPreferred") == Some(&json!(true)));
    assert_eq!(
        titles(&preferred),
        ["Write gantrycd:resource-identity-realm"]
    );
    assert!(others.iter().all(|it| it.get("isPreferred").is_none()));
    client.finish();
}

#[test]
fn installed_modules_get_no_fixes() {
    const INSTALLED: &str = ".terraform/modules/logs/main.tf";
    let example = Example::empty();
    example.write(
        "main.tf",
        "module \"logs\" {\n  source = \"example/logs/aws\"\n}\n",
    );
    let modules = r#"{"Modules": [
        {"Key": "", "Source": "", "Dir": "."},
        {"Key": "logs", "Source": "registry.terraform.io/example/logs/aws", "Dir": ".terraform/modules/logs"}
    ]}"#;
    example.write(".terraform/modules/modules.json", modules);
    let block = "resource \"aws_sqs_queue\" \"q\" {\n  tags = { \"gantrycd:resource-identity-relam\" = \"x\" }\n}\n";
    example.write(INSTALLED, block);
    let queue = r#""module": "module.logs", "type": "aws_sqs_queue", "name": "q""#;
    let arn = r#""arn": "arn:aws:sqs:eu-west-1:111122223333:q""#;
    example.write("terraform.tfstate", state(queue, arn));
    let mut client = Client::start(example.root(), modern_capabilities());
    client.open(INSTALLED);
    let (text, _) = hover(&mut client, INSTALLED, 0, 3);
    assert!(text.starts_with("Identity "), "{text}");
    for only in [None, Some(&["source"][..]), Some(&["quickfix"][..])] {
        let actions = client.code_actions(INSTALLED, [0, 0, 9999, 0], only);
        assert_eq!(actions, [json!(null); 0]);
    }
    client.finish();
}

// ------------------------------------------------------------------------------------------------
// Settings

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

// ------------------------------------------------------------------------------------------------
// The disk

const LEGACY: &str = "live/legacy/terraform.tfstate";
const UPLOADS: &str = "arn:aws:s3:::example-shop-uploads-eu-west-1";

/// Replaces a file. The client reports the change if it watches files.
fn replace(
    client: &mut Client,
    example: &Example,
    file: &str,
    content: &str,
    client_watches: bool,
) {
    example.replace(file, content);
    if client_watches {
        client.disk_changed(file);
    }
}

fn check_findings_after_a_state_change(capabilities: Value, client_watches: bool) {
    let (example, mut client) = start(capabilities);
    let state = example.read(LEGACY);
    let other = state.replace(UPLOADS, "arn:aws-cn:s3:::another-bucket");
    replace(&mut client, &example, LEGACY, &other, client_watches);
    assert_eq!(
        client
            .receive_diagnostics("live/account/storage.tf")
            .to_string(),
        ""
    );
    assert_eq!(
        client
            .receive_diagnostics("live/legacy/main.tf")
            .to_string(),
        ""
    );

    replace(&mut client, &example, LEGACY, &state, client_watches);
    for file in ["live/account/storage.tf", "live/legacy/main.tf"] {
        assert_eq!(
            client.receive_diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    client.finish();
}

#[test]
fn a_changed_state_updates_findings_if_the_client_watches_files() {
    check_findings_after_a_state_change(watching_capabilities(), true);
}

#[test]
fn a_changed_state_updates_findings_if_the_server_watches_files() {
    check_findings_after_a_state_change(modern_capabilities(), false);
}

#[test]
fn a_truncated_state_is_reported_and_its_old_resources_are_used() {
    for (capabilities, client_watches) in [
        (watching_capabilities(), true),
        (modern_capabilities(), false),
    ] {
        let (example, mut client) = start(capabilities);
        let state = example.read(LEGACY);
        client.open("live/legacy/main.tf");
        client.receive_diagnostics("live/legacy/main.tf");

        let half = &state[..state.len() / 2];
        replace(&mut client, &example, LEGACY, half, client_watches);
        // the first file of the stack has the finding, because there is no backend block
        let pushed = client.receive_diagnostics("live/legacy/alerts.tf");
        assert_eq!(pushed.to_string(), "  warning unreadable-state 0:0-0:35\n");
        assert_eq!(
            pushed.diagnostics[0]["message"],
            "The state live/legacy/terraform.tfstate of live/legacy cannot be read\ntruncated: the \
             file ends before its JSON does; the last state that could be read is used instead"
        );
        let (text, _) = hover(&mut client, "live/legacy/main.tf", 3, 0);
        assert!(text.starts_with(&format!("Identity `{UPLOADS}`")), "{text}");
        assert!(text.contains("Also managed by"), "{text}");

        replace(&mut client, &example, LEGACY, &state, client_watches);
        assert_eq!(
            client
                .receive_diagnostics("live/legacy/alerts.tf")
                .to_string(),
            ""
        );
        client.finish();
    }
}

#[test]
fn a_deleted_file_loses_its_findings() {
    for (capabilities, client_watches) in [
        (watching_capabilities(), true),
        (modern_capabilities(), false),
    ] {
        let (example, mut client) = start(capabilities);
        example.remove(WORKERS);
        if client_watches {
            client.disk_changed(WORKERS);
        }
        assert_eq!(client.receive_diagnostics(WORKERS).to_string(), "");
        client.finish();
    }
}

#[test]
fn a_new_stack_is_found_and_watched() {
    let (example, mut client) = start(modern_capabilities());
    let malformed = example.read("emulators/bob/providers.tf");
    example.write("emulators/carol/.terraform.lock.hcl", "");
    example.write("emulators/carol/providers.tf", &malformed);
    let file = "emulators/carol/providers.tf";
    assert_eq!(
        client.receive_diagnostics(file).to_string(),
        "  error malformed-realm 21:44-21:58\n"
    );
    // the server now watches the new directory
    example.write(
        file,
        malformed.replace("localstack/bob", "localstack-carol"),
    );
    assert_eq!(client.receive_diagnostics(file).to_string(), "");
    client.finish();
}

// ------------------------------------------------------------------------------------------------
// Shutdown, invalid messages, cancelled requests

#[test]
fn requests_after_shutdown_are_refused() {
    let (_example, mut client) = start(modern_capabilities());
    assert!(client.request("shutdown", json!(null)).is_null());
    assert_eq!(
        client.request_error("textDocument/hover", json!({})),
        -32600
    );
    client.notify("exit", json!(null));
    assert_eq!(client.wait_for_exit(), Some(0));
}

#[test]
fn the_server_exits_when_its_input_closes() {
    let (_example, mut client) = start(modern_capabilities());
    client.close_input();
    assert_eq!(client.wait_for_exit(), Some(1));

    let example = Example::empty();
    let mut client = Client::spawn(example.root());
    client.close_input();
    assert_eq!(client.wait_for_exit(), Some(1));
}

#[test]
fn pending_requests_do_not_delay_the_exit() {
    for hangs_up in [true, false] {
        let example = Example::copy();
        let mut client = Client::spawn(example.root());
        client.initialize(modern_capabilities());
        // the server analyses nothing before `initialized`, so the request waits
        let at = json!({ "line": 5, "character": 0 });
        let document = json!({ "uri": uri(&example.path(MAIN)) });
        let params = json!({ "textDocument": document, "position": at });
        let asked = client.send_request("textDocument/hover", params);
        if hangs_up {
            client.close_input()
        } else {
            client.notify("exit", json!(null));
            let cancelled = client.receive("the answer", |it| it["id"] == asked);
            assert_eq!(cancelled["error"]["code"], -32800);
        }
        assert_eq!(client.wait_for_exit(), Some(1));
    }
}

#[test]
fn invalid_messages_are_logged_and_skipped() {
    let (_example, mut client) = start(modern_capabilities());
    for body in [
        &b"{ this is no JSON"[..],
        b"",
        b"\xff\xfe\x00",
        b"[]",
        b"\"exit\"",
        "[".repeat(100_000).as_bytes(),
    ] {
        client.send(body);
        let message = client.receive_log_message();
        assert!(
            message.starts_with("a message cannot be decoded: "),
            "{message}"
        );
    }
    assert_eq!(
        client.request_error("gantrycd/noSuchThing", json!({})),
        -32601
    );
    assert_eq!(
        client.request_error("textDocument/hover", json!({ "position": 1 })),
        -32602
    );
    client.notify("$/noSuchThing", json!({}));
    client.notify("textDocument/didOpen", json!({ "textDocument": 1 }));
    assert!(client.hover(MAIN, 5, 0).is_some());
    client.finish();
}

#[test]
fn a_request_can_be_cancelled() {
    let (example, mut client) = start(modern_capabilities());
    let at = json!({ "line": 5, "character": 0 });
    let document = json!({ "uri": uri(&example.path(MAIN)) });
    let params = json!({ "textDocument": document, "position": at });
    let asked = client.send_request("textDocument/hover", params);
    client.notify("$/cancelRequest", json!({ "id": asked }));
    // the answer may have been sent before
    let answer = client.receive("an answer", |it| it["id"] == asked);
    assert!(answer.get("result").is_some() || answer["error"]["code"] == -32800);
    assert!(client.hover(MAIN, 5, 0).is_some());
    client.finish();
}

#[test]
fn many_parallel_requests_are_answered() {
    let (example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    let mut asked = Vec::new();
    for _ in 0..100 {
        let at = json!({ "line": 5, "character": 0 });
        let document = json!({ "uri": uri(&example.path(MAIN)) });
        let params = json!({ "textDocument": document, "position": at });
        asked.push(client.send_request("textDocument/hover", params));
    }
    for id in asked {
        let answer = client.receive("an answer", |it| it["id"] == id);
        assert!(answer["result"].is_object(), "{answer}");
    }
    client.finish();
}

#[test]
fn after_many_quick_edits_the_result_is_that_of_the_last_text() {
    let (_example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    for version in 2..=60 {
        client.edit(MAIN, version, &[([0, 0, 0, 0], "\n")]);
    }
    let pushed = client.receive_diagnostics_of_version(MAIN, 60).to_string();
    assert!(pushed.contains("duplicate-identity 64:0-64:30"), "{pushed}");
    let (_, at) = hover(&mut client, MAIN, 64, 0);
    assert_eq!(at, "64:0-64:30");
    let actions = client.code_actions(MAIN, [64, 0, 64, 0], None);
    let document = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(document["version"], 60);
    // the other file with the duplicate got several updates
    while !client
        .receive_diagnostics("emulators/bob/main.tf")
        .to_string()
        .contains("emulators/alice/main.tf 64:0-64:30")
    {}
    client.finish();
}
