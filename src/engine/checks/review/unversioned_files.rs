//! Finds the harm that only seems old, because git has no version of the files that cause it.
//!
//! ```hcl
//! # terraform.tfvars, which git ignores. The state has "jobs", and another stack reads that queue.
//! queue_name = "tasks"
//! ```
//!
//! Harm is old only if the merge base has the files that cause it. Git has no version of an ignored
//! `.tfvars` file, or of a stack that the pipeline generates.
//!
//! The older revision keeps today's version of such files. Without them, it would seem to have
//! other names or another backend. So a further analysis leaves them out, and only decides what is
//! old.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use gantrycd_analysis::{OlderSnapshot, Snapshot};
use gantrycd_base::files::{FileVersion, normalize};
use gantrycd_base::text::quote_briefly;
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE, is_editable};

use super::Reviewer;
use super::baseline::OlderFindings;
use crate::model::Finding;
use crate::run::CheckRunner;

/// The files that the parties of conflicts use, and of which git has no version.
pub struct UnversionedFiles {
    by_stack: BTreeMap<StackId, Vec<PathBuf>>,
    /// The merge base without these files.
    pub(super) older: OlderSnapshot,
}

impl Reviewer<'_> {
    /// Finds the unversioned files that the stacks of conflicts use, and analyses the merge base
    /// without them. `all` are today's findings. `retain_unversioned` asks git.
    pub fn find_unversioned_files<E>(
        &self,
        all: &CheckRunner,
        retain_unversioned: impl FnOnce(&mut BTreeSet<PathBuf>) -> Result<(), E>,
    ) -> Result<Option<UnversionedFiles>, E> {
        let snapshot = all.snapshot();
        // `collect` would first hold all parties of all findings, which can be millions.
        let mut parties = BTreeSet::new();
        parties.extend(all.by_file().all().flat_map(list_parties));
        let stacks: Vec<_> = parties
            .iter()
            .filter_map(|id| snapshot.stacks.get_lazy(*id))
            .collect();
        if stacks.is_empty() {
            return Ok(None);
        }
        let mut files: BTreeSet<_> = snapshot
            .editable_files()
            .map(|it| it.path.to_path_buf())
            .collect();
        let read = stacks.iter().flat_map(|stack| stack.read_paths());
        files.extend(
            read.map(|path| normalize(&path))
                .filter(|path| is_editable(path)),
        );
        // Both revisions get today's settings.
        files.remove(&snapshot.root.join(WORKSPACE_FILE));
        retain_unversioned(&mut files)?;
        if files.is_empty() {
            return Ok(None);
        }
        let mut by_stack = BTreeMap::<_, Vec<_>>::new();
        let mut versions = self.files.clone();
        for stack in stacks {
            for path in stack.used_paths(&files) {
                by_stack.entry(stack.id).or_default().push(path.clone());
                versions.insert(path.clone(), FileVersion::Missing);
            }
        }
        if by_stack.is_empty() {
            return Ok(None);
        }
        let mut workspace = self.workspace.clone();
        let overlay = workspace.build_overlay(versions);
        let older = self
            .analyzer
            .fork()
            .analyse_revision(&mut workspace, self.bases, overlay);
        Ok(Some(UnversionedFiles { by_stack, older }))
    }
}

impl UnversionedFiles {
    /// Clears `is_known` for each finding that the base has only with these files.
    pub(super) fn mark_new(
        &self,
        snapshot: &Snapshot,
        known_to_git: &OlderFindings,
        findings: &mut [Finding],
        is_known: &mut [bool],
    ) {
        let is_known_to_git = known_to_git.find_known(snapshot, findings);
        for (position, finding) in findings.iter_mut().enumerate() {
            if is_known[position]
                && !is_known_to_git[position]
                && let Some(note) = self.describe(finding)
            {
                finding.text.add_caveat(note);
                is_known[position] = false;
            }
        }
    }

    /// The note for a finding that needs these files. Returns `None` if none of its parties uses
    /// one.
    fn describe(&self, finding: &Finding) -> Option<String> {
        let files = list_parties(finding).filter_map(|stack| self.by_stack.get(&stack));
        let names: BTreeSet<_> = files
            .flatten()
            .map(|it| self.older.snapshot.relative(it))
            .collect();
        if names.is_empty() {
            return None;
        }
        let names = quote_briefly(names.len(), &names);
        Some(format!(
            "this is reported as new because Git has no earlier version of {names}. To suppress \
             it, use `--write-baseline` and `--baseline`"
        ))
    }
}

fn list_parties(finding: &Finding) -> impl Iterator<Item = StackId> {
    let parties = finding.conflict.iter().flat_map(|it| it.parties());
    parties
        .map(|party| party.stack)
        .chain(finding.moved_stacks.iter().copied())
}
