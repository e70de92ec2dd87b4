//! Identifies a value in the GitHub settings file by a dotted path, such as
//! `environments.3.variables.0.name`, so that findings and edits can be mapped back to the source.
//!
//! A **logical** path indexes the parsed [`RepositorySettings`](super::RepositorySettings), whereas
//! a **written** path indexes the file's syntax tree. The two can differ because a section may wrap
//! its list in `items`, and because invalid items are left out of the parsed settings. `Provenance`
//! translates logical paths to written ones.

use std::collections::BTreeMap;
use std::fmt::Display;

use gantrycd_language::syntax::Expression;

/// A path to a setting, made of keys and list indices separated by dots.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SettingPath(String);

impl SettingPath {
    /// Creates the path to a top-level section.
    pub fn new(section: &str) -> Self {
        Self(section.to_owned())
    }

    /// Returns this path with a key or index appended.
    pub fn join(&self, part: impl Display) -> Self {
        Self(format!("{self}.{part}"))
    }

    /// Splits the path of a list item into the list's path and the item's index.
    pub(super) fn split_index(&self) -> Option<(Self, usize)> {
        let (list, index) = self.0.rsplit_once('.')?;
        Some((Self::new(list), index.parse().ok()?))
    }

    /// Iterates over the path's keys and indices.
    pub(crate) fn parts(&self) -> impl Iterator<Item = &str> {
        self.0.split('.')
    }

    /// Returns the value at this written path in `root`. If there is none, returns its closest
    /// existing ancestor.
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

/// Maps each setting's logical path to the path at which it is written in the file.
#[derive(Default, Debug)]
pub struct Provenance {
    /// The written path for each logical path that differs from it. An entry also applies to every
    /// path beneath it.
    pub written: BTreeMap<SettingPath, SettingPath>,
}

impl Provenance {
    /// Records that the setting at `path` is written at `written`, unless [`Self::resolve`] would
    /// already return that.
    pub fn record(&mut self, path: &SettingPath, written: &SettingPath) {
        if self.resolve(path) != *written {
            self.written.insert(path.clone(), written.clone());
        }
    }

    /// Removes the entries for `path` and everything beneath it, once that setting has been
    /// rejected as invalid.
    pub fn forget(&mut self, path: &SettingPath) {
        let below = format!("{path}.");
        self.written
            .retain(|entry, _| entry != path && !entry.0.starts_with(&below));
    }

    /// Translates a logical path to its written path, using the longest recorded prefix.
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
