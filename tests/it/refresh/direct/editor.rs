//! Helpers for testing how the language server fetches state. They extend [`FreshClone`], an
//! uninitialized repository (`files`) with a home directory (`home`) and no programs on its `PATH`.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use gantrycd_support::mock::state;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::FreshClone;
use super::aws::backend;
use crate::refresh::editor_steps::{FIRST_POLL_DELAY, choose, position_of, take_message};

/// A backend that only Terraform or OpenTofu can read.
pub const HTTP: &str = indoc! {r#"
    backend "http" {
      address = "https://http.cloud.test/state"
    }
"#};

/// A fake `tofu` that logs each subcommand to `~/calls`, and prints `~/state` as every stack's
/// state. A test can give it side effects by writing shell commands to `~/hook`.
const FAKE_TOFU: &str = indoc! {r#"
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
    /// Writes a stack with an `s3` backend, whose key is the stack's name and which has these extra
    /// `arguments`. Its `topic.tf` has a resource to hover over.
    pub(super) fn add_s3_stack(&self, stack: &str, arguments: &str) {
        self.add_stack(stack, &backend(stack, arguments));
        let topic = formatdoc! {r#"
            resource "aws_sns_topic" "t" {{
              name = "{stack}"
            }}
        "#};
        self.files.write(&format!("{stack}/topic.tf"), topic);
    }

    /// Puts [`FAKE_TOFU`] and a shell on the `PATH`.
    pub(super) fn install_fake_tool(&self) {
        self.home.write("bin/tofu", FAKE_TOFU);
        self.home.write("state", state("a", 1));
        fs::set_permissions(
            self.home.path("bin/tofu"),
            fs::Permissions::from_mode(0o755),
        )
        .unwrap();
        symlink("/bin/sh", self.home.path("bin/sh")).unwrap();
    }

    /// Takes the lines that fake programs have logged to `~/calls`.
    pub(super) fn take_calls(&self) -> Vec<String> {
        let calls = fs::read_to_string(self.home.path("calls")).unwrap_or_default();
        self.home.write("calls", "");
        calls.lines().map(str::to_owned).collect()
    }

    /// Starts a language server with these environment `variables`, and advances its clock to the
    /// first background poll. `folders` are relative to `files`, so `""` opens all of it.
    ///
    /// The server receives no file events, so it must reload the state that it fetches by itself.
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
        editor.advance(FIRST_POLL_DELAY);
        editor
    }

    /// Reads a stack's cached state in the repository at `root`, or returns `""` if there is none.
    pub(super) fn cached_state(&self, root: &str, stack: &str) -> String {
        let path = self
            .files
            .path(root)
            .join(format!(".gantrycd/state/{stack}.json"));
        fs::read_to_string(path).unwrap_or_default()
    }

    /// Whether a stack's cached state has this serial.
    pub(super) fn has_serial(&self, stack: &str, serial: u64) -> bool {
        // The closing brace keeps serial 1 from matching 10.
        let field = format!("\"serial\":{serial}}}");
        self.cached_state("", stack).contains(&field)
    }
}

/// Answers the consent prompt with "Fetch and keep current", and returns the message that follows.
pub fn keep_current(editor: &mut TestEditor) -> String {
    choose(editor, "Fetch and keep current");
    take_message(editor)
}

/// Returns the commands offered as quick fixes on the topic in an open `topic.tf`.
pub fn list_commands(editor: &mut TestEditor, file: &str) -> Vec<Value> {
    let (line, column) = position_of(editor, file, "aws_sns_topic");
    let actions = editor.code_actions(file, [line, column, line, column], None);
    actions
        .iter()
        .filter_map(|it| it.get("command").cloned())
        .collect()
}
