//! How much of a stack is known: its files, its inputs and its state.

use std::path::Path;

use super::unused_directories::is_sample_directory;
use crate::config::{BackendConfig, MissingFiles, Module};
use crate::project::{
    DEFAULT_WORKSPACE, InputVariables, StackDefinition, StateAddress, locating_arguments,
};
use crate::settings::{Settings, StackScopes};

/// How much of a stack is known. No finding may depend on a part that is missing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Completeness {
    /// Whether all blocks of the root module are known.
    pub files: Extent<MissingFiles>,
    /// Whether the stack is applied with the known values, and otherwise with the defaults.
    pub inputs: Extent<InputsGap>,
    /// Whether the recorded rows are all rows of the real state.
    pub state: Extent<RowsGap>,
    /// Whether the user says where the stack is applied, so that it is no example.
    has_own_scope: bool,
    /// Whether the stack looks like an example, a test or a module, or Terragrunt skips it.
    is_sample: bool,
    /// Whether only a backend file that other directories can use too shows that the stack exists.
    pub(crate) has_only_shared_file: bool,
}

/// How much of one part of a stack is known.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Extent<Reason> {
    Complete,
    Partial(Reason),
}

/// Why variables may get values that are not known here. The first reason that applies counts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum InputsGap {
    /// It has no state, backend or provider, so other repositories may call it as a module. Or it
    /// is a unit without a state that Terragrunt skips.
    MayBeModule,
    /// The pipeline passes other values for each backend file, and `var_files` does not name them.
    MissingVarFiles,
    /// It is one of several environments of a directory, `DIRECTORY@NAME`, and no variable file is
    /// known to tell them apart.
    Environment,
    /// A pipeline completes the backend, or a service runs the stack. They usually
    /// set variables too.
    ConfiguredElsewhere,
    /// The command may get a `.tfvars` file from another directory, or unknown options of a workflow.
    CommandLine,
}

/// Why the real state may have more rows than were read. The first reason that applies counts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum RowsGap {
    /// The state is remote, and there is no copy of it.
    NotFetched,
    /// It has neither a readable state nor a remote backend, like an example or a test.
    NoLocalState,
    /// Another version of the state cannot be read.
    Unreadable,
    /// The copy of a remote state can be outdated.
    RemoteCopy,
    /// A missing file may have a remote backend.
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
            is_sample: (is_excluded(stack) || has_sample_path(stack))
                && !is_confirmed_by_settings(stack, settings),
            has_only_shared_file: has_only_shared_file(stack)
                && !gets_key_from_file(stack, module, backend)
                && !is_confirmed_by_settings(stack, settings),
        }
    }

    /// Whether the configuration is applied as it is, without a caller that gives it values.
    pub fn is_root_module(self) -> bool {
        self.inputs != Extent::Partial(InputsGap::MayBeModule)
    }

    /// Whether it is one environment of a directory, and its own values are not known. No default
    /// counts then, not even in a tag.
    pub fn lacks_var_files(self) -> bool {
        self.inputs == Extent::Partial(InputsGap::MissingVarFiles)
    }

    /// Whether the stack certainly creates real objects. A `provider` block is no proof, because
    /// examples and tests have one too.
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

/// Whether only backend files outside of the stack's directory name its environment. A pattern such
/// as `../backends/*.hcl` gives a directory each environment of the repository, although a script
/// may apply it in only one.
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

/// Whether `var_files` has a file for the environment of the stack alone.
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

/// Whether a backend file has the most specific argument, such as `key`. It then serves one directory.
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
    // Discovery doesn't skip `test`, which is also a common name for a deployed environment.
    let mut steps = stack.base_name().split('/');
    steps.any(|step| ["test", "modules"].contains(&step) || is_sample_directory(step))
}

fn is_excluded(stack: &StackDefinition) -> bool {
    stack.unit.as_ref().is_some_and(|unit| unit.is_excluded)
}

/// Whether a `stack` block confirms that the stack is applied. A block that only lists backend
/// files does not give their values.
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
    // With `var_files = []`, only `terraform.workspace` tells the workspaces apart.
    let needs_no_file = stack.is_declared && stack.var_files.as_deref() == Some(&[]);
    if stack.origin.suffix().is_some() && !has_own_var_file(stack) && !needs_no_file {
        Some(InputsGap::Environment)
    } else if stack.state.is_some() {
        // The recorded rows are better evidence. The planner compares them with the defaults.
        None
    } else if backend.is_some_and(|it| is_configured_elsewhere(stack, it))
        // `var_files` can lack a file that git ignores.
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
    backend.is_cloud()
        || stack.has_backend_options() && stack.var_files.is_none()
        || stack.unit.is_none()
            && StateAddress::new(backend, DEFAULT_WORKSPACE, &stack.directory).is_none()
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
