//! Finds data source lookups (*searches*) that require exactly one result, but will match two
//! objects after another stack is applied.
//!
//! ```hcl
//! # network: the second block is new.
//! resource "aws_vpc" "main" { tags = { Env = "prod" } }
//! resource "aws_vpc" "batch" { tags = { Env = "prod" } }
//!
//! # app
//! data "aws_vpc" "prod" { tags = { Env = "prod" } }
//! ```
//!
//! Applying `network` removes nothing, yet the next plan of `app` fails because the lookup is
//! ambiguous.

use std::collections::BTreeSet;

use gantrycd_claims::{
    Confidence, Link, LinkEnd, RowRef, Timing, may_share_objects, owners_found_by, single_searches,
    stacks_providing,
};
use gantrycd_identity::MentionKind;
use gantrycd_identity::search::FILTER_BLOCK;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::{ExactSearch, NewMatchCandidate, searchable_objects};
use rayon::prelude::*;

use super::searches::differs_in_scope;
use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;

/// Finds the lookups that will have a second result. Returns a link from each lookup to each object
/// that starts to match it, sorted by object.
pub fn find_second_matches(snapshot: &Snapshot, truncated: &mut TruncatedSearches) -> Vec<Link> {
    let (readers, types): (BTreeSet<_>, BTreeSet<_>) = single_searches(&snapshot.claims).unzip();
    let gained = list_gains(snapshot, &types, truncated);
    // Most runs stop here, before evaluating any lookup.
    if gained.is_empty() {
        return Vec::new();
    }
    let by_reader = readers
        .into_par_iter()
        .map(|reader| (reader, snapshot.stacks.lazy(reader).exact_searches()));
    let by_reader: Vec<_> = by_reader.collect();
    for (reader, searches) in &by_reader {
        truncated.add(*reader, &searches.limits);
    }
    let links = by_reader.par_iter().flat_map_iter(|(reader, searches)| {
        searches
            .found
            .iter()
            .flat_map(|search| link_search(snapshot, *reader, search, &gained))
    });
    let mut links: Vec<Link> = links.collect();
    links.sort_by(|a, b| (&a.owner, &a.user).cmp(&(&b.owner, &b.user)));
    links
}

/// Lists the new or edited objects of the given types, which may start to match a lookup.
fn list_gains<'a>(
    snapshot: &'a Snapshot,
    types: &BTreeSet<&str>,
    truncated: &mut TruncatedSearches,
) -> Vec<(StackId, &'a NewMatchCandidate)> {
    let stacks = types
        .iter()
        .flat_map(|it| stacks_providing(&snapshot.claims, it));
    let by_stack = BTreeSet::from_iter(stacks)
        .into_par_iter()
        .map(|id| snapshot.stacks.lazy(id))
        .filter(|stack| stack.knows_all_rows() || stack.assumed.is_some())
        .map(|stack| (stack.id, &stack.search_changes().gained));
    let mut gained = Vec::new();
    for (stack, objects) in by_stack.collect::<Vec<_>>() {
        truncated.add(stack, &objects.limits);
        gained.extend(objects.found.iter().map(|object| (stack, object)));
    }
    gained.retain(|(_, object)| types.contains(&*object.object_type));
    gained
}

fn link_search(
    snapshot: &Snapshot,
    stack: StackId,
    search: &ExactSearch,
    gained: &[(StackId, &NewMatchCandidate)],
) -> Vec<Link> {
    let reader = RowRef {
        stack,
        row: search.row,
    };
    let owners = owners_found_by(&snapshot.claims, reader);
    let mut found = Vec::new();
    for &(creator, object) in gained {
        // Environments tend to use the same tags, so the account and region must be known to match,
        // unless the object is in the same stack as the first result.
        let is_in_scope = if owners.iter().any(|owner| owner.stack == creator) {
            !differs_in_scope(&object.scope, &search.scope)
        } else {
            object.scope == search.scope && search.scope.iter().all(Option::is_some)
        };
        if object.object_type == search.object_type
            && is_in_scope
            && search.gains(object)
            && may_share_objects(&snapshot.claims, creator, stack)
        {
            found.push(Link {
                user: reader.into(),
                attribute: FILTER_BLOCK.into(),
                owner: LinkEnd::new(creator.into(), Some(&object.block)),
                confidence: Confidence::Proven,
                kind: MentionKind::Use,
                timing: Timing::AfterApply,
                is_read: true,
                is_declared: true,
            });
        }
    }
    // A single new match may simply be taking the place of the old one.
    if found.len() == 1 && !keeps_result(snapshot, search, &owners) {
        found.clear();
    }
    found
}

/// Whether the object that a lookup found will still match after the next apply. An object with no
/// known owner is assumed not to change.
fn keeps_result(snapshot: &Snapshot, search: &ExactSearch, owners: &BTreeSet<RowRef>) -> bool {
    owners.iter().all(|owner| {
        searchable_objects(snapshot.stack(*owner))
            .all
            .iter()
            .any(|object| object.row == Some(owner.row) && search.matches(&object.properties))
    })
}
