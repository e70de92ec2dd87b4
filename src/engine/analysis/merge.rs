//! Analyzes a branch that is behind its base as if the two had been merged, without modifying the
//! checkout.
//!
//! ```hcl
//! # events: the user's branch deletes this block.
//! resource "aws_sns_topic" "orders" { name = "orders" }
//!
//! # billing: a colleague added this block to `main` after the user's branch was created.
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! The data source only loses its topic once both sides are combined. The newest commit on the base
//! branch, here `main`, is called the *tip*.
//!
//! State also reflects what colleagues have applied since, so the checkout on its own would appear
//! to undo their work. By treating the merge as the current version and the tip as the base
//! revision, checks see only the user's own change.
//!
//! Locations refer to the merged files, and are only mapped back to the user's files when they are
//! displayed.

mod files;
mod texts;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_inputs::project::{FileVersions, WORKSPACE_FILE, Workspace};

use crate::revision::outdate_readers;
use crate::snapshot::Snapshot;
use crate::snapshot::bases::BaseRevisions;
use crate::snapshot::diff::SnapshotDiff;
use crate::snapshot::merge::Merge;
use crate::snapshot::missing_modules::loses_module;
use crate::snapshot::update::Analyzer;

/// A checkout, with the file versions from the merge base and the tip that are needed for a
/// three-way merge.
#[derive(Clone, Copy)]
pub struct Branch<'a> {
    pub checkout: &'a Snapshot,
    /// The tip of the base branch in each repository.
    pub bases: &'a BaseRevisions,
    /// The merge base's version of each file that the user has changed.
    pub older: &'a FileVersions,
    /// The tip's version of each file that has changed since the merge base.
    pub newer: &'a FileVersions,
}

impl Analyzer {
    /// Loads the merged files into `workspace` and analyzes it. The workspace must hold either the
    /// checkout or an earlier merge of the same commits. `on_update` is called with each new
    /// snapshot.
    pub fn analyze_merge(
        &mut self,
        workspace: &mut Workspace,
        branch: Branch,
        mut on_update: impl FnMut(&Snapshot, &SnapshotDiff),
    ) -> Snapshot {
        let mut snapshot = self.last_snapshot().unwrap_or(branch.checkout).clone();
        let is_first = snapshot.merge.is_none();
        let mut upgrades = snapshot
            .merge
            .as_ref()
            .map_or_default(|it| it.upgrades.clone());
        if is_first {
            // Clear the base, so that the tip's changes aren't mistaken for the user's edits.
            self.set_base(workspace, None);
        }
        let merge = loop {
            let merge = Arc::new(Merge::new(workspace, branch, upgrades.clone()));
            use_files(workspace, &snapshot, &merge);
            let (merged, diff) = self.update_merge(workspace, &merge);
            on_update(&merged, &diff);
            snapshot = merged;
            upgrades.extend(find_upgrades(branch, &snapshot, &diff));
            if upgrades == merge.upgrades {
                break merge;
            }
        };
        if !branch.checkout.has_base() {
            return snapshot;
        }
        let tip = workspace.build_overlay(merge.older.clone());
        self.set_base(workspace, Some(&tip));
        let (snapshot, diff) = self.update(workspace);
        on_update(&snapshot, &diff);
        snapshot
    }
}

fn use_files(workspace: &mut Workspace, previous: &Snapshot, merge: &Merge) {
    let mut changed = previous.merged_files();
    for (path, version) in &merge.files {
        if changed.insert(path.clone(), version.clone()).as_ref() == Some(version) {
            changed.remove(path);
        }
    }
    outdate_readers(previous, workspace, &Overlay::new(changed));
    workspace.use_merged_files(merge.files.clone());
}

/// Lists the files changed in the tip that belong to stacks which the merge upgrades to a module
/// that isn't installed. These are left out of the merge, because a stack without its module would
/// hide the impact of the user's own edit.
fn find_upgrades(branch: Branch, merged: &Snapshot, diff: &SnapshotDiff) -> Vec<PathBuf> {
    let mut newer: BTreeSet<_> = branch.newer.keys().cloned().collect();
    newer.remove(&merged.root.join(WORKSPACE_FILE));
    let mut upgrades = Vec::new();
    for id in &diff.stacks {
        if let [Some(own), Some(new)] = [branch.checkout, merged].map(|it| it.stacks.get_lazy(*id))
            && loses_module(own, new)
        {
            upgrades.extend(new.used_paths(&newer).into_iter().cloned());
        }
    }
    upgrades
}
