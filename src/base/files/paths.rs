//! Path rules that do not access the disk.

use std::borrow::Cow;
use std::path::{Component, Path, PathBuf};

/// Removes `.` and `..` from a path, and gives it the separators of the system. Only such paths may be
/// compared as bytes.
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
            // An expression writes a network share as `//host/share`.
            Component::Prefix(prefix) => {
                out.push(prefix.as_os_str().to_string_lossy().replace('/', "\\"))
            }
            other => out.push(other),
        }
    }
    out
}

/// A path with `/` on every system, as expressions, globs and reports have it.
pub fn path_text(path: &Path) -> Cow<'_, str> {
    let text = path.to_string_lossy();
    if cfg!(windows) {
        text.replace('\\', "/").into()
    } else {
        text
    }
}

/// Removes empty parts, `.` and `..` from a path with `/`, as Terraform and its backends do. See
/// <https://pkg.go.dev/path/filepath#Clean>.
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

/// The last name of a path. It is empty if there is none, or if it is not UTF-8.
pub fn file_name(path: &Path) -> &str {
    let name = path.file_name().and_then(|name| name.to_str());
    name.unwrap_or_default()
}

/// A path relative to `root`, with `/`. `.` for the root itself; unchanged for paths elsewhere.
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

/// Compares texts, which is much faster than comparing components. `None` for an unusual path.
fn strip_plain_root<'a>(root: &Path, path: &'a Path) -> Option<&'a str> {
    let below = path.to_str()?.strip_prefix(root.to_str()?)?;
    if !cfg!(unix) {
        return None;
    }
    let below = below.strip_prefix('/')?;
    let is_plain = below.split('/').all(|name| !matches!(name, "" | "."));
    (is_plain && root.has_root()).then_some(below)
}
