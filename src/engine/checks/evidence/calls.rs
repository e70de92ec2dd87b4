//! Shows a finding that no edit causes, such as an applied duplicate, in the code of each stack.
//!
//! Its resource can be in a module that other stacks call correctly, or only in a state. So each
//! stack gets a relocated copy at its call. Baselines and the formats for programs keep one finding.

use std::collections::HashSet;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, Harm, RowRef};
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

use crate::{Finding, MAX_RELATED, RelatedLocation};

/// If more calls than this have one problem, their common block shows it.
const MAX_CALLS: usize = 64;

/// The text that stands for a resource in its own stack: a module call, the source of a unit, or the
/// backend if no code leads to the resource.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CallSite {
    pub(crate) location: Location,
    pub(super) row: RowRef,
    /// The title of the finding from the view of this row, if that differs.
    pub(super) title: Option<String>,
    address: String,
    related: Vec<RelatedLocation>,
}

impl Finding {
    pub(crate) fn with_call_sites(mut self, snapshot: &Snapshot, conflict: &Conflict) -> Self {
        let is_in_state = snapshot.source(&self.location.path).is_none();
        // A change has cause sites instead.
        let is_unchanged = conflict.is_mutual() && self.changing_parties.is_empty();
        if !(is_unchanged || is_in_state) || self.parties.len() > MAX_CALLS {
            return self;
        }
        for row in self.parties.iter().filter_map(|party| party.row()) {
            let Some(location) = find_call(snapshot, conflict, row, is_in_state) else {
                continue;
            };
            let address = snapshot.address(row).to_string();
            let mut related = if conflict.is_about_managed_object() {
                list_other_claims(snapshot, conflict, row)
            } else {
                self.related.clone()
            };
            let block = snapshot.location(row);
            related.extend(block.map(|block| RelatedLocation::declaration(&address, block)));
            self.call_sites.push(CallSite {
                location,
                row,
                title: None,
                address,
                related,
            });
        }
        self
    }

    /// Whether the copies at calls stand for the finding.
    pub fn is_shown_at_calls(&self) -> bool {
        // The first party gives the finding its location. Others may have only a state.
        self.call_sites
            .first()
            .is_some_and(|site| Some(site.row) == self.parties[0].row())
    }

    /// Whether an editor needs no hint beside these copies, because the finding is at no resource.
    pub(super) fn is_replaced_by_calls(&self) -> bool {
        let mut related = self.call_sites.iter().flat_map(|site| &site.related);
        self.is_shown_at_calls() && !related.any(|it| it.is_declaration)
    }

    pub fn is_copy_at_call(&self) -> bool {
        self.is_relocated()
            && self
                .original()
                .call_sites
                .iter()
                .any(|site| site.location == self.location)
    }

    /// Whether the original of a copy is at the copy's own resource, and not at that of another stack.
    pub fn is_declared_at_original(&self) -> bool {
        let mut blocks = self.related.iter().filter(|it| it.is_declaration);
        blocks.any(|block| block.location == self.original().location)
    }

    /// One copy for each call. Several instances or workspaces can share a call.
    pub(super) fn copies_at_calls(&self) -> Vec<Self> {
        if self.call_sites.is_empty() {
            return Vec::new();
        }
        let common = Self {
            call_sites: Vec::new(),
            cause_sites: Vec::new(),
            original: Some(Arc::new(self.clone())),
            ..self.clone()
        };
        let mut seen = HashSet::new();
        let sites = self
            .call_sites
            .iter()
            .filter(|site| seen.insert(&site.location));
        let copies = sites.map(|site| Self {
            location: site.location.clone(),
            title: site.title.as_ref().unwrap_or(&self.title).clone(),
            parties: vec![site.row.into()],
            address: Some(site.address.clone()),
            related: site.related.clone(),
            ..common.clone()
        });
        copies.collect()
    }

    /// The findings that a report for people shows in its place. Never empty.
    pub fn at_calls(&self, snapshot: &Snapshot) -> Vec<Self> {
        let mut shown = self.copies_at_calls();
        shown.retain(|copy| !copy.is_allowed(snapshot));
        if !self.is_shown_at_calls() || shown.is_empty() {
            shown.insert(0, self.clone());
        }
        shown
    }
}

/// The call of a module that is not downloaded, for one of its rows.
pub(crate) fn find_unread_call(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    let (stack, address) = (snapshot.stacks.get_lazy(row.stack)?, snapshot.address(row));
    if stack.tree.as_ref()?.find(&address.module).is_some() {
        return None;
    }
    Some(snapshot.written_location(stack.module_call_location(address)?))
}

/// The block of a row, or else the call of its unread module, or else its state.
pub fn locate_claim(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    if row.stack.is_elsewhere() {
        return None;
    }
    snapshot
        .location(row)
        .or_else(|| find_unread_call(snapshot, row))
        .or_else(|| snapshot.state_location(row))
}

/// `None` if the block of the row is the better location.
fn find_call(
    snapshot: &Snapshot,
    conflict: &Conflict,
    row: RowRef,
    is_in_state: bool,
) -> Option<Location> {
    let stack = snapshot.stacks.get_lazy(row.stack)?;
    let calls = list_calls(snapshot, row);
    let Some(block) = snapshot.location(row) else {
        let call = calls
            .first()
            .filter(|_| is_in_state || find_unread_call(snapshot, row).is_some());
        let backend = stack.backend_location().filter(|_| is_in_state);
        return call
            .cloned()
            .or(backend.map(|it| snapshot.written_location(it)));
    };
    // A note needs no action of the caller.
    if conflict.harm != Some(Harm::Overwrites) || block.path.parent() == Some(&*stack.directory) {
        return None;
    }
    if conflict.parties().any(|party| party.stack != row.stack) {
        return calls.into_iter().next().filter(|call| *call != block);
    }
    // Within one stack, a call that leads to both resources does not cause their conflict.
    let other = conflict
        .parties()
        .filter_map(|party| party.row())
        .find(|other| *other != row)?;
    let shared = list_calls(snapshot, other);
    calls
        .into_iter()
        .find(|call| !shared.contains(call) && *call != block)
}

/// The texts that lead from the directory of a stack to a row, the outermost first.
fn list_calls(snapshot: &Snapshot, row: RowRef) -> Vec<Location> {
    let stack = snapshot.stacks.lazy(row.stack);
    let calls = stack.module_call_locations(snapshot.planned_address(row));
    let mut calls = Vec::from_iter(calls.into_iter().map(|it| snapshot.written_location(it)));
    if let Some(unit) = &stack.unit
        && calls
            .first()
            .is_none_or(|call| call.path.parent() != Some(&*stack.directory))
    {
        calls.insert(0, unit.location.clone());
    }
    calls
}

fn list_other_claims(
    snapshot: &Snapshot,
    conflict: &Conflict,
    own: RowRef,
) -> Vec<RelatedLocation> {
    let mut seen = HashSet::from([own]);
    let rows = conflict.parties().filter_map(|party| party.row());
    let others = rows.filter(|row| seen.insert(*row)).take(MAX_RELATED);
    let located = others.filter_map(|row| {
        let call = find_call(snapshot, conflict, row, false);
        Some((row, call.or_else(|| locate_claim(snapshot, row))?))
    });
    let relation = match conflict.harm {
        Some(_) => "manages the same object",
        None => "has the same id",
    };
    Vec::from_iter(located.map(|(row, location)| {
        RelatedLocation::new(
            format!("{} {relation}", snapshot.describe_party(row)),
            location,
        )
    }))
}
