//! Finds the script files that a shell script runs, as in `./deploy.sh`, `source env.sh` or
//! `python tools/setup.py`, and detects task runners such as `make`.
//!
//! When a workflow step runs such code, it may set `TF_VAR_NAME` or generate `.tfvars` files, which
//! changes the inputs of a later `terraform apply`.

use std::path::Path;

use super::shell::split_commands;

const SHELLS: &[&str] = &[".", "source", "sh", "bash", "dash", "zsh"];

const SHELL_EXTENSIONS: &[&str] = &["sh", "bash", "zsh"];

const OTHER_EXTENSIONS: &[&str] = &[
    "py", "js", "cjs", "mjs", "ts", "rb", "pl", "ps1", "cmd", "bat",
];

/// Programs that run another command given in their arguments.
const COMMAND_PREFIXES: &[&str] = &[
    "command", "env", "exec", "nohup", "sudo", "timeout", "xargs",
];

/// The leading words of commands that run code from a file they locate themselves, such as a
/// `Makefile`.
const TASK_RUNNERS: &[&[&str]] = &[
    &["make"],
    &["just"],
    &["task"],
    &["rake"],
    &["yarn"],
    &["cargo", "run"],
    &["go", "run"],
    &["mise", "run"],
    &["npm", "run"],
    &["pnpm", "run"],
    &["poetry", "run"],
    &["uv", "run"],
];

/// The repository code that a shell script may run.
#[derive(Default)]
pub(super) struct ScriptCalls {
    /// The paths of the script files, as written. They may contain unknown parts.
    pub(super) files: Vec<String>,
    pub(super) has_task_runner: bool,
    /// Whether the script changes directory, so that `files` may not be relative to where it
    /// started.
    pub(super) changes_directory: bool,
}

impl ScriptCalls {
    pub(super) fn find(script: &str) -> Self {
        let mut calls = Self::default();
        // `split_commands` skips command substitutions, so extract the first command of each one
        // separately.
        let substitutions = script
            .split("$(")
            .skip(1)
            .chain(script.split('`').skip(1).step_by(2));
        let substituted = substitutions.filter_map(|text| split_commands(text).into_iter().next());
        for words in split_commands(script).into_iter().chain(substituted) {
            calls.add_command(&words.iter().map(String::as_str).collect::<Vec<_>>());
        }
        calls
    }

    fn add_command(&mut self, words: &[&str]) {
        let Some((program, arguments)) = words.split_first() else {
            return;
        };
        self.changes_directory |= matches!(*program, "cd" | "pushd");
        self.has_task_runner |= TASK_RUNNERS.iter().any(|start| words.starts_with(start));
        let mut operands = arguments.iter().filter(|word| !word.starts_with('-'));
        let started = if SHELLS.contains(program) {
            operands.next()
        } else if COMMAND_PREFIXES.contains(program) {
            operands.find(|word| word.contains('/'))
        } else {
            // A bare name or an absolute path refers to a program installed on the runner.
            Some(program).filter(|path| path.contains('/') && !path.starts_with('/'))
        };
        // A word with a script extension is included wherever it appears, because any program might
        // run it.
        let named = words.iter().filter(|word| {
            let is_script =
                has_extension(word, SHELL_EXTENSIONS) || has_extension(word, OTHER_EXTENSIONS);
            is_script && !word.contains([' ', ':'])
        });
        self.files
            .extend(named.chain(started).map(|path| (*path).to_owned()));
    }
}

/// Whether a file is a shell script, judging by its shebang line or, if it has none, by its
/// extension.
pub(super) fn is_shell_script(path: &str, text: &str) -> bool {
    match text.lines().next().and_then(|line| line.strip_prefix("#!")) {
        Some(command) => command.split(['/', ' ']).any(|word| SHELLS.contains(&word)),
        None => !has_extension(path, OTHER_EXTENSIONS),
    }
}

fn has_extension(path: &str, extensions: &[&str]) -> bool {
    let extension = Path::new(path).extension().and_then(|it| it.to_str());
    extension.is_some_and(|extension| extensions.contains(&extension))
}
