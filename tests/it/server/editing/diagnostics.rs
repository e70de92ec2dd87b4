//! The diagnostics that the server publishes.

use std::collections::BTreeMap;

use gantrycd_support::client::{Client, range, uri};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

use super::{
    COMMENT, EXAMPLE, FILES, MAIN, WORKERS, expected_diagnostics, format_files,
    modern_capabilities, start, state,
};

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
