//! Works out what a change does by comparing the workspace with its base revision (the *older* one,
//! in the code).
//!
//! ```hcl
//! # events: the change deletes this block. No state is available.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # worker
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! Nothing in the current files shows that the queue ever belonged to `events`. `check --since` and
//! the editor therefore assume that the base revision was applied, which reveals that `worker`
//! loses its queue.
//!
//! The base revision is analyzed like any other edit, so only the stacks that differ are planned
//! again. This happens on a copy, and the current analysis is unaffected until stacks without state
//! are given *assumed state*: what applying the base revision would have written.
//!
//! The old files are supplied through an `Overlay`. No second checkout is needed, and plans cached
//! on the default branch can be reused for the old stacks.

mod absorbed_stacks;
pub(crate) mod affected;
mod applied_edits;
mod assumptions;
mod changed_files;
pub(crate) mod code_losses;
mod collisions;
mod defaults;
pub(crate) mod deployments;
pub(crate) mod environments;
mod equal_blocks;
pub(crate) mod former_objects;
mod former_outputs;
pub(crate) mod missing_modules;
mod pasted_blocks;
mod possible_consumers;
pub(crate) mod possible_sources;
mod relocated_stacks;
pub(crate) mod retirements;
mod searches;
mod shared_objects;
mod successors;
pub(crate) mod touched;
pub(crate) mod unchecked_edits;

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{RowRef, SharedKey, list_losses, loss_key};
use gantrycd_inputs::project::{
    AssumedState, Assumptions, StackId, StackInput, StateAddress, Workspace, locating_arguments,
};
use gantrycd_plan::assumed::ChangeEffect;
use gantrycd_plan::{Action, LazyStack};

use crate::harm::outputs::{find_reviewed_reads, review_reads};
use crate::model::{Retirements, TruncatedSearches};
use crate::snapshot::Snapshot;
use crate::snapshot::bases::BaseRevisions;
use crate::snapshot::diff::SnapshotDiff;
use crate::snapshot::edited_texts::EditedTexts;
use crate::snapshot::revision::Revision;
use crate::snapshot::update::Analyzer;
use assumptions::AssumedStacks;
use defaults::confirm_older_defaults;
use equal_blocks::find_pasted_blocks;
use former_objects::find_former_objects;
use pasted_blocks::find_added_fingerprints;
use possible_consumers::find_assumed_scopes;
use relocated_stacks::find_unmigrated_states;
use retirements::find_retirements;
use successors::{find_successors, has_configuration};

pub use absorbed_stacks::{AbsorbedStack, find_absorbed_stacks};
pub use defaults::list_assumed_defaults;

/// The analysis of the workspace at the base revision, and how it differs from the current one.
#[derive(Clone)]
pub struct OlderSnapshot {
    pub snapshot: Snapshot,
    pub diff: SnapshotDiff,
    pub revision: Arc<Revision>,

    current: Snapshot,
    /// See [`confirm_older_defaults`].
    confirmed: BTreeMap<StackId, Assumptions>,
    /// What the assumed scopes or states have changed in both snapshots.
    rescoped: SnapshotDiff,
    /// The inputs of `snapshot`, kept so that its stacks can be planned again with assumed scopes.
    workspace: Workspace,
    analyzer: Analyzer,
}

impl Analyzer {
    /// Analyzes the workspace with the base revision's files from `overlay`, and compares the
    /// result with the current version.
    pub fn analyze_revision(
        &mut self,
        workspace: &mut Workspace,
        bases: &BaseRevisions,
        overlay: Overlay,
    ) -> OlderSnapshot {
        let (current, _) = self.update(workspace);
        self.start_review();
        let mut workspace = workspace.clone();
        outdate_readers(&current, &mut workspace, &overlay);
        workspace.use_overlay(&overlay);
        let mut analyzer = self.clone();
        let (mut snapshot, mut diff) = analyzer.update(&mut workspace);
        let mut revision = Revision::new(bases, &snapshot, &current, &diff, &overlay);
        let confirmed = confirm_older_defaults(&revision, &current);
        if !confirmed.is_empty() {
            workspace.set_assumptions(confirmed.clone());
            let (planned, further) = analyzer.update(&mut workspace);
            snapshot = planned;
            diff.shared.extend(further.shared);
            revision = Revision::new(bases, &snapshot, &current, &diff, &overlay);
        }
        let reads = find_reviewed_reads(&current, &revision.edited);
        review_reads(&mut snapshot, reads.into(), &mut diff);
        OlderSnapshot {
            snapshot,
            diff,
            revision: revision.into(),

            current,
            confirmed,
            rescoped: SnapshotDiff::default(),
            workspace,
            analyzer,
        }
    }

    /// Assumes that the owners of changed objects share a scope (such as an account) with their
    /// possible consumers, and plans those stacks again in both revisions. Returns `None` if there
    /// are no scopes to assume.
    pub fn assume_scopes(
        &mut self,
        workspace: &mut Workspace,
        older: &OlderSnapshot,
    ) -> Option<OlderSnapshot> {
        let scopes = Some(find_assumed_scopes(older)).filter(|it| !it.is_empty())?;
        let mut scoped = older.clone();
        workspace.set_assumed_scopes(scopes.clone());
        (scoped.current, scoped.rescoped) = self.update(workspace);

        scoped.workspace.set_assumed_scopes(scopes);
        let (mut snapshot, mut diff) = scoped.analyzer.update(&mut scoped.workspace);
        review_reads(
            &mut snapshot,
            older.snapshot.outputs.reviewed.clone(),
            &mut diff,
        );
        scoped.rescoped.add_replanned(&diff);

        let revision = Arc::make_mut(&mut scoped.revision);
        for old in revision
            .edited
            .values_mut()
            .chain(revision.deleted.values_mut())
        {
            *old = snapshot.stacks.get_lazy(old.id).unwrap_or(old).clone();
        }
        revision.added = find_added_fingerprints(
            &snapshot,
            &scoped.current,
            &older.diff.stacks,
            &revision.successors,
        );
        scoped.snapshot = snapshot;
        Some(scoped)
    }

    /// Analyzes the current workspace on the assumption that the base revision was applied. The
    /// returned snapshot includes the `Revision`.
    pub fn assume_applied(
        &mut self,
        workspace: &mut Workspace,
        older: &OlderSnapshot,
    ) -> (Snapshot, SnapshotDiff) {
        let mut assumed = AssumedStacks::for_edited_stacks(older);
        workspace.set_assumptions(assumed.all.clone());
        assumed.add_users(&self.fork().update(workspace).0);
        // This second update reuses the plans of the edited stacks.
        workspace.set_assumptions(assumed.all);
        let (mut snapshot, mut diff) = self.update(workspace);
        diff.add_replanned(&older.rescoped);
        snapshot.revision = Some(Arc::new(Revision {
            truncated_assumptions: older.find_truncated_searches(),
            retirements: find_retirements(
                &older.revision,
                &older.snapshot,
                &older.current,
                &snapshot,
            ),
            ..Revision::clone(&older.revision)
        }));
        snapshot.query_cache = Arc::default();
        review_reads(
            &mut snapshot,
            older.snapshot.outputs.reviewed.clone(),
            &mut diff,
        );
        snapshot
            .query_cache
            .get_or_compute(|| find_former_objects(older, &snapshot));
        // The impact of a lost object depends on the base revision, so recheck all losses.
        let losses = list_losses(&snapshot.claims);
        diff.shared
            .extend(losses.map(|(owner, _)| loss_key(&snapshot.claims, owner)));
        // The same goes for the help text about a shared state or object that the change has
        // touched.
        diff.shared.extend(
            older
                .diff
                .shared
                .iter()
                .filter(|key| matches!(key, SharedKey::State(_) | SharedKey::Object(_)))
                .cloned(),
        );
        (snapshot, diff)
    }
}

impl Revision {
    fn new(
        bases: &BaseRevisions,
        older: &Snapshot,
        current: &Snapshot,
        diff: &SnapshotDiff,
        overlay: &Overlay,
    ) -> Self {
        let successors = find_successors(
            Versions {
                old: older,
                new: current,
            },
            &diff.stacks,
        );
        let mut edited = BTreeMap::new();
        let mut abandoned_states = BTreeMap::new();
        let mut deleted = BTreeMap::new();
        let mut unresolved_backends = Vec::new();
        for (&id, &successor) in &successors {
            if successor.is_none() {
                deleted.extend(older.stacks.get_lazy(id).map(|old| (id, old.clone())));
            }
            let old = older.stacks.lazy(id);
            let new = successor.map(|id| current.stacks.lazy(id));
            edited.extend(
                new.filter(|it| is_edited(old, it, overlay))
                    .map(|it| it.id)
                    .zip(older.stacks.get_lazy(id).cloned()),
            );
            unresolved_backends.extend(new.filter(|it| may_move_state(old, it)).map(|it| it.id));
            let is_dropped_by_both_sides = |address: &StateAddress| {
                new.is_none_or(|new| new.find_state_address().is_some_and(|it| it != *address))
            };
            let address = old.find_state_address().filter(is_dropped_by_both_sides);
            abandoned_states.extend(address.map(|address| (address, id)));
        }
        // The base revision may know a new stack's name from its cached state, which is the same in
        // both revisions, or from another stack that has moved away.
        let existed = |id: &StackId| {
            older.stacks.get_lazy(*id).is_some()
                && (!diff.stacks.contains(id)
                    || !has_configuration(current.stacks.lazy(*id))
                    || successors.get(id) == Some(&Some(*id)))
        };
        let mut added_stacks: Vec<_> = current.stacks.ids().collect();
        added_stacks.retain(|id| !existed(id) && !edited.contains_key(id));
        let mut edited_files = EditedTexts::default();
        for path in overlay.paths() {
            let old = older.file(path).cloned();
            let new = current.file(path).cloned();
            edited_files.insert(&path.into(), old, new);
        }
        let mut truncated_paste_searches = TruncatedSearches::default();
        let mut revision = Self {
            bases: bases.clone(),
            added_stacks,
            edited_files,
            overlay: overlay.clone(),
            older_sources: older.sources.clone(),
            unresolved_backends,
            older_unused: older.unused_directories.clone(),
            added: find_added_fingerprints(older, current, &diff.stacks, &successors),
            pasted: find_pasted_blocks(
                older,
                current,
                &diff.stacks,
                &successors,
                &mut truncated_paste_searches,
            ),
            truncated_paste_searches,
            truncated_assumptions: TruncatedSearches::default(),
            retirements: Retirements::default(),
            successors,
            edited,
            deleted,
            abandoned_states,
            inherited_states: Vec::new(),
        };
        revision.inherited_states = find_unmigrated_states(&revision, older, current, &diff.stacks);
        revision
    }
}

/// Marks the stacks that read a file in the overlay as changed. On their own, stacks only notice
/// changes to files on disk.
pub(crate) fn outdate_readers(snapshot: &Snapshot, workspace: &mut Workspace, overlay: &Overlay) {
    let readers = snapshot.stacks.iter_lazy().filter(|it| {
        it.reads_from(overlay) || overlay.has_version(&it.directory.join(".terraform.lock.hcl"))
    });
    workspace
        .pending_changes
        .stacks
        .extend(readers.map(|it| it.id));
}

impl OlderSnapshot {
    /// Returns how this snapshot differs from the current workspace without any assumptions,
    /// including the stacks that were replanned with assumed scopes.
    pub fn diff_with_scopes(&self) -> SnapshotDiff {
        let mut diff = self.diff.clone();
        diff.add_replanned(&self.rescoped);
        diff
    }

    /// Gives the base revision the same assumed states as the `reviewed` snapshot. A conflict that
    /// only those states reveal then shows up in both.
    pub fn with_assumed_states(&self, reviewed: &Snapshot) -> Self {
        let mut assumptions = self.confirmed.clone();
        for stack in reviewed.stacks.iter_lazy() {
            if let Some(state) = &stack.assumed
                && let Some(Versions { old, .. }) = self.find_versions(stack.id)
            {
                let assumed = Assumptions {
                    state: Some(AssumedState::clone(state)),
                    used_defaults: stack.input_variables.used_defaults.clone(),
                };
                assumptions.insert(old.id, assumed);
            }
        }
        let mut assumed = self.clone();
        assumed.workspace.set_assumptions(assumptions);
        let (mut snapshot, mut diff) = assumed.analyzer.update(&mut assumed.workspace);
        review_reads(
            &mut snapshot,
            self.snapshot.outputs.reviewed.clone(),
            &mut diff,
        );
        assumed.rescoped.add_replanned(&diff);
        assumed.snapshot = snapshot;
        assumed
    }

    fn find_effect(&self, stacks: Versions<&LazyStack>) -> ChangeEffect {
        ChangeEffect::find(stacks, &self.snapshot.registry, |plan| {
            self.analyzer.keep_reviewed_plan(plan)
        })
    }

    /// Whether a resource instance in the state matches the current configuration but not the base
    /// revision's. This means that the change has already been applied, and the instance doesn't
    /// belong to the base revision.
    pub fn is_already_applied_edit(&self, row: RowRef) -> bool {
        let stacks = [&self.snapshot, &self.current].map(|it| it.stacks.get_lazy(row.stack));
        let [Some(old), Some(new)] = stacks else {
            return false;
        };
        let fits_only_today = || {
            let before = &old.force().rows[row.row];
            let after = &new.force().rows[row.row];
            after.resource_id.is_some()
                && (before.resource_id.is_none()
                    || matches!(
                        before.change.action,
                        Action::Destroy | Action::Replace | Action::Rename
                    ) && matches!(after.change.action, Action::Keep | Action::Update))
        };
        // A local state file moves along with its directory.
        let is_moved = !has_configuration(old) && self.revision.predecessor(row.stack).is_some();
        self.diff.stacks.contains(&row.stack)
            && !is_moved
            && old.has_same_state(new)
            && row.row.index() < old.record_count()
            && !old.has_same_changes(new)
            && fits_only_today()
    }
}

/// Whether a stack's backend or directory has changed while one of its two state addresses is
/// unknown, so that we can't tell whether it still uses the same state.
fn may_move_state(old: &LazyStack, new: &LazyStack) -> bool {
    let locate = |stack: &LazyStack| {
        let backend = stack.backend.as_ref()?;
        let names = locating_arguments(&backend.kind);
        let mut arguments = backend.arguments.clone();
        arguments.retain(|name, _| names.is_empty() || names.contains(&&**name));
        Some((backend.kind.clone(), arguments))
    };
    [old, new]
        .iter()
        .any(|it| it.find_state_address().is_none())
        && (locate(old) != locate(new) || old.directory != new.directory)
}

fn is_edited(old: &LazyStack, new: &LazyStack, overlay: &Overlay) -> bool {
    let modules = |stack: &StackInput| {
        let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
        nodes.map(|node| node.module.digest()).collect::<Vec<_>>()
    };
    modules(old) != modules(new) || has_other_inputs(old, new, overlay)
}

/// Whether a stack's Terragrunt unit, variables or data files differ between its two versions.
fn has_other_inputs(old: &LazyStack, new: &LazyStack, overlay: &Overlay) -> bool {
    old.unit != new.unit || old.input_variables != new.input_variables || new.reads_from(overlay)
}
