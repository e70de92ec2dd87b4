//! Finds the `terraform` and `tofu` commands in a shell script, such as a workflow's `run` step,
//! and parses the options that determine which stack is applied and with which variables.
//!
//! The surrounding script matters too. After `export TF_VAR_env=…` or `source env.sh`, for example,
//! the values in the step's `env` can no longer be trusted.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_base::text::without_hash_comments;
use regex::Regex;

use super::shell::{UNKNOWN, split_commands};

/// The `plan` and `apply` options that accept their value as a separate word, as in `-out tfplan`.
const OPTIONS_WITH_VALUE: &[&str] = &[
    "backup",
    "exclude",
    "exclude-file",
    "generate-config-out",
    "json-into",
    "lock-timeout",
    "out",
    "parallelism",
    "replace",
    "state",
    "state-out",
    "target",
    "target-file",
    "var",
    "var-file",
];

/// Environment variables that add options to `plan` or `apply`.
pub(super) const OPTION_VARIABLES: &[&str] =
    &["TF_CLI_ARGS", "TF_CLI_ARGS_plan", "TF_CLI_ARGS_apply"];

/// Matches the name of a `TF_` variable that a script may set. Any occurrence other than `$NAME` or
/// `${NAME}` is assumed to be a write.
static WRITTEN_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?:^|[^${])\b(TF_[A-Za-z0-9_]+)").unwrap());

/// Matches a variable name that is computed at run time, such as `TF_VAR_$key`.
static COMPUTED_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(&format!(r#"TF_VAR_["']?[$%{{{UNKNOWN}]"#)).unwrap());

/// A `terraform` or `tofu` command that plans or applies a stack, or selects its backend or
/// workspace.
#[derive(PartialEq, Debug)]
pub struct TerraformCall {
    /// The target of each `cd` that precedes the command in the script.
    pub(super) directory_changes: Vec<String>,
    /// The value of `-chdir`, or an empty string without that option. It can contain [`UNKNOWN`].
    pub directory: String,
    pub command: TerraformCommand,
}

#[derive(Clone, PartialEq, Debug)]
pub enum TerraformCommand {
    /// `apply`, with the saved plan file if one is given.
    Apply(InputOptions, Option<String>),
    /// `plan -out=FILE`
    Plan(InputOptions, String),
    /// `init`, with its arguments.
    Init(Vec<String>),
    /// `workspace select NAME` or `workspace new NAME`.
    SelectWorkspace(String),
}

/// The command-line options and surrounding shell commands that may override a step's `env`
/// entries.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct InputOptions {
    /// The input variables set by `-var`, or by assigning `TF_VAR_NAME` in the script.
    pub variables: BTreeSet<String>,
    /// The files passed with `-var-file`.
    pub variable_files: Vec<String>,
    /// Whether the command may receive unknown options, which could set any variable.
    pub may_set_any: bool,
    /// Whether the script may set environment variables with unknown names.
    pub may_export_any: bool,
    /// Whether the script may unset `env` entries, or use them with a different workspace by
    /// setting `TF_WORKSPACE`.
    pub(super) may_change_entries: bool,
}

/// Returns a script's `init`, `plan -out`, `apply` and workspace selection commands, in order.
pub fn find_terraform_calls(script: &str) -> Vec<TerraformCall> {
    if !script.contains("terraform") && !script.contains("tofu") {
        return Vec::new();
    }
    let code = without_hash_comments(script);
    let written: Vec<_> = WRITTEN_NAME
        .captures_iter(&code)
        .map(|it| it[1].to_owned())
        .collect();
    let assigned = written
        .iter()
        .filter_map(|name| name.strip_prefix("TF_VAR_"));
    let mut options = InputOptions {
        variables: assigned.map(str::to_owned).collect(),
        variable_files: Vec::new(),
        may_set_any: written
            .iter()
            .any(|name| OPTION_VARIABLES.contains(&&**name)),
        may_export_any: COMPUTED_NAME.is_match(&code),
        may_change_entries: written.iter().any(|name| name == "TF_WORKSPACE"),
    };
    let mut directory_changes = Vec::new();
    let mut calls = Vec::new();
    for words in split_commands(script) {
        directory_changes.extend(read_directory_change(&words));
        match &*words[0] {
            "." | "source" | "eval" => options.may_export_any = true,
            "unset" => options.may_change_entries = true,
            "export" | "declare" => {
                let mut names = words.iter().filter_map(|word| word.split('=').next());
                options.may_export_any |= names.any(|name| name.contains(UNKNOWN));
            }
            _ => calls.extend(read_call(&words, &directory_changes, &options)),
        }
    }
    calls
}

/// If the command is `cd` or similar, returns its target. The target is [`UNKNOWN`] unless there is
/// exactly one argument.
pub(super) fn read_directory_change(words: &[String]) -> Option<String> {
    let is_change = matches!(
        &*words[0],
        "cd" | "pushd" | "popd" | "Set-Location" | "Push-Location"
    );
    is_change.then(|| match &words[1..] {
        [target] => target.clone(),
        _ => UNKNOWN.to_string(),
    })
}

/// Parses a command's words as a `terraform` or `tofu` invocation. `options` describes the effects
/// of the surrounding script.
fn read_call(
    words: &[String],
    directory_changes: &[String],
    options: &InputOptions,
) -> Option<TerraformCall> {
    let (program, arguments) = words.split_first()?;
    if program != "terraform" && program != "tofu" {
        return None;
    }
    let is_global = |word: &&String| word.starts_with('-');
    let global_count = arguments.iter().take_while(is_global).count();
    let (global, arguments) = arguments.split_at(global_count);
    let directory = global.iter().find_map(|word| word.strip_prefix("-chdir="));
    let (command, arguments) = arguments.split_first()?;
    let command = match &**command {
        "apply" | "plan" => read_plan_or_apply(command, arguments, options.clone())?,
        "init" => TerraformCommand::Init(arguments.to_vec()),
        "workspace" => {
            let (action, arguments) = arguments.split_first()?;
            let mut names = arguments.iter().filter(|word| !word.starts_with('-'));
            if !matches!(&**action, "select" | "new") {
                return None;
            }
            TerraformCommand::SelectWorkspace(names.next()?.clone())
        }
        _ => return None,
    };
    Some(TerraformCall {
        directory_changes: directory_changes.to_vec(),
        directory: directory.unwrap_or_default().to_owned(),
        command,
    })
}

/// Returns a command's options in order, as pairs of a name and a value. Both `-option=value` and
/// `-option value` are accepted, with one or two dashes. A flag that takes no value is paired with
/// the next word, so callers must select options by name.
pub(crate) fn list_options(words: &[String]) -> impl Iterator<Item = (&str, &str)> {
    words.iter().enumerate().filter_map(|(at, word)| {
        let option = word.strip_prefix('-')?.trim_start_matches('-');
        option
            .split_once('=')
            .or_else(|| Some((option, words.get(at + 1)?.as_str())))
    })
}

/// Returns every value that a command passes for an option such as `var-file`.
pub fn option_values<'a>(words: &'a [String], option: &'a str) -> impl Iterator<Item = &'a str> {
    list_options(words).filter_map(move |(name, value)| (name == option).then_some(value))
}

/// Parses the arguments of `plan` or `apply`. Returns `None` for `-destroy`, and for a `plan`
/// without `-out`, since its result can't be applied.
fn read_plan_or_apply(
    command: &str,
    arguments: &[String],
    mut options: InputOptions,
) -> Option<TerraformCommand> {
    let mut written_plan = None;
    let mut applied_plan = None;
    let mut arguments = arguments.iter();
    while let Some(argument) = arguments.next() {
        let Some(option) = argument.strip_prefix('-') else {
            // An expansion such as `$OPTIONS` may contain options as well as a plan file.
            options.may_set_any |= argument.starts_with(UNKNOWN);
            applied_plan = Some(argument.clone());
            continue;
        };
        let option = option.strip_prefix('-').unwrap_or(option);
        let (name, value) = match option.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None if OPTIONS_WITH_VALUE.contains(&option) => {
                (option, arguments.next().map(|it| &**it))
            }
            None => (option, None),
        };
        let value = value.unwrap_or_default();
        match name {
            "destroy" if value != "false" => return None,
            "out" => written_plan = Some(value.to_owned()),
            "var" => match value.split_once('=') {
                Some((variable, _)) if !variable.contains(UNKNOWN) => {
                    options.variables.insert(variable.trim().to_owned());
                }
                _ => options.may_set_any = true,
            },
            "var-file" => options.variable_files.push(value.to_owned()),
            name => options.may_set_any |= name.contains(UNKNOWN),
        }
    }
    Some(match command {
        "plan" => TerraformCommand::Plan(options, written_plan?),
        _ => TerraformCommand::Apply(options, applied_plan),
    })
}
