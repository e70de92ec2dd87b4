//! Lists the parts of a change that couldn't be compared with the base revision, so that a clean
//! result from `check --since` isn't mistaken for a complete one. Each such part is a
//! [`ComparisonGap`].
//!
//! For example, if a branch changes a module's `version` and the old version isn't downloaded, we
//! can't tell which resources the upgrade removes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use gantrycd_analysis::{OlderSnapshot, Snapshot, has_stale_state};
use gantrycd_base::text::{count_noun, describe_stacks, quote_briefly};

use crate::model::{Command, Phrase};

/// Something that couldn't be checked when comparing a change with its base revision.
#[derive(Clone, PartialEq)]
pub struct ComparisonGap {
    /// The explanation for the user: the cause, its effect and any remedy.
    pub message: Phrase,
    /// Whether the gap affects the user's own edits, as opposed to newer commits on the base
    /// branch.
    pub hides_edits: bool,
}

impl ComparisonGap {
    /// Whether the gap is that the base revision's modules aren't downloaded.
    pub fn is_about_modules(&self) -> bool {
        self.hides_edits && self.message.has_download()
    }

    /// Lists the gaps in a comparison of `snapshot` with `older`. `filtered` holds the files that
    /// may have changed, but whose old contents Git can't provide.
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
                "Git stores {names} through a filter or hasn't downloaded the base's version, so \
                 edits there are only compared with state"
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

/// Selects the `paths` that some stack in `users` depends on, and groups them by base revision.
/// Returns each revision with its file names, formatted for a message.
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
