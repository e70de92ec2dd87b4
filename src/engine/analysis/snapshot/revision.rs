//! Records which stacks a change edits, adds, moves and deletes. The `revision` module computes this.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::LazyStack;
use gantrycd_plan::moves::{MoveFingerprint, PastedBlock, select_declared};

use crate::model::{AbandonedState, OrphanedUse, Retirements, TruncatedSearches};
use crate::snapshot::bases::BaseRevisions;
use crate::snapshot::edited_texts::EditedTexts;

/// The differences between the stacks of an older revision and those of the workspace.
#[derive(Clone)]
pub struct Revision {
    pub bases: BaseRevisions,
    /// Today's id of each older stack that may differ. `None` if it was deleted.
    pub(crate) successors: BTreeMap<StackId, Option<StackId>>,
    /// The older version of each stack whose configuration or variables have changed, by today's
    /// id.
    pub(crate) edited: BTreeMap<StackId, Arc<LazyStack>>,
    /// The older stacks without a successor.
    pub(crate) deleted: BTreeMap<StackId, Arc<LazyStack>>,
    /// The stacks that the revision lacks.
    pub(crate) added_stacks: Vec<StackId>,
    pub(crate) edited_files: EditedTexts,
    /// The older version of each changed file.
    pub(crate) overlay: Overlay,
    /// The stacks whose state location was edited, and is incomplete in one of the versions.
    pub(crate) unresolved_backends: Vec<StackId>,
    /// The state addresses that stacks have certainly given up, each with the older id.
    pub(crate) abandoned_states: BTreeMap<StateAddress, StackId>,
    /// Those of these states whose configuration lives on at another address.
    pub(crate) inherited_states: Vec<AbandonedState>,
    pub(crate) added: AddedFingerprints,
    pub(crate) pasted: PastedBlocks,
    /// The stacks whose blocks `pasted` may lack.
    pub(crate) truncated_paste_searches: TruncatedSearches,
    /// The limits that have hidden objects from the assumed states.
    pub(crate) truncated_assumptions: TruncatedSearches,
    pub(crate) retirements: Retirements,
    pub orphaned_uses: Vec<OrphanedUse>,
    /// The deleted stacks that have objects with unknown ids, so that their users are unknown too.
    pub(crate) deleted_without_ids: Vec<StackId>,
}

impl Revision {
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
    pub fn relocated_stacks(&self, older: StackId) -> Vec<StackId> {
        match self.inherited_states.iter().find(|it| it.former == older) {
            Some(state) => state.relocated_stacks.clone(),
            None => self.successor(older).into_iter().collect(),
        }
    }

    /// Today's id of a stack that had this name, if the change has touched it.
    pub fn successor_by_name(&self, name: &str) -> Option<StackId> {
        *self.successors.get(&StackId::new(name))?
    }

    /// Whether the change adds a resource with this sign, such as the hash of its id, to a stack.
    pub(crate) fn adds(&self, stack: StackId, fingerprint: &MoveFingerprint) -> bool {
        self.added
            .get(fingerprint)
            .is_some_and(|it| it.contains(&stack))
    }

    /// The older stack that had a state address, and has certainly given it up.
    pub fn former_owner(&self, address: &StateAddress) -> Option<StackId> {
        self.abandoned_states.get(address).copied()
    }

    /// Whether the change adds a stack that is no older one under another name.
    pub fn is_new_stack(&self, stack: StackId) -> bool {
        self.added_stacks.contains(&stack) && !self.successors.values().any(|it| *it == Some(stack))
    }

    /// Whether the change gives an older stack another state.
    pub fn edits_address(&self, stack: &LazyStack) -> bool {
        self.edited.get(&stack.id).is_some_and(|old| {
            old.find_state_address() != stack.find_state_address()
                || old.workspace_pattern() != stack.workspace_pattern()
        })
    }

    /// Keeps the resources that the base declares too, with the same name and the same import.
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

/// The stacks that gain a new resource with each sign.
pub(crate) type AddedFingerprints = BTreeMap<MoveFingerprint, BTreeSet<StackId>>;

/// The pairs of blocks by today's ids of the old and the new stack, the most alike first. A deleted
/// stack has its older id.
pub(crate) type PastedBlocks = BTreeMap<(StackId, StackId), Vec<PastedBlock>>;
