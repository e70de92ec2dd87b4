//! Writes each check's help page to the user's cache directory as a Markdown file, so that the code
//! of a diagnostic, such as `duplicate-identity`, can link to a local explanation.
//!
//! Other files that the editor is asked to open, such as the stack graph, are written the same way.

use std::collections::HashMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use etcetera::BaseStrategy as _;
use gantrycd_base::files;
use gantrycd_checks as checks;
use tower_lsp::ls_types::Uri;

use crate::protocol::uri::uri_of;

/// The URI of each help page, keyed by check code. The files are written on first access, and any
/// that can't be written are left out.
static PAGES: LazyLock<HashMap<&str, Uri>> = LazyLock::new(|| {
    let Some(directory) = cache_directory() else {
        return HashMap::new();
    };
    let pages = checks::ALL.iter().filter_map(|check| {
        let name = format!("{}.md", check.code);
        let path = write_file(&directory, &name, check.standalone_page()).ok()?;
        Some((check.code, uri_of(&path)?))
    });
    pages.collect()
});

/// Writes the help pages unless that has already been done. Blocks until they are written.
pub(crate) fn write() {
    LazyLock::force(&PAGES);
}

/// Returns the URI of a check's help page.
pub(crate) fn uri(code: &str) -> Option<&'static Uri> {
    PAGES.get(code)
}

/// Returns the cache directory for this version of gantrycd-ls, or `None` if the user has no home
/// directory.
pub(crate) fn cache_directory() -> Option<PathBuf> {
    let cache = etcetera::choose_base_strategy().ok()?.cache_dir();
    let subdirectory = Path::new("gantrycd-ls").join(env!("CARGO_PKG_VERSION"));
    cache.is_absolute().then(|| cache.join(subdirectory))
}

/// Writes a file that only the user can read, unless it already contains `text`, and returns its
/// path. The file is replaced atomically, because other running servers may be using it.
pub(crate) fn write_file(directory: &Path, name: &str, text: &str) -> io::Result<PathBuf> {
    let path = directory.join(name);
    if files::read_text(&path).is_ok_and(|content| content == text) {
        return Ok(path);
    }
    fs::create_dir_all(directory)?;
    files::write_privately(&path, |file| file.write_all(text.as_bytes()))?;
    Ok(path)
}
