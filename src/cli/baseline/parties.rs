//! The causes and victims of the conflicts that a baseline accepts.
//!
//! A further victim has no finding of its own, but it is new harm.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use serde::{Deserialize, Serialize};

use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::engine::claims::{Conflict, Harm, RowOrStack};
use crate::inputs::project::StackId;

use super::fingerprint::hash_parts;

/// The accepted harm, by the hash of a party.
type HarmsByParty = BTreeMap<String, BTreeSet<Harm>>;

/// Gives a stack the id under which it is looked up later.
type Rename<'a> = &'a dyn Fn(StackId) -> StackId;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct AcceptedParties {
    causes: HarmsByParty,
    victims: HarmsByParty,
}

impl AcceptedParties {
    pub(super) fn add(&mut self, snapshot: &Snapshot, finding: &Finding, rename: Rename) {
        let Some(conflict) = tracked_conflict(finding) else {
            return;
        };
        let lists = [&mut self.causes, &mut self.victims];
        for (accepted, hashes) in lists
            .into_iter()
            .zip(hashes(snapshot, finding, conflict, rename))
        {
            for hash in hashes {
                accepted.entry(hash).or_default().extend(conflict.harm);
            }
        }
    }

    /// Whether each party of a finding is known with this harm. `None` if the finding has no harm.
    pub(super) fn accepts(&self, snapshot: &Snapshot, finding: &Finding) -> Option<bool> {
        let conflict = tracked_conflict(finding)?;
        let [causes, victims] = hashes(snapshot, finding, conflict, &|stack| stack);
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
        Some(
            causes.iter().all(|hash| is_known(&self.causes, hash))
                && victims.iter().all(|hash| is_known(&self.victims, hash)),
        )
    }
}

pub(super) fn tracked_conflict(finding: &Finding) -> Option<&Conflict> {
    let conflict = finding.conflict.as_deref()?;
    (finding.harm().is_some() || conflict.is_about_managed_object()).then_some(conflict)
}

/// The hashes of the causes and of the victims, without those for which another finding answers.
fn hashes(
    snapshot: &Snapshot,
    finding: &Finding,
    conflict: &Conflict,
    rename: Rename,
) -> [Vec<String>; 2] {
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
    let victims = conflict.victims.iter();
    let victims = victims.filter(|victim| is_cause || is_own(&victim.party));
    let victims = victims.map(|victim| hash(victim.party, victim.part.as_deref()));
    [
        causes.map(|it| hash(*it, None)).collect(),
        victims.collect(),
    ]
}

/// The stack and the address of a party, as they stay across commits.
fn identify(snapshot: &Snapshot, party: RowOrStack, rename: Rename) -> (String, Option<String>) {
    let Some(row) = party.row() else {
        return (rename(party.stack).to_string(), None);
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
            (rename(party.stack).to_string(), Some(address.to_string()))
        }
    }
}
