//! Compares this build with another binary. They take turns, so a busy machine slows both alike.

use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::client::Client;
use crate::editor::{Editor, EditorOptions};
use crate::generate::saved_workspace::SavedWorkspace;
use crate::keys::Typed;
use crate::table::{Column, Times};
use crate::{BLOCK, SHARED_MODULE, location_with, process};

const CHECKS: usize = 25;
const KEYS: usize = 200;

pub fn measure(workspace: &SavedWorkspace, other: &Path, column: &mut Column) -> io::Result<()> {
    let programs = [Path::new(env!("CARGO_BIN_EXE_gantrycd-ls")), other];
    let caches = [
        workspace.beside("own-cache")?,
        workspace.beside("other-cache")?,
    ];
    for (name, has_cache) in [
        ("check without a cache", false),
        ("check with a cache", true),
    ] {
        let ratio = take_turns(CHECKS, |side| {
            time_check(
                programs[side],
                workspace.root(),
                has_cache.then_some(&*caches[side]),
            )
        });
        column.add(name, "≤ 1", ratio);
    }

    let options = EditorOptions {
        watches_files: true,
        requests_diagnostics: false,
    };
    let mut editors = [0, 1].map(|side| {
        let mut server = Command::new(programs[side]);
        let client = Client::run(
            server.env("XDG_CACHE_HOME", &caches[side]),
            workspace.root(),
        );
        Editor::connect(client, workspace.root(), &[""], options)
    });
    for (what, file) in [
        (
            "a stack's file",
            &*location_with("malformed-realm", &workspace.answers).path,
        ),
        ("a module of 50 stacks", SHARED_MODULE),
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

fn time_check(program: &Path, root: &Path, cache: Option<&Path>) -> Duration {
    let mut command = Command::new(program);
    command.arg("check").arg(root).stdout(Stdio::null());
    match cache {
        Some(cache) => command.env("XDG_CACHE_HOME", cache),
        None => command.env("GANTRYCD_LS_NO_CACHE", "1"),
    };
    let start = Instant::now();
    let status = command.status().expect("the binary starts");
    assert_eq!(status.code(), Some(1), "the workspace has errors");
    start.elapsed()
}
