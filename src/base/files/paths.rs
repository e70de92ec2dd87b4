//! Normalizes and formats paths without accessing the file system.
//!
//! Paths used for I/O have the platform's separators, whereas Terraform expressions, globs and our
//! reports use `/` everywhere. These helpers convert between the two forms.

use std::borrow::Cow;
use std::path::{Component, Path, PathBuf};

/// Resolves `.` and `..` lexically, and converts separators to the platform's own. Paths must be
/// normalized before they are compared byte by byte.
pub fn normalize(path: &Path) -> PathBuf {
    let mut out = PathBuf::with_capacity(path.as_os_str().len());
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => {
                if !out.pop() {
                    out.push(component);
                }
            }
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

/// Simplifies a `/`-separated path by removing empty components and resolving `.` and `..`, as
/// Terraform and its backends do. See <https://pkg.go.dev/path/filepath#Clean>.
pub fn clean_path(path: &str) -> String {
    let root = if path.starts_with('/') { "/" } else { "" };
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." if parts.last().is_some_and(|last| *last != "..") => _ = parts.pop(),
            ".." if !root.is_empty() => {}
            part => parts.push(part),
        }
    }
    if root.is_empty() && parts.is_empty() {
        return ".".into();
    }
    format!("{root}{}", parts.join("/"))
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
    let relative = path.strip_prefix(root).unwrap_or(path);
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
