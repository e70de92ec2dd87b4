//! Makes sure that comparing with a base revision doesn't weaken what the real state already
//! proves.
//!
//! The comparison assumes that the base revision was applied, and uses this *assumed state* where
//! real state is missing. Findings that rely on it have a limited severity. A *proof* is a finding
//! that `check` also reports without a base.
//!
//! For example, the states of `a` and `b` prove that `b` loses its topic. If the assumed state adds
//! `c` as another consumer, the error must not be downgraded to a warning.

use std::collections::{HashMap, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{HarmUncertainty, RowOrStack, WeakUse};

use super::assumptions::limit_to_revision;
use super::baseline::Baseline;
use crate::evidence::sides::output_block;
use crate::model::{Finding, Severity, codes};
use crate::rules::is_cross_stack;
use crate::run::CheckRunner;
use crate::run::allow::is_accepted;

/// Filters `found` down to the findings that are worth reporting, and pairs each with whether it is
/// proven. `proven` holds the findings computed without a base revision.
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
        if has_assumed_scopes && finding.asks_for_scope() && finding.severity < Severity::Warning {
            // This note's advice would present an assumed scope as a fact, so drop it.
            // `restore_single_stack_findings` adds the version without assumptions.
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
    restore_single_stack_findings(snapshot, proofs, &mut kept);
    kept
}

/// Adds back the proven findings that the assumptions made disappear, if they are about a single
/// stack (such as a malformed tag) or an unknown scope.
fn restore_single_stack_findings(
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
        // Row IDs differ under assumed state, so refer to the whole stack instead.
        for party in proof.parties.iter_mut().filter(|party| is_assumed(party)) {
            *party = party.stack.into();
        }
        let position = kept.partition_point(|(finding, _)| finding.location <= proof.location);
        kept.insert(position, (proof, true));
    }
}

/// Whether `finding` is the same problem as `proof`, with additional information from the base
/// revision.
///
/// The check codes may differ: an output that isn't in any state is reported as `missing-output`,
/// but as `breaks-reader` once state is assumed.
fn extends(snapshot: &Snapshot, finding: &Finding, proof: &Finding) -> bool {
    let output = output_block(snapshot, finding);
    let has_same_subject = finding.subject() == proof.subject()
        || finding.object().is_some() && finding.object() == proof.object()
        || output.is_some() && output == output_block(snapshot, proof);
    has_same_subject && !consumers_may_stop_using(finding, proof)
}

/// Whether `finding` shows that every consumer in `proof` may stop using the object. For a partly
/// unknown argument, only a comparison with the base revision can reveal this.
fn consumers_may_stop_using(finding: &Finding, proof: &Finding) -> bool {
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
