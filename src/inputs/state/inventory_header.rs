//! The first line of an inventory that `refresh` wrote. It has all fields except the rows and the
//! shapes of outputs, so `refresh` need not parse the rest.
//!
//! ```text
//! {"cached_at":1700000000,"checksum":"0a1b2c3d","backend":…,"workspace":"default",
//! "output_shapes":…,"resources":[…]}
//! ```
//!
//! The date has a fixed position and width. The checksum covers all bytes after its own field. Any
//! other layout of the same JSON is a valid inventory too, but has no header.

use std::io::{self, Seek, SeekFrom, Write};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::State;
use super::rows::{RecordedRows, RowLoader};

const DATE_KEY: &[u8] = b"{\"cached_at\":";

const DATE_WIDTH: usize = 10;

/// The version of a state in its backend, when the inventory was made.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SourceVersion {
    /// An ETag, a generation, or the id of a state version.
    pub id: String,
    /// A digest of the program, the location and the settings.
    pub inputs: String,
}

pub(crate) struct InventoryHeader {
    /// It has no rows.
    pub state: State,
    pub row_count: usize,
    pub source_version: Option<SourceVersion>,
}

#[derive(Deserialize)]
struct HeaderFields {
    resource_count: usize,
    source_version: Option<SourceVersion>,
}

impl InventoryHeader {
    /// `None` if an older release wrote the file, or if it has changed since.
    pub(crate) fn read(inventory: &[u8]) -> Option<Self> {
        let (_, after_date) = Self::split_date(inventory)?;
        let (checksum, content) = after_date.split_at_checked(checksum_field(b"").len())?;
        if checksum != checksum_field(content).as_bytes() {
            return None;
        }
        // `json` has only one line, so it is not taken for a header again.
        let line = &inventory[..memchr::memchr(b'\n', inventory)?];
        let json = [line, b"\"resources\":[]}"].concat();
        let fields: HeaderFields = serde_json::from_slice(&json).ok()?;
        Some(Self {
            state: super::read(&json).ok()?,
            row_count: fields.resource_count,
            source_version: fields.source_version,
        })
    }

    /// The date of an inventory, and all bytes after it. These stay the same while its state does.
    pub(crate) fn split_date(inventory: &[u8]) -> Option<(SystemTime, &[u8])> {
        let (date, rest) = inventory
            .strip_prefix(DATE_KEY)?
            .split_at_checked(DATE_WIDTH)?;
        let seconds = serde_json::from_slice(date).ok()?;
        rest.starts_with(b",")
            .then(|| (UNIX_EPOCH + Duration::from_secs(seconds), rest))
    }

    pub(crate) fn into_state(self, load_rows: RowLoader) -> State {
        State {
            rows: RecordedRows::deferred(self.row_count, load_rows),
            ..self.state
        }
    }

    /// Replaces the date in an inventory that has a header.
    pub(crate) fn write_date(mut inventory: impl Write + Seek, date: SystemTime) -> io::Result<()> {
        inventory.seek(SeekFrom::Start(DATE_KEY.len() as u64))?;
        inventory.write_all(format_date(date).as_bytes())
    }
}

/// Writes an inventory. `fields` is the JSON object for the first line, and `rest` has the others.
pub(super) fn write_lines(
    mut to: impl Write,
    date: SystemTime,
    fields: &impl Serialize,
    rest: &impl Serialize,
) -> io::Result<()> {
    let mut json = serde_json::to_vec(fields)?;
    let joint = json.len();
    serde_json::to_writer(&mut json, rest)?;
    // Replaces the `}{` between the two objects.
    json[joint - 1..=joint].copy_from_slice(b",\n");
    let content = &json[1..];
    to.write_all(DATE_KEY)?;
    write!(to, "{}{}", format_date(date), checksum_field(content))?;
    to.write_all(content)
}

fn format_date(date: SystemTime) -> String {
    let seconds = date
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_secs();
    format!("{:>DATE_WIDTH$}", seconds.min(9_999_999_999))
}

fn checksum_field(content: &[u8]) -> String {
    format!(",\"checksum\":\"{:08x}\",", crc32fast::hash(content))
}
