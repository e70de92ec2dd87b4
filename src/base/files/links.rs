//! Follows symbolic links to files that may be deleted.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use super::normalize;

/// The symbolic links in some directories, each with the changed or deleted file to which it points.
pub fn links_to<'a>(
    directories: &BTreeSet<PathBuf>,
    changed: &'a BTreeSet<PathBuf>,
) -> Vec<(PathBuf, &'a PathBuf)> {
    let entries = directories
        .iter()
        .flat_map(fs::read_dir)
        .flatten()
        .flatten();
    let links = entries.filter(|entry| entry.file_type().is_ok_and(|it| it.is_symlink()));
    let with_target = |link: PathBuf| {
        let next = link
            .read_link()
            .map(|target| resolve_directories(&link.with_file_name(target)));
        let target = [next, link.canonicalize()]
            .iter()
            .flatten()
            .find_map(|it| changed.get(it))?;
        Some((link, target))
    };
    links.map(|it| it.path()).filter_map(with_target).collect()
}

/// Resolves links in those directories of an absolute path that still exist.
pub fn resolve_directories(path: &Path) -> PathBuf {
    let resolved = path.ancestors().skip(1).find_map(|directory| {
        Some(
            directory
                .canonicalize()
                .ok()?
                .join(path.strip_prefix(directory).ok()?),
        )
    });
    normalize(resolved.as_deref().unwrap_or(path))
}

/// Resolves all links of an absolute path. If it does not exist, only those of its directories.
pub fn resolve_links(path: &Path) -> PathBuf {
    path.canonicalize()
        .unwrap_or_else(|_| resolve_directories(path))
}
