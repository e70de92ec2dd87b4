//! Reads the options `-backend-config` of `init`, for the settings that `gantrycd-ls init` proposes.
//!
//! Many workflows compute a directory, and use the same expression in the key of its state. So an
//! unknown reference keeps its name here.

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

/// Stands for the steps of a directory that the workflow computes.
pub const COMPUTED_STEPS: &str = "\u{e002}";

/// Matches the result of [`name_unknown`].
static NAMED_UNKNOWN: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("\u{e000}[^\u{e001}]*\u{e001}").unwrap());

static SHELL_VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$(?:\{([A-Za-z0-9_]+)\}|([A-Za-z0-9_]+))").unwrap());

/// The options `-backend-config` of one call of `init`.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct BackendOptions {
    /// Relative to the directory of the call.
    pub files: Vec<String>,
    pub arguments: Vec<BackendOption>,
    /// The directory of the call if each `cd` has an effect. It can contain [`COMPUTED_STEPS`].
    pub directory: Option<String>,
}

/// `-backend-config=NAME=VALUE`
#[derive(Clone, PartialEq, Debug)]
pub struct BackendOption {
    pub name: String,
    /// `None` if it is unknown. It can contain [`COMPUTED_STEPS`].
    pub value: Option<String>,
    /// The number of files before it. The later files override it.
    pub earlier_files: usize,
}

impl BackendOptions {
    /// Reads the options among the words of a command.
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

    /// The files with a known path. It can contain [`COMPUTED_STEPS`].
    pub fn known_files(&self) -> impl Iterator<Item = &String> {
        self.files.iter().filter(|file| !file.contains(UNKNOWN))
    }

    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.arguments.is_empty()
    }
}

/// The options of each `init` in the script of a step, in order.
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
    let start = working_directory.map(text).unwrap_or_default();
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
                Some(_) => COMPUTED_STEPS.to_owned(),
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

/// Replaces `$NAME` with the value of its `env` entry, unless the script may change it.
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

/// Resolves an unknown reference to a text with its name.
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
