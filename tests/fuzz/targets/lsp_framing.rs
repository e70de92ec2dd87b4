//! Fuzzes the reader for LSP messages. The result must not depend on the size of the reads, a
//! correctly framed message must read back unchanged, and the reader must recover from any input.

use futures::FutureExt as _;
use gantrycd_lsp::MessageReader;
use serde_json::{Value, json};
use tokio::io::BufReader;

use super::{Target, pick_below};

pub const TARGET: Target = Target {
    name: "lsp_framing",
    check,
    // All the seed inputs are in `fuzz/seeds/lsp_framing`.
    fixtures: Vec::new,
};

const LARGE_READ: usize = 8192;

fn check(input: &[u8]) {
    // A read size of 1 to 7 bytes, derived from the input so that a failure is reproducible.
    let small_read = 1 + pick_below(7, input);
    assert_eq!(read(input, small_read), read(input, LARGE_READ));

    // Any input can be carried inside a correctly framed message.
    let message = json!({"method": "a", "params": String::from_utf8_lossy(input)});
    assert_eq!(read(&frame(&message), small_read), [Some(message)]);

    // The reader must recover from the input. If that ends in a truncated message, it can swallow
    // the next one's header, so append two messages and expect only the last to be intact.
    let next = json!({"method": "next"});
    let continued = [input, &frame(&next), &frame(&next)].concat();
    assert_eq!(read(&continued, LARGE_READ).pop(), Some(Some(next)));
}

/// Serializes a message with its `Content-Length` header.
fn frame(message: &Value) -> Vec<u8> {
    let body = message.to_string();
    format!("Content-Length: {}\r\n\r\n{body}", body.len()).into()
}

/// Reads all messages, `read_size` bytes at a time. Invalid messages are returned as `None`.
fn read(input: &[u8], read_size: usize) -> Vec<Option<Value>> {
    let mut reader = MessageReader::new(BufReader::with_capacity(read_size, input));
    // Reading from a slice never waits. The outer error is the end of the input, and the inner one
    // is an invalid message.
    let next = || reader.read_message().now_or_never().unwrap().ok();
    std::iter::from_fn(next).map(Result::ok).collect()
}
