//! Baselines: the fingerprints of known findings, so that `check` reports only new ones.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::base::files;
use crate::base::text::with_unix_line_ends;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::engine::claims::Harm;

const VERSION: u32 = 2;
const VERSION_WITHOUT_HARM: u32 = 1;

/// The content of a baseline file.
#[derive(Serialize, Deserialize)]
pub(super) struct Baseline {
    version: u32,
    /// Sorted, so that a new baseline has a small diff.
    fingerprints: BTreeSet<String>,
    /// The accepted harm of each fingerprint that has one.
    #[serde(default)]
    harm: BTreeMap<String, Harm>,
}

impl Baseline {
    pub(super) fn new(snapshot: &Snapshot, findings: &[Finding]) -> Self {
        let fingerprints = fingerprints(snapshot, findings);
        let harm = fingerprints
            .iter()
            .zip(findings)
            .filter_map(|(fingerprint, finding)| Some((fingerprint.clone(), finding.harm?)));
        Self {
            version: VERSION,
            harm: harm.collect(),
            fingerprints: fingerprints.into_iter().collect(),
        }
    }

    /// # Errors
    /// The file cannot be read, or is not a baseline of a known version.
    pub(super) fn read(path: &Path) -> Result<Self, String> {
        let error = |reason: String| {
            let path = path.display();
            format!("cannot read the baseline {path}: {reason}. Write it with --write-baseline")
        };
        let bytes = fs::read(path).map_err(|cause| error(cause.to_string()))?;
        let baseline: Self = files::parse_json(&bytes).map_err(|cause| error(cause.to_string()))?;
        match baseline.version {
            VERSION_WITHOUT_HARM | VERSION => Ok(baseline),
            version => Err(error(format!("version {version} is not supported"))),
        }
    }

    /// # Errors
    /// The file cannot be written. An old baseline then stays as it was.
    pub(super) fn write(&self, path: &Path) -> Result<(), String> {
        let write = || {
            let text = serde_json::to_string_pretty(self)? + "\n";
            files::write(path, text.as_bytes())
        };
        write().map_err(|error| format!("cannot write the baseline {}: {error}", path.display()))
    }

    /// Removes the findings that the baseline accepts.
    pub(super) fn remove_known(&self, snapshot: &Snapshot, findings: &mut Vec<Finding>) {
        let current = fingerprints(snapshot, findings);
        // Version 0.1 hashed Windows line ends without converting them.
        let older = fingerprints_with(snapshot, findings, |text| text.into());
        let mut fingerprints = current.into_iter().zip(older);
        findings.retain(|finding| {
            fingerprints.next().is_some_and(|(current, older)| {
                !self.accepts(&current, finding.harm) && !self.accepts(&older, finding.harm)
            })
        });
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

/// The [`fingerprint`] of each finding.
pub(super) fn fingerprints(snapshot: &Snapshot, findings: &[Finding]) -> Vec<String> {
    fingerprints_with(snapshot, findings, with_unix_line_ends)
}

/// A fingerprint that changes with the harm, so that a known duplicate does not hide its destruction.
pub(super) fn with_harm(fingerprint: &str, finding: &Finding) -> String {
    let harm = finding.harm.map_or("none", Harm::as_str);
    format!("{fingerprint}:{harm}")
}

/// Prepares the underlined text of a finding for the hash.
type Normalize = fn(&str) -> Cow<'_, str>;

fn fingerprints_with(
    snapshot: &Snapshot,
    findings: &[Finding],
    normalize: Normalize,
) -> Vec<String> {
    let mut seen = HashMap::new();
    let findings = findings.iter();
    findings
        .map(|it| fingerprint(snapshot, it, normalize, &mut seen))
        .collect()
}

/// Identifies a finding across commits: a hash of code, relative path, stack, address and underlined
/// text. Lines and messages are left out, because they change with other parts of the code. Equal
/// findings are numbered.
fn fingerprint(
    snapshot: &Snapshot,
    finding: &Finding,
    normalize: Normalize,
    seen: &mut HashMap<[u8; 32], usize>,
) -> String {
    let source = snapshot.source(&finding.location.path);
    let path = snapshot.relative(&finding.location.path);
    let mut hash = Sha256::new();
    // A further reader or victim has no finding of its own, but it is new harm.
    let here = finding.related.iter();
    let here = here.map(|reader| snapshot.relative(&reader.location.path));
    let elsewhere = finding.elsewhere.iter();
    let readers: Vec<_> = here
        .chain(elsewhere.map(|reader| reader.stack.stack_key.to_string().into()))
        .filter(|_| finding.harm == Some(Harm::Breaks) || finding.lists_victims)
        .collect();
    let underlined = normalize(source.map_or("", |it| it.slice(finding.location.span)));
    let parts = [
        finding.code,
        &path,
        finding.stack.as_deref().unwrap_or_default(),
        finding.address.as_deref().unwrap_or_default(),
        &underlined,
    ];
    for part in parts.into_iter().chain(readers.iter().map(|path| &**path)) {
        // the lengths keep different lists of parts apart
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let hash: [u8; 32] = hash.finalize().into();
    let count = seen.entry(hash).or_default();
    *count += 1;
    let hex: String = hash[..16].iter().map(|it| format!("{it:02x}")).collect();
    format!("{hex}:{count}")
}
