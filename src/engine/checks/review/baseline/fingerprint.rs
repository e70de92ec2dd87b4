//! Computes fingerprints: hashes that identify a finding across commits, so that a baseline (a file
//! of accepted findings) can recognize it later.
//!
//! For example, a finding at `resource "aws_s3_bucket" "logs"` keeps its fingerprint when lines are
//! added above the block, but not when the resource is renamed or moved to another file. Users
//! commit their baselines, so the fingerprints that older releases wrote must still match.

use std::borrow::Cow;
use std::collections::HashMap;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::with_unix_line_ends;
use gantrycd_claims::Harm;
use gantrycd_language::eval::Location;
use sha2::{Digest, Sha256};

use crate::evidence::calls::find_unread_call;
use crate::model::Finding;
use crate::run::allow::locate_backend;

/// The different ways in which a finding may have been hashed when a baseline was written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FingerprintForm {
    Current,
    /// The form used by version 0.1, which didn't normalize Windows line endings.
    RawLineEnds,
    /// The form with the counterpart check code, for a duplicate that was reported as `same-slot`
    /// at the time, or vice versa.
    OtherCode,
}

/// Returns the fingerprint of each finding, in the current form.
pub fn fingerprints(snapshot: &Snapshot, findings: &[Finding]) -> Vec<String> {
    FingerprintForm::Current.fingerprints(snapshot, findings)
}

/// Appends the finding's harm (its effect on another stack) to `fingerprint`, so that a known
/// duplicate doesn't mask a later finding that the object is destroyed.
pub fn with_harm(fingerprint: &str, finding: &Finding) -> String {
    let harm = finding.harm().map_or("none", Harm::as_str);
    format!("{fingerprint}:{harm}")
}

impl FingerprintForm {
    pub(super) const ALL: [Self; 3] = [Self::Current, Self::RawLineEnds, Self::OtherCode];

    /// Returns the fingerprint of each finding in this form, as `HASH:N`. The counter `N`
    /// distinguishes findings that have the same hash.
    pub(super) fn fingerprints(self, snapshot: &Snapshot, findings: &[Finding]) -> Vec<String> {
        let mut counts: HashMap<String, usize> = HashMap::new();
        let numbered = findings.iter().map(|finding| {
            let hash = self.hash(snapshot, finding);
            let count = counts.entry(hash.clone()).or_default();
            *count += 1;
            format!("{hash}:{count}")
        });
        numbered.collect()
    }

    /// Hashes a finding's check code, relative path, stack, address and underlined text. If the
    /// finding lists affected consumers, their files are included too, or their stack keys if they
    /// are in another repository.
    ///
    /// Line numbers and messages are left out because unrelated edits change them.
    fn hash(self, snapshot: &Snapshot, finding: &Finding) -> String {
        let (code, lists_consumers) = match (self, finding.code) {
            (Self::OtherCode, "duplicate-identity" | "duplicate-elsewhere") => ("same-slot", true),
            (Self::OtherCode, "same-slot") if finding.elsewhere.is_empty() => {
                ("duplicate-identity", false)
            }
            (Self::OtherCode, "same-slot") => ("duplicate-elsewhere", false),
            (_, code) => (code, finding.listed_consumers().is_some()),
        };
        let location = stable_location(snapshot, finding);
        let source = snapshot.source(&location.path);
        let underlined = match source.map_or("", |it| it.slice(location.span)) {
            text if self == Self::RawLineEnds => Cow::from(text),
            text => with_unix_line_ends(text),
        };
        let here = finding
            .text
            .related
            .iter()
            .map(|consumer| snapshot.relative(&consumer.location.path));
        let elsewhere = finding.elsewhere.iter();
        let consumers: Vec<_> = here
            .chain(elsewhere.map(|consumer| consumer.stack.stack_key.to_string().into()))
            .take_while(|_| lists_consumers)
            .collect();
        let parts = [
            code,
            &snapshot.relative(&location.path),
            finding.stack_name().unwrap_or_default(),
            finding.address.as_deref().unwrap_or_default(),
            &underlined,
        ];
        hash_parts(
            parts
                .into_iter()
                .chain(consumers.iter().map(|path| &**path)),
        )
    }
}

/// Returns the fingerprints that an `unknown-scope` finding had up to version 0.6, when it was
/// reported once per stack at the backend block. If that block's file is a symlink, either path may
/// have been hashed.
pub(super) fn backend_fingerprints(snapshot: &Snapshot, finding: &Finding) -> Vec<String> {
    let stack = finding.stack().filter(|_| finding.asks_for_scope());
    let Some(backend) = stack.and_then(|stack| locate_backend(snapshot, stack)) else {
        return Vec::new();
    };
    let target = snapshot.symlinks.get(&backend.path);
    let paths = [&backend.path].into_iter().chain(target);
    let old_findings: Vec<_> = paths
        .map(|path| Finding {
            location: Location::new(path, backend.span),
            address: None,
            ..finding.clone()
        })
        .collect();
    fingerprints(snapshot, &old_findings)
}

/// Hashes a list of strings to 32 hexadecimal digits.
pub(super) fn hash_parts<'a>(parts: impl IntoIterator<Item = &'a str>) -> String {
    let mut hash = Sha256::new();
    for part in parts {
        // The length prefix keeps `["ab", "c"]` distinct from `["a", "bc"]`.
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let hash = hash.finalize();
    hash[..16].iter().map(|it| format!("{it:02x}")).collect()
}

/// Returns the location to hash, which is usually the finding's own. A finding at an argument that
/// forces replacement uses the block's header instead, because that is where the same finding
/// appears when a real plan is checked.
fn stable_location(snapshot: &Snapshot, finding: &Finding) -> Location {
    let row = finding.parties.first().and_then(|party| party.row());
    // A duplicate in a module that isn't downloaded is shown at the module call, but existing
    // baselines hashed the location of the state file.
    if let Some(row) = row
        && finding.object().is_some()
        && find_unread_call(snapshot, row).as_ref() == Some(&finding.location)
        && let Some(state) = snapshot.target_location(row)
    {
        return state;
    }
    let row = row.filter(|row| {
        snapshot.replacing_argument_location(*row).as_ref() == Some(&finding.location)
    });
    let header = row.and_then(|row| snapshot.location(row));
    header.unwrap_or_else(|| finding.location.clone())
}
