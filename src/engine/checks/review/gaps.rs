//! The parts of a change that could not be compared with its base.
//!
//! For example, a branch changes the `version` of a module, and the older version is not
//! downloaded. The resources that the upgrade removes are then unknown, and the review says so.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use gantrycd_analysis::{OlderSnapshot, Snapshot, has_stale_state};
use gantrycd_base::text::{count_noun, describe_stacks, quote_briefly};

use crate::model::{Command, Phrase};

#[derive(Clone, PartialEq)]
pub struct ComparisonGap {
    /// The reason, its effect, and the remedy.
    pub message: Phrase,
    /// Whether it hides the user's own edits, and not only those of the tip.
    pub hides_edits: bool,
}

impl ComparisonGap {
    /// Lists the gaps of a review. `filtered` are the files that may have changed, and that only a
    /// filter of git can restore.
    pub(super) fn list(
        older: &OlderSnapshot,
        snapshot: &Snapshot,
        filtered: &BTreeSet<PathBuf>,
    ) -> Vec<Self> {
        let mut gaps = Vec::new();
        let mut add = |message: Phrase, hides_edits| {
            gaps.push(Self {
                message,
                hides_edits,
            })
        };
        let download = |revision: &str| Command::download(["--since", revision]);
        for (_, names) in name_used_files(snapshot, snapshot, filtered) {
            let gap = format!(
                "Git stores {names} through a filter, so edits there are only compared with \
                 state, not with the base"
            );
            add(gap.into(), true);
        }
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for revision in older
            .stacks_with_missing_modules()
            .filter_map(|stack| snapshot.base_of(stack))
        {
            *counts.entry(revision).or_default() += 1;
        }
        for (revision, count) in counts {
            let stacks = count_noun(count, "stack");
            let gap = format!(
                "modules that {stacks} used in {revision} aren't downloaded, so objects removed \
                 from them can't be detected: "
            );
            add(Phrase::from(gap).then(download(revision)), true);
        }
        let stale: Vec<_> = snapshot
            .stacks
            .iter_lazy()
            .filter(|it| {
                it.assumed.is_none()
                    && older.revision.edits(it.id)
                    && has_stale_state(snapshot, it.id)
            })
            .map(|stack| stack.id.name())
            .collect();
        if !stale.is_empty() {
            let gap = format!(
                "the cached state of {} is older than the base and doesn't match it, so your edits \
                 there may be unsafe even without a finding: ",
                describe_stacks(stale)
            );
            add(Phrase::from(gap).then(Command::fetch(["--all"])), true);
        }
        let Some(merge) = &snapshot.merge else {
            return gaps;
        };
        for (revision, names) in name_used_files(snapshot, snapshot.checkout(), &merge.conflicts) {
            let gap = format!(
                "changes to {names} in {revision} conflict with yours, so they aren't checked: \
                 merge {revision}"
            );
            add(gap.into(), false);
        }
        for (revision, names) in name_used_files(snapshot, snapshot.checkout(), &merge.upgrades) {
            let gap = format!(
                "{revision} uses different module versions, so its changes to {names} aren't \
                 checked: merge it, or "
            );
            add(Phrase::from(gap).then(download(revision)), false);
        }
        gaps
    }
}

/// Names, for each base, those `paths` that a stack of `users` uses.
fn name_used_files<'a>(
    reviewed: &'a Snapshot,
    users: &Snapshot,
    paths: &BTreeSet<PathBuf>,
) -> Vec<(&'a str, String)> {
    if paths.is_empty() {
        return Vec::new();
    }
    let mut by_base: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for path in users
        .stacks
        .iter_lazy()
        .flat_map(|stack| stack.used_paths(paths))
    {
        let base = reviewed.base_at(path).unwrap_or("the base");
        by_base
            .entry(base)
            .or_default()
            .insert(users.relative(path));
    }
    by_base
        .into_iter()
        .map(|(base, names)| (base, quote_briefly(names.len(), &names)))
        .collect()
}
