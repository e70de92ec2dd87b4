//! The files that Atlantis and the workflows of GitHub pass to each directory.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::engine::analysis::Snapshot;
use crate::inputs::github::workflows::{SelectedWorkspace, StackApply};
use crate::inputs::project::{DEFAULT_WORKSPACE, normalize};
use crate::inputs::settings::Tool;

use super::{Proposal, atlantis};

/// One way in which a pipeline applies a directory. Paths are absolute.
pub(super) struct PipelineRun {
    /// The file that describes the pipeline.
    pub(super) source: PathBuf,
    pub(super) directory: PathBuf,
    pub(super) workspace: String,
    pub(super) backend_files: Vec<PathBuf>,
    pub(super) var_files: Vec<PathBuf>,
    pub(super) tool: Option<Tool>,
}

/// The runs by directory. A run with a file that the workspace lacks proves nothing, and is left out.
pub(super) fn find_runs(
    snapshot: &Snapshot,
    proposal: &mut Proposal,
) -> BTreeMap<PathBuf, Vec<PipelineRun>> {
    let mut by_directory: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let runs = atlantis::read_runs(&snapshot.root, proposal);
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
        let absolute = |path: &PathBuf| normalize(&repository.root.join(path));
        for (source, workflow) in &repository.workflows {
            runs.extend(workflow.applies.iter().filter_map(|apply| {
                Some(PipelineRun {
                    source: source.to_path_buf(),
                    directory: absolute(&apply.directory),
                    workspace: known_workspace(apply)?.to_owned(),
                    backend_files: apply.backend_files.iter().map(absolute).collect(),
                    var_files: apply.variable_files.iter().map(absolute).collect(),
                    tool: None,
                })
            }));
        }
    }
    runs
}

/// `None` if the stack of a step is unknown, or if it gets no file.
fn known_workspace(apply: &StackApply) -> Option<&str> {
    if apply.may_be_below || apply.backend_files.is_empty() && apply.variable_files.is_empty() {
        return None;
    }
    match &apply.workspace {
        SelectedWorkspace::Unselected => Some(DEFAULT_WORKSPACE),
        SelectedWorkspace::Named(name) => Some(name),
        SelectedWorkspace::Unknown => None,
    }
}
