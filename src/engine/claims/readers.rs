//! Finds the stacks that no longer find an object after another stack's apply.

use super::object_uses::Claimant;
use super::{
    ClaimIndex, Conflict, ConflictSubject, Harm, ObjectKey, StackDependency, Timing, Usage, Victim,
    harm,
};
use crate::engine::plan::Action;

impl ClaimIndex {
    /// One conflict for each row whose next apply takes the object away from other stacks.
    /// `arguments` are the arguments that have its id.
    pub(crate) fn broken_readers(&self, key: &ObjectKey, arguments: &[Victim]) -> Vec<Conflict> {
        let uses = self.object_uses(key);
        let is_created_again = uses.managers.iter().any(|manager| {
            manager.object.timing.is_planned()
                && manager.role.has_provider_id
                && matches!(manager.role.action, Action::Create | Action::Replace)
        });
        let owners = uses.managers.iter();
        let owners = owners.filter(|owner| owner.role.action.removes_object() && !is_created_again);
        let conflicts = owners.filter_map(|owner| {
            let readers = uses.readers.iter().filter_map(|reader| {
                let victim = Victim::new(reader.row(), !reader.object.timing.is_recorded());
                Some((victim, reader.role.name.as_ref()?))
            });
            let doubt = owner.stack.successors.iter().find_map(|it| it.name.doubt());
            let victims: Vec<_> = readers
                .chain(arguments.iter().map(|victim| (victim.clone(), &key.id)))
                .filter(|(victim, wanted)| self.breaks(owner, victim, wanted))
                .map(|(victim, _)| Victim {
                    doubt: doubt.cloned(),
                    ..victim
                })
                .collect();
            (!victims.is_empty()).then(|| Conflict {
                subject: ConflictSubject::ReadObject(key.clone()),
                causes: [owner.row().into()].into(),
                harm: Some(Harm::Breaks),
                victims: victims.into(),
                timing: Timing::AfterApply,
            })
        });
        conflicts.collect()
    }

    /// Whether the next apply of the owner ends a dependency by removing the object.
    pub(crate) fn is_broken(&self, dependency: &StackDependency) -> bool {
        let owner = dependency.owner.row();
        let owner = owner.filter(|_| dependency.timing == Timing::UntilApply);
        let keys = owner.into_iter().flat_map(|owner| self.object_keys(owner));
        let mut conflicts = keys.flat_map(|key| self.broken_readers(&key, &[]));
        conflicts.any(|conflict| conflict.parties().any(|party| party == dependency.reader))
    }

    /// Whether a stack that asks for the object by this name or id finds none after the apply.
    fn breaks(&self, owner: &Claimant, victim: &Victim, wanted: &str) -> bool {
        let may_find_successor = owner.stack.successors.iter().any(|successor| {
            successor.resource_type == owner.object.address.resource_type
                && successor.name.may_match(wanted)
        });
        let reader = victim.party.stack;
        self.compares(owner.stack.id, reader)
            && !self.facts(reader).state.is_same(&owner.stack.state)
            && harm(owner.role.action, Usage::Reads { may_find_successor }).is_some()
    }
}
