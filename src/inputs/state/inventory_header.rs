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

use std::io::{self, BufRead, Seek, SeekFrom, Write};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

use super::State;
use super::rows::{RecordedRows, RowLoader};
use crate::base::cache::Digest;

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
        Self::identify(inventory)?;
        Self::parse(inventory)
    }

    /// Like [`Self::read`]. It reads only the first line if that has the `known` [`State::header_digest`].
    pub(crate) fn read_again(mut inventory: impl BufRead, known: Option<Digest>) -> Option<Self> {
        let mut bytes = Vec::new();
        inventory.read_until(b'\n', &mut bytes).ok()?;
        let header = Self::parse(&bytes)?;
        if header.state.header_digest != known {
            inventory.read_to_end(&mut bytes).ok()?;
            Self::identify(&bytes)?;
        }
        Some(header)
    }

    /// Does not compare the checksum.
    fn parse(inventory: &[u8]) -> Option<Self> {
        // `json` has only one line, so it is not taken for a header again.
        let line = &inventory[..memchr::memchr(b'\n', inventory)?];
        let json = [line, b"\"resources\":[]}"].concat();
        let fields: HeaderFields = serde_json::from_slice(&json).ok()?;
        Some(Self {
            state: State {
                header_digest: Some(Digest::new(line)),
                ..super::read(&json).ok()?
            },
            row_count: fields.resource_count,
            source_version: fields.source_version,
        })
    }

    /// The date of an inventory, and the rest of its first line. That rest has the checksum and the
    /// version of the state, so it stands for the whole content. `None` as for [`Self::read`].
    pub(crate) fn identify(inventory: &[u8]) -> Option<(SystemTime, &[u8])> {
        let (date, rest) = inventory
            .strip_prefix(DATE_KEY)?
            .split_at_checked(DATE_WIDTH)?;
        let date = UNIX_EPOCH + Duration::from_secs(serde_json::from_slice(date).ok()?);
        let (checksum, content) = rest.split_at_checked(checksum_field(b"").len())?;
        let line = &rest[..memchr::memchr(b'\n', rest)?];
        (checksum == checksum_field(content).as_bytes()).then_some((date, line))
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

/// Appends an inventory. `fields` is the JSON object for the first line. `write_rest` writes the other
/// fields and the closing brace.
pub(super) fn write_lines(
    to: &mut Vec<u8>,
    date: SystemTime,
    fields: &impl Serialize,
    write_rest: impl FnOnce(&mut Vec<u8>) -> io::Result<()>,
) -> io::Result<()> {
    to.write_all(DATE_KEY)?;
    to.write_all(format_date(date).as_bytes())?;
    let checksum = to.len()..to.len() + checksum_field(b"").len();
    to.resize(checksum.end, 0);
    let object = serde_json::to_vec(fields)?;
    to.write_all(&object[1..object.len() - 1])?;
    to.write_all(b",\n")?;
    write_rest(to)?;
    let field = checksum_field(&to[checksum.end..]);
    to[checksum].copy_from_slice(field.as_bytes());
    Ok(())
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
