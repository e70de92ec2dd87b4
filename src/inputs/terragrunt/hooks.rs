//! Decides what the command of a hook may change before the apply.

use std::path::Path;

use crate::base::files::file_name;
use crate::language::eval::Value;

use super::gap::UnitGap;
use super::root_module::is_module_input;

/// Programs that write no file into the root module.
const HARMLESS_PROGRAMS: &[&str] = &[
    "checkov",
    "echo",
    "infracost",
    "printf",
    "tflint",
    "tfsec",
    "trivy",
    "true",
];

/// The commands of `aws`, `az` and `gcloud` that write files.
const DOWNLOAD_COMMANDS: &[&str] = &[
    "clone",
    "copy",
    "cp",
    "download",
    "download-batch",
    "get-object",
    "mv",
    "rm",
    "rsync",
    "sync",
];

/// Their options whose value is neither a command nor a path.
const ACCOUNT_OPTIONS: &[&str] = &["--profile", "--project", "--region", "--subscription"];

/// The commands of Terraform that add resources to a state, or remove them.
const STATE_COMMANDS: &[&str] = &["import", "mv", "push", "rm"];

/// The effect that the `execute` list of a hook may have. `None` if it is harmless.
pub(super) fn find_hook_gap(command: &Value) -> Option<UnitGap> {
    let words = Vec::from_iter(command.elements().iter().map(Value::as_text));
    match words.first().copied().flatten() {
        Some("aws" | "az" | "gcloud") => may_download(&words).then_some(UnitGap::ChangedFiles),
        Some("terraform" | "tofu") => may_edit_state(&words).then_some(UnitGap::ChangedState),
        Some(program) if HARMLESS_PROGRAMS.contains(&program) => None,
        _ => Some(UnitGap::ChangedFiles),
    }
}

/// `None` is an unknown word.
fn may_download(words: &[Option<&str>]) -> bool {
    words.windows(2).any(|pair| match pair[1] {
        Some(word) => {
            DOWNLOAD_COMMANDS.contains(&word) || is_module_input(file_name(Path::new(word)))
        }
        None => pair[0].is_none_or(|option| !ACCOUNT_OPTIONS.contains(&option)),
    })
}

/// The command is the first word after the program, or the second one, as in `state rm`.
fn may_edit_state(words: &[Option<&str>]) -> bool {
    let is_option = |word: &Option<&str>| word.is_some_and(|it| it.starts_with('-'));
    let mut commands = words.iter().skip(1).filter(|it| !is_option(it));
    let command = match commands.next() {
        Some(Some("state")) => commands.next(),
        first => first,
    };
    command.is_some_and(|word| word.is_none_or(|it| STATE_COMMANDS.contains(&it)))
}
