//! Tests for the note shown on an edited module `source` or `version`, and for downloading modules
//! without fetching state.

use gantrycd_support::git;
use gantrycd_support::programs::Tool;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::indoc;
use serde_json::{Value, json};

use super::since::{TOPIC, clone, edit_owner};
use super::units::write_unit;
use super::{Shop, call};
use crate::refresh::editor_steps::{ROUND, refresh};

const OWNER: &str = "orders/main.tf";

/// The file and the line of each note.
fn list_notes(shop: &Shop) -> Vec<String> {
    let run = shop.run("check --since HEAD --format concise");
    assert_eq!(run.code, Some(0), "{run:?}");
    let notes = run
        .out
        .lines()
        .filter(|line| line.contains("[unchecked-module]"));
    notes
        .map(|line| line.split(':').take(2).collect::<Vec<_>>().join(":"))
        .collect()
}

fn start(shop: &Shop, is_trusted: bool) -> TestEditor {
    let mut editor = TestEditor::builder(shop.workspace.root())
        .command(shop.gantrycd_ls())
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
        .settings(json!({ "trusted": is_trusted }))
        .file_events(FileEvents::Manual)
        .start();
    editor.open(OWNER);
    editor
}

/// The argument of the action at the `source` in the second line.
fn find_download(editor: &mut TestEditor, file: &str) -> Option<Value> {
    let actions = editor.code_actions(file, [1, 14, 1, 14], None);
    let action = actions
        .iter()
        .find(|action| action["title"] == "Download the modules")?;
    Some(action["command"]["arguments"][0].clone())
}

#[test]
fn only_an_edited_version_gets_one_note_at_its_line() {
    let shop = Shop::new(Tool::OpenTofu);
    let files = &shop.workspace;
    shop.stack("orders", "github.com/acme/m?ref=v1", r#"name = "a""#);
    files.write("shared/main.tf", call("acme/m/aws", r#"version = "1.0.0""#));
    files.write(
        "versions.hcl",
        indoc! {r#"
            locals {
              tag = "v1"
            }
        "#},
    );
    write_unit(&shop, "unit", "github.com/acme/m?ref=v1");
    for name in ["a", "b"] {
        shop.stack(name, "../shared", "");
        let source =
            r#"github.com/acme/m?ref=${read_terragrunt_config("../versions.hcl").locals.tag}"#;
        write_unit(&shop, &format!("unit-{name}"), source);
    }
    git::run(files.root(), "init");
    git::commit_all(files.root());
    for (file, old, new, line) in [
        (OWNER, "v1", "v2", Some(2)),
        (OWNER, "\"a\"", "\"b\"", None),
        (OWNER, "source =", "source   =", None),
        ("shared/main.tf", "1.0.0", "2.0.0", Some(3)),
        ("unit/terragrunt.hcl", "v1", "v2", Some(2)),
        ("unit/terragrunt.hcl", "logs", "files", None),
        ("versions.hcl", "v1", "v2", Some(2)),
    ] {
        let text = files.read(file);
        files.write(file, text.replace(old, new));
        let expected: Vec<_> = line.iter().map(|line| format!("{file}:{line}")).collect();
        assert_eq!(list_notes(&shop), expected, "{new}");
        let mut editor = start(&shop, true);
        editor.open(file);
        assert_eq!(editor.problems(file).len(), expected.len(), "{file}");
        assert!(find_download(&mut editor, file).is_some(), "{file}");
        files.write(file, text);
    }
}

#[test]
#[ignore = "needs OpenTofu"]
fn the_action_downloads_both_versions_and_no_state() {
    let shop = clone();
    // Only the base calls v2.
    shop.publish("topic", "v2", &[("README.md", "harmless")]);
    shop.publish(
        "topic",
        "v3",
        &[("main.tf", &TOPIC.replace("var.name", "\"sales\""))],
    );
    edit_owner(&shop, "v1", "v2");
    git::commit_all(shop.workspace.root());
    git::run(shop.workspace.root(), "remote remove origin");
    let status = shop.run("status");
    assert!(
        status
            .err
            .ends_with("run `gantrycd-ls refresh --modules`\n"),
        "{status:?}"
    );

    let mut untrusted = start(&shop, false);
    assert_eq!(find_download(&mut untrusted, OWNER), None);
    assert!(
        untrusted
            .execute("gantrycd.refresh", json!([{ "states": false }]))
            .is_err()
    );

    let mut editor = start(&shop, true);
    assert_eq!(editor.status()["coverage"]["lacksModules"], true);
    editor.replace(OWNER, "v2", "v3");
    assert_eq!(editor.problems(OWNER), ["2 information unchecked-module"]);
    let argument = find_download(&mut editor, OWNER).unwrap();
    assert_eq!(
        refresh(&mut editor, argument)["summary"],
        "3 module packages downloaded"
    );
    assert_eq!(editor.problems(OWNER), ["2 warning breaks-reader"]);
    assert_eq!(find_download(&mut editor, OWNER), None);
    assert!(!shop.workspace.path(".gantrycd/state").exists());
}

#[test]
#[ignore = "needs OpenTofu"]
fn a_round_downloads_no_module() {
    let shop = clone();
    shop.publish("topic", "v2", &[("README.md", "harmless")]);
    let mut editor = start(&shop, true);
    refresh(&mut editor, json!({ "answer": "keep" }));
    editor.replace(OWNER, "v1", "v2");
    editor.save(OWNER);
    editor.advance(3 * ROUND);
    assert_eq!(editor.problems(OWNER), ["2 information unchecked-module"]);
    assert_eq!(shop.stored_packages().len(), 1);
}

#[test]
#[ignore = "needs OpenTofu"]
fn a_failed_login_does_not_prevent_the_download() {
    let shop = clone();
    // Without a login and without `init`, this fails before any request.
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
    shop.workspace.write("locked/main.tf", backend);
    let run = shop.run("refresh --all --modules");
    assert!(
        run.out
            .ends_with("(1 without credentials)\n1 module package downloaded\n"),
        "{run:?}"
    );
    let result = refresh(&mut start(&shop, true), json!({ "force": true }));
    assert_eq!(result["failed"][0]["kind"], "no credentials");
    assert_eq!(result["modules"]["downloaded"], 1);
}
