//! Lists the files of a workspace, whatever their names.

use std::path::{Path, PathBuf};

use crate::inputs::settings::Settings;

use super::disk::{may_be_file, walk};
use super::layout::WorkspaceLayout;

/// The files in the directories that the analysis reads, sorted.
pub(crate) fn list_all_files(root: &Path, settings: &Settings) -> Vec<PathBuf> {
    let entries = walk(root, &WorkspaceLayout::new(settings))
        .into_iter()
        .flatten();
    entries
        .filter(may_be_file)
        .map(|it| it.into_path())
        .collect()
}
