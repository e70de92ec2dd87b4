//! Measures the server's memory use while the user edits one stack after another.

use std::collections::BTreeMap;
use std::time::Duration;

use gantrycd_support::test_editor::TestEditor;

use crate::editor::read_until_silent;
use crate::generate::Answers;
use crate::keys::Typed;
use crate::options::measured_or;
use crate::table::Column;
use crate::{BLOCK, megabytes, process};

const FILES: usize = 200;
const FEW_FILES: usize = 10;
const EDITS_PER_FILE: usize = 10;
const SAMPLES: usize = 4;

/// The first edit of a stack adds its plan and those of its neighbours. Further edits must add nothing.
pub fn measure(editor: &mut TestEditor, answers: &Answers, column: &mut Column) {
    let paths = answers.across.iter().flatten().map(|it| &*it.path);
    let by_stack = paths.filter_map(|path| Some((path.rsplit_once('/')?.0, path)));
    let files = Vec::from_iter(BTreeMap::from_iter(by_stack).into_values());
    for count in [FEW_FILES, FILES] {
        edit_files(editor, &files[..count.min(files.len())], column);
    }
}

fn edit_files(editor: &mut TestEditor, files: &[&str], column: &mut Column) {
    let server = editor.connection.process_id();
    let mut memory = vec![process::memory(server)];
    let visits = measured_or(FILES, SAMPLES);
    for (number, file) in (1..=visits).zip(files.iter().cycle()) {
        editor.open(file);
        let mut typed = Typed::begin(editor, file, editor.text(file).len(), BLOCK);
        // Inserting the block and removing it are two of the edits.
        for _ in 2..EDITS_PER_FILE {
            typed.time_key(editor);
        }
        typed.undo(editor);
        editor.close(file);
        if number % 5 == 0 {
            // The checks between stacks run only in a pause.
            read_until_silent(editor, Duration::from_millis(300));
        }
        if number % (visits / SAMPLES) == 0 {
            memory.push(process::memory(server));
        }
    }
    let name = format!(
        "memory before and after each {} edits in {} stacks",
        visits / SAMPLES * EDITS_PER_FILE,
        files.len()
    );
    let memory = Vec::from_iter(memory.into_iter().map(megabytes));
    column.add(name, "", memory.join(", "));
}
