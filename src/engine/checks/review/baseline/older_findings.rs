//! Matches current findings against those of the base revision, so that `check --since` and the
//! editor can tell which ones are new.
//!
//! The matching starts from a baseline of the old findings, but also recognizes a finding after its
//! file or stack has moved. For example, if a block with a misspelled tag moves from `main.tf` to
//! `storage.tf`, its finding keeps the same check code, underlined text and address, so it isn't
//! reported as new.

use std::collections::HashMap;
use std::iter::zip;
use std::path::Path;

use gantrycd_analysis::{OlderSnapshot, Snapshot};
use gantrycd_base::text::with_unix_line_ends;
use gantrycd_claims::Harm;
use gantrycd_inputs::project::StackId;

use super::parties::{AcceptedParties, tracked_conflict};
use super::{Baseline, fingerprints};
use crate::model::Finding;
use crate::rules::is_cross_stack;

/// The findings of the base revision, along with the snapshot they refer to.
pub(crate) struct OlderFindings<'a> {
    snapshot: &'a Snapshot,
    findings: Vec<Finding>,
    /// A baseline of `findings`, in which conflicts are recorded under the current names of their
    /// stacks.
    baseline: Baseline,
}

/// The parts of a fingerprint that survive a move: the check code, the underlined text, and either
/// the file or the address.
#[derive(PartialEq, Eq, Hash)]
struct MoveKey<'a> {
    code: &'static str,
    text: String,
    path: Option<&'a Path>,
    address: Option<&'a str>,
}

impl<'a> MoveKey<'a> {
    fn both(snapshot: &Snapshot, finding: &'a Finding) -> [Self; 2] {
        let source = snapshot.source(&finding.location.path);
        let text = with_unix_line_ends(source.map_or("", |it| it.slice(finding.location.span)));
        let key = |path, address| Self {
            code: finding.code,
            text: text.to_string(),
            path,
            address,
        };
        [
            key(Some(&*finding.location.path), None),
            key(None, finding.address.as_deref()),
        ]
    }
}

/// The parts of a `duplicate-in-stack` finding that don't change when one of its resource blocks is
/// renamed.
#[derive(PartialEq, Eq, Hash)]
struct UnlabeledDuplicate {
    stack: Option<StackId>,
    resource_type: Option<String>,
    body: String,
    harm: Option<Harm>,
    parties: usize,
}

impl UnlabeledDuplicate {
    fn new(snapshot: &Snapshot, finding: &Finding) -> Option<Self> {
        if finding.code != "duplicate-in-stack" {
            return None;
        }
        let location = &finding.location;
        let file = snapshot.file(&location.path)?;
        let block = file.block_at(location.span.start)?;
        let body = &file.source().text()[block.header.range().end..block.span.range().end];
        Some(Self {
            stack: finding.stack(),
            resource_type: block.label().map(String::from),
            body: with_unix_line_ends(body).into_owned(),
            harm: finding.harm(),
            parties: finding.parties.len(),
        })
    }

    fn count_all(snapshot: &Snapshot, findings: &[Finding]) -> HashMap<Self, usize> {
        let mut counts = HashMap::new();
        for duplicate in findings.iter().filter_map(|it| Self::new(snapshot, it)) {
            *counts.entry(duplicate).or_default() += 1;
        }
        counts
    }
}

impl<'a> OlderFindings<'a> {
    pub(crate) fn new(older: &'a OlderSnapshot, findings: Vec<Finding>) -> Self {
        let snapshot = &older.snapshot;
        let rename = |stack| older.revision.successor(stack).unwrap_or(stack);
        let parties = AcceptedParties::new(snapshot, &findings, &rename);
        Self {
            snapshot,
            baseline: Baseline::with_parties(snapshot, &findings, parties),
            findings,
        }
    }

    /// Returns, for each of the current `findings`, whether the base revision has it too.
    pub(crate) fn find_known(&self, snapshot: &Snapshot, findings: &[Finding]) -> Vec<bool> {
        let mut is_known = self.baseline.find_known(snapshot, findings);
        let current = fingerprints(snapshot, findings).into_iter().zip(0..);
        let current: HashMap<_, usize> = current.collect();
        // Each old finding that has disappeared can be matched with at most one moved finding.
        let mut gone = Vec::new();
        for (old, fingerprint) in zip(&self.findings, fingerprints(self.snapshot, &self.findings)) {
            match current.get(&fingerprint) {
                None => gone.push(Some(old)),
                // A note that the change turns into a warning is new. Between stacks, our own
                // assumptions can do that too.
                Some(&at) => {
                    is_known[at] &= old.severity >= findings[at].severity || is_cross_stack(old);
                }
            }
        }
        let mut by_key: HashMap<_, Vec<usize>> = HashMap::new();
        for (position, finding) in gone.iter().copied().flatten().enumerate() {
            for key in MoveKey::both(self.snapshot, finding) {
                by_key.entry(key).or_default().push(position);
            }
        }
        let old_duplicates = UnlabeledDuplicate::count_all(self.snapshot, &self.findings);
        let duplicates = UnlabeledDuplicate::count_all(snapshot, findings);
        for (finding, is_known) in findings.iter().zip(&mut is_known) {
            // Renaming a block keeps the count the same, whereas another copy increases it and is
            // therefore new.
            *is_known |= UnlabeledDuplicate::new(snapshot, finding)
                .is_some_and(|it| old_duplicates.get(&it) >= duplicates.get(&it));
            // Conflicts have already been matched by the stacks and resources involved, and that
            // result is final.
            if *is_known || tracked_conflict(finding).is_some() {
                continue;
            }
            let keys = MoveKey::both(snapshot, finding);
            let mut positions = keys.iter().filter_map(|key| by_key.get(key)).flatten();
            let covers = |old: &Finding| {
                old.severity >= finding.severity
                    && (finding.conflict.is_none() || old.parties.len() >= finding.parties.len())
            };
            if let Some(&position) = positions.find(|it| gone[**it].is_some_and(covers)) {
                (gone[position], *is_known) = (None, true);
            }
        }
        is_known
    }
}
