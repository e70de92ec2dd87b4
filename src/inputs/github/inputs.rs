//! The values that workflows pass to the input variables of a stack.
//!
//! A value is known only if every step that applies the stack certainly passes it.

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

/// A stack, as far as a workflow can name it.
pub struct AppliedStack<'a> {
    /// The absolute directory.
    pub(crate) directory: &'a Path,
    /// The Terraform workspace.
    pub(crate) workspace: &'a str,
    pub(crate) siblings: SiblingStacks,
}

/// The other stacks of a directory. If there are any, the directory of a step does not identify its
/// stack.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SiblingStacks {
    None,
    /// Each has another Terraform workspace.
    OtherWorkspaces,
    /// One has the same Terraform workspace, and another state.
    SameWorkspace,
}

/// The inputs that workflows give to one stack.
#[derive(Default)]
pub(crate) struct WorkflowInputs {
    /// The text of each `TF_VAR_NAME`, or `None` if it is unknown. `.tfvars` files override these.
    pub entries: BTreeMap<Box<str>, Option<(String, ValueOrigin)>>,
    /// The inputs that `-var-file` sets. They are unknown, unless `var_files` gives their values.
    pub set_by_files: BTreeSet<Box<str>>,
    /// The inputs that `-var` sets. They override all `.tfvars` files, and are unknown.
    pub overridden: BTreeSet<Box<str>>,
    unknown_sources: BTreeSet<UnknownSource>,
    may_get_unknown_variable: bool,
    may_get_unknown_file: bool,
}

impl WorkflowInputs {
    /// Whether a call that is not followed may set any variable. It may also be for another stack.
    pub(crate) fn may_get_any_value(&self, has_var_files: bool) -> bool {
        self.may_get_unknown_variable || self.may_get_unknown_file && !has_var_files
    }

    /// Whether a workflow may override any default with an environment variable.
    pub(crate) fn may_override_defaults(&self) -> bool {
        self.unknown_sources.contains(&UnknownSource::Environment)
    }

    /// Whether a workflow may override any value, also those of `.tfvars` files. If the stack has
    /// `var_files`, an unknown `-var-file` is assumed to be one of them.
    pub(crate) fn may_override_files(&self, has_var_files: bool) -> bool {
        self.unknown_sources.contains(&UnknownSource::Options)
            || self.unknown_sources.contains(&UnknownSource::VariableFile) && !has_var_files
    }
}

impl StackApply {
    /// Whether this step applies a stack of its directory. `None` if that is not known.
    pub fn applies_to(&self, stack: &AppliedStack) -> Option<bool> {
        match (&self.workspace, stack.siblings) {
            // the only stack of a directory may stand for a workspace whose state is not here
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
    /// The inputs of a stack. `find_file` returns the `.tfvars` file with an absolute path.
    pub(crate) fn inputs<'f>(
        &self,
        stack: &AppliedStack,
        find_file: impl Fn(&Path) -> Option<&'f Arc<ConfigFile>>,
    ) -> WorkflowInputs {
        let mut inputs = WorkflowInputs::default();
        let steps = self.possible_steps(stack);
        if steps
            .iter()
            .all(|(_, step)| step.may_be_skipped || step.applies_to(stack).is_none())
        {
            // A script or an action may apply the stack, with any input that its job sets.
            for mentioned in self.mentioned(stack.directory) {
                let names = mentioned.environment.iter();
                inputs
                    .entries
                    .extend(names.map(|name| (name.clone(), None)));
                inputs
                    .overridden
                    .extend(mentioned.variables.iter().cloned());
                inputs.may_get_unknown_variable |= mentioned.has_unknown_variable;
                inputs.may_get_unknown_file |= mentioned.has_unknown_file;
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
                    inputs.unknown_sources.insert(UnknownSource::VariableFile);
                }
                let body = file.map(|file| file.top_level()).unwrap_or_default();
                inputs.set_by_files.extend(
                    body.attributes
                        .iter()
                        .map(|it| it.name.text.as_str().into()),
                );
            }
        }
        is_certain &= !inputs
            .unknown_sources
            .contains(&UnknownSource::VariableFile);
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

    /// The Terraform workspaces in which workflows may apply a directory.
    pub fn selected_workspaces(&self, directory: &Path) -> Vec<SelectedWorkspace> {
        if !self.mentioned(directory).any(|it| it.selects_workspace) {
            return Vec::new();
        }
        let steps = self
            .steps_in(directory)
            .filter(|(_, it)| it.is_directory_known);
        let selected: Vec<_> = steps.map(|(_, step)| step.workspace.clone()).collect();
        if selected.is_empty() {
            // The selection may belong to a call that is not followed.
            return vec![SelectedWorkspace::Unknown];
        }
        selected
    }

    /// Whether a workflow may set this argument of a directory with `-backend-config`.
    pub(crate) fn may_pass_to_backend(&self, directory: &Path, argument: &str) -> bool {
        self.mentioned(directory)
            .any(|it| it.backend_arguments.contains(argument))
    }

    /// Whether a step initialises a directory with this file. Both paths are absolute.
    pub(crate) fn passes_backend_file(&self, directory: &Path, file: &Path) -> bool {
        let steps = self.steps_in(directory);
        let mut passed = steps.flat_map(|(_, step)| step.backend_options.known_files());
        passed.any(|path| normalize(&directory.join(path)) == file)
    }

    /// The steps that may run in a directory, with the path of their workflow.
    fn steps_in(&self, directory: &Path) -> impl Iterator<Item = &(Arc<Path>, StackApply)> {
        directory.ancestors().flat_map(move |above| {
            let steps = self.applies.get(above).into_iter().flatten();
            steps.filter(move |(_, step)| step.may_be_below || above == directory)
        })
    }

    /// The steps that may apply a stack, with the path of their workflow.
    fn possible_steps(&self, stack: &AppliedStack) -> Vec<&(Arc<Path>, StackApply)> {
        self.steps_in(stack.directory)
            .filter(|(_, step)| step.applies_to(stack) != Some(false))
            .collect()
    }

    /// The text of an `env` entry. If it is exactly one variable, its origin is the declaration.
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
                composition: None,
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
                composition: None,
                unconverted: None,
            },
        };
        Some((text, origin))
    }

    /// The declaration that `vars.NAME` certainly reads in a job.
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
        // Outside of a step, GitHub's documentation and its runner disagree about which scope wins.
        let is_ambiguous =
            !is_of_step && of_repository.is_some_and(|other| other.value != own.value);
        (!is_ambiguous).then_some(own)
    }

    /// Whether an undeclared variable is certainly absent from a scope on GitHub.
    fn certainly_lacks(&self, scope: &SettingScope, name: &str) -> bool {
        let mut pruned = self.scopes.iter().filter(|managed| managed.variables.prune);
        pruned.any(|managed| managed.scope.is_same(scope))
            || self
                .cached(scope)
                .is_some_and(|cached| cached.value(name).is_none())
    }

    /// Whether a name is declared twice in a scope, or may have a declaration that is unreadable.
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
