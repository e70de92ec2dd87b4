//! The parts of a change that could not be compared with its base.

use std::collections::BTreeSet;
use std::path::PathBuf;

use gantrycd_analysis::{OlderSnapshot, Snapshot};
use gantrycd_base::text::fetch_call;
use gantrycd_base::text::{count_noun, join_briefly};

#[derive(Clone, PartialEq)]
pub struct ComparisonGap {
    /// The reason, its effect, and the remedy.
    pub message: String,
    /// Whether it hides the user's own edits, and not only those of the tip.
    pub hides_edits: bool,
}

impl ComparisonGap {
    /// `filtered` are the files that may have changed, and that only a filter of git can restore.
    pub(super) fn list(
        older: &OlderSnapshot,
        snapshot: &Snapshot,
        filtered: &BTreeSet<PathBuf>,
    ) -> Vec<Self> {
        let (revision, mut gaps) = (&older.revision.name, Vec::new());
        let mut add = |message, hides_edits| {
            gaps.push(Self {
                message,
                hides_edits,
            })
        };
        let download = format!(
            "run {}",
            fetch_call(format!("refresh --modules --since {revision}"))
        );
        if let Some(names) = name_used_files(snapshot, filtered) {
            add(
                format!(
                    "git stores {names} through a filter, so an edit there is compared only with the states"
                ),
                true,
            );
        }
        let count = older.stacks_with_missing_modules().count();
        if count > 0 {
            let stacks = count_noun(count, "stack");
            add(
                format!(
                    "{stacks} called modules at {revision} that are not installed, so their \
                 removed objects are not found: {download}"
                ),
                true,
            );
        }
        if let Some(merge) = &snapshot.merge {
            if let Some(names) = name_used_files(snapshot.checkout(), &merge.conflicts) {
                add(
                    format!(
                        "{revision} has edits of {names} that conflict with yours, so they are \
                     not compared: merge {revision}"
                    ),
                    false,
                );
            }
            if let Some(names) = name_used_files(snapshot.checkout(), &merge.upgrades) {
                add(
                    format!(
                        "{revision} needs other versions of modules, so its edits of {names} are \
                     not compared: merge it, or {download}"
                    ),
                    false,
                );
            }
        }
        gaps
    }
}

/// `None` if no stack uses one of the files.
fn name_used_files(snapshot: &Snapshot, paths: &BTreeSet<PathBuf>) -> Option<String> {
    if paths.is_empty() {
        return None;
    }
    let used = snapshot
        .stacks
        .iter_lazy()
        .flat_map(|stack| stack.used_paths(paths));
    let names = BTreeSet::from_iter(used.map(|path| snapshot.relative(path)));
    (!names.is_empty()).then(|| join_briefly(names.len(), &names))
}
