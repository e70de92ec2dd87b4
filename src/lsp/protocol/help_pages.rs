//! The help pages of the checks as files in the user's cache, so that diagnostics can link to them.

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

/// The pages by the code of their check. Writes them on first use.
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

/// Writes the pages if they are not written yet. Blocks until this is done.
pub(crate) fn write() {
    LazyLock::force(&PAGES);
}

/// The URI of a check's help page.
pub(crate) fn uri(code: &str) -> Option<&'static Uri> {
    PAGES.get(code)
}

/// The cache directory of this version. `None` if the user has no home directory.
pub(crate) fn cache_directory() -> Option<PathBuf> {
    let cache = etcetera::choose_base_strategy().ok()?.cache_dir();
    let subdirectory = Path::new("gantrycd-ls").join(env!("CARGO_PKG_VERSION"));
    cache.is_absolute().then(|| cache.join(subdirectory))
}

/// Writes a file that only the user can read. Replaces the old file in one step, because other
/// servers may use it.
pub(crate) fn write_file(directory: &Path, name: &str, text: &str) -> io::Result<PathBuf> {
    let path = directory.join(name);
    if files::read_text(&path).is_ok_and(|content| content == text) {
        return Ok(path);
    }
    fs::create_dir_all(directory)?;
    files::write_privately(&path, |file| file.write_all(text.as_bytes()))?;
    Ok(path)
}
