//! Determines whether a Terragrunt `before_hook` or `after_hook` may change a unit's files, state
//! or workspace before the apply.
//!
//! Hooks can run any program, so the module we read may not be the one that gets applied. We don't
//! run them. Instead, we recognize harmless commands such as `tflint`, and give the unit a gap (a
//! reason why its next apply can't be predicted) for the rest. Users can also declare a hook
//! harmless in the settings.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_language::eval::Value;
use gantrycd_language::syntax::NestedBlock;

use super::file::label;
use super::gap::UnitGap;
use super::root_module::is_module_input;
use super::scope::FileScope;
use super::sections::{may_be_true, may_contain_text};

/// Programs that don't write files into the root module.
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

/// Subcommands of `aws`, `az` and `gcloud` that may write or delete files.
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

/// Cloud CLI options whose value is neither a subcommand nor a path, so an unknown value is
/// harmless.
const ACCOUNT_OPTIONS: &[&str] = &["--profile", "--project", "--region", "--subscription"];

/// Terraform subcommands that add resources to the state or remove them from it.
const STATE_COMMANDS: &[&str] = &["import", "mv", "push", "rm"];

/// A `before_hook` or an `after_hook`.
#[derive(Clone)]
pub(super) struct Hook {
    pub(super) label: Arc<str>,
    is_before: bool,
    /// How the hook may affect the next apply, or `None` if it is harmless.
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
            may_select_workspace: command.is_some_and(|it| may_contain_text(&it, "workspace")),
        })
    }

    /// Whether this hook overrides `inherited`, a hook from an included file.
    pub(super) fn replaces(&self, inherited: &Self) -> bool {
        self.is_before == inherited.is_before && self.label == inherited.label
    }
}

/// Whether a hook for `commands` may run before the apply. This includes a `before_hook` for
/// anything but `destroy`, because a pipeline may run commands such as `validate` in the same
/// directory first.
fn may_precede_apply(commands: &Value, is_before: bool) -> bool {
    if !is_before {
        return may_contain_text(commands, "init") || may_contain_text(commands, "read-config");
    }
    let mut names = commands.elements().iter().map(Value::as_text);
    !commands.is_known() || names.any(|name| name != Some("destroy"))
}

/// Classifies what a hook's `execute` list may change. Returns `None` if the command is harmless.
fn find_hook_gap(command: &Value) -> Option<UnitGap> {
    let words: Vec<_> = command.elements().iter().map(Value::as_text).collect();
    match words.first().copied().flatten() {
        Some("aws" | "az" | "gcloud") => may_download(&words).then_some(UnitGap::ChangedFiles),
        Some("terraform" | "tofu") => may_edit_state(&words).then_some(UnitGap::ChangedState),
        Some(program) if HARMLESS_PROGRAMS.contains(&program) => None,
        _ => Some(UnitGap::ChangedFiles),
    }
}

/// Whether a cloud CLI command may download files into the module. `None` represents an unknown
/// argument.
fn may_download(words: &[Option<&str>]) -> bool {
    words.array_windows().any(|[previous, word]| match word {
        Some(word) => {
            DOWNLOAD_COMMANDS.contains(word) || is_module_input(file_name(Path::new(word)))
        }
        None => previous.is_none_or(|option| !ACCOUNT_OPTIONS.contains(&option)),
    })
}

/// Whether a Terraform or OpenTofu command may modify the state. The subcommand is the first
/// argument that isn't an option, or the one after `state`, as in `state rm`.
fn may_edit_state(words: &[Option<&str>]) -> bool {
    let is_option = |word: &Option<&str>| word.is_some_and(|it| it.starts_with('-'));
    let mut commands = words.iter().skip(1).filter(|it| !is_option(it));
    let command = match commands.next() {
        Some(Some("state")) => commands.next(),
        first => first,
    };
    command.is_some_and(|word| word.is_none_or(|it| STATE_COMMANDS.contains(&it)))
}
