//! Reads a GitHub Actions workflow to find out which stacks it applies and what values it passes to
//! their input variables. A value such as `TF_VAR_env: prod` can determine a resource's name, so
//! the next apply can't be predicted from the `.tf` files alone.
//!
//! Values are only taken from what the workflow file states literally. Any other input that the
//! workflow or one of its scripts mentions is unknown. Third-party actions and called workflows
//! aren't read.

mod backend_options;
mod directory;
mod environment_variables;
mod job;
mod matrix;
mod mentions;
mod references;
mod scripts;
pub(crate) mod shell;
mod step_effects;
pub(crate) mod terraform_call;
mod text;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::text::without_hash_comments;

use crate::config::ConfigFile;

use super::scope::SettingScope;

pub use backend_options::{BackendOption, BackendOptions, COMPUTED_PATH_SEGMENTS};
pub(crate) use mentions::{MentionedInputs, MentionsByDirectory};
pub(crate) use references::JobReferences;
pub use shell::split_commands;
pub(crate) use terraform_call::list_options;
pub use terraform_call::option_values;
pub use text::TextPart;
pub(crate) use text::WorkflowText;

use scripts::ScriptFiles;

/// The information extracted from one workflow file.
pub struct Workflow {
    pub file: Arc<ConfigFile>,
    /// Whether the workflow has a `workflow_call` trigger, which lets other workflows call it, even
    /// from other repositories.
    pub is_reusable: bool,
    pub applies: Vec<StackApply>,
    pub(crate) mentioned: MentionsByDirectory,
    pub jobs: Vec<JobReferences>,
    scripts: ScriptFiles,
}

/// A workflow step that applies a stack, for one combination of its job's matrix. If the step
/// applies a saved plan, the inputs come from the step that created the plan.
#[derive(Clone, PartialEq, Debug)]
pub struct StackApply {
    /// The stack's directory, relative to the repository root.
    pub directory: PathBuf,
    /// Whether only a prefix of the path is known, so that the stack may be anywhere below
    /// `directory`.
    pub may_be_below: bool,
    /// Whether the command certainly runs in `directory`. False if it follows a `cd` or if the
    /// directory is computed at run time.
    pub is_directory_known: bool,
    /// Whether an `if` condition may keep the step from running with these values.
    pub(crate) may_be_skipped: bool,
    /// The Terraform workspace that the step applies.
    pub workspace: SelectedWorkspace,
    /// The GitHub environment that the job runs in.
    pub environment: JobEnvironment,
    /// The values of the `TF_VAR_NAME` environment variables, keyed by `NAME`.
    pub inputs: BTreeMap<Box<str>, InputValue>,
    /// The input variables set by `-var` or by the script itself, which overrides their entries in
    /// `inputs`.
    pub overridden: BTreeSet<String>,
    /// The files passed with `-var-file`, relative to the repository root. They take precedence
    /// over `inputs`.
    pub variable_files: Vec<PathBuf>,
    /// The `-backend-config` options of the most recent `init` in this directory that passed any.
    pub backend_options: BackendOptions,
    /// Whether the actual values at run time may differ from `inputs`.
    pub may_have_other_inputs: bool,
    pub unknown_sources: BTreeSet<UnknownSource>,
}

/// A source of values that can't be read, and therefore may set any input variable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UnknownSource {
    /// Code that may set environment variables, such as `make` or `source .env`.
    Environment,
    /// A `TF_VAR_NAME` whose name is computed.
    ComputedName,
    /// Options that we can't see, as in `apply $OPTIONS`, in a plan that was saved elsewhere, or in
    /// a `-var-file` whose path or content is unknown.
    Options,
    /// A `-var` whose name is computed, or a generated file that Terraform loads automatically.
    ComputedValues,
}

impl UnknownSource {
    /// Whether the workflow shows that the source sets input variables. The other sources only
    /// might, so they are ignored once `var_files` says what the stack is applied with.
    pub(crate) fn is_visible(self) -> bool {
        matches!(self, Self::ComputedName | Self::ComputedValues)
    }

    /// Whether the source takes precedence over `.tfvars` files, and not just over defaults.
    pub(crate) fn overrides_files(self) -> bool {
        matches!(self, Self::Options | Self::ComputedValues)
    }
}

/// The Terraform workspace that a workflow selects.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SelectedWorkspace {
    /// The workflow doesn't select a workspace, so the directory's current one applies.
    Unselected,
    /// The workspace is selected with `TF_WORKSPACE`, `workspace select` or `workspace new`.
    Named(String),
    /// The workspace isn't known until the workflow runs.
    Unknown,
}

/// The GitHub environment that a job runs in.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum JobEnvironment {
    /// The job doesn't use an environment.
    None,
    /// The environment's name, as spelled in the workflow.
    Named(String),
    /// The environment isn't known until the workflow runs.
    Unknown,
}

/// The value of an environment variable in a workflow step, typically a `TF_VAR_NAME` that sets one
/// of a stack's input variables.
#[derive(Clone, PartialEq, Debug)]
pub struct InputValue {
    /// The evaluated `env` entry.
    pub text: WorkflowText,
    /// Whether the value is evaluated in the step's own `env`, as opposed to the job's or the
    /// workflow's. Outside a step, it's ambiguous whether `vars.NAME` reads the environment's
    /// variable or the repository's.
    pub(crate) is_of_step: bool,
}

impl JobEnvironment {
    /// Returns the scope that holds the environment's variables, or `None` unless the environment
    /// is known by name.
    pub fn scope(&self) -> Option<SettingScope> {
        match self {
            Self::Named(name) => Some(SettingScope::Environment(name.clone())),
            Self::None | Self::Unknown => None,
        }
    }
}

impl Workflow {
    /// Reads a workflow from a YAML file, along with the scripts it runs. `repository` is the root
    /// of the repository that contains the file.
    pub fn read(file: &Arc<ConfigFile>, repository: &Path) -> Self {
        let root = file.yaml().expect("a workflow is YAML");
        let source = file.source();
        let triggers = root.get("on").map(|triggers| source.slice(triggers.span));
        let is_reusable =
            triggers.is_some_and(|it| without_hash_comments(it).contains("workflow_call"));
        let mut scripts = ScriptFiles::default();
        let (mut applies, mentioned) = job::find_applies(root, source, repository, &mut scripts);
        for apply in &mut applies {
            // Whatever follows a syntax error may contain another `env` entry or another job.
            apply.may_have_other_inputs |= is_reusable || !file.is_complete();
        }
        Self {
            file: file.clone(),
            is_reusable,
            applies,
            mentioned,
            jobs: references::find_references(root, source),
            scripts,
        }
    }

    /// Whether any script or action used by the workflow has changed on disk since it was read.
    pub(super) fn has_changed_scripts(&self) -> bool {
        self.scripts.has_changed()
    }
}
