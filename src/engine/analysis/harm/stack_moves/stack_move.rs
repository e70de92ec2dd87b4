//! Describes a move of objects between two stacks, and how strong the evidence for it is.
//!
//! For example, a bucket and its policy move from stack `app` to stack `storage`. The move is
//! finished once `app` has `removed` blocks for both and `storage` has `import` blocks.

use gantrycd_claims::RowRef;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{DestinationAction, MoveEvidence, MovedObject, PlacementMatch};

use crate::harm::origins::is_removed_in_base;
use crate::snapshot::Snapshot;

/// All the objects that move from stack `from` to stack `to`.
#[derive(Debug)]
pub struct StackMove {
    pub from: StackId,
    pub to: StackId,
    /// The moved objects, sorted by their row in the source stack.
    pub objects: Vec<MovedObject>,
    /// Additional objects whose unfinished move is suppressed by an `allow` comment.
    pub accepted: Vec<MovedObject>,
    /// Whether the resources in `to` are considered not yet applied. If false, its state is
    /// unknown.
    pub is_new: bool,
    /// Whether both stacks use local state files, and only the one for `from` exists.
    pub(super) lacks_state_file: bool,
    /// Whether most of the new blocks in `to` are ones that leave `from`.
    pub(super) is_split_off: bool,
    /// Whether `to` already had these blocks in the base revision, so that they have probably been
    /// applied even though its state is unknown.
    pub(super) had_blocks: bool,
    /// Whether `from` has been deleted, in which case it has no next apply and needs no `removed`
    /// blocks.
    pub is_absorbed: bool,
    /// A third stack that fits one of the objects equally well.
    pub rival: Option<StackId>,
    /// Whether the move also appears in the base revision, which can mean that a colleague has
    /// applied the opposite move.
    pub is_in_base: bool,
    /// The stack that the change actually took the blocks from, if `from` had already given up its
    /// objects in the base revision.
    pub other_origin: Option<StackId>,
    /// Whether the stacks use different credentials, and nothing shows that `to` can access the
    /// objects.
    pub has_other_login: bool,
}

impl StackMove {
    /// Uses the base revision to drop objects whose "new" resource is already deployed, for example
    /// in another environment. Also sets `is_in_base` and `other_origin`.
    pub(super) fn compare_with_base(&mut self, snapshot: &Snapshot) {
        let Some(revision) = &snapshot.revision else {
            return;
        };
        if self.objects.is_empty() {
            // Return early to avoid planning the destination stack.
            return;
        }
        let new = snapshot.stacks.lazy(self.to);
        let objects = std::mem::take(&mut self.objects);
        let older = revision.select_older_resources(new, objects.iter().map(|it| &it.new_address));
        for object in &objects {
            let is_older = older.contains(&object.new_address);
            let is_awaited = object.has_import()
                || new.knows_all_rows()
                    && (object.is_certain() || object.placement == PlacementMatch::Same);
            if is_removed_in_base(snapshot, self.old_row(object)) {
                self.is_in_base |= object.is_destroyed || is_older && !object.has_import();
                if !is_older && !revision.pasted.contains_key(&(self.from, self.to)) {
                    self.other_origin = revision
                        .pasted
                        .keys()
                        .find(|(_, to)| *to == self.to)
                        .map(|(from, _)| *from);
                }
            } else if is_older && !is_awaited {
                continue;
            }
            self.objects.push(object.clone());
        }
    }

    pub fn old_row(&self, object: &MovedObject) -> RowRef {
        RowRef {
            stack: self.from,
            row: object.old_row,
        }
    }

    /// Whether every object is forgotten by the source stack and imported by the destination.
    pub fn is_finished(&self) -> bool {
        (self.objects.iter())
            .all(|it| !it.is_destroyed && it.arrival == DestinationAction::Imported)
    }

    /// Whether the resources in `to` appear not to have been applied yet. Unlike [`Self::is_new`],
    /// this is only certain enough for a warning.
    pub fn seems_new(&self) -> bool {
        self.is_new || self.lacks_state_file
    }

    /// Whether the evidence that `object` is moving is strong enough to fail a CI run.
    pub fn is_credible(&self, object: &MovedObject) -> bool {
        let is_same_place = object.placement == PlacementMatch::Same;
        // The source stack destroys the data, however little is known about the destination.
        let is_lost = object.is_destroyed
            && object.is_irreplaceable()
            && object.placement <= PlacementMatch::Unknown
            && !self.had_blocks;
        match object.evidence {
            MoveEvidence::Id => true,
            MoveEvidence::Name => is_lost || self.is_new || self.is_split_off || is_same_place,
            MoveEvidence::Import | MoveEvidence::Arguments => is_lost || self.is_new,
            MoveEvidence::Address | MoveEvidence::AccompaniesMove => {
                is_lost || self.is_new && is_same_place
            }
        }
    }

    /// Returns the objects that one of the two applies would destroy, regardless of apply order.
    pub fn lost_objects(&self) -> impl Iterator<Item = &MovedObject> {
        self.objects.iter().filter(|object| {
            let is_replaced = match object.arrival {
                DestinationAction::Replaced(_) => true,
                DestinationAction::ImportedInPart => object.risks.unread[0].is_certain,
                DestinationAction::Created(_) | DestinationAction::Imported => false,
            };
            (object.is_destroyed || is_replaced) && self.is_credible(object)
        })
    }

    /// Whether the move crosses environments, as from `shop@prod` to `orders@dev`, without a
    /// matching name or ID to support it.
    pub fn may_mix_environments(&self) -> bool {
        self.keeps_environment() == Some(false) && self.best_evidence() < MoveEvidence::Name
    }

    /// Whether both stacks are in the same environment, like `shop@prod` and `orders@prod`. Returns
    /// `None` unless both names include one.
    pub(super) fn keeps_environment(&self) -> Option<bool> {
        let old = self.from.name().rsplit_once('@');
        let new = self.to.name().rsplit_once('@');
        Some(old?.1 == new?.1)
    }

    pub(super) fn best_evidence(&self) -> MoveEvidence {
        let all = self.objects.iter().map(|object| object.evidence);
        all.max().unwrap_or(MoveEvidence::AccompaniesMove)
    }
}
