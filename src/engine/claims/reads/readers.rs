//! Finds the data sources (*readers*) that can no longer find their object after the stack that
//! manages it (the *owner*) is applied.
//!
//! ```hcl
//! # events: changing the name from "orders" forces replacement of the topic.
//! resource "aws_sns_topic" "orders" { name = "orders-v2" }
//!
//! # app
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! The plan for `app` then fails, unless it finds a *successor*: a new topic with the old name. For
//! objects that hold data, such as buckets, a successor doesn't help because it starts out empty.

use gantrycd_identity::ResourceType;
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_language::eval::has_holes;
use gantrycd_plan::{Action, LookupName, NewRead, Successor};

use crate::index::ClaimIndex;
use crate::index::facts::{ObjectUse, StackFacts, UseRole};
use crate::index::losses::removed_object;
use crate::index::object_uses::Claimant;
use crate::index::reach::can_reach;
use crate::model::{
    AffectedConsumer, Conflict, ConflictSubject, HarmUncertainty, ObjectKey, RowOrStack, RowRef,
    StackDependency, Timing, Usage, harm,
};
use crate::reads::aliases::alias_readers;
use crate::reads::new_readers::new_readers;

/// A `data` or `ephemeral` block that has read an object, or is about to.
#[derive(Clone)]
pub struct Reader<'a> {
    /// The data source's row, or its whole stack if the read isn't recorded in the state.
    pub party: RowOrStack,
    pub(crate) is_new: bool,
    /// The lookup as configured. Only set if the read isn't recorded in the state.
    pub new_read: Option<&'a NewRead>,
    /// The name or ID that the block looks up after its next apply. `None` if it no longer asks for
    /// the object that way.
    pub name: Option<LookupName>,
}

/// Whether a new object takes over the name of a removed one.
#[derive(PartialEq, Eq)]
pub(crate) enum Succession {
    Certain,
    Possible(HarmUncertainty),
    Impossible,
}

impl Succession {
    pub(crate) fn into_uncertainty(self) -> Option<HarmUncertainty> {
        match self {
            Self::Possible(uncertainty) => Some(uncertainty),
            Self::Certain | Self::Impossible => None,
        }
    }
}

/// Finds the blocks in other stacks that read `key`, one of the identities of `owner`'s `row`. This
/// includes new reads and lookups through an alias.
pub fn readers_of<'a>(
    claims: &'a ClaimIndex,
    owner: &StackFacts,
    row: RowId,
    key: &ObjectKey,
) -> Vec<Reader<'a>> {
    let rows = claims.object_uses(key).readers;
    let mut readers: Vec<_> = rows
        .iter()
        .map(|reader| Reader {
            party: reader.row().into(),
            is_new: !reader.object.timing.is_recorded(),
            new_read: None,
            name: reader.role.name.as_deref().cloned(),
        })
        .collect();
    readers.extend(alias_readers(claims, key));
    readers.extend(new_readers(claims, key, &rows));
    readers.retain(|reader| can_reach(claims, reader.party, owner, row));
    readers
}

/// Builds the conflict for a resource instance whose next apply removes the object that `readers`
/// need. Returns `None` if none of them breaks.
pub fn broken_readers(claims: &ClaimIndex, owner: RowRef, readers: &[Reader]) -> Option<Conflict> {
    let key = removed_object(claims, owner)?;
    let managers = claims.managers_of(&key);
    let claimant = managers.iter().find(|manager| manager.row() == owner)?;
    if claimant.has_equal_successor(&managers) {
        return None;
    }
    let consumers = readers
        .iter()
        .filter_map(|reader| as_consumer(claims, claimant, reader));
    Conflict::with_readers(
        ConflictSubject::ReadObject(key),
        owner.into(),
        harm(claimant.role.action, Usage::Reads),
        consumers.collect(),
    )
}

/// Lists the data sources in a stack whose dependency [is broken](is_broken).
pub fn broken_reads_of(claims: &ClaimIndex, stack: StackId) -> impl Iterator<Item = RowOrStack> {
    let dependencies = claims
        .dependencies
        .get(&stack)
        .into_iter()
        .flat_map(|it| it.iter());
    dependencies
        .filter(|it| is_broken(claims, it))
        .map(|it| it.reader)
}

/// Whether the owner's next apply breaks a dependency by removing an object that the reader still
/// needs.
pub fn is_broken(claims: &ClaimIndex, dependency: &StackDependency) -> bool {
    if dependency.timing != Timing::UntilApply {
        return false;
    }
    let Some(owner) = dependency.owner.row() else {
        return false;
    };
    let Some(key) = removed_object(claims, owner) else {
        return false;
    };
    let conflict = broken_readers(
        claims,
        owner,
        &readers_of(claims, claims.facts(owner.stack), owner.row, &key),
    );
    conflict.is_some_and(|it| it.parties().any(|party| party == dependency.reader))
}

/// Whether a resource instance destroys an object that holds data, and a new, empty object is
/// certain to take over its ID.
pub fn empties_object(claims: &ClaimIndex, owner: RowRef) -> bool {
    let Some(key) = removed_object(claims, owner) else {
        return false;
    };
    let managers = claims.managers_of(&key);
    let claimant = managers.iter().find(|manager| manager.row() == owner);
    claimant.is_some_and(|claimant| {
        let id = LookupName::certain(key.id.clone());
        claimant.loses_data()
            && (claimant.is_created_again(&managers)
                || claimant.stack.succession(owner.row, &key, &id) == Succession::Certain)
    })
}

/// Converts a reader of a removed object into an affected consumer, noting any uncertainty. Returns
/// `None` if the reader no longer asks for the object, or is certain to find a successor.
fn as_consumer(claims: &ClaimIndex, owner: &Claimant, reader: &Reader) -> Option<AffectedConsumer> {
    let stack = claims.facts(reader.party.stack);
    let wanted = reader.name.as_ref()?;
    let succession = if empties_object(claims, owner.row()) {
        Succession::Impossible
    } else {
        owner
            .stack
            .succession(owner.object.row, &owner.object.key(), wanted)
    };
    if succession == Succession::Certain {
        return None;
    }
    let uncertainty = stack.reader_uncertainty(wanted.uncertainty.as_ref());
    Some(AffectedConsumer {
        uncertainty: uncertainty.or(succession.into_uncertainty()),
        part: reader.new_read.map(|read| read.to_string().into()),
        ..AffectedConsumer::new(reader.party, reader.is_new)
    })
}

impl Claimant<'_> {
    /// Whether the object is recreated with the same ID and no data is lost, so that consumers can
    /// use the new object just like the old one.
    pub(crate) fn has_equal_successor(&self, managers: &[Claimant]) -> bool {
        !self.loses_data() && self.is_created_again(managers)
    }

    fn loses_data(&self) -> bool {
        matches!(self.role.action, Action::Destroy | Action::Replace)
            && ResourceType::find(&self.object.address.resource_type).holds_data
    }

    /// Whether any of `managers` creates a new object with the same ID, possibly on the same API
    /// server.
    fn is_created_again(&self, managers: &[Claimant]) -> bool {
        managers.iter().any(|manager| {
            manager.object.timing.is_planned()
                && manager.role.has_provider_id
                && !manager.server().is_apart_from(self.server())
                && matches!(manager.role.action, Action::Create | Action::Replace)
        })
    }
}

impl StackFacts {
    /// Determines whether a lookup of `wanted` finds a new object in this stack instead of `old`,
    /// which `row` removes.
    pub(crate) fn succession(
        &self,
        row: RowId,
        old: &ObjectKey,
        wanted: &LookupName,
    ) -> Succession {
        let mut first_uncertainty = None;
        for successor in self.successors.find(wanted) {
            if successor.resource_type == old.resource_type
                && self.is_in_reach(row, successor, wanted)
            {
                let Some(uncertainty) = &successor.uncertainty else {
                    return Succession::Certain;
                };
                first_uncertainty.get_or_insert(uncertainty);
            }
        }
        match first_uncertainty {
            Some(uncertainty) => {
                Succession::Possible(HarmUncertainty::Successor(uncertainty.clone()))
            }
            None => Succession::Impossible,
        }
    }

    /// Whether a successor with the right name may also have the ID, account, region and parent
    /// that the lookup expects.
    fn is_in_reach(&self, row: RowId, successor: &Successor, wanted: &LookupName) -> bool {
        let has_provider_id =
            |it: &&ObjectUse| matches!(it.role, UseRole::Manager(role) if role.has_provider_id);
        let mut old = self.uses_of_row(row).iter().filter(has_provider_id);
        let mut new = self
            .objects
            .select(|key| !key.timing.is_recorded())
            .filter(has_provider_id);
        let old = old.find(|it| it.removes_object());
        let new = new.find(|it| Some(&it.address) == successor.address.as_ref());
        let other_ids = old.zip(new).filter(|(old, new)| old.id != new.id);
        if other_ids.is_some_and(|(old, _)| wanted.text == old.id) {
            return false;
        }
        let mut names = self.ids.names_of_row(row);
        if let Some(name) = names.find(|name| name.is_apart_from(successor.place, successor.parent))
        {
            return wanted.place.follows(name.place, successor.place);
        }
        // A different ID doesn't always rule out a match: a role is found by name under any path,
        // and a hole may stand for the old account.
        let mut arguments = ResourceType::find(&successor.resource_type).used_arguments();
        other_ids.is_none_or(|(_, new)| arguments.any(|name| name == "path") || has_holes(&new.id))
    }
}
