//! Compares the workspace with an older revision of itself.
//!
//! ```hcl
//! # events: the change deletes this block. No state is available.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # worker
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! Today's files do not show that the queue ever belonged to `events`. So `check --since` and the
//! editor assume that the older revision was applied, and find that `worker` loses its queue.
//!
//! The older revision is analysed like an edit, so only the stacks that differ are planned again.
//! The current analysis stays as it is, until some of its stacks get assumptions in place of a
//! state.
//!
//! An `Overlay` has the older files. So no second checkout is needed, and the cache of the default
//! branch has the older stacks.

mod absorbed_stacks;
mod assumptions;
pub(crate) mod bases;
mod changed_files;
mod collisions;
mod defaults;
pub(crate) mod deployments;
mod equal_blocks;
pub(crate) mod former_objects;
mod former_outputs;
mod heirs;
pub(crate) mod missing_modules;
mod origins;
mod orphans;
mod pasted_blocks;
mod possible_consumers;
pub(crate) mod retirements;
mod searches;
mod shared_objects;
mod successors;
pub(crate) mod touched;
pub(crate) mod unchecked_edits;
mod unwritten_readers;

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{RowRef, SharedKey, list_losses, loss_key};
use gantrycd_identity::Address;
use gantrycd_inputs::project::{
    Assumptions, StackId, StackInput, StateAddress, Workspace, locating_arguments,
};
use gantrycd_plan::assumed::ChangeEffect;
use gantrycd_plan::moves::MoveSign;
use gantrycd_plan::{Action, LazyStack, PendingImport};

use crate::harm::outputs::{find_reviewed_reads, review_reads};
use crate::snapshot::edited_texts::EditedTexts;
use crate::snapshot::overview::Overview;
use crate::{AbandonedState, Analyzer, CutSearches, Snapshot, SnapshotDiff};
use assumptions::AssumedStacks;
use bases::BaseRevisions;
use defaults::confirm_older_defaults;
use equal_blocks::{PastedBlocks, find_pasted_blocks};
use former_objects::{FormerObject, find_former_objects};
use heirs::find_inherited_states;
use orphans::{OrphanedUse, find_orphaned_uses, find_stacks_without_ids};
use pasted_blocks::{AddedSigns, find_added_signs};
use possible_consumers::find_assumed_scopes;
use retirements::find_retirements;
use successors::{find_successors, has_configuration};

pub use absorbed_stacks::{AbsorbedStack, find_absorbed_stacks};

/// The differences between the stacks of an older revision and those of the workspace.
#[derive(Clone)]
pub struct Revision {
    pub bases: BaseRevisions,
    /// Today's id of each older stack that may differ. `None` if it was deleted.
    successors: BTreeMap<StackId, Option<StackId>>,
    /// The older version of each stack whose configuration or variables have changed, by today's
    /// id.
    pub(super) edited: BTreeMap<StackId, Arc<LazyStack>>,
    /// The older stacks without a successor.
    deleted: BTreeMap<StackId, Arc<LazyStack>>,
    /// The stacks that the revision lacks.
    pub(super) added_stacks: Vec<StackId>,
    pub(crate) edited_files: EditedTexts,
    /// The older version of each changed file.
    overlay: Overlay,
    /// The stacks whose state location was edited, and is incomplete in one of the versions.
    unresolved_backends: Vec<StackId>,
    /// The state addresses that stacks have certainly given up, each with the older id.
    abandoned_states: BTreeMap<StateAddress, StackId>,
    /// Those of these states whose configuration lives on at another address.
    pub(super) inherited_states: Vec<AbandonedState>,
    added: AddedSigns,
    pub(super) pasted: PastedBlocks,
    /// The stacks whose blocks `pasted` may lack.
    pub(crate) cut_pastes: CutSearches,
    pub orphaned_uses: Vec<OrphanedUse>,
    /// The deleted stacks that have objects with unknown ids, so that their users are unknown too.
    pub(super) deleted_without_ids: Vec<StackId>,
}

/// The workspace with the files of an older revision.
#[derive(Clone)]
pub struct OlderSnapshot {
    pub snapshot: Snapshot,
    pub diff: SnapshotDiff,
    pub revision: Arc<Revision>,

    current: Snapshot,
    /// See [`confirm_older_defaults`].
    confirmed: BTreeMap<StackId, Assumptions>,
    /// What assumed scopes have changed in both snapshots.
    rescoped: SnapshotDiff,
    /// The inputs of `snapshot`, for planning its stacks again with assumed scopes.
    workspace: Workspace,
    analyzer: Analyzer,
}

impl Analyzer {
    /// Analyses the workspace with the older versions of some files.
    pub fn analyse_revision(
        &mut self,
        workspace: &mut Workspace,
        bases: &BaseRevisions,
        overlay: Overlay,
    ) -> OlderSnapshot {
        let (current, _) = self.update(workspace);
        self.start_review();
        let mut workspace = workspace.clone();
        current.outdate_readers(&mut workspace, &overlay);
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

    /// Plans the owners of the changed objects and their possible consumers again, in both
    /// revisions, with the scopes that they are assumed to share. Returns `None` if there are none.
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
        revision.added = find_added_signs(
            &snapshot,
            &scoped.current,
            &older.diff.stacks,
            &revision.successors,
        );
        revision.orphaned_uses = find_orphaned_uses(revision, &snapshot, &scoped.current);
        scoped.snapshot = snapshot;
        Some(scoped)
    }

    /// Assumes that the older revision was applied.
    pub fn assume_applied(
        &mut self,
        workspace: &mut Workspace,
        older: &OlderSnapshot,
    ) -> (Snapshot, SnapshotDiff) {
        let mut assumed = AssumedStacks::for_edited_stacks(older);
        workspace.set_assumptions(assumed.all.clone());
        assumed.add_users(&self.fork().update(workspace).0);
        // This reuses the plans of the edited stacks.
        workspace.set_assumptions(assumed.all);
        let (mut snapshot, mut diff) = self.update(workspace);
        diff.add_replanned(&older.rescoped);
        snapshot.revision = Some(older.revision.clone());
        let retirements =
            find_retirements(&older.revision, &older.snapshot, &older.current, &snapshot);
        snapshot.overview = Overview::for_revision(older.find_cuts(), retirements).into();
        review_reads(
            &mut snapshot,
            older.snapshot.outputs.reviewed.clone(),
            &mut diff,
        );
        _ = snapshot
            .overview
            .former_objects
            .set(find_former_objects(older, &snapshot));
        // The harm of a loss depends on the revision.
        let losses = list_losses(&snapshot.claims);
        diff.shared
            .extend(losses.map(|(owner, _)| loss_key(&snapshot.claims, owner)));
        // So does the help for a shared state or object that the change has touched.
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
            let is_given_up = |address: &StateAddress| {
                new.is_none_or(|new| new.find_state_address().is_some_and(|it| it != *address))
            };
            let address = old.find_state_address().filter(is_given_up);
            abandoned_states.extend(address.map(|address| (address, id)));
        }
        let mut added_stacks: Vec<_> = current.stacks.ids().collect();
        added_stacks.retain(|id| older.stacks.get_lazy(*id).is_none() && !edited.contains_key(id));
        let mut edited_files = EditedTexts::default();
        for path in overlay.paths() {
            let old = older.file(path).cloned();
            let new = current.file(path).cloned();
            edited_files.insert(&path.into(), old, new);
        }
        let mut cut_pastes = CutSearches::default();
        let mut revision = Self {
            bases: bases.clone(),
            added_stacks,
            edited_files,
            overlay: overlay.clone(),
            unresolved_backends,
            added: find_added_signs(older, current, &diff.stacks, &successors),
            pasted: find_pasted_blocks(older, current, &diff.stacks, &successors, &mut cut_pastes),
            cut_pastes,
            successors,
            edited,
            deleted,
            abandoned_states,
            inherited_states: Vec::new(),
            orphaned_uses: Vec::new(),
            deleted_without_ids: Vec::new(),
        };
        revision.inherited_states = find_inherited_states(&revision, older, current, &diff.stacks);
        revision.orphaned_uses = find_orphaned_uses(&revision, older, current);
        revision.deleted_without_ids = find_stacks_without_ids(&revision, older);
        revision
    }

    /// Today's id of an older stack. `None` if it was deleted.
    pub fn successor(&self, older: StackId) -> Option<StackId> {
        self.successors.get(&older).copied().unwrap_or(Some(older))
    }

    /// The older version of a stack that the change deletes.
    pub fn find_deleted(&self, id: StackId) -> Option<&Arc<LazyStack>> {
        self.deleted.get(&id)
    }

    /// Whether the change edits the configuration or the variables of a stack, or adds it.
    pub fn edits(&self, stack: StackId) -> bool {
        self.edited.contains_key(&stack) || self.added_stacks.contains(&stack)
    }

    /// The older stacks that have no successor.
    pub fn deleted_stacks(&self) -> impl Iterator<Item = StackId> {
        self.deleted.keys().copied()
    }

    /// The stacks that have the configuration of an older stack now.
    pub fn heirs(&self, older: StackId) -> Vec<StackId> {
        match self.inherited_states.iter().find(|it| it.former == older) {
            Some(state) => state.heirs.clone(),
            None => self.successor(older).into_iter().collect(),
        }
    }

    /// Today's id of a stack that had this name, if the change has touched it.
    pub fn successor_by_name(&self, name: &str) -> Option<StackId> {
        *self.successors.get(&StackId::new(name))?
    }

    /// Whether the change adds a resource with this sign, such as the hash of its id, to a stack.
    pub(super) fn adds(&self, stack: StackId, sign: &MoveSign) -> bool {
        self.added.get(sign).is_some_and(|it| it.contains(&stack))
    }

    /// The older stack that had a state address, and has certainly given it up.
    pub fn former_owner(&self, address: &StateAddress) -> Option<StackId> {
        self.abandoned_states.get(address).copied()
    }
}

impl Snapshot {
    /// Marks the stacks that read a file of the overlay as changed. A stack notices by itself only
    /// if the disk changes a file that it reads.
    pub(crate) fn outdate_readers(&self, workspace: &mut Workspace, overlay: &Overlay) {
        let readers = self.stacks.iter_lazy().filter(|it| it.reads_from(overlay));
        workspace
            .pending_changes
            .stacks
            .extend(readers.map(|it| it.id));
    }

    /// The objects of the older revision whose users are harmed, although no plan shows it. The
    /// list is empty without a revision.
    pub fn former_objects(&self) -> &[FormerObject] {
        self.overview
            .former_objects
            .get()
            .map_or(&[], Vec::as_slice)
    }

    /// Whether the change since the revision adds an import or its resource.
    pub fn is_import_added(
        &self,
        stack: StackId,
        address: &Address,
        import: &PendingImport,
    ) -> bool {
        let by_id = import.id.iter().map(|id| MoveSign::for_import(address, id));
        let mut signs = by_id.chain([MoveSign::for_block(address)]);
        let revision = self.revision.as_ref();
        revision.is_some_and(|revision| signs.any(|sign| revision.adds(stack, &sign)))
    }
}

impl OlderSnapshot {
    /// How the snapshot differs from today's workspace without any assumption.
    pub fn diff_with_scopes(&self) -> SnapshotDiff {
        let mut diff = self.diff.clone();
        diff.add_replanned(&self.rescoped);
        diff
    }

    fn find_effect(&self, stacks: Versions<&LazyStack>) -> ChangeEffect {
        ChangeEffect::find(stacks, &self.snapshot.registry, |plan| {
            self.analyzer.keep_reviewed_plan(plan)
        })
    }

    /// Whether only the change gives a recorded row its block or its object. The user has then
    /// applied it already, and the row does not belong to the older revision.
    pub fn is_applied_later(&self, row: RowRef) -> bool {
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
        // A local state moves with its directory.
        let mut successors = self.revision.successors.values();
        let is_moved = !has_configuration(old) && successors.any(|it| *it == Some(row.stack));
        self.diff.stacks.contains(&row.stack)
            && !is_moved
            && old.has_same_state(new)
            && row.row.index() < old.record_count()
            && !old.has_same_changes(new)
            && fits_only_today()
    }
}

/// Whether the backend points elsewhere now, and an unknown part hides which state that is.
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

/// Whether the unit, the variables or the data files of a stack differ between its versions.
fn has_other_inputs(old: &LazyStack, new: &LazyStack, overlay: &Overlay) -> bool {
    old.unit != new.unit || old.input_variables != new.input_variables || new.reads_from(overlay)
}
