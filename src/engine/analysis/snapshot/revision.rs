//! Records which stacks a change edits, adds, moves and deletes, compared with the base revision.
//! The crate's top-level `revision` module computes this.
//!
//! A stack's ID can differ between the revisions, for example when its directory moves. The current
//! version of a base revision's stack is called its *successor*.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{InputSources, StackId, StateAddress, UnusedDirectory};
use gantrycd_plan::moves::{MoveFingerprint, PastedBlock, select_declared};
use gantrycd_plan::{GapReason, LazyStack};

use crate::model::{AbandonedState, Retirements, TruncatedSearches};
use crate::snapshot::bases::BaseRevisions;
use crate::snapshot::edited_texts::EditedTexts;

/// The differences between the stacks in the base revision and those in the current workspace.
#[derive(Clone)]
pub struct Revision {
    pub bases: BaseRevisions,
    /// Maps each of the base revision's stacks that may have changed to its current ID, or to
    /// `None` if it was deleted.
    pub(crate) successors: BTreeMap<StackId, Option<StackId>>,
    /// The base version of each stack whose configuration or variables have changed, keyed by
    /// current ID.
    pub(crate) edited: BTreeMap<StackId, Arc<LazyStack>>,
    /// The base revision's stacks that have no successor.
    pub(crate) deleted: BTreeMap<StackId, Arc<LazyStack>>,
    /// The current stacks that don't exist in the base revision.
    pub(crate) added_stacks: Vec<StackId>,
    pub(crate) edited_files: EditedTexts,
    /// The base revision's version of each changed file.
    pub(crate) overlay: Overlay,
    /// The base revision's variable files and settings.
    pub(crate) older_sources: Arc<InputSources>,
    /// The stacks whose backend or directory changed, but whose state address isn't fully known in
    /// at least one revision.
    pub(crate) unresolved_backends: Vec<StackId>,
    /// The base revision's directories that were neither a stack nor used by one.
    pub(crate) older_unused: Arc<[UnusedDirectory]>,
    /// The state addresses that a stack has certainly stopped using, each with that stack's ID in
    /// the base revision.
    pub(crate) abandoned_states: BTreeMap<StateAddress, StackId>,
    /// The abandoned states whose configuration still exists, but at a different state address.
    pub(crate) inherited_states: Vec<AbandonedState>,
    pub(crate) added: AddedFingerprints,
    pub(crate) pasted: PastedBlocks,
    /// The stacks for which a limit truncated the search for `pasted` blocks.
    pub(crate) truncated_paste_searches: TruncatedSearches,
    /// The exceeded limits that may have kept objects out of the assumed states.
    pub(crate) truncated_assumptions: TruncatedSearches,
    pub(crate) retirements: Retirements,
}

impl Revision {
    /// Whether a deleted stack has no state, and its configuration doesn't reveal its state address
    /// or all of its object IDs, so that some of its consumers can't be found.
    pub(crate) fn hides_consumers(&self, deleted: &LazyStack) -> bool {
        let mut gaps = deleted.outline.coverage.gaps.keys();
        deleted.state.is_none()
            && deleted.completeness.is_deployed()
            && self.relocated_stacks(deleted.id).is_empty()
            && (deleted.address_gap().is_some()
                || gaps.any(|reason| *reason != GapReason::UnsupportedProvider))
    }

    /// Returns the current ID of a stack from the base revision, or `None` if it was deleted.
    pub fn successor(&self, older: StackId) -> Option<StackId> {
        self.successors.get(&older).copied().unwrap_or(Some(older))
    }

    /// Returns the base revision's ID of a current stack that may have changed, or `None` if the
    /// stack is new.
    pub(crate) fn predecessor(&self, id: StackId) -> Option<StackId> {
        // Most stacks keep their ID, so try that before searching.
        let same = self.successors.get_key_value(&id);
        let mut pairs = same.into_iter().chain(&self.successors);
        Some(*pairs.find(|(_, new)| **new == Some(id))?.0)
    }

    /// Returns the base version of a stack that the change deletes.
    pub fn find_deleted(&self, id: StackId) -> Option<&Arc<LazyStack>> {
        self.deleted.get(&id)
    }

    /// Returns the base version of a current stack whose configuration or variables have changed.
    pub fn find_edited(&self, id: StackId) -> Option<&Arc<LazyStack>> {
        self.edited.get(&id)
    }

    /// Whether the change adds a stack, or edits its configuration or variables.
    pub fn edits(&self, stack: StackId) -> bool {
        self.edited.contains_key(&stack) || self.added_stacks.contains(&stack)
    }

    /// Whether the change may point a current stack at another state address.
    pub fn may_move_state(&self, stack: StackId) -> bool {
        let mut former = self.abandoned_states.values();
        self.unresolved_backends.contains(&stack)
            || former.any(|old| self.successor(*old) == Some(stack))
    }

    /// Returns the base revision's stacks that the change deletes.
    pub fn deleted_stacks(&self) -> impl Iterator<Item = StackId> {
        self.deleted.keys().copied()
    }

    /// Returns the current stacks that have taken over the configuration of stack `older` from the
    /// base revision. Unless its state was left behind, that is just its successor.
    pub fn relocated_stacks(&self, older: StackId) -> Vec<StackId> {
        match self.inherited_states.iter().find(|it| it.former == older) {
            Some(state) => state.relocated_stacks.clone(),
            None => self.successor(older).into_iter().collect(),
        }
    }

    /// Returns the current ID of the stack that had this name in the base revision. Returns `None`
    /// if the change deletes the stack or doesn't touch it.
    pub fn successor_by_name(&self, name: &str) -> Option<StackId> {
        *self.successors.get(&StackId::new(name))?
    }

    /// Whether the change adds a resource with this fingerprint, such as the hash of its ID, to
    /// `stack`.
    pub(crate) fn adds(&self, stack: StackId, fingerprint: &MoveFingerprint) -> bool {
        self.added
            .get(fingerprint)
            .is_some_and(|it| it.contains(&stack))
    }

    /// Returns the base revision's stack that used a state address and has certainly stopped using
    /// it.
    pub fn former_owner(&self, address: &StateAddress) -> Option<StackId> {
        self.abandoned_states.get(address).copied()
    }

    /// Whether the change adds a stack that isn't just an existing stack under a new name.
    pub fn is_new_stack(&self, stack: StackId) -> bool {
        self.added_stacks.contains(&stack) && self.predecessor(stack).is_none()
    }

    /// Whether the change points an existing stack at a different state.
    pub fn edits_address(&self, stack: &LazyStack) -> bool {
        self.edited.get(&stack.id).is_some_and(|old| {
            old.find_state_address() != stack.find_state_address()
                || old.workspace_pattern() != stack.workspace_pattern()
        })
    }

    /// Returns those of `addresses` that the base revision also declares, with the same object name
    /// and import ID.
    pub(crate) fn select_older_resources<'a>(
        &self,
        stack: &LazyStack,
        addresses: impl Iterator<Item = &'a Address>,
    ) -> BTreeSet<&'a Address> {
        if self.is_new_stack(stack.id) {
            return BTreeSet::new();
        }
        let Some(old) = self.edited.get(&stack.id) else {
            return addresses.collect();
        };
        let mut older = select_declared(&old.evaluation_context(), addresses);
        for (fingerprint, address) in stack.force().arriving_fingerprints() {
            if self.adds(stack.id, &fingerprint) {
                older.remove(address);
            }
        }
        older
    }
}

/// For each `MoveFingerprint`, the stacks to which the change adds a resource with that
/// fingerprint.
pub(crate) type AddedFingerprints = BTreeMap<MoveFingerprint, BTreeSet<StackId>>;

/// The blocks that may have been cut from one stack and pasted into another, most similar first.
/// The key holds the current IDs of the source and destination stacks, except that a deleted stack
/// keeps its ID from the base revision.
pub(crate) type PastedBlocks = BTreeMap<(StackId, StackId), Vec<PastedBlock>>;
