//! Follows symbolic links, also to files that may be deleted.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::normalize;

/// The absolute path of an existing file or directory, without links.
#[expect(clippy::disallowed_methods)]
pub fn canonical_path(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    let real = fs::canonicalize(path)?;
    let plain = real.to_str().and_then(remove_verbatim_prefix);
    Ok(plain.map_or(real, PathBuf::from))
}

/// Removes the prefix `\\?\` from a path. Windows resolves a path to `\\?\C:\infra`. That equals no
/// path from an editor or an expression, and `/` is no separator in it. A long path loses the
/// prefix too, or it would not start with its workspace. `std::fs` adds the prefix again where it
/// is needed.
fn remove_verbatim_prefix(path: &str) -> Option<String> {
    let rest = path.strip_prefix(r"\\?\")?;
    match rest.strip_prefix(r"UNC\") {
        Some(share) => Some(format!(r"\\{share}")),
        None => (rest.get(1..2) == Some(":")).then(|| rest.to_owned()),
    }
}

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
        let target = [next, canonical_path(&link)]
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
            canonical_path(directory)
                .ok()?
                .join(path.strip_prefix(directory).ok()?),
        )
    });
    normalize(resolved.as_deref().unwrap_or(path))
}

/// Resolves all links of an absolute path. If it does not exist, only those of its directories.
pub fn resolve_links(path: &Path) -> PathBuf {
    canonical_path(path).unwrap_or_else(|_| resolve_directories(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_drive_or_a_share_loses_its_verbatim_prefix() {
        for (path, expected) in [
            (r"\\?\C:\my infra", Some(r"C:\my infra")),
            (r"\\?\UNC\host\share\a", Some(r"\\host\share\a")),
            (r"\\?\Volume{1}\a", None),
            ("/infra", None),
        ] {
            assert_eq!(remove_verbatim_prefix(path).as_deref(), expected);
        }
    }
}
