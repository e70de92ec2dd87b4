//! Finds a finding's *cause sites*: the source locations that may be responsible for a breaking
//! change. A site can be a module call, a variable file, a Terragrunt input, a local value, or a
//! resource whose replacement cascades to others.
//!
//! ```hcl
//! # prod.tfvars: this line is the cause site.
//! bucket_name = "acme-audit"
//!
//! # main.tf: the apply replaces the bucket "acme-logs", which another stack reads.
//! resource "aws_s3_bucket" "logs" { bucket = var.bucket_name }
//! ```
//!
//! Cause sites let reports and editors point at the line that the user edited. The finding's own
//! location stays at the resource, where baselines and the JSON format expect it.

use std::sync::Arc;

use gantrycd_analysis::{Snapshot, locate_deletion};
use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowOrStack, RowRef};
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::{
    ChangeSource, Likelihood, changes_object, find_change_sources, find_output_sources,
    find_root_cause, find_root_cause_of_output,
};

use super::impact::find_deleted_block;
use crate::model::causes::{CauseSite, ChangingParty, Impact, NamedChange};
use crate::model::{Finding, RelatedLocation, Severity};

/// If a finding has more parties than this, the block they share is taken to be the cause. Also
/// limits how many other module calls a site lists.
const MAX_PARTIES: usize = 8;

/// Records which parties (resource instances or stacks) have a change that may cause the finding,
/// so that [`add_cause_sites`] doesn't have to plan unchanged stacks.
pub(crate) fn add_changing_parties(
    snapshot: &Snapshot,
    finding: &mut Finding,
    conflict: &Conflict,
) {
    let has_cause = match conflict.subject {
        // These findings pick their own location. A move has a single one for all its resources.
        ConflictSubject::Move { .. } | ConflictSubject::NoOwner => false,
        // If no apply order is safe, the advice is about the cycle instead of one edit.
        ConflictSubject::Order(_) => finding.severity == Severity::Information,
        ConflictSubject::Duplicate(_) => conflict.harm.is_some(),
        _ => !conflict.is_resolved(),
    };
    if !has_cause || finding.parties.len() > MAX_PARTIES {
        return;
    }
    let is_changing = |party: &RowOrStack| {
        let is_cause = !conflict.is_mutual() && conflict.causes.contains(party);
        let Some(row) = party.row() else {
            return is_cause && conflict.output_name().is_some();
        };
        let stack = snapshot.stacks.try_plan(row.stack);
        stack.is_some_and(|stack| {
            changes_object(stack, row.row) || is_cause && conflict.harm == Some(Harm::Breaks)
        })
    };
    let changing = finding.parties.iter().copied().filter(is_changing);
    finding.causes.changing_parties = changing
        .map(|party| ChangingParty { party, title: None })
        .collect();
}

/// Adds the impact, the cause sites and any deleted block to a finding.
pub(crate) fn add_cause_sites(snapshot: &Snapshot, finding: &mut Finding) {
    // Checks whose findings are cached have already added these.
    if finding.causes.impact.is_some() {
        return;
    }
    for changing in finding.causes.changing_parties.clone() {
        let Some((impact, sources)) = find_sources(snapshot, finding, changing.party) else {
            continue;
        };
        let impact = Arc::new(impact);
        let sites: Vec<_> = sources
            .iter()
            .filter_map(|it| to_site(snapshot, finding, &changing, &impact, it))
            .collect();
        finding.causes.sites.extend(sites);
        finding.causes.impact.get_or_insert(impact);
    }
    finding.causes.deleted = find_deleted_block(snapshot, finding);
    relate_to_deletion(snapshot, finding);
}

/// Moves a related location from the causing stack's `backend`, which stands in for a deleted
/// block, to the line where the base revision had that block.
fn relate_to_deletion(snapshot: &Snapshot, finding: &mut Finding) {
    if let Some((block, conflict)) = finding
        .causes
        .deleted
        .as_ref()
        .zip(finding.conflict.as_ref())
        && let Some(line) = locate_deletion(snapshot, &block.directory, &block.header)
        && let Some(stack) = snapshot.stacks.get_lazy(conflict.causes[0].stack)
        && let Some(backend) = stack.backend_location()
        && let Some(related) = (finding.text.related.iter_mut()).find(|it| it.location == backend)
    {
        related.location = line;
    }
}

fn find_sources(
    snapshot: &Snapshot,
    finding: &Finding,
    party: RowOrStack,
) -> Option<(Impact, Vec<ChangeSource>)> {
    let stack = snapshot.stacks.try_plan(party.stack)?;
    let files = |path: &_| snapshot.file(path).cloned();
    let output = finding.conflict.as_ref().and_then(|it| it.output_name());
    let (own, row) = match (party.row(), output) {
        (Some(row), _) => (NamedChange::for_row(snapshot, row), Some(row.row)),
        (None, name) => (
            NamedChange::for_output(stack, name?),
            find_root_cause_of_output(stack, name?),
        ),
    };
    let Some(row) = row else {
        let source = find_output_sources(stack, output?, &files);
        return Some((
            Impact::new(snapshot, finding, own, (stack.id, None)),
            source.into_iter().collect::<Vec<_>>(),
        ));
    };
    let first = RowRef {
        stack: stack.id,
        row: find_root_cause(stack, row),
    };
    let root_cause = Some(first).filter(|first| party.row() != Some(*first));
    let impact = Impact::new(snapshot, finding, own, (stack.id, root_cause));
    let mut sources = find_change_sources(stack, first.row, &files).to_vec();
    if !changes_object(stack, first.row) {
        // Tracing the change doesn't explain a new tag, but a module call may have supplied it.
        let calls = stack
            .module_call_locations(stack.address(first.row))
            .into_iter();
        sources.extend(calls.map(|location| ChangeSource {
            location,
            likelihood: Likelihood::Unlikely,
        }));
    }
    if snapshot.deletion_location(first).is_some() {
        // The user has just deleted the block, so the module calls aren't to blame.
        sources
            .iter_mut()
            .for_each(|it| it.likelihood = Likelihood::Unlikely);
    }
    if let Some(location) = impact
        .root_cause
        .as_ref()
        .and_then(|it| it.location.clone())
    {
        add_root_cause_block(&mut sources, location);
    }
    Some((impact, sources))
}

fn to_site(
    snapshot: &Snapshot,
    finding: &Finding,
    changing: &ChangingParty,
    impact: &Arc<Impact>,
    source: &ChangeSource,
) -> Option<CauseSite> {
    let Location { path, span } = snapshot.written_location(source.location.clone());
    if !is_editable(&path) {
        return None;
    }
    let file = snapshot.file(&path)?;
    let row = changing.party.row();
    let other_calls = finding.conflict.as_ref().zip(row);
    Some(CauseSite {
        location: Location::new(&path, file.source().first_line(span)),
        party: changing.party,
        address: row
            .map(|row| snapshot.address(row).to_string())
            .or_else(|| finding.address.clone()),
        title: changing
            .title
            .as_ref()
            .unwrap_or(&finding.text.title)
            .clone(),
        likelihood: source.likelihood,

        impact: Some(impact.clone()),
        other_calls: other_calls.map_or_default(|(it, row)| find_other_calls(snapshot, it, row)),
    })
}

/// Adds a cause site for the finding's first party, for checks that already know the responsible
/// location.
pub(crate) fn add_known_site(finding: &mut Finding, location: Location, likelihood: Likelihood) {
    finding.causes.sites.push(CauseSite {
        location,
        party: finding.parties[0],
        address: finding.address.clone(),
        title: finding.text.title.clone(),
        likelihood,
        impact: None,
        other_calls: Vec::new(),
    });
}

/// Adds the block of the first resource in a chain of removals to `sources`. The user may have
/// edited that block, so it is considered likely unless another source is already confirmed.
fn add_root_cause_block(sources: &mut Vec<ChangeSource>, location: Location) {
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
    let others = conflict
        .consumer_rows()
        .filter(|row| row.stack != own.stack);
    let calls = others.take(MAX_PARTIES).filter_map(|row| {
        let stack = snapshot.stacks.get_lazy(row.stack)?;
        let call = snapshot.written_location(stack.module_call_location(snapshot.address(row))?);
        Some(RelatedLocation::new(
            format!("the module call in {}", row.stack),
            call,
        ))
    });
    calls.collect()
}
