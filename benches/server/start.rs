//! Measures the time from starting the server until it has published all diagnostics.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use gantrycd_support::test_editor::TestEditor;
use serde_json::Value;

use crate::MAX_WAIT;
use crate::editor::connect;
use crate::generate::saved_workspace::SavedWorkspace;
use crate::generate::{Answers, FileLine};
use crate::table::Column;

/// A server that has sent all diagnostics, and the times until then.
pub struct Start {
    pub editor: TestEditor,
    pub opened_file: Duration,
    pub all_files: Duration,
}

impl Start {
    /// Starts a server, opens the file with a finding, and waits for all diagnostics. They must be
    /// the expected ones.
    pub fn new(
        workspace: &SavedWorkspace,
        program: &Path,
        cache: &Path,
        opened: &FileLine,
    ) -> Self {
        let begin = Instant::now();
        let mut editor = connect(workspace.root(), program, cache);
        editor.open(&opened.path);
        let has_finding = editor.read_until(MAX_WAIT, |editor| {
            let mut list = editor.diagnostics(&opened.path).list.iter();
            list.any(|it| it["range"]["start"]["line"] == opened.line)
        });
        assert!(has_finding, "no finding at {opened:?}");
        let opened_file = begin.elapsed();
        let wanted = wanted(&workspace.answers);
        // Files arrive one by one. Those that are complete need no second look.
        let mut missing = Vec::from_iter(&wanted);
        editor.read_until(MAX_WAIT, |editor| {
            let mut is_complete = |(file, list): &mut (&String, &Vec<_>)| {
                editor.diagnostics(file).list.len() == list.len()
            };
            while missing.pop_if(&mut is_complete).is_some() {}
            missing.is_empty()
        });
        let all_files = begin.elapsed();
        let found = found(&mut editor);
        for (file, list) in &wanted {
            assert_eq!(found.get(file), Some(list), "{file}");
        }
        assert_eq!(found.len(), wanted.len(), "other files have diagnostics");
        Self {
            editor,
            opened_file,
            all_files,
        }
    }

    pub fn add_to(&self, column: &mut Column, name: &str) {
        column.add_one(
            format!("{name}: the opened file's findings"),
            "",
            self.opened_file,
        );
        column.add_one(format!("{name}: all findings"), "", self.all_files);
    }
}

/// Lines and codes by file.
type Lists = BTreeMap<String, Vec<(u64, String)>>;

fn wanted(answers: &Answers) -> Lists {
    let mut lists = Lists::new();
    for it in &answers.findings {
        let list = lists.entry(it.location.path.clone()).or_default();
        list.push((it.location.line as u64, it.code.clone()));
    }
    lists
}

fn found(editor: &mut TestEditor) -> Lists {
    let line = |it: &Value| it["range"]["start"]["line"].as_u64().unwrap_or_default();
    let one = |it: &Value| (line(it), it["code"].as_str().unwrap_or_default().to_owned());
    let diagnostics = editor.all_diagnostics().into_iter();
    diagnostics
        .map(|(file, diagnostics)| {
            let mut list: Vec<_> = diagnostics.list.iter().map(one).collect();
            list.sort();
            (file.to_owned(), list)
        })
        .collect()
}
