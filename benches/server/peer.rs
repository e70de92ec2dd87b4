//! Measures terraform-ls in the same workspace, as a point of comparison.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, io};

use gantrycd_support::test_editor::{Connection, FileEvents, TestEditor, uri};
use serde_json::{Value, json};

use crate::MAX_WAIT;
use crate::OPEN_LIST;
use crate::table::Times;

const PROGRAM: &str = "terraform-ls";
const KEYS: i64 = 100;

#[derive(Clone, Copy)]
pub struct Peer {
    /// From the start to the first diagnostics of the opened file.
    pub start: Duration,
    /// The median from a key that breaks or mends the syntax to the diagnostics of the new text.
    pub key: Duration,
    /// In bytes, after these keys.
    pub memory: u64,
}

impl Peer {
    /// `None` if the program is not on the `PATH`.
    pub fn measure(root: &Path, file: &str) -> io::Result<Option<Self>> {
        let directories = env::var_os("PATH").unwrap_or_default();
        if !env::split_paths(&directories).any(|it| it.join(PROGRAM).is_file()) {
            return Ok(None);
        }
        let saved = fs::read_to_string(root.join(file))?;
        let text =
            |is_broken| saved.clone() + &OPEN_LIST.replace('|', if is_broken { "" } else { "]" });
        let has_error = |diagnostic: &Value| {
            diagnostic["severity"] == 1
                && diagnostic["range"]["start"]["line"].as_u64()
                    >= Some(saved.lines().count() as u64)
        };
        let document = uri(&root.join(file));
        let begin = Instant::now();
        let mut server = Command::new(PROGRAM);
        server.arg("serve").stderr(Stdio::null());
        let editor = TestEditor::builder(root)
            .command(server)
            .settings(json!({}))
            .file_events(FileEvents::RealWatcher)
            .real_clock()
            .start();
        let mut connection = editor.connection;
        let item =
            json!({ "uri": document, "languageId": "terraform", "version": 0, "text": text(true) });
        connection.notify("textDocument/didOpen", json!({ "textDocument": item }));
        wait_for(&mut connection, &document, |list| {
            list.iter().any(has_error)
        });
        let start = begin.elapsed();
        let mut keys = Times::default();
        for version in 1..=KEYS {
            let is_broken = version % 2 == 0;
            let change = json!({
                "textDocument": { "uri": document, "version": version },
                "contentChanges": [{ "text": text(is_broken) }],
            });
            // Its work for the last key must not delay this one.
            read_for(&mut connection, Duration::from_millis(200));
            let pressed = Instant::now();
            connection.notify("textDocument/didChange", change);
            wait_for(&mut connection, &document, |list| {
                list.iter().any(has_error) == is_broken
            });
            keys.add(pressed.elapsed());
        }
        let key = keys.percentile(50);
        let memory = gantrycd_support::process::memory(connection.process_id());
        Ok(Some(Self { start, key, memory }))
    }
}

/// Its diagnostics have no version, so the syntax error shows which text they are about.
fn wait_for(connection: &mut Connection, document: &str, is_wanted: impl Fn(&[Value]) -> bool) {
    loop {
        let message = receive(connection, MAX_WAIT).expect("terraform-ls sends diagnostics");
        let params = &message["params"];
        if params["uri"] == document
            && params["diagnostics"]
                .as_array()
                .is_some_and(|list| is_wanted(list))
        {
            return;
        }
    }
}

/// During a sleep, a full pipe would stop the server.
fn read_for(connection: &mut Connection, time: Duration) {
    let end = Instant::now() + time;
    while let Some(left) = end.checked_duration_since(Instant::now()) {
        receive(connection, left);
    }
}

/// The next message. A request gets null as its answer.
fn receive(connection: &mut Connection, time: Duration) -> Option<Value> {
    let message = connection.receive(time)?;
    if message["method"].is_string() && !message["id"].is_null() {
        connection.respond(&message["id"], Value::Null);
    }
    Some(message)
}
