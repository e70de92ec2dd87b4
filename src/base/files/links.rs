//! Resolves symbolic links, including those whose target no longer exists.
//!
//! Stacks often share a file such as `providers.tf` through links, so editing or deleting the
//! target affects each of them. `fs::canonicalize` isn't enough to find out which: it fails for
//! deleted files, and on Windows it returns paths in a form that matches no others.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::normalize;

/// Returns the absolute path of an existing file or directory, with symbolic links resolved. Use
/// this instead of `fs::canonicalize`, which adds a `\\?\` prefix on Windows.
#[expect(clippy::disallowed_methods)]
pub fn canonical_path(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    let real = fs::canonicalize(path)?;
    let plain = real.to_str().and_then(remove_verbatim_prefix);
    Ok(plain.map_or(real, PathBuf::from))
}

/// Removes the verbatim prefix from a Windows path such as `\\?\C:\infra`. Returns `None` unless
/// the prefix is followed by a drive or a network share.
///
/// Verbatim paths don't compare equal to paths from an editor or an expression, and don't treat `/`
/// as a separator. Long paths lose the prefix too, since they otherwise wouldn't start with the
/// workspace root. `std::fs` adds it back when necessary.
fn remove_verbatim_prefix(path: &str) -> Option<String> {
    let rest = path.strip_prefix(r"\\?\")?;
    match rest.strip_prefix(r"UNC\") {
        Some(share) => Some(format!(r"\\{share}")),
        None => (rest.get(1..2) == Some(":")).then(|| rest.to_owned()),
    }
}

/// Finds the symbolic links in `directories` that point to one of the `changed` files, which may
/// have been deleted. Returns each link with its target.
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

/// Resolves symbolic links in the ancestors of an absolute path, as far as those directories exist.
/// The final component is left unresolved.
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

/// Resolves all symbolic links in an absolute path. If the path doesn't exist, this resolves its
/// existing ancestors instead.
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
