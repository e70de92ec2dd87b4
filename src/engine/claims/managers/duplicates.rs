//! Detects objects that are managed by several resources, and works out what each stack's next
//! apply would do to the others.
//!
//! ```hcl
//! # account
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//!
//! # legacy
//! resource "aws_s3_bucket" "old" { bucket = "acme-logs" }
//! ```
//!
//! Each of these [rows](gantrycd_identity::StateRow) is a *claim* on the bucket, and together they
//! form a duplicate. As long as the bucket is in both states, applying either stack overwrites the
//! other's settings. If `legacy` deletes its block, its next apply destroys the bucket that
//! `account` still needs. Such effects are called `Harm`.
//!
//! Claims are *recorded* if they are in the state, and *planned* if they will exist after the next
//! apply. A duplicate can therefore persist, end with the next apply, or begin with it. It stores
//! its claims separately from its conflicts, because `export` and the hover list them even when
//! they do no harm.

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
    /// Builds the duplicate formed by the claims on one object, if any.
    ///
    /// `tentative` claims come from stacks that may never be deployed, or from resources whose tags
    /// are unknown. If `managers` already form a duplicate, the group that includes tentative claims
    /// is attached as `extended`. Otherwise that group is returned on its own.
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

    /// Builds the duplicate among claims that aren't tentative. Returns `None` if the claims never
    /// coexist, unless an apply destroys or renames the object while another resource keeps or
    /// imports it.
    fn proven(key: &ObjectKey, managers: &[Claimant]) -> Option<Self> {
        let mut group = Self::on_one_server(key, managers)?;
        let servers = managers.iter().map(Claimant::server);
        let servers: BTreeSet<_> = servers.filter(|it| **it != Server::Unknown).collect();
        if servers.len() > 1 {
            group.separate(managers, &servers);
        }
        Some(group)
    }

    /// Narrows the conflicts to claims that may be on the same server, since the same ID on two
    /// servers (such as AWS and an S3-compatible service) means two objects. If no server has a
    /// duplicate of its own, a single harmless conflict remains.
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

    /// Builds the duplicate, assuming that all `managers` use the same server.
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
            // An import proves that the object already exists. A stack whose state is unknown may
            // be the one that manages it, so don't blame that stack for creating it.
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
        // If one stack imports the object and another destroys it, the claims only coexist between
        // the two applies. Treat that as `AfterApply`.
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

/// The claims on one object, grouped as needed to derive its conflicts.
struct DuplicateSearch<'a> {
    key: &'a ObjectKey,
    timing: Timing,
    recorded: &'a [Claimant<'a>],
    planned: &'a [Claimant<'a>],
    /// The claims that already manage or import the object, and still need it after their next
    /// apply.
    keepers: Vec<Claimant<'a>>,
    /// The resource instances whose next apply does something worse than overwriting settings,
    /// sorted worst first.
    causes: Vec<(RowRef, Harm)>,
}

impl DuplicateSearch<'_> {
    /// Builds one conflict for each kind of harm in `causes`. The remaining claims may form an
    /// additional, mutual conflict.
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
        // If yet another stack tries to create the object, the stacks that already share it still
        // conflict with each other.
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
        // A resource that drops its claim through an unknown action may destroy the object, which
        // wouldn't resolve the duplicate.
        let may_destroy = self.recorded.iter().any(|claim| {
            claim.role.action == Action::Unknown
                && !claim.object.timing.is_planned()
                && !claim.role.changes_identity
        });
        self.planned.len() > 1 || may_destroy && !self.keepers.is_empty()
    }

    /// Builds one of the duplicate's conflicts. If `consumers` is empty, the claims in `all` are
    /// the affected ones.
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

/// Finds the claims whose next apply destroys or renames the object while another claim still needs
/// it.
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

/// Returns the claims selected by `is_included`, omitting any that may just be the same resource
/// seen twice.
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

/// Whether `new`, a resource that isn't in any state yet, may actually be the same resource as
/// `other`.
fn may_repeat(new: &Claimant, other: &Claimant) -> bool {
    if other.stack.id == new.stack.id {
        // If its action is unknown, the apply may move `other` to the new address or destroy it.
        return other.role.action == Action::Unknown;
    }
    let claim = OtherClaim {
        has_same_address: new.object.address == other.object.address,
        is_recorded: other.role.presence != StatePresence::New,
        is_declared: !new.role.has_provider_id,
    };
    new.stack.state.may_repeat(&other.stack.state, claim)
}

/// Keeps one claim per resource address, so that a deposed and a current object at the same address
/// aren't a duplicate.
///
/// If several stacks share a state, only one of them is kept, because the others may contain the
/// same resources under renamed addresses. The stack with the most addresses wins, and ties go to
/// one whose apply destroys or renames the object.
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
