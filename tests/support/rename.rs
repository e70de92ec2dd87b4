//! Renames a symbol through the real language server, and saves the edited files.

use std::fs;
use std::path::Path;

use serde_json::{Value as Json, json};

use super::test_editor::{TestEditor, error_code, uri};

/// Renames the symbol at offset `byte` of `file`, which must be ASCII.
///
/// Returns `Ok(false)` if there is nothing to rename at that position, and the server's message as
/// an error if it refuses the rename.
pub fn rename(root: &Path, file: &str, byte: usize, new_name: &str) -> Result<bool, String> {
    let text = fs::read_to_string(root.join(file)).unwrap();
    let line_start = text[..byte].rfind('\n').map_or(0, |it| it + 1);
    let params = json!({
        "textDocument": { "uri": uri(&root.join(file)) },
        "position": { "line": text[..byte].matches('\n').count(), "character": byte - line_start },
        "newName": new_name,
    });
    let response = TestEditor::start(root).try_request("textDocument/rename", params);
    let edit = response.map_err(|refusal| {
        assert_eq!(refusal["code"], error_code::REQUEST_FAILED, "{refusal}");
        refusal["message"].as_str().unwrap().to_owned()
    })?;
    let changes = edit["changes"].as_object();
    for (document, edits) in changes.into_iter().flatten() {
        let path = document.strip_prefix(&uri(root)).unwrap();
        apply(
            &root.join(path.trim_start_matches('/')),
            edits.as_array().unwrap(),
        );
    }
    Ok(changes.is_some())
}

/// Applies LSP text edits to an ASCII file on disk. They must be sorted by position.
fn apply(path: &Path, edits: &[Json]) {
    let mut text = fs::read_to_string(path).unwrap();
    // Go backward, so that an edit doesn't shift the positions of the remaining ones.
    for edit in edits.iter().rev() {
        let [start, end] = ["start", "end"].map(|side| {
            let [line, character] =
                ["line", "character"].map(|it| edit["range"][side][it].as_u64().unwrap() as usize);
            let line_start: usize = text.split_inclusive('\n').take(line).map(str::len).sum();
            line_start + character
        });
        text.replace_range(start..end, edit["newText"].as_str().unwrap());
    }
    fs::write(path, text).unwrap();
}
