//! Tests for several repositories in one editor window, files outside the workspace folders, and
//! paths that go through symbolic links.

use std::fs;
use std::os::unix::fs::symlink;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::repositories::*;
use gantrycd_support::test_editor::{FileEvents, TestEditor, uri};
use indoc::indoc;
use serde_json::json;

const NOTHING: [&str; 0] = [];
const HARM: &str = "warning breaks-reader: The next apply destroys a topic that stack \
                    `shop/orders` reads";
const BROKEN_READER: &str = "2 warning breaks-reader";
const DUPLICATE: &str = "1 error duplicate-identity";
const OWNER: &str = "platform/events/main.tf";

fn start(parent: &Example, folders: &[&str]) -> TestEditor {
    TestEditor::builder(parent.root()).folders(folders).start()
}

/// The first line of each error and warning.
fn list_problems(editor: &mut TestEditor) -> Vec<String> {
    let all = editor.all_problems().into_iter();
    let problems = all.filter(|it| matches!(it.split(' ').nth(1), Some("error" | "warning")));
    problems
        .map(|it| it.lines().next().unwrap().to_owned())
        .collect()
}

fn rename_topic(editor: &mut TestEditor, file: &str) {
    editor.open(file);
    editor.edit(file, &[([1, 10, 1, 16], "sales")]);
}

#[test]
fn an_edit_in_any_checkout_warns_of_harm_to_another_repository() {
    let parent = with_second_checkouts();
    let mut editor = start(&parent, &["fix", "platform", "platform-clone", "shop"]);
    assert_eq!(list_problems(&mut editor), NOTHING);
    for checkout in ["fix", "platform", "platform-clone"] {
        let file = format!("{checkout}/events/main.tf");
        rename_topic(&mut editor, &file);
        assert_eq!(list_problems(&mut editor), [format!("{file}:2 {HARM}")]);
        editor.close(&file);
    }
    rename_topic(&mut editor, OWNER);
    assert_eq!(editor.problems(OWNER), [BROKEN_READER]);
    editor.change_folders(&[], &["shop"]);
    assert_eq!(list_problems(&mut editor), NOTHING);
}

#[test]
fn the_parent_directory_has_the_base_of_each_repository() {
    let parent = with_second_checkouts();
    let mut editor = TestEditor::start(parent.root());
    rename_topic(&mut editor, OWNER);
    assert_eq!(list_problems(&mut editor), [format!("{OWNER}:2 {HARM}")]);
}

#[test]
fn findings_within_one_repository_appear_once() {
    let parent = two_repositories();
    for name in ["a", "b"] {
        add_stack(
            &parent,
            &format!("shop/{name}"),
            name,
            &TOPIC.replace("events", "own"),
        );
    }
    add_stack(&parent, "not-open", "not-open", TOPIC);
    let alone = list_problems(&mut start(&parent, &["shop"]));
    assert_eq!(alone.len(), 2);
    let mut editor = start(&parent, &["platform", "shop"]);
    let together = list_problems(&mut editor).into_iter();
    assert_eq!(
        Vec::from_iter(together.map(|it| it.replace("`shop/", "`"))),
        alone
    );

    add_stack(&parent, "shop/c", "c", TOPIC);
    assert_eq!(editor.problems(OWNER), [DUPLICATE]);
    fs::remove_dir_all(parent.path("shop/c")).unwrap();
    assert_eq!(editor.problems(OWNER), NOTHING);
}

#[test]
fn a_lens_and_the_references_lead_to_the_other_repository() {
    let parent = two_repositories();
    let capabilities = json!({ "experimental": { "gantrycd": { "resolvedLenses": true } } });
    let mut editor = TestEditor::builder(parent.root())
        .folders(&["platform", "shop"])
        .capabilities(capabilities)
        .start();
    editor.open(OWNER);
    assert_eq!(list_problems(&mut editor), NOTHING);
    let at = json!({
        "textDocument": { "uri": uri(&parent.path(OWNER)) },
        "position": { "line": 0, "character": 28 },
        "context": { "includeDeclaration": false },
    });
    assert_eq!(
        editor.request("textDocument/codeLens", at.clone())[0]["command"]["title"],
        "used by shop/orders"
    );
    assert_eq!(
        editor.request("textDocument/references", at)[0]["uri"],
        uri(&parent.path("shop/orders/main.tf"))
    );
}

#[test]
fn a_window_lets_no_stack_read_outside_of_its_repository() {
    let parent = two_repositories();
    for (path, count) in [("../name", 2), ("../../name", 0)] {
        parent.write(&format!("shop/orders/{path}"), "events");
        parent.write(
            "shop/orders/main.tf",
            TOPIC.replace(r#"= "events""#, &format!("= file({path:?})")),
        );
        assert_eq!(
            list_problems(&mut start(&parent, &["platform", "shop"])).len(),
            count,
            "{path}"
        );
    }
}

#[test]
fn a_file_outside_of_the_folders_brings_its_repository() {
    let parent = two_repositories();
    git::run(&parent.path("platform"), "worktree add inner");
    for (folders, file) in [
        (&["shop"][..], OWNER),
        (&["platform", "shop"], "platform/inner/events/main.tf"),
    ] {
        let mut editor = start(&parent, folders);
        rename_topic(&mut editor, file);
        assert_eq!(list_problems(&mut editor), [format!("{file}:2 {HARM}")]);
        assert!(editor.hover(file, 0, 28).is_some());
    }
}

#[test]
fn each_open_spelling_of_a_file_gets_its_findings() {
    let parent = two_repositories();
    symlink("platform", parent.path("link")).unwrap();
    let linked = "link/events/main.tf";
    for (folder, [edited, other]) in [("link", [OWNER, linked]), ("platform", [linked, OWNER])] {
        let mut editor = start(&parent, &[folder, "shop"]);
        editor.open(other);
        rename_topic(&mut editor, edited);
        for file in [edited, other] {
            assert_eq!(editor.problems(file), [BROKEN_READER]);
        }
        assert!(editor.hover(edited, 0, 28).is_some());
        editor.close(edited);
        for file in [edited, other] {
            assert_eq!(editor.problems(file), NOTHING);
        }
        editor.edit(other, &[([1, 10, 1, 16], "sales")]);
        assert_eq!(editor.problems(other), [BROKEN_READER]);
    }
}

#[test]
fn the_target_of_a_link_shows_the_harm_of_its_edit() {
    for directory in ["shared", "reader"] {
        let (parent, file) = (two_repositories(), format!("platform/{directory}/names.tf"));
        add_stack(&parent, "platform/reader", "reader", READER);
        parent.write(OWNER, TOPIC.replace(r#"= "events""#, "= local.name"));
        parent.write(
            &file,
            indoc! {r#"
                locals {
                  name = "events"
                }
            "#},
        );
        symlink(
            format!("../{directory}/names.tf"),
            parent.path("platform/events/names.tf"),
        )
        .unwrap();
        git::commit_all(&parent.path("platform"));
        let mut editor = start(&parent, &["platform"]);
        rename_topic(&mut editor, &file);
        let shown = list_problems(&mut editor);
        assert!(
            shown
                .iter()
                .any(|it| it.starts_with(&format!("{file}:2 warning breaks-reader"))),
            "{shown:?}"
        );
    }
}

#[test]
fn a_loose_file_starts_no_search_of_the_home_directory() {
    let home = two_repositories();
    add_stack(&home, "Downloads/old", "old", TOPIC);
    home.write(
        "scratch.tf",
        TOPIC.replace(
            "name =",
            "tags = { \"gantrycd:resource-identity-realm\" = \"a b\" }\n  name =",
        ),
    );
    for folders in [&[][..], &["."]] {
        let mut editor = TestEditor::builder(home.root())
            .env("HOME", home.root())
            .folders(folders)
            .start();
        editor.open("scratch.tf");
        let shown = list_problems(&mut editor);
        assert!(
            shown.len() == 1 && shown[0].starts_with("scratch.tf"),
            "{shown:?}"
        );
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_ignored_tree_is_watched_only_with_a_stack() {
    let parent = two_repositories();
    parent.write("platform/.gitignore", "out\n");
    add_stack(&parent, "platform/out/generated", "generated", TOPIC);
    for number in 0..50 {
        parent.write(&format!("platform/out/{number}/file"), "");
    }
    let mut editor = TestEditor::builder(parent.root())
        .folders(&["platform"])
        .file_events(FileEvents::RealWatcher)
        .start();
    assert_eq!(editor.problems(OWNER), [DUPLICATE]);
    let files = fs::read_dir(format!("/proc/{}/fdinfo", editor.connection.process_id()))
        .unwrap()
        .flatten();
    let lines = String::from_iter(files.flat_map(|it| fs::read_to_string(it.path())));
    assert_eq!(lines.matches("inotify wd").count(), 4);
    parent.write("platform/out/generated/main.tf", "");
    editor.wait_until("the duplicate is gone", |editor| {
        editor.problems(OWNER).is_empty()
    });
}
