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
    fixtures: Vec::new,
};

const LARGE_READ: usize = 8192;

fn check(input: &[u8]) {
    let small_read = 1 + pick_below(7, input);
    assert_eq!(read(input, small_read), read(input, LARGE_READ));

    let message = json!({"method": "a", "params": String::from_utf8_lossy(input)});
    assert_eq!(read(&frame(&message), small_read), [Some(message)]);

    // A truncated message can swallow the next one's header, so append two and expect the last.
    let next = json!({"method": "next"});
    let continued = [input, &frame(&next), &frame(&next)].concat();
    assert_eq!(read(&continued, LARGE_READ).pop(), Some(Some(next)));
}

fn frame(message: &Value) -> Vec<u8> {
    let body = message.to_string();
    format!("Content-Length: {}\r\n\r\n{body}", body.len()).into()
}

/// Reads all messages, `read_size` bytes at a time. Invalid messages are returned as `None`.
fn read(input: &[u8], read_size: usize) -> Vec<Option<Value>> {
    let mut reader = MessageReader::new(BufReader::with_capacity(read_size, input));
    let next = || reader.read_message().now_or_never().unwrap().ok();
    std::iter::from_fn(next).map(Result::ok).collect()
}
