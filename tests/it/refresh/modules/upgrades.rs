//! Tests for the `unchecked-module` note, which appears when a module's `source` or `version` is
//! changed to one that hasn't been downloaded, and for downloading modules without fetching state.
//!
//! In `fresh_clone()`, the stacks `orders` and `billing` each create a topic with `v1` of a remote
//! module, and `billing` reads the topic of `orders`. Nothing has been downloaded yet.
//! `editor.problems` returns `LINE SEVERITY CODE`.

use gantrycd_support::git;
use gantrycd_support::programs::Tool;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::indoc;
use serde_json::{Value, json};

use super::since::{TOPIC, edit_orders, fresh_clone};
use super::units::write_unit;
use super::{Fixture, call};
use crate::refresh::editor_steps::{POLL_INTERVAL, refresh};

/// The file whose module call creates a topic that another stack reads.
const ORDERS: &str = "orders/main.tf";

/// Returns the `FILE:LINE` of each `unchecked-module` note.
fn list_notes(fixture: &Fixture) -> Vec<String> {
    let run = fixture.run("check --since HEAD --format concise");
    assert_eq!(run.code, Some(0), "{run:?}");
    let notes = run
        .out
        .lines()
        .filter(|line| line.contains("[unchecked-module]"));
    notes
        .map(|line| line.split(':').take(2).collect::<Vec<_>>().join(":"))
        .collect()
}

/// Whether the user has told the editor to trust the project. Nothing is downloaded otherwise.
#[derive(PartialEq)]
enum Trust {
    Trusted,
    Untrusted,
}

/// Starts an editor with [`ORDERS`] open.
fn start(fixture: &Fixture, trust: Trust) -> TestEditor {
    let mut editor = TestEditor::builder(fixture.workspace.root())
        .command(fixture.gantrycd_ls())
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
        .settings(json!({ "trusted": trust == Trust::Trusted }))
        .file_events(FileEvents::Manual)
        .start();
    editor.open(ORDERS);
    editor
}

/// Returns the command argument of the "Download the modules" quick fix, if it is offered.
fn find_download_fix(editor: &mut TestEditor, file: &str) -> Option<Value> {
    // The cursor is on the second line, which sets the module's source or tag in every test file.
    let actions = editor.code_actions(file, [1, 14, 1, 14], None);
    let action = actions
        .iter()
        .find(|action| action["title"] == "Download the modules")?;
    Some(action["command"]["arguments"][0].clone())
}

#[test]
fn switching_to_a_module_version_that_is_not_downloaded_is_reported_once_as_unchecked() {
    let fixture = Fixture::new(Tool::OpenTofu);
    let files = &fixture.workspace;
    fixture.stack("orders", "github.com/acme/m?ref=v1", r#"name = "a""#);
    files.write("shared/main.tf", call("acme/m/aws", r#"version = "1.0.0""#));
    files.write(
        "versions.hcl",
        indoc! {r#"
            locals {
              tag = "v1"
            }
        "#},
    );
    write_unit(&fixture, "unit", "github.com/acme/m?ref=v1");
    // Two stacks share the module call in `shared`, and two units share the tag in `versions.hcl`.
    // Editing either must still cause only one note.
    for name in ["a", "b"] {
        fixture.stack(name, "../shared", "");
        let source =
            r#"github.com/acme/m?ref=${read_terragrunt_config("../versions.hcl").locals.tag}"#;
        write_unit(&fixture, &format!("unit-{name}"), source);
    }
    git::run(files.root(), "init");
    git::commit_all(files.root());
    // Each case replaces `old` with `new` in a file. `line` is where that should cause a note.
    for (file, old, new, line) in [
        (ORDERS, "v1", "v2", Some(2)),
        // Changing the input `name`, or only whitespace, needs no download.
        (ORDERS, "\"a\"", "\"b\"", None),
        (ORDERS, "source =", "source   =", None),
        ("shared/main.tf", "1.0.0", "2.0.0", Some(3)),
        ("unit/terragrunt.hcl", "v1", "v2", Some(2)),
        // This changes the unit's input `name = "logs"`.
        ("unit/terragrunt.hcl", "logs", "files", None),
        ("versions.hcl", "v1", "v2", Some(2)),
    ] {
        let text = files.read(file);
        files.write(file, text.replace(old, new));
        let expected: Vec<_> = line.iter().map(|line| format!("{file}:{line}")).collect();
        assert_eq!(list_notes(&fixture), expected, "{new}");
        let mut editor = start(&fixture, Trust::Trusted);
        editor.open(file);
        assert_eq!(editor.problems(file).len(), expected.len(), "{file}");
        // No version has been downloaded, so the quick fix is offered even without a note.
        assert!(find_download_fix(&mut editor, file).is_some(), "{file}");
        files.write(file, text);
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn quick_fix_downloads_the_old_and_new_module_versions_but_no_state() {
    let fixture = fresh_clone();
    // `v2` changes no resource, while `v3` renames the topic to `sales`. Commit the upgrade to
    // `v2`, so that only the base revision refers to it once the editor switches to `v3`.
    fixture.publish("topic", "v2", &[("README.md", "harmless")]);
    fixture.publish(
        "topic",
        "v3",
        &[("main.tf", &TOPIC.replace("var.name", "\"sales\""))],
    );
    edit_orders(&fixture, "v1", "v2");
    git::commit_all(fixture.workspace.root());
    // Without a remote, the editor's base revision is this new commit.
    git::run(fixture.workspace.root(), "remote remove origin");
    // `status` points out that modules are missing.
    let status = fixture.run("status");
    assert!(
        status
            .err
            .ends_with("run `gantrycd-ls refresh --modules`\n"),
        "{status:?}"
    );

    // In an untrusted project, the quick fix isn't offered and its command is refused.
    let mut untrusted = start(&fixture, Trust::Untrusted);
    assert_eq!(find_download_fix(&mut untrusted, ORDERS), None);
    assert!(
        untrusted
            .execute("gantrycd.refresh", json!([{ "states": false }]))
            .is_err()
    );

    let mut editor = start(&fixture, Trust::Trusted);
    assert_eq!(editor.status()["coverage"]["lacksModules"], true);
    editor.replace(ORDERS, "v2", "v3");
    assert_eq!(editor.problems(ORDERS), ["2 information unchecked-module"]);
    let argument = find_download_fix(&mut editor, ORDERS).unwrap();
    // The packages are `v2` and `v3` for `orders`, and `v1` for `billing`.
    assert_eq!(
        refresh(&mut editor, argument)["summary"],
        "3 module packages downloaded"
    );
    assert_eq!(editor.problems(ORDERS), ["2 warning breaks-reader"]);
    assert_eq!(find_download_fix(&mut editor, ORDERS), None);
    assert!(!fixture.workspace.path(".gantrycd/state").exists());
}

#[test]
#[ignore = "needs OpenTofu"]
fn background_poll_does_not_download_modules() {
    let fixture = fresh_clone();
    fixture.publish("topic", "v2", &[("README.md", "harmless")]);
    let mut editor = start(&fixture, Trust::Trusted);
    // Choose "Fetch and keep current", which downloads `v1` and turns on polling.
    refresh(&mut editor, json!({ "answer": "keep" }));
    editor.replace(ORDERS, "v1", "v2");
    editor.save(ORDERS);
    editor.advance(3 * POLL_INTERVAL);
    assert_eq!(editor.problems(ORDERS), ["2 information unchecked-module"]);
    assert_eq!(fixture.stored_packages().len(), 1, "`v2` was downloaded");
}

#[test]
#[ignore = "needs OpenTofu"]
fn missing_backend_credentials_do_not_prevent_module_downloads() {
    let fixture = fresh_clone();
    // Without credentials or an earlier `tofu init`, fetching this stack fails before any
    // request is sent.
    let backend = indoc! {r#"
        terraform {
          backend "azurerm" {
            storage_account_name = "account"
            container_name = "states"
            key = "a"
            use_azuread_auth = true
          }
        }
    "#};
    fixture.workspace.write("locked/main.tf", backend);
    let run = fixture.run("refresh --all --modules");
    assert!(
        run.out
            .ends_with("(1 without credentials)\n1 module package downloaded\n"),
        "{run:?}"
    );
    // The editor's command behaves the same way. `force` downloads the module again.
    let result = refresh(
        &mut start(&fixture, Trust::Trusted),
        json!({ "force": true }),
    );
    assert_eq!(result["failed"][0]["kind"], "no credentials");
    assert_eq!(result["modules"]["downloaded"], 1);
}
