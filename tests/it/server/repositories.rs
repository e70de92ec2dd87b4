//! Tests for several repositories in one editor window, files outside the workspace folders, paths
//! that go through symbolic links, and directories that must not be scanned or watched.
//!
//! `two_repositories` creates the Git repositories `platform` and `shop`. Stack `platform/events`
//! contains `TOPIC`, which is `resource "aws_sns_topic" "events"` with `name = "events"` on line 2.
//! Stack `shop/orders` contains `READER`, a data source that reads that topic.
//!
//! `add_stack` takes a directory, a state key and the contents of `main.tf`. In a snippet, `$0`
//! marks the cursor, and a pair of them marks a range.

use std::fs;
use std::os::unix::fs::symlink;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::repositories::*;
use gantrycd_support::test_editor::{FileEvents, TestEditor, uri};
use indoc::indoc;
use serde_json::json;

const NO_PROBLEMS: [&str; 0] = [];
/// The warning for renaming the topic, as [`list_problems`] formats it after the location.
const BREAKING_CHANGE: &str = "warning breaks-reader: The next apply destroys a topic that stack \
                    `shop/orders` reads";
/// The same warning as `TestEditor::problems` formats it: `LINE SEVERITY CODE`.
const BREAKING_CHANGE_SUMMARY: &str = "2 warning breaks-reader";
const DUPLICATE: &str = "1 error duplicate-identity";
const TOPIC_FILE: &str = "platform/events/main.tf";

/// A cursor in the header of the topic's block.
const IN_HEADER: &str = r#""aws_sns_topic" "ev$0ents""#;

fn start(parent: &Example, folders: &[&str]) -> TestEditor {
    TestEditor::builder(parent.root()).folders(folders).start()
}

/// Returns the first line of each error and warning, as `FILE:LINE SEVERITY CODE: MESSAGE`.
fn list_problems(editor: &mut TestEditor) -> Vec<String> {
    let all = editor.all_problems().into_iter();
    let problems = all.filter(|it| matches!(it.split(' ').nth(1), Some("error" | "warning")));
    problems
        .map(|it| it.lines().next().unwrap().to_owned())
        .collect()
}

/// Opens a file and changes the topic's name, which forces its replacement.
fn rename_topic(editor: &mut TestEditor, file: &str) {
    editor.open(file);
    editor.edit_at(file, r#"name = "$0events$0""#, "sales");
}

#[test]
fn edit_that_breaks_another_repository_is_reported_in_any_clone_or_worktree() {
    // `fix` is a worktree of `platform`, and `platform-clone` is a clone of it.
    let parent = with_second_checkouts();
    let mut editor = start(&parent, &["fix", "platform", "platform-clone", "shop"]);
    assert_eq!(list_problems(&mut editor), NO_PROBLEMS);
    for checkout in ["fix", "platform", "platform-clone"] {
        let file = format!("{checkout}/events/main.tf");
        rename_topic(&mut editor, &file);
        assert_eq!(
            list_problems(&mut editor),
            [format!("{file}:2 {BREAKING_CHANGE}")]
        );
        editor.close(&file);
    }
    rename_topic(&mut editor, TOPIC_FILE);
    assert_eq!(editor.problems(TOPIC_FILE), [BREAKING_CHANGE_SUMMARY]);
    // Once `shop` is removed from the window, no known stack reads the topic.
    editor.change_folders(&[], &["shop"]);
    assert_eq!(list_problems(&mut editor), NO_PROBLEMS);
}

#[test]
fn edit_that_breaks_another_repository_is_reported_if_their_parent_directory_is_opened() {
    let parent = with_second_checkouts();
    let mut editor = TestEditor::start(parent.root());
    rename_topic(&mut editor, TOPIC_FILE);
    assert_eq!(
        list_problems(&mut editor),
        [format!("{TOPIC_FILE}:2 {BREAKING_CHANGE}")]
    );
}

#[test]
fn opening_a_second_repository_does_not_repeat_the_findings_of_the_first() {
    let parent = two_repositories();
    // Add two stacks to `shop` that both manage a topic named `own`, so each reports a duplicate.
    for name in ["a", "b"] {
        add_stack(
            &parent,
            &format!("shop/{name}"),
            name,
            &TOPIC.replace("events", "own"),
        );
    }
    // This copy of the topic is outside the open folders, so it must not be reported.
    add_stack(&parent, "not-open", "not-open", TOPIC);
    let alone = list_problems(&mut start(&parent, &["shop"]));
    assert_eq!(alone.len(), 2);
    let mut editor = start(&parent, &["platform", "shop"]);
    // With two repositories open, stack names start with their repository. Nothing else differs.
    let together = list_problems(&mut editor).into_iter();
    assert_eq!(
        Vec::from_iter(together.map(|it| it.replace("`shop/", "`"))),
        alone
    );

    // A duplicate across the repositories is reported for as long as it exists.
    add_stack(&parent, "shop/c", "c", TOPIC);
    assert_eq!(editor.problems(TOPIC_FILE), [DUPLICATE]);
    fs::remove_dir_all(parent.path("shop/c")).unwrap();
    assert_eq!(editor.problems(TOPIC_FILE), NO_PROBLEMS);
}

#[test]
fn code_lens_and_references_find_a_consumer_in_another_repository() {
    let parent = two_repositories();
    let capabilities = json!({ "experimental": { "gantrycd": { "resolvedLenses": true } } });
    let mut editor = TestEditor::builder(parent.root())
        .folders(&["platform", "shop"])
        .capabilities(capabilities)
        .start();
    editor.open(TOPIC_FILE);
    assert_eq!(list_problems(&mut editor), NO_PROBLEMS);
    let mut at = editor.params_at(TOPIC_FILE, IN_HEADER);
    at["context"] = json!({ "includeDeclaration": false });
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
fn stack_cannot_read_files_outside_its_own_repository() {
    let parent = two_repositories();
    // `shop/orders` declares a topic with `name = file(path)`, and that file contains `events`.
    // `../name` is inside `shop`, so it is read, and both this stack and `platform/events` report a
    // duplicate. `../../name` is outside, so the name stays unknown and nothing is reported.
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
fn opening_a_file_outside_the_workspace_folders_loads_its_repository() {
    let parent = two_repositories();
    // Each case has the open folders, and a file that is in another repository or in a nested
    // worktree.
    git::run(&parent.path("platform"), "worktree add inner");
    for (folders, file) in [
        (&["shop"][..], TOPIC_FILE),
        (&["platform", "shop"], "platform/inner/events/main.tf"),
    ] {
        let mut editor = start(&parent, folders);
        rename_topic(&mut editor, file);
        assert_eq!(
            list_problems(&mut editor),
            [format!("{file}:2 {BREAKING_CHANGE}")]
        );
        assert!(editor.hover_at(file, IN_HEADER).is_some());
    }
}

#[test]
fn file_opened_directly_and_through_a_symlink_has_findings_under_both_paths() {
    let parent = two_repositories();
    symlink("platform", parent.path("link")).unwrap();
    let linked = "link/events/main.tf";
    // In each case, the file is edited through the path that is outside the workspace folder.
    for (folder, [edited, other]) in [
        ("link", [TOPIC_FILE, linked]),
        ("platform", [linked, TOPIC_FILE]),
    ] {
        let mut editor = start(&parent, &[folder, "shop"]);
        editor.open(other);
        rename_topic(&mut editor, edited);
        for file in [edited, other] {
            assert_eq!(editor.problems(file), [BREAKING_CHANGE_SUMMARY]);
        }
        assert!(editor.hover_at(edited, IN_HEADER).is_some());
        editor.close(edited);
        for file in [edited, other] {
            assert_eq!(editor.problems(file), NO_PROBLEMS);
        }
        editor.edit_at(other, r#"name = "$0events$0""#, "sales");
        assert_eq!(editor.problems(other), [BREAKING_CHANGE_SUMMARY]);
    }
}

#[test]
fn breaking_edit_to_a_symlink_target_is_reported_in_that_file() {
    // The topic has `name = local.name`, and that local is defined in `names.tf`, which is a
    // symlink. Its target is either in a plain directory or in the stack that reads the topic.
    for directory in ["shared", "reader"] {
        let (parent, file) = (two_repositories(), format!("platform/{directory}/names.tf"));
        add_stack(&parent, "platform/reader", "reader", READER);
        parent.write(TOPIC_FILE, TOPIC.replace(r#"= "events""#, "= local.name"));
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
fn opening_a_file_in_the_home_directory_does_not_scan_its_subdirectories() {
    let home = two_repositories();
    // Scanning subdirectories would report this stack and `platform/events` as duplicates.
    add_stack(&home, "Downloads/old", "old", TOPIC);
    // This file has the topic with a malformed realm tag added, which must be the only finding.
    home.write(
        "scratch.tf",
        TOPIC.replace(
            "name =",
            "tags = { \"gantrycd:resource-identity-realm\" = \"a b\" }\n  name =",
        ),
    );
    // The editor has either no workspace folder, or the home directory itself.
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
fn gitignored_directory_is_watched_only_where_it_contains_a_stack() {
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
    assert_eq!(editor.problems(TOPIC_FILE), [DUPLICATE]);
    // Count the server's inotify watches. There is one each for `platform`, `events`, `out` and
    // `out/generated`, and none for the 50 other ignored directories.
    let files = fs::read_dir(format!("/proc/{}/fdinfo", editor.connection.process_id()))
        .unwrap()
        .flatten();
    let lines = String::from_iter(files.flat_map(|it| fs::read_to_string(it.path())));
    assert_eq!(lines.matches("inotify wd").count(), 4);
    parent.write("platform/out/generated/main.tf", "");
    editor.wait_until("the duplicate is gone", |editor| {
        editor.problems(TOPIC_FILE).is_empty()
    });
}
