//! Finds downstream stacks (*readers*) that would fail after an upstream stack (the *owner*)
//! applies a change to its outputs.
//!
//! ```hcl
//! # db: the key `host` is renamed to `address`.
//! output "db" { value = { address = "db.internal" } }
//!
//! # app
//! locals { host = data.terraform_remote_state.db.outputs.db.host }
//! ```
//!
//! The output keeps its name, but `app` fails once `db` is applied. An `OutputSimulation` detects
//! this by evaluating the reader against the outputs that its upstream stacks will have after their
//! next applies. A read that also fails with the current outputs is called a *misfit*.
//!
//! A reader's regular plan uses the outputs in the owner's state, and predicted outputs are only
//! considered afterwards. As a result, editing an owner doesn't invalidate its readers' plans, and
//! cycles between stacks need no special handling.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_base::cache::Digest;
use gantrycd_base::text::quote;
use gantrycd_claims::{
    AffectedConsumer, Conflict, HarmUncertainty, MissingOutput, RowRef, SharedKey, changed_output,
    unfit_outputs,
};
use gantrycd_inputs::project::{ReadableOutputs, RowId, StackId, StateAddress};
use gantrycd_plan::{
    GapReason, LazyStack, OutputChanges, OutputSimulation, ReadVerdict, ReadVerdicts,
};

use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;
use crate::snapshot::diff::SnapshotDiff;
use crate::snapshot::shared_outputs::ReviewedReads;

/// The resource instances in a stack whose plan depends on part of an upstream output that may
/// change.
#[derive(Default)]
pub(crate) struct UnstableRows {
    rows: BTreeSet<RowId>,
    /// The upstream stacks whose outputs may change.
    owners: BTreeSet<StackId>,
}

/// Simulates the readers of `state` against its next outputs, and adds those that fail to
/// `conflicts`.
pub(crate) fn add_failing_readers(
    snapshot: &Snapshot,
    state: &StateAddress,
    conflicts: &mut Vec<Conflict>,
) {
    let readers = snapshot.claims.states.readers(state);
    if readers.is_empty() {
        return;
    }
    let Some(owner) = find_applied_owner(snapshot, state) else {
        return;
    };
    let mut consumers = BTreeMap::<_, Vec<_>>::new();
    let mut misfits = Vec::new();
    let has_changes = !find_output_changes(snapshot, owner).changed.is_empty();
    for &reader in readers
        .iter()
        .filter(|reader| has_changes || is_reviewed(snapshot, state, **reader))
    {
        let verdicts = simulate_next_outputs(snapshot, reader);
        for (name, verdict) in verdicts.changes_of(state) {
            if let Some(consumer) = to_affected_consumer(snapshot, reader, verdict.clone()) {
                consumers.entry(name.clone()).or_default().push(consumer);
            }
        }
        let is_unedited = snapshot
            .revision
            .as_ref()
            .is_some_and(|it| !it.edits(reader));
        if is_unedited && snapshot.stacks.lazy(owner).assumed.is_some() {
            // The base revision has this misfit too, but can't reveal it without real state.
            continue;
        }
        let misfit = verdicts.misfits.get(state).cloned();
        misfits.extend(misfit.and_then(|verdict| to_affected_consumer(snapshot, reader, verdict)));
    }
    let new = consumers.into_iter().filter_map(|(name, readers)| {
        let output = MissingOutput {
            state: Arc::new(state.clone()),
            shape_change: find_output_changes(snapshot, owner).changed[&name].shape,
            name,
            owner,
            is_recorded: true,
        };
        changed_output(&snapshot.claims, output, readers)
    });
    for new in new {
        let mut known = conflicts.iter_mut().filter(|it| it.subject == new.subject);
        match known.find(|it| std::ptr::eq(snapshot.claims_of(it), &snapshot.claims)) {
            Some(known) => known.add_users(new.consumers.iter().cloned().collect()),
            None => conflicts.push(new),
        }
    }
    // Prefer a conflict that names the output, since it is more informative.
    let named = conflicts
        .iter()
        .filter(|conflict| conflict.missing_output().is_some());
    let named: BTreeSet<_> = named.flat_map(Conflict::consumer_stacks).collect();
    misfits.retain(|consumer| !named.contains(&consumer.party.stack));
    conflicts.extend(unfit_outputs(&snapshot.claims, owner, misfits));
}

fn to_affected_consumer(
    snapshot: &Snapshot,
    reader: StackId,
    verdict: ReadVerdict,
) -> Option<AffectedConsumer> {
    let ReadVerdict::Fails(mut location, uncertainty) = verdict else {
        return None;
    };
    if let Some(source) = snapshot.source(&location.path) {
        location.span = source.first_line(location.span);
    }
    Some(AffectedConsumer {
        uncertainty: uncertainty.map(HarmUncertainty::Use),
        location: Some(snapshot.written_location(location)),
        ..AffectedConsumer::new(reader, false)
    })
}

/// Lists the changed outputs for which we can't tell whether `reader` would fail, each described by
/// its name and stack.
pub fn find_unknown_reads(snapshot: &Snapshot, reader: StackId) -> Vec<String> {
    if !snapshot.claims.has_stack(reader) {
        return Vec::new();
    }
    let facts = snapshot.claims.facts(reader);
    let verdicts = simulate_next_outputs(snapshot, reader);
    let mut unknown = Vec::new();
    for state in facts.read_states().collect::<BTreeSet<_>>() {
        let Some(owner) = find_output_owner(snapshot, state) else {
            continue;
        };
        let changes = verdicts
            .changes_of(state)
            .filter(|(_, verdict)| **verdict == ReadVerdict::Unknown);
        // The owner's next apply may pass on a change from a third stack.
        let mut names = simulate_next_outputs(snapshot, owner).reshaped.clone();
        names.retain(|name| facts.needs_simulation(snapshot.claims.facts(owner), state, name));
        names.extend(changes.map(|(name, _)| name.clone()));
        if names.is_empty() && verdicts.misfits.get(state) == Some(&ReadVerdict::Unknown) {
            names.insert("outputs".into());
        }
        unknown.extend(
            names
                .iter()
                .map(|name| format!("{} in {owner}", quote(name))),
        );
    }
    unknown
}

/// Records the limits that were exceeded while simulating `reader` or predicting the outputs that
/// it reads.
pub(crate) fn add_truncated_reads(
    snapshot: &Snapshot,
    reader: StackId,
    truncated: &mut TruncatedSearches,
) {
    if !snapshot.claims.has_stack(reader) {
        return;
    }
    let mut has_owner = false;
    for state in snapshot.claims.facts(reader).read_states() {
        if let Some(owner) = find_applied_owner(snapshot, state) {
            truncated.add(owner, &find_output_changes(snapshot, owner).limits);
            has_owner = true;
        }
    }
    if has_owner {
        truncated.add(reader, &simulate_next_outputs(snapshot, reader).limits);
    }
}

/// Evaluates `reader` against the next outputs of its upstream stacks. The result is cached for the
/// snapshot.
fn simulate_next_outputs(snapshot: &Snapshot, reader: StackId) -> Arc<ReadVerdicts> {
    let known = &snapshot.outputs.verdicts;
    if let Some(verdicts) = known.get(&reader) {
        return verdicts.clone();
    }
    let verdicts = Arc::new(find_verdicts(snapshot, reader));
    known.insert(reader, verdicts.clone());
    verdicts
}

fn find_verdicts(snapshot: &Snapshot, reader: StackId) -> ReadVerdicts {
    if !snapshot.claims.has_stack(reader) {
        return ReadVerdicts::default();
    }
    let facts = snapshot.claims.facts(reader);
    let mut changed = BTreeMap::new();
    let mut edited = BTreeSet::new();
    for state in facts.read_states() {
        let Some(owner) = find_applied_owner(snapshot, state) else {
            continue;
        };
        let changes = find_output_changes(snapshot, owner);
        let owner = snapshot.claims.facts(owner);
        let mut names: BTreeSet<_> = changes.changed.keys().collect();
        names.retain(|name| facts.needs_simulation(owner, state, name));
        let is_reviewed = is_reviewed(snapshot, state, reader);
        let is_concerned = !names.is_empty()
            || changes.are_pending() && facts.uses_unrecorded_output(owner, state);
        if (is_reviewed || is_concerned) && !facts.state.is_same(&owner.state) {
            changed.insert(state, names);
            if is_reviewed || changes.are_pending() {
                edited.insert(state.clone());
            }
        }
    }
    if changed.is_empty() {
        return ReadVerdicts::default();
    }
    let mut states = Vec::new();
    for state in facts.read_states().collect::<BTreeSet<_>>() {
        if let Some(owner) = find_output_owner(snapshot, state) {
            let values = digest_read_outputs(
                snapshot,
                reader,
                state,
                find_output_changes(snapshot, owner),
            );
            states.push((
                state,
                owner,
                changed.remove(state).unwrap_or_default(),
                values,
            ));
        }
    }
    let has_readers = facts
        .state
        .addresses()
        .any(|it| !snapshot.claims.states.readers(it).is_empty());
    let reader = snapshot.stacks.lazy(reader);
    let key = ("output changes", &states, &edited, has_readers);
    snapshot.query(key, reader, || {
        let next = states.iter().map(|(state, owner, names, _)| {
            (
                (*state).clone(),
                snapshot.stacks.lazy(*owner).next_outputs(names),
            )
        });
        let simulation = OutputSimulation {
            states: next.collect(),
            edited: edited.clone(),
            has_readers,
        };
        simulation.perform(&reader.pinned_input())
    })
}

/// Hashes those of a state's next outputs that `reader` may read, for use as a cache key.
pub(super) fn digest_read_outputs(
    snapshot: &Snapshot,
    reader: StackId,
    state: &StateAddress,
    outputs: &OutputChanges,
) -> Digest {
    let stack = snapshot.stacks.lazy(reader);
    let facts = snapshot.claims.facts(reader);
    let may_read_any = !facts.has_only_explicit_output_reads()
        || stack.outline.coverage.gaps.contains_key(&GapReason::Limit)
        || stack
            .unit
            .as_ref()
            .is_some_and(|unit| !unit.indirect_reads.is_empty());
    outputs.digest(|name| may_read_any || facts.may_use_output(state, name))
}

/// Lists the state reads that the change under review affects, because it edits the reader or the
/// owner's outputs. `edited` holds the base revision's version of each edited stack.
///
/// These reads are simulated even if no output differs from the state: an edited owner may have
/// been applied already, and an edited reader can fail without any upstream change.
pub(crate) fn find_reviewed_reads(
    snapshot: &Snapshot,
    edited: &BTreeMap<StackId, Arc<LazyStack>>,
) -> ReviewedReads {
    let mut reads = ReviewedReads::new();
    for (&stack, old) in edited
        .iter()
        .filter(|(stack, _)| snapshot.claims.has_stack(**stack))
    {
        let facts = snapshot.claims.facts(stack);
        for state in facts.read_states() {
            reads.entry(state.clone()).or_default().insert(stack);
        }
        let new = snapshot.stacks.lazy(stack);
        for state in facts.state.addresses() {
            let readers = snapshot
                .claims
                .states
                .readers(state)
                .iter()
                .filter(|reader| {
                    let [before, after] = [old, new].map(|it| {
                        digest_read_outputs(snapshot, **reader, state, it.output_changes())
                    });
                    before != after || !old.has_same_state(new)
                });
            reads.entry(state.clone()).or_default().extend(readers);
        }
    }
    reads.retain(|state, readers| {
        !readers.is_empty() && find_applied_owner(snapshot, state).is_some()
    });
    reads
}

pub(crate) fn review_reads(
    snapshot: &mut Snapshot,
    reads: Arc<ReviewedReads>,
    diff: &mut SnapshotDiff,
) {
    diff.shared
        .extend(reads.keys().cloned().map(SharedKey::State));
    snapshot.outputs.reviewed = reads;
    snapshot.outputs.verdicts = Arc::default();
}

fn is_reviewed(snapshot: &Snapshot, state: &StateAddress, reader: StackId) -> bool {
    snapshot
        .outputs
        .reviewed
        .get(state)
        .is_some_and(|readers| readers.contains(&reader))
}

/// Returns the stack that provides a state's outputs. Returns `None` if there is none, or if
/// several stacks provide them, because the outputs then depend on which was applied last.
fn find_output_owner(snapshot: &Snapshot, state: &StateAddress) -> Option<StackId> {
    match snapshot.claims.states.owners(state) {
        [only] => Some(*only),
        _ => Some(snapshot.outputs.states.get(state)?.owner),
    }
}

/// Returns the stack that provides a state's outputs, if their current values are known from state
/// or a saved plan.
pub(crate) fn find_applied_owner(snapshot: &Snapshot, state: &StateAddress) -> Option<StackId> {
    find_output_owner(snapshot, state).filter(|&owner| {
        let outputs = &snapshot.claims.facts(owner).outputs;
        outputs.are_recorded || snapshot.stacks.lazy(owner).plan.is_some()
    })
}

/// Returns the upstream stacks whose outputs may change, if the resource's planned ID or key
/// depends on such an output. Otherwise, the result is empty.
pub fn unstable_output_owners(snapshot: &Snapshot, row: RowRef) -> BTreeSet<StackId> {
    let cache: &DashMap<StackId, Arc<UnstableRows>> =
        snapshot.query_cache.get_or_init(DashMap::new);
    let known = cache.get(&row.stack);
    let unstable = known.map(|rows| Arc::clone(&rows)).unwrap_or_else(|| {
        let rows = Arc::new(find_unstable_rows(snapshot, row.stack).unwrap_or_default());
        cache.insert(row.stack, rows.clone());
        rows
    });
    let owners = unstable.owners.iter().copied();
    if unstable.rows.contains(&row.row) {
        owners.collect()
    } else {
        BTreeSet::new()
    }
}

fn find_unstable_rows(snapshot: &Snapshot, stack: StackId) -> Option<UnstableRows> {
    // This also applies to saved plans, which were made with the current upstream outputs too.
    let stack = snapshot.stacks.get_lazy(stack)?;
    let mut states = stack.readable_states.clone();
    let mut owners = BTreeSet::new();
    for (address, state) in stack.readable_states.iter() {
        let lasting = match address {
            StateAddress::Parameter(_) if is_parameter_kept(snapshot, state.owner, address) => None,
            StateAddress::Parameter(_) => Some(Default::default()),
            _ => find_output_changes(snapshot, state.owner).lasting.clone(),
        };
        if let Some(lasting) = lasting {
            states.replace_outputs(address, state.owner, ReadableOutputs::Shapes(lasting));
            owners.insert(state.owner);
        }
    }
    (!owners.is_empty()).then(|| UnstableRows {
        rows: (stack.force()).find_rows_that_need_outputs(states, &snapshot.registry),
        owners,
    })
}

/// Whether a parameter exports the same object before and after its owner's next apply.
fn is_parameter_kept(snapshot: &Snapshot, owner: StackId, parameter: &StateAddress) -> bool {
    let exported = &snapshot.stacks.lazy(owner).argument_ids().exported;
    let ids = &snapshot.claims.facts(owner).ids;
    let mut objects = exported.iter().filter(|it| it.export.state == *parameter);
    objects.any(|it| {
        it.is_unchanged
            && it
                .recorded
                .is_some_and(|(row, _)| ids.lost_by_row(row).is_none())
    })
}

pub(crate) fn find_output_changes(snapshot: &Snapshot, owner: StackId) -> &OutputChanges {
    snapshot.stacks.lazy(owner).output_changes()
}
