//! Tests that the binary either works or exits with a one-line error when it can't start a thread,
//! as can happen in a container with a process limit.

use std::fs::{self, Permissions};
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::process::{Command, Output, Stdio};

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::json;

/// A configuration with one `malformed-realm` finding, whose presence shows that the analysis ran.
const MALFORMED: &str = indoc! {r#"
    resource "aws_vpc" "v" {
      tags = { "gantrycd:resource-identity-realm" = "a/b" }
    }
"#};

/// Builds a command that runs the binary under `prlimit`, which limits the user to `count`
/// processes and threads. The user's other processes count too, so even fewer threads may be
/// available.
fn limit_threads(example: &Example, count: usize) -> Command {
    let mut command = Command::new("timeout");
    command.args(["300", "prlimit", &format!("--nproc={count}")]);
    if example.root().metadata().unwrap().uid() == 0 {
        // Root is exempt from the limit, so switch to an arbitrary user ID that has no processes.
        let user = 40_000 + std::process::id() % 20_000;
        command.args(["setpriv", &format!("--reuid={user}")]);
    }
    command
        .arg(env!("CARGO_BIN_EXE_gantrycd-ls"))
        .current_dir(example.root());
    command
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .env("RAYON_NUM_THREADS", "2");
    command
}

/// Asserts that the binary exited with code 2 and a one-line error about starting a thread.
fn assert_thread_error(output: &Output) {
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{error}");
    assert!(
        error.starts_with("error: couldn't start a thread"),
        "{error}"
    );
    assert_eq!(error.lines().count(), 1, "{error}");
}

/// Starts the language server with at most `count` threads. It must publish the finding, tell the
/// client that it couldn't start a thread, or exit with that error.
fn assert_language_server_responds(example: &Example, count: usize) {
    let mut server = limit_threads(example, count)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let root = format!("file://{}", example.root().display());
    let params = json!({"rootUri": root, "capabilities": {}});
    for message in [
        json!({"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": params}),
        json!({"jsonrpc": "2.0", "method": "initialized", "params": {}}),
    ] {
        let (input, text) = (server.stdin.as_mut().unwrap(), message.to_string());
        // The server may already have exited.
        _ = write!(input, "Content-Length: {}\r\n\r\n{text}", text.len());
    }
    // Splitting the output at quotes finds the JSON strings without parsing LSP messages.
    let mut strings = BufReader::new(server.stdout.as_mut().unwrap()).split(b'"');
    let has_result = strings.any(|text| {
        let text = String::from_utf8(text.unwrap()).unwrap();
        text == "malformed-realm" || text.contains("couldn't start a thread")
    });
    let output = server.wait_with_output().unwrap();
    if !has_result {
        assert_thread_error(&output);
    }
}

#[test]
fn binary_works_or_exits_with_a_one_line_error_when_threads_are_limited() {
    let example = Example::empty();
    example.write("main.tf", MALFORMED);
    // The user that `limit_threads` may switch to needs access to the directory.
    fs::set_permissions(example.root(), Permissions::from_mode(0o755)).unwrap();
    for count in 1..=12 {
        let output = limit_threads(&example, count)
            .arg("check")
            .output()
            .unwrap();
        if !String::from_utf8_lossy(&output.stdout).contains("malformed-realm") {
            assert_thread_error(&output);
        }
        assert_language_server_responds(&example, count);
    }
}
