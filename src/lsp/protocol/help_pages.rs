//! Writes the help pages and recipes to the user's cache directory as Markdown files, so that the
//! code of a diagnostic, such as `duplicate-identity`, can link to a local explanation.
//!
//! Other files that the editor is asked to open, such as the stack graph, are written the same way.

use std::collections::HashMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use etcetera::BaseStrategy as _;
use gantrycd_base::files;
use gantrycd_checks::{Medium, list_page_names, standalone_page};
use tower_lsp::ls_types::Uri;

use crate::protocol::uri::uri_of;

/// The URI of each help page, keyed by its name. The files are written on first access, and any
/// that can't be written are left out.
static PAGES: LazyLock<HashMap<&str, Uri>> = LazyLock::new(|| {
    let Some(directory) = cache_directory() else {
        return HashMap::new();
    };
    let pages = list_page_names().filter_map(|name| {
        let page = standalone_page(name, Medium::Editor)?;
        let path = write_file(&directory, &format!("{name}.md"), &page).ok()?;
        Some((name, uri_of(&path)?))
    });
    pages.collect()
});

/// Writes the help pages unless that has already been done. Blocks until they are written.
pub(crate) fn write() {
    LazyLock::force(&PAGES);
}

/// Returns the URI of the help page for a check or recipe.
pub(crate) fn uri(name: &str) -> Option<&'static Uri> {
    PAGES.get(name)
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
