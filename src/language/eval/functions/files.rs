//! Terraform's file system and template functions, such as `file`, `fileset`, `dirname` and
//! `templatefile`.
//!
//! All file access goes through the `Scope`. A file that can't be found yields an unknown value,
//! because it may be generated before Terraform runs. Reading it is only an error if the scope is
//! certain that it will still be missing.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::clean_path;
use globset::GlobBuilder;

use super::*;
use crate::eval::budget::BYTES_PER_STEP;
use crate::eval::set::build_set;

const PATH: ValueSpec = TEXT.allow(UNKNOWN | SENSITIVE);

/// The number of budget steps charged for opening a file.
const STEPS_PER_FILE: usize = 20;

/// The size in bytes of the largest file that we hash or encode. Configurations often hash large
/// archives or thousands of assets, which must not exhaust the stack's budget.
const MAX_ENCODED_FILE: usize = 64 * 1024;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("abspath", &[TEXT], TEXT, |evaluator, args| {
        let path = Path::new(text(&args[0])?);
        let absolute = match evaluator.scope.working_directory() {
            _ if path.has_root() => Value::path(path),
            Some(directory) => Value::path(&directory.join(path)),
            None => Value::unknown(),
        };
        let clean = absolute.as_text().map(clean_path);
        Ok(clean.map_or(absolute, |path| Value::text(&path)))
    }),
    fixed("basename", &[TEXT], TEXT, |_, args| {
        let path = text(&args[0])?;
        let name = path.trim_end_matches('/').rsplit('/').next();
        Ok(Value::text(match name.unwrap_or_default() {
            "" if path.is_empty() => ".",
            "" => "/",
            name => name,
        }))
    }),
    fixed("dirname", &[TEXT], TEXT, |_, args| {
        let path = text(&args[0])?;
        let end = path.rfind('/').map_or(0, |slash| slash + 1);
        Ok(Value::text(&clean_path(&path[..end])))
    }),
    fixed("file", &[PATH], TEXT, |evaluator, args| {
        let content = match read_file(evaluator, &args[0])? {
            Some(bytes) => {
                let content = std::str::from_utf8(&bytes).map_err(|_| EvalError)?;
                evaluator.file_content(text(&args[0])?, content)
            }
            None => Value::unknown_of(Type::Text),
        };
        Ok(content.with_marks(args[0].marks))
    }),
    fixed("fileexists", &[PATH], BOOL, |evaluator, args| {
        let exists = match non_home_path(&args[0]) {
            Some(path) if evaluator.scope.has_file(path) => Value::bool(true),
            Some(path) if evaluator.scope.lacks_file(path) => Value::bool(false),
            _ => Value::unknown_of(Type::Bool),
        };
        Ok(exists.with_marks(args[0].marks))
    }),
    fixed("fileset", &[TEXT, TEXT], ANY, |evaluator, args| {
        let files = find_files(evaluator, text(&args[0])?, text(&args[1])?);
        Ok(files.unwrap_or_else(|| Value::unknown_of(Type::set(Type::Text))))
    }),
    fixed("pathexpand", &[TEXT], TEXT, |it, args| {
        or_unknown(it, non_home_path(&args[0]).map(Value::text))
    }),
    fixed("templatestring", &[TEXT, ANY], TEXT, |evaluator, args| {
        let rendered = evaluator.render(text(&args[0])?, "", &args[1])?;
        // Terraform and OpenTofu behave differently if the result isn't a string.
        Ok(rendered
            .as_text()
            .map_or_else(|| evaluator.unsupported(), Value::text))
    }),
    fixed(
        "templatefile",
        &[PATH, ANY.allow(SENSITIVE | UNKNOWN)],
        ANY,
        |evaluator, args| {
            let (variables, marks) = args[1].split_marks();
            let rendered = match (read_file(evaluator, &args[0])?, args[0].as_text()) {
                (Some(bytes), Some(path)) => {
                    let template = std::str::from_utf8(&bytes).map_err(|_| EvalError)?;
                    evaluator.render(template, path, &variables)?
                }
                _ => Value::unknown(),
            };
            Ok(rendered.with_marks(marks | args[0].marks))
        },
    ),
];

/// Implements `fileset`. Returns `None` (unknown) for an unsupported pattern or an unavailable
/// listing, and also if nothing matches, since the files may be created before Terraform runs.
fn find_files(evaluator: &Evaluator<'_>, directory: &str, pattern: &str) -> Option<Value> {
    const WILDCARDS: [char; 4] = ['*', '?', '[', '{'];
    if directory.contains(WILDCARDS)
        || clean_path(pattern) != pattern
        || pattern.starts_with(['/', '.'])
    {
        return None;
    }
    let glob = GlobBuilder::new(pattern).literal_separator(true).build();
    let glob = glob.ok()?.compile_matcher();
    // Matches can only be below the literal directory prefix that precedes the first wildcard.
    let literal = pattern.split(WILDCARDS).next()?;
    let (prefix, rest) = pattern.split_at(literal.rfind('/').map_or(0, |slash| slash + 1));
    let depth = if rest.contains("**") {
        usize::MAX
    } else {
        rest.split('/').count()
    };
    let start = format!("{}/{prefix}", clean_path(directory));
    let paths = evaluator.scope.files_below(&start, depth)?;
    if !evaluator.reserve_values(paths.len()) {
        return None;
    }
    let paths = paths.into_iter().map(|path| format!("{prefix}{path}"));
    let files: Vec<_> = paths
        .filter(|it| glob.is_match(it))
        .map(|it| Value::text(&it))
        .collect();
    (!files.is_empty()).then(|| build_set(Type::Text, files).into())
}

/// Reads the file at `path` through the scope. Returns `None` if the path or contents are unknown
/// or a limit is exceeded, and an error if the file is certainly missing.
pub(super) fn read_file(
    evaluator: &Evaluator<'_>,
    path: &Value,
) -> Result<Option<Arc<[u8]>>, EvalError> {
    let Some(path) = non_home_path(path) else {
        return Ok(None);
    };
    if evaluator.scope.lacks_file(path) {
        return Err(EvalError);
    }
    let bytes = evaluator.scope.file(path);
    Ok(bytes.filter(|it| evaluator.spend_steps(STEPS_PER_FILE + it.len() / BYTES_PER_STEP)))
}

/// Applies `encode`, a hash or encoding function, to the file named by the first argument. The
/// result is unknown for files larger than [`MAX_ENCODED_FILE`].
pub(super) fn encode_file(
    evaluator: &Evaluator<'_>,
    args: &[Value],
    encode: fn(&[u8]) -> String,
) -> EvalResult {
    let size = non_home_path(&args[0]).and_then(|path| evaluator.scope.file_size(path));
    if size.is_none_or(|size| size > MAX_ENCODED_FILE) {
        return Ok(evaluator.unsupported());
    }
    let bytes = read_file(evaluator, &args[0])?;
    let encoded =
        bytes.map(|bytes| Value::text(&encode(&bytes)).with_marks(evaluator.file_mark(&bytes)));
    or_unknown(evaluator, encoded)
}

/// Returns a path argument as a string, or `None` if it is unknown or starts with `~`. The home
/// directory depends on who runs Terraform.
fn non_home_path(path: &Value) -> Option<&str> {
    path.as_text().filter(|path| !path.starts_with('~'))
}
