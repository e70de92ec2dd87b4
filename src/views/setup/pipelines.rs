//! Finds the backend files, backend arguments and variable files that Atlantis and GitHub Actions
//! workflows pass to each directory.
//!
//! Options such as `terraform init -backend-config=key=prod.tfstate` decide which state a stack
//! uses, but don't appear in its `.tf` files. `gantrycd-ls init` reads them from the pipelines so
//! that it can propose matching settings for `gantrycd.hcl`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::config::is_backend_secret;
use gantrycd_inputs::github::workflows::{
    BackendOption, BackendOptions, COMPUTED_PATH_SEGMENTS, SelectedWorkspace, StackApply,
};
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, locating_arguments, normalize, relative};
use gantrycd_inputs::settings::{PassedArguments, Tool};

use super::repository::ValueFile;
use super::{Proposal, atlantis};

/// The backend arguments that determine where state is stored. Credential arguments are left out,
/// because a pipeline's values wouldn't work on another machine.
const ADDRESS_ARGUMENTS: &str = "address bucket config_context config_context_cluster conn_str \
                                 container_name datacenter domain endpoint endpoints environment \
                                 host hostname key metadata_host namespace organization path \
                                 prefix schema_name secret_suffix storage_account_name \
                                 storage_custom_endpoint table_name workspace_key_prefix";

/// Backend arguments that `refresh` needs to reach the state, but that don't identify it. They are
/// dropped if their value is unknown.
const ACCESS_ARGUMENTS: &str = "region resource_group_name subscription_id use_azuread_auth";

/// One combination of directory, Terraform workspace and options that a pipeline applies. All paths
/// are absolute.
pub(super) struct PipelineRun {
    /// The file that defines the pipeline.
    pub(super) source: PathBuf,
    pub(super) directory: PathBuf,
    pub(super) workspace: String,
    pub(super) backend_files: Vec<PathBuf>,
    /// The backend arguments to copy into `gantrycd.hcl`. Secret values are treated as unknown.
    pub(super) arguments: PassedArguments,
    pub(super) var_files: Vec<PathBuf>,
    pub(super) tool: Option<Tool>,
}

/// Collects all pipeline runs, grouped by directory, and records the pipeline files they came from
/// in `proposal`.
///
/// A run is skipped if it passes a file that doesn't exist in the workspace, since it is then no
/// reliable evidence.
pub(super) fn find_runs(
    snapshot: &Snapshot,
    proposal: &mut Proposal,
) -> BTreeMap<PathBuf, Vec<PipelineRun>> {
    let mut by_directory: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let runs = atlantis::read_runs(snapshot, proposal);
    for run in runs.into_iter().chain(workflow_runs(snapshot)) {
        let mut files = run.backend_files.iter().chain(&run.var_files);
        if files.all(|it| it.starts_with(&snapshot.root) && it.is_file()) {
            proposal
                .pipeline_files
                .insert(snapshot.relative(&run.source).into());
            by_directory
                .entry(run.directory.clone())
                .or_default()
                .push(run);
        }
    }
    by_directory
}

fn workflow_runs(snapshot: &Snapshot) -> Vec<PipelineRun> {
    let mut runs = Vec::new();
    for repository in snapshot.github().iter() {
        for (source, workflow) in &repository.workflows {
            for apply in &workflow.applies {
                runs.extend(step_runs(snapshot, &repository.root, source, apply));
            }
        }
    }
    runs.retain(|run| {
        !(run.backend_files.is_empty() && run.arguments.is_empty() && run.var_files.is_empty())
    });
    runs
}

/// Returns a run for each directory that a workflow step may apply. `root` is the root of the
/// workflow's repository.
fn step_runs(
    snapshot: &Snapshot,
    root: &Path,
    source: &Path,
    apply: &StackApply,
) -> Vec<PipelineRun> {
    let workspace = match &apply.workspace {
        SelectedWorkspace::Unselected => DEFAULT_WORKSPACE,
        SelectedWorkspace::Named(name) => name,
        SelectedWorkspace::Unknown => return Vec::new(),
    };
    let absolute = |path: &Path| normalize(&root.join(path));
    let options = &apply.backend_options;
    let directories = if apply.may_be_below {
        find_computed_directories(snapshot, root, options)
    } else {
        vec![(absolute(&apply.directory), String::new())]
    };
    let runs = directories.into_iter().map(|(directory, steps)| {
        // A step that uses `cd` has more than one candidate directory. Only use its arguments for
        // the likely one, which is where it runs if every `cd` takes effect.
        let expected = options.directory.as_ref().map(|it| absolute(Path::new(it)));
        let is_certain = apply.is_directory_known || apply.may_be_below;
        let arguments = (is_certain || expected.as_ref() == Some(&directory))
            .then(|| select_arguments(snapshot, &directory, options, &steps));
        let files = options
            .known_files()
            .map(|file| file.replace(COMPUTED_PATH_SEGMENTS, &steps));
        let files = files.map(|file| normalize(&directory.join(file)));
        PipelineRun {
            source: source.to_owned(),
            workspace: workspace.to_owned(),
            backend_files: files.filter(|file| file.starts_with(root)).collect(),
            arguments: arguments.unwrap_or_default(),
            var_files: apply.variable_files.iter().map(|it| absolute(it)).collect(),
            tool: None,
            directory,
        }
    });
    runs.collect()
}

/// Finds the stack directories that match a step's computed directory, such as
/// `live/${{ matrix.stack }}`. Each is returned with the text that the computed part stands for.
///
/// A directory only matches if the step also uses the computed part in the backend's most specific
/// argument, such as `key`, and the `backend` block leaves that argument unset or empty.
fn find_computed_directories(
    snapshot: &Snapshot,
    root: &Path,
    options: &BackendOptions,
) -> Vec<(PathBuf, String)> {
    let pattern = options.directory.as_deref().unwrap_or_default();
    let Some((start, end)) = pattern.split_once(COMPUTED_PATH_SEGMENTS) else {
        return Vec::new();
    };
    let has_steps = |option: &&BackendOption| {
        option
            .value
            .as_ref()
            .is_some_and(|it| it.contains(COMPUTED_PATH_SEGMENTS))
    };
    let directories = snapshot.stacks.iter_lazy().filter_map(|stack| {
        let backend = &stack.module()?.backend()?.config;
        let name = *locating_arguments(&backend.kind).last()?;
        options
            .arguments
            .iter()
            .filter(has_steps)
            .find(|it| it.name == name)?;
        let path = relative(root, &stack.directory);
        let steps = path.strip_circumfix(start, end)?;
        let is_open = !backend.arguments.contains_key(name) || backend.text(name) == Some("");
        (is_open && stack.directory.starts_with(root))
            .then(|| (stack.directory.to_path_buf(), steps.to_owned()))
    });
    directories
        .into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect()
}

/// Selects the `-backend-config=NAME=VALUE` arguments that belong in `gantrycd.hcl`, skipping any
/// that a later backend file overrides. `steps` is the text to substitute for the computed part of
/// the directory.
pub(super) fn select_arguments(
    snapshot: &Snapshot,
    directory: &Path,
    options: &BackendOptions,
    steps: &str,
) -> PassedArguments {
    let mut arguments = PassedArguments::new();
    for option in &options.arguments {
        let name = option.name.as_str();
        let is_in = |list: &str| list.split(' ').any(|it| it == name);
        let later = options.files[option.earlier_files..].iter();
        let mut later =
            later.filter_map(|it| ValueFile::read(snapshot, &normalize(&directory.join(it))));
        let value = option
            .value
            .as_ref()
            .map(|it| it.replace(COMPUTED_PATH_SEGMENTS, steps));
        let value =
            value.filter(|it| !it.contains(['{', '}', '*']) && !is_backend_secret(name, it));
        let is_needed = is_in(ADDRESS_ARGUMENTS) || is_in(ACCESS_ARGUMENTS) && value.is_some();
        if is_needed && !later.any(|file| file.names.contains(name)) {
            arguments.insert(name.to_owned(), value);
        }
    }
    arguments
}
