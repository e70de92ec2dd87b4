//! The role of a file, by its path.

use std::path::Path;

use gantrycd_base::files::file_name;

use crate::packages::package_root;
use crate::terragrunt::{CACHE_DIRECTORY, is_in_download};

/// Whether the user may edit a file. Terraform, Terragrunt and `refresh` download modules into
/// directories of their own.
pub fn is_editable(path: &Path) -> bool {
    // Most paths have only the dot of their extension, and components are slow.
    let bytes = path.as_os_str().as_encoded_bytes();
    let mut from_dots = memchr::memchr_iter(b'.', bytes).map(|dot| &bytes[dot..]);
    let is_tool_directory = |name| name == ".terraform" || name == CACHE_DIRECTORY;
    let is_in_cache = from_dots.any(|it| it.starts_with(b".terra") || it.starts_with(b".gantrycd"))
        && (path.iter().any(is_tool_directory) || package_root(path).is_some());
    !is_in_cache && !is_in_download(path)
}

/// Whether a file belongs to a module, by its name.
pub fn is_module_file(path: &Path) -> bool {
    crate::config::is_configuration(file_name(path))
}
