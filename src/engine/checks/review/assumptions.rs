//! Downgrades or drops findings that depend on assumptions. When we compare with a base revision, a
//! stack without current state gets an *assumed state*: what it would contain if that revision had
//! been applied.
//!
//! ```hcl
//! # events: no state is available. In the base revision, the queue was named "jobs".
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//!
//! # app
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! Only the assumed state of `events` says that the queue "jobs" exists. The finding is therefore
//! at most a warning, unless its severity is configured, and a note explains the assumption. The
//! same applies when we assume that stacks share a scope (an account, project or subscription),
//! except that this is never enough to report a duplicate.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, has_newly_unread_code, list_assumed_defaults};
use gantrycd_base::text::{describe_stacks, join_briefly};
use gantrycd_claims::{
    AffectedConsumer, Ambiguity, Certainty, Confidence, Conflict, ConflictSubject, Harm,
    RowOrStack, RowRef,
};
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_plan::{Action, LazyStack};

use crate::evidence::defaults::assume_defaults;
use crate::model::causes::Causes;
use crate::model::notes::{describe_assumed_apply, describe_assumed_scope};
use crate::model::steps::Investigate;
use crate::model::{Finding, Remedy, codes};

/// Adjusts a finding that only appears in the comparison with the base revision, and returns
/// whether it is worth reporting. Assumed state is good enough to reveal breaking changes between
/// stacks, but says nothing about tags.
pub(super) fn limit_to_revision(snapshot: &Snapshot, finding: &mut Finding) -> bool {
    limit_to_assumed_defaults(snapshot, finding);
    if !list_stacks(snapshot, finding).any(|stack| stack.has_assumptions()) {
        return true;
    }
    if finding.conflict.is_none() && !finding.is_data_loss() {
        return [codes::MISSING_STACK, codes::ANALYSIS_LIMIT].contains(&finding.code)
            || finding.cycle.is_some();
    }
    limit_to_assumed_states(snapshot, finding) && limit_to_assumed_scopes(snapshot, finding)
}

/// Whether a finding is about a conflict that no party's apply causes, in a stack whose state is
/// assumed.
pub(super) fn is_mutual_by_assumption(snapshot: &Snapshot, finding: &Finding) -> bool {
    finding.conflict.as_ref().is_some_and(|it| it.is_mutual())
        && list_stacks(snapshot, finding).any(|stack| stack.assumed.is_some())
}

fn list_stacks<'a>(
    snapshot: &'a Snapshot,
    finding: &Finding,
) -> impl Iterator<Item = &'a Arc<LazyStack>> {
    let parties = finding.conflict.iter().flat_map(|it| it.parties());
    parties
        .chain(finding.parties.iter().copied())
        .filter_map(|party| snapshot.stacks.get_lazy(party.stack))
}

/// Lowers an error to a warning if it depends on a default that no state confirms, such as that of
/// a variable that the change adds.
fn limit_to_assumed_defaults(snapshot: &Snapshot, finding: &mut Finding) {
    let causes = finding.conflict.as_ref().map(|it| &it.causes[..]);
    let causes = causes.unwrap_or(&finding.parties).iter();
    let names: BTreeSet<_> = causes
        .flat_map(|party| list_assumed_defaults(snapshot, *party))
        .collect();
    if !names.is_empty() {
        assume_defaults(snapshot, finding, &names);
    }
}

fn limit_to_assumed_scopes(snapshot: &Snapshot, finding: &mut Finding) -> bool {
    let Some(conflict) = finding.conflict.clone() else {
        return true;
    };
    let (assumed, known): (Vec<_>, Vec<_>) =
        list_stacks(snapshot, finding).partition(|stack| needs_assumed_scope(stack, &conflict));
    let Some(setting) = assumed.iter().find_map(|it| it.scopes.assumed().next()) else {
        return true;
    };
    if finding.code == codes::SAME_SLOT
        || matches!(
            conflict.subject,
            ConflictSubject::Duplicate(_) | ConflictSubject::IgnoredObject(_)
        )
    {
        let known: BTreeSet<_> = known.iter().map(|stack| stack.id).collect();
        return known.len() > 1 && finding.stack().is_some_and(|own| known.contains(&own));
    }
    finding.limit_to(Certainty::Likely);
    finding.withdraw_state_changes(snapshot);
    finding
        .text
        .add_caveat(describe_assumed_scope(setting.provider()));
    true
}

/// Whether `stack` might only be involved in `conflict` because of the scope we assumed for it.
#[deny(clippy::wildcard_enum_match_arm)]
fn needs_assumed_scope(stack: &LazyStack, conflict: &Conflict) -> bool {
    use ConflictSubject as Subject;
    match &conflict.subject {
        Subject::Duplicate(key) | Subject::IgnoredObject(key) | Subject::ReadObject(key) => {
            stack.scopes.is_assumed_in(&key.id)
        }
        Subject::Overlap(used) => {
            // Only slot keys (such as a bucket's single policy) record whether they include a
            // scope, so assume that other keys do.
            (used.scope().is_some() || used.role() != OverlapRole::Slot)
                && stack.scopes.has_assumption()
        }
        Subject::UsedObject
        | Subject::SearchedObjects
        | Subject::SecondMatch
        | Subject::FormerObject
        | Subject::PassedValue
        | Subject::Move { .. }
        | Subject::MissingImport
        | Subject::NoOwner
        | Subject::Order(_) => {
            // The assumption about unknown values already covers the account.
            let needs_scope = |it: &AffectedConsumer| {
                !it.confidence.is_possible()
                    && it.confidence != Confidence::Assumed(Ambiguity::UnknownValues)
            };
            stack.scopes.has_assumption() && conflict.consumers.iter().any(needs_scope)
        }
        Subject::Output(_)
        | Subject::OutputValue(_)
        | Subject::UnfitOutputs
        | Subject::State
        | Subject::ReplacedImport => false,
    }
}

fn limit_to_assumed_states(snapshot: &Snapshot, finding: &mut Finding) -> bool {
    let assumed: BTreeMap<_, _> = list_stacks(snapshot, finding)
        .filter_map(|stack| Some((stack.id, stack.assumed.as_ref()?)))
        .collect();
    if assumed.is_empty() {
        return true;
    }
    if (finding.conflict.as_ref()).is_some_and(|it| assumes_same_realm(snapshot, it)) {
        return false;
    }
    let bases: BTreeSet<_> = assumed
        .keys()
        .filter_map(|id| snapshot.base_of(*id))
        .collect();
    let revision = join_briefly(bases.len(), bases);
    if let Some(conflict) = &finding.conflict
        && assumes_duplicate_creation(snapshot, conflict)
    {
        if conflict.is_mutual() {
            // The object is only in both states because we assumed that both applies succeeded.
            return false;
        }
        finding.limit_to(Certainty::Possible);
        finding.text.title = format!(
            "Several resources create the same object in {revision}, so only the first apply can \
             succeed"
        );
        finding.text.label = None;
        finding.text.notes.clear();
        // Clear the causes, so that no summary presents the destruction as a fact.
        finding.causes = Causes {
            deleted: finding.causes.deleted.take(),
            ..Causes::default()
        };
        finding.remedy = Remedy::default();
        finding.text.add_caveat(
            "this change only destroys the object if the resource that gives it up is the one \
             that created it"
                .to_owned(),
        );
        finding.text.set_step(Investigate::WhichStateOwns);
        return true;
    }
    if finding.is_data_loss() && has_collided(snapshot, finding.parties[0]) {
        finding.text.add_caveat(format!(
            "several resources create this object in {revision}, and this may not be the one that \
             succeeded"
        ));
    }
    finding.limit_to(Certainty::Likely);
    let stacks = describe_stacks(assumed.keys());
    let reason = if assumed.values().any(|state| state.copy.is_some()) {
        format!("the cached state of {stacks} predates it")
    } else {
        format!("no state is available for {stacks}")
    };
    finding
        .text
        .add_caveat(describe_assumed_apply(&revision).because(reason));
    true
}

/// Downgrades a finding to a note if all of its consumers are in code that the change made
/// unreadable, since the change may have updated them too.
pub(super) fn downgrade_if_consumers_unreadable(snapshot: &Snapshot, finding: &mut Finding) {
    let Some(conflict) = &finding.conflict else {
        return;
    };
    let is_unread = |consumer: &AffectedConsumer| {
        has_newly_unread_code(snapshot, consumer.party.stack)
            && match consumer.party.row() {
                Some(row) => snapshot.row(row).resource_id.is_none(),
                None => consumer.uncertainty.is_some(),
            }
    };
    if !conflict.consumers.is_empty() && conflict.consumers.iter().all(is_unread) {
        finding.limit_to(Certainty::Possible);
    }
}

/// Whether a duplicate depends on an assumed resource instance with unknown tags, which may contain
/// a realm. An import is exempt, because it shows that the same object is meant.
fn assumes_same_realm(snapshot: &Snapshot, conflict: &Conflict) -> bool {
    let rows = || {
        let rows = conflict.parties().filter_map(|party| party.row());
        rows.filter(|row| !row.stack.is_elsewhere())
    };
    let has_unknown_tags = |row: RowRef| {
        let assumed = snapshot.stacks.lazy(row.stack).assumed.as_ref();
        assumed.is_some_and(|it| it.applied.unknown_tags.contains(snapshot.address(row)))
    };
    conflict.duplicate_key().is_some()
        && rows().any(has_unknown_tags)
        && rows().all(|row| snapshot.row(row).change.action != Action::Import)
}

/// Whether a conflict depends on an assumed resource instance that may never have been created,
/// because another resource in the base revision creates the same object.
fn assumes_duplicate_creation(snapshot: &Snapshot, conflict: &Conflict) -> bool {
    let has_collided = |party| has_collided(snapshot, party);
    let is_removal = conflict.harm >= Some(Harm::Breaks)
        || conflict.overlap_use().is_some_and(|used| used.is_removal());
    (is_removal || conflict.harm == Some(Harm::Overwrites))
        && (conflict.causes.iter().copied().all(has_collided)
            || conflict
                .consumers
                .iter()
                .all(|consumer| has_collided(consumer.party)))
}

fn has_collided(snapshot: &Snapshot, party: RowOrStack) -> bool {
    let assumed = snapshot
        .stacks
        .get_lazy(party.stack)
        .and_then(|stack| stack.assumed.as_ref());
    assumed
        .zip(party.row())
        .is_some_and(|(state, row)| state.collided.contains(snapshot.address(row)))
}
