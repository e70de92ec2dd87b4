//! Baselines: the known findings, so that `check` reports only new ones.
//!
//! For example, `check --write-baseline` records that two stacks manage one bucket. A later `check`
//! with that file hides the duplicate, but reports an edit that destroys the bucket.

mod fingerprint;
mod older_findings;
mod parties;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files;
use gantrycd_claims::{ConflictSubject, Harm};
use serde::{Deserialize, Serialize};

use crate::model::{Finding, MAX_RELATED};
use fingerprint::{FingerprintForm, backend_fingerprints};

pub use fingerprint::{fingerprints, with_harm};
pub(super) use older_findings::OlderFindings;
use parties::AcceptedParties;

const VERSION: u32 = 2;
const VERSION_WITHOUT_HARM: u32 = 1;

/// The content of a baseline file.
#[derive(Serialize, Deserialize)]
pub struct Baseline {
    version: u32,
    /// Sorted, so that a new baseline has a small diff.
    fingerprints: BTreeSet<String>,
    /// The accepted harm of each fingerprint that has one.
    #[serde(default)]
    harm: BTreeMap<String, Harm>,
    /// Decides about findings with harm. An older release did not write it.
    #[serde(default)]
    conflicts: Option<AcceptedParties>,
}

impl Baseline {
    pub fn new(snapshot: &Snapshot, findings: &[Finding]) -> Self {
        let conflicts = AcceptedParties::new(snapshot, findings, &|stack| stack);
        Self::with_parties(snapshot, findings, conflicts)
    }

    fn with_parties(snapshot: &Snapshot, findings: &[Finding], conflicts: AcceptedParties) -> Self {
        let fingerprints = fingerprints(snapshot, findings);
        let harm = fingerprints
            .iter()
            .zip(findings)
            .filter_map(|(fingerprint, finding)| Some((fingerprint.clone(), finding.harm()?)));
        Self {
            version: VERSION,
            harm: harm.collect(),
            fingerprints: fingerprints.into_iter().collect(),
            conflicts: Some(conflicts),
        }
    }

    /// Reads a baseline file.
    ///
    /// # Errors
    /// The file cannot be read, or is not a baseline of a known version.
    pub fn read(path: &Path) -> Result<Self, String> {
        let error = |reason: String| {
            let path = path.display();
            format!(
                "cannot read the baseline {path}: {reason}. Generate it with `--write-baseline`"
            )
        };
        let bytes = fs::read(path).map_err(|cause| error(cause.to_string()))?;
        let baseline: Self = files::parse_json(&bytes).map_err(|cause| error(cause.to_string()))?;
        match baseline.version {
            VERSION_WITHOUT_HARM | VERSION => Ok(baseline),
            version => Err(error(format!("version {version} is not supported"))),
        }
    }

    /// Writes the baseline as JSON.
    ///
    /// # Errors
    /// The file cannot be written. An old baseline then stays as it was.
    pub fn write(&self, path: &Path) -> Result<(), String> {
        let write = || {
            let text = serde_json::to_string_pretty(self)? + "\n";
            files::write(path, text.as_bytes())
        };
        write().map_err(|error| format!("cannot write the baseline {}: {error}", path.display()))
    }

    /// Removes the findings that the baseline accepts. Returns whether one of them may have victims
    /// that are new, because the baseline is too old to tell.
    pub fn remove_known(&self, snapshot: &Snapshot, findings: &mut Vec<Finding>) -> bool {
        let mut known = self.find_known(snapshot, findings).into_iter();
        let mut is_uncertain = false;
        findings.retain(|finding| {
            let is_known = known.next() == Some(true)
                || backend_fingerprints(snapshot, finding)
                    .iter()
                    .any(|it| self.fingerprints.contains(it));
            is_uncertain |= is_known && self.conflicts.is_none() && has_unhashed_consumers(finding);
            !is_known || finding.stops_apply()
        });
        is_uncertain
    }

    /// Whether the baseline accepts each finding.
    pub(super) fn find_known(&self, snapshot: &Snapshot, findings: &[Finding]) -> Vec<bool> {
        let forms = FingerprintForm::ALL.map(|form| form.fingerprints(snapshot, findings));
        let by_parties = self
            .conflicts
            .as_ref()
            .map(|it| it.find_accepted(snapshot, findings));
        let known = findings.iter().enumerate().map(|(position, finding)| {
            let mut fingerprints = forms.iter().map(|form| &form[position]);
            by_parties
                .as_ref()
                .and_then(|accepted| accepted[position])
                .unwrap_or_else(|| fingerprints.any(|it| self.accepts(it, finding.harm())))
        });
        known.collect()
    }

    /// Whether the finding is known, and its harm is not new.
    fn accepts(&self, fingerprint: &str, harm: Option<Harm>) -> bool {
        let accepted = self.harm.get(fingerprint).copied();
        let is_harm_known = match harm {
            None => true,
            Some(harm) if self.version == VERSION_WITHOUT_HARM => !harm.is_loss(),
            // An accepted takeover becomes a plain duplicate when it is applied.
            Some(Harm::Overwrites) => accepted.is_some(),
            Some(_) => harm == accepted,
        };
        is_harm_known && self.fingerprints.contains(fingerprint)
    }
}

/// Whether a finding can gain a victim and keep its fingerprint.
fn has_unhashed_consumers(finding: &Finding) -> bool {
    finding.is_cause()
        && finding
            .conflict
            .as_ref()
            .is_some_and(|conflict| match conflict.subject {
                ConflictSubject::State => conflict.consumers.len() > 1,
                _ => conflict.consumers.len() > MAX_RELATED,
            })
}
