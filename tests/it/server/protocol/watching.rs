//! Tests for file watching, whether the server detects changes itself (`FileEvents::RealWatcher`)
//! or the client reports them (`FileEvents::Manual`).
//!
//! `FileEvents::BOTH_WATCHERS` runs a test both ways, and `report_files` does nothing when the
//! server watches. A file that contains `TEXT_WITH_FINDING` has one finding, `DIAGNOSTIC`, which
//! shows that the server has read it.

use std::fs;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FileEvents, TestEditor, server};
use gantrycd_support::tools;
use indoc::{formatdoc, indoc};
use serde_json::json;

use super::{
    DIAGNOSTIC, TEXT_WITH_FINDING, diagnostic_moved_down, modern_editor, workspace_with_finding,
};

/// File contents in an encoding that the server can't read.
const UTF_16: &[u8] = b"\xff\xfea\0";

fn start(example: &Example, file_events: FileEvents) -> TestEditor {
    modern_editor(example).file_events(file_events).start()
}

/// Checks that exactly these files have the diagnostic of [`TEXT_WITH_FINDING`], and nothing else.
#[track_caller]
fn expect_findings(editor: &mut TestEditor, files: &[&str]) {
    let expected: String = files
        .iter()
        .map(|file| format!("{file}\n{DIAGNOSTIC}"))
        .collect();
    editor.expect_diagnostics(&expected);
}

#[test]
fn server_asks_the_client_to_watch_all_files_and_directories() {
    let example = Example::empty();
    let mut editor = start(&example, FileEvents::Manual);
    let requests = editor.take("client/registerCapability");
    assert_eq!(requests.len(), 1);
    let watchers = &requests[0]["registrations"][0]["registerOptions"]["watchers"];
    assert_eq!(*watchers, json!([{ "globPattern": "**/*" }]));
    editor.finish();
}

/// Helix offers to watch files, but only reports those that it writes itself.
#[test]
fn changes_are_noticed_even_if_the_client_offers_to_watch_but_reports_nothing() {
    let example = workspace_with_finding("main.tf");
    let watching = json!({ "didChangeWatchedFiles": { "dynamicRegistration": true } });
    let mut editor = TestEditor::builder(example.root())
        .capabilities(json!({ "workspace": watching }))
        .file_events(FileEvents::RealWatcher)
        .start();
    example.write("main.tf", "");
    editor.wait_until("the finding is gone", |editor| {
        editor.problems("main.tf").is_empty()
    });
}

#[test]
#[ignore = "needs strace"]
fn exhausted_inotify_limit_is_reported_once_and_saving_rescans_all_files() {
    tools::require(&["strace"]);
    // Each case has the system call failure that strace injects, and the kernel setting that the
    // warning must name.
    for (fault, limit) in [
        (
            "inject=inotify_init1:error=EMFILE",
            "fs.inotify.max_user_instances",
        ),
        (
            "inject=inotify_add_watch:error=ENOSPC",
            "fs.inotify.max_user_watches",
        ),
    ] {
        let example = workspace_with_finding("main.tf");
        let mut command = Command::new("strace");
        command.args(["-f", "-o", "/dev/null", "-e", fault]);
        command.arg(server().get_program());
        command.env("GANTRYCD_LS_NO_CACHE", "1");
        let mut editor = modern_editor(&example)
            .command(command)
            .file_events(FileEvents::RealWatcher)
            .start();
        let [message]: [String; 1] = editor.take_notices().try_into().unwrap();
        assert!(message.starts_with("warning: "), "{message}");
        assert!(message.contains(limit), "{message}");
        expect_findings(&mut editor, &["main.tf"]);

        example.write("new/main.tf", TEXT_WITH_FINDING);
        let saved = editor.document_params("main.tf");
        editor.notify("textDocument/didSave", saved);
        assert_eq!(editor.diagnostics("new/main.tf").to_string(), DIAGNOSTIC);
        assert_eq!(editor.take_notices(), [""; 0]);
        editor.finish();
    }
}

#[test]
fn an_unreadable_file_has_a_diagnostic_and_is_logged_once() {
    for file_events in FileEvents::BOTH_WATCHERS {
        let example = workspace_with_finding("main.tf");
        example.write("other.tf", UTF_16);
        let mut editor = start(&example, file_events);
        let log_line = "warning: other.tf: the file is UTF-16; save it as UTF-8";
        assert_eq!(editor.take_log_line(), log_line);
        let unreadable = "  warning unreadable-file 0:0-0:0\n";
        let before = format!("main.tf\n{DIAGNOSTIC}other.tf\n{unreadable}");
        editor.expect_diagnostics(&before);

        example.replace("third.tf", UTF_16);
        editor.report_files(&["third.tf"]);
        editor.expect_diagnostics(&format!("{before}third.tf\n{unreadable}"));
        // The first file isn't logged again.
        assert_eq!(editor.take_log(), [log_line.replace("other", "third")]);
        editor.finish();
    }
}

#[test]
fn diagnostics_follow_a_directory_that_is_renamed_and_then_removed() {
    for file_events in FileEvents::BOTH_WATCHERS {
        let example = workspace_with_finding("a/b/main.tf");
        let mut editor = start(&example, file_events);
        expect_findings(&mut editor, &["a/b/main.tf"]);
        // Clients report only the directory, not the files in it.
        fs::rename(example.path("a"), example.path("c")).unwrap();
        editor.report_files(&["a", "c"]);
        expect_findings(&mut editor, &["c/b/main.tf"]);

        fs::remove_dir_all(example.path("c")).unwrap();
        editor.report_files(&["c"]);
        expect_findings(&mut editor, &[]);
        editor.finish();
    }
}

#[test]
fn a_directory_that_was_replaced_is_still_watched() {
    let example = workspace_with_finding("a/main.tf");
    let mut editor = start(&example, FileEvents::RealWatcher);
    let finding_in = |line: usize| format!("a/main.tf\n{}", diagnostic_moved_down(line));
    // Replace the directory twice. After each swap, an edit inside it must move the finding from
    // `old_line` to `new_line`.
    for (old_line, new_line) in [(0, 1), (1, 0)] {
        // Swap in a new directory with the same name and contents.
        example.write("new/main.tf", example.read("a/main.tf"));
        fs::rename(example.path("a"), example.path("old")).unwrap();
        fs::rename(example.path("new"), example.path("a")).unwrap();
        fs::remove_dir_all(example.path("old")).unwrap();

        // Events arrive in order, so once the server has noticed `b.tf`, it has also seen the swap.
        let before = finding_in(old_line);
        example.write("b.tf", TEXT_WITH_FINDING);
        editor.expect_diagnostics(&format!("{before}b.tf\n{DIAGNOSTIC}"));
        example.remove("b.tf");
        editor.expect_diagnostics(&before);

        example.write("a/main.tf", "\n".repeat(new_line) + TEXT_WITH_FINDING);
        editor.expect_diagnostics(&finding_in(new_line));
    }
    editor.finish();
}

#[test]
fn diagnostics_stay_correct_when_1500_files_change_at_once() {
    const FILES: usize = 1_500;
    for file_events in FileEvents::BOTH_WATCHERS {
        let example = workspace_with_finding("main.tf");
        let mut editor = start(&example, file_events);
        expect_findings(&mut editor, &["main.tf"]);
        let files: Vec<_> = (0..FILES)
            .map(|it| format!("d{}/f{it}.tf", it / 50))
            .collect();
        for file in &files {
            example.write(file, "locals {}\n");
        }
        let last = &files[FILES - 1];
        example.write(last, TEXT_WITH_FINDING);
        let names: Vec<_> = files.iter().map(|it| &**it).collect();
        editor.report_files(&names);
        expect_findings(&mut editor, &[last, "main.tf"]);
        for directory in 0..FILES / 50 {
            fs::remove_dir_all(example.path(&format!("d{directory}"))).unwrap();
        }
        editor.report_files(&names);
        expect_findings(&mut editor, &["main.tf"]);
        editor.finish();
    }
}

/// Builds a state file in which `aws_s3_bucket.x` manages this bucket.
fn state(bucket: &str) -> String {
    let instance = json!({ "schema_version": 0, "attributes": {
        "arn": format!("arn:aws:s3:::{bucket}"), "id": bucket, "bucket": bucket,
    } });
    let resource = json!({
        "mode": "managed", "type": "aws_s3_bucket", "name": "x",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [instance],
    });
    json!({ "version": 4, "serial": 1, "lineage": "l", "resources": [resource] }).to_string()
}

const BUCKET: &str = "resource \"aws_s3_bucket\" \"x\" {}\n";

/// The diagnostics when stacks `a` and `b` manage the same bucket.
const DUPLICATES: &str = "\
a/main.tf
  error duplicate-identity 0:0-0:28
b/main.tf
  error duplicate-identity 0:0-0:28
";

#[test]
fn state_file_outside_of_the_workspace_is_watched() {
    let example = Example::empty();
    let elsewhere = Example::empty();
    let path = elsewhere.path("a.state").to_str().unwrap().to_owned();
    let backend = formatdoc! {r#"
        terraform {{
          backend "local" {{
            path = "{path}"
          }}
        }}
    "#};
    example.write("a/main.tf", format!("{BUCKET}{backend}"));
    example.write("b/main.tf", BUCKET);
    elsewhere.write("a.state", state("one"));
    example.write("b/terraform.tfstate", state("two"));
    let mut editor = start(&example, FileEvents::RealWatcher);
    expect_findings(&mut editor, &[]);
    elsewhere.replace("a.state", state("two"));
    editor.wait_until("both stacks have the duplicate", |editor| {
        editor.format_diagnostics() == DUPLICATES
    });
    editor.finish();
}

#[test]
fn corrupt_state_file_is_reported_until_it_is_valid_again() {
    for file_events in FileEvents::BOTH_WATCHERS {
        let example = Example::empty();
        for stack in ["a", "b"] {
            example.write(&format!("{stack}/main.tf"), BUCKET);
            example.write(&format!("{stack}/terraform.tfstate"), state("one"));
        }
        let mut editor = start(&example, file_events);
        editor.expect_diagnostics(DUPLICATES);
        let garbage: [&[u8]; 4] = [b"\x00\x01\x02", b"\xff\xfe{", b"{\"version\":", b"[[[["];
        for garbage in garbage {
            example.replace("a/terraform.tfstate", garbage);
            editor.report_files(&["a/terraform.tfstate"]);
            // The duplicate remains, because the server keeps using the last valid state. Expect
            // `DUPLICATES` with the warning added to the diagnostics of `a/main.tf`.
            let with_warning = "  warning unreadable-state 0:0-0:31\nb/main.tf";
            editor.expect_diagnostics(&DUPLICATES.replace("b/main.tf", with_warning));
            example.replace("a/terraform.tfstate", state("one"));
            editor.report_files(&["a/terraform.tfstate"]);
            editor.expect_diagnostics(DUPLICATES);
        }
        editor.finish();
    }
}

#[test]
fn diagnostic_in_a_yaml_file_disappears_when_the_file_is_corrected() {
    let example = Example::empty();
    let queue = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = yamldecode(file("tags.yaml"))
        }
    "#};
    example.write("main.tf", queue);
    // A realm can't contain a slash.
    example.write("tags.yaml", "\ngantrycd:resource-identity-realm: a/b\n");
    let mut editor = start(&example, FileEvents::Manual);
    let diagnostics = editor.diagnostics("tags.yaml").to_string();
    assert_eq!(diagnostics, "  error malformed-realm 1:34-1:37\n");
    example.replace("tags.yaml", "\ngantrycd:resource-identity-realm: a-b\n");
    editor.report_files(&["tags.yaml"]);
    assert_eq!(editor.diagnostics("tags.yaml").to_string(), "");
    editor.finish();
}

#[test]
fn directory_is_watched_once_an_unsaved_edit_removes_it_from_the_exclude_setting() {
    let example = workspace_with_finding("a/main.tf");
    example.write("b/main.tf", TEXT_WITH_FINDING);
    example.write("gantrycd.hcl", "exclude = [\"b\"]\n");
    let mut editor = start(&example, FileEvents::RealWatcher);
    expect_findings(&mut editor, &["a/main.tf"]);
    // Remove the exclusion, without saving.
    editor.open_with("gantrycd.hcl", "");
    expect_findings(&mut editor, &["a/main.tf", "b/main.tf"]);
    example.write("b/main.tf", "");
    expect_findings(&mut editor, &["a/main.tf"]);
    editor.finish();
}

#[test]
#[cfg(unix)]
fn retargeted_symlink_is_watched_at_its_new_target_outside_the_workspace() {
    let example = Example::empty();
    let first = workspace_with_finding("x");
    let second = Example::empty();
    second.write("x", "");
    // Atomically makes `main.tf` a symlink to the file `x` in another directory.
    let link_to = |outside: &Example| {
        std::os::unix::fs::symlink(outside.path("x"), example.path("link")).unwrap();
        fs::rename(example.path("link"), example.path("main.tf")).unwrap();
    };
    link_to(&first);
    let mut editor = start(&example, FileEvents::RealWatcher);
    expect_findings(&mut editor, &["main.tf"]);
    link_to(&second);
    expect_findings(&mut editor, &[]);
    second.write("x", TEXT_WITH_FINDING);
    expect_findings(&mut editor, &["main.tf"]);
    editor.finish();
}

#[test]
fn each_file_that_the_analysis_reads_is_watched() {
    // Each case has a file, the expression that reads a realm from it, and the file's content, in
    // which `REALM` is a placeholder. The editor's workspace is the directory `repo`.
    let cases = [
        ("repo/a/n.tftpl", r#"templatefile("n.tftpl", {})"#, "REALM"),
        ("repo/.hidden/n.txt", r#"file("../.hidden/n.txt")"#, "REALM"),
        ("outside/n", r#"file("../../outside/n")"#, "REALM"),
        ("repo/a/n.vars", "var.realm", "realm = \"REALM\"\n"),
    ];
    for (file, value, content) in cases {
        let example = Example::empty();
        example.write(
            "repo/gantrycd.hcl",
            indoc! {r#"
                stack "a" {
                  var_files = ["n.vars"]
                }
            "#},
        );
        example.write("repo/a/n.vars", "");
        // File functions can only read outside the workspace if they stay within its Git
        // repository.
        example.write(".git/HEAD", "ref: refs/heads/main\n");
        let configuration = formatdoc! {r#"
            provider "aws" {{}}
            variable "realm" {{}}
            resource "aws_sqs_queue" "q" {{
              tags = {{ "gantrycd:resource-identity-realm" = "x-${{{value}}}" }}
            }}
        "#};
        example.write("repo/a/main.tf", configuration);
        example.write(file, content.replace("REALM", "first/realm"));
        let mut editor = TestEditor::builder(&example.path("repo"))
            .file_events(FileEvents::RealWatcher)
            .start();
        assert_eq!(editor.all_problems().len(), 1, "{file}");
        // Each of these realms is malformed because of its slash, so it is quoted in a
        // diagnostic. Change the file several times, since the server rereads a directory when
        // it starts watching it, and could notice the first change that way.
        for realm in ["first/realm", "second/realm", "third/realm"] {
            example.write(file, content.replace("REALM", realm));
            editor.wait_until(
                &format!("the only problem is {realm} of {file}"),
                |editor| {
                    let problems = editor.all_problems();
                    problems.len() == 1 && problems[0].contains(realm)
                },
            );
        }
    }
}

/// Logging such a change would cause another one, and so on forever.
#[test]
fn change_to_the_log_file_is_not_itself_logged() {
    let example = Example::empty();
    let mut command = server();
    command.arg("--log").arg(example.path("log"));
    let mut editor = modern_editor(&example)
        .command(command)
        .file_events(FileEvents::Manual)
        .start();
    editor.report_files(&["log"]);
    editor.report_files(&["log", "main.tf"]);
    editor.finish();
    let log = example.read("log");
    // Only the second notification is logged, because it includes another file.
    assert_eq!(
        log.matches("received workspace/didChange").count(),
        1,
        "{log}"
    );
}
