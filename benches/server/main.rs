//! Measures how quickly the language server responds to an editor, in workspaces of several sizes.
//! The benchmark fails if a response is wrong.
//!
//! Run it with `cargo bench --bench server -- --stacks 100,1000,3000 --seconds
//! 60`, where `--stacks` lists the workspace sizes and `--seconds` sets how long the benchmark types. `--keep`
//! keeps the workspaces for the next run. If terraform-ls is on the `PATH`, it is measured too.
//!
//! Two options replace these measurements with a comparison of keystroke latency:
//! `--against BINARY` compares with another build, and `--base` with a server that has no base
//! revision.

mod base;
mod compare;
mod completion;
mod editor;
#[path = "../generate/mod.rs"]
mod generate;
mod inputs;
mod keys;
mod long_session;
mod names;
mod navigation;
#[path = "../options/mod.rs"]
mod options;
mod peer;
use gantrycd_support::process;
mod start;
mod table;
mod typing;

use std::time::Duration;

use editor::{read_until_silent, save};
use generate::saved_workspace::{Restored, SavedWorkspace};
use generate::{Answers, FileLine, Shape};
use keys::{Keys, Typed};
use options::Options;
use peer::Peer;
use start::Start;
use table::{Column, Table};

/// The longest time to wait for an answer.
const MAX_WAIT: Duration = Duration::from_secs(600);

fn main() -> std::io::Result<()> {
    let options = Options::read();
    let mut table = Table::default();
    if options.against.is_none() && !options.base {
        names::measure(&options.binary)?;
        inputs::measure(&options.binary)?;
    }
    let write = |stacks: &usize| SavedWorkspace::new(Shape::with_stacks(*stacks), options.keep);
    let workspaces: Vec<_> = options.stacks.iter().map(write).collect::<Result<_, _>>()?;
    for (stacks, workspace) in options.stacks.iter().zip(&workspaces) {
        let mut column = Column::new(*stacks);
        let own = (workspace, &*options.binary);
        match &options.against {
            Some(other) => compare::builds([own, (workspace, other)], &mut column)?,
            None if options.base => base::compare(own, &mut column)?,
            None => {
                measure(workspace, &options, &mut column)?;
                if workspaces.len() > 1 {
                    compare::sizes([own, (&workspaces[0], &options.binary)], &mut column)?;
                }
            }
        }
        table.columns.push(column);
    }
    println!("\n{table}");
    Ok(())
}

const SHARED_MODULE: &str = "modules/v0/queue/main.tf";

/// A block whose diagnostics change with each letter at `|`.
const BLOCK: &str = "\n\nresource \"aws_sqs_queue\" \"typed\" {\n  name = \"typed\"\n\n  tags = \
                     {\n    \"gantrycd:resource-identity-realm\" = \"a b|\"\n  }\n}\n";

/// A block that has a syntax error until a bracket is typed at `|`.
const OPEN_LIST: &str = "\nlocals {\n  peer = [1,|\n}\n";

fn measure(
    workspace: &SavedWorkspace,
    options: &Options,
    column: &mut Column,
) -> std::io::Result<()> {
    let answers = &workspace.answers;
    let opened = location_with("malformed-realm", answers);
    let cache = workspace.beside("cache")?;
    let peer = Peer::measure(workspace.root(), &opened.path)?;
    let cat = workspace.time_cat()?.min(workspace.time_cat()?);
    let empty_cache = tempfile::tempdir()?;
    let early = completion::during_start(
        workspace.root(),
        &options.binary,
        empty_cache.path(),
        &opened.path,
    );
    column.add("key and completion, during the first start", "", early);
    let mut first = Start::new(workspace, &options.binary, &cache, opened);
    first.add_to(column, "first start");
    let name = "first start: the opened file's findings ÷ terraform-ls";
    column.add_ratio(name, "≤ 1", first.opened_file, peer.map(|it| it.start));
    // The server saves its cache in the background.
    read_until_silent(&mut first.editor, Duration::from_secs(2));
    let memory = process::memory(first.editor.connection.process_id());
    column.add(
        "memory after the first start",
        "≤ 200 MB",
        megabytes(memory),
    );
    first.editor.finish();
    let second = Start::new(workspace, &options.binary, &cache, opened);
    second.add_to(column, "second start");
    let name = "second start: all findings ÷ cat";
    column.add_ratio(name, "≤ 1", second.all_files, Some(cat));
    let mut editor = second.editor;
    let server = editor.connection.process_id();
    let memory = megabytes(process::memory(server));
    column.add("memory after the second start", "≤ 200 MB", memory);

    let peer_memory = peer.map(|it| megabytes(it.memory));
    column.add(
        "memory of terraform-ls",
        "",
        peer_memory.as_deref().unwrap_or("not measured"),
    );
    long_session::measure(&mut editor, answers, column);

    let mut key_times = Vec::new();
    let settings = "gantrycd.hcl";
    for (what, file) in [
        ("a stack's file", &*opened.path),
        ("a shared module", SHARED_MODULE),
        ("the largest file", &answers.largest),
        ("gantrycd.hcl", settings),
    ] {
        if file != opened.path {
            editor.open(file);
        }
        if file != settings {
            let completions = completion::after_keys(&mut editor, file);
            column.add(format!("key and completion, {what}"), "", completions);
        }
        let text = editor.text(file);
        let (at, block) = if file == settings {
            (
                text.find('\n').map_or(0, |it| it + 1),
                "  unknown-| = \"off\"\n",
            )
        } else {
            (text.len(), BLOCK)
        };
        let mut typed = Typed::begin(&mut editor, file, at, block);
        let before = process::processor_time(server);
        let keys = typed.keys(&mut editor);
        // processor time does not depend on other processes
        let spent = (process::processor_time(server) - before) / keys.len() as u32;
        column.add(format!("key to its list, {what}"), "", &keys);
        key_times.push(keys);
        column.add_one(format!("processor time a key, {what}"), "", spent);
        let hovers = typed.hovers(&mut editor);
        column.add(format!("key and hover, {what}"), "", hovers);
        let lines = typed.lines(&mut editor);
        column.add(format!("a line at the top, {what}"), "", lines);
        let restored = Restored::new(workspace.root().join(file));
        let saves = typed.saves(&mut editor);
        column.add(format!("save and hover, {what}"), "", saves);
        typed.undo(&mut editor);
        save(&mut editor, file);
        drop(restored);
        if file != opened.path {
            editor.close(file);
        }
    }

    let end = editor.text(&opened.path).len();
    let mut typed =
        Typed::begin(&mut editor, &opened.path, end, OPEN_LIST).with_keys(Keys::BRACKET);
    let brackets = typed.keys(&mut editor);
    typed.undo(&mut editor);
    column.add("key that breaks or mends the syntax", "", &brackets);
    for (name, keys) in [
        ("that key ÷ terraform-ls", &brackets),
        ("key in a string ÷ terraform-ls", &key_times[0]),
    ] {
        column.add_ratio(name, "≤ 0.1", keys.percentile(50), peer.map(|it| it.key));
    }
    let [ordinary, in_module] = [0, 1].map(|file| key_times[file].percentile(50));
    let name = "key in a shared module ÷ in a stack's file";
    column.add_ratio(name, "≤ 2", in_module, Some(ordinary));

    let [ended, begun] = keys::across(&mut editor, &answers.across);
    column.add("a duplicate ends: the other stack's list", "", ended);
    let name = "one begins: the same, with the server's pause";
    column.add(name, "p99 ≤ 200 ms", &begun);
    let [slowest, median] = [100, 50].map(|percent| begun.percentile(percent));
    column.add_ratio(
        "the slowest of these ÷ the median",
        "≤ 2",
        slowest,
        Some(median),
    );

    for method in ["textDocument/hover", "textDocument/codeAction"] {
        let answered = keys::requests(&mut editor, method, &opened.path);
        column.add(
            method.trim_start_matches("textDocument/"),
            "p99 ≤ 5 ms",
            answered,
        );
    }

    navigation::measure(&mut editor, workspace.root(), column);
    column.add(
        "memory after searching",
        "",
        megabytes(process::memory(server)),
    );

    typing::measure(
        &mut editor,
        workspace.root(),
        &answers.largest,
        options.typing,
        column,
    );
    column.add("memory at the end", "", megabytes(process::memory(server)));
    column.add("peak memory", "", megabytes(process::peak_memory(server)));
    editor.finish();
    Ok(())
}

fn megabytes(bytes: u64) -> String {
    format!("{:.0} MB", bytes as f64 / 1e6)
}

/// The location of a finding with this code.
fn location_with<'a>(code: &str, answers: &'a Answers) -> &'a FileLine {
    let finding = answers.findings.iter().find(|it| it.code == code);
    &finding
        .expect("every workspace has a finding of each kind")
        .location
}
