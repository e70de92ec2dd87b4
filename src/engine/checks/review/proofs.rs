//! Compares the findings of a review with their **proofs**: the findings of `check` without a base.
//!
//! The states of `a` and `b` prove that `b` loses its topic. If the base adds `c` as a reader, that
//! is an assumption. It must not turn the error into a warning.

use std::collections::{HashMap, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{HarmUncertainty, RowOrStack, WeakUse};

use super::assumptions::limit_to_revision;
use super::baseline::Baseline;
use crate::evidence::sides::output_block;
use crate::model::{Finding, codes};
use crate::rules::is_cross_stack;
use crate::run::CheckRunner;
use crate::run::allow::is_accepted;

/// Keeps the findings that are worth a report, each with whether it has a proof.
pub(super) fn compare_with_proofs(
    snapshot: &Snapshot,
    found: Vec<Finding>,
    proven: &CheckRunner,
) -> Vec<(Finding, bool)> {
    let proofs = proven.clone().into_vec();
    let is_unchanged = Baseline::new(proven.snapshot(), &proofs).find_known(snapshot, &found);
    let mut by_location: HashMap<_, Vec<_>> = HashMap::new();
    for proof in &proofs {
        by_location.entry(&proof.location).or_default().push(proof);
    }
    let has_assumed_scopes = snapshot
        .stacks
        .iter_lazy()
        .any(|it| it.scopes.has_assumption());
    let mut kept = Vec::new();
    for (mut finding, is_unchanged) in found.into_iter().zip(is_unchanged) {
        if has_assumed_scopes && finding.asks_for_scope() {
            // Its advice would repeat the assumption as a fact, so its proof is restored instead.
            continue;
        }
        if is_unchanged {
            kept.push((finding, true));
        } else if limit_to_revision(snapshot, &mut finding) {
            let nearby = by_location.get(&finding.location).into_iter().flatten();
            let severity = nearby
                .filter(|proof| extends(snapshot, &finding, proof))
                .map(|proof| proof.severity)
                .max();
            if let Some(proven) = severity {
                finding.severity = finding.severity.max(proven);
            }
            kept.push((finding, severity.is_some()));
        }
    }
    restore_own_findings(snapshot, proofs, &mut kept);
    kept
}

/// Adds the proofs about a single stack that its assumed state has ended, such as a malformed tag.
fn restore_own_findings(
    snapshot: &Snapshot,
    mut proofs: Vec<Finding>,
    kept: &mut Vec<(Finding, bool)>,
) {
    let is_assumed = |party: &RowOrStack| {
        snapshot
            .stacks
            .get_lazy(party.stack)
            .is_some_and(|stack| stack.has_assumptions())
    };
    let found: HashSet<_> = kept
        .iter()
        .map(|(finding, _)| (finding.code, &finding.location))
        .collect();
    proofs.retain(|proof| {
        (proof.asks_for_scope() || !is_cross_stack(proof) && proof.parties.iter().any(is_assumed))
            && !found.contains(&(proof.code, &proof.location))
            && !is_accepted(snapshot, proof)
    });
    for mut proof in proofs {
        // An assumed state gives the rows other numbers.
        for party in proof.parties.iter_mut().filter(|party| is_assumed(party)) {
            *party = party.stack.into();
        }
        let position = kept.partition_point(|(finding, _)| finding.location <= proof.location);
        kept.insert(position, (proof, true));
    }
}

/// Whether a finding is a proof with what the base adds. An output that no state has is a
/// `missing-output`, but with an assumed state a `breaks-reader`.
fn extends(snapshot: &Snapshot, finding: &Finding, proof: &Finding) -> bool {
    let output = output_block(snapshot, finding);
    let has_same_subject = finding.subject() == proof.subject()
        || finding.object().is_some() && finding.object() == proof.object()
        || output.is_some() && output == output_block(snapshot, proof);
    has_same_subject && !ends_uses_of(finding, proof)
}

/// Whether a finding shows that all victims of a proof may give up the object. Only the older
/// revision can show that for a partly unknown argument.
fn ends_uses_of(finding: &Finding, proof: &Finding) -> bool {
    let (Some(own), Some(other)) = (&finding.conflict, &proof.conflict) else {
        return false;
    };
    let has_edited_use = own
        .consumers
        .iter()
        .any(|consumer| consumer.uncertainty == Some(HarmUncertainty::Weak(WeakUse::Edited)));
    let leaving = own.consumer_stacks();
    (finding.code == codes::APPLY_ORDER || has_edited_use)
        && (&own.subject, &own.causes) == (&other.subject, &other.causes)
        && other
            .consumer_stacks()
            .iter()
            .all(|it| leaving.contains(it))
}
