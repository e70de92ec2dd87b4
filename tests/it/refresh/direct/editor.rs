//! Helpers for testing a language server that fetches state in a fresh clone.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use gantrycd_support::mock::state;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::FreshClone;
use super::aws::backend;
use crate::refresh::editor_steps::{FIRST_ROUND, choose, take_message};

pub const HTTP: &str = r#"backend "http" {;address = "https://http.cloud.test/state";}"#;

/// It logs its calls, and runs the file `hook` of the home directory.
const TOOL: &str = indoc! {r#"
    #!/bin/sh
    case $1 in -chdir=*) shift ;; esac
    echo "$1" >> "$HOME/calls"
    [ -e "$HOME/hook" ] && . "$HOME/hook"
    case $1 in
      workspace) echo '* default' ;;
      state) /bin/cat "$HOME/state" ;;
    esac
"#};

impl FreshClone<'_> {
    /// The key of its state is its name, and `topic.tf` has a block for the hover.
    pub(super) fn add_s3_stack(&self, stack: &str, arguments: &str) {
        self.add_stack(stack, &backend(stack, arguments));
        let topic = formatdoc! {r#"
            resource "aws_sns_topic" "t" {{
              name = "{stack}"
            }}
        "#};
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

    /// Also lets the time of the first round pass. The server gets no file events, so it must reload the
    /// fetched states by itself.
    pub(super) fn start_editor(&self, folders: &[&str], variables: &[(&str, &str)]) -> TestEditor {
        let mut server = self.binary("--log", variables);
        server.arg(self.home.path("log"));
        let capabilities = json!({
            "window": { "showMessage": {} },
            "workspace": { "codeLens": { "refreshSupport": true } },
            "experimental": { "gantrycd": { "status": true } },
        });
        let mut editor = TestEditor::builder(self.files.root())
            .command(server)
            .folders(folders)
            .capabilities(capabilities)
            .file_events(FileEvents::Manual)
            .start();
        editor.advance(FIRST_ROUND);
        editor
    }

    /// Empty if the state is not stored.
    pub(super) fn stored(&self, root: &str, stack: &str) -> String {
        let path = self
            .files
            .path(root)
            .join(format!(".gantrycd/state/{stack}.json"));
        fs::read_to_string(path).unwrap_or_default()
    }

    pub(super) fn has_serial(&self, stack: &str, serial: u64) -> bool {
        let field = format!("\"serial\":{serial}}}");
        self.stored("", stack).contains(&field)
    }
}

/// Answers the question of the only workspace, and returns the message after the fetch.
pub fn keep_current(editor: &mut TestEditor) -> String {
    choose(editor, "Fetch and keep current");
    take_message(editor)
}

/// The commands among the quick fixes at the first block of a file.
pub fn list_commands(editor: &mut TestEditor, file: &str) -> Vec<Value> {
    let actions = editor.code_actions(file, [0, 12, 0, 12], None);
    actions
        .iter()
        .filter_map(|it| it.get("command").cloned())
        .collect()
}
