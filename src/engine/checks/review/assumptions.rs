//! Limits the findings that rest on the assumption that an older revision was applied.
//!
//! ```hcl
//! # events has no known state. In the older revision, the name was "jobs".
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//!
//! # app
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! Only the assumed state of `events` says that the queue "jobs" exists. So the finding is at most
//! a warning, unless the settings give it a severity. A note names the assumption.

use crate::model::Remedy;
use crate::model::steps::Learn;
use gantrycd_claims::Victim;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::join_briefly;
use gantrycd_claims::{Conflict, Harm, RowOrStack};
use gantrycd_inputs::project::{AssumedRead, FoundObjects};

use crate::model::causes::Causes;
use crate::model::notes::{describe_assumed_apply, describe_assumed_scope};
use crate::model::{Finding, Severity, codes};

/// Prepares a finding that only the comparison with a revision gives. Returns whether it is worth
/// a report: assumed rows show harm between stacks, but nothing about tags.
pub(super) fn limit_to_revision(snapshot: &Snapshot, finding: &mut Finding) -> bool {
    let parties = finding
        .conflict
        .iter()
        .flat_map(|conflict| conflict.parties());
    let stacks = parties.chain(finding.parties.iter().copied());
    let stacks = stacks.filter_map(|party| snapshot.stacks.get_lazy(party.stack));
    let assumed = stacks.filter_map(|stack| Some((stack.id, stack.assumed.as_ref()?)));
    let assumed: BTreeMap<_, _> = assumed.into_iter().collect();
    if assumed.is_empty() {
        return true;
    }
    let bases: BTreeSet<_> = assumed
        .keys()
        .filter_map(|id| snapshot.base_of(*id))
        .collect();
    let revision = join_briefly(bases.len(), bases);
    if finding.conflict.is_none() && !finding.is_data_loss() {
        return [codes::MISSING_STACK, codes::ANALYSIS_LIMIT].contains(&finding.code)
            || finding.cycle.is_some();
    }
    if let Some(conflict) = &finding.conflict
        && needs_second_creation(snapshot, conflict)
    {
        if conflict.is_mutual() {
            // Only the assumption gives both states this object.
            return false;
        }
        finding.severity = finding.severity.min(Severity::Information);
        finding.text.title = format!(
            "Several resources create one object at {revision}, but only the first apply can succeed"
        );
        finding.text.label = None;
        finding.text.notes.clear();
        // No story may state the destruction as a fact.
        finding.causes = Causes::default();
        finding.remedy = Remedy::default();
        finding.text.add_caveat(
            "this change destroys the object only if the resource that drops it has created it"
                .to_owned(),
        );
        finding.text.set_step(Learn::WhichStateOwns);
        return true;
    }
    if !finding.has_custom_severity {
        let limit = if rests_on_unscoped_search(snapshot, finding) {
            Severity::Information
        } else {
            Severity::Warning
        };
        finding.severity = finding.severity.min(limit);
    }
    let stacks = join_briefly(assumed.len(), assumed.keys());
    let reason = if assumed.values().any(|state| state.copy.is_some()) {
        format!("the stored state of {stacks} is older")
    } else {
        format!("no state of {stacks} is known")
    };
    finding
        .text
        .add_caveat(describe_assumed_apply(&revision).because(reason));
    if list_assumed_reads(snapshot, finding)
        .iter()
        .flatten()
        .any(|it| it.is_scope_assumed)
    {
        finding.text.add_caveat(describe_assumed_scope());
    }
    true
}

/// Lowers a finding whose victims the change may have adapted, in code that cannot be read.
pub(super) fn limit_to_read_code(snapshot: &Snapshot, finding: &mut Finding) {
    let Some(conflict) = &finding.conflict else {
        return;
    };
    let is_unread = |victim: &Victim| {
        snapshot.has_newly_unread_code(victim.party.stack)
            && match victim.party.row() {
                Some(row) => snapshot.row(row).resource_id.is_none(),
                None => victim.doubt.is_some(),
            }
    };
    if !finding.has_custom_severity
        && !conflict.victims.is_empty()
        && conflict.victims.iter().all(is_unread)
    {
        finding.severity = finding.severity.min(Severity::Information);
    }
}

/// Whether each victim is a search that may ask in another scope. Tags say less than a name.
pub(crate) fn rests_on_unscoped_search(snapshot: &Snapshot, finding: &Finding) -> bool {
    let reads = list_assumed_reads(snapshot, finding);
    let is_guess = |read: &AssumedRead| {
        read.is_scope_assumed && matches!(read.found, FoundObjects::BySearch(_))
    };
    !reads.is_empty() && reads.into_iter().all(|read| read.is_some_and(is_guess))
}

/// Lists the read of each harmed victim in its assumed state, or `None` for a victim without one.
fn list_assumed_reads<'a>(
    snapshot: &'a Snapshot,
    finding: &Finding,
) -> Vec<Option<&'a AssumedRead>> {
    let victims = finding.conflict.iter().flat_map(|it| it.victims.iter());
    let reads = victims.filter(|it| it.is_harmed()).map(|victim| {
        let state = snapshot
            .stacks
            .get_lazy(victim.party.stack)?
            .assumed
            .as_ref()?;
        state.reads.get(snapshot.address(victim.party.row()?))
    });
    reads.collect()
}

/// Whether a conflict is about an existing object that one of its sides may never have got.
fn needs_second_creation(snapshot: &Snapshot, conflict: &Conflict) -> bool {
    let has_collided = |party: RowOrStack| {
        let assumed = snapshot
            .stacks
            .get_lazy(party.stack)
            .and_then(|stack| stack.assumed.as_ref());
        assumed
            .zip(party.row())
            .is_some_and(|(state, row)| state.collided.contains(snapshot.address(row)))
    };
    let is_removal = conflict.harm >= Some(Harm::Breaks)
        || conflict.overlap_use().is_some_and(|used| used.is_removal());
    (is_removal || conflict.harm == Some(Harm::Overwrites))
        && (conflict.causes.iter().copied().all(has_collided)
            || conflict
                .victims
                .iter()
                .all(|victim| has_collided(victim.party)))
}
