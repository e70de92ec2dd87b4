//! Reads and writes the *header*, which is the first line of an inventory (a cached state file)
//! written by `refresh`. It holds everything except the resources, argument paths, output shapes
//! and passed values, so `refresh` can recognize unchanged state without parsing the rest.
//!
//! ```text
//! {"cached_at":1700000000,"outdated":false,"first_cached_at":1600000000,"checksum":"0a1b2c3d",…,
//! "output_shapes":…,"resources":[…]}
//! ```
//!
//! `cached_at` and `outdated` have fixed positions and widths, so `refresh` can update them in
//! place even if the disk is full. `outdated` and `first_cached_at` may be absent. The checksum
//! only covers the bytes after its own field, so every checkout computes the same one for the same
//! state. If the JSON is reformatted, it is still a valid inventory but no longer has a header.

use std::io::{self, BufRead, Read, Seek, SeekFrom, Write};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use gantrycd_base::cache::Digest;
use memchr::memmem;
use serde::{Deserialize, Serialize};

use super::inventory::Inventory;
use super::rows::{RecordedRows, RowSource};
use super::{State, StateFormat, TopLevelKeys, parse_bytes};

const DATE_KEY: &[u8] = b"{\"cached_at\":";

const FIRST_DATE_KEY: &[u8] = b",\"first_cached_at\":";

const DATE_WIDTH: usize = 10;

const CURRENT_FLAG: &[u8] = b",\"outdated\":false";

const OUTDATED_FLAG: &[u8] = b",\"outdated\":true ";

/// The header fields that can change while an inventory's content stays the same.
pub(crate) struct Freshness {
    pub cached_at: SystemTime,
    pub first_cached_at: Option<SystemTime>,
    pub is_outdated: bool,
}

/// Identifies the version of the state in its backend that an inventory was made from.
#[derive(Clone, Serialize, Deserialize)]
pub struct SourceVersion {
    /// An ETag, an object generation or a state version ID, depending on the backend.
    pub id: String,
    /// A digest of everything else that affects the inventory, such as our own build, the state's
    /// location and the settings.
    pub inputs: String,
}

/// The parsed first line of an inventory.
pub struct InventoryHeader {
    /// The state's metadata, without any rows.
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
    /// Reads an inventory's header and verifies the checksum. Returns `None` if the file was
    /// written by a release that predates headers, or has been modified since.
    pub fn read(inventory: &[u8]) -> Option<Self> {
        Self::identify(inventory)?;
        Self::parse(inventory)
    }

    /// Like [`Self::read`], but stops after the first line if its digest matches the `known`
    /// [`State::header_digest`].
    pub fn read_again(mut inventory: impl BufRead, known: Option<Digest>) -> Option<Self> {
        let mut bytes = Vec::new();
        inventory.read_until(b'\n', &mut bytes).ok()?;
        let header = Self::parse(&bytes)?;
        if header.state.header_digest != known {
            inventory.read_to_end(&mut bytes).ok()?;
            Self::identify(&bytes)?;
        }
        Some(header)
    }

    /// Parses the first line without verifying the checksum.
    fn parse(inventory: &[u8]) -> Option<Self> {
        let line = &inventory[..memchr::memchr(b'\n', inventory)?];
        let json = [line, b"\"resources\":[]}"].concat();
        let fields: HeaderFields = serde_json::from_slice(&json).ok()?;
        let (keys, _): (TopLevelKeys, _) = parse_bytes(&json, 0).ok()?;
        if keys.format() != Ok(StateFormat::Inventory) {
            return None;
        }
        let (inventory, _): (Inventory, _) = parse_bytes(&json, 0).ok()?;
        Some(Self {
            state: State {
                header_digest: Some(Digest::new(line)),
                ..inventory.into_state().ok()?
            },
            row_count: fields.resource_count,
            source_version: fields.source_version,
        })
    }

    /// Verifies the checksum, and splits the first line into the [`Freshness`] fields and the rest.
    /// The rest includes the checksum and the state's version, so it identifies the entire content.
    ///
    /// Returns `None` in the same cases as [`Self::read`].
    pub(crate) fn identify(inventory: &[u8]) -> Option<(Freshness, &[u8])> {
        let (cached_at, rest) = split_date(inventory, DATE_KEY)?;
        let is_outdated = rest.starts_with(OUTDATED_FLAG);
        let after_flag = (rest.strip_prefix(CURRENT_FLAG)).or(rest.strip_prefix(OUTDATED_FLAG));
        let rest = after_flag.unwrap_or(rest);
        let (first_cached_at, after_date) = split_date(rest, FIRST_DATE_KEY).unzip();
        let rest = after_date.unwrap_or(rest);
        let freshness = Freshness {
            cached_at,
            first_cached_at,
            is_outdated,
        };
        let (checksum, content) = rest.split_at_checked(checksum_field(b"").len())?;
        let line = &rest[..memchr::memchr(b'\n', rest)?];
        (checksum == checksum_field(content).as_bytes()).then_some((freshness, line))
    }

    pub(crate) fn into_state(self, rows: impl RowSource + 'static) -> State {
        State {
            rows: RecordedRows::new(self.row_count, Arc::new(rows)),
            ..self.state
        }
    }

    /// Updates `cached_at` and clears `outdated` in place. The inventory must have been written by
    /// this build.
    pub fn renew(mut inventory: impl Write + Seek, date: SystemTime) -> io::Result<()> {
        inventory.seek(SeekFrom::Start(DATE_KEY.len() as u64))?;
        inventory.write_all(&[format_date(date).as_bytes(), CURRENT_FLAG].concat())
    }

    /// Sets `outdated` in place. Returns false if the file doesn't have a cleared flag at the
    /// expected position.
    pub fn mark_outdated(mut inventory: impl Read + Write + Seek) -> io::Result<bool> {
        let position = SeekFrom::Start((DATE_KEY.len() + DATE_WIDTH) as u64);
        let mut flag = [0; CURRENT_FLAG.len()];
        inventory.seek(position)?;
        if inventory.read_exact(&mut flag).is_err() || flag != CURRENT_FLAG {
            return Ok(false);
        }
        inventory.seek(position)?;
        inventory.write_all(OUTDATED_FLAG)?;
        Ok(true)
    }
}

/// Whether the checksum matches once the whitespace is restored to what [`write_lines`] produces.
/// Git may change the line endings of a committed inventory, and a formatter may indent it.
pub(super) fn is_only_reformatted(inventory: &[u8]) -> bool {
    let mut json = remove_white_space(inventory);
    let field = memmem::find(&json, b",\"checksum\":");
    let last_comma = memmem::find(&json, b",\"output_shapes\":");
    let (Some(field), Some(last_comma)) = (field, last_comma) else {
        return false;
    };
    json.insert(last_comma + 1, b'\n');
    let parts = json[field..].split_at_checked(checksum_field(b"").len());
    parts.is_some_and(|(checksum, content)| checksum == checksum_field(content).as_bytes())
}

fn remove_white_space(json: &[u8]) -> Vec<u8> {
    let mut is_in_text = false;
    let mut is_escaped = false;
    let mut compact = Vec::with_capacity(json.len());
    for &byte in json {
        is_in_text ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        if is_in_text || !byte.is_ascii_whitespace() {
            compact.push(byte);
        }
    }
    compact
}

/// Writes an inventory as one JSON object on two lines. The first has the dates, the checksum and
/// the members of `fields`, and the second has the members of `body`.
pub(super) fn write_lines(
    to: &mut Vec<u8>,
    date: SystemTime,
    first_date: Option<SystemTime>,
    fields: &impl Serialize,
    body: &impl Serialize,
) -> io::Result<()> {
    to.write_all(DATE_KEY)?;
    to.write_all(format_date(date).as_bytes())?;
    to.write_all(CURRENT_FLAG)?;
    if let Some(first_date) = first_date {
        to.write_all(FIRST_DATE_KEY)?;
        to.write_all(format_date(first_date).as_bytes())?;
    }
    let checksum = to.len()..to.len() + checksum_field(b"").len();
    to.resize(checksum.end, 0);
    let object = serde_json::to_vec(fields)?;
    to.write_all(&object[1..object.len() - 1])?;
    to.write_all(b",\n")?;
    to.write_all(&serde_json::to_vec(body)?[1..])?;
    let field = checksum_field(&to[checksum.end..]);
    to[checksum].copy_from_slice(field.as_bytes());
    Ok(())
}

/// Parses `key` and a fixed-width timestamp from the start of `text`, and returns the time and the
/// remaining bytes.
fn split_date<'a>(text: &'a [u8], key: &[u8]) -> Option<(SystemTime, &'a [u8])> {
    let (date, rest) = text.strip_prefix(key)?.split_at_checked(DATE_WIDTH)?;
    let seconds = serde_json::from_slice(date).ok()?;
    Some((UNIX_EPOCH + Duration::from_secs(seconds), rest))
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
