//! Writes a JSON document that is too large to keep in memory.
//!
//! The items of its long lists are built one at a time. Output is redacted and escaped line by
//! line, so the text is passed on in batches of whole lines.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::mem;

use gantrycd_plan::Redaction;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::report::{OutputSyntax, escape_output};

/// The number of bytes to collect before passing them on.
const BATCH_SIZE: usize = 1 << 16;

/// A JSON object that can be serialized once.
pub type Document<'a> = BTreeMap<&'static str, Field<'a>>;

/// A field of a [`Document`].
pub enum Field<'a> {
    Built(Value),
    Streamed(RefCell<Box<dyn Iterator<Item = Value> + 'a>>),
}

impl<'a> Field<'a> {
    /// Creates a list whose items are only built while it is being written.
    pub fn list(items: impl Iterator<Item = Value> + 'a) -> Self {
        Self::Streamed(RefCell::new(Box::new(items)))
    }
}

impl Serialize for Field<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Built(value) => value.serialize(serializer),
            Self::Streamed(items) => serializer.collect_seq(&mut *items.borrow_mut()),
        }
    }
}

/// Pretty-prints `document` with a trailing newline, hiding sensitive IDs and escaping anything that
/// a CI runner would interpret.
///
/// # Errors
///
/// Fails if `out` does.
pub fn write_json(
    document: Document,
    redaction: &Redaction,
    out: &mut dyn Write,
) -> io::Result<()> {
    let mut lines = Lines {
        pending: Vec::new(),
        redaction,
        out,
    };
    serde_json::to_writer_pretty(&mut lines, &document)?;
    lines.write_all(b"\n")?;
    lines.flush()
}

struct Lines<'a> {
    pending: Vec<u8>,
    redaction: &'a Redaction,
    out: &'a mut dyn Write,
}

impl Write for Lines<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.pending.extend_from_slice(bytes);
        if self.pending.len() >= BATCH_SIZE && bytes.ends_with(b"\n") {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let text = String::from_utf8(mem::take(&mut self.pending)).map_err(io::Error::other)?;
        let text = escape_output(&self.redaction.apply(text), OutputSyntax::Json);
        self.out.write_all(text.as_bytes())
    }
}
