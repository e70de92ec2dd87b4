//! The environment variables of a step.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_base::text::{Source, Span, without_hash_comments};
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::InputValue;
use super::matrix::MatrixRun;
use super::text::{Contexts, WorkflowText, evaluate};

/// A command that sets a named environment variable for the later steps of the job.
/// The second group is the delimiter of a value with several lines.
static ECHO_TO_GITHUB_ENV: LazyLock<Regex> = LazyLock::new(|| {
    let command = r"(?:^|\bthen|\belse|&&|\|\|)\s*(?:echo|printf)\s+";
    Regex::new(&format!(
        r#"{command}["']?([A-Za-z_]\w*)(?:=|<<([^\s"']+))"#
    ))
    .unwrap()
});

/// Inputs of an action that may export a whole context.
static EXPORTED_CONTEXT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)tojson\(\s*(vars|secrets|inputs|matrix|needs\.)|\bTF_VAR_\b|exportVariable")
        .unwrap()
});

/// Matches the name of an action in another repository if the name suggests that it sets
/// environment variables.
static EXPORTING_ACTION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?i)^\w.*[/_-](dot|dir|set)?env(vars?|file)?[/_@-]").unwrap());

/// The `env` entries that a step can use, the strongest first.
#[derive(Clone, Copy)]
pub(super) struct EnvironmentVariables<'a> {
    pub(super) source: &'a Source,
    pub(super) matrix: &'a MatrixRun<'a>,
    pub(super) earlier_steps: &'a EarlierSteps,
    pub(super) step: Option<&'a Expression>,
    pub(super) job: Option<&'a Expression>,
    pub(super) workflow: Option<&'a Expression>,
    /// Set if a text is too long.
    pub(super) has_long_text: &'a Cell<bool>,
}

impl<'a> EnvironmentVariables<'a> {
    /// The value of a variable. `None` if neither an `env` nor an earlier step names it.
    pub(super) fn get(&self, name: &str) -> Option<InputValue> {
        if let Some(value) = self.step.and_then(|entries| entries.get(name)) {
            // expressions in `env` see only the outer variables
            let outer = Self {
                step: None,
                ..*self
            };
            return Some(InputValue {
                text: evaluate(value, self.source, &outer),
                // `env.NAME` was evaluated for the job or the workflow
                is_of_step: !self.source.slice(value.span).contains("env."),
            });
        }
        let mut outer = [self.job, self.workflow].into_iter().flatten();
        let text = match outer.find_map(|entries| entries.get(name)) {
            _ if self.earlier_steps.names.contains(name) => {
                WorkflowText::unknown(Span::empty_at(0))
            }
            Some(value) if self.earlier_steps.may_set_any => WorkflowText::unknown(value.span),
            value => evaluate(value?, self.source, &MatrixContext(*self)),
        };
        Some(InputValue {
            text,
            is_of_step: false,
        })
    }

    /// The names of all variables.
    pub(super) fn names(&self) -> BTreeSet<&'a str> {
        let all = [self.step, self.job, self.workflow].into_iter().flatten();
        let entries = all.flat_map(Expression::entries);
        entries
            .filter_map(|entry| Some(entry.key.literal()?.0))
            .chain(self.earlier_steps.names.iter().map(String::as_str))
            .collect()
    }
}

impl Contexts for EnvironmentVariables<'_> {
    fn resolve(&self, context: &str, names: &[&str]) -> Option<WorkflowText> {
        match (context, names) {
            ("env", [name]) => Some(self.get(name)?.text),
            _ => MatrixContext(*self).resolve(context, names),
        }
    }

    fn report_long_text(&self) {
        self.has_long_text.set(true);
    }
}

/// The contexts in `env` of a job or a workflow.
struct MatrixContext<'a>(EnvironmentVariables<'a>);

impl Contexts for MatrixContext<'_> {
    fn resolve(&self, context: &str, names: &[&str]) -> Option<WorkflowText> {
        let variables = &self.0;
        let is_matrix = context == "matrix";
        is_matrix.then(|| variables.matrix.resolve(names, variables.source))?
    }

    fn report_long_text(&self) {
        self.0.report_long_text();
    }
}

/// The variables that earlier steps of a job may have set for the later ones.
#[derive(Clone, Default)]
pub(super) struct EarlierSteps {
    names: BTreeSet<String>,
    pub(super) may_set_any: bool,
}

impl EarlierSteps {
    pub(super) fn merge(&mut self, other: &Self) {
        self.names.extend(other.names.iter().cloned());
        self.may_set_any |= other.may_set_any;
    }

    pub(super) fn add_script(&mut self, script: &str) {
        let script = &*without_hash_comments(script);
        let mut lines = lines_writing_github_env(script).into_iter();
        while let Some(line) = lines.next() {
            let echoes: Vec<_> = ECHO_TO_GITHUB_ENV.captures_iter(line).collect();
            if let Some(last) = echoes.last() {
                self.names
                    .extend(echoes.iter().map(|echo| echo[1].to_owned()));
                self.add_terraform_names(line);
                if let Some(delimiter) = last.get(2) {
                    // skips the value
                    self.may_set_any |= !lines.any(|line| line.contains(delimiter.as_str()));
                }
            } else {
                self.may_set_any = true;
                self.add_terraform_names(script);
            }
        }
    }

    /// Adds the variables that the action of a step may set. Some actions export a file, the
    /// variables that their inputs name, or a whole context.
    pub(super) fn add_action(&mut self, step: &Expression, source: &Source) {
        let action = step.get("uses").and_then(Expression::literal);
        self.may_set_any |= action.is_some_and(|(name, _)| EXPORTING_ACTION.is_match(name));
        if let Some(inputs) = step.get("with").map(|it| source.slice(it.span)) {
            let inputs = &*without_hash_comments(inputs);
            self.may_set_any |= EXPORTED_CONTEXT.is_match(inputs);
            self.add_terraform_names(inputs);
        }
    }

    /// Adds the words that start with `TF_`. References such as `env.TF_DIR` only read.
    fn add_terraform_names(&mut self, text: &str) {
        let words = text.split(|letter: char| !letter.is_alphanumeric() && !"_.$".contains(letter));
        self.names.extend(
            words
                .filter(|word| word.starts_with("TF_"))
                .map(str::to_owned),
        );
    }
}

/// The lines that name `GITHUB_ENV`. For `{ … } >> $GITHUB_ENV`, the lines between the braces.
fn lines_writing_github_env(script: &str) -> Vec<&str> {
    let lines = script.lines().map(str::trim);
    let lines: Vec<_> = lines.filter(|line| !line.is_empty()).collect();
    let mut writing = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        if line.contains("GITHUB_ENV") {
            match lines[..index].iter().rposition(|line| *line == "{") {
                Some(start) if line.starts_with('}') => writing.extend(&lines[start + 1..index]),
                _ => writing.push(*line),
            }
        }
    }
    writing
}
