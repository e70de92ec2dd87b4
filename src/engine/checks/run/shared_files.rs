//! Merges the repeated findings for a file that several stacks use through symbolic links.
//!
//! For example, if `dev/providers.tf` and `prod/providers.tf` both link to `shared/providers.tf`, a
//! malformed tag is reported once, in the shared file.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;

use crate::model::Finding;

/// Merges findings that repeat the same code and location through different symbolic links,
/// preferring the one at the file's real path.
pub(super) fn merge_symlinked_findings(snapshot: &Snapshot, findings: &mut Vec<Finding>) {
    if snapshot.symlinks.is_empty() {
        return;
    }
    let key = |finding: &Finding| {
        let real_path = snapshot.resolve_symlink(&finding.location.path);
        (real_path.to_owned(), finding.location.span, finding.code)
    };
    let mut paths: HashMap<_, Arc<Path>> = HashMap::new();
    for finding in &*findings {
        let path = &finding.location.path;
        let kept = paths.entry(key(finding)).or_insert_with(|| path.clone());
        if snapshot.resolve_symlink(path) == &**path {
            kept.clone_from(path);
        }
    }
    let is_repeated = |finding: &mut Finding| paths[&key(finding)] != finding.location.path;
    // The remaining finding takes over the resource instances and stacks of the removed ones.
    let mut removed: HashMap<_, Vec<_>> = HashMap::new();
    for repeated in findings.extract_if(.., is_repeated) {
        removed.entry(key(&repeated)).or_default().push(repeated);
    }
    for finding in findings.iter_mut() {
        if !finding.parties.is_empty() {
            for other in removed.remove(&key(finding)).into_iter().flatten() {
                finding.parties.extend(other.parties);
                finding.losses.extend(other.losses);
            }
        }
        move_to_shared_file(snapshot, finding);
    }
    findings
        .sort_by(|a, b| (&a.location.path, a.sort_key()).cmp(&(&b.location.path, b.sort_key())));
}

/// Moves a finding from a symbolic link to its target. A directory of shared files isn't a stack,
/// so checks only see the links, but the target is the file that the user edits.
fn move_to_shared_file(snapshot: &Snapshot, finding: &mut Finding) {
    let path = &mut finding.location.path;
    if let Some(file) = snapshot.symlinks.get(path)
        && snapshot.links_to_shared_file(file).contains(&&*path)
    {
        finding.link = Some(std::mem::replace(path, file.clone()));
    }
}
