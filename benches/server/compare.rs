//! Compares the keystroke latency of two servers. They take turns, so that a busy machine slows
//! both down equally.

use std::io;
use std::path::Path;
use std::time::Duration;

use gantrycd_support::test_editor::TestEditor;

use crate::editor::read_until_silent;
use crate::generate::saved_workspace::SavedWorkspace;
use crate::keys::{Keys, Typed};
use crate::start::Start;
use crate::table::{Column, Times};
use crate::{BLOCK, OPEN_LIST, SHARED_MODULE, location_with, process};

const KEYS: usize = 200;

/// A workspace and a build.
pub type Side<'a> = (&'a SavedWorkspace, &'a Path);

const TEXTS: [(&str, &str, Keys); 2] = [
    ("key in a string", BLOCK, Keys::IN_STRING),
    ("key in the syntax", OPEN_LIST, Keys::BRACKET),
];

/// Compares the same stacks in two workspaces.
pub fn sizes(sides: [Side; 2], column: &mut Column) -> io::Result<()> {
    let mut editors = start(sides)?.map(|it| it.editor);
    let smaller = &sides[1].0.answers;
    let mut duplicates = smaller.across.iter().flatten();
    let in_emulator = duplicates.find(|it| it.path.starts_with("emulators/"));
    for (what, location) in [
        ("a stack's file", location_with("malformed-realm", smaller)),
        (
            "a file whose objects all emulators have",
            in_emulator.expect("the emulators have duplicates"),
        ),
    ] {
        for (name, text, keys) in TEXTS {
            let ratio = type_in_turns(&mut editors, &location.path, text, keys);
            column.add(format!("{name} ÷ first workspace, {what}"), "≤ 1.2", ratio);
        }
    }
    editors.into_iter().for_each(TestEditor::finish);
    Ok(())
}

/// Compares two builds in one workspace.
pub fn builds(sides: [Side; 2], column: &mut Column) -> io::Result<()> {
    let (starts, answers) = (start(sides)?, &sides[0].0.answers);
    let [own, other] = starts.each_ref().map(|it| it.all_files);
    column.add(
        "first start: all findings",
        "",
        format!("{:.2} ×", own.div_duration_f64(other)),
    );
    let mut editors = starts.map(|it| it.editor);
    for (what, file) in [
        (
            "a stack's file",
            &*location_with("malformed-realm", answers).path,
        ),
        ("a shared module", SHARED_MODULE),
        ("the largest file", &answers.largest),
    ] {
        for (name, text, keys) in TEXTS {
            column.add(
                format!("{name}, {what}"),
                "≤ 1",
                type_in_turns(&mut editors, file, text, keys),
            );
        }
    }
    let [own, other] = editors.map(|editor| {
        let peak = process::peak_memory(editor.connection.process_id());
        editor.finish();
        peak as f64
    });
    column.add(
        "peak memory of the server",
        "",
        format!("{:.2} ×", own / other),
    );
    Ok(())
}

fn start([own, other]: [Side; 2]) -> io::Result<[Start; 2]> {
    let start = |(workspace, program): Side, cache| {
        let opened = location_with("malformed-realm", &workspace.answers);
        let mut start = Start::new(workspace, program, &workspace.beside(cache)?, opened);
        start.editor.close(&opened.path);
        // It saves its cache in the background, which would slow the other start.
        read_until_silent(&mut start.editor, Duration::from_secs(2));
        io::Result::Ok(start)
    };
    Ok([start(own, "own-cache")?, start(other, "other-cache")?])
}

fn type_in_turns(editors: &mut [TestEditor; 2], file: &str, text: &str, keys: Keys) -> String {
    let mut texts = editors.each_mut().map(|editor| {
        editor.open(file);
        let typed = Typed::begin(editor, file, editor.text(file).len(), text);
        read_until_silent(editor, Duration::from_secs(2));
        typed.with_keys(keys)
    });
    let ratio = take_turns(KEYS, |side| {
        let time = texts[side].time_key(&mut editors[side]);
        read_until_silent(&mut editors[side], Duration::from_millis(10));
        time
    });
    for (typed, editor) in texts.into_iter().zip(editors) {
        typed.undo(editor);
        // Otherwise the answer to the undo arrives when the file is open again.
        read_until_silent(editor, Duration::from_secs(2));
        editor.close(file);
    }
    ratio
}

/// Measures the first server (0) and the other one (1) in turns. Describes the ratio of their medians.
fn take_turns(rounds: usize, mut measure: impl FnMut(usize) -> Duration) -> String {
    let mut times = [Times::default(), Times::default()];
    for side in [0, 1].repeat(rounds) {
        times[side].add(measure(side));
    }
    let [own, other] = times.map(|times| times.percentile(50));
    format!(
        "{:.2} × ({own:.2?} and {other:.2?})",
        own.div_duration_f64(other)
    )
}
