//! Finds the objects that several resources manage, and the harm of each next apply.
//!
//! ```hcl
//! # account
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//!
//! # legacy
//! resource "aws_s3_bucket" "old" { bucket = "acme-logs" }
//! ```
//!
//! Each of these resources is a claim on the bucket. While both states have it, each apply
//! overwrites the settings of the other. If `legacy` deletes its block, its apply destroys the
//! bucket of `account`.
//!
//! A duplicate can exist always, only until the next apply, or only after it. It keeps its claims
//! apart from its conflicts, because `export` and the hover list them also without harm.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, HashSet};

use gantrycd_identity::Server;
use gantrycd_inputs::project::{OtherClaim, StateIdentity};
use gantrycd_plan::Action;
use rustc_hash::FxHashSet;

use crate::index::facts::StatePresence;
use crate::index::object_uses::Claimant;
use crate::model::{
    AffectedConsumer, Claimants, Conflict, ConflictSubject, Duplicate, Harm, ObjectKey, RowRef,
    Timing,
};

impl Duplicate {
    /// Returns the duplicate among `managers`, or else the one that `tentative` claims would cause.
    pub(crate) fn new(
        key: &ObjectKey,
        managers: &[Claimant],
        tentative: &[Claimant],
    ) -> Option<Self> {
        let extended = Self::tentative(key, managers, tentative);
        match Self::proven(key, managers) {
            Some(group) => Some(Self {
                extended: extended.map(Box::new),
                ..group
            }),
            None => extended,
        }
    }

    fn tentative(key: &ObjectKey, managers: &[Claimant], tentative: &[Claimant]) -> Option<Self> {
        let server = tentative.first()?.server();
        let mut all = [managers, tentative].concat();
        all.retain(|claim| !claim.server().is_apart_from(server));
        let planned = Claimants::new(&distinct_claims(&all, |it| it.object.timing.is_planned()));
        let rows = || planned.rows.iter().copied();
        let conflict = Conflict {
            subject: ConflictSubject::Duplicate(key.clone()),
            causes: rows().map(Into::into).collect(),
            harm: None,
            consumers: rows()
                .map(|row| AffectedConsumer::new(row, false))
                .collect(),
            timing: Timing::AfterApply,
        };
        planned.are_several().then(|| Self {
            key: key.clone(),
            recorded: Claimants::default(),
            planned,
            existing: Claimants::default(),
            named: None,
            separate_servers: Vec::new(),
            conflicts: vec![conflict],
            is_tentative: true,
            extended: None,
        })
    }

    /// `None` if the claims never overlap, unless an apply destroys the object while another row
    /// keeps or imports it.
    fn proven(key: &ObjectKey, managers: &[Claimant]) -> Option<Self> {
        let mut group = Self::on_one_server(key, managers)?;
        let servers = managers.iter().map(Claimant::server);
        let servers: BTreeSet<_> = servers.filter(|it| **it != Server::Unknown).collect();
        if servers.len() > 1 {
            group.separate(managers, &servers);
        }
        Some(group)
    }

    /// Keeps only the harm between claims that may be on one server.
    fn separate(&mut self, managers: &[Claimant], servers: &BTreeSet<&Server>) {
        let parts: Vec<_> = servers
            .iter()
            .filter_map(|server| {
                let claims = managers
                    .iter()
                    .filter(|it| !it.server().is_apart_from(server));
                Self::on_one_server(&self.key, &claims.copied().collect::<Vec<_>>())
            })
            .collect();
        if parts.is_empty() {
            let claims = self.claimants().clone();
            self.conflicts = vec![Conflict {
                causes: claims.rows.iter().map(|row| (*row).into()).collect(),
                consumers: claims
                    .rows
                    .iter()
                    .map(|row| AffectedConsumer::new(*row, false))
                    .collect(),
                harm: None,
                ..self.conflicts.swap_remove(0)
            }];
            self.named = Some(claims);
            self.separate_servers = servers.iter().copied().cloned().collect();
            return;
        }
        let claims = || parts.iter().map(Self::claimants);
        let rows: BTreeSet<_> = claims().flat_map(|it| &it.rows).copied().collect();
        self.named = Some(Claimants {
            rows: rows.into_iter().collect(),
            across_stacks: claims().any(|it| it.across_stacks),
        });
        self.conflicts = parts.into_iter().flat_map(|it| it.conflicts).collect();
        self.conflicts
            .sort_by_key(|conflict| Reverse(conflict.harm));
    }

    /// Builds the duplicate on the assumption that all managers talk to one server.
    fn on_one_server(key: &ObjectKey, managers: &[Claimant]) -> Option<Self> {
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
            // An import shows that the object exists. A stack with an unknown state may have it
            // already.
            let is_imported = recorded.is_empty() && !existing.is_empty();
            let mut newcomers = planned.clone();
            newcomers.retain(|it| {
                !is_imported || it.role.action == Action::Import || it.stack.state.is_known()
            });
            causes.extend(
                find_harm(&newcomers)
                    .filter(|(_, harm)| matches!(harm, Harm::Fails | Harm::TakesOver)),
            );
        }
        causes.sort_by_key(|(_, harm)| Reverse(*harm));
        // An object that one stack imports and another destroys has two claims between the applies.
        let is_recorded = recorded.len() > 1;
        let timing = Timing::new(is_recorded, planned.len() > 1 || !is_recorded);
        let search = DuplicateSearch {
            key,
            timing,
            recorded: &recorded,
            planned: &planned,
            keepers: existing.iter().copied().filter(needs_object).collect(),
            causes,
        };
        Some(Self {
            key: key.clone(),
            conflicts: search.conflicts(),
            recorded: Claimants::new(&recorded),
            planned: Claimants::new(&planned),
            existing: Claimants::new(&existing),
            named: None,
            separate_servers: Vec::new(),
            is_tentative: false,
            extended: None,
        })
    }
}

/// The claims on one object, from which its conflicts follow.
struct DuplicateSearch<'a> {
    key: &'a ObjectKey,
    timing: Timing,
    recorded: &'a [Claimant<'a>],
    planned: &'a [Claimant<'a>],
    /// The rows that have or import the existing object, and still need it after their next apply.
    keepers: Vec<Claimant<'a>>,
    /// The rows whose next apply does more harm than to overwrite settings, the worst first.
    causes: Vec<(RowRef, Harm)>,
}

impl DuplicateSearch<'_> {
    /// Builds one conflict for each harm of the causes. The other claims can get a mutual one.
    fn conflicts(&self) -> Vec<Conflict> {
        let blamed: HashSet<_> = self.causes.iter().map(|(row, _)| *row).collect();
        let is_blameless = |claim: &Claimant| !blamed.contains(&claim.row());
        let claims = match self.timing {
            Timing::UntilApply => self.recorded,
            Timing::Always | Timing::AfterApply => self.planned,
        };
        let by_harm = self.causes.chunk_by(|a, b| a.1 == b.1);
        let mut conflicts: Vec<_> = by_harm
            .map(|causes| {
                let harm = causes[0].1;
                let keepers = self.keepers.iter().copied();
                let consumers = match causes {
                    [(only, _)] if harm.is_loss() => {
                        keepers.filter(|it| it.row() != *only).collect()
                    }
                    _ if harm.is_loss() => keepers.collect(),
                    _ => keepers.filter(is_blameless).collect(),
                };
                self.conflict(causes.iter().map(|it| it.0), Some(harm), consumers, claims)
            })
            .collect();
        // A further stack that creates the object changes nothing for those that share it already.
        let concerns_all = (self.causes.first())
            .is_some_and(|(_, harm)| harm.is_loss() || self.timing == Timing::AfterApply);
        let others: Vec<_> = claims.iter().copied().filter(is_blameless).collect();
        if !concerns_all && !others.is_empty() {
            let harm = self.is_unresolved().then_some(Harm::Overwrites);
            let consumers = others.iter().copied().filter(needs_object).collect();
            conflicts.push(self.conflict(
                others.iter().map(Claimant::row),
                harm,
                consumers,
                claims,
            ));
        }
        conflicts
    }

    fn is_unresolved(&self) -> bool {
        // A row that leaves with an unknown action may destroy the object. That resolves nothing.
        let may_destroy = self.recorded.iter().any(|claim| {
            claim.role.action == Action::Unknown
                && !claim.object.timing.is_planned()
                && !claim.role.changes_identity
        });
        self.planned.len() > 1 || may_destroy && !self.keepers.is_empty()
    }

    /// Builds one conflict of the duplicate. If `consumers` is empty, all claims are harmed.
    fn conflict(
        &self,
        causes: impl Iterator<Item = RowRef>,
        harm: Option<Harm>,
        consumers: Vec<Claimant>,
        all: &[Claimant],
    ) -> Conflict {
        let consumer =
            |it: &Claimant| AffectedConsumer::new(it.row(), !it.object.timing.is_recorded());
        let consumers = if consumers.is_empty() {
            all
        } else {
            &consumers
        };
        Conflict {
            subject: ConflictSubject::Duplicate(self.key.clone()),
            causes: causes.map(Into::into).collect(),
            harm,
            consumers: consumers.iter().map(consumer).collect(),
            timing: self.timing,
        }
    }
}

fn needs_object(claim: &Claimant) -> bool {
    claim.role.needs_object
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
    let separate = LazyCell::new(|| {
        let flags = StateIdentity::find_separate(all.iter().map(|it| &it.stack.state));
        let claims = all.iter().zip(flags);
        claims
            .filter_map(|(claim, is_separate)| is_separate.then_some(claim.stack.id))
            .collect::<FxHashSet<_>>()
    });
    claims.retain(|claim| {
        claim.role.presence != StatePresence::New
            || separate.contains(&claim.stack.id)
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
/// Of stacks that share a state, only one counts, because the others may have the same rows at
/// renamed addresses. It is the one with the most addresses, and then the one that does the worst
/// harm.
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
