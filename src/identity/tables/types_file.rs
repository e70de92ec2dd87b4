//! Splits a `types.json` into its rows, without parsing them.

use std::collections::BTreeMap;

use memchr::memmem;
use serde::Deserialize;

use crate::ResourceType;
use crate::mention::IdSuffix;
use crate::overlap::{OverlapRule, Scopes};
use crate::template::ValueTemplate;

/// The content of one `types.json`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub(crate) struct TypesFile {
    pub(super) scopes: Scopes,
    /// If several suffixes fit an id, the first one counts.
    pub(super) id_suffixes: Vec<IdSuffix>,
    /// `*ENDING` stands for all types of the provider with that ending. They inherit from its row.
    #[serde(skip)]
    pub(super) types: BTreeMap<&'static str, RowSource>,
    /// The noun and the overlaps of the types that each family has, by their ending.
    family_types: BTreeMap<&'static str, ResourceType>,
    /// The common start of the types of each family, with the key of their object.
    families: BTreeMap<&'static str, Vec<ValueTemplate>>,
}

/// Makes a row as it is written.
pub(crate) type RowSource = Box<dyn FnOnce() -> Box<ResourceType> + Send>;

impl TypesFile {
    pub(crate) fn new(scopes: Scopes, types: BTreeMap<&'static str, RowSource>) -> Self {
        Self {
            scopes,
            types,
            ..Self::default()
        }
    }

    pub(super) fn split(text: &'static str) -> Self {
        let (rest, rows) = cut_out_rows(text).expect("the table ships with the build");
        let mut file: Self = parse(rest.leak());
        for (name, row) in rows {
            file.types.insert(name, Box::new(|| parse(row)));
        }
        file.add_family_types();
        file
    }

    fn add_family_types(&mut self) {
        let families = &*Box::leak(Box::new(std::mem::take(&mut self.families)));
        let family_types = &*Box::leak(Box::new(std::mem::take(&mut self.family_types)));
        for (family, key) in families {
            for (ending, common) in family_types {
                let name = &*format!("{family}{ending}").leak();
                let written = self.types.remove(name);
                let source = move || {
                    let mut row = written.map(|source| source()).unwrap_or_default();
                    let for_family = |rule: &OverlapRule| rule.for_family(family, key);
                    row.overlaps.extend(common.overlaps.iter().map(for_family));
                    row.noun = row.noun.or(common.noun);
                    row
                };
                self.types.insert(name, Box::new(source));
            }
        }
    }
}

/// The JSON without `types`, and the name and the JSON of each row. A row starts in the first column,
/// and its further lines are indented.
pub fn cut_out_rows(text: &str) -> Option<(String, Vec<(&str, &str)>)> {
    let (before, rest) = text.split_once("\n\"types\": {")?;
    let mut rows = Vec::new();
    let (mut unread, after) = rest.split_at(memmem::find(rest.as_bytes(), b"\n}")?);
    for start in memmem::rfind_iter(unread.as_bytes(), b"\n\"") {
        let (name, row) = unread[start + 2..].split_once("\":")?;
        rows.push((name, row.trim_end().trim_end_matches(',')));
        unread = &unread[..start];
    }
    let before = before.trim_end().trim_end_matches(',');
    Some(([before, &after[2..]].concat(), rows))
}

fn parse<T: Deserialize<'static>>(text: &'static str) -> T {
    serde_json::from_str(text).expect("the table ships with the build")
}
