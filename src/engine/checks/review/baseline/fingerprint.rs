//! The fingerprints that identify findings across commits.
//!
//! A finding at `resource "aws_s3_bucket" "logs"` keeps its fingerprint if the user adds lines
//! above the block. A new label or another file gives another fingerprint.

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

/// The ways in which a baseline can have hashed a finding.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FingerprintForm {
    Current,
    /// Version 0.1 hashed Windows line ends without converting them.
    RawLineEnds,
    /// A duplicate was a `same-slot`, or the other way round.
    OtherCode,
}

/// The fingerprint of each finding.
pub fn fingerprints(snapshot: &Snapshot, findings: &[Finding]) -> Vec<String> {
    FingerprintForm::Current.fingerprints(snapshot, findings)
}

/// A fingerprint that changes with the harm, so that a known duplicate does not hide its
/// destruction.
pub fn with_harm(fingerprint: &str, finding: &Finding) -> String {
    let harm = finding.harm().map_or("none", Harm::as_str);
    format!("{fingerprint}:{harm}")
}

impl FingerprintForm {
    pub(super) const ALL: [Self; 3] = [Self::Current, Self::RawLineEnds, Self::OtherCode];

    /// Returns the fingerprint of each finding in this form. Equal findings are numbered.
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

    /// A hash of code, relative path, stack, address, underlined text and the files of listed
    /// victims. Lines and messages are left out, because they change with other parts of the code.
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

/// The fingerprints that versions up to 0.6 gave an `unknown-scope` finding, which they reported once
/// per stack at its backend. If that file is a symbolic link, they may have used either name.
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

/// Hashes a list of texts to 32 hexadecimal digits.
pub(super) fn hash_parts<'a>(parts: impl IntoIterator<Item = &'a str>) -> String {
    let mut hash = Sha256::new();
    for part in parts {
        // The lengths keep different lists of parts apart.
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let hash = hash.finalize();
    hash[..16].iter().map(|it| format!("{it:02x}")).collect()
}

/// The location of a finding, or the header of the block if it is at an argument that replaces the
/// object. With a real plan, the same finding is at that header.
fn stable_location(snapshot: &Snapshot, finding: &Finding) -> Location {
    let row = finding.parties.first().and_then(|party| party.row());
    // Stored fingerprints have the state for a duplicate in a module that is not downloaded.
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
