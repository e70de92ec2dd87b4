//! Runs the checks and updates their findings after an edit.
//!
//! An edit causes only these to be checked again: changed files, stacks that were analysed again,
//! and the objects and states that they share. The result is the same as that of a full run.
//!
//! For example, a key press in `bucket = "acme-logs"` checks that file and its stacks at once. The
//! search for another stack with the new name waits until the user pauses.

use std::cell::LazyCell;
use std::collections::{BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{
    Interrupt, MAX_ACTIVE_STACKS, Snapshot, SnapshotDiff, UNFINISHED_MOVE, find_configured_losses,
    find_conflicts, is_skipped, known_configured_losses, prepare_users,
};
use gantrycd_base::files::file_name;
use gantrycd_base::text::TextChange;
use gantrycd_claims::{SharedKey, shared_keys};
use gantrycd_inputs::config::is_test_file;
use gantrycd_inputs::project::{StackId, is_editable, is_same_arc};
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;
use rayon::prelude::*;
use rustc_hash::FxHashSet;

use super::allow::is_accepted;
use super::finding_cache::FindingCache;
use super::finding_store::{FindingSource, FindingStore, FindingsByFile};
use super::moved_objects::share_help_of_moves;
use super::settings::{MergedSettings, apply_severity, is_provider_off};
use super::shared_files::join_links;
use crate::evidence::outdated_copies::{append_outdated_copies, find_former_owner};
use crate::evidence::sites::add_cause_sites;
use crate::evidence::state_age;
use crate::fixes::generated_code::{add_related_unit, move_to_written_text};
use crate::model::stack_findings::{MergedFindings, Reporter};
use crate::model::{Check, CheckScope, Finding, FixData, StackFindings};
use crate::remedies::UnreadyStacks;
use crate::rules::inputs::{syntax, unreadable_file};
use crate::rules::stacks::breaks_reader;

/// A finding that needs more stacks than this is not recomputed before the user stops typing.
const MAX_STACKS_WHILE_TYPING: usize = 32;

/// Runs the checks on a workspace, and keeps their findings current after each change.
#[derive(Clone)]
pub struct CheckRunner {
    settings: MergedSettings,
    /// The checks that the settings leave on.
    checks: Vec<&'static Check>,
    cache: Option<FindingCache>,
    store: FindingStore,
    merged: MergedFindings,
    /// Objects and states that changed since the last [`Self::update_cross_stack`].
    pending_keys: BTreeSet<SharedKey>,
    /// The stacks that changed since then. Evaluating their arguments would delay each key press.
    pending_stacks: BTreeSet<StackId>,
    /// The snapshot of the last update.
    snapshot: Snapshot,
    /// After it has stopped an update, the findings are useless.
    pub interrupt: Interrupt,
}

impl CheckRunner {
    /// Runs all checks. `editor` are the settings of an editor, which override `gantrycd.hcl`.
    pub fn new(snapshot: &Snapshot, editor: &Settings) -> Self {
        Self::empty(snapshot, editor).check_all(snapshot)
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

    /// Checks only the objects, keys, states and moves for which a stack is to blame.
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

    /// Checks some files, and each stack alone. Leaves out the findings that further stacks could
    /// change.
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
            cache: None,
            store: FindingStore::default(),
            merged: MergedFindings::default(),
            pending_keys: BTreeSet::new(),
            pending_stacks: BTreeSet::new(),
            snapshot: snapshot.clone(),
            interrupt: Interrupt::default(),
        }
    }

    /// The findings of `check`, sorted by file and location.
    pub fn into_vec(self) -> Vec<Finding> {
        let all: Vec<_> = self.by_file().all_shared().cloned().collect();
        let snapshot = self.snapshot.clone();
        // Dropping `self` leaves one `Arc` for each finding, so none is cloned.
        drop(self);
        let mut findings = all.into_iter().map(Arc::unwrap_or_clone).collect();
        join_links(&snapshot, &mut findings);
        share_help_of_moves(&mut findings);
        findings
    }

    /// Updates the findings after an edit, except those that need several stacks: these may change
    /// with every letter of an id, and wait for [`Self::update_cross_stack`]. Those
    /// already shown in an edited file are updated here, because the edit may have moved or fixed
    /// them.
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
        // Any finding can name the age of a state that is too old.
        let has_other_age = diff.renewed.iter().any(|id| {
            let versions = [&self.snapshot, snapshot].map(|it| it.stacks.get_lazy(*id));
            versions
                .iter()
                .flatten()
                .any(|stack| settings.is_old(stack))
        });
        if has_other_age || !settings.has_same_checks(&self.settings) {
            let empty = Self::empty(snapshot, editor);
            let before = std::mem::replace(self, empty.check_all(snapshot));
            self.store.mark_differences(before.store);
        } else {
            if !is_same_arc(self.snapshot.cache.as_ref(), snapshot.cache.as_ref()) {
                self.cache = FindingCache::new(snapshot, &self.checks);
            }
            if !diff.renewed.is_empty() {
                self.update_former_owners(snapshot);
            }
            if diff.stack_list_changed {
                // The findings of a file depend on the stacks that exist and use it.
                self.check_all_files(snapshot);
            }
            self.check_files(snapshot, diff.files.iter().cloned());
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

    /// Checks destroyed objects again after a fetch, because their note depends on which of two
    /// states was fetched first.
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

    /// Updates the findings between stacks that an edited file shows. A finding that needs many
    /// stacks only moves with the text. So a key press costs the same in any workspace.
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

    /// Updates the findings that need several stacks.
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

    /// The findings of each file.
    pub fn by_file(&self) -> &FindingsByFile {
        &self.store.by_file
    }

    /// The files whose findings changed or moved since the last call.
    pub fn take_changed(&mut self) -> BTreeSet<Arc<Path>> {
        let changed = self.store.take_changed();
        // A file also shows the findings of its links.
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

    /// Checks single files without their stacks. These findings count only for code that no stack
    /// evaluates.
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
                // The parsed bodies of that many stacks would need too much memory.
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
        // A review decides this later, once it has settled the severities.
        if snapshot.revision.is_none() && findings.iter().any(Finding::advises_apply) {
            let all = self
                .store
                .all_except(&FindingSource::Workspace)
                .chain(&findings);
            let unready = UnreadyStacks::find(all.filter(|it| !is_accepted(snapshot, it)));
            findings.iter_mut().for_each(|it| unready.hold_back(it));
        }
        self.store.replace(&FindingSource::Workspace, findings);
    }

    fn store_all(&mut self, findings: Vec<(FindingSource, Vec<Finding>)>) {
        for (source, findings) in findings {
            self.store.replace(&source, findings);
        }
    }

    /// Each scope of each enabled check.
    fn scopes(&self) -> impl Iterator<Item = (&'static Check, &'static CheckScope)> {
        self.checks
            .iter()
            .flat_map(|&check| check.scopes().iter().map(move |scope| (check, scope)))
    }

    /// Calls `run` with each enabled check and applies the settings to what it finds.
    fn run_checks(
        &self,
        snapshot: &Snapshot,
        run: impl Fn(&CheckScope) -> Vec<Finding>,
    ) -> Vec<Finding> {
        let findings = self.scopes().flat_map(|(_, scope)| run(scope));
        self.apply_settings(snapshot, findings.collect())
    }

    /// Drops the findings that the settings turn off. Gives the others their severity, the notes
    /// about their states, and their cause sites.
    pub(crate) fn apply_settings(
        &self,
        snapshot: &Snapshot,
        mut findings: Vec<Finding>,
    ) -> Vec<Finding> {
        for finding in &mut findings {
            move_to_written_text(snapshot, finding);
        }
        findings.retain(|it| !self.settings.excludes(it) && !is_provider_off(snapshot, it));
        // The search for a cause evaluates the stack again.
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
            });
        findings
    }
}

/// Moves the locations of a finding with an edit of a file. Returns `None` if the edit changed the
/// text of its location.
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
    // A prepared fix belongs to the old text.
    if matches!(finding.fix_data, FixData::Prepared(_) | FixData::Choices(_)) {
        finding.fix_data = FixData::None;
    }
    Some(finding)
}

/// The edit between two snapshots, if it changes one file and all rows keep their numbers.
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

/// Whether a file is also checked without its stacks. Text in a Terragrunt file counts only if it
/// reaches a unit. No apply reads a test file.
fn is_checked_alone(snapshot: &Snapshot, path: &Path) -> bool {
    !is_skipped(snapshot, path)
        && !snapshot.is_terragrunt_file(path)
        && !is_test_file(file_name(path))
}
