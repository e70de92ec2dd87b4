//! Shows harm at the text that causes it: a module call, a variable file or an input of a unit.
//!
//! The finding itself stays at its resource, where reports, baselines and `allow` comments expect it.
//! Editors and annotations get a **relocated** copy for each of its cause sites.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{Conflict, ConflictSubject, RowOrStack, RowRef};
use crate::inputs::project::is_editable;
use crate::language::eval::Location;

use super::{Finding, RelatedLocation};

/// If more resources than this have one problem, their common block is the cause.
const MAX_PARTIES: usize = 8;

/// The text that decides the harmful change of one party of a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct CauseSite {
    pub(super) location: Location,
    party: RowOrStack,
    address: String,
    /// The title of the finding, from the view of this party.
    title: String,
    is_confirmed: bool,
    /// The module calls through which other stacks manage the same object.
    other_calls: Vec<RelatedLocation>,
}

impl Finding {
    pub(super) fn with_cause_sites(mut self, snapshot: &Snapshot, conflict: &Conflict) -> Self {
        // A move has one finding for all its resources, which chooses its own location.
        let is_move = matches!(conflict.subject, ConflictSubject::Move { .. });
        if conflict.harm.is_some() && !is_move && self.parties.len() <= MAX_PARTIES {
            let rows = self.parties.iter().filter_map(|party| party.row());
            self.cause_sites = rows
                .filter_map(|row| self.find_cause_site(snapshot, row))
                .collect();
        }
        self
    }

    fn find_cause_site(&self, snapshot: &Snapshot, row: RowRef) -> Option<CauseSite> {
        let source = snapshot
            .stacks
            .get(row.stack)?
            .find_change_source(row.row)?;
        let Location { path, span } = snapshot.written_location(source.location);
        if !is_editable(&path) {
            return None;
        }
        Some(CauseSite {
            location: Location::new(&path, snapshot.file(&path)?.source().first_line(span)),
            party: row.into(),
            address: snapshot.address(row).to_string(),
            title: self.title.clone(),
            is_confirmed: source.is_confirmed,
            other_calls: find_other_calls(snapshot, self.conflict.as_ref()?, row),
        })
    }

    /// For a finding whose parties harm each other, so that each must name the others.
    pub(super) fn with_site_titles(mut self, title: impl Fn(RowRef) -> Option<String>) -> Self {
        for site in &mut self.cause_sites {
            if let Some(title) = site.party.row().and_then(&title) {
                site.title = title;
            }
        }
        self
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
                cause_sites: Vec::new(),
                original: Some(Arc::new(self.clone())),
                ..self.clone()
            };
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

    /// Whether a copy speaks about the same resource as this finding.
    pub(crate) fn is_repeated_at_cause(&self) -> bool {
        self.distant_sites()
            .any(|site| self.parties[0] == site.party)
    }

    /// Whether the copies say everything, because the block of the resource is not to blame.
    pub(crate) fn is_caused_elsewhere(&self) -> bool {
        let Some(conflict) = &self.conflict else {
            return false;
        };
        let confirmed = || self.distant_sites().filter(|site| site.is_confirmed);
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
