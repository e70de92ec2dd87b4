//! Tests what Neovim displays with the plugin and default settings, and how the plugin saves both
//! files after a resource is moved between stacks. Neovim runs in tmux, 100 or 80 columns wide, and
//! the tests press keys and wait for text to appear on the screen. Most use a copy of
//! `tests/example`, where `live/legacy` and `live/account` manage the same bucket.

use std::path::Path;

use gantrycd_support::{example::Example, terminal::Terminal, tools};
use indoc::indoc;

use crate::editors::neovim::{neovims, newest_neovim};
use crate::editors::working_day::{FIRST_FILE, Screen, WorkingDay};
use crate::editors::{path_with_server, with_output_and_subnet_consumer, with_stack_to_split};

#[test]
#[ignore = "needs Neovim and tmux"]
fn breaking_change_and_affected_stack_are_visible_without_hovering() {
    tools::require(&["tmux"]);
    for neovim in neovims() {
        check_breaking_changes_on_screen(&neovim);
    }
}

#[test]
#[ignore = "needs Neovim and tmux"]
fn finding_titles_are_fully_visible_in_80_columns() {
    tools::require(&["tmux"]);
    let long_stack_name = "a-stack-with-a-name-that-is-so-long-that-the-title-needs-a-second-line";
    for neovim in neovims() {
        let (workspace, home) = (Example::empty(), Example::empty());
        let bucket = indoc! {r#"
            resource "aws_s3_bucket" "photos" {
              bucket = "acme-photos"
            }
        "#};
        let realm = indoc! {r#"
            resource "aws_vpc" "main" {
              tags   = { "gantrycd:resource-identity-realm" = "feature/login" }
            }
        "#};
        workspace.write("a/main.tf", format!("{bucket}{realm}"));
        workspace.write(&format!("{long_stack_name}/main.tf"), bucket);
        let editor = start(&neovim, 80, [&workspace, &home], "", "a/main.tf");
        editor.wait_for(r#"The realm "feature/login" is malformed"#);
        editor.wait_until("the long title is wrapped", |screen| {
            // Ignore whitespace, since the line can break anywhere.
            let text: String = screen.split_whitespace().collect();
            text.contains(&format!(
                "Thisbucketisalsodeclaredinstack`{long_stack_name}`"
            ))
        });
    }
}

#[test]
#[ignore = "needs Neovim and tmux"]
fn long_notice_and_missing_server_are_shown_without_a_prompt() {
    tools::require(&["tmux"]);
    let missing = "let g:gantrycd = {'cmd': ['not-installed']}";
    for neovim in neovims() {
        for (options, text) in [("", "gantrycd-ls init"), (missing, ":checkhealth gantrycd")] {
            let (workspace, home) = (Example::empty(), Example::empty());
            workspace.write("a/main.tf", "terraform {\n  backend \"s3\" {}\n}\n");
            for name in ["dev", "prod"] {
                let backend = format!("bucket = \"states\"\nkey = \"{name}\"\n");
                workspace.write(&format!("a/backend/{name}.hcl"), backend);
            }
            let editor = start(&neovim, 100, [&workspace, &home], options, "a/main.tf");
            editor.wait_until("the notice is shown on one line", |screen| {
                screen.contains(text) && !screen.contains("Press ENTER")
            });
        }
    }
}

/// Starts Neovim with the plugin in a terminal, and opens `file`. `options` is an Ex command that
/// runs before the plugin is loaded, and `home` becomes Neovim's home directory.
fn start(
    neovim: &Path,
    columns: u16,
    [workspace, home]: [&Example; 2],
    options: &str,
    file: &str,
) -> Terminal {
    let setup = format!(
        "set number runtimepath^={}/editors/neovim",
        env!("CARGO_MANIFEST_DIR")
    );
    Terminal::start(
        home.path("tmux"),
        columns,
        workspace.root(),
        &[("HOME", home.root().into()), ("PATH", path_with_server())],
        &[
            neovim.to_str().unwrap(),
            "--clean",
            "-n",
            "--cmd",
            &setup,
            "--cmd",
            options,
            file,
        ],
    )
}

/// Makes several breaking edits to `tests/example`, and checks that the screen describes each one.
fn check_breaking_changes_on_screen(neovim: &Path) {
    let (workspace, home) = (with_output_and_subnet_consumer(), Example::empty());
    workspace.write("gantrycd.hcl", "");
    let editor = start(neovim, 100, [&workspace, &home], "", "live/legacy/main.tf");
    editor.wait_for("also managed by live/account");
    // Wait until Neovim has noticed the terminal's new width.
    editor.press(&[":echo 'columns:' &columns", "Enter"]);
    editor.wait_for("columns: 100");

    // Delete the bucket and its versioning. The warning lands on a long comment line, where text at
    // the end of the line wouldn't fit.
    let destroys = "The next apply destroys a bucket managed by stack `live/account`";
    editor.press(&[":4,19delete", "Enter"]);
    editor.wait_for(destroys);
    editor.press(&["u"]);
    editor.wait_until("the warning disappears", |screen| {
        !screen.contains(destroys)
    });

    // Delete the output `deploy_role_arn`, which `live/web` reads.
    editor.press(&[":edit live/account/outputs.tf", "Enter"]);
    editor.wait_for("read by live/web");
    editor.press(&[":6,10delete", "Enter"]);
    editor.wait_for(
        "The next apply breaks stack `live/web` by removing the output `deploy_role_arn`",
    );

    // Delete the subnet `old`. "Find references" must list the network interface in `live/web` that
    // uses it, both before and after.
    editor.press(&[":edit live/account/subnets.tf", "Enter"]);
    editor.wait_for("used by live/web");
    check_references_list_the_consumer(&editor);
    editor.press(&[":1,3delete", "Enter"]);
    editor.wait_for("The next apply destroys a subnet that stack `live/web` uses");
    check_references_list_the_consumer(&editor);

    // Rename the bucket by replacing `uploads` with `files`, which forces replacement. The bucket's
    // hover (`2GK`) covers the message below it, and must not repeat it.
    editor.press(&[
        ":edit live/account/storage.tf",
        "Enter",
        ":3s/uploads/files/",
        "Enter",
    ]);
    let message = "destroys a bucket managed by stack `live/legacy`";
    editor.wait_for(&format!("The next apply {message}"));
    editor.press(&["2GK"]);
    editor.wait_for("Also managed by");
    editor.wait_until("the hover does not repeat the message", |screen| {
        !screen.contains(message)
    });

    // Close the hover by moving the cursor (`0j`), turn on Neovim's own display of diagnostics as
    // virtual lines, and undo. After the same edit, the message must appear only once.
    editor.press(&["0j"]);
    editor.wait_for(message);
    editor.press(&[
        ":lua vim.diagnostic.config({ virtual_lines = true })",
        "Enter",
        "u",
    ]);
    editor.wait_until("the warning disappears", |screen| {
        !screen.contains("destroys a bucket")
    });
    editor.press(&[":3s/uploads/files/", "Enter"]);
    editor.wait_until("virtual lines do not repeat the message", |screen| {
        screen.contains("help: ") && screen.matches(message).count() == 1
    });
}

/// Lists the references at the cursor (`grr`), waits for the subnet's consumer, and closes the
/// list.
fn check_references_list_the_consumer(editor: &Terminal) {
    let consumer = "live/web/interface.tf|1 col 1";
    editor.press(&["grr"]);
    editor.wait_for(consumer);
    editor.press(&[":cclose", "Enter"]);
    editor.wait_until("the list is closed", |screen| !screen.contains(consumer));
}

/// The files of the two stacks that a DynamoDB table is moved between.
const OLD: &str = "split/old/main.tf";
const NEW: &str = "split/new/main.tf";

/// Moves a table from [`OLD`] to [`NEW`] and applies the "Finish the move" quick fix, without
/// saving. The fix adds a `removed` block to the old file and an `import` block to the new one.
/// Neovim appends the name of every file that it saves to the file `writes`.
fn finish_move(neovim: &Path, [workspace, home]: [&Example; 2]) -> Terminal {
    let table = "resource \"aws_dynamodb_table\" \"carts\" { name = \"carts\" }\n";
    workspace.write("gantrycd.hcl", "");
    workspace.write(OLD, workspace.read(OLD).replace(table, ""));
    workspace.write(NEW, [table, &workspace.read(NEW)].concat());
    let log = "autocmd BufWritePost * call writefile([expand('%:.')], 'writes', 'a')";
    let editor = start(neovim, 80, [workspace, home], log, NEW);
    editor.wait_for("Stack `split/old` destroys a table");
    // Open the list of quick fixes, and pick the first.
    editor.press(&["gra"]);
    editor.wait_for("1: Finish the move");
    editor.press(&["1", "Enter"]);
    editor.wait_for("import {");
    editor
}

/// Saves `file`, and checks that this writes [`OLD`] and then [`NEW`] before `:w` returns. To prove
/// that, the same command line appends `returned` to the log file `writes`.
fn check_one_save(editor: &mut Terminal, workspace: &Example, file: &str) {
    editor.press(&[&format!(":buffer {file}"), "Enter"]);
    editor.press(&[":w | call writefile(['returned'], 'writes', 'a')", "Enter"]);
    Screen::wait_for(editor, "gantrycd: also saved split/");
    tools::wait_until("the command ends", || {
        workspace.read("writes").contains("returned\n")
    });
    assert_eq!(
        workspace.read("writes"),
        format!("{OLD}\n{NEW}\nreturned\n")
    );
    assert!(workspace.read(OLD).contains("destroy = false"));
    assert!(workspace.read(NEW).contains("import {"));
}

#[test]
#[ignore = "needs Neovim and tmux"]
fn saving_either_file_after_moving_a_resource_saves_the_source_and_then_the_destination() {
    tools::require(&["tmux"]);
    for neovim in neovims() {
        for file in [NEW, OLD] {
            let (workspace, home) = (with_stack_to_split(), Example::empty());
            let mut editor = finish_move(&neovim, [&workspace, &home]);
            check_one_save(&mut editor, &workspace, file);
        }
    }
}

/// Saving only the destination file would leave the move half finished.
#[test]
#[ignore = "needs Neovim and tmux"]
fn destination_file_of_a_moved_resource_is_not_saved_while_the_source_file_is_read_only() {
    tools::require(&["tmux"]);
    for neovim in neovims() {
        let (workspace, home) = (with_stack_to_split(), Example::empty());
        let mut editor = finish_move(&neovim, [&workspace, &home]);
        let set_read_only = |value: u8| format!(":call setbufvar('{OLD}', '&readonly', {value})");
        editor.press(&[&set_read_only(1), "Enter", ":w", "Enter"]);
        // Unlike `Screen::wait_for`, this allows the "Press ENTER" prompt that follows the error.
        Terminal::wait_for(&editor, "cannot save split/old/main.tf");
        Terminal::wait_for(&editor, "Press ENTER");
        assert!(!workspace.read(NEW).contains("import {"));
        editor.press(&["Enter", &set_read_only(0), "Enter"]);
        check_one_save(&mut editor, &workspace, NEW);
    }
}

/// A `statusline` expression that shows the plugin's status.
const STATUS_LINE: &str = "%{v:lua.require'gantrycd'.status()}";

/// The steps are in [`WorkingDay::play`].
#[test]
#[ignore = "needs Neovim, tmux, OpenTofu and moto"]
fn warnings_stay_current_as_the_user_edits_applies_pulls_and_renews_credentials() {
    tools::require(&["tmux"]);
    let neovim = newest_neovim();
    let day = WorkingDay::new();
    let (home, variables) = (Example::empty(), day.variables());
    let options = format!(
        r#"let g:gantrycd = {{ 'cmd_env': {variables} }} | let &statusline = "{STATUS_LINE}""#
    );
    day.play(&mut start(
        &neovim,
        100,
        [&day.own, &home],
        &options,
        FIRST_FILE,
    ));
}

/// Performs the steps of a [`WorkingDay`] with Neovim keystrokes.
impl Screen for Terminal {
    fn open(&mut self, file: &str) {
        self.press(&[&format!(":edit {file}"), "Enter"]);
    }

    fn delete_first_lines(&mut self, count: usize) {
        self.press(&[&format!(":1,{count}delete"), "Enter"]);
    }

    fn undo(&mut self) {
        self.press(&["u"]);
    }

    fn choose(&mut self, _button: &str, command: &str) {
        self.press(&[command, "Enter"]);
    }

    fn click_status(&mut self, command: &str) {
        self.press(&[command, "Enter"]);
    }

    fn read_hover(&mut self, text: &str) {
        // Go to the start of the file, and open the hover.
        self.press(&["gg0K"]);
        Terminal::wait_for(self, text);
        // Moving the cursor closes the hover.
        self.press(&["j"]);
    }

    fn take_fix(&mut self, title: &str) {
        // Ask Neovim to apply the one code action whose title matches.
        let options =
            format!("apply=true,filter=function(it) return it.title:find('^{title}') end");
        self.press(&["gg0", &format!(":lua o={{{options}}}"), "Enter"]);
        self.press(&[":lua vim.lsp.buf.code_action(o)", "Enter"]);
    }

    /// Also requires that no "Press ENTER" prompt is blocking the keyboard.
    fn wait_for(&mut self, text: &str) {
        self.wait_until(text, |screen| {
            screen.contains(text) && !screen.contains("Press ENTER")
        });
    }

    fn wait_until_gone(&mut self, text: &str) {
        self.wait_until(&format!("gone: {text}"), |screen| !screen.contains(text));
    }

    fn restart(&mut self) {
        self.press(&[":GantrycdRestart", "Enter"]);
    }
}
