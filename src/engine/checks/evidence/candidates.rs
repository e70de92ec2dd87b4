//! Chooses the text at which a finding is shown.
//!
//! A state only shows which texts may be the edit. An older revision shows which of them are edited.
//! Among the rest, the text that explains the most findings wins. An editor shows all of the rest.

use std::cmp::Reverse;
use std::collections::HashMap;

use gantrycd_analysis::{Snapshot, list_edits, locate_deletion, locate_edit};
use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;
use rayon::prelude::*;

use super::Medium;
use crate::Finding;

use super::impact::DeletedBlock;
use super::sites::CauseSite;

/// The edit that a finding comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Place {
    pub(super) key: CauseKey,
    /// Whether the change since a revision has edited it.
    is_edited: bool,
    /// The text to show.
    pub(super) location: Location,
    /// The header of its block, if `location` is an argument of the resource.
    header: Option<Location>,
    /// The position among the cause sites. `None` for the location of the finding.
    site: Option<usize>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum CauseKey {
    /// The start of a line. The elements of an edited list are one edit.
    Line(Location),
    /// The location only stands in for the block.
    Deleted(DeletedBlock),
}

impl Finding {
    /// Whether a report blames a change for it.
    pub fn has_cause(&self) -> bool {
        self.cause.is_some() || self.edit.is_some()
    }

    /// `None` if it blames no change.
    pub(super) fn find_place(
        &self,
        snapshot: &Snapshot,
        medium: Medium,
    ) -> Option<(CauseKey, Location)> {
        let at_line =
            |location: Location| (CauseKey::Line(locate_line(snapshot, &location)), location);
        if let Some(edit) = &self.edit {
            return self.impact.is_some().then(|| at_line(edit.clone()));
        }
        if medium == Medium::Report {
            return self
                .cause
                .as_ref()
                .map(|it| (it.key.clone(), it.location.clone()));
        }
        if !self.is_at_cause_site()
            && let Some(block) = &self.impact.as_ref()?.first().deleted
            && !self.location.span.is_empty()
        {
            return Some((CauseKey::Deleted(block.clone()), self.location.clone()));
        }
        Some(at_line(self.locate_in_editor(snapshot)))
    }

    /// The harm of a block stands at its only edit.
    pub(super) fn locate_in_editor(&self, snapshot: &Snapshot) -> Location {
        let own = &self.location;
        if (self.headline().is_some() || self.listed_victims().is_some())
            && let Some(block) = snapshot
                .file(&own.path)
                .and_then(|it| it.block_at(own.span.start))
            && block.header == own.span
        {
            let mut edits = list_edits(snapshot, |path| *path == *own.path);
            edits.retain(|edit| block.span.contains(edit.span));
            if let [edit] = &edits[..]
                && edit.span.start > own.span.end
                && !edit.span.is_empty()
            {
                return edit.clone();
            }
        }
        own.clone()
    }

    /// The finding at the line that the change has edited, or else at the site of its cause.
    pub fn at_edit(&self) -> Self {
        let mut shown = self.at_cause();
        if let Some(cause) = self.cause.as_ref().filter(|it| it.is_edited) {
            shown.location = cause.location.clone();
        }
        shown
    }

    /// The copy at the site of its cause, or else the finding itself.
    pub(super) fn at_cause(&self) -> Self {
        match self.cause.as_ref().and_then(|cause| cause.site) {
            Some(position) => self.copy_at(&self.cause_sites[position]),
            None => self.clone(),
        }
    }

    /// In an editor with a base, the edits decide among the cause sites. Each party keeps one.
    pub(crate) fn keep_edited_sites(&mut self, snapshot: &Snapshot) {
        if !snapshot.has_base() {
            return;
        }
        let mut candidates = list_candidates(snapshot, self);
        candidates.retain(|it| it.is_edited);
        if candidates.is_empty() {
            // The harm is older than the base, so only the state can show its cause.
            return;
        }
        self.cause_sites.iter_mut().for_each(CauseSite::rule_out);
        for candidate in candidates {
            // The finding is at this edit already, and the remaining ones are less likely.
            let Some(position) = candidate.site else {
                return;
            };
            self.confirm_site(position, candidate.location);
        }
    }

    /// Whether the change since a revision has edited its cause.
    pub fn has_edited_cause(&self) -> bool {
        self.cause.as_ref().is_some_and(|cause| cause.is_edited)
    }
}

/// Sets the cause of each finding that blames a change.
pub fn choose_causes(snapshot: &Snapshot, findings: &mut [Finding]) {
    let lists: Vec<_> = findings
        .par_iter()
        .map(|it| list_candidates(snapshot, it))
        .collect();
    let mut counts: HashMap<&CauseKey, usize> = HashMap::new();
    for candidate in lists.iter().flatten() {
        *counts.entry(&candidate.key).or_default() += 1;
    }
    for (finding, candidates) in findings.iter_mut().zip(&lists) {
        let best = candidates.iter().min_by_key(|it| Reverse(counts[&it.key]));
        finding.cause = best.cloned().map(Box::new);
    }
}

/// Whether the change since a revision has edited the text of a finding, or one of its causes.
pub(super) fn is_at_edit(snapshot: &Snapshot, finding: &Finding) -> bool {
    let calls = finding.call_sites.iter().map(|site| &site.location);
    finding.edit.is_some()
        || finding.location.span.is_empty() && snapshot.file(&finding.location.path).is_some()
        || calls
            .chain([&finding.location])
            .any(|it| locate_edit(snapshot, it).is_some())
        || list_candidates(snapshot, finding)
            .iter()
            .any(|it| it.is_edited)
}

/// The likeliest comes first.
fn list_candidates(snapshot: &Snapshot, finding: &Finding) -> Vec<Place> {
    if finding.impact.is_none() && finding.cause_sites.is_empty() {
        return Vec::new();
    }
    let first = finding.impact.as_ref().map(|impact| impact.first());
    let deleted = first.and_then(|it| it.deleted.as_ref());
    let new_candidate = |location: &Location, site: Option<usize>| {
        let is_block =
            site.is_none() || first.is_some_and(|it| it.location.as_ref() == Some(location));
        let argument = match first {
            Some(change) if is_block => change.argument.as_ref(),
            _ => None,
        };
        let header = argument.map(|_| location.clone());
        let location = argument.unwrap_or(location).clone();
        let key = match deleted {
            Some(block) if is_block => CauseKey::Deleted(block.clone()),
            _ => CauseKey::Line(locate_line(snapshot, &location)),
        };
        Place {
            key,
            is_edited: false,
            location,
            header,
            site,
        }
    };
    let (mut likely, mut unlikely) = (Vec::new(), Vec::new());
    for (position, site) in finding.cause_sites.iter().enumerate() {
        let list = if site.is_likely() {
            &mut likely
        } else {
            &mut unlikely
        };
        list.push(new_candidate(&site.location, Some(position)));
    }
    if !finding.is_hidden_by_leader() {
        // A module that many stacks call can lose a block, although each call is confirmed.
        let is_likely = deleted.is_some() || !finding.is_caused_elsewhere();
        let list = if is_likely {
            &mut likely
        } else {
            &mut unlikely
        };
        list.push(new_candidate(&finding.location, None));
    }
    let edited = likely
        .iter()
        .chain(&unlikely)
        .filter_map(|it| find_edit(snapshot, it));
    let mut candidates = Vec::from_iter(edited);
    if candidates.is_empty() {
        candidates = likely;
    }
    candidates.dedup_by(|a, b| a.key == b.key);
    candidates
}

/// The candidate at its edited line. `None` unless the change since a revision has edited it.
fn find_edit(snapshot: &Snapshot, candidate: &Place) -> Option<Place> {
    let location = match &candidate.key {
        CauseKey::Line(_) => locate_edit(snapshot, &candidate.location)
            .or_else(|| locate_edit(snapshot, candidate.header.as_ref()?))?,
        CauseKey::Deleted(block) => locate_deletion(snapshot, &block.directory, &block.header)?,
    };
    Some(Place {
        key: CauseKey::Line(locate_line(snapshot, &location)),
        is_edited: true,
        location,
        header: None,
        site: candidate.site,
    })
}

/// The start of the line of a location.
pub(crate) fn locate_line(snapshot: &Snapshot, location: &Location) -> Location {
    let path = &location.path;
    let offset = location.span.start;
    // A finding between stacks can be older than the text.
    let source = snapshot
        .source(path)
        .filter(|it| offset as usize <= it.text().len());
    let start = source.map_or(offset, |it| it.line_start(offset));
    Location::new(path, Span::empty_at(start as usize))
}
