//! Applies an edit of a shared module to one of its stacks. Planning all of them takes too long.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, TextChange};
use gantrycd_inputs::project::StackId;

use crate::{EditedFiles, Snapshot};

/// With fewer stacks, the whole analysis is fast enough.
const MIN_STACKS: usize = 16;

/// A snapshot with one edited file. Only one of the stacks that use the file is planned again.
pub struct Preview {
    pub snapshot: Snapshot,
    pub path: Arc<Path>,
    pub change: TextChange,
    pub stack: StackId,
}

/// Whether an edit of a file needs a preview, because many stacks use the file.
pub fn is_widely_shared(snapshot: &Snapshot, path: &Path) -> bool {
    snapshot.files.get(path).is_some_and(|file| {
        let mut stacks = snapshot
            .nodes_of_file(file)
            .chunk_by(|a, b| a.stack == b.stack);
        stacks.nth(MIN_STACKS - 1).is_some()
    })
}

/// `None` if the edit adds a call of a module, or gives the stack another state.
pub fn build_preview(snapshot: &Snapshot, path: &Path, source: &Source) -> Option<Preview> {
    let old_file = snapshot.files.get(path)?;
    let file = Arc::new(old_file.edited(source.clone()));
    let id = snapshot.nodes_of_file(old_file).first()?.stack;
    let files = EditedFiles::from([(file.path.clone(), file.clone())]);
    let mut local = snapshot.clone();
    // The findings about other repositories keep their last result.
    local.elsewhere = None;
    let (copy, _) = local.with_files_in(&files, |stack| *stack == id).ok()?;
    Some(Preview {
        snapshot: copy,
        path: file.path.clone(),
        change: TextChange::new(old_file.source().text(), source.text()),
        stack: id,
    })
}
