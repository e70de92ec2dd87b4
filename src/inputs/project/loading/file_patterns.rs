//! Finds the files for a pattern of `backend_files` or `var_files`, in which `*` stands for a name.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use gantrycd_base::files::{Overlay, is_companion, normalize};
use rustc_hash::FxHashMap;

/// Lists each directory once, because the patterns of all stacks can lead to the same one.
pub struct PatternMatcher<'a> {
    root: &'a Path,
    overlay: Overlay,
    /// The sorted names in each directory.
    listings: RefCell<FxHashMap<PathBuf, Rc<[String]>>>,
}

impl<'a> PatternMatcher<'a> {
    pub fn new(root: &'a Path, overlay: Overlay) -> Self {
        Self {
            root,
            overlay,
            listings: RefCell::default(),
        }
    }

    /// The files of the workspace that match a pattern, each with the text that `*` matches. Without
    /// `*`, that text is empty.
    pub fn find(&self, directory: &Path, pattern: &str) -> impl Iterator<Item = (String, PathBuf)> {
        let parts = pattern.split_once('*');
        let names = parts
            .into_iter()
            .flat_map(|(before, after)| self.find_names(directory, before, after));
        names
            .chain(parts.is_none().then(String::new))
            .filter_map(|name| {
                let path = resolve_pattern(directory, pattern, &name);
                // A broken link counts as a file that cannot be read.
                let is_file = || self.overlay.is_file(&path) || self.overlay.is_broken_link(&path);
                (path.starts_with(self.root) && is_file()).then_some((name, path))
            })
    }

    /// The texts that can stand between two parts of a path, by the entries of one directory.
    fn find_names(
        &self,
        directory: &Path,
        before: &str,
        after: &str,
    ) -> impl Iterator<Item = String> {
        let (parent, prefix) = before.rsplit_once('/').unwrap_or(("", before));
        let (suffix, _) = after.split_once('/').unwrap_or((after, ""));
        let entries = self.list(normalize(&directory.join(parent)));
        let start = entries.partition_point(|entry| entry.as_str() < prefix);
        let count = entries[start..].partition_point(|entry| entry.starts_with(prefix));
        (start..start + count).filter_map(move |position| {
            let name = entries[position][prefix.len()..].strip_suffix(suffix)?;
            // As in a shell, `*.hcl` skips hidden files, such as the lock file.
            let is_hidden = prefix.is_empty() && name.starts_with('.');
            (!name.is_empty() && !is_hidden).then(|| name.to_owned())
        })
    }

    fn list(&self, directory: PathBuf) -> Rc<[String]> {
        let list = |directory: &PathBuf| {
            let entries = self
                .overlay
                .list(directory)
                .into_iter()
                .filter(|entry| !is_companion(entry));
            entries
                .filter_map(|entry| Some(entry.file_name()?.to_str()?.to_owned()))
                .collect()
        };
        self.listings
            .borrow_mut()
            .entry(directory)
            .or_insert_with_key(list)
            .clone()
    }
}

/// The absolute path of a pattern, with a name in place of `*`.
pub(super) fn resolve_pattern(directory: &Path, pattern: &str, name: &str) -> PathBuf {
    normalize(&directory.join(pattern.replace('*', name)))
}
