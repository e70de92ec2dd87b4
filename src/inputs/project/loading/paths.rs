//! Classifies files by their path: whether they are part of a Terraform module, and whether they
//! are the user's own code or a downloaded copy that shouldn't be edited.

use std::path::Path;

use gantrycd_base::files::file_name;

use crate::packages::package_root;
use crate::terragrunt::{CACHE_DIRECTORY, is_in_download};

/// Whether a file is the user's to edit, as opposed to being in one of the directories where
/// Terraform, Terragrunt or `refresh` download modules.
pub fn is_editable(path: &Path) -> bool {
    // Iterating over path components is slow, so first scan the dots for a likely directory name.
    // In most paths, the only dot is in the extension.
    let bytes = path.as_os_str().as_encoded_bytes();
    let mut from_dots = memchr::memchr_iter(b'.', bytes).map(|dot| &bytes[dot..]);
    let is_tool_directory = |name| name == ".terraform" || name == CACHE_DIRECTORY;
    let is_in_cache = from_dots.any(|it| it.starts_with(b".terra") || it.starts_with(b".gantrycd"))
        && (path.iter().any(is_tool_directory) || package_root(path).is_some());
    !is_in_cache && !is_in_download(path)
}

/// Whether the file's name makes it part of a module's configuration, like `main.tf`.
pub fn is_module_file(path: &Path) -> bool {
    crate::config::is_configuration(file_name(path))
}
