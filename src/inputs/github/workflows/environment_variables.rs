//! Works out which environment variables a GitHub Actions step sees, since `TF_VAR_NAME` and
//! `TF_WORKSPACE` affect what Terraform applies.
//!
//! A variable comes from the `env` of the step, the job or the workflow, in that order of
//! precedence. An earlier step can also set one by writing to `$GITHUB_ENV`, which overrides the
//! job and the workflow. Those values are treated as unknown.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_base::text::{Source, Span, without_hash_comments};
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::InputValue;
use super::matrix::MatrixRun;
use super::text::{Contexts, WorkflowText, evaluate};

/// Matches an `echo` or `printf` of `NAME=value` or `NAME<<DELIMITER`, the two formats that
/// `$GITHUB_ENV` accepts. The first group captures the name, and the second the delimiter of a
/// multiline value.
static ECHO_TO_GITHUB_ENV: LazyLock<Regex> = LazyLock::new(|| {
    let command = r"(?:^|\bthen|\belse|&&|\|\|)\s*(?:echo|printf)\s+";
    Regex::new(&format!(
        r#"{command}["']?([A-Za-z_]\w*)(?:=|<<([^\s"']+))"#
    ))
    .unwrap()
});

/// Matches action inputs which suggest that the action exports arbitrary variables, such as
/// `toJSON(secrets)`.
static EXPORTED_CONTEXT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)tojson\(\s*(vars|secrets|inputs|matrix|needs\.)|\bTF_VAR_\b|exportVariable")
        .unwrap()
});

/// Matches the name of a third-party action that probably sets environment variables, such as
/// `owner/dotenv@v1`.
static EXPORTING_ACTION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?i)^\w.*[/_-](dot|dir|set)?env(vars?|file)?[/_@-]").unwrap());

/// The environment variables available to one step. `step`, `job` and `workflow` are the `env`
/// maps, in order of precedence.
#[derive(Clone, Copy)]
pub(super) struct EnvironmentVariables<'a> {
    pub(super) source: &'a Source,
    pub(super) matrix: &'a MatrixRun<'a>,
    pub(super) earlier_steps: &'a EarlierSteps,
    pub(super) step: Option<&'a Expression>,
    pub(super) job: Option<&'a Expression>,
    pub(super) workflow: Option<&'a Expression>,
    /// Set when expanding the expressions in a string exceeds the size limit.
    pub(super) has_long_text: &'a Cell<bool>,
}

impl<'a> EnvironmentVariables<'a> {
    /// Returns a variable's value, or `None` if it's neither in an `env` map nor set by name in an
    /// earlier step.
    pub(super) fn get(&self, name: &str) -> Option<InputValue> {
        if let Some(value) = self.step.and_then(|entries| entries.get(name)) {
            // Expressions in a step's `env` can't see the other entries of the same map.
            let outer = Self {
                step: None,
                ..*self
            };
            return Some(InputValue {
                text: evaluate(value, self.source, &outer),
                // A value copied from `env.NAME` was evaluated at the job or workflow level.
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

    /// Returns the names of all variables from the `env` maps and from earlier steps.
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

/// Resolves references in a job-level or workflow-level `env`, where `matrix` is the only context
/// we can evaluate.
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

/// The environment variables that a job's earlier steps may have set for later ones. Their values
/// aren't tracked.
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
                    // Skip the multiline value. If its delimiter never appears, we can't tell what
                    // else is written.
                    self.may_set_any |= !lines.any(|line| line.contains(delimiter.as_str()));
                }
            } else {
                self.may_set_any = true;
                self.add_terraform_names(script);
            }
        }
    }

    /// Records the variables that a step's action may set. Some actions export the contents of a
    /// file, the variables named in their inputs, or an entire context.
    pub(super) fn add_action(&mut self, step: &Expression, source: &Source) {
        let action = step.get("uses").and_then(Expression::literal);
        self.may_set_any |= action.is_some_and(|(name, _)| EXPORTING_ACTION.is_match(name));
        if let Some(inputs) = step.get("with").map(|it| source.slice(it.span)) {
            let inputs = &*without_hash_comments(inputs);
            self.may_set_any |= EXPORTED_CONTEXT.is_match(inputs);
            self.add_terraform_names(inputs);
        }
    }

    /// Records every word that starts with `TF_` as a variable that may be set. References such as
    /// `env.TF_DIR` and `$TF_DIR` are skipped because they only read the variable.
    fn add_terraform_names(&mut self, text: &str) {
        let words = text.split(|letter: char| !letter.is_alphanumeric() && !"_.$".contains(letter));
        self.names.extend(
            words
                .filter(|word| word.starts_with("TF_"))
                .map(str::to_owned),
        );
    }
}

/// Returns the lines that mention `GITHUB_ENV`. For a group of the form `{ … } >> $GITHUB_ENV`,
/// returns the lines between the braces instead.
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
