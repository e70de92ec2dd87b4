//! Records the parties (the causes and victims) of the conflicts that a baseline accepts.
//!
//! ```hcl
//! # The baseline accepts that events destroys this queue, although app reads it.
//! # Later, billing gets the same block:
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! A further victim has no finding of its own, but it is new harm. So `check` reports the finding
//! in `events` again.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowOrStack, Victim};
use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

use super::fingerprint::hash_parts;
use crate::model::{Finding, Severity};

/// The accepted harm, by the hash of a party.
type HarmsByParty = BTreeMap<String, BTreeSet<Harm>>;

/// Gives a stack the id under which it is looked up later.
type Rename<'a> = &'a dyn Fn(StackId) -> StackId;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct AcceptedParties {
    causes: HarmsByParty,
    victims: HarmsByParty,
    /// The victims whose harm was not proven. An older release did not write them, so its baseline
    /// accepts the proof too.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    unproven: BTreeMap<String, Certainty>,
}

/// The evidence for the harm of one victim, from the weakest to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Certainty {
    Weak,
    Doubtful,
    /// The victim has no doubt, but the finding is no error.
    Likely,
    Proven,
}

impl Certainty {
    fn new(victim: &Victim, is_error: bool) -> Self {
        match victim.doubt {
            None if is_error => Self::Proven,
            None => Self::Likely,
            Some(_) if victim.is_harmed() => Self::Doubtful,
            Some(_) => Self::Weak,
        }
    }
}

impl AcceptedParties {
    pub(super) fn add(&mut self, snapshot: &Snapshot, finding: &Finding, rename: Rename) {
        let Some(conflict) = tracked_conflict(finding) else {
            return;
        };
        let (causes, victims) = hashes(snapshot, finding, conflict, rename);
        for hash in causes {
            self.causes.entry(hash).or_default().extend(conflict.harm);
        }
        // A severity from the settings is no evidence, so a change of it makes nothing new.
        let is_error = finding.severity == Severity::Error || finding.has_custom_severity;
        for (hash, victim) in victims {
            let mut certainty = Certainty::new(victim, is_error);
            if self.victims.contains_key(&hash) {
                certainty = certainty.max(self.certainty(&hash));
            }
            if certainty == Certainty::Proven {
                self.unproven.remove(&hash);
            } else {
                self.unproven.insert(hash.clone(), certainty);
            }
            self.victims.entry(hash).or_default().extend(conflict.harm);
        }
    }

    fn certainty(&self, victim: &str) -> Certainty {
        *self.unproven.get(victim).unwrap_or(&Certainty::Proven)
    }

    /// Whether the loss of an object was accepted before its owner's apply. It had rows for its
    /// parties then.
    fn accepts_applied(&self, snapshot: &Snapshot, finding: &Finding, conflict: &Conflict) -> bool {
        let (Some(owner), Some(object)) = (finding.stack_name(), finding.address.as_deref()) else {
            return false;
        };
        let hash = |stack: &str, address: &str, part: &str| {
            hash_parts([finding.code, stack, address, part, owner, object])
        };
        let is_known = |victim: &Victim| {
            let stack = victim.party.stack;
            if !victim.is_read {
                // The hash has the attribute with the id, which only the old row of the owner could
                // show.
                return snapshot
                    .revision
                    .as_ref()
                    .is_some_and(|revision| !revision.edits(stack));
            }
            let reader = victim.part.as_deref().unwrap_or_default();
            // A recorded read, a search, and a read that is not applied yet.
            [(reader, ""), (reader, object), ("", reader)]
                .into_iter()
                .any(|(address, part)| {
                    self.victims
                        .contains_key(&hash(stack.name(), address, part))
                })
        };
        self.causes.contains_key(&hash(owner, object, "")) && conflict.victims.iter().all(is_known)
    }

    /// Whether each party of a finding is known with this harm. Returns `None` if the finding has
    /// no harm.
    pub(super) fn accepts(&self, snapshot: &Snapshot, finding: &Finding) -> Option<bool> {
        let conflict = tracked_conflict(finding)?;
        if conflict.subject == ConflictSubject::FormerObject {
            return Some(self.accepts_applied(snapshot, finding, conflict));
        }
        let (causes, victims) = hashes(snapshot, finding, conflict, &|stack| stack);
        let is_known = |accepted: &HarmsByParty, hash: &String| match conflict.harm {
            Some(harm) if !conflict.is_mutual() => {
                accepted.get(hash).is_some_and(|it| it.contains(&harm))
            }
            // An accepted takeover becomes a plain duplicate when it is applied.
            _ => {
                let harms = [&self.causes, &self.victims].map(|it| it.get(hash));
                let mut harms = harms.into_iter().flatten();
                harms.any(|harms| conflict.is_resolved() || !harms.is_empty())
            }
        };
        let is_error = finding.severity == Severity::Error && !finding.has_custom_severity;
        let has_new_proof = |(hash, victim): &(String, &Victim)| {
            Certainty::new(victim, is_error) > self.certainty(hash)
        };
        if !conflict.is_mutual() && victims.iter().any(has_new_proof) {
            return Some(false);
        }
        Some(
            causes.iter().all(|hash| is_known(&self.causes, hash))
                && victims
                    .iter()
                    .all(|(hash, _)| is_known(&self.victims, hash)),
        )
    }
}

/// Returns the conflict of a finding if a baseline recognises it by its parties.
pub(super) fn tracked_conflict(finding: &Finding) -> Option<&Conflict> {
    let conflict = finding.conflict.as_deref()?;
    (finding.harm().is_some() || conflict.is_about_managed_object()).then_some(conflict)
}

/// The hashes of the causes and of the victims, without those for which another finding answers.
fn hashes<'a>(
    snapshot: &Snapshot,
    finding: &Finding,
    conflict: &'a Conflict,
    rename: Rename,
) -> (Vec<String>, Vec<(String, &'a Victim)>) {
    // The code of a shared object changes when the states gain or lose its id.
    let kind = if conflict.is_about_managed_object() {
        "object"
    } else {
        finding.code
    };
    // A stack can read many objects and outputs.
    let read = match conflict.harm {
        Some(Harm::Breaks) => [
            finding.stack().map(|it| rename(it).name()),
            finding.address.as_deref(),
        ],
        _ => [None; 2],
    };
    let hash = |party: RowOrStack, part: Option<&str>| {
        let (stack, address) = identify(snapshot, party, rename);
        let parts = [Some(kind), Some(&stack), address.as_deref(), part];
        hash_parts(parts.into_iter().chain(read).map(Option::unwrap_or_default))
    };
    let stacks: HashSet<_> = finding.parties.iter().map(|party| party.stack).collect();
    let is_own = |party: &RowOrStack| party.stack.is_elsewhere() || stacks.contains(&party.stack);
    let is_cause = finding.is_cause();
    let is_victim = !is_cause && !conflict.is_mutual();
    let causes = conflict.causes.iter().filter(|it| is_victim || is_own(it));
    let victims = conflict
        .victims
        .iter()
        .filter(|victim| is_cause || is_own(&victim.party));
    let victims = victims.map(|victim| (hash(victim.party, victim.part.as_deref()), victim));
    (
        causes.map(|it| hash(*it, None)).collect(),
        victims.collect(),
    )
}

/// The stack and the address of a party, as they stay across commits.
fn identify(snapshot: &Snapshot, party: RowOrStack, rename: Rename) -> (String, Option<String>) {
    let Some(row) = party.row() else {
        return (rename(party.stack).name().to_owned(), None);
    };
    match snapshot.row_elsewhere(row) {
        Some(published) => (
            published.stack.stack_key.to_string(),
            published.shown_address().map(String::from),
        ),
        None => {
            // The facts have most addresses, so a cached stack needs no plan.
            let address = snapshot.claims.address(row);
            let address = address.unwrap_or_else(|| snapshot.address(row));
            (
                rename(party.stack).name().to_owned(),
                Some(address.to_string()),
            )
        }
    }
}
