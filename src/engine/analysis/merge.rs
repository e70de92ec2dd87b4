//! Analyses a branch that is behind as if it had merged the tip of its base.
//!
//! ```hcl
//! # events: the user's branch deletes this block.
//! resource "aws_sns_topic" "orders" { name = "orders" }
//!
//! # billing: a colleague has added this block on main, after the branch started.
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! Only the merge has a reader without its topic. The tip is the newest commit of the base, here
//! `main`.
//!
//! The states have the work of colleagues, so the checkout alone seems to undo it. With the merge
//! as today's version and the tip as the older one, all rules see only the user's own change.
//!
//! Locations return to the user's text only when they are printed.

mod files;
mod locations;
mod texts;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_inputs::project::{FileVersions, StackId, WORKSPACE_FILE, Workspace};

use crate::revision::missing_modules::loses_module;
use crate::{Analyzer, BaseRevisions, Snapshot, SnapshotDiff};

/// A checkout, and the two commits with which it is compared.
#[derive(Clone, Copy)]
pub struct Branch<'a> {
    pub checkout: &'a Snapshot,
    /// The tip of each repository.
    pub bases: &'a BaseRevisions,
    /// The version in the merge base of each file that the user has changed.
    pub older: &'a FileVersions,
    /// The version in the tip of each file that differs from the merge base.
    pub newer: &'a FileVersions,
}

/// The result of merging the tip into the checkout. It exists only in memory.
pub struct Merge {
    pub(crate) bases: BaseRevisions,
    /// The repositories whose tips have newer files.
    pub(crate) roots_behind: BTreeSet<PathBuf>,
    checkout: Snapshot,
    /// The merged version of each file that differs from the checkout.
    pub(crate) files: FileVersions,
    /// The version in the tip of each file that differs from the merge.
    pub older: FileVersions,
    /// The new path of each file that the user edits and the tip moves.
    pub renamed: BTreeMap<Arc<Path>, Arc<Path>>,
    /// The files in which some edits of the tip are left out, because the user has edited the same
    /// text.
    pub conflicts: BTreeSet<PathBuf>,
    /// The files in which the user edits a block that the tip no longer has there.
    displaced: BTreeSet<PathBuf>,
    /// The files of the tip that are left out, because their stacks would lose an installed module.
    pub upgrades: BTreeSet<PathBuf>,
}

impl Analyzer {
    /// Gives the workspace the merged files, and analyses it. The workspace is that of the
    /// checkout, or has an earlier merge of the same commits. `on_update` gets each new snapshot.
    pub fn analyse_merge(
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
            .map(|it| it.upgrades.clone())
            .unwrap_or_default();
        if is_first {
            // The files of the tip are no edits of the user.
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
    previous.outdate_readers(workspace, &Overlay::new(changed));
    workspace.use_merged_files(merge.files.clone());
}

/// Lists the tip's files of each stack that the merge upgrades to a module which is not installed.
/// Without its module, a stack would hide the harm of the user's own edit.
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

impl Merge {
    /// Selects the stacks of the checkout that the tip changes.
    pub fn select_changed(&self, stacks: impl Iterator<Item = StackId>) -> BTreeSet<StackId> {
        let paths = self
            .files
            .keys()
            .chain(&self.conflicts)
            .chain(&self.upgrades);
        self.select_users(stacks, &paths.cloned().collect())
    }

    /// Whether the merge lacks edits of the tip for one of some stacks.
    pub fn is_partial_for(&self, stacks: impl Iterator<Item = StackId>) -> bool {
        let left_out = &self.conflicts | &self.upgrades;
        !left_out.is_empty() && !self.select_users(stacks, &left_out).is_empty()
    }

    fn select_users(
        &self,
        stacks: impl Iterator<Item = StackId>,
        paths: &BTreeSet<PathBuf>,
    ) -> BTreeSet<StackId> {
        let mut users: BTreeSet<_> = stacks.into_iter().collect();
        users.retain(|id| {
            let stack = self.checkout.stacks.get_lazy(*id);
            stack.is_some_and(|it| !it.used_paths(paths).is_empty())
        });
        users
    }
}

impl Snapshot {
    pub(crate) fn merged_files(&self) -> FileVersions {
        self.merge
            .as_ref()
            .map(|it| it.files.clone())
            .unwrap_or_default()
    }
}
