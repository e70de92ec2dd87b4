//! Reads the `-backend-config` options that a workflow passes to `terraform init`. They determine
//! where a stack's state is stored, so `gantrycd-ls init` uses them to propose settings.
//!
//! Workflows often compute a directory and reuse the same expression in the state key, as in
//! `working-directory: live/${{ inputs.stack }}` with `-backend-config=key=${{ inputs.stack
//! }}.tfstate`. To recognize this, unknown references keep their names while they are evaluated
//! here, and the one used in the directory becomes [`COMPUTED_PATH_SEGMENTS`].

use std::path::Path;
use std::sync::LazyLock;

use gantrycd_base::files::path_text;
use gantrycd_base::text::Span;
use gantrycd_language::syntax::Expression;
use regex::{Captures, Regex};

use super::directory::join;
use super::environment_variables::EnvironmentVariables;
use super::job::to_script;
use super::shell::{UNKNOWN, split_commands};
use super::terraform_call::{TerraformCall, TerraformCommand, find_terraform_calls, option_values};
use super::text::{Contexts, TextPart, WorkflowText, evaluate};

/// A placeholder for the path segments of a directory that the workflow computes at run time. It
/// also appears in any option that uses the same expression.
pub const COMPUTED_PATH_SEGMENTS: &str = "\u{e002}";

/// Matches a placeholder created by [`name_unknown`].
static NAMED_UNKNOWN: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("\u{e000}[^\u{e001}]*\u{e001}").unwrap());

static SHELL_VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$(?:\{([A-Za-z0-9_]+)\}|([A-Za-z0-9_]+))").unwrap());

/// The `-backend-config` options of one `init` command.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct BackendOptions {
    /// The backend configuration files, relative to the directory that `init` runs in.
    pub files: Vec<String>,
    pub arguments: Vec<BackendOption>,
    /// The directory that `init` runs in, assuming every preceding `cd` takes effect. It can
    /// contain [`COMPUTED_PATH_SEGMENTS`].
    pub directory: Option<String>,
}

/// An option of the form `-backend-config=NAME=VALUE`.
#[derive(Clone, PartialEq, Debug)]
pub struct BackendOption {
    pub name: String,
    /// The value, or `None` if it's unknown. It can contain [`COMPUTED_PATH_SEGMENTS`].
    pub value: Option<String>,
    /// The number of backend files that precede this option on the command line. Files that come
    /// later override it.
    pub earlier_files: usize,
}

impl BackendOptions {
    /// Extracts the `-backend-config` options from a command's arguments.
    pub fn read(words: &[String]) -> Self {
        let mut options = Self::default();
        for text in option_values(words, "backend-config") {
            match text.split_once('=') {
                Some((name, value)) => options.arguments.push(BackendOption {
                    name: name.to_owned(),
                    value: (!value.contains(UNKNOWN)).then(|| value.to_owned()),
                    earlier_files: options.files.len(),
                }),
                None => options.files.push(text.to_owned()),
            }
        }
        options
    }

    /// Returns the files whose paths are known, apart from any [`COMPUTED_PATH_SEGMENTS`] they
    /// contain.
    pub fn known_files(&self) -> impl Iterator<Item = &String> {
        self.files.iter().filter(|file| !file.contains(UNKNOWN))
    }

    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.arguments.is_empty()
    }
}

/// Returns the options of each `init` command in a step's script, in order, including those from
/// `TF_CLI_ARGS_init`.
pub(super) fn read_init_options(
    run: &Expression,
    working_directory: Option<&Expression>,
    variables: &EnvironmentVariables,
) -> Vec<BackendOptions> {
    let text = |value| {
        to_script(&evaluate(
            value,
            variables.source,
            &NamedUnknowns(variables),
        ))
    };
    let start = working_directory.map_or_default(text);
    let further = variables.get("TF_CLI_ARGS_init");
    let further = further.map(|options| split_commands(&to_script(&options.text)).concat());
    let calls = find_terraform_calls(&expand_variables(&text(run), variables));
    let options = calls.iter().filter_map(|call| {
        let TerraformCommand::Init(words) = &call.command else {
            return None;
        };
        let words = [further.as_deref().unwrap_or_default(), words].concat();
        Some(read_call(&words, &start, call))
    });
    options.collect()
}

/// Reads the options of one `init` command whose step starts in the directory `start`. The first
/// unknown reference in the directory is replaced with [`COMPUTED_PATH_SEGMENTS`] wherever it
/// occurs, and all others with `UNKNOWN`.
fn read_call(words: &[String], start: &str, call: &TerraformCall) -> BackendOptions {
    let changes = call.directory_changes.iter().chain([&call.directory]);
    let steps: Vec<_> = [start]
        .into_iter()
        .chain(changes.map(String::as_str))
        .collect();
    let computed = steps.iter().find_map(|step| NAMED_UNKNOWN.find(step));
    let replace_names = |text: &str| {
        let marked = NAMED_UNKNOWN.replace_all(text, |name: &Captures| {
            match computed.filter(|it| *it.as_str() == name[0]) {
                Some(_) => COMPUTED_PATH_SEGMENTS.to_owned(),
                None => UNKNOWN.to_string(),
            }
        });
        marked.into_owned()
    };
    let directory = steps
        .iter()
        .try_fold(Path::new("").to_owned(), |path, step| {
            join(&path, &replace_names(step))
        });
    BackendOptions {
        directory: directory.map(|path| path_text(&path).into_owned()),
        ..BackendOptions::read(&words.iter().map(|it| replace_names(it)).collect::<Vec<_>>())
    }
}

/// Replaces each `$NAME` with the value of its `env` entry. A named placeholder is used instead if
/// the value is unknown, contains special characters, or may be reassigned by the script.
fn expand_variables(script: &str, variables: &EnvironmentVariables) -> String {
    let is_plain = |value: &String| {
        value
            .chars()
            .all(|it| it.is_alphanumeric() || " -_./:=@".contains(it))
    };
    let expanded = SHELL_VARIABLE.replace_all(script, |found: &Captures| {
        let name = found[0].trim_matches(['$', '{', '}']);
        let is_assigned = [format!("{name}="), format!("for {name} ")];
        let is_assigned = is_assigned.iter().any(|it| script.contains(it));
        let value = variables.get(name).and_then(|it| it.text.as_literal());
        let value = value.filter(|value| !is_assigned && is_plain(value));
        value.unwrap_or_else(|| name_unknown("env", name))
    });
    expanded.into_owned()
}

fn name_unknown(context: &str, name: &str) -> String {
    format!("\u{e000}{context}.{name}\u{e001}")
}

/// Resolves references as usual, but turns an unknown one into a placeholder that contains its
/// name.
struct NamedUnknowns<'a, 'b>(&'a EnvironmentVariables<'b>);

impl Contexts for NamedUnknowns<'_, '_> {
    fn resolve(&self, context: &str, names: &[&str]) -> Option<WorkflowText> {
        let known = self
            .0
            .resolve(context, names)
            .and_then(|it| it.as_literal());
        let text = known.unwrap_or_else(|| name_unknown(context, &names.join(".")));
        Some(WorkflowText {
            parts: vec![TextPart::Literal(text.into())],
            span: Span::empty_at(0),
        })
    }
}
