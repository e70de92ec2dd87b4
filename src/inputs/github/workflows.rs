//! Reads which stacks a workflow applies, and which values it passes to their variables.
//!
//! Only what the workflow file says literally is known. Scripts and actions of the repository can
//! only make values unknown. Other actions and reusable workflows are not read.

mod backend_options;
mod directory;
mod environment_variables;
mod job;
mod matrix;
mod mentions;
mod reach;
mod references;
mod script_calls;
mod scripts;
pub(crate) mod shell;
pub(crate) mod terraform_call;
mod text;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::without_hash_comments;

use crate::config::ConfigFile;

use super::scope::SettingScope;

pub use backend_options::{BackendOption, BackendOptions, COMPUTED_STEPS};
pub(crate) use mentions::{MentionedInputs, MentionsByDirectory};
pub(crate) use references::JobReferences;
pub use shell::split_commands;
pub use terraform_call::option_values;
pub use text::TextPart;
pub(crate) use text::WorkflowText;

use scripts::{ScriptFiles, ScriptReader};

/// A workflow file.
pub struct Workflow {
    pub file: Arc<ConfigFile>,
    /// Whether other workflows can call it, also those of other repositories.
    pub is_reusable: bool,
    pub applies: Vec<StackApply>,
    pub(crate) mentioned: MentionsByDirectory,
    pub jobs: Vec<JobReferences>,
    /// The limits that make some of its values unknown.
    pub exceeded_limits: BTreeSet<Limit>,
    scripts: ScriptFiles,
}

/// A step that applies a stack.
#[derive(Clone, PartialEq, Debug)]
pub struct StackApply {
    /// The directory of the stack, relative to the root of the repository.
    pub directory: PathBuf,
    /// Whether only the start of the path is known, so the stack may be anywhere below `directory`.
    pub may_be_below: bool,
    /// False after `cd`, and for a computed directory.
    pub is_directory_known: bool,
    /// Whether an `if` may prevent that the step runs with these values.
    pub(crate) may_be_skipped: bool,
    /// The Terraform workspace.
    pub workspace: SelectedWorkspace,
    /// The environment of the job on GitHub.
    pub environment: JobEnvironment,
    /// The values of `TF_VAR_NAME`, by the name of the input variable.
    pub inputs: BTreeMap<Box<str>, InputValue>,
    /// The input variables that `-var` or the script sets.
    pub overridden: BTreeSet<String>,
    /// Files of `-var-file`, relative to the root of the repository. They override the inputs.
    pub variable_files: Vec<PathBuf>,
    /// The options of the last `init` in the directory that has any.
    pub backend_options: BackendOptions,
    /// Whether the values of `inputs` may differ when the workflow runs.
    pub may_have_other_inputs: bool,
    pub unknown_sources: BTreeSet<UnknownSource>,
}

/// A source that may set any input variable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UnknownSource {
    /// Environment variables with unknown names. They override only defaults.
    Environment,
    /// An unknown file for `-var-file`.
    VariableFile,
    /// Unknown options, or a generated file that Terraform reads by itself.
    Options,
}

/// The Terraform workspace that a workflow selects.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SelectedWorkspace {
    /// The workflow selects none, so the directory's current workspace counts.
    Unselected,
    /// By `TF_WORKSPACE` or `terraform workspace select`.
    Named(String),
    /// Known only when the workflow runs.
    Unknown,
}

/// The environment on GitHub that a job uses.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum JobEnvironment {
    /// The job has none.
    None,
    /// As written.
    Named(String),
    /// Known only when the workflow runs.
    Unknown,
}

/// The value that a workflow passes to an input variable of a stack.
#[derive(Clone, PartialEq, Debug)]
pub struct InputValue {
    /// The value of the `env` entry.
    pub text: WorkflowText,
    /// Whether the entry belongs to the step. Otherwise it belongs to the job or the workflow.
    pub(crate) is_of_step: bool,
}

impl JobEnvironment {
    /// The scope of a named environment.
    pub fn scope(&self) -> Option<SettingScope> {
        match self {
            Self::Named(name) => Some(SettingScope::Environment(name.clone())),
            Self::None | Self::Unknown => None,
        }
    }
}

impl Workflow {
    /// Reads a YAML file, and the scripts that it runs. `repository` is the root of its repository.
    pub fn read(file: &Arc<ConfigFile>, repository: &Path) -> Self {
        let root = file.yaml().expect("a workflow is YAML");
        let source = file.source();
        let triggers = root.get("on").map(|triggers| source.slice(triggers.span));
        let is_reusable =
            triggers.is_some_and(|it| without_hash_comments(it).contains("workflow_call"));
        let mut scripts = ScriptReader::new(repository);
        let (mut applies, reached) = job::find_applies(root, source, &mut scripts);
        let mentioned = mentions::find_by_directory(root, source, reached, &scripts.files);
        for apply in &mut applies {
            // the text behind a syntax error may have another `env` entry or another job
            apply.may_have_other_inputs |= is_reusable || !file.is_complete();
        }
        Self {
            file: file.clone(),
            is_reusable,
            applies,
            mentioned,
            jobs: references::find_references(root, source),
            exceeded_limits: scripts.exceeded_limits,
            scripts: scripts.files,
        }
    }

    /// Whether a script on the disk differs from the one that was read.
    pub(super) fn has_changed_scripts(&self) -> bool {
        self.scripts.has_changed()
    }
}
