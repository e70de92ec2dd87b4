//! Turns hard-coded ARNs in strings and comments into document links to the resource that manages
//! the object (its *owner*).
//!
//! ARNs are found by scanning the raw text for `arn:`, so this also works inside policy documents
//! and heredocs.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, join_names};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::ConfigFile;
use memchr::memmem;

use crate::report::row_name;

use super::target::{NavigationTarget, targets};

/// A link from an ARN to the resource that manages the object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArnLink {
    /// The byte range of the ARN.
    pub span: Span,
    /// The block that manages the object.
    pub target: NavigationTarget,
    /// `Managed by`, followed by the names of the resource instances.
    pub tooltip: String,
}

/// Returns a file's ARN links in source order. An ARN isn't linked if several blocks manage it, for
/// example in different realms, or if it appears inside the block that manages it.
pub fn links(snapshot: &Snapshot, path: &Path) -> Vec<ArnLink> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let arns = find_arns(file.source().text());
    arns.filter_map(|span| link_to_owner(snapshot, file, span))
        .collect()
}

/// Returns the ARN link at byte `offset`, if any.
pub fn link_at(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Option<ArnLink> {
    find_arns(file.source().text())
        .filter(|span| span.touches(offset))
        .find_map(|span| link_to_owner(snapshot, file, span))
}

/// Finds each word that starts with `arn:`. An ARN may contain spaces and punctuation, so it
/// extends to the next quote, backslash or line break.
fn find_arns(text: &str) -> impl Iterator<Item = Span> {
    let is_in_word = |letter: char| letter.is_alphanumeric() || "_-:/".contains(letter);
    let starts = memmem::find_iter(text.as_bytes(), "arn:");
    starts
        .filter(move |at| !text[..*at].ends_with(is_in_word))
        .map(move |at| {
            let arn = text[at..].split(['"', '`', '\\', '\n', '\r']).next();
            Span::new(at, at + arn.unwrap_or_default().trim_end().len())
        })
}

fn link_to_owner(snapshot: &Snapshot, file: &ConfigFile, span: Span) -> Option<ArnLink> {
    let owners = owners_of_arn(snapshot, file.source().slice(span));
    let [target] = &targets(snapshot, owners.iter().copied())[..] else {
        return None;
    };
    let is_own_block = target.location.path == file.path && target.block_span.contains(span);
    let names = owners.iter().map(|it| row_name(snapshot, *it));
    (!is_own_block).then(|| ArnLink {
        span,
        target: target.clone(),
        tooltip: format!("Managed by {}", join_names(names, ", ")),
    })
}

/// Finds the resource instances that manage `arn` according to the state or, if there are none,
/// those that will manage it after the next apply.
fn owners_of_arn(snapshot: &Snapshot, arn: &str) -> Vec<RowRef> {
    let matches = snapshot.identity_matches(arn);
    if matches.recorded.is_empty() {
        matches.planned
    } else {
        matches.recorded
    }
}
