//! Splits a cloud's `types.json` into *rows*, one per resource type, without parsing them.
//!
//! A run only needs a few of the rows, so they are located by the file's layout and parsed on first
//! use. This module also expands *families*: sets of types with a common prefix, such as
//! `google_apigee_environment_iam`, whose members (`_binding` and so on) follow the same rules in
//! every family.

use std::collections::BTreeMap;

use memchr::memmem;
use serde::Deserialize;

use crate::ResourceType;
use crate::mention::IdSuffix;
use crate::overlap::{OverlapRule, Scopes};
use crate::template::ValueTemplate;

/// The contents of one `types.json`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub(crate) struct TypesFile {
    pub(super) scopes: Scopes,
    /// The ID suffixes that refer to a part of an object. If several match an ID, the first one
    /// wins.
    pub(super) id_suffixes: Vec<IdSuffix>,
    /// The unparsed rows by type name. A row named `*SUFFIX` is inherited by all of the provider's
    /// types that end in that suffix.
    #[serde(skip)]
    pub(super) types: BTreeMap<&'static str, RowSource>,
    /// The noun and overlap rules for the types that every family contains, keyed by type suffix.
    family_types: BTreeMap<&'static str, ResourceType>,
    /// Maps each family's type prefix to the key parts that identify the object its types apply to.
    families: BTreeMap<&'static str, Vec<ValueTemplate>>,
}

/// Produces a row on demand, before any inherited values are filled in.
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
                    let mut row = written.map_or_default(|source| source());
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

/// Splits the file into the JSON without `types`, and the name and JSON of each row. This relies on
/// the layout: a row starts in the first column, and its continuation lines are indented.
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
