//! Finds the data sources that no longer find their object after another stack's apply.

use crate::engine::plan::Action;
use crate::inputs::project::StackId;

use super::object_uses::{Claimant, ObjectUses};
use super::{ClaimIndex, ObjectKey, RowRef, Usage, harm};

/// The next apply of one row destroys, replaces or renames an object.
pub(crate) struct ObjectRemoval<'a> {
    index: &'a ClaimIndex,
    owner: Claimant<'a>,
    /// Whether some apply creates an object with the same identity.
    is_created_again: bool,
    /// The data sources that then find no object.
    pub(crate) broken_readers: Vec<RowRef>,
}

impl ClaimIndex {
    /// The removals of one object.
    pub(crate) fn removals(&self, key: &ObjectKey) -> Vec<ObjectRemoval<'_>> {
        let uses = self.object_uses(key);
        let owners = uses
            .managers
            .iter()
            .filter(|owner| owner.role.action.removes_object());
        owners
            .map(|owner| ObjectRemoval::new(self, *owner, &uses))
            .collect()
    }
}

impl<'a> ObjectRemoval<'a> {
    fn new(index: &'a ClaimIndex, owner: Claimant<'a>, uses: &ObjectUses) -> Self {
        let is_created_again = uses.managers.iter().any(|manager| {
            manager.object.timing.is_planned()
                && manager.role.has_provider_id
                && matches!(manager.role.action, Action::Create | Action::Replace)
        });
        let mut removal = Self {
            index,
            owner,
            is_created_again,
            broken_readers: Vec::new(),
        };
        for reader in &uses.readers {
            if let Some(name) = &reader.role.name
                && removal.breaks(reader.stack.id, name)
            {
                removal.broken_readers.push(reader.row());
            }
        }
        removal
    }

    pub(crate) fn row(&self) -> RowRef {
        self.owner.row()
    }

    /// Whether another stack that asks for the object by this name or id finds none after the apply.
    pub(crate) fn breaks(&self, reader: StackId, wanted: &str) -> bool {
        let Claimant {
            stack,
            object,
            role,
        } = self.owner;
        let may_find_successor = self.is_created_again
            || stack.successors.iter().any(|successor| {
                successor.resource_type == object.address.resource_type
                    && successor.name.may_match(wanted)
            });
        self.index.compares(stack.id, reader)
            && !self.index.facts(reader).state.is_same(&stack.state)
            && harm(role.action, Usage::Reads { may_find_successor }).is_some()
    }
}
