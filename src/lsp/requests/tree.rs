//! `gantrycd/tree`: the workspaces as a tree, one level for each request.
//!
//! The parameter `{node}` is the id of a node, or nothing for the top of the tree. An id contains
//! the names of what it stands for, so it stays valid after edits and restarts.

use std::path::PathBuf;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::escape_control_characters;
use gantrycd_views::ide::tree::{TreeNode, children};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, Result};

use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::protocol::uri::uri_of;
use crate::publish::convert::location;
use crate::requests::state_hints::name_fetch_action;
use crate::session::Session;

pub(crate) const METHOD: &str = "gantrycd/tree";

#[derive(Deserialize)]
pub(crate) struct TreeParams {
    #[serde(default)]
    node: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct WorkspaceTreeNode {
    root: PathBuf,
    /// `None` for the workspace itself.
    node: Option<TreeNode>,
}

/// # Errors
/// If the id is invalid.
pub(crate) fn parse_node(params: &TreeParams) -> Result<Option<WorkspaceTreeNode>> {
    let node = params.node.as_deref().map(serde_json::from_str).transpose();
    node.map_err(|_| Error::invalid_params("there is no such node"))
}

/// The children of a node, or the top of the tree. `id` is null for an item without children, and
/// `isOpen` says whether the editor expands the item at first.
pub(crate) fn items(
    session: &Session,
    view: &AnalysisView,
    parent: Option<&WorkspaceTreeNode>,
) -> Vec<Value> {
    if let Some(parent) = parent {
        let mut workspaces = view.workspaces.iter();
        let workspace = workspaces.find(|it| *it.snapshot.root == *parent.root);
        return workspace.map_or(Vec::new(), |it| {
            child_items(session, it, parent.node.as_ref())
        });
    }
    match &view.workspaces[..] {
        [workspace] => child_items(session, workspace, None),
        _ => view.snapshots().map(workspace_item).collect(),
    }
}

fn workspace_item(snapshot: &Snapshot) -> Value {
    let root = &snapshot.root;
    let name = root.file_name().unwrap_or(root.as_os_str());
    json!({
        "id": node_id(snapshot, None),
        "label": name.to_string_lossy(),
        "description": "",
        "tooltip": root.display().to_string(),
        "kind": "workspace",
        "location": null,
        "hasChildren": true,
        "isOpen": true,
    })
}

fn child_items(session: &Session, view: &WorkspaceView, node: Option<&TreeNode>) -> Vec<Value> {
    let snapshot = &view.snapshot;
    let items = children(snapshot, &view.findings, node)
        .into_iter()
        .map(|line| {
            let shown_at = line.location;
            let mut item = json!({
                "location": shown_at.and_then(|it| location(session, snapshot, &it)),
                "hasChildren": line.node.is_some(),
                "id": line.node.and_then(|node| node_id(snapshot, Some(node))),
                "label": escape_control_characters(&line.label),
                "description": escape_control_characters(&name_fetch_action(&line.description)),
                "tooltip": name_fetch_action(&line.tooltip),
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

fn node_id(snapshot: &Snapshot, node: Option<TreeNode>) -> Option<String> {
    let root = snapshot.root.to_path_buf();
    serde_json::to_string(&WorkspaceTreeNode { root, node }).ok()
}
