//! Finds the texts that may cause a finding: a module call, a variable file, an input of a unit, a
//! local, or the block of a resource that others follow.
//!
//! The finding itself stays at its resource, where baselines and the formats for programs expect it.
//! Editors get a **relocated** copy for each of its cause sites.

use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowOrStack, RowRef};
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::{
    ChangeSource, Likelihood, changes_object, find_change_sources, find_leader,
    find_leader_of_output, find_output_sources,
};
use serde::{Deserialize, Serialize};

use crate::{Finding, RelatedLocation, Severity};

use super::impact::{Impact, NamedChange};

/// If more resources than this have one problem, their common block is the cause.
const MAX_PARTIES: usize = 8;

/// A party whose next apply is to blame for a finding. Only such a party has cause sites.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ChangingParty {
    party: RowOrStack,
    /// The title of the finding from the view of this party, if that differs.
    title: Option<String>,
}

/// A text that may decide the harmful change of one party of a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CauseSite {
    pub(super) location: Location,
    party: RowOrStack,
    address: Option<String>,
    /// The title of the finding, from the view of this party.
    title: String,
    likelihood: Likelihood,
    /// Whether the user has edited it since the base of an editor.
    is_edited: bool,
    impact: Option<Arc<Impact>>,
    /// The module calls through which other stacks manage the same object.
    other_calls: Vec<RelatedLocation>,
}

impl CauseSite {
    pub(crate) fn location_mut(&mut self) -> &mut Location {
        &mut self.location
    }

    pub(super) fn is_likely(&self) -> bool {
        self.likelihood != Likelihood::Unlikely
    }

    /// The site gets no copy, but an `allow` comment there still counts.
    pub(super) fn rule_out(&mut self) {
        self.likelihood = Likelihood::Unlikely;
    }
}

impl Finding {
    /// Prepares [`Self::add_cause_sites`], which then plans no stack without a change.
    pub(crate) fn with_changing_parties(
        mut self,
        snapshot: &Snapshot,
        conflict: &Conflict,
    ) -> Self {
        let has_cause = match conflict.subject {
            // A move has one finding for all its resources, which chooses its own location.
            ConflictSubject::Move { .. } => false,
            // If no order is safe, the advice is about the cycle.
            ConflictSubject::Order(_) => self.severity == Severity::Information,
            ConflictSubject::Duplicate(_) => conflict.harm.is_some(),
            _ => !conflict.is_resolved(),
        };
        if !has_cause || self.parties.len() > MAX_PARTIES {
            return self;
        }
        let is_changing = |party: &RowOrStack| {
            let is_cause = !conflict.is_mutual() && conflict.causes.contains(party);
            let Some(row) = party.row() else {
                return is_cause && conflict.output_name().is_some();
            };
            let stack = snapshot.stacks.get(row.stack);
            stack.is_some_and(|stack| {
                changes_object(stack, row.row) || is_cause && conflict.harm == Some(Harm::Breaks)
            })
        };
        let changing = self.parties.iter().copied().filter(is_changing);
        self.changing_parties = changing
            .map(|party| ChangingParty { party, title: None })
            .collect();
        self
    }

    /// For a finding about the change of one row that has no victim.
    pub(crate) fn with_changing_row(mut self, row: RowRef) -> Self {
        self.changing_parties = vec![ChangingParty {
            party: row.into(),
            title: None,
        }];
        self
    }

    /// For a finding whose check knows the edited text.
    pub(crate) fn with_cause_site(mut self, party: RowOrStack, location: Location) -> Self {
        self.cause_sites.push(CauseSite {
            location,
            party,
            address: None,
            title: self.title.clone(),
            likelihood: Likelihood::Confirmed,
            is_edited: false,
            impact: None,
            other_calls: Vec::new(),
        });
        self
    }

    /// For a finding whose parties harm each other, so that each must name the others.
    pub(crate) fn with_site_titles(mut self, title: impl Fn(RowRef) -> Option<String>) -> Self {
        for changing in &mut self.changing_parties {
            if changing.party != self.parties[0] {
                changing.title = changing.party.row().and_then(&title);
            }
        }
        for site in &mut self.call_sites {
            if Some(site.row) != self.parties[0].row() {
                site.title = title(site.row);
            }
        }
        self
    }

    /// Finds the impact and the cause sites.
    pub(crate) fn add_cause_sites(&mut self, snapshot: &Snapshot) {
        // A check whose findings are cached has added them already.
        if self.impact.is_some() {
            return;
        }
        for changing in self.changing_parties.clone() {
            let Some((impact, sources)) = self.find_sources(snapshot, changing.party) else {
                continue;
            };
            let impact = Arc::new(impact);
            let sites = sources
                .iter()
                .filter_map(|it| self.to_site(snapshot, &changing, &impact, it));
            let sites = Vec::from_iter(sites);
            self.cause_sites.extend(sites);
            self.impact.get_or_insert(impact);
        }
    }

    fn find_sources(
        &self,
        snapshot: &Snapshot,
        party: RowOrStack,
    ) -> Option<(Impact, Vec<ChangeSource>)> {
        let stack = snapshot.stacks.get(party.stack)?;
        let files = |path: &_| snapshot.file(path).cloned();
        let output = self.conflict.as_ref().and_then(|it| it.output_name());
        let (own, row) = match (party.row(), output) {
            (Some(row), _) => (NamedChange::for_row(snapshot, row), Some(row.row)),
            (None, name) => (
                NamedChange::for_output(stack, name?),
                find_leader_of_output(stack, name?),
            ),
        };
        let Some(row) = row else {
            let source = find_output_sources(stack, output?, &files);
            return Some((
                Impact::new(snapshot, self, own, (stack.id, None)),
                Vec::from_iter(source),
            ));
        };
        let first = RowRef {
            stack: stack.id,
            row: find_leader(stack, row),
        };
        let leader = Some(first).filter(|first| party.row() != Some(*first));
        let impact = Impact::new(snapshot, self, own, (stack.id, leader));
        let mut sources = find_change_sources(stack, first.row, &files).to_vec();
        if !changes_object(stack, first.row) {
            // No search explains a new tag, but it may come from a call.
            let calls = stack
                .module_call_locations(stack.address(first.row))
                .into_iter();
            sources.extend(calls.map(|location| ChangeSource {
                location,
                likelihood: Likelihood::Unlikely,
            }));
        }
        if snapshot.deletion_location(first).is_some() {
            // The user has just deleted the block, so no call is to blame.
            sources
                .iter_mut()
                .for_each(|it| it.likelihood = Likelihood::Unlikely);
        }
        if let Some(location) = impact.leader.as_ref().and_then(|it| it.location.clone()) {
            add_leader_block(&mut sources, location);
        }
        Some((impact, sources))
    }

    fn to_site(
        &self,
        snapshot: &Snapshot,
        changing: &ChangingParty,
        impact: &Arc<Impact>,
        source: &ChangeSource,
    ) -> Option<CauseSite> {
        let Location { path, span } = snapshot.written_location(source.location.clone());
        let file = snapshot.file(&path).filter(|_| is_editable(&path))?;
        let row = changing.party.row();
        let other_calls = self.conflict.as_ref().zip(row);
        Some(CauseSite {
            location: Location::new(&path, file.source().first_line(span)),
            party: changing.party,
            address: row
                .map(|row| snapshot.address(row).to_string())
                .or_else(|| self.address.clone()),
            title: changing.title.as_ref().unwrap_or(&self.title).clone(),
            likelihood: source.likelihood,
            is_edited: false,
            impact: Some(impact.clone()),
            other_calls: other_calls
                .map_or_else(Vec::new, |(it, row)| find_other_calls(snapshot, it, row)),
        })
    }

    /// The cause sites that need a copy. A finding about an installed module is at its call already.
    fn distant_sites(&self) -> impl Iterator<Item = &CauseSite> {
        self.cause_sites
            .iter()
            .filter(|site| site.location != self.location)
    }

    /// The texts at which an editor may show it as a part of a story.
    pub(crate) fn locate_causes(&self) -> impl Iterator<Item = &Location> {
        let likely = self.cause_sites.iter().filter(|site| site.is_likely());
        let own = self.impact.as_ref().and(Some(&self.location));
        likely
            .map(|site| &site.location)
            .chain(own)
            .chain(&self.edit)
    }

    /// Makes an edit the cause for the party of a site, unless that party has one.
    pub(super) fn confirm_site(&mut self, position: usize, edit: Location) {
        let party = self.cause_sites[position].party;
        if (self.cause_sites.iter()).any(|site| site.is_edited && site.party == party) {
            return;
        }
        let site = &mut self.cause_sites[position];
        (site.location, site.likelihood, site.is_edited) = (edit, Likelihood::Confirmed, true);
    }

    /// One copy for each call and each likely cause site.
    pub(crate) fn relocate(&self) -> Vec<Self> {
        if let Some(copy) = self.copy_at_edit() {
            return vec![copy];
        }
        let mut copies = self.copies_at_calls();
        let likely = self.distant_sites().filter(|site| site.is_likely());
        copies.extend(likely.map(|site| self.copy_at(site)));
        copies
    }

    pub(super) fn copy_at(&self, site: &CauseSite) -> Self {
        let mut copy = Self {
            location: site.location.clone(),
            title: site.title.clone(),
            parties: vec![site.party],
            address: site.address.clone(),
            impact: site.impact.clone(),
            changing_parties: Vec::new(),
            cause_sites: Vec::new(),
            call_sites: Vec::new(),
            original: Some(Arc::new(self.clone())),
            ..self.clone()
        };
        copy.related
            .retain(|related| related.location != self.location);
        copy.related.extend_from_slice(&site.other_calls);
        let has_block = site
            .impact
            .as_ref()
            .is_some_and(|it| it.own.deleted.is_none());
        if has_block
            && site.location != self.location
            && let Some(address) = &site.address
        {
            copy.related
                .push(RelatedLocation::declaration(address, self.location.clone()));
        }
        copy
    }

    /// Whether a comment at a cause site hides the finding, for each party that is to blame.
    pub(crate) fn is_allowed_at_cause(&self, is_allowed_at: impl Fn(&Location) -> bool) -> bool {
        if self.parties.len() == 1 && self.replacing_argument().is_some_and(&is_allowed_at) {
            // A report underlines this line, although the finding is at the start of its block.
            return true;
        }
        let allowed = Vec::from_iter(
            self.cause_sites
                .iter()
                .filter(|it| is_allowed_at(&it.location)),
        );
        let parties = self.changing_parties.iter().map(|it| it.party);
        let mut all = parties.chain(self.cause_sites.iter().map(|site| site.party));
        !allowed.is_empty() && all.all(|party| allowed.iter().any(|site| site.party == party))
    }

    fn replacing_argument(&self) -> Option<&Location> {
        self.impact.as_ref()?.first().argument.as_ref()
    }

    pub(super) fn is_replaced_at(&self, location: &Location) -> bool {
        self.parties.len() == 1 && self.replacing_argument() == Some(location)
    }

    pub fn is_relocated(&self) -> bool {
        self.original.is_some()
    }

    /// The finding at the resource.
    pub fn original(&self) -> &Self {
        self.original.as_deref().unwrap_or(self)
    }

    pub(super) fn is_at_cause_site(&self) -> bool {
        self.is_relocated() && !self.is_copy_at_call()
            || self
                .cause_sites
                .iter()
                .any(|site| site.location == self.location)
    }

    /// Whether the same resource has a finding at a likelier cause. Totals count only that one.
    pub(crate) fn is_repeated_at_cause(&self) -> bool {
        if self.edit.is_some() {
            return false;
        }
        let original = self.original();
        let mut sites = original.cause_sites.iter();
        match sites.find(|site| site.is_likely() && self.parties[0] == site.party) {
            Some(likeliest) => likeliest.location != self.location,
            None => self.is_relocated(),
        }
    }

    /// Whether only its leader is to blame, so that its own block shows nothing.
    pub(super) fn is_hidden_by_leader(&self) -> bool {
        let is_follower = self.impact.as_ref().is_some_and(|it| it.leader.is_some());
        let mut likely = self.cause_sites.iter().filter(|site| site.is_likely());
        is_follower
            && self.parties.len() == 1
            && likely.clone().next().is_some()
            && likely.all(|site| site.location != self.location)
    }

    /// Whether its copies say everything, so that an editor shows nothing at its own block.
    pub(super) fn is_replaced_by_copies(&self, snapshot: &Snapshot) -> bool {
        self.edit.is_some() && !self.is_relocated()
            || self.distant_sites().any(|site| site.is_edited) && self.is_caused_elsewhere()
            || self.is_replaced_by_calls()
            || self.is_hidden_by_leader()
            || self.is_caused_nearby(snapshot)
    }

    /// Whether the same file shows it better, as in the call of an installed module.
    fn is_caused_nearby(&self, snapshot: &Snapshot) -> bool {
        let mut sites = self.cause_sites.iter().filter(|site| site.is_likely());
        if self.is_caused_elsewhere() {
            return sites.all(|site| site.location.path == self.location.path);
        }
        let block = snapshot.block_at(&self.location).map(|it| it.block().span);
        sites.any(|CauseSite { location, .. }| {
            *location != self.location
                && location.path == self.location.path
                && block.is_some_and(|block| block.contains(location.span))
        })
    }

    /// Whether the copies say everything, because the block of the resource is not to blame.
    pub(crate) fn is_caused_elsewhere(&self) -> bool {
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
            [owner] => self
                .conflict
                .as_ref()
                .is_some_and(|it| !it.causes.contains(owner)),
            _ => false,
        }
    }
}

/// Unless a value is confirmed, the user may have edited the first resource of a chain.
fn add_leader_block(sources: &mut Vec<ChangeSource>, location: Location) {
    let position = sources.partition_point(|it| it.likelihood != Likelihood::Unlikely);
    let likelihood = match sources[..position].first().map(|it| it.likelihood) {
        None => Likelihood::Confirmed,
        Some(Likelihood::Confirmed) => Likelihood::Unlikely,
        Some(_) => Likelihood::Possible,
    };
    sources.insert(
        position,
        ChangeSource {
            location,
            likelihood,
        },
    );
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
