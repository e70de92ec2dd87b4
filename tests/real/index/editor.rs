//! The language server with an index, over real messages.

use gantrycd_support::client::{Client, uri};
use gantrycd_support::organization::{Index, Repository, topic, topic_attributes};
use gantrycd_support::tools::wait_until;
use serde_json::{Value, json};

pub(crate) const SALES: &str = "live/sales/main.tf";

/// An editor with one open file.
pub(crate) struct IndexEditor {
    pub client: Client,
    file: &'static str,
    uri: String,
    version: i64,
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
        mut command: std::process::Command,
        repository: &Repository,
        settings: Value,
        file: &'static str,
    ) -> Self {
        let mut client = Client::run(&mut command, repository.root());
        let capabilities = json!({
            "window": { "showDocument": { "support": true } },
            "experimental": { "gantrycd": { "status": true } },
        });
        client.initialize_with(&[""], capabilities, settings);
        client.notify("initialized", json!({}));
        client.open(file);
        Self {
            client,
            file,
            uri: uri(&repository.path(file)),
            version: 1,
        }
    }

    /// Skips the lists before the one that meets the condition.
    pub(crate) fn wait_for_diagnostics(
        &mut self,
        condition: impl Fn(&[Value]) -> bool,
    ) -> Vec<Value> {
        let mut lists = std::iter::repeat_with(|| self.client.receive_diagnostics(self.file));
        lists
            .find(|list| condition(&list.diagnostics))
            .unwrap()
            .diagnostics
    }

    /// Skips the statuses before the one with this state of the index.
    pub(crate) fn wait_for_state(&mut self, state: &str) -> Value {
        loop {
            let status = self
                .client
                .receive(state, |it| it["method"] == "gantrycd/status");
            if status["params"]["index"]["state"] == state {
                return status["params"]["index"].clone();
            }
        }
    }

    /// Replaces the lines from `start` to before `end`, counted from 0.
    pub(crate) fn replace_lines(&mut self, start: u32, end: u32, text: &str) {
        self.version += 1;
        self.client
            .edit(self.file, self.version, &[([start, 0, end, 0], text)]);
    }

    pub(crate) fn hover(&mut self, line: u32) -> String {
        self.client.hover(self.file, line, 1).unwrap().0
    }

    /// The commands of all lenses.
    pub(crate) fn lenses(&mut self) -> Vec<Value> {
        let params = json!({ "textDocument": { "uri": self.uri } });
        let lenses = self.client.request("textDocument/codeLens", params);
        let lenses = lenses.as_array().unwrap().iter().cloned();
        lenses
            .map(|lens| self.client.request("codeLens/resolve", lens)["command"].take())
            .collect()
    }

    fn wait_for_lenses(&mut self, titles: &[&str]) -> Vec<Value> {
        let mut lenses = Vec::new();
        wait_until(&format!("the lenses are {titles:?}"), || {
            lenses = self.lenses();
            lenses.iter().map(|lens| &lens["title"]).eq(titles)
        });
        lenses
    }

    /// Runs a command, and returns the link that the server then wants to open.
    fn opened_link(&mut self, command: &Value) -> Value {
        self.client
            .request("workspace/executeCommand", command.clone());
        let shown = self
            .client
            .answer_request_with("window/showDocument", json!({ "success": true }));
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
fn a_deleted_topic_names_its_reader_with_and_without_states() {
    let Some((index, events, orders)) = Index::with_two_repositories() else {
        return;
    };
    let link = |line| orders.link("orders", "live/orders/main.tf", line);
    for checkout in [&events, &events.fresh_clone()] {
        let mut editor = IndexEditor::start(checkout, &index.url("reader"), SALES);
        let lenses = editor.wait_for_lenses(&[READ_BY, READ_BY]);
        assert_eq!(editor.opened_link(&lenses[0]), link(7));
        assert!(
            editor
                .hover(6)
                .contains(&format!("`live/orders/main.tf:7`]({})", link(7)))
        );
        assert!(editor.hover(9).contains(&link(17)));

        editor.replace_lines(6, 9, "");
        let found = editor.wait_for_diagnostics(|it| !it.is_empty());
        let title = "The next apply destroys a topic that live/orders in github.com/acme/orders reads (aws_sns_topic.";
        assert!(
            message(&found).starts_with(title) && message(&found).contains(&link(7)),
            "{found:?}"
        );
        assert_eq!(
            (&found[0]["severity"], &found[0]["range"]["start"]["line"]),
            (&json!(2), &json!(6))
        );
        let actions = editor.client.code_actions(SALES, [6, 0, 6, 0], None);
        assert!(
            actions[0]["title"]
                .as_str()
                .unwrap()
                .starts_with("Keep the object")
        );
        let opens = |it: &&Value| it["title"] == "Open the other stack in the browser";
        let open = actions.iter().find(opens).unwrap();
        assert_eq!(editor.opened_link(&open["command"]), link(7));

        editor
            .client
            .configure(json!({ "index": { "server": "" } }));
        editor.wait_for_diagnostics(<[Value]>::is_empty);
        let other =
            json!({ "command": "gantrycd.openLink", "arguments": [{ "url": "file:///a" }] });
        assert_eq!(
            editor
                .client
                .request_error("workspace/executeCommand", other),
            -32602
        );
    }
}

#[test]
fn a_reader_sees_its_owners_and_asks_for_what_is_typed() {
    let Some((index, events, orders)) = Index::with_two_repositories() else {
        return;
    };
    // Without a setting, the environment names the server.
    let command = orders.command(&index.url("reader"));
    let mut editor = IndexEditor::start_with(command, &orders, json!({}), "live/orders/main.tf");
    let [sales, alerts] =
        ["sales", "alerts"].map(|it| format!("owned by live/{it} in github.com/acme/events"));
    let lenses = editor.wait_for_lenses(&[&sales, &alerts, &sales]);
    assert_eq!(
        editor.opened_link(&lenses[2]),
        events.link("events", SALES, 2)
    );
    assert!(!editor.hover(12).contains("No owner"));

    editor.replace_lines(
        16,
        17,
        "locals { a = data.terraform_remote_state.sales.outputs.name }\n",
    );
    let found = editor.wait_for_diagnostics(|it| !it.is_empty());
    assert_eq!(found[0]["code"], "missing-output");
}

#[test]
fn a_lens_counts_the_readers_of_both_kinds() {
    let Some((index, events, _)) = Index::with_two_repositories() else {
        return;
    };
    events.write_blocks("live/mail", &topic("data", "sales"));
    events.write_state(
        "live/mail",
        "mail",
        1,
        &[("data.aws_sns_topic.sales", topic_attributes("sales"))],
    );
    let mut editor = IndexEditor::start(&events, &index.url("reader"), SALES);
    let lenses = editor.wait_for_lenses(&["read by 2 stacks, 1 of them elsewhere", READ_BY]);
    assert_eq!(lenses[0]["command"], "gantrycd.showReferences");
}

#[test]
fn the_rename_of_an_output_asks_for_its_readers_although_its_file_is_closed() {
    let Some((index, events, _)) = Index::with_two_repositories() else {
        return;
    };
    let alerts = "live/alerts/main.tf";
    let rename = |role: &str, file: &str| {
        let line = events
            .read(file)
            .lines()
            .position(|it| it.starts_with("output"));
        let mut editor = IndexEditor::start(&events, &index.url(role), alerts);
        let params = json!({
            "textDocument": { "uri": editor.uri.replace(alerts, file) },
            "position": { "line": line, "character": 9 },
            "newName": "topic",
        });
        editor
            .client
            .request_answer("textDocument/rename", params)
            .to_string()
    };
    for (role, file, expected) in [
        (
            "reader",
            SALES,
            "github.com/acme/orders reads it from another repository",
        ),
        ("reader", alerts, r#""newText":"topic""#),
        ("stranger", alerts, "the organization index does not answer"),
    ] {
        let answer = rename(role, file);
        assert!(answer.contains(expected), "{answer}");
    }
}
