//! Builds an in-memory merge of the user's checkout with the *tip*, the newest commit on the base
//! branch, so that a branch that is behind can be analyzed as it will be once merged.
//!
//! This module decides which version of each file to use, and follows renames on either side. If
//! the user edits `app/main.tf` and the tip moves that file to `web/main.tf`, the edit moves with
//! it.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_base::files::{self, FileVersion, normalize};
use gantrycd_base::text::with_unix_line_ends;
use gantrycd_inputs::project::{FileVersions, WORKSPACE_FILE, Workspace, is_module_file};

use super::Branch;
use super::texts::merge_texts;
use crate::snapshot::merge::Merge;

impl Merge {
    pub(super) fn new(workspace: &Workspace, branch: Branch, upgrades: BTreeSet<PathBuf>) -> Self {
        let mut newer = branch.newer.clone();
        let planned = list_planned_files(branch);
        newer.retain(|path, _| !upgrades.contains(path) && !planned.contains(path));
        let mut merge = Self::from_files(branch, &newer);
        if !merge.displaced.is_empty() {
            // The tip may have moved the edited block to another file in the module, which would
            // duplicate it in the merge. Leave out the tip's changes to those files.
            let displaced = std::mem::take(&mut merge.displaced);
            let neighbors: BTreeSet<_> = newer
                .keys()
                .filter(|path| {
                    is_module_file(path) && displaced.iter().any(|it| it.parent() == path.parent())
                })
                .cloned()
                .collect();
            newer.retain(|path, _| !neighbors.contains(path));
            merge = Self::from_files(branch, &newer);
            merge.conflicts.extend(neighbors);
        }
        merge.upgrades = upgrades;
        merge.files = workspace.select_versions(merge.files);
        merge
    }

    /// Merges the checkout and the tip file by file. `newer` holds the tip's files that are to be
    /// included.
    fn from_files(branch: Branch, newer: &FileVersions) -> Self {
        let mut merge = Self {
            bases: branch.bases.clone(),
            roots_behind: branch
                .newer
                .keys()
                .filter_map(|path| branch.bases.find_root(path))
                .cloned()
                .collect(),
            checkout: branch.checkout.clone(),
            files: newer.clone(),
            older: branch.older.clone(),
            renamed: BTreeMap::new(),
            conflicts: BTreeSet::new(),
            displaced: BTreeSet::new(),
            upgrades: BTreeSet::new(),
        };
        for (path, base) in branch.older {
            if let Some(tip) = newer.get(path) {
                merge.merge_file(path, base, tip);
            }
        }
        merge
    }

    /// Merges a file that both sides have changed.
    fn merge_file(&mut self, path: &Path, base: &FileVersion, tip: &FileVersion) {
        let own = self.read_own(path);
        self.files.remove(path);
        if own == *tip {
            self.older.remove(path);
            return;
        }
        // The base version is missing if both sides added the file.
        let base = to_text(base).unwrap_or_default();
        let merged = match (to_text(&own), to_text(tip)) {
            (Some(own), Some(tip)) => {
                self.insert(path, path, [&base, &own, &tip]);
                Some(())
            }
            (None, Some(tip)) if own == FileVersion::Missing => {
                self.follow_own_rename(path, &base, &tip)
            }
            (Some(own), None) if *tip == FileVersion::Missing => {
                self.follow_tips_rename(path, &base, &own)
            }
            _ => None,
        };
        if merged.is_none() {
            if *tip == FileVersion::Missing && is_module_file(path) {
                self.displaced.insert(path.to_owned());
            }
            self.conflicts.insert(path.to_owned());
        }
    }

    fn follow_own_rename(&mut self, path: &Path, base: &str, tip: &str) -> Option<()> {
        let added = self
            .older
            .iter()
            .filter(|(_, old)| **old == FileVersion::Missing);
        let added = added.filter(|(new, _)| new.extension() == path.extension());
        let added = added.map(|(new, _)| (new.clone(), self.read_own(new)));
        let (renamed, own) = find_most_similar(path, base, added.collect())?;
        self.insert(&renamed, path, [base, &own, tip]);
        Some(())
    }

    fn follow_tips_rename(&mut self, path: &Path, base: &str, own: &str) -> Option<()> {
        let mut added = self.files.clone();
        added.retain(|new, _| {
            new.extension() == path.extension() && !self.older.contains_key(new) && !new.exists()
        });
        let (renamed, tip) = find_most_similar(path, base, added)?;
        if renamed.parent() == path.parent() && path.extension() == Some("tf".as_ref()) {
            // Terraform doesn't care about file names within a directory, so keep the user's name,
            // and findings stay in the file being edited.
            self.files.remove(&renamed);
            self.insert(path, path, [base, own, &tip]);
        } else {
            self.older.remove(path);
            self.files.insert(path.to_owned(), FileVersion::Missing);
            self.insert(&renamed, &renamed, [base, own, &tip]);
            self.renamed.insert(path.into(), renamed.into());
        }
        Some(())
    }

    fn insert(&mut self, path: &Path, path_in_tip: &Path, texts: [&str; 3]) {
        let result = merge_texts(path, texts);
        if result.has_displaced_block {
            self.displaced.insert(path.to_owned());
        }
        if result.has_conflict {
            self.conflicts.insert(path.to_owned());
        }
        self.files
            .insert(path.to_owned(), to_version(&result.merged));
        self.older
            .insert(path_in_tip.to_owned(), to_version(&result.older));
    }

    fn read_own(&self, path: &Path) -> FileVersion {
        if let Ok(target) = fs::read_link(path) {
            return FileVersion::Link(normalize(&path.with_file_name(target)));
        }
        match self.checkout.file(path) {
            Some(file) => to_version(file.source().text()),
            None => {
                files::read(path).map_or(FileVersion::Missing, |it| FileVersion::Content(it.into()))
            }
        }
    }
}

/// Lists the files changed in the tip that are used by a stack with a saved plan. They aren't
/// merged, because that plan is applied as it is.
fn list_planned_files(branch: Branch) -> BTreeSet<PathBuf> {
    let newer: BTreeSet<_> = branch
        .newer
        .keys()
        .filter(|path| !path.ends_with(WORKSPACE_FILE))
        .cloned()
        .collect();
    branch
        .checkout
        .stacks
        .iter_lazy()
        .filter(|stack| stack.plan.is_some())
        .flat_map(|stack| stack.used_paths(&newer))
        .cloned()
        .collect()
}

/// Finds the new path and contents of a renamed file. As in Git, a renamed file must keep at least
/// half of its lines. Ties go to the path with the longest common suffix.
fn find_most_similar(
    path: &Path,
    old: &str,
    candidates: FileVersions,
) -> Option<(PathBuf, String)> {
    let old: HashSet<_> = old.lines().collect();
    let ranked = candidates.into_iter().filter_map(|(candidate, version)| {
        let text = to_text(&version)?;
        let new: HashSet<_> = text.lines().collect();
        let percent =
            (100 * old.intersection(&new).count()).checked_div(old.len().max(new.len()))?;
        let names = path.iter().rev().zip(candidate.iter().rev());
        let common_names = names.take_while(|(old, new)| old == new).count();
        (percent >= 50).then_some((percent, common_names, candidate, text))
    });
    ranked.max().map(|(.., path, text)| (path, text))
}

/// Decodes a file to a string with Unix line endings, since Git may have converted the line endings
/// in the checkout.
fn to_text(version: &FileVersion) -> Option<String> {
    let FileVersion::Content(bytes) = version else {
        return None;
    };
    let text = str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}');
    Some(with_unix_line_ends(text).into_owned())
}

fn to_version(text: &str) -> FileVersion {
    FileVersion::Content(text.as_bytes().into())
}
