//! Chooses one cause for each finding of a report.
//!
//! A state only shows which texts may be the edit. An older revision shows which of them are edited.
//! Among the rest, the text that explains the most findings wins.

use std::cmp::Reverse;
use std::collections::HashMap;

use gantrycd_analysis::{Snapshot, locate_deletion, locate_edit};
use gantrycd_language::eval::Location;
use rayon::prelude::*;

use crate::Finding;

use super::impact::DeletedBlock;
use super::joined::{join_group, locate_line};
use super::sites::CauseSite;

/// The edit that a finding comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cause {
    id: usize,
    candidate: Candidate,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct Candidate {
    key: CauseKey,
    /// Whether the change since a revision has edited it.
    is_edited: bool,
    /// The text to show.
    location: Location,
    /// The header of its block, if `location` is an argument of the resource.
    header: Option<Location>,
    /// The position among the cause sites. `None` for the location of the finding.
    site: Option<usize>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum CauseKey {
    /// The start of a line. The elements of an edited list are one edit.
    Line(Location),
    /// The location only stands in for the block.
    Deleted(DeletedBlock),
}

impl Finding {
    /// Equal for the findings of one edit.
    pub fn cause_id(&self) -> Option<usize> {
        Some(self.cause.as_ref()?.id)
    }

    /// The finding at the line that the change has edited, or else at the site of its cause.
    pub fn at_edit(&self) -> Self {
        let mut shown = self.at_cause();
        if let Some(cause) = self.cause.as_ref().filter(|it| it.candidate.is_edited) {
            shown.location = cause.candidate.location.clone();
        }
        shown
    }

    /// The copy at the site of its cause, or else the finding itself.
    fn at_cause(&self) -> Self {
        match self.cause.as_ref().and_then(|cause| cause.candidate.site) {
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
        self.cause
            .as_ref()
            .is_some_and(|cause| cause.candidate.is_edited)
    }
}

/// Sets the cause of each finding that blames a change.
pub fn choose_causes(snapshot: &Snapshot, findings: &mut [Finding]) {
    let lists: Vec<_> = findings
        .par_iter()
        .map(|it| list_candidates(snapshot, it))
        .collect();
    // The position of the key, and the number of findings that it explains.
    let mut keys: HashMap<&CauseKey, (usize, usize)> = HashMap::new();
    for candidate in lists.iter().flatten() {
        let id = keys.len();
        keys.entry(&candidate.key).or_insert((id, 0)).1 += 1;
    }
    for (finding, candidates) in findings.iter_mut().zip(&lists) {
        let best = candidates.iter().min_by_key(|it| Reverse(keys[&it.key].1));
        finding.cause = best.map(|it| {
            Box::new(Cause {
                id: keys[&it.key].0,
                candidate: it.clone(),
            })
        });
    }
}

/// The likeliest comes first.
fn list_candidates(snapshot: &Snapshot, finding: &Finding) -> Vec<Candidate> {
    if finding.impact.is_none() && finding.cause_sites.is_empty() {
        return Vec::new();
    }
    let first = finding.impact.as_ref().map(|impact| impact.first());
    let deleted = first.and_then(|it| it.deleted.as_ref());
    let new_candidate = |location: &Location, site: Option<usize>| {
        let is_block =
            site.is_none() || first.is_some_and(|it| it.location.as_ref() == Some(location));
        let argument = first
            .and_then(|it| it.argument.as_ref())
            .filter(|_| is_block);
        let header = argument.map(|_| location.clone());
        let location = argument.unwrap_or(location).clone();
        let key = match deleted {
            Some(block) if is_block => CauseKey::Deleted(block.clone()),
            _ => CauseKey::Line(locate_line(snapshot, &location)),
        };
        Candidate {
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
fn find_edit(snapshot: &Snapshot, candidate: &Candidate) -> Option<Candidate> {
    let location = match &candidate.key {
        CauseKey::Line(_) => locate_edit(snapshot, &candidate.location)
            .or_else(|| locate_edit(snapshot, candidate.header.as_ref()?))?,
        CauseKey::Deleted(block) => locate_deletion(snapshot, &block.directory, &block.header)?,
    };
    Some(Candidate {
        key: CauseKey::Line(locate_line(snapshot, &location)),
        is_edited: true,
        location,
        header: None,
        site: candidate.site,
    })
}

/// The finding that a report shows for some findings with one cause. `None` if they have none.
pub fn tell_at_cause<'a>(
    snapshot: &Snapshot,
    findings: impl Iterator<Item = &'a Finding>,
) -> Option<Finding> {
    let (mut comment_place, mut copies) = ("this line", Vec::new());
    for finding in findings {
        let (candidate, mut copy) = (&finding.cause.as_ref()?.candidate, finding.at_cause());
        if copy.location != candidate.location {
            if !finding.is_replaced_at(&candidate.location) {
                comment_place = "this block";
            }
            copy.location = candidate.location.clone();
        }
        copies.push(copy);
    }
    if copies.is_empty() {
        return None;
    }
    Some(join_group(snapshot, Vec::from_iter(&copies), comment_place).into_owned())
}
