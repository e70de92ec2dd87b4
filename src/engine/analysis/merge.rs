//! What would the workspace look like after merging the commits that its branch lacks?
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
    outdate_readers(previous, workspace, &Overlay::new(changed));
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
