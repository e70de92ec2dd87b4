//! Restricts functions such as `file()` and `templatefile()` to the workspace and its Git
//! repository.
//!
//! A finding can quote the result of `file()`, and a CI pipeline may post that finding on a pull
//! request. Without this boundary, a module could leak credentials stored elsewhere on the same
//! disk.

use std::path::{Path, PathBuf};

use super::Overlay;
use super::links::resolve_links;

/// The directories that a configuration may read from: the workspace and its Git repository, with
/// symbolic links resolved.
#[derive(Debug)]
pub struct FileBoundary([PathBuf; 2]);

impl FileBoundary {
    pub fn new(workspace: &Path, repository: Option<&Path>) -> Self {
        Self([workspace, repository.unwrap_or(workspace)].map(resolve_links))
    }

    /// Whether an absolute path is inside the boundary once symbolic links are resolved. The path
    /// doesn't have to exist. Paths that `overlay` handles without reading the disk are allowed.
    pub fn contains(&self, path: &Path, overlay: &Overlay) -> bool {
        let Some(real) = overlay.path_on_disk(path).map(resolve_links) else {
            return true;
        };
        let mut below = self.0.iter().filter_map(|it| real.strip_prefix(it).ok());
        below.any(|path| !is_in_git_directory(path))
    }
}

/// Whether a path is inside a `.git` directory. These are off limits because a CI checkout may
/// store its access token in `.git/config`.
fn is_in_git_directory(path: &Path) -> bool {
    path.iter()
        .rev()
        .skip(1)
        .any(|name| name.eq_ignore_ascii_case(".git"))
}

#[cfg(all(test, unix))]
mod tests {
    use std::collections::BTreeMap;
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;
    use crate::files::FileVersion;

    #[test]
    fn the_real_path_decides() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        for name in ["home/keys", "repository/.git", "repository/infra"] {
            fs::create_dir_all(path(name)).unwrap();
        }
        symlink("../home/keys", path("repository/keys")).unwrap();
        symlink("repository", path("alias")).unwrap();
        let overlay = Overlay::new(BTreeMap::from([(
            path("repository/old"),
            FileVersion::Link(path("home/keys")),
        )]));
        let boundary = FileBoundary::new(&path("alias/infra"), Some(&path("alias")));
        for (name, expected) in [
            ("repository/infra/../missing/file", true),
            ("alias/infra", true),
            ("repository/../repository/infra", true),
            ("repository/.gitignore", true),
            ("repository/.git/config", false),
            ("repository/../home", false),
            ("repository-two/file", false),
            ("repository/keys", false),
            ("repository/keys/missing", false),
            ("repository/keys/../file", false),
            ("repository/old", false),
        ] {
            assert_eq!(boundary.contains(&path(name), &overlay), expected, "{name}");
        }
    }
}
