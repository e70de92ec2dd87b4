//! Finds the problems that an open file shows by itself, such as a syntax error, while its
//! workspace is still loading.
//!
//! Only the file's directory and its ancestors are read, so the time doesn't depend on the size of
//! the repository. The ancestors provide the settings, and any Terragrunt includes.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Draft};
use gantrycd_base::text::Source;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{Workspace, find_root};
use gantrycd_inputs::settings::{Settings, WorkspaceExtent};

use super::draft::{check_file, run_beside_analysis};
use super::workspace_view::WorkspaceView;

/// Checks the file at `path`, whose text in the editor is `source`. The result also contains
/// findings that other directories could change.
pub(crate) fn check_alone(
    path: &Arc<Path>,
    source: &Source,
    editor: &Settings,
) -> Option<WorkspaceView> {
    let directory = path.parent()?;
    run_beside_analysis(|| {
        let extent = WorkspaceExtent::Branch(directory.into());
        let registry = Arc::new(IdentityRegistry::built_in());
        let mut workspace =
            Workspace::list(&find_root(directory), extent, registry, Arc::default());
        workspace.read_configuration();
        workspace.set_variables(&editor.variables);
        workspace.open_document(path, source.clone());
        let mut draft = Draft::new(workspace, &Analyzer::default());
        draft.update();
        check_file(&draft, path, editor)
    })
}
