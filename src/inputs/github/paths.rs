//! Where a repository has its settings file and its workflows.

use std::path::Path;

/// The settings file in HCL, relative to the root of the repository.
pub const HCL_SETTINGS: &str = ".github/settings.hcl";

/// The settings file in YAML. It is an error beside [`HCL_SETTINGS`].
pub const YAML_SETTINGS: &str = ".github/settings.yml";

/// Whether a file is a settings file, by its path.
pub fn is_settings_file(path: &Path) -> bool {
    path.ends_with(HCL_SETTINGS) || path.ends_with(YAML_SETTINGS)
}

/// Whether a file is a workflow, by its path.
pub fn is_workflow(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    let directory = path.parent().unwrap_or(path);
    (extension == "yml" || extension == "yaml") && directory.ends_with(".github/workflows")
}

/// For a settings file or a workflow: the directory that contains its `.github`.
pub fn owning_directory(path: &Path) -> Option<&Path> {
    if is_settings_file(path) {
        path.ancestors().nth(2)
    } else if is_workflow(path) {
        path.ancestors().nth(3)
    } else {
        None
    }
}

/// The nearest directory with `.git`, from `directory` upward.
pub fn find_repository_root(directory: &Path) -> Option<&Path> {
    directory
        .ancestors()
        .find(|ancestor| ancestor.join(".git").exists())
}

/// Whether a file is the settings file or a workflow of a repository. GitHub ignores a `.github` in
/// other directories than the root. Without Git, the workspace counts as the repository.
pub(crate) fn is_github_file(workspace_root: &Path, path: &Path) -> bool {
    owning_directory(path).is_some_and(|directory| {
        directory == find_repository_root(directory).unwrap_or(workspace_root)
    })
}
