//! A language server in a fresh clone, whose rounds follow each other at once.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::time::Duration;

use gantrycd_support::client::{Client, PATIENCE};
use gantrycd_support::mock::state;
use gantrycd_support::tools::wait_until;
use serde_json::{Value, json};

use super::FreshClone;
use super::aws::backend;

pub const QUESTION: &str = "window/showMessageRequest";

pub const HTTP: &str = "backend \"http\" {;address = \"https://http.cloud.test/state\";}";

/// It logs its calls, and runs the file `hook` of the home directory.
const TOOL: &str = r#"#!/bin/sh
case $1 in -chdir=*) shift ;; esac
echo "$1" >> "$HOME/calls"
[ -e "$HOME/hook" ] && . "$HOME/hook"
case $1 in
  workspace) echo '* default' ;;
  state) /bin/cat "$HOME/state" ;;
esac
"#;

impl FreshClone<'_> {
    /// The key of its state is its name, and `topic.tf` has a block for the hover.
    pub(super) fn add_s3_stack(&self, stack: &str, arguments: &str) {
        self.add_stack(stack, &backend(stack, arguments));
        let topic = format!("resource \"aws_sns_topic\" \"t\" {{\n  name = \"{stack}\"\n}}\n");
        self.files.write(&format!("{stack}/topic.tf"), topic);
    }

    pub(super) fn install_fake_tool(&self) {
        self.home.write("bin/tofu", TOOL);
        self.home.write("state", state("a", 1));
        fs::set_permissions(
            self.home.path("bin/tofu"),
            fs::Permissions::from_mode(0o755),
        )
        .unwrap();
        symlink("/bin/sh", self.home.path("bin/sh")).unwrap();
    }

    /// The programs that have run since the last call.
    pub(super) fn take_calls(&self) -> Vec<String> {
        let calls = fs::read_to_string(self.home.path("calls")).unwrap_or_default();
        self.home.write("calls", "");
        calls.lines().map(str::to_owned).collect()
    }

    pub(super) fn start_editor(&self, folders: &[&str], variables: &[(&str, &str)]) -> Client {
        let mut server = self.binary("--log", variables);
        server
            .arg(self.home.path("log"))
            .envs(PATIENCE)
            .env("GANTRYCD_LS_TEST_ROUND_MS", "1");
        let mut client = Client::run(&mut server, self.files.root());
        let capabilities = json!({
            "window": { "showMessage": {} },
            "workspace": { "codeLens": { "refreshSupport": true } },
            "experimental": { "gantrycd": { "status": true } },
        });
        client.initialize_with(folders, capabilities, json!(null));
        client.notify("initialized", json!({}));
        client
    }

    /// Empty if the state is not stored.
    pub(super) fn stored(&self, root: &str, stack: &str) -> String {
        let path = self
            .files
            .path(root)
            .join(format!(".gantrycd/state/{stack}.json"));
        fs::read_to_string(path).unwrap_or_default()
    }

    pub(super) fn wait_for_serial(&self, stack: &str, serial: u64) {
        let field = format!("\"serial\":{serial}}}");
        wait_until(&format!("{stack} has {field}"), || {
            self.stored("", stack).contains(&field)
        });
    }
}

pub fn refresh(client: &mut Client, argument: Value) -> Value {
    let command = json!({ "command": "gantrycd.refresh", "arguments": [argument] });
    client.request("workspace/executeCommand", command)
}

/// Answers the question of the only workspace, and returns the message after the fetch.
pub fn keep_current(client: &mut Client) -> String {
    choose(client, "Fetch and keep current");
    receive_message(client)
}

/// Clicks a button of the next message that has it, and returns that message.
pub fn choose(client: &mut Client, title: &str) -> String {
    let button = json!({ "title": title });
    let question = client.receive(title, |it| {
        it["params"]["actions"]
            .as_array()
            .is_some_and(|all| all.contains(&button))
    });
    let answer = json!({ "jsonrpc": "2.0", "id": question["id"], "result": button });
    client.send(answer.to_string().as_bytes());
    question["params"]["message"].as_str().unwrap().to_owned()
}

fn is_message(message: &Value) -> bool {
    message["method"] == "window/showMessage" || message["method"] == QUESTION
}

pub fn receive_message(client: &mut Client) -> String {
    let message = client.receive("a message", is_message);
    message["params"]["message"].as_str().unwrap().to_owned()
}

/// Drops all that the server has sent so far.
pub fn assert_no_message(client: &mut Client) {
    client.all_diagnostics();
    while let Some(message) = client.next(Duration::ZERO) {
        assert!(!is_message(&message), "{message}");
    }
}

pub fn wait_for_status(client: &mut Client, condition: impl Fn(&Value) -> bool) -> Value {
    let is_wanted = |it: &Value| it["method"] == "gantrycd/status" && condition(&it["params"]);
    client.receive("a status", is_wanted)["params"].take()
}

/// The commands among the quick fixes at the first block of a file.
pub fn list_commands(client: &mut Client, file: &str) -> Vec<Value> {
    let actions = client.code_actions(file, [0, 12, 0, 12], None);
    actions
        .iter()
        .filter_map(|it| it.get("command").cloned())
        .collect()
}
