//! Changes on disk, noticed by the server or reported by the client.

use std::fs;
use std::path::Path;
use std::process::Command;

use gantrycd_support::client::{Client, PATIENCE, server, uri};
use gantrycd_support::example::Example;
use gantrycd_support::tools;
use serde_json::json;

use super::{DIAGNOSTIC, TEXT, modern_capabilities, watching_capabilities, workspace_with_finding};

/// A text that the server cannot read.
const UTF_16: &[u8] = b"\xff\xfea\0";

/// Whether the client watches files.
const EITHER: [bool; 2] = [true, false];

fn start(example: &Example, client_watches: bool) -> Client {
    start_in(example.root(), client_watches)
}

fn start_in(root: &Path, client_watches: bool) -> Client {
    let capabilities = if client_watches {
        watching_capabilities()
    } else {
        modern_capabilities()
    };
    let mut client = Client::start(root, capabilities);
    if client_watches {
        client.answer_request("client/registerCapability");
    }
    client
}

/// Reports changed files, if the client watches files.
fn report_changes(client: &mut Client, example: &Example, client_watches: bool, files: &[&str]) {
    if !client_watches {
        return;
    }
    let change = |it: &&str| json!({ "uri": uri(&example.path(it)), "type": 1 });
    let changes: Vec<_> = files.iter().map(change).collect();
    let params = json!({ "changes": changes });
    client.notify("workspace/didChangeWatchedFiles", params);
}

#[test]
fn the_client_watches_files_and_directories() {
    let example = Example::empty();
    let mut client = Client::start(example.root(), watching_capabilities());
    let asked = client.answer_request("client/registerCapability");
    let watchers = &asked["registrations"][0]["registerOptions"]["watchers"];
    assert_eq!(*watchers, json!([{ "globPattern": "**/*" }]));
    client.finish();
}

#[test]
fn without_a_watcher_one_message_names_the_limit_and_a_save_reads_all_files() {
    if !tools::can_test("a refused file watcher", &["strace"]) {
        return;
    }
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
        command.env("GANTRYCD_LS_NO_CACHE", "1").envs(PATIENCE);
        let mut client = Client::run(&mut command, example.root());
        client.initialize(modern_capabilities());
        client.notify("initialized", json!({}));
        let message = client.receive_warning();
        assert!(message.contains(limit), "{message}");
        client.receive_diagnostics("main.tf");

        example.write("new/main.tf", TEXT);
        let saved = json!({ "textDocument": { "uri": uri(&example.path("main.tf")) } });
        client.notify("textDocument/didSave", saved);
        assert_eq!(
            client.receive_diagnostics("new/main.tf").to_string(),
            DIAGNOSTIC
        );
        client.finish();
    }
}

#[test]
fn an_unreadable_file_has_a_diagnostic_and_is_logged_once() {
    for client_watches in EITHER {
        let example = workspace_with_finding("main.tf");
        example.write("other.tf", UTF_16);
        let mut client = start(&example, client_watches);
        let other = "other.tf: the file is UTF-16; save it as UTF-8";
        assert_eq!(client.receive_log_message(), other);
        assert_eq!(
            client.receive_diagnostics("main.tf").to_string(),
            DIAGNOSTIC
        );
        // the first file is not reported again
        example.write("third.tf", UTF_16);
        report_changes(&mut client, &example, client_watches, &["third.tf"]);
        assert_eq!(
            client.receive_log_message(),
            other.replace("other", "third")
        );
        for file in ["other.tf", "third.tf"] {
            let found = client.receive_diagnostics(file).diagnostics;
            assert_eq!(found[0]["code"], "unreadable-file");
        }
        client.finish();
    }
}

#[test]
fn a_directory_can_be_renamed_and_removed() {
    for client_watches in EITHER {
        let example = workspace_with_finding("a/b/main.tf");
        let mut client = start(&example, client_watches);
        assert_eq!(
            client.receive_diagnostics("a/b/main.tf").to_string(),
            DIAGNOSTIC
        );
        // clients report the directory, not its files
        fs::rename(example.path("a"), example.path("c")).unwrap();
        report_changes(&mut client, &example, client_watches, &["a", "c"]);
        assert_eq!(client.receive_diagnostics("a/b/main.tf").to_string(), "");
        assert_eq!(
            client.receive_diagnostics("c/b/main.tf").to_string(),
            DIAGNOSTIC
        );
        fs::remove_dir_all(example.path("c")).unwrap();
        report_changes(&mut client, &example, client_watches, &["c"]);
        assert_eq!(client.receive_diagnostics("c/b/main.tf").to_string(), "");
        client.finish();
    }
}

#[test]
fn a_directory_that_was_replaced_is_still_watched() {
    let example = workspace_with_finding("a/main.tf");
    let mut client = start(&example, false);
    client.receive_diagnostics("a/main.tf");
    for text in [format!("\n{TEXT}"), TEXT.to_owned()] {
        // a new directory with the same name and file
        let old = example.read("a/main.tf");
        example.write("new/main.tf", &old);
        fs::rename(example.path("a"), example.path("old")).unwrap();
        fs::rename(example.path("new"), example.path("a")).unwrap();
        fs::remove_dir_all(example.path("old")).unwrap();
        // wait until the server has seen the new directory
        example.write("b.tf", TEXT);
        while client.receive_diagnostics("b.tf").to_string() != DIAGNOSTIC {}
        example.remove("b.tf");
        while !client.receive_diagnostics("b.tf").to_string().is_empty() {}
        example.write("a/main.tf", &text);
        // the server may first report that the directory was missing for a moment
        let is_current = |pushed: &str| {
            if text == TEXT {
                pushed == DIAGNOSTIC
            } else {
                pushed.contains(" 1:2-1:41")
            }
        };
        while !is_current(&client.receive_diagnostics("a/main.tf").to_string()) {}
    }
    // The server may also have reported `new` and `old`, so messages can stay unread.
}

#[test]
fn thousands_of_files_can_change_at_once() {
    const FILES: usize = 1_500;
    for client_watches in EITHER {
        let example = workspace_with_finding("main.tf");
        let mut client = start(&example, client_watches);
        assert_eq!(
            client.receive_diagnostics("main.tf").to_string(),
            DIAGNOSTIC
        );
        let files: Vec<_> = (0..FILES)
            .map(|it| format!("d{}/f{it}.tf", it / 50))
            .collect();
        for file in &files {
            example.write(file, "locals {}\n");
        }
        let last = &files[FILES - 1];
        example.write(last, TEXT);
        let names: Vec<_> = files.iter().map(|it| &**it).collect();
        report_changes(&mut client, &example, client_watches, &names);
        assert_eq!(client.receive_diagnostics(last).to_string(), DIAGNOSTIC);
        for directory in 0..FILES / 50 {
            fs::remove_dir_all(example.path(&format!("d{directory}"))).unwrap();
        }
        report_changes(&mut client, &example, client_watches, &names);
        assert_eq!(client.receive_diagnostics(last).to_string(), "");
        client.finish();
    }
}

/// A state with one bucket.
fn state(bucket: &str) -> String {
    let instance = json!({ "schema_version": 0, "attributes": {
        "arn": format!("arn:aws:s3:::{bucket}"), "id": bucket, "bucket": bucket,
    } });
    let resource = json!({
        "mode": "managed", "type": "aws_s3_bucket", "name": "x",
        "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
        "instances": [instance],
    });
    json!({ "version": 4, "serial": 1, "lineage": "l", "resources": [resource] }).to_string()
}

const BUCKET: &str = "resource \"aws_s3_bucket\" \"x\" {}\n";

#[test]
fn a_state_outside_of_the_workspace_is_watched() {
    for client_watches in EITHER {
        let (example, elsewhere) = (Example::empty(), Example::empty());
        let path = elsewhere.path("a.state").to_str().unwrap().to_owned();
        let backend =
            format!("terraform {{\n  backend \"local\" {{\n    path = \"{path}\"\n  }}\n}}\n");
        example.write("a/main.tf", format!("{BUCKET}{backend}"));
        example.write("b/main.tf", BUCKET);
        elsewhere.write("a.state", state("one"));
        example.write("b/terraform.tfstate", state("two"));
        let mut client = start(&example, client_watches);
        // the server has read the states when it answers
        client.hover("b/main.tf", 0, 3);
        elsewhere.replace("a.state", state("two"));
        for file in ["a/main.tf", "b/main.tf"] {
            let pushed = client.receive_diagnostics(file).to_string();
            assert_eq!(pushed, "  error duplicate-identity 0:0-0:28\n");
        }
        client.finish();
    }
}

#[test]
fn an_invalid_state_is_reported_until_it_is_valid_again() {
    for client_watches in EITHER {
        let example = Example::empty();
        for stack in ["a", "b"] {
            example.write(&format!("{stack}/main.tf"), BUCKET);
            example.write(&format!("{stack}/terraform.tfstate"), state("one"));
        }
        let mut client = start(&example, client_watches);
        let duplicate = "  error duplicate-identity 0:0-0:28\n";
        for file in ["a/main.tf", "b/main.tf"] {
            assert_eq!(client.receive_diagnostics(file).to_string(), duplicate);
        }
        let garbage: [&[u8]; 4] = [b"\x00\x01\x02", b"\xff\xfe{", b"{\"version\":", b"[[[["];
        for garbage in garbage {
            example.replace("a/terraform.tfstate", garbage);
            report_changes(
                &mut client,
                &example,
                client_watches,
                &["a/terraform.tfstate"],
            );
            // the server still uses the resources of the last valid state
            let pushed = client.receive_diagnostics("a/main.tf").to_string();
            let unreadable = "  warning unreadable-state 0:0-0:31\n";
            assert_eq!(pushed, [duplicate, unreadable].concat());
            example.replace("a/terraform.tfstate", state("one"));
            report_changes(
                &mut client,
                &example,
                client_watches,
                &["a/terraform.tfstate"],
            );
            assert_eq!(
                client.receive_diagnostics("a/main.tf").to_string(),
                duplicate
            );
        }
        client.finish();
    }
}

#[test]
fn a_decoded_yaml_file_has_diagnostics_until_it_is_corrected() {
    let example = Example::empty();
    let queue = "resource \"aws_sqs_queue\" \"q\" {\n  tags = yamldecode(file(\"tags.yaml\"))\n}\n";
    example.write("main.tf", queue);
    example.write("tags.yaml", "\ngantrycd:resource-identity-realm: a/b\n");
    let mut client = Client::start(example.root(), modern_capabilities());
    let diagnostics = client.receive_diagnostics("tags.yaml").to_string();
    assert_eq!(diagnostics, "  error malformed-realm 1:34-1:37\n");
    example.replace("tags.yaml", "\ngantrycd:resource-identity-realm: a-b\n");
    client.disk_changed("tags.yaml");
    assert_eq!(client.receive_diagnostics("tags.yaml").to_string(), "");
    client.finish();
}

#[test]
fn a_folder_that_an_unsaved_edit_includes_is_watched() {
    let example = workspace_with_finding("a/main.tf");
    example.write("b/main.tf", TEXT);
    example.write("gantrycd.hcl", "exclude = [\"b\"]\n");
    let mut client = start(&example, false);
    client.receive_diagnostics("a/main.tf");
    client.open_with("gantrycd.hcl", "");
    assert_eq!(
        client.receive_diagnostics("b/main.tf").to_string(),
        DIAGNOSTIC
    );
    example.write("b/main.tf", "");
    assert_eq!(client.receive_diagnostics("b/main.tf").to_string(), "");
    client.finish();
}

#[test]
#[cfg(unix)]
fn the_new_target_of_a_link_is_watched_outside_of_the_workspace() {
    let (example, first, second) = (
        Example::empty(),
        workspace_with_finding("x"),
        Example::empty(),
    );
    second.write("x", "");
    let link_to = |outside: &Example| {
        std::os::unix::fs::symlink(outside.path("x"), example.path("link")).unwrap();
        fs::rename(example.path("link"), example.path("main.tf")).unwrap();
    };
    link_to(&first);
    let mut client = start(&example, false);
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    link_to(&second);
    assert_eq!(client.receive_diagnostics("main.tf").to_string(), "");
    second.write("x", TEXT);
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    client.finish();
}

#[test]
fn each_file_that_the_analysis_reads_is_watched() {
    let cases = [
        ("repo/a/n.tftpl", r#"templatefile("n.tftpl", {})"#, "REALM"),
        ("repo/.hidden/n.txt", r#"file("../.hidden/n.txt")"#, "REALM"),
        ("outside/n", r#"file("../../outside/n")"#, "REALM"),
        ("repo/a/n.vars", "var.realm", "realm = \"REALM\"\n"),
    ];
    for (file, value, content) in cases {
        for client_watches in EITHER {
            let example = Example::empty();
            example.write(
                "repo/gantrycd.hcl",
                "stack \"a\" {\n  var_files = [\"n.vars\"]\n}\n",
            );
            example.write("repo/a/n.vars", "");
            // A function reads above the workspace only within its git repository.
            example.write(".git/HEAD", "ref: refs/heads/main\n");
            let configuration = format!(
                r#"provider "aws" {{}}
variable "realm" {{}}
resource "aws_sqs_queue" "q" {{
  tags = {{ "gantrycd:resource-identity-realm" = "x-${{{value}}}" }}
}}
"#
            );
            example.write("repo/a/main.tf", configuration);
            example.write(file, content.replace("REALM", "first/realm"));
            let mut client = start_in(&example.path("repo"), client_watches);
            // The server reads a directory again when it starts to watch it, so one change proves little.
            for realm in ["first/realm", "second/realm", "third/realm"] {
                example.write(file, content.replace("REALM", realm));
                let is_reported = client_watches && file.starts_with("repo");
                report_changes(&mut client, &example, is_reported, &[file]);
                client.receive(file, |message| message.to_string().contains(realm));
            }
        }
    }
}

#[test]
fn a_change_of_the_log_is_not_logged() {
    let example = Example::empty();
    let mut client = Client::run(
        server().arg("--log").arg(example.path("log")),
        example.root(),
    );
    client.initialize(watching_capabilities());
    report_changes(&mut client, &example, true, &["log"]);
    report_changes(&mut client, &example, true, &["log", "main.tf"]);
    client.finish();
    let log = example.read("log");
    assert_eq!(
        log.matches("received workspace/didChange").count(),
        1,
        "{log}"
    );
}
