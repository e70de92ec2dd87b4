//! Reads a Terragrunt unit's `extra_arguments` blocks, which add command-line options and
//! environment variables to Terraform commands.
//!
//! Options such as `-var`, `-var-file` and `-backend-config` change what an apply does and where
//! its state is stored, so we need them to predict either. An option that can't be evaluated is
//! kept as `Unknown`, because it might override the others.

use std::sync::Arc;

use gantrycd_base::files::{clean_path, normalize};
use gantrycd_language::eval::{Location, Value, ValueEntry, ValueOrigin};

use crate::config::ConfigFile;

use super::context::UnitContext;
use super::root_module::RootFiles;
use super::sections::{LabeledBlock, field, may_contain_text};

/// A command-line option that sets variables for `plan` or `apply`.
#[derive(Clone, Debug)]
pub enum VariableArgument {
    File(Arc<ConfigFile>),
    /// The name and unparsed value from `-var NAME=TEXT`.
    Text(Box<str>, Value),
    /// An option that we couldn't evaluate, which may set any variable.
    Unknown,
}

/// A command-line option that takes a value.
pub(super) enum CommandOption {
    /// The option's name without leading dashes, and its value.
    Known(Box<str>, Value),
    Unknown,
}

/// Whether an `extra_arguments` block applies to any of the `wanted` commands. Returns `None` if
/// its `commands` list is missing or too incomplete to tell.
fn applies_to(block: &LabeledBlock, wanted: &[&str]) -> Option<bool> {
    let commands = field(&block.value, "commands")?;
    let is_listed = commands
        .elements()
        .iter()
        .filter_map(Value::as_text)
        .any(|name| wanted.contains(&name));
    (is_listed || commands.is_wholly_known()).then_some(is_listed)
}

/// Returns the options listed in `names` that the `extra_arguments` blocks pass to any of
/// `commands`, in command-line order.
pub(super) fn find_options(
    blocks: &[LabeledBlock],
    commands: &[&str],
    names: &[&str],
) -> Vec<CommandOption> {
    let mut found = Vec::new();
    for block in blocks {
        let options = parse_options(block, names);
        match applies_to(block, commands) {
            Some(true) => found.extend(options),
            None if !options.is_empty() => found.push(CommandOption::Unknown),
            _ => {}
        }
    }
    found
}

fn parse_options(block: &LabeledBlock, names: &[&str]) -> Vec<CommandOption> {
    let Some(arguments) = field(&block.value, "arguments") else {
        return Vec::new();
    };
    let mut options: Vec<_> = (!arguments.is_known())
        .then_some(CommandOption::Unknown)
        .into_iter()
        .collect();
    let mut words = arguments.elements().iter();
    while let Some(word) = words.next() {
        let Some(text) = word.as_text() else {
            options.push(CommandOption::Unknown);
            continue;
        };
        let option = text.trim_start_matches('-');
        // Terragrunt splits an argument such as `-var a=b` at the space.
        let (name, value) = match option.split_once(['=', ' ']) {
            Some((name, value)) => (name, Some(with_text(word, value))),
            None => (option, None),
        };
        if names.contains(&name) && text.starts_with('-') {
            let value = value.or_else(|| words.next().cloned());
            options.extend(value.map(|value| CommandOption::Known(name.into(), value)));
        }
    }
    options
}

/// Creates a string value for `part`, a substring of `whole`, keeping the source location and marks
/// of `whole`.
pub(super) fn with_text(whole: &Value, part: &str) -> Value {
    let origin = whole.origin.clone();
    Value {
        origin: origin.map(|it| ValueOrigin::computed(it.location)),
        ..Value::text(part).with_marks(whole.marks)
    }
}

/// Reads a file whose path is passed on the command line. Returns `Some(None)` if the file
/// definitely doesn't exist, and `None` if its path or contents are unknown.
pub(super) fn read_passed_file(
    context: &UnitContext,
    files: &RootFiles,
    path: &Value,
) -> Option<Option<Arc<ConfigFile>>> {
    let path = path.as_text()?;
    if let Some(file) = files.get(&clean_path(path)) {
        return file.clone().map(Some);
    }
    // Any other relative path would be resolved inside Terragrunt's cache, so we can't follow it.
    let path = Some(std::path::Path::new(path)).filter(|it| it.is_absolute())?;
    let entry = context.entry(&normalize(path))?;
    if !entry.exists() {
        return Some(None);
    }
    context.config_file(&entry).map(Some)
}

/// Returns the options that set variables for `plan` or `apply`. Later entries override earlier
/// ones.
pub(super) fn find_variable_arguments(
    context: &UnitContext,
    files: &RootFiles,
    blocks: &[LabeledBlock],
    environment: &Value,
) -> Vec<VariableArgument> {
    let read = |path: &Value, is_required: bool| match read_passed_file(context, files, path) {
        Some(Some(file)) => Some(VariableArgument::File(file)),
        Some(None) if !is_required => None,
        _ => Some(VariableArgument::Unknown),
    };
    // Terraform inserts the options from these environment variables before all others.
    let sets_variables = |variable: &ValueEntry| {
        ["TF_CLI_ARGS", "TF_CLI_ARGS_plan", "TF_CLI_ARGS_apply"].contains(&&*variable.key)
            && may_contain_text(&variable.value, "-var")
    };
    let has_more = environment.entries().iter().any(sets_variables);
    let mut found: Vec<_> = has_more
        .then_some(VariableArgument::Unknown)
        .into_iter()
        .collect();
    for block in blocks {
        let applies = applies_to(block, &["plan", "apply"]);
        if applies == Some(false) {
            continue;
        }
        let mut own: Vec<_> = parse_options(block, &["var", "var-file"])
            .into_iter()
            .filter_map(|option| match option {
                CommandOption::Known(name, path) if *name == *"var-file" => read(&path, true),
                CommandOption::Known(_, pair) => Some(parse_assignment(&pair)),
                CommandOption::Unknown => Some(VariableArgument::Unknown),
            })
            .collect();
        for (list, is_required) in [("required_var_files", true), ("optional_var_files", false)] {
            let Some(paths) = field(&block.value, list) else {
                continue;
            };
            own.extend((!paths.is_known()).then_some(VariableArgument::Unknown));
            own.extend(
                paths
                    .elements()
                    .iter()
                    .filter_map(|it| read(it, is_required)),
            );
        }
        match applies {
            None if !own.is_empty() => found.push(VariableArgument::Unknown),
            _ => found.extend(own),
        }
    }
    found
}

fn parse_assignment(pair: &Value) -> VariableArgument {
    match pair.as_text().and_then(|text| text.split_once('=')) {
        Some((name, text)) => VariableArgument::Text(name.into(), with_text(pair, text)),
        None => VariableArgument::Unknown,
    }
}

/// Returns the environment variables that Terraform sees during `plan` or `apply`, as an object.
/// Each block's `env_vars` overrides the `TF_*` variables from our settings, which use `location`
/// as their origin.
pub(super) fn find_environment(
    context: &UnitContext,
    blocks: &[LabeledBlock],
    location: &Location,
) -> Value {
    let given = context
        .environment()
        .into_iter()
        .filter(|(name, _)| name.starts_with("TF_"))
        .map(|(name, text)| {
            let origin = ValueOrigin::computed(location.clone());
            ValueEntry::new(name, Value::text(text).with_origin(origin))
        });
    let mut entries: Vec<_> = given.into_iter().collect();
    let mut may_have_more = false;
    for block in blocks {
        let applies = applies_to(block, &["plan", "apply"]);
        let Some(variables) = field(&block.value, "env_vars") else {
            continue;
        };
        if applies == Some(false) {
            continue;
        }
        if !variables.is_known() {
            may_have_more = true;
            entries.clear();
        }
        entries.extend(variables.entries().iter().map(|entry| match applies {
            Some(_) => entry.clone(),
            None => entry.with_value(Value::unknown()),
        }));
    }
    if may_have_more {
        return Value::partial(entries, true);
    }
    Value::object(entries)
}
