//! Turns a *case* (a test workspace) into an [`Edit`]: the workspace's current files, plus the base
//! revision of those that changed. The edit can then be reviewed as the editor and `check --since`
//! would review it, and [`ReviewedEdit`] keeps both results.
//!
//! No Git repository is involved. The edited files are on disk, and their base revisions are kept
//! in memory, in an `OlderFiles` map from path to contents. A `Fixture` is the workspace's
//! temporary directory, and a `Snapshot` is an analysis of it.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_analysis::{Analyzer, BaseRevisions, Snapshot};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{EditorProblems, Finding, Review};
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::{OlderFiles, list_new, review, review_for_editor, review_for_gate};

use super::case::{Case, append, list_files};
use super::editor_view::{ShownProblems, summarize_problems};
use super::evidence_laws::scope_block;
use super::older_texts::list_older_texts;

/// Returns the base revision of each file that the case edits. If the case doesn't provide a base,
/// it is inferred from the state.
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
    // Start by treating every file as new. Then drop those that are the same in the base, and
    // record the old contents of the others.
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
    // State isn't part of an edit.
    files.retain(|path, _| !is_state(path));
    files
}

/// Whether a path is a `.tf` or `.hcl` file, other than `gantrycd.hcl` or a symlink.
pub fn is_code(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "tf" || it == "hcl")
        && !path.ends_with("gantrycd.hcl")
        && !path.is_symlink()
}

/// Whether a path is a state file, or cached state under `.gantrycd`.
pub fn is_state(path: &Path) -> bool {
    path.extension() == Some("tfstate".as_ref()) || path.iter().any(|step| step == ".gantrycd")
}

/// Adds a `stack` block to `gantrycd.hcl` for every stack, with the scope (such as the AWS account)
/// from its state if possible.
///
/// Tests often delete the state afterwards. Without this block, the analysis would then no longer
/// consider the stack deployed.
fn declare_stacks(case: &Case, fixture: &Fixture, snapshot: &Snapshot) {
    for id in snapshot.stacks.ids() {
        let stack = snapshot.stacks.plan(id);
        // Don't override scopes that the case sets itself.
        let block = match scope_block(stack) {
            Some(block) if !case.files.contains("scopes") => block,
            _ => declare_without_scope(id.name()),
        };
        append(&fixture.path("gantrycd.hcl"), &block);
    }
}

/// Returns a `stack` block that marks a stack as deployed without revealing its account, by setting
/// the scope of a provider alias that nothing uses.
pub fn declare_without_scope(stack: &str) -> String {
    format!("\nstack {stack:?} {{ scopes = {{ \"aws.unused\" = \"unused\" }} }}\n")
}

/// A workspace with an edit that is ready to be reviewed.
pub struct Edit {
    /// The workspace after the edit.
    pub fixture: Fixture,
    /// The base revision of each edited file.
    pub base_files: OlderFiles,
}

impl Edit {
    /// Writes the case with all of its stacks declared. Returns `None` if it has no edit or no
    /// state.
    pub fn new(case: &Case) -> Option<Self> {
        Self::write(case, declare_stacks)
    }

    /// Writes the case as a new user would have it, with no state and without declaring its stacks.
    pub fn without_setup(case: &Case) -> Option<Self> {
        Some(Self::write(case, |_, _, _| {})?.without_states())
    }

    /// Writes a case that provides its base revision, whether or not it has state.
    pub fn as_written(case: &Case) -> Self {
        let fixture = case.write_without_plans();
        Self {
            base_files: find_older_files(case, &fixture, &fixture.snapshot()),
            fixture,
        }
    }

    /// Like [`Self::new`], but calls `set_up` instead of declaring the stacks.
    pub fn write(case: &Case, set_up: fn(&Case, &Fixture, &Snapshot)) -> Option<Self> {
        let fixture = case.write_without_plans();
        let snapshot = fixture.snapshot();
        let older = find_older_files(case, &fixture, &snapshot);
        if older.is_empty() || !list_files(&snapshot.root).iter().any(|it| is_state(it)) {
            return None;
        }
        set_up(case, &fixture, &snapshot);
        Some(Self {
            fixture,
            base_files: older,
        })
    }

    /// Deletes all state files and cached state.
    pub fn without_states(self) -> Self {
        for path in list_files(&self.fixture.path("")) {
            if is_state(&path) {
                fs::remove_file(path).unwrap();
            }
        }
        self
    }

    pub fn with_and_without_states(case: &Case) -> Option<[Self; 2]> {
        Some([Self::new(case)?, Self::new(case)?.without_states()])
    }

    /// Overwrites an existing file as part of the edit.
    pub fn write_file(&mut self, name: &str, text: &str) {
        let path = self.fixture.path(name);
        let old = FileVersion::Content(fs::read(&path).unwrap().into());
        fs::write(&path, text).unwrap();
        self.base_files.entry(path).or_insert(old);
    }

    /// Extends the edit so that it changes the file at `path` from `old` to `new`.
    pub fn set_versions(&mut self, path: &Path, old: &str, new: &str) {
        fs::write(path, new).unwrap();
        self.base_files
            .insert(path.to_owned(), FileVersion::Content(old.as_bytes().into()));
    }

    /// Rewrites both versions of every configuration file.
    pub fn rewrite_code(&mut self, rewrite: impl Fn(&Path, &str) -> String) {
        for path in list_files(&self.fixture.path("")) {
            if is_code(&path)
                && let Ok(text) = fs::read_to_string(&path)
            {
                fs::write(&path, rewrite(&path, &text)).unwrap();
            }
        }
        for (path, version) in &mut self.base_files {
            if let FileVersion::Content(bytes) = version
                && let Ok(text) = str::from_utf8(bytes)
            {
                *bytes = rewrite(path, text).as_bytes().into();
            }
        }
    }

    /// Returns the full result of `check --since`, including preexisting findings.
    pub fn check_since(&self) -> Review {
        // The empty map means that the base branch has no newer changes.
        review_for_gate(&self.fixture, &self.base_files, &OlderFiles::new())
    }

    /// Returns the findings that `check --since` reports as new.
    pub fn new_findings(&self) -> Vec<Finding> {
        review(&self.fixture, &self.base_files)
    }

    /// Returns the problems that the editor shows for this edit.
    pub fn open_in_editor(&self) -> EditorProblems {
        review_for_editor(
            self.fixture.workspace(),
            &self.base_files,
            &OlderFiles::new(),
        )
    }

    /// Simulates a branch that is behind its base, because a colleague has changed the blocks that
    /// the edit doesn't touch.
    ///
    /// The case's blocks are treated as the result of the colleague's change, so this invents older
    /// versions of most of them, and puts those in the checkout and the merge base. Returns the
    /// files at the tip of the base branch, which keeps the case's blocks.
    pub fn fall_behind(&mut self) -> OlderFiles {
        let snapshot = self.fixture.snapshot();
        let mut files_at_tip = OlderFiles::new();
        let mut count = 0;
        let files = BTreeMap::from_iter(
            snapshot
                .editable_files()
                .map(|it| (it.path.to_path_buf(), it)),
        );
        let to_version = |text: &str| FileVersion::Content(text.as_bytes().into());
        for (path, file) in files {
            if path.is_symlink() || !path.exists() || path.extension() != Some("tf".as_ref()) {
                continue;
            }
            let mut checkout = file.source().text().to_owned();
            let tip = match self.base_files.get(&path) {
                Some(FileVersion::Content(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
                // The edit adds this file, so the colleague can't have changed it.
                Some(_) => continue,
                None => checkout.clone(),
            };
            let mut merge_base = tip.clone();
            for block in file
                .blocks()
                .filter(|it| it.resource().is_some() || it.keyword == "output")
            {
                let text = format!("{}\n", file.source().slice(block.span));
                count += 1;
                let label = format!("\"{}\"", block.labels.last().unwrap().text);
                // Work out what was there before the colleague's change, cycling through the kinds
                // of change.
                let older = match count % 5 {
                    // The colleague added this block.
                    1 | 4 => String::new(),
                    // The colleague changed its first string.
                    2 => text.replacen("= \"", "= \"older-", 1),
                    // The colleague deleted a similar block next to it.
                    3 => text.replacen(&label, &format!("\"older_{count}\""), 1) + &text,
                    // The colleague left it alone.
                    _ => continue,
                };
                // A block that isn't in the base is part of our own edit, so leave it as it is.
                if merge_base.contains(&text) {
                    [merge_base, checkout] =
                        [merge_base, checkout].map(|it| it.replacen(&text, &older, 1));
                }
            }
            if merge_base != tip {
                fs::write(&path, checkout).unwrap();
                self.base_files
                    .entry(path.clone())
                    .and_modify(|it| *it = to_version(&merge_base));
                files_at_tip.insert(path, to_version(&tip));
            }
        }
        files_at_tip
    }

    /// Analyzes the workspace as it was before the edit.
    pub fn analyze_base(&self) -> Snapshot {
        let mut workspace = self.fixture.workspace();
        let overlay = workspace.build_overlay(self.base_files.clone());
        let older = Analyzer::default().analyze_revision(
            &mut workspace,
            &BaseRevisions::named("HEAD"),
            overlay,
        );
        older.snapshot
    }
}

/// An edit with its results in `check --since` and in the editor.
///
/// All invariants that run on a case share this value, so one that modifies files must create its
/// own [`Edit`].
pub struct ReviewedEdit {
    pub edit: Edit,
    /// The analysis of the edited workspace on its own. In contrast, the one in `check_since`
    /// assumes that a stack without state has applied its base revision.
    pub snapshot: Snapshot,
    /// The result of `check --since`.
    pub check_since: Review,
    /// The findings in `check_since` that are new.
    pub new_findings: Vec<Finding>,
    /// What the editor shows.
    pub editor: EditorProblems,
    /// The code, stacks, file and severity of each problem in `editor`.
    pub shown: ShownProblems,
}

impl ReviewedEdit {
    pub fn new(edit: Edit) -> Self {
        let check_since = edit.check_since();
        let editor = edit.open_in_editor();
        Self {
            snapshot: editor.snapshot.clone(),
            new_findings: list_new(&check_since),
            shown: summarize_problems(&editor),
            check_since,
            editor,
            edit,
        }
    }
}
