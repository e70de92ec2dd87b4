//! Reads, writes and applies baselines. A baseline is a JSON file of accepted findings, which lets
//! a team adopt `check` in CI without fixing every existing problem first.
//!
//! Each finding is stored as a fingerprint (a hash that survives unrelated edits) along with its
//! harm (what the apply does to another stack). For example, `check --write-baseline` records that
//! two stacks manage the same bucket. A later `check --baseline` hides that duplicate, but still
//! reports an edit that destroys the bucket.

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

/// The contents of a baseline file.
#[derive(Serialize, Deserialize)]
pub struct Baseline {
    version: u32,
    /// The fingerprints of the accepted findings, sorted so that regenerating the file produces a
    /// small diff.
    fingerprints: BTreeSet<String>,
    /// The accepted harm by fingerprint. Findings without a harm have no entry.
    #[serde(default)]
    harm: BTreeMap<String, Harm>,
    /// The stacks and resources involved in the accepted conflicts. For findings about a conflict,
    /// these take precedence over fingerprints. `None` in baselines from older releases.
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
    ///
    /// Fails if the file can't be read, isn't a baseline or has an unsupported version.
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
    ///
    /// Fails if the file can't be written, in which case an existing baseline is left intact.
    pub fn write(&self, path: &Path) -> Result<(), String> {
        let write = || {
            let text = serde_json::to_string_pretty(self)? + "\n";
            files::write(path, text.as_bytes())
        };
        write().map_err(|error| format!("cannot write the baseline {}: {error}", path.display()))
    }

    /// Removes the findings that the baseline accepts, except for errors about apply order and
    /// losses that the change under review introduces.
    ///
    /// Returns `true` if an accepted finding may affect additional consumers, which the baseline is
    /// too old to detect.
    pub fn remove_known(&self, snapshot: &Snapshot, findings: &mut Vec<Finding>) -> bool {
        let mut known = self.find_known(snapshot, findings).into_iter();
        let mut is_uncertain = false;
        findings.retain(|finding| {
            let is_known = known.next() == Some(true)
                || backend_fingerprints(snapshot, finding)
                    .iter()
                    .any(|it| self.fingerprints.contains(it));
            is_uncertain |= is_known && self.conflicts.is_none() && has_unhashed_consumers(finding);
            !is_known || finding.stops_apply() || finding.has_new_losses && finding.is_destructive()
        });
        is_uncertain
    }

    /// Returns, for each finding, whether the baseline accepts it.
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

    /// Whether the baseline contains `fingerprint` and accepts `harm` for it. Version 1 didn't
    /// record harm, so it accepts everything short of destroying or renaming an object.
    fn accepts(&self, fingerprint: &str, harm: Option<Harm>) -> bool {
        let accepted = self.harm.get(fingerprint).copied();
        let is_harm_known = match harm {
            None => true,
            Some(harm) if self.version == VERSION_WITHOUT_HARM => !harm.is_loss(),
            // Any accepted harm covers overwriting, because a takeover turns into a plain duplicate
            // once it is applied.
            Some(Harm::Overwrites) => accepted.is_some(),
            Some(_) => harm == accepted,
        };
        is_harm_known && self.fingerprints.contains(fingerprint)
    }
}

/// Whether a finding could affect an additional consumer without its fingerprint changing.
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
