//! Runs the checks on a workspace, and updates their findings incrementally after each edit.
//!
//! An update rechecks the changed files, the stacks that were analyzed again, the objects and
//! states that those stacks share with others, and the workspace-wide checks. The result is the
//! same as for a full run.
//!
//! Updates have two phases to keep typing responsive. A keystroke in `bucket = "acme-logs"`
//! immediately rechecks that file and its stacks (`update_single_stack`), while the search for
//! other stacks that use the new name waits until the user pauses (`update_cross_stack`).

use std::cell::LazyCell;
use std::collections::{BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{
    Interrupt, MAX_ACTIVE_STACKS, Snapshot, SnapshotDiff, UNFINISHED_MOVE, find_configured_losses,
    find_conflicts, is_skipped, known_configured_losses, list_module_files, prepare_users,
};
use gantrycd_base::files::file_name;
use gantrycd_base::text::TextChange;
use gantrycd_claims::{SharedKey, shared_keys};
use gantrycd_inputs::config::is_test_file;
use gantrycd_inputs::project::{StackId, is_editable, is_module_file, is_same_arc};
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;
use rayon::prelude::*;
use rustc_hash::FxHashSet;

use super::allow::is_accepted;
use super::covered_losses::drop_covered_losses;
use super::finding_cache::FindingCache;
use super::finding_store::{FindingSource, FindingStore, FindingsByFile};
use super::moved_objects::share_help_of_moves;
use super::settings::{MergedSettings, apply_severity, is_provider_off};
use super::shared_files::merge_symlinked_findings;
use crate::evidence::acceptance::name_losses;
use crate::evidence::outdated_copies::{append_outdated_copies, find_former_owner};
use crate::evidence::sites::add_cause_sites;
use crate::evidence::state_age;
use crate::fixes::generated_code::{add_related_unit, move_to_written_text};
use crate::model::stack_findings::{MergedFindings, Reporter};
use crate::model::{Check, CheckScope, Finding, FixData, StackFindings, codes};
use crate::remedies::{UnreadyStacks, withhold_useless_fetch};
use crate::rules::comments::unused_ignore;
use crate::rules::inputs::{syntax, unreadable_file};
use crate::rules::stacks::breaks_reader;

/// A finding that involves more stacks than this isn't recomputed until the user stops typing.
const MAX_STACKS_WHILE_TYPING: usize = 32;

/// Runs the checks on a workspace and keeps their findings up to date as it changes.
#[derive(Clone)]
pub struct CheckRunner {
    settings: MergedSettings,
    /// The checks that are enabled in the settings.
    checks: Vec<&'static Check>,
    /// The codes that the caller filters out, and whose findings therefore can't stand in for a
    /// loss.
    unreported: Vec<&'static str>,
    cache: Option<FindingCache>,
    store: FindingStore,
    merged: MergedFindings,
    /// The shared objects and states that have changed since the last [`Self::update_cross_stack`].
    pending_keys: BTreeSet<SharedKey>,
    /// The stacks that have changed since the last cross-stack update. Evaluating their arguments
    /// is deferred until the next one, because it would slow down every keystroke.
    pending_stacks: BTreeSet<StackId>,
    /// The snapshot used by the most recent update.
    snapshot: Snapshot,
    /// Cancels an update that has become outdated. After a cancellation, this runner's findings are
    /// incomplete and must be discarded.
    pub interrupt: Interrupt,
}

impl CheckRunner {
    /// Runs all enabled checks. The `editor` settings override `gantrycd.hcl`.
    pub fn new(snapshot: &Snapshot, editor: &Settings) -> Self {
        Self::for_filter(snapshot, editor, &[])
    }

    /// Like [`Self::new`], for a caller that is going to filter out the `unreported` codes.
    pub fn for_filter(snapshot: &Snapshot, editor: &Settings, unreported: &[&'static str]) -> Self {
        let mut runner = Self::empty(snapshot, editor);
        runner.unreported = unreported.to_vec();
        runner.store.shows_shared_state_losses = unreported.contains(&codes::SHARED_STATE);
        runner.check_all(snapshot)
    }

    fn check_all(mut self, snapshot: &Snapshot) -> Self {
        self.cache = FindingCache::new(snapshot, &self.checks);
        self.check_all_files(snapshot);
        self.check_stacks(snapshot, snapshot.stacks.ids().collect());
        let keys = snapshot.claim_indexes().flat_map(shared_keys);
        self.pending_keys.extend(keys);
        self.update_cross_stack(snapshot);
        self
    }

    /// Runs just enough checks to find where one stack's apply harms another, as the graph needs.
    /// This covers moves, and the shared objects, keys and states with a conflict for which a
    /// particular stack is to blame.
    pub fn for_caused_harm(snapshot: &Snapshot) -> Self {
        let mut runner = Self::empty(snapshot, &Settings::default());
        let mut keys: BTreeSet<_> = snapshot.claim_indexes().flat_map(shared_keys).collect();
        keys.retain(|key| {
            let conflicts = find_conflicts(snapshot, key);
            conflicts.iter().any(|it| !it.is_mutual())
        });
        runner.check_shared(snapshot, keys.into_iter().collect::<Vec<_>>());
        runner
            .checks
            .retain(|check| [UNFINISHED_MOVE, breaks_reader::CHECK.code].contains(&check.code));
        runner.check_workspace(snapshot);
        runner.store.commit(snapshot);
        runner
    }

    /// Checks `files`, and each stack in isolation. Leaves out the findings that could change once
    /// more stacks are loaded.
    pub fn without_comparison(
        snapshot: &Snapshot,
        files: impl IntoIterator<Item = Arc<Path>>,
        editor: &Settings,
    ) -> FindingsByFile {
        let mut runner = Self::empty(snapshot, editor);
        runner.checks.retain(|check| !check.is_cross_stack());
        runner.check_files(snapshot, files.into_iter());
        runner.check_stacks(snapshot, snapshot.stacks.ids().collect());
        runner.store.commit(snapshot);
        runner
            .by_file()
            .filtered(|it| snapshot.file(&it.location.path).is_some())
    }

    fn empty(snapshot: &Snapshot, editor: &Settings) -> Self {
        let settings = MergedSettings::new(snapshot, editor);
        Self {
            checks: settings.enabled_checks().collect(),
            settings,
            unreported: Vec::new(),
            cache: None,
            store: FindingStore::default(),
            merged: MergedFindings::default(),
            pending_keys: BTreeSet::new(),
            pending_stacks: BTreeSet::new(),
            snapshot: snapshot.clone(),
            interrupt: Interrupt::default(),
        }
    }

    /// Returns the findings as the `check` command reports them, sorted by file and location.
    pub fn into_vec(self) -> Vec<Finding> {
        let all: Vec<_> = self.by_file().all_shared().cloned().collect();
        let snapshot = self.snapshot.clone();
        // Once `self` is dropped, each `Arc` has a single owner, so no finding has to be cloned.
        drop(self);
        let mut findings = all.into_iter().map(Arc::unwrap_or_clone).collect();
        merge_symlinked_findings(&snapshot, &mut findings);
        share_help_of_moves(&mut findings);
        findings
    }

    /// Like [`Self::into_vec`], but includes the losses that an `allow` comment accepts.
    pub(crate) fn into_vec_with_accepted_losses(mut self) -> Vec<Finding> {
        self.store.reveal_accepted_losses();
        self.store.commit(&self.snapshot);
        self.into_vec()
    }

    /// Updates the file and single-stack findings after an edit.
    ///
    /// Cross-stack findings can change with every letter of an ID, so they normally wait for
    /// [`Self::update_cross_stack`]. Those already shown in an edited file are updated right away,
    /// because the edit may have moved or resolved them.
    pub fn update_single_stack(
        &mut self,
        snapshot: &Snapshot,
        diff: &SnapshotDiff,
        editor: &Settings,
    ) {
        let settings = MergedSettings::new(snapshot, editor);
        if diff.stack_list_changed || !Arc::ptr_eq(&snapshot.symlinks, &self.snapshot.symlinks) {
            self.store.mark_link_targets(&self.snapshot);
        }
        // Any finding can mention the age of outdated state, so everything is rechecked when that
        // age changes.
        let has_other_age = diff.renewed.iter().any(|id| {
            let versions = [&self.snapshot, snapshot].map(|it| it.stacks.get_lazy(*id));
            versions
                .iter()
                .flatten()
                .any(|stack| settings.is_old(stack))
        });
        if has_other_age || !settings.has_same_checks(&self.settings) {
            let fresh = Self::for_filter(snapshot, editor, &self.unreported);
            let before = std::mem::replace(self, fresh);
            self.store.mark_differences(before.store);
        } else {
            if !is_same_arc(self.snapshot.cache.as_ref(), snapshot.cache.as_ref()) {
                self.cache = FindingCache::new(snapshot, &self.checks);
            }
            if !diff.renewed.is_empty() {
                self.update_former_owners(snapshot);
            }
            if diff.stack_list_changed {
                // A file's findings depend on which stacks exist and use it.
                self.check_all_files(snapshot);
            }
            self.check_files(
                snapshot,
                list_files_to_recheck(snapshot, &diff.files).into_iter(),
            );
            self.check_stacks(snapshot, diff.stacks.iter().copied().collect());
            self.pending_keys.extend(diff.shared.clone());
            self.pending_keys
                .extend(known_configured_losses(&self.snapshot, &diff.stacks));
            self.pending_stacks.extend(&diff.stacks);
            self.update_edited_files(snapshot, diff);

            if diff.stack_list_changed {
                self.update_cross_stack(snapshot);
            }
        }
        for path in &diff.files {
            self.store.mark_edited(path);
        }
        self.store.commit(snapshot);
        self.snapshot = snapshot.clone();
    }

    /// Rechecks findings about destroyed objects after state has been fetched, because their note
    /// depends on which stack's state was fetched first.
    fn update_former_owners(&mut self, snapshot: &Snapshot) {
        let has_other_owner = |finding: &Arc<Finding>| {
            find_former_owner(&self.snapshot, finding).is_some()
                != find_former_owner(snapshot, finding).is_some()
        };
        let mut keys = BTreeSet::new();
        for (path, findings) in self.store.by_file.files() {
            if findings.iter().any(has_other_owner) {
                keys.extend(self.store.sources(path).filter_map(|source| match source {
                    FindingSource::Shared(key) => Some(key.clone()),
                    _ => None,
                }));
            }
        }
        self.check_shared(snapshot, keys.into_iter().collect::<Vec<_>>());
    }

    /// Updates the cross-stack findings shown in the edited files. If a finding involves many
    /// stacks and the edit is simple enough, its locations are just shifted along with the text,
    /// which keeps the cost of a keystroke independent of the workspace's size.
    fn update_edited_files(&mut self, snapshot: &Snapshot, diff: &SnapshotDiff) {
        let sources = diff.files.iter().flat_map(|it| self.store.sources(it));
        let sources: HashSet<_> = sources.cloned().collect();
        let edit = LazyCell::new(|| find_text_edit(&self.snapshot, snapshot, diff));
        let mut keys = Vec::new();
        let mut is_workspace_due = false;
        for source in sources {
            let stack_count = match &source {
                FindingSource::Shared(key) if self.pending_keys.contains(key) => {
                    self.store.party_count(&source)
                }
                FindingSource::Workspace => snapshot.stacks.len(),
                _ => continue,
            };
            if stack_count > MAX_STACKS_WHILE_TYPING
                && let Some((path, change)) = &*edit
            {
                self.store
                    .update_in_file(&source, path, |finding| follow_edit(finding, path, *change));
            } else if let FindingSource::Shared(key) = source {
                keys.push(key);
            } else {
                is_workspace_due = true;
            }
        }
        self.check_shared(snapshot, keys);
        if is_workspace_due {
            self.check_workspace(snapshot);
        }
    }

    /// Updates the findings that involve several stacks, catching up on all changes since the last
    /// call.
    pub fn update_cross_stack(&mut self, snapshot: &Snapshot) {
        let mut keys = std::mem::take(&mut self.pending_keys);
        keys.extend(find_configured_losses(
            snapshot,
            &std::mem::take(&mut self.pending_stacks),
        ));
        self.check_shared(snapshot, keys.into_iter().collect());
        self.check_workspace(snapshot);
        self.store.outdate_dependent_files();
        self.store.commit(snapshot);
    }

    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// Returns the current findings, grouped by file.
    pub fn by_file(&self) -> &FindingsByFile {
        &self.store.by_file
    }

    /// Returns the files whose findings have changed or moved since the last call.
    pub fn take_changed(&mut self) -> BTreeSet<Arc<Path>> {
        let changed = self.store.take_changed();
        // A file also shows the findings of the symbolic links that point to it.
        let targets = changed
            .iter()
            .filter_map(|path| self.snapshot.symlinks.get(path));
        changed.iter().chain(targets).cloned().collect()
    }

    fn check_all_files(&mut self, snapshot: &Snapshot) {
        let files = snapshot.editable_files().map(|file| file.path.clone());
        let settings = snapshot.settings_files().with_nested();
        let unread = settings.flat_map(|it| &it.problem).map(|(path, _)| path);
        let broken = snapshot.broken_terragrunt_files().keys();
        let unread = unread.chain(snapshot.unread_paths.keys()).chain(broken);
        self.check_files(snapshot, files.chain(unread.cloned()));
    }

    fn check_files(&mut self, snapshot: &Snapshot, paths: impl Iterator<Item = Arc<Path>>) {
        let paths: Vec<_> = paths.filter(|it| is_editable(it)).collect();
        self.check_files_alone(snapshot, &paths);
        let check_file = |path: Arc<Path>| {
            let is_checked = is_checked_alone(snapshot, &path);
            let is_broken = snapshot.broken_terragrunt_files().contains_key(&path)
                && !is_skipped(snapshot, &path);
            let mut findings = self.run_checks(snapshot, |scope| match scope {
                CheckScope::File(check) if is_checked || is_broken => check(snapshot, &path),
                _ => Vec::new(),
            });
            let codes = [syntax::CHECK.code, unreadable_file::CHECK.code];
            findings.retain(|it| is_checked || codes.contains(&it.code));
            (FindingSource::File(path), findings)
        };
        let findings = paths.into_par_iter().map(check_file);
        let findings = findings.filter(|it| self.store.is_changed_by(it)).collect();
        self.store_all(findings);
    }

    /// Runs the file-level version of the `StackOrFile` checks, which doesn't evaluate any stack.
    /// Its findings are only used for code that no stack evaluates.
    fn check_files_alone(&mut self, snapshot: &Snapshot, paths: &[Arc<Path>]) {
        let check_file = |path: &Arc<Path>| {
            let mut findings = StackFindings::new(None);
            let file = if is_checked_alone(snapshot, path) || snapshot.is_terragrunt_file(path) {
                snapshot.file(path)
            } else {
                None
            };
            for (check, scope) in self.scopes() {
                if let CheckScope::StackOrFile(_, run) = scope
                    && let Some(file) = file
                {
                    findings.code = check.code;
                    run(snapshot, file)
                        .into_iter()
                        .for_each(|it| findings.report(it));
                }
            }
            (Reporter::File(path.clone()), findings)
        };
        let by_file = paths.par_iter().map(check_file);
        let by_file = by_file.filter(|it| self.merged.is_changed_by(it)).collect();
        self.merge_and_store(snapshot, by_file);
    }

    fn check_stacks(&mut self, snapshot: &Snapshot, stacks: Vec<StackId>) {
        let is_bulk_change = stacks.len() > MAX_ACTIVE_STACKS;
        let check_stack = |stack: StackId| {
            self.interrupt.stop_if_outdated();
            let mut findings = StackFindings::new(Some(stack));
            let snapshot = &snapshot.with_temporary(stack);
            let Some(planned) = snapshot.stacks.try_plan(stack) else {
                return findings;
            };
            for (check, scope) in self.scopes() {
                if let CheckScope::Stack(run) | CheckScope::StackOrFile(run, _) = scope {
                    findings.code = check.code;
                    run(snapshot, stack, &mut findings);
                }
            }
            if planned.unit.is_some() {
                findings = findings.into_written(snapshot, |finding| {
                    move_to_written_text(snapshot, finding);
                    add_related_unit(snapshot, finding, stack);
                });
            }
            if is_bulk_change {
                // Keeping the parsed block bodies of this many stacks would use too much memory.
                planned.drop_root_bodies();
            }
            findings
        };
        let by_stack = stacks.into_par_iter().map(|stack| {
            let findings = match &self.cache {
                Some(cache) => cache.get_or_check(snapshot, stack, || check_stack(stack)),
                None => check_stack(stack),
            };
            (Reporter::Stack(stack), findings)
        });
        let by_stack = by_stack.collect();
        self.merge_and_store(snapshot, by_stack);
    }

    fn merge_and_store(&mut self, snapshot: &Snapshot, results: Vec<(Reporter, StackFindings)>) {
        let mut changed_keys: FxHashSet<_> = results
            .into_iter()
            .flat_map(|(reporter, findings)| self.merged.replace(&reporter, findings))
            .collect();
        self.merged.add_dependent_keys(&mut changed_keys);
        let findings = changed_keys
            .into_iter()
            .collect::<Vec<_>>()
            .into_par_iter()
            .with_min_len(256)
            .map(|key| {
                let merged = self.merged.merged(&key).into_iter().collect();
                let findings = self.apply_settings(snapshot, merged);
                (FindingSource::Stacks(key), findings)
            });
        let findings = findings.filter(|it| self.store.is_changed_by(it)).collect();
        self.store_all(findings);
    }

    fn check_shared(&mut self, snapshot: &Snapshot, keys: Vec<SharedKey>) {
        prepare_users(snapshot, &keys);
        let check_key = |key: SharedKey| {
            self.interrupt.stop_if_outdated();
            let conflicts = find_conflicts(snapshot, &key);
            let findings = self.run_checks(snapshot, |scope| match scope {
                CheckScope::Conflicts(run) => run(snapshot, &conflicts),
                _ => Vec::new(),
            });
            (FindingSource::Shared(key), findings)
        };
        let findings = keys.into_par_iter().map(check_key);
        let findings = findings.filter(|it| self.store.is_changed_by(it)).collect();
        self.store_all(findings);
    }

    fn check_workspace(&mut self, snapshot: &Snapshot) {
        let mut findings = self.run_checks(snapshot, |scope| match scope {
            CheckScope::Workspace(check) => check(snapshot),
            _ => Vec::new(),
        });
        drop_covered_losses(snapshot, &mut findings, &self.unreported);
        if self.checks.iter().any(|it| it.code == codes::UNUSED_IGNORE) {
            let all = self.store.all_except(&FindingSource::Workspace);
            let unused = unused_ignore::check_acceptances(snapshot, all.chain(&findings));
            findings.extend(self.apply_settings(snapshot, unused));
        }
        // Don't advise applying a stack that other findings show isn't ready. When there is a base
        // revision, the review does this later, once the severities are final.
        if snapshot.revision.is_none() && findings.iter().any(Finding::advises_apply) {
            let all = self
                .store
                .all_except(&FindingSource::Workspace)
                .chain(&findings);
            let unready = UnreadyStacks::find(all.filter(|it| !is_accepted(snapshot, it)));
            findings
                .iter_mut()
                .for_each(|it| unready.withhold_apply_advice(it));
        }
        self.store.replace(&FindingSource::Workspace, findings);
    }

    fn store_all(&mut self, findings: Vec<(FindingSource, Vec<Finding>)>) {
        for (source, findings) in findings {
            self.store.replace(&source, findings);
        }
    }

    /// Lists each enabled check once for every scope (such as file, stack or workspace) that it
    /// runs in.
    fn scopes(&self) -> impl Iterator<Item = (&'static Check, &'static CheckScope)> {
        self.checks
            .iter()
            .flat_map(|&check| check.scopes().iter().map(move |scope| (check, scope)))
    }

    /// Calls `run` for each scope of each enabled check, and applies the settings to the resulting
    /// findings.
    fn run_checks(
        &self,
        snapshot: &Snapshot,
        run: impl Fn(&CheckScope) -> Vec<Finding>,
    ) -> Vec<Finding> {
        let findings = self.scopes().flat_map(|(_, scope)| run(scope));
        self.apply_settings(snapshot, findings.collect())
    }

    /// Drops the findings that the settings disable. For the rest, applies the configured severity,
    /// adds notes about outdated state, and locates the code that causes them.
    pub(crate) fn apply_settings(
        &self,
        snapshot: &Snapshot,
        mut findings: Vec<Finding>,
    ) -> Vec<Finding> {
        for finding in &mut findings {
            move_to_written_text(snapshot, finding);
        }
        findings.retain(|it| !self.settings.excludes(it) && !is_provider_off(snapshot, it));
        // Run in parallel, because locating a cause evaluates the stack again.
        findings
            .par_iter_mut()
            .with_min_len(16)
            .for_each(|finding| {
                apply_severity(&self.settings, finding);
                if let Some(states) = self.settings.age_limit(finding) {
                    state_age::append_state_age(snapshot, states, finding);
                    state_age::append_published_age(states, finding);
                }
                append_outdated_copies(snapshot, finding);
                if let Some(generator) = snapshot.generator(&finding.location.path) {
                    finding.text.add_caveat(generator.describe());
                }
                add_cause_sites(snapshot, finding);
                name_losses(snapshot, finding);
                withhold_useless_fetch(snapshot, finding);
            });
        findings
    }
}

/// Shifts a finding's locations to account for a text change in `path`. Returns `None` if the
/// change touches the text at the primary location.
fn follow_edit(finding: &Finding, path: &Path, change: TextChange) -> Option<Finding> {
    let follow = |location: &mut Location| {
        if *location.path == *path {
            location.span = change.move_span(location.span)?;
        }
        Some(())
    };
    let mut finding = finding.clone();
    follow(&mut finding.location)?;
    finding
        .text
        .related
        .retain_mut(|related| follow(&mut related.location).is_some());
    finding
        .causes
        .sites
        .retain_mut(|site| follow(&mut site.location).is_some());
    finding
        .causes
        .calls
        .retain_mut(|call| follow(&mut call.location).is_some());
    // Precomputed fixes refer to the old text.
    if matches!(finding.fix_data, FixData::Prepared(_) | FixData::Choices(_)) {
        finding.fix_data = FixData::None;
    }
    Some(finding)
}

/// Returns the text change between two snapshots if existing findings can simply be shifted to
/// match it. That requires a single changed file, few affected stacks, and unchanged row IDs for
/// their resource instances.
fn find_text_edit(
    old: &Snapshot,
    new: &Snapshot,
    diff: &SnapshotDiff,
) -> Option<(Arc<Path>, TextChange)> {
    if diff.files.len() != 1 || diff.stack_list_changed {
        return None;
    }
    let path = diff.files.first()?;
    let keeps_rows = |stack: &StackId| {
        let versions = [old, new].map(|it| it.stacks.plan(*stack).temporary());
        let [old, new] = versions
            .each_ref()
            .map(|it| it.rows.unpack_all().iter().map(|row| &row.address));
        old.len() <= new.len() && old.zip(new).all(|(old, new)| old == new)
    };
    let before = old.source(path)?.text();
    let after = new.source(path)?.text();
    (diff.stacks.len() <= MAX_STACKS_WHILE_TYPING && diff.stacks.iter().all(keeps_rows))
        .then(|| (path.clone(), TextChange::new(before, after)))
}

/// Extends the `edited` files with the rest of each module that no stack uses. No stack's check
/// would notice that one file changes the provider version for the others.
fn list_files_to_recheck(snapshot: &Snapshot, edited: &BTreeSet<Arc<Path>>) -> BTreeSet<Arc<Path>> {
    let module_files = edited.iter().filter(|it| is_module_file(it));
    let mut unused: Vec<_> = module_files.filter_map(|it| it.parent()).collect();
    unused.dedup();
    unused.retain(|it| snapshot.nodes_of_directory(it).is_empty());
    let others = unused.iter().flat_map(|it| list_module_files(snapshot, it));
    others.map(|it| &it.path).chain(edited).cloned().collect()
}

/// Whether a file is checked on its own, in addition to being checked through its stacks.
/// Terragrunt files aren't, because their contents only matter once they reach a unit. Neither are
/// test files, which no apply reads.
fn is_checked_alone(snapshot: &Snapshot, path: &Path) -> bool {
    !is_skipped(snapshot, path)
        && !snapshot.is_terragrunt_file(path)
        && !is_test_file(file_name(path))
}
