//! Writes fixes to the user's files, for `check --fix`. This is unrelated to `terraform apply`.
//!
//! Fixing runs in passes. Each pass writes the safe fixes that don't overlap, then reloads the
//! workspace and runs the checks again.
//!
//! New contents go to a temporary file that is then renamed over the original, so a file is
//! replaced completely or not at all. Its encoding and all bytes outside the edits are preserved.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{self, canonical_path, create_replacement, move_into_place};
use gantrycd_base::text::{FileEncoding, Source};
use gantrycd_checks::{Edit, Finding, Fix, FixKind, FixLister, align_edits};
use gantrycd_inputs::project::is_editable;

use super::LoadedWorkspace;
use super::check::is_in_paths;

/// The maximum number of passes. More than one is needed when fixes overlap or touch, since those
/// are applied one after another.
const MAX_PASSES: usize = 10;

const FILE_CHANGED: &str = "the file has changed since it was read";

/// The outcome of `check --fix`.
pub(super) struct AppliedFixes {
    /// The workspace, reloaded after the fixes were written.
    pub(super) workspace: LoadedWorkspace,
    /// The findings that remain after fixing.
    pub(super) findings: Vec<Finding>,
    /// A `path: title` line for each fix that was applied.
    pub(super) changes: Vec<String>,
    /// An error message for each batch of fixes that couldn't be written.
    pub(super) errors: Vec<String>,
}

/// Applies the safe fixes for findings in `paths`, until none remain or `MAX_PASSES` is reached.
/// `find` recomputes the findings after each pass.
pub(super) fn apply(
    mut read: LoadedWorkspace,
    paths: &[PathBuf],
    find: impl Fn(&LoadedWorkspace) -> Vec<Finding>,
) -> AppliedFixes {
    let mut findings = find(&read);
    let mut changes = Vec::new();
    let mut errors = Vec::new();
    let mut refused = BTreeSet::new();
    for _ in 0..MAX_PASSES {
        let batches = batches(&read.snapshot, &findings, paths, &refused);
        if batches.is_empty() {
            break;
        }
        for batch in batches {
            match write(&read.snapshot, &batch) {
                Ok(()) => changes.extend(batch.descriptions(&read.snapshot)),
                Err(error) => {
                    errors.push(error);
                    refused.extend(batch.files.into_keys());
                }
            }
        }
        read = read.reload();
        findings = find(&read);
    }
    AppliedFixes {
        workspace: read,
        findings,
        changes,
        errors,
    }
}

/// Writes the edits of a single fix, preparing all of its files before replacing any.
///
/// # Errors
/// Fails with a message naming the file if it is outside the workspace, can't be written, or has
/// changed since the snapshot was taken.
pub(super) fn write_edits(snapshot: &Snapshot, edits: Vec<Edit>) -> Result<(), String> {
    let mut files = FixFiles::new();
    for path in edits
        .iter()
        .map(|edit| &edit.location.path)
        .collect::<BTreeSet<_>>()
    {
        // A symbolic link may point outside the workspace.
        let real = canonical_path(path)
            .ok()
            .filter(|it| it.starts_with(&snapshot.root));
        let real = real
            .ok_or_else(|| format!("{}: not a file of the workspace", snapshot.relative(path)))?;
        files.insert(real, path.clone());
    }
    let fixes = vec![Fix {
        title: String::new(),
        edits,
        is_safe: false,
        kind: FixKind::Code,
    }];
    write(snapshot, &Batch { files, fixes })
}

/// The files that a fix changes, as a map from the canonical path to the path the file was read
/// through.
type FixFiles = BTreeMap<PathBuf, Arc<Path>>;

/// Fixes that edit the same set of files without overlapping, and are written together.
struct Batch {
    files: FixFiles,
    fixes: Vec<Fix>,
}

impl Batch {
    fn edits(&self) -> impl Iterator<Item = &Edit> {
        self.fixes.iter().flat_map(|it| &it.edits)
    }

    fn overlaps(&self, fix: &Fix) -> bool {
        let touch = |a: &Edit, b: &Edit| {
            a.location.path == b.location.path
                && a.location.span.start <= b.location.span.end
                && b.location.span.start <= a.location.span.end
        };
        self.edits().any(|a| fix.edits.iter().any(|b| touch(a, b)))
    }

    fn descriptions(&self, snapshot: &Snapshot) -> Vec<String> {
        let describe = |fix: &Fix| {
            let path = fix
                .edits
                .first()
                .map(|it| snapshot.relative(&it.location.path));
            format!("{}: {}", path.unwrap_or_default(), fix.title)
        };
        self.fixes.iter().map(describe).collect()
    }
}

/// Selects the fixes for one pass and groups them into batches. `refused` contains the canonical
/// paths of files that an earlier pass failed to write.
fn batches(
    snapshot: &Snapshot,
    findings: &[Finding],
    paths: &[PathBuf],
    refused: &BTreeSet<PathBuf>,
) -> Vec<Batch> {
    let mut batches = Vec::new();
    let mut real = HashMap::new();
    let mut lister = FixLister::new(snapshot);
    let is_settings_fix =
        |finding: &&Finding| finding.code == "workspace-file" && has_safe_fix(snapshot, finding);
    // Fix the settings first, because they determine which other findings exist.
    let settings_first = refused.is_empty() && findings.iter().any(|it| is_settings_fix(&it));
    for finding in findings.iter().filter(|it| {
        is_settings_fix(it) || !settings_first && is_in_paths(paths, &it.location.path)
    }) {
        let Some(fix) = lister.safe_fix(finding) else {
            continue;
        };
        let files = fix.edits.iter().map(|edit| {
            let path = &edit.location.path;
            let resolve = || canonical_path(path).unwrap_or_else(|_| path.to_path_buf());
            let real = real.entry(path.clone()).or_insert_with(resolve);
            (real.clone(), path.clone())
        });
        let files: FixFiles = files.collect();
        // A symbolic link may point outside the workspace.
        let is_writable = |(real, path): (&PathBuf, &Arc<Path>)| {
            real.starts_with(&snapshot.root)
                && is_editable(real)
                && is_editable(path)
                && !refused.contains(real)
        };
        if files.iter().all(is_writable) {
            add_fix(&mut batches, files, fix);
        }
    }
    batches
}

fn has_safe_fix(snapshot: &Snapshot, finding: &Finding) -> bool {
    finding.fixes(snapshot).iter().any(|it| it.is_safe)
}

/// Adds `fix` to the batch for its files, or starts a new batch.
///
/// The fix is left for the next pass if it touches another fix, or if one of its files is already
/// in a batch that covers a different set of files or reaches it through another path.
fn add_fix(batches: &mut Vec<Batch>, files: FixFiles, fix: Fix) {
    let has_same_file = |batch: &&mut Batch| batch.files.keys().any(|it| files.contains_key(it));
    match batches.iter_mut().find(has_same_file) {
        None => batches.push(Batch {
            files,
            fixes: vec![fix],
        }),
        Some(batch) if batch.files == files && !batch.overlaps(&fix) => batch.fixes.push(fix),
        Some(_) => {}
    }
}

/// Writes the files of a batch. All new contents are prepared in temporary files before the first
/// file is replaced, so most failures leave every file untouched.
///
/// # Errors
/// Fails with a message naming the file if it can't be written or has changed since it was read.
fn write(snapshot: &Snapshot, batch: &Batch) -> Result<(), String> {
    let not_fixed = |path: &Path, error: &dyn std::fmt::Display| {
        format!("{}: not fixed: {error}", snapshot.relative(path))
    };
    let mut new = Vec::new();
    let aligned = align_edits(snapshot, batch.edits());
    for (real, path) in &batch.files {
        let bytes = files::read(real).map_err(|error| not_fixed(path, &error))?;
        let edits = aligned
            .iter()
            .filter(|edit| edit.location.path == *path)
            .collect();
        let source = snapshot
            .source(path)
            .filter(|it| is_decoded_from(it, &bytes));
        let edited = source
            .and_then(|_| apply_edits(&bytes, edits))
            .ok_or_else(|| not_fixed(path, &FILE_CHANGED))?;
        let beside = create_replacement(real, |file| file.write_all(&edited))
            .map_err(|error| not_fixed(path, &error))?;
        new.push((beside, bytes, real, path));
    }
    // Write the edits that prevent a destroy first, in case a later file fails.
    new.sort_by_key(|(.., path)| {
        !aligned
            .iter()
            .any(|edit| edit.location.path == **path && edit.prevents_destruction())
    });
    for (file, bytes, real, path) in new {
        // The user may have saved or deleted the file in the meantime.
        if files::read(real).ok().as_ref() != Some(&bytes) {
            return Err(not_fixed(path, &FILE_CHANGED));
        }
        move_into_place(file, real).map_err(|error| not_fixed(path, &error))?;
    }
    Ok(())
}

/// Whether decoding `bytes` yields the same text as `source`.
fn is_decoded_from(source: &Source, bytes: &[u8]) -> bool {
    Source::from_any_encoding(bytes).is_ok_and(|decoded| decoded.is_same(source))
}

/// Applies edits to a file's bytes, preserving its encoding. Returns `None` if the edits overlap or
/// are out of range, or if the result can't be encoded.
fn apply_edits(bytes: &[u8], edits: Vec<&Edit>) -> Option<Vec<u8>> {
    let encoding = FileEncoding::detect(bytes);
    encoding.encode(&Edit::apply_all(&encoding.decode(bytes), edits)?)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use gantrycd_base::text::Span;
    use gantrycd_checks as checks;
    use gantrycd_language::eval::Location;
    use gantrycd_support::fixture::Fixture;

    use super::*;

    fn edit(path: &str, start: usize, end: usize, new_text: &str) -> Edit {
        Edit {
            location: Location {
                path: Path::new(path).into(),
                span: Span::new(start, end),
            },
            new_text: new_text.to_owned(),
        }
    }

    fn fix(edits: Vec<Edit>) -> Fix {
        Fix {
            title: "Mend it".to_owned(),
            edits,
            is_safe: true,
            kind: FixKind::Code,
        }
    }

    #[test]
    fn only_edited_bytes_change() {
        let edits = [
            edit("a", 4, 5, "x"),
            edit("a", 0, 0, "# é\r\n"),
            edit("a", 7, 9, ""),
        ];
        for (bytes, expected) in [
            (&b"0123456789"[..], &b"# \xc3\xa9\r\n0123x569"[..]),
            // An invalid UTF-8 byte takes up one byte of the text.
            (b"01\xff345678\xe9", b"# \xc3\xa9\r\n01\xff3x56\xe9"),
            // A byte order mark isn't part of the text.
            (
                b"\xef\xbb\xbf0\r\n345678\r\n",
                b"\xef\xbb\xbf# \xc3\xa9\r\n0\r\n3x56\r\n",
            ),
        ] {
            let edited = apply_edits(bytes, edits.iter().collect()).unwrap();
            assert_eq!(
                edited.escape_ascii().to_string(),
                expected.escape_ascii().to_string()
            );
        }
        assert_eq!(apply_edits(b"abc", vec![]).unwrap(), b"abc");
    }

    #[test]
    fn edits_that_do_not_fit_are_refused() {
        let refused = |edits: [Edit; 2]| apply_edits(b"01234", edits.iter().collect()).is_none();
        assert!(refused([edit("a", 1, 3, ""), edit("a", 2, 4, "")]));
        assert!(refused([edit("a", 1, 3, ""), edit("a", 4, 6, "")]));
        assert!(!refused([edit("a", 1, 3, ""), edit("a", 3, 5, "")]));
    }

    /// Batches `fixes`, and returns each batch's first file and number of fixes.
    fn batch_sizes(fixes: Vec<(&[(&str, &str)], Fix)>) -> Vec<(String, usize)> {
        let mut batches = Vec::new();
        for (files, fix) in fixes {
            let files = files
                .iter()
                .map(|(real, path)| ((*real).into(), Path::new(path).into()));
            add_fix(&mut batches, files.collect(), fix);
        }
        let shape = batches.iter().map(|batch| {
            let first = batch.files.keys().next().unwrap();
            (first.display().to_string(), batch.fixes.len())
        });
        shape.collect()
    }

    #[test]
    fn fixes_that_touch_wait_for_the_next_pass() {
        let a: &[_] = &[("a", "a")];
        let found = batch_sizes(vec![
            (a, fix(vec![edit("a", 0, 2, "x")])),
            (a, fix(vec![edit("a", 0, 2, "x")])),
            (a, fix(vec![edit("a", 1, 3, "y")])),
            (a, fix(vec![edit("a", 2, 2, "z")])),
            (a, fix(vec![edit("a", 3, 4, "z")])),
            (&[("b", "b")], fix(vec![edit("b", 1, 3, "y")])),
        ]);
        assert_eq!(found, [("a".to_owned(), 2), ("b".to_owned(), 1)]);
    }

    #[test]
    fn a_file_is_written_by_one_batch() {
        let both: &[_] = &[("a", "a"), ("b", "b")];
        let over_both = |at| fix(vec![edit("a", at, at, "x"), edit("b", at, at, "x")]);
        let found = batch_sizes(vec![
            (both, over_both(0)),
            (both, over_both(5)),
            (&[("a", "a")], fix(vec![edit("a", 9, 9, "x")])),
            (&[("b", "b"), ("c", "c")], fix(vec![edit("b", 9, 9, "x")])),
            // This reaches the same file through another path, so it waits for the next pass.
            (&[("a", "link")], fix(vec![edit("link", 9, 9, "x")])),
        ]);
        assert_eq!(found, [("a".to_owned(), 2)]);
    }

    const NEAR_MISS: &str = "# gantrycd.resource-identity: ignore=true\nlocals {}\n";

    fn read(fixture: &Fixture) -> LoadedWorkspace {
        LoadedWorkspace::new(fixture.workspace())
    }

    fn find_all(read: &LoadedWorkspace) -> Vec<Finding> {
        checks::run(&read.snapshot, &Default::default())
    }

    #[test]
    fn passes_end_without_fixes_or_at_the_limit() {
        for (near_misses, left) in [(3, 0), (MAX_PASSES + 2, 2)] {
            let fixture = Fixture::new(&format!("#- a.tf\n{}", NEAR_MISS.repeat(near_misses)));
            let one_at_a_time = |read: &LoadedWorkspace| {
                let mut findings = find_all(read);
                findings.retain(|finding| finding.code == "malformed-ignore");
                findings.truncate(1);
                findings
            };
            let applied = apply(read(&fixture), &[fixture.path("")], one_at_a_time);
            assert_eq!(applied.errors, [""; 0]);
            assert_eq!(applied.changes.len(), near_misses - left);
            let text = fs::read_to_string(fixture.path("a.tf")).unwrap();
            assert_eq!(text.matches("gantrycd.resource").count(), left);
            assert_eq!(applied.findings.len(), left.min(1));
        }
    }

    #[test]
    fn a_file_that_changed_since_it_was_read_is_left_alone() {
        let fixture = Fixture::new(&format!("#- a.tf\n{NEAR_MISS}#- b.tf\n{NEAR_MISS}"));
        let read = read(&fixture);
        let changed = format!("# new\n{NEAR_MISS}");
        fs::write(fixture.path("a.tf"), &changed).unwrap();
        let applied = apply(read, &[fixture.path("")], find_all);
        assert_eq!(
            applied.errors,
            ["a.tf: not fixed: the file has changed since it was read"]
        );
        let title = "Write `gantrycd:resource-identity: ignore=true`";
        assert_eq!(applied.changes, [format!("b.tf: {title}")]);
        assert_eq!(fs::read_to_string(fixture.path("a.tf")).unwrap(), changed);
        let left: Vec<_> = applied
            .findings
            .iter()
            .map(|it| it.location.span.start)
            .collect();
        assert_eq!(left[0], 8, "as the file is now");
    }

    #[test]
    fn a_deleted_file_is_not_restored() {
        let fixture = Fixture::new(&format!("#- a.tf\n{NEAR_MISS}"));
        let read = read(&fixture);
        fs::remove_file(fixture.path("a.tf")).unwrap();
        let applied = apply(read, &[fixture.path("")], find_all);
        assert_eq!(applied.errors.len(), 1);
        assert!(
            applied.errors[0].starts_with("a.tf: "),
            "{:?}",
            applied.errors
        );
        assert!(!fixture.path("a.tf").exists());
    }

    #[test]
    fn files_of_one_fix_are_written_together_or_not_at_all() {
        let fixture = Fixture::new("#- a.tf\nlocals {}\n#- b.tf\nlocals {}\n");
        let snapshot = fixture.snapshot();
        let path = |name: &str| canonical_path(fixture.path(name)).unwrap();
        let a = path("a.tf");
        let b = path("b.tf");
        let batch = Batch {
            fixes: vec![fix(vec![
                edit(a.to_str().unwrap(), 0, 0, "# "),
                edit(b.to_str().unwrap(), 0, 0, "# "),
            ])],
            files: [&a, &b]
                .map(|path| (path.clone(), Arc::from(&**path)))
                .into(),
        };
        fs::write(&b, "locals {\n}\n").unwrap();
        assert!(write(&snapshot, &batch).unwrap_err().starts_with("b.tf: "));
        assert_eq!(fs::read_to_string(&a).unwrap(), "locals {}\n");
        fs::write(&b, "locals {}\n").unwrap();
        write(&snapshot, &batch).unwrap();
        for file in [&a, &b] {
            assert_eq!(fs::read_to_string(file).unwrap(), "# locals {}\n");
        }
        let entries = fs::read_dir(a.parent().unwrap()).unwrap();
        assert_eq!(entries.count(), 2, "nothing else is left behind");
    }
}
