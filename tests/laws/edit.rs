//! Models a case as an edit to a base revision, and reviews that edit as the editor and
//! `check --since` (the *gate*) would. No Git repository is involved: the edited files are on disk,
//! and their older versions are kept in memory.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_analysis::{Analyzer, BaseRevisions, Snapshot};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{EditorProblems, Finding, Review};
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::{OlderFiles, list_new, review, review_for_editor, review_for_gate};

use super::case::{Case, append, list_files};
use super::editor_view::{EditorView, show};
use super::evidence_laws::write_scope;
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
/// Once its local state is removed, a stack is only considered deployed if it has a scope of its
/// own.
fn declare_stacks(case: &Case, fixture: &Fixture, snapshot: &Snapshot) {
    for id in snapshot.stacks.ids() {
        let stack = snapshot.stacks.plan(id);
        let block = match write_scope(stack) {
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
    pub older: OlderFiles,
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

    /// Like [`Self::new`], but calls `set_up` instead of declaring the stacks.
    pub fn write(case: &Case, set_up: fn(&Case, &Fixture, &Snapshot)) -> Option<Self> {
        let fixture = case.write_without_plans();
        let snapshot = fixture.snapshot();
        let older = find_older_files(case, &fixture, &snapshot);
        if older.is_empty() || !list_files(&snapshot.root).iter().any(|it| is_state(it)) {
            return None;
        }
        set_up(case, &fixture, &snapshot);
        Some(Self { fixture, older })
    }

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
        self.older.entry(path).or_insert(old);
    }

    /// Extends the edit so that it changes the file at `path` from `old` to `new`.
    pub fn set_versions(&mut self, path: &Path, old: &str, new: &str) {
        fs::write(path, new).unwrap();
        self.older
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
        for (path, version) in &mut self.older {
            if let FileVersion::Content(bytes) = version
                && let Ok(text) = str::from_utf8(bytes)
            {
                *bytes = rewrite(path, text).as_bytes().into();
            }
        }
    }

    /// Returns the full result of `check --since`, including preexisting findings.
    pub fn review_for_gate(&self) -> Review {
        review_for_gate(&self.fixture, &self.older, &OlderFiles::new())
    }

    /// Returns the findings that `check --since` reports as new.
    pub fn review(&self) -> Vec<Finding> {
        review(&self.fixture, &self.older)
    }

    pub fn open_in_editor(&self) -> EditorProblems {
        review_for_editor(self.fixture.workspace(), &self.older, &OlderFiles::new())
    }

    /// Simulates a branch that is behind its base, because a colleague has changed the blocks that
    /// the edit doesn't touch.
    ///
    /// Most of those blocks are replaced with an older version, in both the checkout and the merge
    /// base. Returns the files at the tip of the base branch, which still has the original blocks.
    pub fn fall_behind(&mut self) -> OlderFiles {
        let (snapshot, mut newer, mut count) = (self.fixture.snapshot(), OlderFiles::new(), 0);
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
            let mut own = file.source().text().to_owned();
            let tip = match self.older.get(&path) {
                Some(FileVersion::Content(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
                Some(_) => continue,
                None => own.clone(),
            };
            let mut base = tip.clone();
            for block in file
                .blocks()
                .filter(|it| it.resource().is_some() || it.keyword == "output")
            {
                let text = format!("{}\n", file.source().slice(block.span));
                count += 1;
                let label = format!("\"{}\"", block.labels.last().unwrap().text);
                // Of every five blocks, the colleague has added two, changed a string in one,
                // deleted a copy of one, and left the last one alone.
                let older = match count % 5 {
                    1 | 4 => String::new(),
                    2 => text.replacen("= \"", "= \"older-", 1),
                    3 => text.replacen(&label, &format!("\"older_{count}\""), 1) + &text,
                    _ => continue,
                };
                if base.contains(&text) {
                    [base, own] = [base, own].map(|it| it.replacen(&text, &older, 1));
                }
            }
            if base != tip {
                fs::write(&path, own).unwrap();
                self.older
                    .entry(path.clone())
                    .and_modify(|it| *it = to_version(&base));
                newer.insert(path, to_version(&tip));
            }
        }
        newer
    }

    /// Analyzes the workspace as it was before the edit.
    pub fn analyze_base(&self) -> Snapshot {
        let mut workspace = self.fixture.workspace();
        let overlay = workspace.build_overlay(self.older.clone());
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
/// All of a case's laws share it, so a law that modifies files must create its own [`Edit`].
pub struct ReviewedEdit {
    pub edit: Edit,
    /// The analysis of the edited workspace. Unlike the one in `gate`, it assumes no state.
    pub snapshot: Snapshot,
    /// The result of `check --since`.
    pub gate: Review,
    /// The findings in `gate` that are new.
    pub findings: Vec<Finding>,
    pub editor: EditorProblems,
    /// The problems in `editor`, reduced for comparison.
    pub shown: EditorView,
}

impl ReviewedEdit {
    pub fn new(edit: Edit) -> Self {
        let gate = edit.review_for_gate();
        let editor = edit.open_in_editor();
        Self {
            snapshot: editor.snapshot.clone(),
            findings: list_new(&gate),
            shown: show(&editor),
            gate,
            editor,
            edit,
        }
    }
}
