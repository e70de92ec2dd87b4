//! Recognizes a repository's GitHub files by their paths: the settings file that declares its
//! environments and Actions variables, and the workflows in `.github/workflows`. Also finds the
//! repository that such a file belongs to.

use std::path::Path;

/// The path of the HCL settings file, relative to the repository root.
pub const HCL_SETTINGS: &str = ".github/settings.hcl";

/// The path of the YAML settings file. Having both this and [`HCL_SETTINGS`] is an error, unless
/// the YAML file belongs to another tool.
pub const YAML_SETTINGS: &str = ".github/settings.yml";

/// Whether `path` is that of a GitHub settings file, in either format.
pub fn is_settings_file(path: &Path) -> bool {
    path.ends_with(HCL_SETTINGS) || path.ends_with(YAML_SETTINGS)
}

/// Whether `path` is a YAML file directly inside `.github/workflows`.
pub fn is_workflow(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    let directory = path.parent().unwrap_or(path);
    (extension == "yml" || extension == "yaml") && directory.ends_with(".github/workflows")
}

/// If `path` is a settings file or workflow, returns the directory that contains its `.github`
/// folder.
pub fn owning_directory(path: &Path) -> Option<&Path> {
    if is_settings_file(path) {
        path.ancestors().nth(2)
    } else if is_workflow(path) {
        path.ancestors().nth(3)
    } else {
        None
    }
}

/// Returns the nearest directory at or above `directory` that contains `.git`.
pub fn find_repository_root(directory: &Path) -> Option<&Path> {
    directory
        .ancestors()
        .find(|ancestor| ancestor.join(".git").exists())
}

/// Whether `path` is a settings file or workflow in the `.github` folder at a repository's root.
/// GitHub ignores `.github` folders anywhere else. Outside a Git repository, `workspace_root` is
/// treated as the root.
pub(crate) fn is_github_file(workspace_root: &Path, path: &Path) -> bool {
    owning_directory(path).is_some_and(|directory| {
        directory == find_repository_root(directory).unwrap_or(workspace_root)
    })
}
