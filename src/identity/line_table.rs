//! A generated table with one line of JSON for each type.

use std::sync::OnceLock;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::{CLOUDS, ProviderRules};

/// A workspace uses few of the types, so each line is parsed at its first use.
pub struct LineTable<Line> {
    /// The version of the provider that was asked.
    pub version: &'static str,
    types: FxHashMap<&'static str, (&'static str, OnceLock<Line>)>,
}

/// The tables of one kind, one for each cloud.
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

    /// Finds the table of the type's cloud. Returns `None` for a type of no cloud.
    pub(crate) fn for_type(&self, resource_type: &str) -> Option<&LineTable<Line>> {
        let position = CLOUDS.iter().position(|it| it.has_type(resource_type))?;
        let split = || LineTable::split((self.text)(&CLOUDS[position]));
        Some(self.tables[position].get_or_init(split))
    }
}

impl<Line> LineTable<Line> {
    pub(crate) fn split(text: &'static str) -> Self {
        let mut table = Self {
            version: "",
            types: FxHashMap::default(),
        };
        let members = text
            .lines()
            .filter_map(|line| line.strip_prefix('"')?.split_once('"'));
        for (key, value) in members {
            let value = value.trim_matches([':', ' ', ',']);
            if key == "version" {
                table.version = value.trim_matches('"');
            } else if value.ends_with('}') {
                table.types.insert(key, (value, OnceLock::new()));
            }
        }
        table
    }

    pub fn find(&self, resource_type: &str) -> Option<&Line>
    where
        Line: Deserialize<'static>,
    {
        self.find_with(resource_type, |_| {})
    }

    /// Like [`Self::find`]. `complete` can change the line once, after it is parsed.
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

    /// A copy of a line, which the table does not keep.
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
