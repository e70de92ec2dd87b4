//! Shows findings in a file that stacks use only through symbolic links.
//!
//! A folder of shared files is no stack, so checks see only the links. The user edits the file.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;
use std::sync::Arc;

use crate::engine::analysis::Snapshot;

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
        let own = store.by_file.in_file(&path).filter(|it| it.link.is_none());
        let key = |finding: &Finding| (finding.code, finding.location.span);
        let mut seen: HashSet<_> = own.map(key).collect();
        let links = snapshot.links_to_shared_file(&path).into_iter();
        let findings = links.flat_map(|link| store.by_file.in_file(link));
        let mut copies: Vec<_> = findings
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

#[cfg(all(test, unix))]
mod tests {
    use crate::base::text::Source;
    use crate::engine::analysis::Analyzer;
    use crate::engine::checks::Findings;
    use crate::fixture::Fixture;
    use crate::inputs::project::Workspace;
    use crate::inputs::settings::Settings;

    #[test]
    fn a_shared_file_has_the_findings_and_fixes_of_its_links() {
        let fixture =
            Fixture::new("#- shared/provider.tf\n#- a/main.tf\nresource \"a\" \"b\" {}\n");
        let (shared, link) = (fixture.path("shared/provider.tf"), fixture.path("a/p.tf"));
        std::os::unix::fs::symlink(&shared, &link).unwrap();
        let text = "provider \"aws\" {\n  default_tags {\n    \
                    tags = { \"gantrycd:resource-identity\" = null }\n  }\n}\n";
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let settings = Settings::default();
        let mut findings = Findings::new(&analyzer.update(&mut workspace).0, &settings);
        let mut update = |workspace: &mut Workspace| {
            let (snapshot, diff) = analyzer.update(workspace);
            findings.update_single_stack(&snapshot, &diff, &settings);
            (
                Vec::from_iter(findings.by_file().in_file(&shared).cloned()),
                snapshot,
            )
        };

        workspace.open_document(&shared, Source::new(text));
        let (unsaved, snapshot) = update(&mut workspace);
        assert_eq!(
            Vec::from_iter(unsaved.iter().map(|it| it.code)),
            ["bare-null"]
        );
        assert_eq!(
            *unsaved[0].fixes(&snapshot)[0].edits[0].location.path,
            *shared
        );

        workspace.close_document(&shared);
        assert_eq!(update(&mut workspace).0, []);
        std::fs::write(&shared, text).unwrap();
        workspace.reload_paths(&[shared.clone()].into());
        assert_eq!(update(&mut workspace).0, unsaved);
        std::fs::remove_file(link).unwrap();
        workspace.reload();
        assert_eq!(update(&mut workspace).0, []);
    }
}
