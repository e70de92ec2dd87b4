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

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowOrStack, Victim};
use gantrycd_inputs::project::StackId;
use rustc_hash::{FxHashMap, FxHashSet};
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
    pub(super) fn new(snapshot: &Snapshot, findings: &[Finding], rename: Rename) -> Self {
        let mut accepted = Self::default();
        let mut added = VisitedSides::default();
        for finding in findings {
            if let Some(conflict) = tracked_conflict(finding) {
                let mut add = |side| {
                    accepted.add(
                        finding,
                        conflict,
                        hashes(snapshot, finding, conflict, side, rename),
                    )
                };
                add(Side::Own);
                added.visit_once(finding, conflict, || add(Side::Opposite));
            }
        }
        accepted
    }

    fn add(&mut self, finding: &Finding, conflict: &Conflict, hashes: PartyHashes) {
        let PartyHashes { causes, victims } = hashes;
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

    /// Decides for each finding whether all its parties are known with this harm. A finding without
    /// harm gets `None`.
    pub(super) fn find_accepted(
        &self,
        snapshot: &Snapshot,
        findings: &[Finding],
    ) -> Vec<Option<bool>> {
        let mut visited = VisitedSides::default();
        let verdicts = findings.iter().map(|finding| {
            let conflict = tracked_conflict(finding)?;
            if conflict.subject == ConflictSubject::FormerObject {
                return Some(self.accepts_applied(snapshot, finding, conflict));
            }
            let accepts = |side| {
                let hashes = hashes(snapshot, finding, conflict, side, &|stack| stack);
                self.accepts(finding, conflict, hashes)
            };
            Some(
                accepts(Side::Own)
                    && visited.visit_once(finding, conflict, || accepts(Side::Opposite)),
            )
        });
        verdicts.collect()
    }

    fn accepts(&self, finding: &Finding, conflict: &Conflict, hashes: PartyHashes) -> bool {
        let PartyHashes { causes, victims } = hashes;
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
            return false;
        }
        causes.iter().all(|hash| is_known(&self.causes, hash))
            && victims
                .iter()
                .all(|(hash, _)| is_known(&self.victims, hash))
    }
}

/// Returns the conflict of a finding if a baseline recognises it by its parties.
pub(super) fn tracked_conflict(finding: &Finding) -> Option<&Conflict> {
    let conflict = finding.conflict.as_deref()?;
    (finding.harm().is_some() || conflict.is_about_managed_object()).then_some(conflict)
}

/// A part of the parties for which a finding answers.
#[derive(Clone, Copy)]
enum Side {
    /// Those in its own stacks, and those in other repositories, which get no finding.
    Own,
    /// All victims if it blames a cause, and all causes if it warns a victim.
    Opposite,
}

struct PartyHashes<'a> {
    causes: Vec<String>,
    victims: Vec<(String, &'a Victim)>,
}

/// The results for the opposite sides. If 500 stacks create one bucket, each has a finding with the
/// same 500 victims.
#[derive(Default)]
struct VisitedSides<'a, T>(FxHashMap<*const RowOrStack, (&'a Finding, T)>);

impl<'a, T: Copy> VisitedSides<'a, T> {
    /// Runs `visit`, unless the last finding of this conflict had an equal opposite side.
    fn visit_once(
        &mut self,
        finding: &'a Finding,
        conflict: &Conflict,
        visit: impl FnOnce() -> T,
    ) -> T {
        // The copies of one conflict share their list of causes.
        let key = conflict.causes.as_ptr();
        let describe = |it: &'a Finding| {
            (
                it.code,
                it.is_cause(),
                it.severity,
                it.has_custom_severity,
                &it.conflict,
            )
        };
        // The hashes of a broken read also have the stack and the address of the finding.
        if conflict.harm != Some(Harm::Breaks)
            && let Some(&(last, result)) = self.0.get(&key)
            && describe(last) == describe(finding)
        {
            return result;
        }
        let result = visit();
        self.0.insert(key, (finding, result));
        result
    }
}

fn hashes<'a>(
    snapshot: &Snapshot,
    finding: &Finding,
    conflict: &'a Conflict,
    side: Side,
    rename: Rename,
) -> PartyHashes<'a> {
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
    let stacks: FxHashSet<_> = finding.parties.iter().map(|party| party.stack).collect();
    let is_own = |party: &RowOrStack| party.stack.is_elsewhere() || stacks.contains(&party.stack);
    let is_cause = finding.is_cause();
    let is_victim = !is_cause && !conflict.is_mutual();
    let is_selected = |party: &RowOrStack, is_opposite: bool| match side {
        Side::Own => !is_opposite && is_own(party),
        Side::Opposite => is_opposite,
    };
    let causes = conflict
        .causes
        .iter()
        .filter(|it| is_selected(it, is_victim));
    let victims = conflict
        .victims
        .iter()
        .filter(|victim| is_selected(&victim.party, is_cause));
    let victims = victims.map(|victim| (hash(victim.party, victim.part.as_deref()), victim));
    PartyHashes {
        causes: causes.map(|it| hash(*it, None)).collect(),
        victims: victims.collect(),
    }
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
