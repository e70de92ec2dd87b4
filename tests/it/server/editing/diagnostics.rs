//! Tests for the diagnostics that the server publishes for a copy of `tests/example`.
//!
//! Expected diagnostics are written as `SEVERITY CODE RANGE`, with zero-based LSP ranges, followed
//! by an indented line for each related location. `EXAMPLE_DIAGNOSTICS` lists those of the
//! unmodified example. Among them is a duplicate at `5:0-5:30` in both `MAIN`
//! (`emulators/alice/main.tf`) and `emulators/bob/main.tf`. `$0` marks a position in a snippet of a
//! file, and two of them mark a range. `modern_capabilities` describes a client that supports all
//! the optional parts of a diagnostic.

use std::collections::BTreeMap;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FILE_START, TestEditor, uri};
use serde_json::{Value, json};

use super::{
    EXAMPLE_DIAGNOSTICS, IGNORE_COMMENT, MAIN, WORKERS, expected_diagnostics, modern_capabilities,
    modern_editor, start, state,
};

#[test]
fn diagnostics_of_all_files_are_published_once_at_startup() {
    let example = Example::copy();
    let mut editor = modern_editor(&example).start();
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    let all = editor.all_diagnostics();
    assert!(
        all.values().all(|it| it.version.is_none()),
        "only open documents have a version"
    );
    assert!(all.values().all(|it| it.update_count == 1), "{all:#?}");
    for it in all.values().flat_map(|it| &it.list) {
        assert_eq!(it["source"], "gantrycd");
        assert_ne!(it["message"], "");
    }
    assert_eq!(editor.take_notices(), [""; 0]);
    assert_eq!(editor.take_log(), [""; 0]);
    editor.finish();
}

#[test]
fn client_without_capabilities_receives_plain_diagnostics_and_edits() {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root()).spawn();
    editor.initialize(json!({ "rootUri": uri(example.root()), "capabilities": {} }));
    // Drop the lines with related locations, which this client doesn't support.
    let lines = EXAMPLE_DIAGNOSTICS
        .lines()
        .filter(|it| !it.starts_with("    "));
    let without_related: String = lines.map(|it| format!("{it}\n")).collect();
    editor.expect_diagnostics(&without_related);
    let all = editor.all_diagnostics();
    for it in all.values().flat_map(|it| &it.list) {
        assert_eq!(it.get("codeDescription"), None);
    }

    // The quick fix inserts an ignore comment above the autoscaling group. It uses `changes`,
    // because the client doesn't support `documentChanges`.
    let actions = editor.code_actions_at(WORKERS, r#"res$0ource "aws_autoscaling_group""#);
    let edits = &actions[0]["edit"]["changes"][uri(&example.path(WORKERS))];
    let above_block = editor.range_at(WORKERS, r#"$0resource "aws_autoscaling_group""#);
    let edit = json!({ "range": above_block, "newText": IGNORE_COMMENT });
    assert_eq!(*edits, json!([edit]));
    // The server has sent nothing but diagnostics.
    editor.take("textDocument/publishDiagnostics");
    editor.assert_silent();
    editor.finish();
}

/// The number of distinct diagnostic codes in the example.
const EXAMPLE_CODE_COUNT: usize = 3;

/// Starts a server with this cache directory, and returns the help link for each diagnostic code.
fn list_links(example: &Example, cache: &Example) -> BTreeMap<String, Value> {
    let mut editor = modern_editor(example)
        .env("XDG_CACHE_HOME", cache.root())
        .start();
    let all = editor.all_diagnostics();
    let all = all.values().flat_map(|it| &it.list);
    let link = |it: &Value| {
        let code = it["code"].as_str().unwrap().to_owned();
        (code, it["codeDescription"]["href"].clone())
    };
    let links = all.map(link).collect();
    editor.finish();
    links
}

#[test]
fn diagnostics_link_to_the_help_page_of_their_check() {
    let example = Example::copy();
    let cache = Example::empty();
    let pages = format!("gantrycd-ls/{}", env!("CARGO_PKG_VERSION"));
    let page = |code: &str| format!("{pages}/{code}.md");
    // A stale page left by another build must be overwritten.
    cache.write(&page("malformed-realm"), "# malformed-realm\n\nOld.\n");
    // The first session writes the pages, and the second finds them in place.
    for _ in 0..2 {
        let links = list_links(&example, &cache);
        assert_eq!(links.len(), EXAMPLE_CODE_COUNT);
        for (code, href) in links {
            assert_eq!(href, uri(&cache.path(&page(&code))));
            let text = cache.read(&page(&code));
            assert!(text.starts_with(&format!("# {code}\n\n")), "{text}");
            assert!(text.contains("\n## Example\n"), "{text}");
        }
    }
    let files = std::fs::read_dir(cache.path(&pages)).unwrap();
    assert_eq!(
        files.count(),
        gantrycd_checks::list_page_names().count(),
        "one page for each check and recipe"
    );
}

#[test]
fn diagnostics_have_no_link_if_the_help_page_cannot_be_written() {
    let example = Example::copy();
    let cache = Example::empty();
    // A file is in the way of the directory for the pages.
    cache.write("gantrycd-ls", "this is no directory");
    let links = list_links(&example, &cache);
    assert_eq!(links.len(), EXAMPLE_CODE_COUNT);
    assert!(links.values().all(Value::is_null), "{links:?}");
}

#[test]
fn unused_ignore_comment_is_faded_if_the_client_supports_it() {
    // LSP's diagnostic tag 1 is `Unnecessary`, which editors show faded, and 2 is `Deprecated`.
    let mut other_tags = modern_capabilities();
    other_tags["textDocument"]["publishDiagnostics"]["tagSupport"]["valueSet"] = json!([2]);
    // The clients support both tags, only `Deprecated`, and no tags at all.
    for (capabilities, tags) in [
        (modern_capabilities(), json!([1])),
        (other_tags, json!(null)),
        (json!({}), json!(null)),
    ] {
        let example = Example::empty();
        let block = "resource \"aws_kms_alias\" \"a\" {}\n";
        example.write("main.tf", format!("{IGNORE_COMMENT}{block}"));
        // The comment is unused, because the alias has no ARN in the state and so has no identity.
        let alias = r#""type": "aws_kms_alias", "name": "a""#;
        example.write("terraform.tfstate", state(alias, r#""name": "alias/a""#));
        let mut editor = TestEditor::builder(example.root())
            .capabilities(capabilities)
            .start();
        let published = editor.diagnostics("main.tf");
        assert_eq!(published.to_string(), "  hint unused-ignore 0:2-0:41\n");
        assert_eq!(published.list[0]["tags"], tags);
        editor.finish();
    }
}

#[test]
fn diagnostics_of_an_open_document_carry_its_current_version() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open(MAIN);
    let published = editor.diagnostics(MAIN);
    assert_eq!(published.version, Some(1));
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);

    // Insert a line as version 7, since versions needn't be consecutive.
    editor.send_edit(MAIN, 7, FILE_START, "\n");
    let published = editor.diagnostics(MAIN);
    assert_eq!(published.version, Some(7));
    let moved = "  error duplicate-identity 6:0-6:30
    emulators/bob/main.tf 5:0-5:30
";
    assert_eq!(published.to_string(), moved);
    let other_side = editor.diagnostics("emulators/bob/main.tf").to_string();
    assert!(other_side.ends_with(" emulators/alice/main.tf 6:0-6:30\n"));

    // Delete the inserted line again.
    let first_line = [0, 0, 1, 0];
    editor.send_edit(MAIN, 8, first_line, "");
    let published = editor.diagnostics(MAIN);
    assert_eq!(published.version, Some(8));
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    editor.finish();
}

#[test]
fn diagnostics_are_republished_each_time_a_file_is_opened_or_closed() {
    let (_example, mut editor) = start(modern_capabilities());
    for _ in 0..3 {
        editor.open(MAIN);
        let published = editor.diagnostics(MAIN);
        assert_eq!(published.version, Some(1));
        assert_eq!(published.to_string(), expected_diagnostics(MAIN));
        editor.close(MAIN);
        assert_eq!(editor.diagnostics(MAIN).version, None);
    }
    editor.finish();
}

#[test]
fn syntax_error_does_not_hide_findings_in_other_blocks() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open(MAIN);
    editor.settle();
    let invalid_lines = [
        "  description = \"no end\n",
        "  tags = {\n",
        "  policy = jsonencode([\n",
        "  = = \n",
        "}\n",
        "  <<EOF\n",
    ];
    // Insert each line into the first block, which moves the duplicate below it down a line.
    for line in invalid_lines {
        let version = editor.edit_at(MAIN, "{\n$0", line);
        let published = editor.diagnostics(MAIN);
        assert_eq!(published.version, Some(version));
        let text = published.to_string();
        assert!(text.contains("duplicate-identity 6:0-6:30"), "{line}{text}");

        // Delete the line again.
        editor.edit_at(MAIN, &format!("{{\n$0{line}$0"), "");
        editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    }
    editor.finish();
}

#[test]
fn unsaved_changes_are_analyzed_until_the_file_is_closed() {
    const PROVIDERS: &str = "emulators/bob/providers.tf";
    let (example, mut editor) = start(modern_capabilities());
    let on_disk = example.read(PROVIDERS);
    editor.open(PROVIDERS);
    assert_eq!(
        editor.diagnostics(PROVIDERS).to_string(),
        expected_diagnostics(PROVIDERS)
    );

    // Replace the `/` that makes the realm malformed. That reveals another finding: the realm is
    // set in `default_tags`, which don't reach the autoscaling group.
    editor.edit_at(PROVIDERS, "localstack$0/$0bob", "-");
    let published = editor.diagnostics(PROVIDERS);
    assert_eq!(published.version, Some(2));
    assert_eq!(published.to_string(), "");
    let workers = editor.diagnostics("emulators/bob/workers.tf").to_string();
    assert!(workers.starts_with("  information declaration-does-not-reach 6:0-6:42\n"));
    assert_eq!(example.read(PROVIDERS), on_disk);

    editor.close(PROVIDERS);
    let published = editor.diagnostics(PROVIDERS);
    assert_eq!(published.version, None);
    editor.expect_diagnostics(EXAMPLE_DIAGNOSTICS);
    editor.finish();
}

#[test]
fn file_that_was_never_saved_is_analyzed() {
    const NEW: &str = "emulators/bob/locals.tf";
    let (_example, mut editor) = start(modern_capabilities());
    // The ignore comment is misplaced, because it isn't above a resource.
    editor.open_with(
        NEW,
        "# gantrycd:resource-identity: ignore=true\nlocals {}\n",
    );
    let published = editor.diagnostics(NEW);
    assert_eq!(published.version, Some(1));
    assert_eq!(
        published.to_string(),
        "  warning misplaced-ignore 0:2-0:41\n"
    );
    editor.close(NEW);
    assert_eq!(editor.diagnostics(NEW).to_string(), "");
    editor.finish();
}
