//! Compares the key presses of two builds. They take turns, so a busy machine slows both alike.

use std::io;
use std::path::Path;
use std::time::Duration;

use crate::generate::saved_workspace::SavedWorkspace;
use crate::keys::Typed;
use crate::start::connect;
use crate::table::{Column, Times};
use crate::{BLOCK, SHARED_MODULE, location_with, process};

const KEYS: usize = 200;

pub fn measure(
    workspace: &SavedWorkspace,
    programs: [&Path; 2],
    column: &mut Column,
) -> io::Result<()> {
    let caches = [
        workspace.beside("own-cache")?,
        workspace.beside("other-cache")?,
    ];
    let mut editors = [0, 1].map(|side| connect(workspace.root(), programs[side], &caches[side]));
    for (what, file) in [
        (
            "a stack's file",
            &*location_with("malformed-realm", &workspace.answers).path,
        ),
        ("a shared module", SHARED_MODULE),
        ("the largest file", &workspace.answers.largest),
    ] {
        let mut texts = editors.each_mut().map(|editor| {
            editor.open_from_disk(file);
            let typed = Typed::begin(editor, file, editor.text(file).len(), BLOCK);
            editor.read_until_silent(Duration::from_secs(2));
            typed
        });
        let ratio = take_turns(KEYS, |side| {
            let time = texts[side].time_key(&mut editors[side]);
            editors[side].read_until_silent(Duration::from_millis(10));
            time
        });
        column.add(format!("key to its list, {what}"), "≤ 1", ratio);
        for (typed, editor) in texts.into_iter().zip(&mut editors) {
            typed.undo(editor);
        }
    }
    let [own, other] = editors.map(|editor| {
        let peak = process::peak_memory(editor.client.process());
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

/// Measures this build (0) and the other one (1) in turns. Describes the ratio of their medians.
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
