//! `gantrycd/tree`: the workspaces as a tree, one level for each request.
//!
//! The parameter `{node}` is the id of a node, or nothing for the top of the tree. An id contains
//! the names of what it stands for, so it stays valid after edits and restarts.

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

#[derive(Serialize, Deserialize)]
pub(crate) struct WorkspaceTreeNode {
    /// The first repository of the workspace.
    root: PathBuf,
    /// The directory at which the names start, if it is another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    window: Option<PathBuf>,
    /// `None` for the workspace itself.
    node: Option<TreeNode>,
}

/// Parses the id of the node that the client asks for.
///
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
        let Some(workspace) = view.find_workspace(&parent.root) else {
            return Vec::new();
        };
        let mut node = parent.node.clone();
        if parent.window.is_none() {
            // The id is from a time when its repository was open alone.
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
