//! Implements the functions that Terragrunt adds to Terraform's, such as `find_in_parent_folders`
//! and `read_terragrunt_config`. See <https://docs.terragrunt.com/reference/hcl/functions/>.
//!
//! Any Terragrunt function that isn't implemented here evaluates to an unknown value. That includes
//! those that run a program or call a cloud API, such as `run_cmd` and `get_aws_account_id`.

use std::path::{Component, Path, PathBuf, is_separator};
use std::sync::Arc;

use gantrycd_language::eval::{EvalError, EvalResult, Value, ValueEntry, constant, encode_json};

use super::context::UnitContext;
use super::file_cache::PathEntry;
use super::output_references::ReadConfig;
use super::scope::FileScope;

type TerragruntFunction = fn(&FileScope, &[Value]) -> EvalResult;

const COMMANDS_WITH_VARIABLES: [&str; 7] = [
    "apply", "console", "destroy", "import", "plan", "push", "refresh",
];
const COMMANDS_WITH_LOCKS: [&str; 7] = [
    "apply", "destroy", "import", "plan", "refresh", "taint", "untaint",
];
const COMMANDS_WITH_INPUT: [&str; 5] = ["apply", "import", "init", "plan", "refresh"];
const PARALLEL_COMMANDS: [&str; 3] = ["apply", "plan", "destroy"];

pub(super) fn find(name: &str) -> Option<TerragruntFunction> {
    Some(match name {
        "find_in_parent_folders" => find_in_parent_folders,
        "path_relative_to_include" => |scope, arguments| {
            with_include(scope, arguments, |it| relative_value(it, &scope.directory))
        },
        "path_relative_from_include" => |scope, arguments| {
            with_include(scope, arguments, |it| relative_value(&scope.directory, it))
        },
        "get_parent_terragrunt_dir" => {
            |scope, arguments| with_include(scope, arguments, Value::path)
        }
        "get_terragrunt_dir" => |scope, _| Ok(Value::path(&scope.directory)),
        "get_original_terragrunt_dir" => |scope, _| {
            scope.context.mark_unit_specific();
            Ok(Value::path(scope.context.directory))
        },
        "get_repo_root" => |scope, _| with_repository(scope, Value::path),
        "get_path_from_repo_root" => {
            |scope, _| with_repository(scope, |it| relative_value(it, &scope.directory))
        }
        "get_path_to_repo_root" => {
            |scope, _| with_repository(scope, |it| relative_value(&scope.directory, it))
        }
        "get_env" => get_env,
        "read_terragrunt_config" => read_terragrunt_config,
        "read_tfvars_file" => read_tfvars_file,
        "mark_as_read" => |scope, arguments| mark_as_read(scope, arguments).cloned(),
        "mark_glob_as_read" => mark_glob_as_read,
        "sops_decrypt_file" => {
            |scope, arguments| mark_as_read(scope, arguments).map(|_| Value::unknown())
        }
        "get_terraform_commands_that_need_vars" => |_, _| Ok(Value::texts(COMMANDS_WITH_VARIABLES)),
        "get_terraform_commands_that_need_locking" => |_, _| Ok(Value::texts(COMMANDS_WITH_LOCKS)),
        "get_terraform_commands_that_need_input" => |_, _| Ok(Value::texts(COMMANDS_WITH_INPUT)),
        "get_terraform_commands_that_need_parallelism" => {
            |_, _| Ok(Value::texts(PARALLEL_COMMANDS))
        }
        _ => return None,
    })
}

/// Returns the relative path from one absolute directory to another, as a string value.
fn relative_value(from: &Path, to: &Path) -> Value {
    let pairs = from.components().zip(to.components());
    let common = pairs.take_while(|(a, b)| a == b).count();
    let up = from.components().skip(common).map(|_| Component::ParentDir);
    let path: PathBuf = up.chain(to.components().skip(common)).collect();
    if path.is_empty() {
        return Value::text(".");
    }
    Value::path(&path)
}

/// Calls `apply` with the first argument as a string. The result is unknown if that string isn't
/// available.
fn with_text(arguments: &[Value], apply: impl FnOnce(&str) -> EvalResult) -> EvalResult {
    match arguments.first().ok_or(EvalError)?.to_visible_text() {
        Some(text) => apply(&text),
        None => Ok(Value::unknown()),
    }
}

/// Calls `apply` with the directory of the relevant included file. Inside an included file, that is
/// the file itself. Otherwise it is the only `include`, or the one whose label is passed as an
/// argument. Without any includes, the unit's directory is used.
fn with_include(
    scope: &FileScope,
    arguments: &[Value],
    apply: impl FnOnce(&Path) -> Value,
) -> EvalResult {
    if scope.is_included {
        return Ok(apply(&scope.file_directory));
    }
    let Some(includes) = scope.includes.get() else {
        return Ok(Value::unknown());
    };
    let include = match (&includes[..], arguments) {
        ([], _) => return Ok(apply(&scope.directory)),
        ([only], _) => Some(only),
        (_, [label]) => includes
            .iter()
            .find(|it| label.as_text() == Some(&it.label)),
        _ => return Err(EvalError),
    };
    let included = include.and_then(|it| it.scope.as_ref());
    Ok(included.map_or_else(Value::unknown, |it| apply(&it.file_directory)))
}

fn with_repository(scope: &FileScope, apply: impl FnOnce(&Path) -> Value) -> EvalResult {
    let has_git = |directory: &&Path| {
        let entry = scope.context.entry(&directory.join(".git"));
        entry.is_some_and(|it| it.exists())
    };
    let repository = scope.directory.ancestors().find(has_git);
    Ok(repository.map_or_else(Value::unknown, apply))
}

fn find_in_parent_folders(scope: &FileScope, arguments: &[Value]) -> EvalResult {
    let search = |name: &str| {
        for directory in scope.directory.ancestors().skip(1) {
            // Terragrunt appends the name even if it is an absolute path.
            let mut path = directory.join(name.trim_start_matches('/'));
            if name.contains(is_separator) || name.starts_with('.') {
                path = gantrycd_base::files::normalize(&path);
            }
            match scope.context.entry(&path) {
                Some(entry) if entry.exists() => return Ok(Value::path(&path)),
                Some(_) => {}
                None => break,
            }
        }
        arguments.get(1).cloned().ok_or(EvalError)
    };
    if arguments.is_empty() {
        return search("terragrunt.hcl");
    }
    with_text(arguments, search)
}

/// Evaluates `get_env` using the environment variables that our settings define for the unit. Any
/// other variable is unknown even if the call has a default, because the real environment may set
/// it.
fn get_env(scope: &FileScope, arguments: &[Value]) -> EvalResult {
    with_text(arguments, |name| {
        let value = scope.context.environment_variable(name);
        Ok(value.map_or_else(
            || Value::unknown_of(gantrycd_language::eval::Type::Text),
            |text| scope.hide_secrets(name, Value::text(text)),
        ))
    })
}

/// Records that the unit depends on the file in the first argument, and returns that argument.
fn mark_as_read<'a>(scope: &FileScope, arguments: &'a [Value]) -> Result<&'a Value, EvalError> {
    let path = arguments.first().ok_or(EvalError)?;
    if let Some(path) = path.as_text() {
        scope.context.entry(&scope.resolve_path(path));
    }
    Ok(path)
}

/// Records the globs that the unit marks as read. The resulting list of matches is unknown, as it
/// is for `fileset` in a unit.
fn mark_glob_as_read(scope: &FileScope, arguments: &[Value]) -> EvalResult {
    let texts = arguments.iter().filter_map(Value::as_text);
    for glob in texts.filter(|text| !text.starts_with("--terragrunt-")) {
        scope.context.add_glob(scope.resolve_path(glob));
    }
    Ok(Value::unknown())
}

fn read_terragrunt_config(scope: &FileScope, arguments: &[Value]) -> EvalResult {
    with_text(arguments, |path| {
        let context = scope.context;
        let Some((path, entry)) = locate_config(scope, path) else {
            return Ok(Value::unknown());
        };
        if !entry.exists() {
            return arguments.get(1).cloned().ok_or(EvalError);
        }
        let evaluate = || evaluate_config(context, &path, &entry).unwrap_or_else(Value::unknown);
        Ok(context.read_config(&entry, evaluate))
    })
}

/// Resolves the path passed to `read_terragrunt_config`, where a directory refers to its
/// `terragrunt.hcl`. Returns `None` if the file is outside the repository.
pub(super) fn locate_config(scope: &FileScope, path: &str) -> Option<(PathBuf, Arc<PathEntry>)> {
    let mut path = scope.resolve_path(path);
    let mut entry = scope.function_entry(&path)?;
    if entry.exists() && !entry.is_file() {
        path.push("terragrunt.hcl");
        entry = scope.function_entry(&path)?;
    }
    Some((path, entry))
}

fn evaluate_config(context: &UnitContext, path: &Path, entry: &Arc<PathEntry>) -> Option<Value> {
    let file = context.shared_file(entry).filter(|it| !it.has_errors)?;
    let scope = FileScope::new(context, file, path.parent()?, None);
    scope.evaluate_locals();
    let sections = scope.merged_sections(None);
    let value = sections.to_value(&scope);
    if !sections.dependencies.is_empty() || !sections.output_references.is_empty() {
        context.add_read_config(ReadConfig {
            path: path.into(),
            dependencies: sections.dependencies,
            references: sections.output_references,
        });
    }
    Some(value)
}

fn read_tfvars_file(scope: &FileScope, arguments: &[Value]) -> EvalResult {
    with_text(arguments, |path| {
        let entry = scope.function_entry(&scope.resolve_path(path));
        if entry.as_ref().is_some_and(|it| !it.exists()) {
            return Err(EvalError);
        }
        let values = entry.map(|it| read_variables_file(scope.context, &it));
        let json = values.as_ref().and_then(encode_json);
        Ok(json.map_or_else(Value::unknown, |json| Value::text(&json)))
    })
}

/// Reads a variables file into an object, evaluating its arguments as constants. The result is
/// unknown if the file can't be read or parsed.
pub(super) fn read_variables_file(context: &UnitContext, entry: &Arc<PathEntry>) -> Value {
    let Some(file) = context.config_file(entry).filter(|it| it.is_complete()) else {
        context.add_broken_file(entry);
        return Value::unknown();
    };
    let body = file.top_level();
    let attributes = body.attributes.iter();
    let entries =
        attributes.map(|it| ValueEntry::new(&it.name.text, constant(&it.value, &file.path)));
    Value::object(entries.collect())
}
