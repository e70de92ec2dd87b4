//! Shows harm at the text that causes it: a module call, a variable file or an input of a unit.
//!
//! The finding itself stays at its resource, where reports, baselines and `allow` comments expect it.
//! Editors and annotations get a **relocated** copy for each of its cause sites.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{Conflict, ConflictSubject, RowOrStack, RowRef};
use crate::engine::plan::causes::{Likelihood, changes_object, find_change_sources};
use crate::inputs::project::is_editable;
use crate::language::eval::Location;

use super::{Finding, RelatedLocation, Severity};

/// If more resources than this have one problem, their common block is the cause.
const MAX_PARTIES: usize = 8;

/// A party of a finding whose next apply changes its object. Only such a party has cause sites.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct ChangingParty {
    party: RowOrStack,
    /// The title of the finding from the view of this party, if that differs.
    title: Option<String>,
}

/// A text that may decide the harmful change of one party of a finding.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct CauseSite {
    location: Location,
    party: RowOrStack,
    address: String,
    /// The title of the finding, from the view of this party.
    title: String,
    likelihood: Likelihood,
    /// The module calls through which other stacks manage the same object.
    other_calls: Vec<RelatedLocation>,
}

impl CauseSite {
    fn is_likely(&self) -> bool {
        self.likelihood != Likelihood::Unlikely
    }
}

impl Finding {
    /// Prepares [`Self::add_cause_sites`], which then plans no stack without a change.
    pub(super) fn with_changing_parties(
        mut self,
        snapshot: &Snapshot,
        conflict: &Conflict,
    ) -> Self {
        // A move has one finding for all its resources, which chooses its own location.
        let is_move = matches!(conflict.subject, ConflictSubject::Move { .. });
        if conflict.harm.is_some() && !is_move && self.parties.len() <= MAX_PARTIES {
            let rows = self.parties.iter().filter_map(|party| party.row());
            let changing = rows.filter(|row| {
                let stack = snapshot.stacks.get(row.stack);
                stack.is_some_and(|stack| changes_object(stack, row.row))
            });
            self.changing_parties = changing
                .map(|row| ChangingParty {
                    party: row.into(),
                    title: None,
                })
                .collect();
        }
        self
    }

    /// For a finding whose parties harm each other, so that each must name the others.
    pub(super) fn with_site_titles(mut self, title: impl Fn(RowRef) -> Option<String>) -> Self {
        for changing in &mut self.changing_parties {
            if changing.party != self.parties[0] {
                changing.title = changing.party.row().and_then(&title);
            }
        }
        self
    }

    /// The search evaluates the stack many times, so only the outputs that show the sites call this.
    pub(super) fn add_cause_sites(&mut self, snapshot: &Snapshot) {
        let parties = self.changing_parties.iter();
        let sites = parties.flat_map(|party| self.find_cause_sites(snapshot, party));
        self.cause_sites = sites.collect();
    }

    fn find_cause_sites(&self, snapshot: &Snapshot, changing: &ChangingParty) -> Vec<CauseSite> {
        let Some(row) = changing.party.row() else {
            return Vec::new();
        };
        let files = |path: &_| snapshot.file(path).cloned();
        // The user has just deleted the block, so no call is to blame.
        let is_deleted = snapshot.deletion_location(row).as_ref() == Some(&self.location);
        let sources = find_change_sources(snapshot.stack(row), row.row, &files);
        let sites = sources.into_iter().filter_map(|source| {
            let Location { path, span } = snapshot.written_location(source.location);
            let likelihood = if is_deleted {
                Likelihood::Unlikely
            } else {
                source.likelihood
            };
            let is_shown_nearby = likelihood == Likelihood::Unlikely && path == self.location.path;
            if !is_editable(&path) || is_shown_nearby {
                return None;
            }
            Some(CauseSite {
                location: Location::new(&path, snapshot.file(&path)?.source().first_line(span)),
                party: row.into(),
                address: snapshot.address(row).to_string(),
                title: changing.title.as_ref().unwrap_or(&self.title).clone(),
                likelihood,
                other_calls: find_other_calls(snapshot, self.conflict.as_ref()?, row),
            })
        });
        sites.collect()
    }

    /// The finding with the cause sites that a pull request shows. It has no room for hints.
    pub(super) fn with_likely_sites(&self, snapshot: &Snapshot) -> Self {
        let mut finding = self.clone();
        finding.add_cause_sites(snapshot);
        finding.cause_sites.retain(CauseSite::is_likely);
        finding
    }

    /// For a format with one location: the copy at the cause, if that is certain.
    pub(crate) fn at_cause(&self, snapshot: &Snapshot) -> Self {
        let finding = self.with_likely_sites(snapshot);
        let mut copies = finding.relocate();
        copies.retain(|copy| !copy.is_repeated_at_cause());
        if copies.len() == 1 && finding.is_caused_elsewhere() {
            return copies.remove(0);
        }
        finding
    }

    /// The cause sites that need a copy. A finding about an installed module is at its call already.
    fn distant_sites(&self) -> impl Iterator<Item = &CauseSite> {
        self.cause_sites
            .iter()
            .filter(|site| site.location != self.location)
    }

    /// One copy for each cause site.
    pub(crate) fn relocate(&self) -> Vec<Self> {
        let copies = self.distant_sites().map(|site| {
            let mut copy = Self {
                location: site.location.clone(),
                title: site.title.clone(),
                parties: vec![site.party],
                address: Some(site.address.clone()),
                changing_parties: Vec::new(),
                cause_sites: Vec::new(),
                original: Some(Arc::new(self.clone())),
                ..self.clone()
            };
            if !site.is_likely() {
                copy.severity = Severity::Hint;
            }
            copy.related
                .retain(|related| related.location != self.location);
            copy.related.extend_from_slice(&site.other_calls);
            let message = format!("{} is declared here", site.address);
            copy.related
                .push(RelatedLocation::new(message, self.location.clone()));
            copy
        });
        copies.collect()
    }

    pub(crate) fn is_relocated(&self) -> bool {
        self.original.is_some()
    }

    /// The finding at the resource.
    pub(crate) fn original(&self) -> &Self {
        self.original.as_deref().unwrap_or(self)
    }

    pub(super) fn is_at_cause_site(&self) -> bool {
        self.is_relocated()
            || self
                .cause_sites
                .iter()
                .any(|site| site.location == self.location)
    }

    /// Whether the same resource has a finding at a likelier cause. Totals count only that one.
    pub(crate) fn is_repeated_at_cause(&self) -> bool {
        let original = self.original();
        let mut sites = original.cause_sites.iter();
        match sites.find(|site| site.is_likely() && self.parties[0] == site.party) {
            Some(likeliest) => likeliest.location != self.location,
            None => self.is_relocated(),
        }
    }

    /// Whether the same file shows it better, as in the call of an installed module.
    pub(super) fn is_caused_nearby(&self) -> bool {
        let mut sites = self.cause_sites.iter().filter(|site| site.is_likely());
        self.is_caused_elsewhere() && sites.all(|site| site.location.path == self.location.path)
    }

    /// Whether the copies say everything, because the block of the resource is not to blame.
    pub(crate) fn is_caused_elsewhere(&self) -> bool {
        let Some(conflict) = &self.conflict else {
            return false;
        };
        let confirmed = || {
            self.distant_sites()
                .filter(|site| site.likelihood == Likelihood::Confirmed)
        };
        if confirmed().next().is_none() {
            return false;
        }
        let others = self
            .parties
            .iter()
            .filter(|party| !confirmed().any(|site| **party == site.party));
        match Vec::from_iter(others)[..] {
            [] => true,
            // A single owner has no problem without the others.
            [owner] => !conflict.causes.contains(owner),
            _ => false,
        }
    }
}

fn find_other_calls(snapshot: &Snapshot, conflict: &Conflict, own: RowRef) -> Vec<RelatedLocation> {
    if !conflict.is_about_managed_object() {
        return Vec::new();
    }
    let others = conflict.victim_rows().filter(|row| row.stack != own.stack);
    let calls = others.take(MAX_PARTIES).filter_map(|row| {
        let stack = snapshot.stacks.get_lazy(row.stack)?;
        let call = snapshot.written_location(stack.module_call_location(snapshot.address(row))?);
        Some(RelatedLocation::new(
            format!("the module call of {}", row.stack),
            call,
        ))
    });
    calls.collect()
}
