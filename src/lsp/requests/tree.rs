//! Handles `gantrycd/tree`, a custom request that editor plugins use to show the workspaces and
//! their stacks in a tree view. Each request returns one level.
//!
//! The `{node}` parameter is the ID of the node to expand, and is omitted for the top level. An ID
//! is a serialized [`WorkspaceTreeNode`] that refers to things by name, so it stays valid across
//! edits and restarts.

use std::path::PathBuf;

use gantrycd_base::files::file_name;
use gantrycd_base::text::{escape_control_characters, qualify_stack};
use gantrycd_views::ide::tree::{TreeNode, children};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, Result};

use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::protocol::uri::uri_of;
use crate::session::Session;
use crate::session::locations::location;

pub(crate) const METHOD: &str = "gantrycd/tree";

#[derive(Deserialize)]
pub(crate) struct TreeParams {
    #[serde(default)]
    node: Option<String>,
}

/// Identifies a node in the tree. Its JSON form is the ID that the client sees.
#[derive(Serialize, Deserialize)]
pub(crate) struct WorkspaceTreeNode {
    /// The root of the workspace's first repository.
    root: PathBuf,
    /// The directory that stack names are relative to, if it differs from `root` because several
    /// repositories are open in the editor window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    window: Option<PathBuf>,
    /// The node within the workspace, or `None` for the workspace itself.
    node: Option<TreeNode>,
}

/// Parses the ID of the requested node. Returns `None` if the client asked for the top level.
///
/// # Errors
/// Fails if the ID is invalid.
pub(crate) fn parse_node(params: &TreeParams) -> Result<Option<WorkspaceTreeNode>> {
    let node = params.node.as_deref().map(serde_json::from_str).transpose();
    node.map_err(|_| Error::invalid_params("there is no such node"))
}

/// Lists the children of `parent`, or the top level of the tree. In each item, `id` is null if
/// there are no children, and `isOpen` says whether the editor should initially expand it.
pub(crate) fn items(
    session: &Session,
    view: &AnalysisView,
    parent: Option<&WorkspaceTreeNode>,
) -> Vec<Value> {
    if let Some(parent) = parent {
        let Some(workspace) = view.find_workspace(&parent.root) else {
            return Vec::new();
        };
        let mut node = parent.node.clone();
        if parent.window.is_none() {
            // The ID may have been issued while its repository was the only one open, so add the
            // repository prefix if stack names need one by now.
            for name in node.iter_mut().flat_map(TreeNode::names_mut) {
                *name = qualify_stack(&workspace.snapshot.relative(&parent.root), name);
            }
        }
        return child_items(session, workspace, node.as_ref());
    }
    match &view.workspaces[..] {
        [workspace] => child_items(session, workspace, None),
        _ => view
            .workspaces
            .iter()
            .map(|it| workspace_item(it))
            .collect(),
    }
}

fn workspace_item(view: &WorkspaceView) -> Value {
    let names: Vec<_> = view.shown_roots.iter().map(|it| file_name(it)).collect();
    json!({
        "id": node_id(view, None),
        "label": names.join(", "),
        "description": "",
        "tooltip": view.snapshot.root.display().to_string(),
        "kind": "workspace",
        "location": null,
        "hasChildren": true,
        "isOpen": true,
    })
}

fn child_items(session: &Session, view: &WorkspaceView, node: Option<&TreeNode>) -> Vec<Value> {
    let snapshot = &view.snapshot;
    let items = children(snapshot, &view.list_harms(), node)
        .into_iter()
        .map(|line| {
            let shown_at = line.location;
            let mut item = json!({
                "location": shown_at.and_then(|it| location(session, snapshot, &it)),
                "hasChildren": line.node.is_some(),
                "id": line.node.and_then(|node| node_id(view, Some(node))),
                "label": escape_control_characters(&line.label),
                "description": escape_control_characters(&line.description),
                "tooltip": line.tooltip,
                "kind": line.kind,
                "isOpen": line.is_open,
            });
            if let Some(scope) = line.refresh {
                item["refresh"] = scope.editor_argument();
                item["refresh"]["uri"] = json!(uri_of(&snapshot.root));
            }
            item
        });
    items.collect()
}

fn node_id(view: &WorkspaceView, node: Option<TreeNode>) -> Option<String> {
    let root = view.shown_roots.first()?.to_path_buf();
    let window = Some(view.snapshot.root.to_path_buf()).filter(|it| *it != root);
    serde_json::to_string(&WorkspaceTreeNode { root, window, node }).ok()
}
