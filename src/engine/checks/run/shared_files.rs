//! Shows findings in a file that stacks use only through symbolic links.
//!
//! A folder of shared files is no stack, so checks see only the links. The user edits the file.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;

use super::finding_store::{FindingSource, FindingStore};
use super::{Finding, Fix};

/// Commits the store, and copies the findings of changed links to their targets.
pub(super) fn commit_with_shared_files(
    store: &mut FindingStore,
    snapshot: &Snapshot,
    edited: &BTreeSet<Arc<Path>>,
) {
    // Their `allow` comments may have changed.
    store.uncommitted_files.extend(edited.iter().cloned());
    let changed = store.uncommitted_files.iter();
    let mut files: BTreeSet<_> = changed
        .filter_map(|it| snapshot.symlinks.get(it))
        .cloned()
        .collect();
    files.extend(edited.iter().cloned());
    // The target of a removed link is unknown, so update all shared files.
    if edited.iter().any(|path| snapshot.file(path).is_none()) {
        files.extend(store.shared_files.iter().cloned());
    }
    store.commit(snapshot);
    for path in files {
        let own = store
            .by_file
            .with_relocated(&path)
            .filter(|it| it.link.is_none());
        let key = |finding: &Finding| (finding.code, finding.location.span);
        let mut seen: HashSet<_> = own.map(key).collect();
        let links = snapshot.links_to_shared_file(&path).into_iter();
        let findings = links.flat_map(|link| store.by_file.in_file(link));
        // An edit of the file can do harm through any link, even if a stack also uses the file itself.
        let has_text = |link: &&Arc<Path>| {
            snapshot
                .source(link)
                .zip(snapshot.source(&path))
                .is_some_and(|(a, b)| a.is_same(b))
        };
        let all_links = BTreeSet::from_iter(snapshot.links_to(&path).filter(has_text)).into_iter();
        let caused = all_links.flat_map(|link| store.by_file.with_relocated(link));
        let mut copies: Vec<_> = findings
            .chain(caused.filter(|it| it.is_relocated()))
            .filter(|finding| seen.insert(key(finding)))
            .cloned()
            .collect();
        for copy in &mut copies {
            copy.link = Some(std::mem::replace(&mut copy.location.path, path.clone()));
        }
        if copies.is_empty() {
            store.shared_files.remove(&path);
        } else {
            store.shared_files.insert(path.clone());
        }
        store.replace(&FindingSource::Links(path), copies);
    }
    store.commit(snapshot);
}

impl Finding {
    /// The fixes of the finding in the link, as edits of the shared file.
    pub(super) fn fixes_through_link(&self, snapshot: &Snapshot, link: &Arc<Path>) -> Vec<Fix> {
        let mut original = Self {
            link: None,
            ..self.clone()
        };
        original.location.path = link.clone();
        let mut fixes = original.untried_fixes(snapshot);
        let edits = fixes.iter_mut().flat_map(|fix| &mut fix.edits);
        for edit in edits.filter(|edit| edit.location.path == *link) {
            edit.location.path = self.location.path.clone();
        }
        fixes
    }
}
