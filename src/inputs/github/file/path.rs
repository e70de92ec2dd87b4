//! Paths of settings.
//!
//! A **logical** path counts the items of [`RepositorySettings`](super::RepositorySettings), such as
//! `environments.3.variables.0.name`. The **written** path of the same setting in the file can
//! differ: a section can have its list in `items`, and items with errors are left out.

use std::collections::BTreeMap;
use std::fmt::Display;

use gantrycd_language::syntax::Expression;

/// Keys and indexes, separated by dots.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SettingPath(String);

impl SettingPath {
    /// A section at the top level.
    pub fn new(section: &str) -> Self {
        Self(section.to_owned())
    }

    /// A key or an index below this path.
    pub fn join(&self, part: impl Display) -> Self {
        Self(format!("{self}.{part}"))
    }

    /// For an item of a list: the list, and the index.
    pub(super) fn split_index(&self) -> Option<(Self, usize)> {
        let (list, index) = self.0.rsplit_once('.')?;
        Some((Self::new(list), index.parse().ok()?))
    }

    /// The keys and indexes.
    pub(crate) fn parts(&self) -> impl Iterator<Item = &str> {
        self.0.split('.')
    }

    /// The value at this written path. If it does not exist, the innermost value around it.
    pub(super) fn find_in<'t>(&self, root: &'t Expression) -> &'t Expression {
        let mut value = root;
        for part in self.parts() {
            let inner = match part.parse::<usize>() {
                Ok(index) => value.elements().get(index),
                Err(_) => value.get(part),
            };
            match inner {
                Some(inner) => value = inner,
                None => break,
            }
        }
        value
    }
}

impl Display for SettingPath {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// The written paths of all settings.
#[derive(Default, Debug)]
pub struct Provenance {
    /// Maps a logical path to its written path. An entry also maps all paths below it.
    pub written: BTreeMap<SettingPath, SettingPath>,
}

impl Provenance {
    /// Records where a setting is written. Paths that [`Self::resolve`] already knows need no entry.
    pub fn record(&mut self, path: &SettingPath, written: &SettingPath) {
        if self.resolve(path) != *written {
            self.written.insert(path.clone(), written.clone());
        }
    }

    /// Removes the entries of a setting that is left out.
    pub fn forget(&mut self, path: &SettingPath) {
        let below = format!("{path}.");
        self.written
            .retain(|entry, _| entry != path && !entry.0.starts_with(&below));
    }

    /// The written path of a logical one.
    pub fn resolve(&self, path: &SettingPath) -> SettingPath {
        let dots = path.0.rmatch_indices('.').map(|(at, _)| at);
        let ends = std::iter::once(path.0.len()).chain(dots);
        for (prefix, rest) in ends.map(|end| path.0.split_at(end)) {
            if let Some(written) = self.written.get(&SettingPath::new(prefix)) {
                return SettingPath(format!("{written}{rest}"));
            }
        }
        path.clone()
    }
}
