//! The names of a stack and its rows in one text, for workspace symbols.
//!
//! Searching one text is many times faster than visiting each row. The text is built by the first
//! search after the stack was planned.

use std::fmt::Write as _;

use index_vec::IndexSlice;

use crate::inputs::project::RowId;

use super::row::ResolvedRow;

/// All names in lower case, each after a [`SearchIndex::SEPARATOR`]. Short names rank higher, so
/// they come first, and a search can stop early.
#[derive(Debug)]
pub(crate) struct SearchIndex {
    text: Box<[u8]>,
    /// In the order of the text.
    pub names: Box<[IndexedName]>,
}

/// A name in the text of a [`SearchIndex`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct IndexedName {
    start: u32,
    /// The length in bytes. Only the first `u16::MAX` bytes of a name are searched.
    pub length: u16,
    pub kind: IndexedNameKind,
    row: RowId,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum IndexedNameKind {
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
    pub(crate) const SEPARATOR: u8 = 0xff;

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

#[cfg(test)]
mod tests {
    use crate::fixture::Fixture;

    #[test]
    fn recorded_and_planned_names_are_sorted_by_length() {
        let text = r#"
#- A/main.tf
resource "aws_sns_topic" "t" {
  tags = { "gantrycd:resource-identity-realm" = "Later" }
}
#- A/terraform.tfstate
aws_sns_topic.t id=Id realm=Now arn=arn:aws:sns:eu-west-1:111122223333:T
data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
"#;
        let snapshot = Fixture::new(text).snapshot();
        let index = snapshot.stacks[0].search_index();
        let names = index.names.iter().map(|name| {
            let text = String::from_utf8_lossy(&index.text()[name.start()..name.end()]);
            format!("{:?} {:?} {text}", name.row(), name.kind)
        });
        let expected = [
            "None Stack a",
            "Some(0) Id id",
            "Some(0) Realm now",
            "Some(0) Realm later",
            "Some(1) Address data.aws_vpc.v",
            "Some(0) Address aws_sns_topic.t",
            "Some(0) Id arn:aws:sns:eu-west-1:111122223333:t",
        ];
        assert_eq!(Vec::from_iter(names), expected);
    }
}
