//! Decides what a hook may change before the apply.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_language::eval::Value;
use gantrycd_language::syntax::NestedBlock;

use super::file::label;
use super::gap::UnitGap;
use super::root_module::is_module_input;
use super::scope::FileScope;
use super::sections::{may_be_true, may_mention};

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

/// A `before_hook` or an `after_hook`.
#[derive(Clone)]
pub(super) struct Hook {
    pub(super) label: Arc<str>,
    is_before: bool,
    /// Its possible effect on the next apply.
    pub(super) gap: Option<UnitGap>,
    pub(super) may_select_workspace: bool,
}

impl Hook {
    /// Reads a `before_hook` or an `after_hook`. Returns `None` for other blocks.
    pub(super) fn read(scope: &FileScope, block: &NestedBlock) -> Option<Self> {
        let is_before = match &*block.keyword.text {
            "before_hook" => true,
            "after_hook" => false,
            _ => return None,
        };
        let argument = |name| scope.attribute(&block.body, name);
        let harmless = scope.context.settings().harmless_hooks();
        let has_effect = !harmless.iter().any(|it| it == label(block))
            && argument("commands").is_some_and(|it| may_precede_apply(&it, is_before))
            && argument("if").is_none_or(|it| may_be_true(&it));
        let command = has_effect.then(|| argument("execute")).flatten();
        Some(Self {
            label: label(block).into(),
            is_before,
            gap: command.as_ref().and_then(find_hook_gap),
            may_select_workspace: command.is_some_and(|it| may_mention(&it, "workspace")),
        })
    }

    /// Whether it takes the place of a hook of an included file.
    pub(super) fn replaces(&self, inherited: &Self) -> bool {
        self.is_before == inherited.is_before && self.label == inherited.label
    }
}

/// Whether a hook for these commands may run before the apply. A pipeline can run other commands,
/// such as `validate`, in the directory of the apply.
fn may_precede_apply(commands: &Value, is_before: bool) -> bool {
    if !is_before {
        return may_mention(commands, "init") || may_mention(commands, "read-config");
    }
    let mut names = commands.elements().iter().map(Value::as_text);
    !commands.is_known() || names.any(|name| name != Some("destroy"))
}

/// The effect that the `execute` list of a hook may have. `None` if it is harmless.
fn find_hook_gap(command: &Value) -> Option<UnitGap> {
    let words: Vec<_> = command.elements().iter().map(Value::as_text).collect();
    match words.first().copied().flatten() {
        Some("aws" | "az" | "gcloud") => may_download(&words).then_some(UnitGap::ChangedFiles),
        Some("terraform" | "tofu") => may_edit_state(&words).then_some(UnitGap::ChangedState),
        Some(program) if HARMLESS_PROGRAMS.contains(&program) => None,
        _ => Some(UnitGap::ChangedFiles),
    }
}

/// Whether a command may download files of the module. `None` stands for an unknown word.
fn may_download(words: &[Option<&str>]) -> bool {
    words.windows(2).any(|pair| match pair[1] {
        Some(word) => {
            DOWNLOAD_COMMANDS.contains(&word) || is_module_input(file_name(Path::new(word)))
        }
        None => pair[0].is_none_or(|option| !ACCOUNT_OPTIONS.contains(&option)),
    })
}

/// Whether a call of the tool may edit the state. The command is the first word after the program,
/// or the second one, as in `state rm`.
fn may_edit_state(words: &[Option<&str>]) -> bool {
    let is_option = |word: &Option<&str>| word.is_some_and(|it| it.starts_with('-'));
    let mut commands = words.iter().skip(1).filter(|it| !is_option(it));
    let command = match commands.next() {
        Some(Some("state")) => commands.next(),
        first => first,
    };
    command.is_some_and(|word| word.is_none_or(|it| STATE_COMMANDS.contains(&it)))
}
