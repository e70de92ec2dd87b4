//! Works out the values that GitHub Actions workflows pass to a stack's input variables, so that
//! the stack can be evaluated the way CI applies it.
//!
//! For example, a step that applies the stack with `TF_VAR_region: ${{ vars.REGION }}` sets
//! `var.region` to the value of `REGION` declared in the GitHub settings file. A value is known
//! only if every step that may apply the stack is certain to pass the same one. Variables set
//! through `-var` or `-var-file` are recorded as unknown.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::normalize;
use gantrycd_language::eval::{Location, ReferenceStep, ValueOrigin};

use crate::config::ConfigFile;

use super::repository::{DeclaredVariable, GithubRepository};
use super::scope::SettingScope;
use super::workflows::{
    InputValue, JobEnvironment, SelectedWorkspace, StackApply, TextPart, UnknownSource,
};

/// A stack, described in the terms that a workflow step can use to select it.
pub struct AppliedStack<'a> {
    /// The absolute path of the stack's directory.
    pub(crate) directory: &'a Path,
    /// The stack's Terraform workspace.
    pub(crate) workspace: &'a str,
    pub(crate) siblings: SiblingStacks,
}

/// Whether other stacks share a stack's directory. If so, a step's working directory isn't enough
/// to tell which stack it applies.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SiblingStacks {
    None,
    /// The other stacks all use different Terraform workspaces.
    OtherWorkspaces,
    /// Another stack uses the same Terraform workspace, but a different state.
    SameWorkspace,
}

/// The input variables that workflows set for one stack.
#[derive(Default)]
pub(crate) struct WorkflowInputs {
    /// The value and origin of each `TF_VAR_NAME`, by variable name, or `None` if the value is
    /// unknown. `.tfvars` files take precedence over these.
    pub entries: BTreeMap<Box<str>, Option<(String, ValueOrigin)>>,
    /// The variables set through `-var-file`. Their values are unknown unless the stack's
    /// `var_files` setting supplies them.
    pub set_by_files: BTreeSet<Box<str>>,
    /// The variables set through `-var`. These take precedence over all `.tfvars` files, and their
    /// values are unknown.
    pub overridden: BTreeSet<Box<str>>,
    /// The unknown sources of the steps that may apply the stack.
    pub unknown_sources: BTreeSet<UnknownSource>,
    /// Whether a Terraform command that we couldn't trace, such as one run by an action, may set
    /// arbitrary variables. The command may also be meant for another stack.
    pub may_have_untraced_inputs: bool,
}

impl StackApply {
    /// Whether this step applies `stack`, given that the step may run in the stack's directory.
    /// Returns `None` if that is uncertain.
    pub fn applies_to(&self, stack: &AppliedStack) -> Option<bool> {
        match (&self.workspace, stack.siblings) {
            // A directory's only stack may also represent a workspace whose state we don't have.
            (SelectedWorkspace::Named(name), SiblingStacks::None) if name != stack.workspace => {
                None
            }
            (SelectedWorkspace::Named(name), _) if name != stack.workspace => Some(false),
            (SelectedWorkspace::Named(_), SiblingStacks::None | SiblingStacks::OtherWorkspaces)
            | (SelectedWorkspace::Unselected, SiblingStacks::None) => {
                self.is_directory_known.then_some(true)
            }
            _ => None,
        }
    }
}

impl GithubRepository {
    /// Combines the inputs from all steps that may apply `stack`. `find_file` looks up a `.tfvars`
    /// file by its absolute path. If the stack `has_var_files`, only visible overrides are included.
    pub(crate) fn inputs<'f>(
        &self,
        stack: &AppliedStack,
        has_var_files: bool,
        find_file: impl Fn(&Path) -> Option<&'f Arc<ConfigFile>>,
    ) -> WorkflowInputs {
        let mut inputs = WorkflowInputs::default();
        let is_relevant = |source: &UnknownSource| source.is_visible() || !has_var_files;
        let steps = self.possible_steps(stack);
        let has_certain_step = (steps.iter())
            .any(|(_, step)| !step.may_be_skipped && step.applies_to(stack).is_some());
        let has_unknown_options =
            (steps.iter()).any(|(_, step)| step.unknown_sources.contains(&UnknownSource::Options));
        if !has_certain_step || has_unknown_options {
            // A script or action may apply the stack, save its plan or choose its options, with any
            // input that its job mentions.
            for mentioned in self.mentioned(stack.directory) {
                let names = mentioned.exported_variables();
                inputs.entries.extend(names.map(|name| (name.into(), None)));
                inputs
                    .overridden
                    .extend(mentioned.variables.iter().cloned());
                inputs.may_have_untraced_inputs |= (mentioned.unknown_sources.iter())
                    .any(|it| it.overrides_files() && is_relevant(it));
            }
        }
        let mut is_certain = true;
        for (_, step) in &steps {
            is_certain &= step.applies_to(stack).is_some()
                && !step.may_be_skipped
                && !step.may_have_other_inputs;
            inputs.unknown_sources.extend(&step.unknown_sources);
            inputs
                .overridden
                .extend(step.overridden.iter().map(|name| name.as_str().into()));
            for path in &step.variable_files {
                let file = find_file(&self.root.join(path));
                if !file.is_some_and(|file| file.is_complete()) {
                    inputs.unknown_sources.insert(UnknownSource::Options);
                }
                let body = file.map_or_default(|file| file.top_level());
                inputs.set_by_files.extend(
                    body.attributes
                        .iter()
                        .map(|it| it.name.text.as_str().into()),
                );
            }
        }
        inputs.unknown_sources.retain(is_relevant);
        for name in steps.iter().flat_map(|(_, step)| step.inputs.keys()) {
            inputs.entries.entry(name.clone()).or_insert_with(|| {
                let mut values = steps.iter().map(|(workflow, step)| {
                    self.evaluate(workflow, &step.environment, step.inputs.get(name)?)
                });
                let (text, origin) = values.next()??;
                let is_unanimous =
                    values.all(|other| other.is_some_and(|(other, _)| other == text));
                (is_certain && is_unanimous).then_some((text, origin))
            });
        }
        inputs
    }

    /// Returns the Terraform workspace selected by each step that applies `directory`. The list is
    /// empty if no job that may run there selects one.
    pub fn selected_workspaces(&self, directory: &Path) -> Vec<SelectedWorkspace> {
        if !self.mentioned(directory).any(|it| it.selects_workspace) {
            return Vec::new();
        }
        let steps = self
            .steps_in(directory)
            .filter(|(_, it)| it.is_directory_known);
        let selected: Vec<_> = steps.map(|(_, step)| step.workspace.clone()).collect();
        if selected.is_empty() {
            // The workspace may be selected for a command that we couldn't trace.
            return vec![SelectedWorkspace::Unknown];
        }
        selected
    }

    /// Whether a workflow may set this backend argument for `directory` with `-backend-config`.
    pub(crate) fn may_pass_to_backend(&self, directory: &Path, argument: &str) -> bool {
        self.mentioned(directory)
            .any(|it| it.backend_arguments.contains(argument))
    }

    /// Whether a step initializes `directory` with `-backend-config=<file>`. Both paths must be
    /// absolute.
    pub(crate) fn passes_backend_file(&self, directory: &Path, file: &Path) -> bool {
        let steps = self.steps_in(directory);
        let mut passed = steps.flat_map(|(_, step)| step.backend_options.known_files());
        passed.any(|path| normalize(&directory.join(path)) == file)
    }

    /// Returns the apply steps that may run in `directory`, each with its workflow's path.
    fn steps_in(&self, directory: &Path) -> impl Iterator<Item = &(Arc<Path>, StackApply)> {
        directory.ancestors().flat_map(move |above| {
            let steps = self.applies.get(above).into_iter().flatten();
            steps.filter(move |(_, step)| step.may_be_below || above == directory)
        })
    }

    /// Returns the steps that may apply `stack`, each with its workflow's path.
    fn possible_steps(&self, stack: &AppliedStack) -> Vec<&(Arc<Path>, StackApply)> {
        self.steps_in(stack.directory)
            .filter(|(_, step)| step.applies_to(stack) != Some(false))
            .collect()
    }

    /// Evaluates a `TF_VAR_*` entry in `env`, substituting `vars.NAME` references. If the entry is
    /// exactly one such reference, the value's origin is that variable's declaration in the
    /// settings file.
    fn evaluate(
        &self,
        workflow: &Arc<Path>,
        environment: &JobEnvironment,
        input: &InputValue,
    ) -> Option<(String, ValueOrigin)> {
        let resolve = |name: &str| self.resolve(name, environment, input.is_of_step);
        let parts = input.text.parts.iter().map(|part| match part {
            TextPart::Literal(text) => Some(&**text),
            TextPart::Variable(name) => Some(&*resolve(&name.text)?.value),
            TextPart::Unknown => None,
        });
        let text = parts.collect::<Option<String>>()?;
        let origin = match &input.text.parts[..] {
            [TextPart::Variable(name)] => ValueOrigin {
                location: resolve(&name.text)?.value_location.clone(),
                last_reference: Some(Arc::new(ReferenceStep {
                    reference: format!("vars.{}", name.text).into(),
                    location: Location::new(workflow, name.span),
                    previous: None,
                })),
                is_computed: false,
                pieces: None,
                unconverted: None,
            },
            _ => ValueOrigin {
                location: Location::new(workflow, input.text.span),
                last_reference: None,
                is_computed: self.workflows[workflow]
                    .file
                    .source()
                    .slice(input.text.span)
                    != text,
                pieces: None,
                unconverted: None,
            },
        };
        Some((text, origin))
    }

    /// Returns the declaration that `vars.NAME` resolves to in a job with this `environment`, or
    /// `None` unless that is certain. An environment's variable takes precedence over the
    /// repository's.
    fn resolve(
        &self,
        name: &str,
        environment: &JobEnvironment,
        is_of_step: bool,
    ) -> Option<&DeclaredVariable> {
        if self.is_affected_by_error(name) {
            return None;
        }
        let of_repository = self.find_variable(&SettingScope::Repository, name);
        let scope = match environment {
            JobEnvironment::None => return of_repository,
            JobEnvironment::Named(environment) => SettingScope::Environment(environment.clone()),
            JobEnvironment::Unknown => return None,
        };
        let Some(own) = self.find_variable(&scope, name) else {
            return of_repository.filter(|_| self.certainly_lacks(&scope, name));
        };
        // Outside a step's own `env`, GitHub's documentation and its runner disagree about which
        // scope wins.
        let is_ambiguous =
            !is_of_step && of_repository.is_some_and(|other| other.value != own.value);
        (!is_ambiguous).then_some(own)
    }

    /// Whether a variable that isn't declared in `scope` is known to be absent on GitHub too,
    /// either because the scope is pruned or because the cache says so.
    fn certainly_lacks(&self, scope: &SettingScope, name: &str) -> bool {
        let mut pruned = self.scopes.iter().filter(|managed| managed.variables.prune);
        pruned.any(|managed| managed.scope.is_same(scope))
            || self
                .cached(scope)
                .is_some_and(|cached| cached.value(name).is_none())
    }

    /// Whether an error in the settings file may affect variable `name`. This is assumed if the
    /// name occurs in the text more often than there are scopes that validly declare it, which
    /// suggests a duplicate or unreadable declaration.
    fn is_affected_by_error(&self, name: &str) -> bool {
        let Some(settings) = self.settings.as_ref().filter(|it| it.has_errors()) else {
            return false;
        };
        let text = settings.file.code();
        let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let mentions = words.filter(|word| word.eq_ignore_ascii_case(name)).count();
        let scopes = self
            .variables_named(name)
            .map(|variable| variable.scope.key());
        mentions > scopes.into_iter().collect::<BTreeSet<_>>().len()
    }
}
