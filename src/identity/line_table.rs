//! Reads the generated per-provider tables that are compiled into the binary, such as
//! `imports.json`.
//!
//! Each table is a JSON object with exactly one line per resource type. The tables are large and a
//! workspace uses few of their types, so we only split the text into lines up front, and parse each
//! line the first time it is needed.

use std::sync::OnceLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::{CLOUDS, ProviderRules};

/// A table with one `Line` per resource type, each parsed on first use.
pub struct LineTable<Line> {
    types: FxHashMap<&'static str, (&'static str, OnceLock<Line>)>,
}

/// One kind of table for all clouds. Each cloud's table is loaded on first use.
pub(super) struct CloudTables<Line> {
    text: fn(&ProviderRules) -> &'static str,
    tables: [OnceLock<LineTable<Line>>; CLOUDS.len()],
}

impl<Line> CloudTables<Line> {
    pub(crate) const fn new(text: fn(&ProviderRules) -> &'static str) -> Self {
        Self {
            text,
            tables: [const { OnceLock::new() }; CLOUDS.len()],
        }
    }

    /// Returns the table for the cloud that a resource type belongs to, or `None` if it isn't a
    /// cloud type.
    pub(crate) fn for_type(&self, resource_type: &str) -> Option<&LineTable<Line>> {
        let position = CLOUDS.iter().position(|it| it.has_type(resource_type))?;
        let split = || LineTable::split((self.text)(&CLOUDS[position]));
        Some(self.tables[position].get_or_init(split))
    }
}

impl<Line> LineTable<Line> {
    pub(crate) fn split(text: &'static str) -> Self {
        let members = text
            .lines()
            .filter_map(|line| line.strip_prefix('"')?.split_once('"'));
        let types = members.filter_map(|(key, value)| {
            let value = value.trim_matches([':', ' ', ',']);
            value
                .ends_with('}')
                .then(|| (key, (value, OnceLock::new())))
        });
        Self {
            types: types.collect(),
        }
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.types.keys().copied()
    }

    pub fn find(&self, resource_type: &str) -> Option<&Line>
    where
        Line: Deserialize<'static>,
    {
        self.find_with(resource_type, |_| {})
    }

    /// Like [`Self::find`], but calls `complete` to adjust the line when it is first parsed.
    pub(crate) fn find_with(
        &self,
        resource_type: &str,
        complete: impl FnOnce(&mut Line),
    ) -> Option<&Line>
    where
        Line: Deserialize<'static>,
    {
        let (text, line) = self.types.get(resource_type)?;
        Some(line.get_or_init(|| {
            let mut line = parse_line(text);
            complete(&mut line);
            line
        }))
    }

    /// Parses a fresh copy of a type's line without caching it.
    pub(crate) fn parse(&self, resource_type: &str) -> Option<Line>
    where
        Line: Deserialize<'static>,
    {
        Some(parse_line(self.types.get(resource_type)?.0))
    }
}

fn parse_line<Line: Deserialize<'static>>(text: &'static str) -> Line {
    serde_json::from_str(text).expect("the table ships with the build")
}
