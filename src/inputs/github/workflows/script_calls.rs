//! Finds the script files that a shell script runs.

use std::path::Path;

use super::shell::split_commands;

const SHELLS: &[&str] = &[".", "source", "sh", "bash", "dash", "zsh"];

const SHELL_EXTENSIONS: &[&str] = &["sh", "bash", "zsh"];

const OTHER_EXTENSIONS: &[&str] = &[
    "py", "js", "cjs", "mjs", "ts", "rb", "pl", "ps1", "cmd", "bat",
];

/// Programs that run the command in their arguments.
const COMMAND_PREFIXES: &[&str] = &[
    "command", "env", "exec", "nohup", "sudo", "timeout", "xargs",
];

/// The first words of commands that run code from a file that they find by themselves.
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

/// The code of the repository that a script may run.
#[derive(Default)]
pub(super) struct ScriptCalls {
    /// The paths as written. They can have unknown parts.
    pub(super) files: Vec<String>,
    pub(super) has_task_runner: bool,
    /// Whether the paths may be relative to a directory other than that of the step.
    pub(super) changes_directory: bool,
}

impl ScriptCalls {
    pub(super) fn find(script: &str) -> Self {
        let mut calls = Self::default();
        // the splitter skips the commands in `$(…)`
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
            // other programs are installed on the runner
            Some(program).filter(|path| path.contains('/') && !path.starts_with('/'))
        };
        // a name with such an extension counts anywhere, because any program can start it
        let named = words.iter().filter(|word| {
            let is_script =
                has_extension(word, SHELL_EXTENSIONS) || has_extension(word, OTHER_EXTENSIONS);
            is_script && !word.contains([' ', ':'])
        });
        self.files
            .extend(named.chain(started).map(|path| (*path).to_owned()));
    }
}

/// Whether a shell runs a file.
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
