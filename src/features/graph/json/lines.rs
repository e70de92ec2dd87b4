//! Writes a JSON document that is too large to keep in memory. Output is escaped and redacted line
//! by line, so the document is passed on some whole lines at a time.

use std::io::{self, Write};
use std::mem;

use gantrycd_views::report::{OutputSyntax, escape_output};
use serde::Serialize;

/// The number of bytes to collect before passing them on.
const BATCH_SIZE: usize = 1 << 16;

/// Pretty-prints `document` with a trailing newline, and passes the escaped text to `write`.
pub(crate) fn write_json(
    document: &impl Serialize,
    write: impl FnMut(String) -> io::Result<()>,
) -> io::Result<()> {
    let pending = Vec::new();
    let mut lines = Lines { pending, write };
    serde_json::to_writer_pretty(&mut lines, document)?;
    lines.write_all(b"\n")?;
    lines.flush()
}

struct Lines<F> {
    pending: Vec<u8>,
    write: F,
}

impl<F: FnMut(String) -> io::Result<()>> Write for Lines<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.pending.extend_from_slice(bytes);
        if self.pending.len() >= BATCH_SIZE && bytes.ends_with(b"\n") {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let text = String::from_utf8(mem::take(&mut self.pending)).map_err(io::Error::other)?;
        (self.write)(escape_output(&text, OutputSyntax::Json))
    }
}
