//! How the server ends.

use std::io::Write as _;
use std::process::{Command, Stdio};

use gantrycd_support::client::{Client, server};
use gantrycd_support::example::Example;
use serde_json::json;

use super::{modern_capabilities, open_main};

#[test]
fn the_server_exits_if_its_input_closes_within_a_message() {
    let message = "Content-Length: 60\r\n\r\n{\"jsonrpc\":\"2.0\",\"method\":";
    for end in [3, 17, 22, 23, 30, message.len()] {
        let (_example, mut client) = open_main();
        client.write(&message.as_bytes()[..end]);
        client.close_input();
        assert_eq!(client.wait_for_exit(), Some(1), "{end}");
    }
}

#[test]
fn exit_without_shutdown_is_an_error() {
    let (_example, mut client) = open_main();
    client.notify("exit", json!(null));
    assert_eq!(client.wait_for_exit(), Some(1));
}

#[test]
fn the_server_exits_if_its_output_is_closed() {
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
    write!(stdin, "Content-Length: {}\r\n\r\n{body}", body.len()).unwrap();
    assert_eq!(server.wait().unwrap().code(), Some(1));
    // until now, the input was open
    drop(stdin);
}

#[cfg(unix)]
#[test]
fn the_server_exits_when_the_process_of_its_client_ends() {
    let mut parent = Command::new("sleep").arg("1000").spawn().unwrap();
    let example = Example::empty();
    let mut client = Client::spawn(example.root());
    client.process = parent.id();
    client.initialize(modern_capabilities());
    client.notify("initialized", json!({}));
    parent.kill().unwrap();
    parent.wait().unwrap();
    assert_eq!(client.wait_for_exit(), Some(1));
}
