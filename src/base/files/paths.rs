//! Normalizes and formats paths without accessing the file system.
//!
//! Paths used for I/O have the platform's separators, whereas Terraform expressions, globs and our
//! reports use `/` everywhere. These helpers convert between the two forms.

use std::borrow::Cow;
use std::path::{Component, Path, PathBuf};

/// Resolves `.` and `..` lexically, and converts separators to the platform's own. Paths must be
/// normalized before they are compared byte by byte.
///
/// As in [Terraform](https://pkg.go.dev/path/filepath#Clean), a relative path keeps its leading
/// `..` components, and the root is its own parent.
pub fn normalize(path: &Path) -> PathBuf {
    let mut out = PathBuf::with_capacity(path.as_os_str().len());
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if out.file_name().is_some() => _ = out.pop(),
            Component::ParentDir if out.has_root() => {}
            // Terraform expressions spell a Windows network share as `//host/share`.
            Component::Prefix(prefix) => {
                out.push(prefix.as_os_str().to_string_lossy().replace('/', "\\"))
            }
            other => out.push(other),
        }
    }
    out
}

/// Formats a path with `/` separators on every platform, as used in expressions, globs and reports.
pub fn path_text(path: &Path) -> Cow<'_, str> {
    let text = path.to_string_lossy();
    if cfg!(windows) {
        text.replace('\\', "/").into()
    } else {
        text
    }
}

/// Applies [`normalize`] to a string, and formats the result as Terraform does: with `/`
/// separators, and as `.` if nothing is left.
pub fn clean_path(path: &str) -> String {
    match &*path_text(&normalize(Path::new(path))) {
        "" => ".".into(),
        clean => clean.into(),
    }
}

/// Returns the final component of a path, or an empty string if there is none or it isn't UTF-8.
pub fn file_name(path: &Path) -> &str {
    let name = path.file_name().and_then(|name| name.to_str());
    name.unwrap_or_default()
}

/// Formats `path` relative to `root`, with `/` separators. The root itself becomes `.`, and a path
/// outside the root is returned in full.
pub fn relative(root: &Path, path: &Path) -> Box<str> {
    if let Some(plain) = strip_plain_root(root, path) {
        return plain.into();
    }
    let relative = path.trim_prefix(root);
    let parts: Vec<_> = relative
        .components()
        .map(|part| part.as_os_str().to_string_lossy())
        .collect();
    match (parts.is_empty(), relative.has_root()) {
        (true, _) => ".".into(),
        (false, true) => path_text(relative).into(),
        (false, false) => parts.join("/").into(),
    }
}

/// The fast path of [`relative`], which strips the root as a string instead of comparing
/// components. Returns `None` if the general case is needed.
fn strip_plain_root<'a>(root: &Path, path: &'a Path) -> Option<&'a str> {
    let below = path.to_str()?.strip_prefix(root.to_str()?)?;
    if !cfg!(unix) {
        return None;
    }
    let below = below.strip_prefix('/')?;
    let is_plain = below.split('/').all(|name| !matches!(name, "" | "."));
    (is_plain && root.has_root()).then_some(below)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_cleaned_as_in_terraform() {
        for (path, expected) in [
            ("", "."),
            ("a/..", "."),
            ("./a//b/./c/", "a/b/c"),
            ("a/b/../../../c", "../c"),
            ("../../a", "../../a"),
            ("/../a/..", "/"),
        ] {
            assert_eq!(clean_path(path), expected, "{path}");
        }
    }
}
