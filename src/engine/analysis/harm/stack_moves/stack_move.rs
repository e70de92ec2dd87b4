//! One move between two stacks, and how much is known about it.
//!
//! For example, a bucket and its policy go from `app` to `storage`. The move is finished once `app`
//! has `removed` blocks for both, and `storage` has `import` blocks.

use gantrycd_claims::RowRef;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{DestinationAction, MoveEvidence, MovedObject, PlacementMatch};

use crate::harm::origins::is_removed_in_base;
use crate::snapshot::Snapshot;

/// All objects that go from one stack to another.
#[derive(Debug)]
pub struct StackMove {
    pub from: StackId,
    pub to: StackId,
    /// Sorted by their old row.
    pub objects: Vec<MovedObject>,
    /// Further objects, for which an `allow` comment accepts that the move stays unfinished.
    pub accepted: Vec<MovedObject>,
    /// Whether the resources of `to` count as not applied yet. Otherwise its state is unknown.
    pub is_new: bool,
    /// Whether both stacks keep their state in a file, and only `from` has that file.
    pub(super) lacks_state_file: bool,
    /// Whether most new blocks of `to` leave `from`.
    pub(super) is_split_off: bool,
    /// Whether a revision shows that `to` had its blocks before, so that they are probably applied.
    pub(super) had_blocks: bool,
    /// Whether `from` is deleted. It then needs no `removed` blocks, and has no next apply.
    pub is_absorbed: bool,
    /// A third stack that fits one of the objects equally well.
    pub rival: Option<StackId>,
    /// Whether the base has the move too. A colleague may then have applied the opposite one.
    pub is_in_base: bool,
    /// The stack from which the change really cuts blocks, if `from` has given its objects up
    /// before.
    pub other_origin: Option<StackId>,
    /// Whether the logins differ, and nothing shows that `to` reaches the objects.
    pub has_other_login: bool,
}

impl StackMove {
    /// Drops the objects whose "new" resource is deployed already, as that of another environment
    /// is.
    pub(super) fn compare_with_base(&mut self, snapshot: &Snapshot) {
        let Some(revision) = &snapshot.revision else {
            return;
        };
        if self.objects.is_empty() {
            // This spares the plan of the new stack.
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

    /// Whether the old stack forgets each object, and the new one imports it.
    pub fn is_finished(&self) -> bool {
        (self.objects.iter())
            .all(|it| !it.is_destroyed && it.arrival == DestinationAction::Imported)
    }

    /// Whether the resources of `to` seem not to be applied yet. Unlike [`Self::is_new`], this is
    /// only certain enough for a warning.
    pub fn seems_new(&self) -> bool {
        self.is_new || self.lacks_state_file
    }

    /// Whether enough is known about the move of an object to stop a pipeline.
    pub fn is_credible(&self, object: &MovedObject) -> bool {
        let is_same_place = object.placement == PlacementMatch::Same;
        // The old stack destroys the data, whatever is unknown about the new one.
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

    /// The objects that one of the applies destroys, in each order.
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

    /// Whether only addresses suggest a move such as from `shop@prod` to `orders@dev`.
    pub fn may_mix_environments(&self) -> bool {
        self.keeps_environment() == Some(false) && self.best_evidence() < MoveEvidence::Name
    }

    /// Whether both stacks have one environment, as `shop@prod` and `orders@prod` do. Returns
    /// `None` unless both names show it.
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
