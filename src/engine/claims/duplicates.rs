//! Finds objects that are claimed at more than one address.

use std::cmp::Reverse;
use std::collections::HashMap;

use arcstr::ArcStr;

use crate::engine::plan::Action;
use crate::identity::Realm;
use crate::inputs::project::OtherClaim;

use super::facts::StatePresence;
use super::object_uses::Claimant;
use super::{Harm, ObjectKey, RowRef, Timing};

/// An object that is claimed at more than one address, recorded or planned.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct DuplicateGroup {
    /// The id of the object.
    pub id: ArcStr,
    pub realm: Option<Realm>,
    pub resource_type: ArcStr,
    /// The claims in the states.
    pub recorded: Claimants,
    /// The claims after the next apply of all stacks.
    pub planned: Claimants,
    /// The claims on the object that exists now: the recorded ones, and those of `import` blocks.
    existing: Claimants,
    /// The worst harm of any next apply. `None` if the applies certainly end the duplicate.
    pub harm: Option<Harm>,
    /// The rows whose next apply does more harm than to overwrite settings, the worst first.
    pub(crate) causes: Vec<(RowRef, Harm)>,
    /// The rows that have or import the existing object, and still need it after their next apply.
    pub(crate) keepers: Vec<RowRef>,
}

/// The claims on one object at one time.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Claimants {
    /// One row for each address, sorted by stack and address.
    pub rows: Vec<RowRef>,
    /// Whether the rows belong to several stacks.
    pub across_stacks: bool,
}

impl DuplicateGroup {
    /// The rows of all claims. A row can occur several times.
    pub(super) fn all_rows(&self) -> impl Iterator<Item = &RowRef> {
        let claimants = [&self.recorded, &self.planned, &self.existing];
        claimants.into_iter().flat_map(|it| &it.rows)
    }

    /// `None` if the claims never overlap, unless an apply destroys the object while another row
    /// keeps or imports it.
    pub(super) fn new(key: &ObjectKey, managers: &[Claimant]) -> Option<Self> {
        if managers.len() < 2 {
            return None;
        }
        let recorded = distinct_claims(managers, |claim| claim.object.timing.is_recorded());
        let planned = distinct_claims(managers, |claim| claim.object.timing.is_planned());
        let existing = distinct_claims(managers, |claim| {
            claim.object.timing.is_recorded() || claim.role.action == Action::Import
        });
        let mut causes = find_losses(&existing);
        if causes.is_empty() && recorded.len() < 2 && planned.len() < 2 {
            return None;
        }
        if causes.is_empty() && planned.len() > 1 {
            causes.extend(
                find_harm(&planned)
                    .filter(|(_, harm)| matches!(harm, Harm::Fails | Harm::TakesOver)),
            );
        }
        causes.sort_by_key(|(_, harm)| Reverse(*harm));
        let keepers = existing.iter().filter(|claim| claim.role.needs_object);
        let keepers: Vec<_> = keepers.map(Claimant::row).collect();
        // A row that leaves with an unknown action may destroy the object. That resolves nothing.
        let may_destroy = recorded.iter().any(|claim| {
            claim.role.action == Action::Unknown
                && !claim.object.timing.is_planned()
                && !claim.role.changes_identity
        });
        let is_unresolved = planned.len() > 1 || may_destroy && !keepers.is_empty();
        Some(Self {
            id: key.id.clone(),
            realm: key.realm.clone(),
            resource_type: key.resource_type.clone(),
            recorded: Claimants::new(&recorded),
            planned: Claimants::new(&planned),
            existing: Claimants::new(&existing),
            harm: causes
                .first()
                .map(|(_, harm)| *harm)
                .or(is_unresolved.then_some(Harm::Overwrites)),
            causes,
            keepers,
        })
    }

    /// Whether an apply destroys or renames the object, although another row needs it.
    pub(crate) fn is_loss(&self) -> bool {
        self.harm.is_some_and(Harm::is_loss)
    }

    /// The harm of one row's next apply, if that row is among the causes.
    pub(crate) fn harm_by(&self, row: RowRef) -> Option<Harm> {
        let (_, harm) = self.causes.iter().find(|(cause, _)| *cause == row)?;
        Some(*harm)
    }

    pub fn key(&self) -> ObjectKey {
        ObjectKey {
            id: self.id.clone(),
            realm: self.realm.clone(),
            resource_type: self.resource_type.clone(),
        }
    }

    /// When the duplicate exists.
    pub(crate) fn timing(&self) -> Timing {
        // An object that one stack imports and another destroys has two claims between the applies.
        let is_recorded = self.recorded.are_several();
        Timing::new(is_recorded, self.planned.are_several() || !is_recorded)
    }

    /// The claims that a finding names.
    pub fn claimants(&self) -> &Claimants {
        match self.timing() {
            _ if self.is_loss() => &self.existing,
            Timing::UntilApply => &self.recorded,
            Timing::Always | Timing::AfterApply => &self.planned,
        }
    }
}

impl Claimants {
    fn new(claims: &[Claimant]) -> Self {
        Self {
            rows: claims.iter().map(Claimant::row).collect(),
            across_stacks: claims
                .iter()
                .any(|claim| !claim.stack.state.is_same(&claims[0].stack.state)),
        }
    }

    pub fn are_several(&self) -> bool {
        self.rows.len() > 1
    }
}

/// The claims whose next apply takes the object away from another one of them, with that harm.
fn find_losses(existing: &[Claimant]) -> Vec<(RowRef, Harm)> {
    let keepers: Vec<_> = existing
        .iter()
        .filter(|claim| claim.role.needs_object)
        .map(Claimant::row)
        .collect();
    find_harm(existing)
        .filter(|(row, harm)| harm.is_loss() && keepers.iter().any(|keeper| keeper != row))
        .collect()
}

fn find_harm(claims: &[Claimant]) -> impl Iterator<Item = (RowRef, Harm)> {
    claims
        .iter()
        .filter_map(|claim| Some((claim.row(), claim.harm_for_managers()?)))
}

/// The managers that `is_included` selects, without those that may be one resource twice.
fn distinct_claims<'a>(
    managers: &[Claimant<'a>],
    is_included: fn(&Claimant) -> bool,
) -> Vec<Claimant<'a>> {
    let all: Vec<_> = managers.iter().copied().filter(is_included).collect();
    let mut claims = dedup_by_address(all.clone());
    claims.retain(|claim| {
        claim.role.presence != StatePresence::New
            || !all.iter().any(|other| may_repeat(claim, other))
    });
    claims
}

/// Whether a resource that is in no state yet may be the other one.
fn may_repeat(new: &Claimant, other: &Claimant) -> bool {
    if other.stack.id == new.stack.id {
        // The apply may move the recorded row to the new address, or destroy it.
        return other.role.action == Action::Unknown;
    }
    let claim = OtherClaim {
        has_same_address: new.object.address == other.object.address,
        is_recorded: other.role.presence != StatePresence::New,
        is_declared: !new.role.has_provider_id,
    };
    new.stack.state.may_repeat(&other.stack.state, claim)
}

/// One claim for each address. A deposed and a current object at one address count once.
///
/// Of stacks that share a state, only one counts, because the others may have the same rows at renamed
/// addresses. It is the one with the most addresses, and then the one that does the worst harm.
fn dedup_by_address(mut claims: Vec<Claimant>) -> Vec<Claimant> {
    claims.sort_by_cached_key(|claim| {
        let is_deposed = claim.role.presence == StatePresence::Deposed;
        (claim.stack.id, claim.object.address.to_string(), is_deposed)
    });
    claims.dedup_by_key(|claim| (claim.stack.id, &claim.object.address));
    let rank = |claims: &[Claimant]| {
        (
            claims.len(),
            find_harm(claims).any(|(_, harm)| harm.is_loss()),
        )
    };
    let mut by_state = HashMap::new();
    for of_stack in claims.chunk_by(|a, b| a.stack.id == b.stack.id) {
        let chosen = by_state
            .entry(of_stack[0].stack.state.key())
            .or_insert(of_stack);
        if rank(of_stack) > rank(chosen) {
            *chosen = of_stack;
        }
    }
    let mut claims: Vec<_> = by_state.into_values().flatten().copied().collect();
    claims.sort_by_key(|claim| claim.stack.id);
    claims
}
