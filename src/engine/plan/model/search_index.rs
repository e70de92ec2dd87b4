//! The names of a stack and its rows in one text, for workspace symbols.
//!
//! Searching one text is many times faster than visiting each row. The text is built by the first
//! search after the stack was planned.

use std::fmt::Write as _;

use gantrycd_inputs::project::RowId;
use index_vec::IndexSlice;

use super::row::ResolvedRow;

/// All names in lower case, each after a [`SearchIndex::SEPARATOR`]. Short names rank higher, so
/// they come first, and a search can stop early.
#[derive(Debug)]
pub struct SearchIndex {
    text: Box<[u8]>,
    /// In the order of the text.
    pub names: Box<[IndexedName]>,
}

/// A name in the text of a [`SearchIndex`].
#[derive(Clone, Copy, Debug)]
pub struct IndexedName {
    start: u32,
    /// The length in bytes. Only the first `u16::MAX` bytes of a name are searched.
    pub length: u16,
    pub kind: IndexedNameKind,
    row: RowId,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IndexedNameKind {
    Stack,
    Address,
    Id,
    Realm,
}

impl IndexedName {
    /// The position of its first byte in the text.
    pub fn start(&self) -> usize {
        self.start as usize
    }

    /// The position after its last byte.
    pub fn end(&self) -> usize {
        self.start() + usize::from(self.length)
    }

    /// `None` for the name of the stack.
    pub fn row(&self) -> Option<RowId> {
        (self.kind != IndexedNameKind::Stack).then_some(self.row)
    }
}

impl SearchIndex {
    /// No UTF-8 text contains this byte.
    pub const SEPARATOR: u8 = 0xff;

    pub(crate) fn new(stack: &str, rows: &IndexSlice<RowId, [ResolvedRow]>) -> Self {
        let (unsorted, mut names) = write_names(stack, rows);
        names.sort_unstable_by_key(|it| it.length);
        let mut text = Vec::with_capacity(unsorted.len() + names.len());
        for name in &mut names {
            let bytes = &unsorted.as_bytes()[name.start()..name.end()];
            text.push(Self::SEPARATOR);
            name.start = text.len() as u32;
            text.extend_from_slice(bytes);
        }
        text.make_ascii_lowercase();
        Self {
            text: text.into(),
            names: names.into(),
        }
    }

    pub fn text(&self) -> &[u8] {
        &self.text
    }
}

/// Writes the name of a stack. Then, for each row: its address, and its recorded and planned claim.
fn write_names(stack: &str, rows: &IndexSlice<RowId, [ResolvedRow]>) -> (String, Vec<IndexedName>) {
    let mut text = String::with_capacity(rows.len() * 128);
    let mut names = Vec::with_capacity(rows.len() * 2 + 1);
    let mut add = |row: RowId, kind, name: &str| {
        names.push(IndexedName {
            start: text.len() as u32,
            length: name.len().try_into().unwrap_or(u16::MAX),
            kind,
            row,
        });
        text += name;
    };
    add(RowId::new(0), IndexedNameKind::Stack, stack);
    let mut address = String::new();
    for (at, row) in rows.iter_enumerated() {
        address.clear();
        _ = write!(address, "{}", row.address);
        add(at, IndexedNameKind::Address, &address);
        let recorded = row.recorded_claim();
        let planned = row.planned_claim().filter(|claim| Some(*claim) != recorded);
        for identity in recorded.into_iter().chain(planned) {
            add(at, IndexedNameKind::Id, &identity.id);
            if let Some(realm) = &identity.realm {
                add(at, IndexedNameKind::Realm, realm.as_str());
            }
        }
    }
    (text, names)
}
