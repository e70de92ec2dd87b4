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
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, Harm, RowOrStack};
use gantrycd_inputs::project::StackId;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use super::fingerprint::hash_parts;
use crate::model::{Finding, Severity};
use crate::run::allow::list_codes;

/// The accepted harm, by the hash of a party.
type HarmsByParty = BTreeMap<String, BTreeSet<Harm>>;

/// Gives a stack the id under which it is looked up later.
type Rename<'a> = &'a dyn Fn(StackId) -> StackId;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct AcceptedParties {
    causes: HarmsByParty,
    #[serde(rename = "victims")]
    consumers: HarmsByParty,
    /// The victims whose harm was not proven. An older release did not write them, so its baseline
    /// accepts the proof too.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    unproven: BTreeMap<String, Certainty>,
}

/// The evidence for the harm of one victim, from the weakest to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Certainty {
    Weak,
    Doubtful,
    /// The victim has no doubt, but the finding is no error.
    Likely,
    Proven,
}

impl Certainty {
    fn new(consumer: &AffectedConsumer, is_error: bool) -> Self {
        match consumer.uncertainty {
            None if is_error => Self::Proven,
            None => Self::Likely,
            Some(_) if consumer.is_harmed() => Self::Doubtful,
            Some(_) => Self::Weak,
        }
    }
}

impl AcceptedParties {
    pub(super) fn new(snapshot: &Snapshot, findings: &[Finding], rename: Rename) -> Self {
        let mut accepted = Self::default();
        let mut added = FxHashMap::<_, FxHashSet<_>>::default();
        for finding in findings {
            let Some(conflict) = tracked_conflict(finding) else {
                continue;
            };
            // A severity from the settings is no evidence, so a change of it makes nothing new.
            let is_error = finding.severity == Severity::Error || finding.has_custom_severity;
            let kind = ConflictKind::new(finding, conflict, rename);
            let added = added.entry(kind).or_default();
            for party in list_parties(finding, conflict, is_error) {
                if added.insert(party) {
                    accepted.add(kind.hash_party(snapshot, party, rename), party, kind.harm);
                }
            }
        }
        accepted
    }

    fn add(&mut self, hash: String, party: Party, harm: Option<Harm>) {
        let Some(mut certainty) = party.certainty else {
            self.causes.entry(hash).or_default().extend(harm);
            return;
        };
        if self.consumers.contains_key(&hash) {
            certainty = certainty.max(self.certainty(&hash));
        }
        if certainty == Certainty::Proven {
            self.unproven.remove(&hash);
        } else {
            self.unproven.insert(hash.clone(), certainty);
        }
        self.consumers.entry(hash).or_default().extend(harm);
    }

    fn certainty(&self, consumer: &str) -> Certainty {
        *self.unproven.get(consumer).unwrap_or(&Certainty::Proven)
    }

    /// Whether the loss of an object was accepted before its owner's apply. It had rows for its
    /// parties then.
    fn accepts_applied(&self, snapshot: &Snapshot, finding: &Finding, conflict: &Conflict) -> bool {
        let (Some(owner), Some(object)) = (finding.stack_name(), finding.address.as_deref()) else {
            return false;
        };
        // Only the hash of a broken read includes the object that was read.
        let contains = |accepted: &HarmsByParty, stack: &str, address: &str, part: &str| {
            list_codes(finding, false).iter().any(|code| {
                [(owner, object), ("", "")]
                    .into_iter()
                    .any(|(owner, object)| {
                        accepted
                            .contains_key(&hash_parts([code, stack, address, part, owner, object]))
                    })
            })
        };
        let is_known = |consumer: &AffectedConsumer| {
            let stack = consumer.party.stack;
            if !consumer.is_read {
                // The hash has the attribute with the id, which only the old row of the owner could
                // show.
                return snapshot
                    .revision
                    .as_ref()
                    .is_some_and(|revision| !revision.edits(stack));
            }
            let reader = consumer.part.as_deref().unwrap_or_default();
            // A recorded read, a search, and a read that is not applied yet.
            [(reader, ""), (reader, object), ("", reader)]
                .into_iter()
                .any(|(address, part)| contains(&self.consumers, stack.name(), address, part))
        };
        contains(&self.causes, owner, object, "") && conflict.consumers.iter().all(is_known)
    }

    /// Decides for each finding whether all its parties are known with this harm. A finding without
    /// harm gets `None`.
    pub(super) fn find_accepted(
        &self,
        snapshot: &Snapshot,
        findings: &[Finding],
    ) -> Vec<Option<bool>> {
        let mut visited = FxHashMap::<_, FxHashMap<_, _>>::default();
        let verdicts = findings.iter().map(|finding| {
            let conflict = tracked_conflict(finding)?;
            if conflict.subject == ConflictSubject::FormerObject {
                return Some(self.accepts_applied(snapshot, finding, conflict));
            }
            let is_error = finding.severity == Severity::Error && !finding.has_custom_severity;
            let kind = ConflictKind::new(finding, conflict, &|stack| stack);
            let visited = visited.entry(kind).or_default();
            Some(list_parties(finding, conflict, is_error).all(|party| {
                *visited
                    .entry(party)
                    .or_insert_with(|| self.accepts(snapshot, kind, party))
            }))
        });
        verdicts.collect()
    }

    fn accepts(&self, snapshot: &Snapshot, kind: ConflictKind, party: Party) -> bool {
        let hash = kind.hash_party(snapshot, party, &|stack| stack);
        let has_new_proof = party.certainty > Some(self.certainty(&hash));
        if has_new_proof && !kind.is_mutual {
            return false;
        }
        match kind.harm {
            Some(harm) if !kind.is_mutual => {
                let accepted = match party.certainty {
                    Some(_) => &self.consumers,
                    None => &self.causes,
                };
                accepted.get(&hash).is_some_and(|it| it.contains(&harm))
            }
            // An accepted takeover becomes a plain duplicate when it is applied.
            _ => [&self.causes, &self.consumers]
                .into_iter()
                .filter_map(|accepted| accepted.get(&hash))
                .any(|harms| kind.is_resolved || !harms.is_empty()),
        }
    }
}

/// Returns the conflict of a finding if a baseline recognises it by its parties.
pub(super) fn tracked_conflict(finding: &Finding) -> Option<&Conflict> {
    let conflict = finding.conflict.as_deref()?;
    (finding.harm().is_some() || conflict.is_about_managed_object()).then_some(conflict)
}

/// Everything about a conflict that decides whether a party is accepted. If 500 stacks create one
/// bucket, each has a finding with the same 500 victims. So a party is hashed once for each kind.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct ConflictKind<'a> {
    code: &'static str,
    /// The stack and the address of a broken read. A stack can read many objects and outputs.
    read_stack: Option<StackId>,
    read_address: Option<&'a str>,
    harm: Option<Harm>,
    is_mutual: bool,
    is_resolved: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Party<'a> {
    id: RowOrStack,
    part: Option<&'a str>,
    /// `None` for a cause.
    certainty: Option<Certainty>,
}

impl<'a> ConflictKind<'a> {
    fn new(finding: &'a Finding, conflict: &Conflict, rename: Rename) -> Self {
        let read = (conflict.harm == Some(Harm::Breaks)).then_some(finding);
        Self {
            // The code of a shared object changes when the states gain or lose its id.
            code: if conflict.is_about_managed_object() {
                "object"
            } else {
                finding.code
            },
            read_stack: read.and_then(Finding::stack).map(rename),
            read_address: read.and_then(|it| it.address.as_deref()),
            harm: conflict.harm,
            is_mutual: conflict.is_mutual(),
            is_resolved: conflict.is_resolved(),
        }
    }

    fn hash_party(self, snapshot: &Snapshot, party: Party, rename: Rename) -> String {
        let (stack, address) = identify(snapshot, party.id, rename);
        let parts = [
            Some(self.code),
            Some(&stack),
            address.as_deref(),
            party.part,
            self.read_stack.map(|it| it.name()),
            self.read_address,
        ];
        hash_parts(parts.map(Option::unwrap_or_default))
    }
}

/// Lists the causes and the victims, without those for which another finding answers.
fn list_parties<'a>(
    finding: &Finding,
    conflict: &'a Conflict,
    is_error: bool,
) -> impl Iterator<Item = Party<'a>> {
    let stacks: FxHashSet<_> = finding.parties.iter().map(|party| party.stack).collect();
    let is_cause = finding.is_cause();
    let is_affected = !is_cause && !conflict.is_mutual();
    let causes = conflict.causes.iter().map(|&id| Party {
        id,
        part: None,
        certainty: None,
    });
    let consumers = conflict.consumers.iter().map(move |consumer| Party {
        id: consumer.party,
        part: consumer.part.as_deref(),
        certainty: Some(Certainty::new(consumer, is_error)),
    });
    causes.chain(consumers).filter(move |party| {
        let is_opposite = if party.certainty.is_some() {
            is_cause
        } else {
            is_affected
        };
        is_opposite || party.id.stack.is_elsewhere() || stacks.contains(&party.id.stack)
    })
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
