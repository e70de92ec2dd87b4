//! Tests that the language server exits with code 1 if its session ends abnormally: stdin or stdout
//! closes, the editor's process ends, or `exit` arrives without `shutdown`.

use std::io::Write as _;
use std::process::{Command, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, server};
use serde_json::json;

use super::open_main_with_finding;

#[test]
fn server_exits_if_stdin_closes_in_the_middle_of_a_message() {
    let message = "Content-Length: 60\r\n\r\n{\"jsonrpc\":\"2.0\",\"method\":";
    // Cut the message off at several points in the header, right after it, and in the body.
    for end in [3, 17, 22, 23, 30, message.len()] {
        let (_example, mut editor) = open_main_with_finding();
        editor.connection.write(&message.as_bytes()[..end]);
        editor.connection.close_input();
        assert_eq!(editor.connection.wait_for_exit(), Some(1), "{end}");
    }
}

#[test]
fn exit_without_shutdown_is_an_error() {
    let (_example, mut editor) = open_main_with_finding();
    editor.notify("exit", json!(null));
    assert_eq!(editor.connection.wait_for_exit(), Some(1));
}

#[test]
fn server_exits_if_stdout_is_closed() {
    let example = Example::empty();
    let mut command = server();
    let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut server = command.current_dir(example.root()).spawn().unwrap();
    drop(server.stdout.take());
    let mut stdin = server.stdin.take().unwrap();
    let body = json!({
        "jsonrpc": "2.0",
        "id": 1,
        "method": "initialize",
        "params": { "capabilities": {} },
    });
    let body = body.to_string();
    // The server notices the closed pipe when it tries to respond.
    write!(stdin, "Content-Length: {}\r\n\r\n{body}", body.len()).unwrap();
    assert_eq!(server.wait().unwrap().code(), Some(1));
    // Keep the input open until here, so that it can't be the reason for the exit.
    drop(stdin);
}

#[cfg(unix)]
#[test]
fn the_server_exits_when_the_process_of_its_client_ends() {
    // `sleep` stands in for the editor, whose process ID the server is told in `initialize`.
    let mut client_process = Command::new("sleep").arg("1000").spawn().unwrap();
    let example = Example::empty();
    let mut editor = TestEditor::builder(example.root()).spawn();
    let mut params = editor.initialize_params();
    params["processId"] = json!(client_process.id());
    editor.initialize(params);
    client_process.kill().unwrap();
    client_process.wait().unwrap();
    assert_eq!(editor.connection.wait_for_exit(), Some(1));
}
