//! Assesses how much we know about a stack's files, variable values and state, so that checks don't
//! draw conclusions from missing information. [`InputsGap`] and [`RowsGap`] say why one of these is
//! only partly known.
//!
//! For example, a resource's name may depend on a variable's default, but that default proves
//! nothing if a pipeline passes its own values. This module also decides whether a stack is
//! deployed, merely tentative (such as a scratch folder), or an example.

use std::path::Path;

use super::unused_directories::is_sample_directory;
use crate::config::{BackendConfig, MissingFiles, Module};
use crate::project::{
    DEFAULT_WORKSPACE, InputVariables, StackDefinition, StateAddress, locating_arguments,
};
use crate::settings::{Settings, StackScopes};

/// How much is known about a stack. Findings must not depend on the parts that are missing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Completeness {
    /// Whether all of the root module's blocks are known.
    pub files: Extent<MissingFiles>,
    /// Whether the stack is applied with just the variable values we know, and the defaults for the
    /// rest.
    pub inputs: Extent<InputsGap>,
    /// Whether the state we've read contains every resource instance in the real state.
    pub state: Extent<RowsGap>,
    /// Whether the user has set a scope (such as an account) for this particular stack, which shows
    /// that it's really deployed.
    has_own_scope: bool,
    /// Whether a `stack` block in the settings confirms that the stack is applied.
    pub(crate) is_confirmed: bool,
    /// Whether the stack looks like an example, test or reusable module, or is excluded by
    /// Terragrunt.
    is_sample: bool,
    /// Whether the only evidence that the stack exists is a backend file that other directories
    /// could use as well.
    pub(crate) has_only_shared_file: bool,
}

/// Whether one aspect of a stack is fully known and, if not, why.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Extent<Reason> {
    Complete,
    Partial(Reason),
}

/// Why a stack's variables may receive values we don't know about. If several reasons apply, the
/// first is used.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum InputsGap {
    /// The stack has no state, backend or provider configuration, so it may be a module that other
    /// repositories call. This also covers an excluded Terragrunt unit without state.
    MayBeModule,
    /// The stack comes from a backend file, so its pipeline presumably passes values specific to
    /// that environment, but the `var_files` setting doesn't say which.
    MissingVarFiles,
    /// The stack is one environment of a directory (`DIRECTORY@NAME`), but no variable file is
    /// known to belong to that environment.
    Environment,
    /// A pipeline completes the backend configuration, or a service such as HCP Terraform runs the
    /// stack. Both usually set variables too.
    ConfiguredElsewhere,
    /// Terraform may be run with a `.tfvars` file from another directory, or with unknown options
    /// from a workflow.
    CommandLine,
}

/// Why the real state may contain rows that we haven't read. If several reasons apply, the first is
/// used.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum RowsGap {
    /// The state is remote and hasn't been fetched.
    NotFetched,
    /// The stack has neither readable state nor a remote backend, as is typical of examples and
    /// tests.
    NoLocalState,
    /// Part of the state, or another version of it, can't be read.
    Unreadable,
    /// We only have a copy of the remote state, which may be out of date.
    RemoteCopy,
    /// A configuration file that we couldn't read may declare a remote backend.
    UnknownBackend,
}

impl Completeness {
    pub(crate) fn new(
        stack: &StackDefinition,
        module: Option<&Module>,
        backend: Option<&BackendConfig>,
        variables: &InputVariables,
        settings: &Settings,
        scopes: &StackScopes,
    ) -> Self {
        let has_own_scope = scopes.has_own_scope();
        let files = Extent::from(module.and_then(|it| it.missing_files));
        let inputs = module.and_then(|module| {
            find_missing_inputs(stack, module, backend)
                .filter(|gap| {
                    !has_own_scope || *gap != InputsGap::MayBeModule || is_excluded(stack)
                })
                .filter(|_| !is_confirmed_by_settings(stack, settings))
                .or_else(|| find_overriding_inputs(stack, module, backend, variables))
        });
        Self {
            files,
            inputs: inputs.into(),
            state: find_rows_gap(stack, backend, files).into(),
            has_own_scope,
            is_confirmed: is_confirmed_by_settings(stack, settings),
            is_sample: (is_excluded(stack) || has_sample_path(stack))
                && !is_confirmed_by_settings(stack, settings),
            has_only_shared_file: has_only_shared_file(stack)
                && !gets_key_from_file(stack, module, backend)
                && !is_confirmed_by_settings(stack, settings),
        }
    }

    /// Whether the configuration is applied directly, rather than possibly being a module whose
    /// caller supplies its variables.
    pub fn is_root_module(self) -> bool {
        self.inputs != Extent::Partial(InputsGap::MayBeModule)
    }

    /// Whether the stack comes from a backend file and its environment's variable files are
    /// unknown. In that case no default can be trusted, not even in a tag.
    pub fn lacks_var_files(self) -> bool {
        self.inputs == Extent::Partial(InputsGap::MissingVarFiles)
    }

    /// Whether something suggests that a caller or pipeline passes values that we can't see. Merely
    /// having several environments doesn't.
    pub fn receives_unseen_values(self) -> bool {
        self.inputs.is_partial() && self.inputs != Extent::Partial(InputsGap::Environment)
    }

    /// Whether there's evidence that the stack creates real objects: state, a remote backend or a
    /// scope of its own. A `provider` block isn't enough, because examples and tests have one too.
    pub fn is_deployed(self) -> bool {
        self.state != Extent::Partial(RowsGap::NoLocalState) || self.has_own_scope
    }

    /// Whether the stack may be applied some day, although nothing shows that it is deployed. A
    /// scratch folder is the typical case. Its predicted identities only ever produce notes.
    pub fn is_tentative(self) -> bool {
        !self.is_deployed() && !self.is_sample
    }

    /// Whether identities are predicted for the stack's new resources. Examples and tests are
    /// skipped, because they reuse names on purpose.
    pub fn predicts_identities(self) -> bool {
        self.is_deployed() || self.is_tentative()
    }
}

impl<Reason> Extent<Reason> {
    pub fn is_partial(&self) -> bool {
        matches!(self, Self::Partial(_))
    }
}

impl<Reason> From<Option<Reason>> for Extent<Reason> {
    fn from(gap: Option<Reason>) -> Self {
        gap.map_or(Self::Complete, Self::Partial)
    }
}

fn find_missing_inputs(
    stack: &StackDefinition,
    module: &Module,
    backend: Option<&BackendConfig>,
) -> Option<InputsGap> {
    let may_be_module = match &stack.unit {
        Some(unit) => unit.is_excluded,
        None => backend.is_none() && !module.configures_provider(),
    };
    if stack.state.is_none() && may_be_module {
        return Some(InputsGap::MayBeModule);
    }
    let needs_var_files = stack.origin.is_backend_file() && !module.variables.is_empty();
    (needs_var_files && stack.var_files.is_none()).then_some(InputsGap::MissingVarFiles)
}

/// Whether the stack's environment is only named by backend files outside its directory. A pattern
/// such as `../backends/*.hcl` pairs a directory with every environment in the repository, even
/// though a script may only apply it in one of them.
fn has_only_shared_file(stack: &StackDefinition) -> bool {
    let mut files = stack
        .backend_files
        .iter()
        .filter(|path| names_environment(stack, path))
        .peekable();
    stack.origin.is_backend_file()
        && files.peek().is_some()
        && files.all(|path| !path.starts_with(&stack.directory))
        && !has_own_var_file(stack)
}

/// Whether `var_files` includes a file whose path names the stack's environment.
fn has_own_var_file(stack: &StackDefinition) -> bool {
    stack
        .var_files
        .iter()
        .flatten()
        .any(|path| names_environment(stack, path))
}

fn names_environment(stack: &StackDefinition, path: &Path) -> bool {
    let name = stack.origin.suffix().unwrap_or_default();
    path.iter()
        .skip(common_depth(path, &stack.directory))
        .any(|step| step.to_string_lossy().contains(name))
}

/// Whether a backend file supplies the backend's most specific argument, such as `key`. If so, the
/// file is meant for a single directory.
fn gets_key_from_file(
    stack: &StackDefinition,
    module: Option<&Module>,
    backend: Option<&BackendConfig>,
) -> bool {
    let Some((block, backend)) = module.and_then(Module::backend).zip(backend) else {
        return false;
    };
    locating_arguments(&backend.kind).last().is_some_and(|key| {
        backend.arguments.contains_key(*key)
            && !block.config.arguments.contains_key(*key)
            && !stack.backend_arguments.contains_key(*key)
    })
}

fn common_depth(one: &Path, other: &Path) -> usize {
    one.iter()
        .zip(other)
        .take_while(|(one, other)| one == other)
        .count()
}

fn has_sample_path(stack: &StackDefinition) -> bool {
    // `test` isn't one of the sample directories that discovery skips, because it's also a common
    // name for a deployed environment.
    let mut steps = stack.base_name().split('/');
    steps.any(|step| ["test", "modules"].contains(&step) || is_sample_directory(step))
}

fn is_excluded(stack: &StackDefinition) -> bool {
    stack.unit.as_ref().is_some_and(|unit| unit.is_excluded)
}

/// Whether a `stack` block confirms that the stack is applied. A stack that comes from a backend
/// file needs a block with its exact name, because merely listing the backend files says nothing
/// about their variable values.
fn is_confirmed_by_settings(stack: &StackDefinition, settings: &Settings) -> bool {
    settings.stack.layers().any(|layer| {
        stack.origin.find_block(layer).is_some_and(|block| {
            !stack.origin.is_backend_file() || block.label == layer.local_name(&stack.name)
        })
    })
}

fn find_overriding_inputs(
    stack: &StackDefinition,
    module: &Module,
    backend: Option<&BackendConfig>,
    variables: &InputVariables,
) -> Option<InputsGap> {
    // With `var_files = []`, the workspaces differ only in `terraform.workspace`.
    let needs_no_file = stack.is_declared && stack.var_files.as_deref() == Some(&[]);
    if stack.origin.suffix().is_some() && !has_own_var_file(stack) && !needs_no_file {
        Some(InputsGap::Environment)
    } else if stack.state.is_some() {
        // The state is better evidence, and the planner compares it with the defaults.
        None
    } else if backend.is_some_and(|it| is_configured_elsewhere(stack, it))
        // A variable without a value suggests that `var_files` is missing a file, such as one that
        // Git ignores.
        || stack.has_backend_options() && variables.unset_names(module).next().is_some()
    {
        Some(InputsGap::ConfiguredElsewhere)
    } else {
        variables
            .has_overridable_values()
            .then_some(InputsGap::CommandLine)
    }
}

fn is_configured_elsewhere(stack: &StackDefinition, backend: &BackendConfig) -> bool {
    let is_completed_by_pipeline = stack.has_backend_options()
        || stack.unit.is_none()
            && StateAddress::new(backend, DEFAULT_WORKSPACE, &stack.directory).is_none();
    backend.is_cloud() || is_completed_by_pipeline && stack.var_files.is_none()
}

fn find_rows_gap(
    stack: &StackDefinition,
    backend: Option<&BackendConfig>,
    files: Extent<MissingFiles>,
) -> Option<RowsGap> {
    let is_remote = backend.is_some_and(|it| !it.is_local());
    match stack.state {
        None if is_remote => Some(RowsGap::NotFetched),
        None => Some(RowsGap::NoLocalState),
        Some(_) if !stack.unreadable.is_empty() => Some(RowsGap::Unreadable),
        Some(_) if is_remote => Some(RowsGap::RemoteCopy),
        Some(_) => files.is_partial().then_some(RowsGap::UnknownBackend),
    }
}
