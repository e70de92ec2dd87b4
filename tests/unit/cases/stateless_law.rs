//! If the base is applied, an edit that passes with states also passes without them.

use std::fs;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::FileVersion;
use gantrycd_checks::Severity;
use gantrycd_fixture::Fixture;

use super::case::{ALL_CASES, Case, append, list_files};
use super::edits::{OlderFiles, list_older_texts, review};
use super::evidence_laws::write_scope;
use super::law::assert_law_for;

fn find_older_files(case: &Case, fixture: &Fixture, snapshot: &Snapshot) -> OlderFiles {
    let mut files = OlderFiles::new();
    let Some(base) = case.base.as_deref().map(Fixture::new) else {
        for (file, text) in list_older_texts(snapshot) {
            files.insert(
                file.path.to_path_buf(),
                FileVersion::Content(text.as_bytes().into()),
            );
        }
        return files;
    };
    for path in list_files(&snapshot.root) {
        files.insert(path, FileVersion::Missing);
    }
    for old in list_files(&base.path("")) {
        let path = fixture
            .path("")
            .join(old.strip_prefix(base.path("")).unwrap());
        let content = fs::read(old).unwrap();
        if fs::read(&path).is_ok_and(|new| new == content) {
            files.remove(&path);
        } else {
            files.insert(path, FileVersion::Content(content.into()));
        }
    }
    files.retain(|path, _| !is_state(path));
    files
}

fn is_state(path: &Path) -> bool {
    path.extension() == Some("tfstate".as_ref()) || path.iter().any(|step| step == ".gantrycd")
}

/// Without its local state, a stack counts as applied only if it has a scope of its own.
fn declare_stacks(case: &Case, fixture: &Fixture, snapshot: &Snapshot) {
    for id in snapshot.stacks.ids() {
        let stack = &snapshot.stacks[id];
        let block = match write_scope(stack) {
            Some(block) if !case.files.contains("scopes") => block,
            _ => format!(
                "\nstack {:?} {{ scopes = {{ \"aws.unused\" = \"unused\" }} }}\n",
                id.name()
            ),
        };
        append(&fixture.path("gantrycd.hcl"), &block);
    }
}

fn list_failures(fixture: &Fixture, older: &OlderFiles) -> Vec<String> {
    let findings = review(fixture, older).into_iter();
    let failing = findings.filter(|finding| finding.severity >= Severity::Warning);
    failing.map(|finding| finding.message()).collect()
}

#[test]
fn an_edit_that_passes_with_states_also_passes_without_them() {
    assert_law_for(&*ALL_CASES, "stateless", 100, |case| {
        let fixture = case.write_without_plans();
        let snapshot = fixture.snapshot();
        let older = find_older_files(case, &fixture, &snapshot);
        let mut states = list_files(&snapshot.root);
        states.retain(|path| is_state(path));
        declare_stacks(case, &fixture, &snapshot);
        if older.is_empty() || states.is_empty() || !list_failures(&fixture, &older).is_empty() {
            return None;
        }
        for path in states {
            fs::remove_file(path).unwrap();
        }
        Some(list_failures(&fixture, &older))
    });
}
