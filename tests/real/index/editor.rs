//! Tests the language server with an organization index, using real LSP messages.

use std::ops::{Deref, DerefMut};
use std::process::Command;
use std::time::Duration;

use gantrycd_support::organization::{Index, Repository, topic, topic_attributes};
use gantrycd_support::test_editor::{EditorBuilder, TestEditor};
use serde_json::{Value, json};

pub(crate) const SALES: &str = "live/sales/main.tf";

/// After this time, the server asks the index for the keys of an edit.
pub(crate) const EDIT_DELAY: Duration = Duration::from_secs(2);

/// An editor with one open file.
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
    /// The server of the index is a setting.
    pub(crate) fn start(repository: &Repository, url: &str, file: &'static str) -> Self {
        Self::start_with(
            repository.command(""),
            repository,
            json!({ "index": { "server": url } }),
            file,
        )
    }

    pub(crate) fn start_with(
        command: Command,
        repository: &Repository,
        settings: Value,
        file: &'static str,
    ) -> Self {
        let builder = TestEditor::builder(repository.root());
        Self::start_from(builder.command(command).settings(settings), file)
    }

    pub(crate) fn start_from(builder: EditorBuilder, file: &'static str) -> Self {
        let capabilities = json!({
            "window": { "showDocument": { "support": true } },
            "experimental": { "gantrycd": { "status": true } },
        });
        let mut editor = builder
            .capabilities(capabilities)
            .leave_open("window/showDocument")
            .start();
        editor.open(file);
        Self { editor, file }
    }

    /// The diagnostics of the file, which must have some.
    #[track_caller]
    pub(crate) fn expect_diagnostics(&mut self) -> Vec<Value> {
        let list = self.editor.diagnostics(self.file).list.clone();
        assert!(!list.is_empty(), "{} has no diagnostics", self.file);
        list
    }

    /// The status of the index, which must have this state.
    #[track_caller]
    pub(crate) fn expect_state(&mut self, state: &str) -> Value {
        let status = self.editor.status()["index"].take();
        assert_eq!(status["state"], state);
        status
    }

    /// Replaces the lines from `start` to before `end`, counted from 0.
    pub(crate) fn replace_lines(&mut self, start: u32, end: u32, text: &str) {
        self.editor.edit(self.file, &[([start, 0, end, 0], text)]);
    }

    pub(crate) fn hover_line(&mut self, line: u32) -> String {
        self.editor.hover(self.file, line, 1).unwrap().0
    }

    /// The commands of all lenses.
    pub(crate) fn lenses(&mut self) -> Vec<Value> {
        let params = self.editor.document_params(self.file);
        let lenses = self.editor.request("textDocument/codeLens", params);
        let lenses = lenses.as_array().unwrap().iter().cloned();
        lenses
            .map(|lens| self.editor.request("codeLens/resolve", lens)["command"].take())
            .collect()
    }

    #[track_caller]
    fn expect_lenses(&mut self, titles: &[&str]) -> Vec<Value> {
        let lenses = self.lenses();
        let found: Vec<_> = lenses.iter().map(|lens| &lens["title"]).collect();
        assert_eq!(found, titles);
        lenses
    }

    /// Runs a command, and returns the link that the server then wants to open.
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

pub(crate) fn message(diagnostics: &[Value]) -> &str {
    diagnostics
        .first()
        .map_or("", |it| it["message"].as_str().unwrap())
}

const READ_BY: &str = "read by live/orders in github.com/acme/orders";

#[test]
#[ignore = "needs PostgreSQL"]
fn a_deleted_topic_names_its_reader_with_and_without_states() {
    let (index, events, orders) = Index::with_two_repositories();
    let link = |line| orders.link("orders", "live/orders/main.tf", line);
    for checkout in [&events, &events.fresh_clone()] {
        let mut editor = IndexEditor::start(checkout, &index.url("reader"), SALES);
        let lenses = editor.expect_lenses(&[READ_BY, READ_BY]);
        assert_eq!(editor.opened_link(&lenses[0]), link(7));
        assert!(
            editor
                .hover_line(6)
                .contains(&format!("`live/orders/main.tf:7`]({})", link(7)))
        );
        assert!(editor.hover_line(9).contains(&link(17)));

        editor.replace_lines(6, 9, "");
        let found = editor.expect_diagnostics();
        let title = "The next apply destroys a topic that stack \
                     `live/orders in github.com/acme/orders` reads (`aws_sns_topic.";
        assert!(message(&found).starts_with(title), "{found:?}");
        assert_eq!(
            (&found[0]["severity"], &found[0]["range"]["start"]["line"]),
            (&json!(2), &json!(6))
        );
        let actions = editor.code_actions(SALES, [6, 0, 6, 0], None);
        assert!(
            actions[0]["title"]
                .as_str()
                .unwrap()
                .starts_with("Keep the object")
        );
        let opens = |it: &&Value| it["title"] == "Open the other stack in the browser";
        let open = actions.iter().find(opens).unwrap();
        assert_eq!(editor.opened_link(&open["command"]), link(7));

        editor.configure(json!({ "index": { "server": "" } }));
        assert_eq!(editor.problems(SALES), [""; 0]);
        let refusal = editor.execute("gantrycd.openLink", json!([{ "url": "file:///a" }]));
        assert_eq!(refusal.unwrap_err()["code"], -32602);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_reader_sees_its_owners_and_asks_for_what_is_typed() {
    let (index, events, orders) = Index::with_two_repositories();
    // Without a setting, the environment names the server.
    let command = orders.command(&index.url("reader"));
    let mut editor = IndexEditor::start_with(command, &orders, json!({}), "live/orders/main.tf");
    let [sales, alerts] =
        ["sales", "alerts"].map(|it| format!("owned by live/{it} in github.com/acme/events"));
    let lenses = editor.expect_lenses(&[&sales, &alerts, &sales]);
    assert_eq!(
        editor.opened_link(&lenses[2]),
        events.link("events", SALES, 2)
    );
    assert!(
        !editor
            .hover_line(12)
            .contains("can't be linked to an upstream stack")
    );

    editor.replace_lines(
        16,
        17,
        "locals { a = data.terraform_remote_state.sales.outputs.name }\n",
    );
    editor.advance(EDIT_DELAY);
    let found = editor.expect_diagnostics();
    assert_eq!(found[0]["code"], "missing-output");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_lens_counts_the_readers_of_both_kinds() {
    let (index, events, _) = Index::with_two_repositories();
    events.write_blocks("live/mail", &topic("data", "sales"));
    events.write_state(
        "live/mail",
        "mail",
        1,
        &[("data.aws_sns_topic.sales", topic_attributes("sales"))],
    );
    let mut editor = IndexEditor::start(&events, &index.url("reader"), SALES);
    let lenses = editor.expect_lenses(&["read by 2 stacks, 1 outside this workspace", READ_BY]);
    assert_eq!(lenses[0]["command"], "gantrycd.showReferences");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_rename_of_an_output_asks_for_its_readers_although_its_file_is_closed() {
    let (index, events, _) = Index::with_two_repositories();
    let alerts = "live/alerts/main.tf";
    let rename = |role: &str, file: &str| {
        let line = events
            .read(file)
            .lines()
            .position(|it| it.starts_with("output"));
        let mut editor = IndexEditor::start(&events, &index.url(role), alerts);
        let params = json!({
            "textDocument": { "uri": editor.uri(file) },
            "position": { "line": line, "character": 9 },
            "newName": "topic",
        });
        let (Ok(answer) | Err(answer)) = editor.try_request("textDocument/rename", params);
        answer.to_string()
    };
    for (role, file, expected) in [
        (
            "reader",
            SALES,
            "github.com/acme/orders` reads it from another repository",
        ),
        ("reader", alerts, r#""newText":"topic""#),
        (
            "stranger",
            alerts,
            "the organization index isn't responding",
        ),
    ] {
        let answer = rename(role, file);
        assert!(answer.contains(expected), "{answer}");
    }
}
