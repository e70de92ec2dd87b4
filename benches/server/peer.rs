//! Measures terraform-ls in the same workspace.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, io};

use serde_json::{Value, json};

use crate::MAX_WAIT;
use crate::client::{Client, uri};
use crate::table::Times;

const PROGRAM: &str = "terraform-ls";
const KEYS: i64 = 200;

#[derive(Clone, Copy)]
pub struct Peer {
    /// From the start to the first diagnostics of the opened file.
    pub start: Duration,
    /// The 99th percentile from a key to the diagnostics of the new text.
    pub key: Duration,
}

impl Peer {
    /// `None` if the program is not on the `PATH`.
    pub fn measure(root: &Path, file: &str) -> io::Result<Option<Self>> {
        let directories = env::var_os("PATH").unwrap_or_default();
        if !env::split_paths(&directories).any(|it| it.join(PROGRAM).is_file()) {
            return Ok(None);
        }
        // It reports syntax errors, so the file gets one in its first line.
        let text = format!("!\n{}", fs::read_to_string(root.join(file))?);
        let document = uri(&root.join(file));
        let begin = Instant::now();
        let mut server = Command::new(PROGRAM);
        let mut client = Client::run(server.arg("serve").stderr(Stdio::null()), root);
        client.initialize_with(&[""], json!({}), json!({}));
        client.notify("initialized", json!({}));
        let item =
            json!({ "uri": document, "languageId": "terraform", "version": 0, "text": text });
        client.notify("textDocument/didOpen", json!({ "textDocument": item }));
        wait_for_error(&mut client, &document, 0);
        let start = begin.elapsed();
        let mut keys = Times::default();
        for version in 1..=KEYS {
            let pressed = Instant::now();
            client.edit(file, version, &[([0, 0, 0, 0], "\n")]);
            wait_for_error(&mut client, &document, version);
            keys.add(pressed.elapsed());
        }
        let key = keys.percentile(99);
        Ok(Some(Self { start, key }))
    }
}

/// Its diagnostics have no version, so the line of the error shows which text they are about.
fn wait_for_error(client: &mut Client, document: &str, line: i64) {
    loop {
        let message = client
            .next(MAX_WAIT)
            .expect("terraform-ls sends diagnostics");
        if message["method"].is_string() && !message["id"].is_null() {
            let answer = json!({ "jsonrpc": "2.0", "id": message["id"], "result": Value::Null });
            client.send(answer.to_string().as_bytes());
        }
        let params = &message["params"];
        let mut diagnostics = params["diagnostics"].as_array().into_iter().flatten();
        if params["uri"] == document && diagnostics.any(|it| it["range"]["start"]["line"] == line) {
            return;
        }
    }
}
