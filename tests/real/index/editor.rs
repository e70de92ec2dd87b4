//! Tests the language server with an organization index, and provides [`IndexEditor`] for other
//! tests. In `Index::with_two_repositories`, the repository `events` manages the topics `sales` and
//! `alerts`. The repository `orders` reads them on lines 7 and 10, and an output of `live/sales` on
//! line 17.

use std::ops::{Deref, DerefMut};
use std::process::Command;
use std::time::Duration;

use gantrycd_support::organization::{Index, Repository, topic, topic_attributes};
use gantrycd_support::test_editor::{EditorBuilder, TestEditor};
use serde_json::{Value, json};

/// The file in `events` that declares the topic `sales` and, three lines below it, an output.
pub(crate) const SALES: &str = "live/sales/main.tf";

/// The zero-based line of a stack's first block, which follows six lines of backend configuration.
pub(crate) const FIRST_BLOCK_LINE: u32 = 6;

/// How long the server waits after an edit before it queries the index.
pub(crate) const EDIT_DELAY: Duration = Duration::from_secs(2);

/// A test editor with one open file, whose language server uses an organization index.
pub(crate) struct IndexEditor {
    editor: TestEditor,
    file: &'static str,
}

impl Deref for IndexEditor {
    type Target = TestEditor;

    fn deref(&self) -> &TestEditor {
        &self.editor
    }
}

impl DerefMut for IndexEditor {
    fn deref_mut(&mut self) -> &mut TestEditor {
        &mut self.editor
    }
}

impl IndexEditor {
    /// Starts the server with `url` in the `index.server` setting, and opens `file`.
    pub(crate) fn start(repository: &Repository, url: &str, file: &'static str) -> Self {
        Self::start_with(
            repository.command(""),
            repository,
            json!({ "index": { "server": url } }),
            file,
        )
    }

    /// Starts the server with a custom command and settings, and opens `file`.
    pub(crate) fn start_with(
        command: Command,
        repository: &Repository,
        settings: Value,
        file: &'static str,
    ) -> Self {
        let builder = TestEditor::builder(repository.root());
        Self::start_from(builder.command(command).settings(settings), file)
    }

    /// Starts the server from a partly configured editor, and opens `file`.
    pub(crate) fn start_from(builder: EditorBuilder, file: &'static str) -> Self {
        let capabilities = json!({
            "window": { "showDocument": { "support": true } },
            "experimental": { "gantrycd": { "status": true } },
        });
        let mut editor = builder
            .capabilities(capabilities)
            // `opened_link` responds to these requests itself.
            .leave_open("window/showDocument")
            .start();
        editor.open(file);
        Self { editor, file }
    }

    /// Returns the open file's diagnostics, and asserts that there are some.
    #[track_caller]
    pub(crate) fn expect_diagnostics(&mut self) -> Vec<Value> {
        let list = self.editor.diagnostics(self.file).list.clone();
        assert!(!list.is_empty(), "{} has no diagnostics", self.file);
        list
    }

    /// Asserts that the index connection is in `state`, such as `answered`, and returns its status.
    #[track_caller]
    pub(crate) fn expect_state(&mut self, state: &str) -> Value {
        let status = self.editor.status()["index"].take();
        assert_eq!(status["state"], state);
        status
    }

    /// Replaces the zero-based lines `start..end`.
    pub(crate) fn replace_lines(&mut self, start: u32, end: u32, text: &str) {
        self.editor.edit(self.file, &[([start, 0, end, 0], text)]);
    }

    /// Returns the hover for the first word on a zero-based line.
    pub(crate) fn hover_line(&mut self, line: u32) -> String {
        self.editor.hover(self.file, line, 1).unwrap().0
    }

    /// Resolves all code lenses, and returns their commands.
    pub(crate) fn lenses(&mut self) -> Vec<Value> {
        let params = self.editor.document_params(self.file);
        let lenses = self.editor.request("textDocument/codeLens", params);
        let lenses = lenses.as_array().unwrap().iter().cloned();
        lenses
            .map(|lens| self.editor.request("codeLens/resolve", lens)["command"].take())
            .collect()
    }

    /// Like [`Self::lenses`], but also asserts that the lenses have these titles.
    #[track_caller]
    fn expect_lenses(&mut self, titles: &[&str]) -> Vec<Value> {
        let lenses = self.lenses();
        let found: Vec<_> = lenses.iter().map(|lens| &lens["title"]).collect();
        assert_eq!(found, titles);
        lenses
    }

    /// Runs a command, and returns the URL that the server asks the editor to open.
    fn opened_link(&mut self, command: &Value) -> Value {
        self.editor
            .request("workspace/executeCommand", command.clone());
        let shown = self
            .editor
            .answer_question("window/showDocument", json!({ "success": true }));
        assert_eq!(shown["external"], true);
        shown["uri"].clone()
    }
}

/// Returns the first diagnostic's message, or an empty string if there is none.
pub(crate) fn message(diagnostics: &[Value]) -> &str {
    diagnostics
        .first()
        .map_or("", |it| it["message"].as_str().unwrap())
}

/// The title of the code lens on a block that only `orders` reads.
const READ_BY: &str = "read by live/orders in github.com/acme/orders";

/// LSP's `DiagnosticSeverity.Warning`.
const WARNING: i32 = 2;

/// The JSON-RPC error code for invalid parameters.
const INVALID_PARAMS: i32 = -32602;

#[test]
#[ignore = "needs PostgreSQL"]
fn deleting_a_topic_warns_about_its_consumer_in_another_repository() {
    let (index, events, orders) = Index::with_two_repositories();
    let link = |line| orders.link("orders", "live/orders/main.tf", line);
    let (topic_line, output_line) = (FIRST_BLOCK_LINE, FIRST_BLOCK_LINE + 3);
    // The fresh clone has no state, so it relies on what `events` has published.
    for checkout in [&events, &events.fresh_clone()] {
        let mut editor = IndexEditor::start(checkout, &index.url("reader"), SALES);
        // The lenses and hovers of the topic and the output link to where `orders` reads them.
        let lenses = editor.expect_lenses(&[READ_BY, READ_BY]);
        assert_eq!(editor.opened_link(&lenses[0]), link(7));
        assert!(
            editor
                .hover_line(topic_line)
                .contains(&format!("`live/orders/main.tf:7`]({})", link(7)))
        );
        assert!(editor.hover_line(output_line).contains(&link(17)));

        // Deleting the topic produces a warning in its place.
        editor.replace_lines(topic_line, output_line, "");
        let found = editor.expect_diagnostics();
        let title = "The next apply destroys a topic that stack \
                     `live/orders in github.com/acme/orders` reads (`aws_sns_topic.";
        assert!(message(&found).starts_with(title), "{found:?}");
        assert_eq!(
            (&found[0]["severity"], &found[0]["range"]["start"]["line"]),
            (&json!(WARNING), &json!(topic_line))
        );
        // One quick fix keeps the topic, and another opens the consumer in the browser.
        let actions = editor.code_actions(SALES, [topic_line, 0, topic_line, 0], None);
        assert!(
            actions[0]["title"]
                .as_str()
                .unwrap()
                .starts_with("Keep the object")
        );
        let is_open_action = |it: &&Value| it["title"] == "Open the other stack in the browser";
        let open = actions.iter().find(is_open_action).unwrap();
        assert_eq!(editor.opened_link(&open["command"]), link(7));

        // Turning the index off clears the finding.
        editor.configure(json!({ "index": { "server": "" } }));
        assert_eq!(editor.problems(SALES), [""; 0]);
        // The command that opens links rejects a local file.
        let refusal = editor.execute("gantrycd.openLink", json!([{ "url": "file:///a" }]));
        assert_eq!(refusal.unwrap_err()["code"], INVALID_PARAMS);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn code_lenses_and_missing_output_warnings_work_for_an_upstream_stack_in_another_repository() {
    let (index, events, orders) = Index::with_two_repositories();
    // Without an editor setting, the index's URL comes from the environment.
    let command = orders.command(&index.url("reader"));
    let mut editor = IndexEditor::start_with(command, &orders, json!({}), "live/orders/main.tf");
    let [sales, alerts] =
        ["sales", "alerts"].map(|it| format!("owned by live/{it} in github.com/acme/events"));
    // The first two lenses are on the topics' data sources. The third is on the
    // `terraform_remote_state` block, and links to the upstream stack's backend on line 2.
    let (remote_state_line, last_line) = (12, 16); // Zero-based.
    let lenses = editor.expect_lenses(&[&sales, &alerts, &sales]);
    assert_eq!(
        editor.opened_link(&lenses[2]),
        events.link("events", SALES, 2)
    );
    assert!(
        !editor
            .hover_line(remote_state_line)
            .contains("can't be linked to an upstream stack")
    );

    // Replace the last line with a reference to an output that `live/sales` doesn't have.
    editor.replace_lines(
        last_line,
        last_line + 1,
        "locals { a = data.terraform_remote_state.sales.outputs.name }\n",
    );
    editor.advance(EDIT_DELAY);
    let found = editor.expect_diagnostics();
    assert_eq!(found[0]["code"], "missing-output");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn code_lens_counts_consumers_inside_and_outside_the_workspace() {
    let (index, events, _) = Index::with_two_repositories();
    // Besides `orders`, a stack in the same repository now reads the topic, but not the output.
    events.write_blocks("live/mail", &topic("data", "sales"));
    events.write_state(
        "live/mail",
        "mail",
        1,
        &[("data.aws_sns_topic.sales", topic_attributes("sales"))],
    );
    let mut editor = IndexEditor::start(&events, &index.url("reader"), SALES);
    // The first lens is on the topic, and the second on the output.
    let lenses = editor.expect_lenses(&[&format!("read by live/mail; {READ_BY}"), READ_BY]);
    // With several consumers, the lens lists them instead of opening a link.
    assert_eq!(lenses[0]["command"], "gantrycd.showReferences");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn renaming_an_output_is_refused_if_another_repository_may_read_it() {
    let (index, events, _) = Index::with_two_repositories();
    let alerts = "live/alerts/main.tf";
    // Renames the output in `file` while only `alerts` is open, and returns the result or error.
    let rename = |role: &str, file: &str| {
        let line = events
            .read(file)
            .lines()
            .position(|it| it.starts_with("output"));
        let mut editor = IndexEditor::start(&events, &index.url(role), alerts);
        let params = json!({
            "textDocument": { "uri": editor.uri(file) },
            "position": { "line": line, "character": r#"output "a"#.len() },
            "newName": "topic",
        });
        let (Ok(response) | Err(response)) = editor.try_request("textDocument/rename", params);
        response.to_string()
    };
    for (role, file, expected) in [
        // `orders` reads this output, so the rename is refused.
        (
            "reader",
            SALES,
            "github.com/acme/orders` reads it from another repository",
        ),
        // Nothing reads this one, so it's renamed.
        ("reader", alerts, r#""newText":"topic""#),
        // There is no database role `stranger`, so the index can't be queried and consumers can't
        // be ruled out.
        (
            "stranger",
            alerts,
            "the organization index isn't responding",
        ),
    ] {
        let response = rename(role, file);
        assert!(response.contains(expected), "{response}");
    }
}
