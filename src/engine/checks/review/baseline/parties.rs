//! Records who is involved in each conflict that a baseline (a file of accepted findings) contains.
//! A conflict's *parties* are the resources or stacks that cause it, and the consumers that it
//! affects.
//!
//! ```hcl
//! # The baseline accepts that stack `events` destroys this queue even though `app` reads it.
//! # Later, the same lookup is added to stack `billing`:
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The additional consumer has no finding of its own, so fingerprints alone could miss that
//! `billing` now breaks too. Because `billing` isn't a recorded party, `check` reports the finding
//! in `events` again. It does the same if the harm (the effect on the consumers) changes, or if the
//! evidence gets stronger.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, Harm, RowOrStack};
use gantrycd_inputs::project::StackId;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use super::fingerprint::hash_parts;
use crate::model::{Finding, Severity, codes};

/// The accepted harms, keyed by the hash of a party.
type HarmsByParty = BTreeMap<String, BTreeSet<Harm>>;

/// Maps a stack to the ID it will be looked up by, which differs if the stack has moved since the
/// base revision.
type Rename<'a> = &'a dyn Fn(StackId) -> StackId;

/// The hashed causes and consumers of all conflicts in a baseline.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct AcceptedParties {
    causes: HarmsByParty,
    #[serde(rename = "victims")]
    consumers: HarmsByParty,
    /// The certainty of each consumer whose harm wasn't proven, keyed by hash. Older releases
    /// didn't write this field, so their baselines also accept a harm that has since been proven.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    unproven: BTreeMap<String, Certainty>,
}

/// The strength of the evidence that a consumer is affected, ordered from weakest to strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Certainty {
    Weak,
    Doubtful,
    /// There is no uncertainty about the consumer, but the finding isn't an error.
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
            // A severity from the settings says nothing about the evidence. Record it as proven, so
            // that changing the setting doesn't make the finding new.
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

    /// Whether the removal of an object was accepted before its owner applied it. At that time the
    /// conflict's parties were resource instances rather than stacks, so this reconstructs the
    /// hashes they would have had.
    fn accepts_applied_removal(
        &self,
        snapshot: &Snapshot,
        finding: &Finding,
        conflict: &Conflict,
    ) -> bool {
        let (Some(owner), Some(object)) = (finding.stack_name(), finding.address.as_deref()) else {
            return false;
        };
        // The owner and object are only part of the hash if the harm was `Breaks`, so try both
        // forms.
        let codes: &[_] = match conflict.subject {
            // The destruction may have had another code before it was applied.
            ConflictSubject::FormerObject => &[codes::BREAKS_READER, codes::DESTROYS_PARENT],
            _ => &[finding.code],
        };
        let contains = |accepted: &HarmsByParty, stack: &str, address: &str, part: &str| {
            codes.iter().any(|code| {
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
                // This consumer's hash includes the attribute that held the object's ID, which
                // can't be found without the owner's old state. Accept the consumer unless the
                // change edits its stack.
                return snapshot
                    .revision
                    .as_ref()
                    .is_some_and(|revision| !revision.edits(stack));
            }
            let reader = consumer.part.as_deref().unwrap_or_default();
            // The consumer may have been hashed as a data source in the state, a data source
            // lookup, or a data source that hadn't been applied yet.
            [(reader, ""), (reader, object), ("", reader)]
                .into_iter()
                .any(|(address, part)| contains(&self.consumers, stack.name(), address, part))
        };
        contains(&self.causes, owner, object, "") && conflict.consumers.iter().all(is_known)
    }

    /// Returns, for each finding, whether all of its parties are accepted with the current harm.
    /// The result is `None` for findings that [`tracked_conflict`] doesn't select.
    pub(super) fn find_accepted(
        &self,
        snapshot: &Snapshot,
        findings: &[Finding],
    ) -> Vec<Option<bool>> {
        let mut visited = FxHashMap::<_, FxHashMap<_, _>>::default();
        let verdicts = findings.iter().map(|finding| {
            let conflict = tracked_conflict(finding)?;
            if conflict.subject == ConflictSubject::FormerObject {
                return Some(self.accepts_applied_removal(snapshot, finding, conflict));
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
            // Either role and any accepted harm will do, because a takeover turns into a plain
            // duplicate once it is applied.
            _ => [&self.causes, &self.consumers]
                .into_iter()
                .filter_map(|accepted| accepted.get(&hash))
                .any(|harms| kind.harm.is_none() || !harms.is_empty()),
        }
    }
}

/// Returns a finding's conflict if baselines match it by its parties instead of its fingerprint.
/// This applies to conflicts that do harm or are about a shared object.
pub(super) fn tracked_conflict(finding: &Finding) -> Option<&Conflict> {
    let conflict = finding.conflict.as_deref()?;
    (finding.harm().is_some() || conflict.is_about_managed_object()).then_some(conflict)
}

/// The properties of a conflict that determine whether a party is accepted.
///
/// They also serve as a cache key. If 500 stacks create the same bucket, each has a finding with
/// the same 500 consumers, so a party is hashed once per kind instead of once per finding.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct ConflictKind<'a> {
    code: &'static str,
    /// The stack that owns the object or output whose readers break. Together with `read_address`,
    /// it distinguishes the many things that one consumer may read.
    read_stack: Option<StackId>,
    read_address: Option<&'a str>,
    harm: Option<Harm>,
    is_mutual: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Party<'a> {
    id: RowOrStack,
    part: Option<&'a str>,
    /// The evidence that a consumer is affected, or `None` if this party is a cause.
    certainty: Option<Certainty>,
}

impl<'a> ConflictKind<'a> {
    fn new(finding: &'a Finding, conflict: &Conflict, rename: Rename) -> Self {
        let read = (conflict.harm == Some(Harm::Breaks)).then_some(finding);
        Self {
            // A shared object is reported by different checks depending on whether the states
            // record its ID, so use one code for all of them.
            code: if conflict.is_about_managed_object() {
                "object"
            } else {
                finding.code
            },
            read_stack: read.and_then(Finding::stack).map(rename),
            read_address: read.and_then(|it| it.address.as_deref()),
            harm: conflict.harm,
            is_mutual: conflict.is_mutual(),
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

/// Lists the causes and consumers that `finding` accounts for, skipping those that are left to
/// another stack's finding.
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

/// Returns a party's stack name and address, which unlike row IDs are stable across commits.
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
            // The claim index knows most addresses, which avoids having to plan a cached stack.
            let address = snapshot.claims.address(row);
            let address = address.unwrap_or_else(|| snapshot.address(row));
            (
                rename(party.stack).name().to_owned(),
                Some(address.to_string()),
            )
        }
    }
}
