//! Works out which environment variables a GitHub Actions step sees, since `TF_VAR_NAME` and
//! `TF_WORKSPACE` affect what Terraform applies.
//!
//! A variable comes from the `env` of the step, the job or the workflow, in that order of
//! precedence. An earlier step can also set one by writing to `$GITHUB_ENV`, which overrides the
//! job and the workflow. Those values are treated as unknown.

use std::collections::BTreeSet;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::Expression;

use super::InputValue;
use super::matrix::MatrixRun;
use super::mentions::MentionedInputs;
use super::text::{Contexts, WorkflowText, evaluate};

/// The environment variables available to one step. `step`, `job` and `workflow` are the `env`
/// maps, in order of precedence.
#[derive(Clone, Copy)]
pub(super) struct EnvironmentVariables<'a> {
    pub(super) source: &'a Source,
    pub(super) matrix: &'a MatrixRun<'a>,
    pub(super) earlier_steps: &'a MentionedInputs,
    pub(super) step: Option<&'a Expression>,
    pub(super) job: Option<&'a Expression>,
    pub(super) workflow: Option<&'a Expression>,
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
        let sources = &self.earlier_steps.unknown_sources;
        let may_set_any = sources.iter().any(|it| !it.overrides_files());
        let mut outer = [self.job, self.workflow].into_iter().flatten();
        let text = match outer.find_map(|entries| entries.get(name)) {
            _ if self.earlier_steps.environment.contains(name) => {
                WorkflowText::unknown(Span::empty_at(0))
            }
            Some(value) if may_set_any => WorkflowText::unknown(value.span),
            value => evaluate(value?, self.source, &(self.matrix, self.source)),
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
            .chain(self.earlier_steps.environment.iter().map(|name| &**name))
            .collect()
    }
}

impl Contexts for EnvironmentVariables<'_> {
    fn resolve(&self, context: &str, names: &[&str]) -> Option<WorkflowText> {
        match (context, names) {
            ("env", [name]) => Some(self.get(name)?.text),
            _ => (self.matrix, self.source).resolve(context, names),
        }
    }
}

/// Resolves references in a job-level or workflow-level `env`, where `matrix` is the only context
/// we can evaluate.
impl Contexts for (&MatrixRun<'_>, &Source) {
    fn resolve(&self, context: &str, names: &[&str]) -> Option<WorkflowText> {
        let (matrix, source) = *self;
        (context == "matrix").then(|| matrix.resolve(names, source))?
    }
}
