//! Expands the path patterns in the `backend_files`, `var_files` and `provider_files` settings.
//!
//! A pattern can contain one `*`, which matches all or part of a single file or directory name. The
//! matched string is returned too, because it can name a stack: for `envs/*.tfbackend`, the file
//! `envs/prod.tfbackend` yields `prod`.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use gantrycd_base::files::{Overlay, is_apple_double_file, normalize};
use rustc_hash::FxHashMap;

/// Finds the files that match a pattern. Directory listings are cached, because the patterns of
/// many stacks can point at the same directory.
pub struct PatternMatcher<'a> {
    root: &'a Path,
    overlay: Overlay,
    /// The sorted entry names of each directory listed so far.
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

    /// Finds the files under the workspace root that match `pattern`, which is relative to
    /// `directory`. Each path is paired with the string that `*` matched, which is empty if the
    /// pattern has no `*`.
    pub fn find(&self, directory: &Path, pattern: &str) -> impl Iterator<Item = (String, PathBuf)> {
        let parts = pattern.split_once('*');
        let names = parts
            .into_iter()
            .flat_map(|(before, after)| self.find_names(directory, before, after));
        names
            .chain(parts.is_none().then(String::new))
            .filter_map(|name| {
                let path = resolve_pattern(directory, pattern, &name);
                // Include broken symlinks, so that they are treated as unreadable files.
                let is_file = || self.overlay.is_file(&path) || self.overlay.is_broken_link(&path);
                (path.starts_with(self.root) && is_file()).then_some((name, path))
            })
    }

    /// Lists the candidates for `*` in a pattern that was split into `before` and `after`. Only the
    /// path component containing the `*` is matched, so the caller must check that the full path
    /// exists.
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
                .filter(|entry| !is_apple_double_file(entry));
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

/// Substitutes `name` for the `*` in a pattern, and resolves the result against `directory`.
pub(super) fn resolve_pattern(directory: &Path, pattern: &str, name: &str) -> PathBuf {
    normalize(&directory.join(pattern.replace('*', name)))
}
