//! Provides the benchmark's editor, whose server runs on the real clock. It doesn't rely on the
//! idle signal that tests use, so it also works with older builds.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use gantrycd_support::test_editor::{FileEvents, TestEditor};
use serde_json::json;

/// Starts and initializes a server, but does not wait for its analysis.
pub fn connect(root: &Path, program: &Path, cache: &Path) -> TestEditor {
    let capabilities = json!({
        "textDocument": {
            "publishDiagnostics": { "relatedInformation": true, "versionSupport": true },
        },
        "workspace": { "workspaceFolders": true },
    });
    TestEditor::builder(root)
        .command(Command::new(program))
        .env("XDG_CACHE_HOME", cache)
        .capabilities(capabilities)
        .file_events(FileEvents::Manual)
        .check_ranges()
        .real_clock()
        .start()
}

/// Saves a document, and reports its file as the editor's watcher would.
pub fn save(editor: &mut TestEditor, file: &str) {
    editor.save(file);
    editor.report_files(&[file]);
}

/// Waits until the analysis has seen all changes. No draft answers for a file outside of the workspace.
pub fn wait_for_analysis(editor: &mut TestEditor) {
    let params = json!({
        "textDocument": { "uri": "file:///nowhere.tf" },
        "position": { "line": 0, "character": 0 },
    });
    editor.request("textDocument/hover", params);
}

/// Keeps earlier work out of a measurement. A busy server can be silent too, so no check may rely on it.
pub fn read_until_silent(editor: &mut TestEditor, silence: Duration) {
    while editor.read_message(silence) {}
}
