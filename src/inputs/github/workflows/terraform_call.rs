//! Finds the `terraform` and `tofu` commands in a shell script, such as a workflow's `run` step,
//! and parses the options that determine which stack is applied and with which variables.

use std::collections::BTreeSet;

use super::UnknownSource;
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

/// A `terraform` or `tofu` command.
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
    /// A command that neither applies a stack nor prepares an apply.
    Other,
}

/// The command-line options and surrounding shell commands that may override a step's `env`
/// entries.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct InputOptions {
    /// The input variables set by `-var`.
    pub variables: BTreeSet<String>,
    /// The files passed with `-var-file`.
    pub variable_files: Vec<String>,
    pub unknown_sources: BTreeSet<UnknownSource>,
}

/// Returns a script's `terraform` and `tofu` commands, in order.
pub fn find_terraform_calls(script: &str) -> Vec<TerraformCall> {
    if !script.contains("terraform") && !script.contains("tofu") {
        return Vec::new();
    }
    let mut options = InputOptions::default();
    let mut directory_changes = Vec::new();
    let mut calls = Vec::new();
    for words in split_commands(script) {
        directory_changes.extend(read_directory_change(&words));
        if may_change_environment(&words) {
            options.unknown_sources.insert(UnknownSource::Environment);
        }
        calls.extend(read_call(&words, &directory_changes, &options));
    }
    calls
}

/// Whether a command may change environment variables that it doesn't name, like `source .env`.
fn may_change_environment(words: &[String]) -> bool {
    let mut names = words.iter().filter_map(|word| word.split('=').next());
    match &*words[0] {
        "." | "source" | "eval" => true,
        "export" | "declare" | "unset" => names.any(|name| name.contains(UNKNOWN)),
        _ => false,
    }
}

/// If the command is `cd` or similar, returns its target. The target is [`UNKNOWN`] unless there is
/// exactly one argument.
fn read_directory_change(words: &[String]) -> Option<String> {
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
    let mut operands = arguments.iter().filter(|word| !word.starts_with('-'));
    let command = match (&**command, operands.next().map(String::as_str)) {
        ("apply" | "plan", _) => read_plan_or_apply(command, arguments, options.clone()),
        ("init", _) => Some(TerraformCommand::Init(arguments.to_vec())),
        ("workspace", Some("select" | "new")) => operands
            .next()
            .cloned()
            .map(TerraformCommand::SelectWorkspace),
        _ => None,
    };
    Some(TerraformCall {
        directory_changes: directory_changes.to_vec(),
        directory: directory.unwrap_or_default().to_owned(),
        command: command.unwrap_or(TerraformCommand::Other),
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
            if argument.starts_with(UNKNOWN) {
                options.unknown_sources.insert(UnknownSource::Options);
            }
            applied_plan = Some(argument.clone());
            continue;
        };
        let option = option.trim_prefix('-');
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
                _ => {
                    _ = options
                        .unknown_sources
                        .insert(UnknownSource::ComputedValues)
                }
            },
            "var-file" => options.variable_files.push(value.to_owned()),
            name if name.contains(UNKNOWN) => {
                options.unknown_sources.insert(UnknownSource::Options);
            }
            _ => {}
        }
    }
    Some(match command {
        "plan" => TerraformCommand::Plan(options, written_plan?),
        _ => TerraformCommand::Apply(options, applied_plan),
    })
}
