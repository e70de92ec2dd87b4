//! Presents the dependencies between stacks as an LSP call hierarchy.
//!
//! A stack that reads another stack's objects or outputs, for example through
//! `terraform_remote_state`, is treated as calling it. Incoming calls are therefore downstream
//! stacks, outgoing calls are upstream stacks, and the data sources are the call sites.

use std::path::{Path, PathBuf};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_base::text::qualify_stack;
use gantrycd_inputs::project::StackId;
use gantrycd_views::ide::{self, NavigationTarget, RelatedStack};
use serde::{Deserialize, Serialize};
use tower_lsp::ls_types as lsp;

use crate::session::Session;
use crate::session::locations::{location, range};

use super::{OpenFile, Server};
use crate::analysis::view::AnalysisView;

/// Identifies the stack behind a hierarchy item, by its repository root and its name in that
/// repository. The client sends this back when it expands the item.
#[derive(Serialize, Deserialize)]
struct HierarchyItemData {
    root: PathBuf,
    stack: String,
}

pub(crate) fn prepare(file: &OpenFile, offset: u32) -> Option<Vec<lsp::CallHierarchyItem>> {
    let (stacks, target) = ide::stacks_at(file.snapshot, &file.path, offset)?;
    let items: Vec<_> = stacks
        .iter()
        .filter_map(|stack| to_hierarchy_item(file.session, file.snapshot, *stack, &target))
        .collect();
    (!items.is_empty()).then_some(items)
}

pub(crate) fn incoming_calls(
    session: &Session,
    view: &AnalysisView,
    item: &lsp::CallHierarchyItem,
) -> Option<Vec<lsp::CallHierarchyIncomingCall>> {
    let (snapshot, stack) = find_stack(view, item)?;
    let calls = ide::reader_stacks(snapshot, stack)
        .into_iter()
        .filter_map(|reader| {
            let (from, from_ranges) =
                to_call(session, snapshot, &reader.target.location.path, &reader)?;
            Some(lsp::CallHierarchyIncomingCall { from, from_ranges })
        });
    Some(calls.collect())
}

pub(crate) fn outgoing_calls(
    server: &Server,
    view: &AnalysisView,
    item: &lsp::CallHierarchyItem,
) -> Option<Vec<lsp::CallHierarchyOutgoingCall>> {
    let (snapshot, stack) = find_stack(view, item)?;
    let session = &server.session;
    let path = session.path_of(&item.uri)?;
    let file = OpenFile::new(server, view, &item.uri);
    let item_span = file.map_or(Span::empty_at(0), |file| file.span(item.selection_range));
    let calls = ide::owner_stacks(snapshot, stack, &path, item_span)
        .into_iter()
        .filter_map(|owner| {
            let (to, from_ranges) = to_call(session, snapshot, &path, &owner)?;
            Some(lsp::CallHierarchyOutgoingCall { to, from_ranges })
        });
    Some(calls.collect())
}

/// Looks up the stack behind a hierarchy item. Returns `None` if the stack no longer exists.
fn find_stack<'a>(
    view: &'a AnalysisView,
    item: &lsp::CallHierarchyItem,
) -> Option<(&'a Snapshot, StackId)> {
    let data = HierarchyItemData::deserialize(item.data.as_ref()?).ok()?;
    let snapshot = &view.find_workspace(&data.root)?.snapshot;
    let name = qualify_stack(&snapshot.relative(&data.root), &data.stack);
    Some((snapshot, snapshot.stack_id(&name)?))
}

/// Builds the hierarchy item for a related stack, along with the ranges of the data sources in
/// `path` that create the dependency.
fn to_call(
    session: &Session,
    snapshot: &Snapshot,
    path: &Path,
    related: &RelatedStack,
) -> Option<(lsp::CallHierarchyItem, Vec<lsp::Range>)> {
    let item = to_hierarchy_item(session, snapshot, related.stack, &related.target)?;
    let Some(source) = snapshot.source(path) else {
        return Some((item, vec![lsp::Range::default()]));
    };
    let to_range = |span: &Span| range(source, *span, session.capabilities().encoding);
    Some((item, related.data_sources.iter().map(to_range).collect()))
}

fn to_hierarchy_item(
    session: &Session,
    snapshot: &Snapshot,
    stack: StackId,
    target: &NavigationTarget,
) -> Option<lsp::CallHierarchyItem> {
    let stack = snapshot.stacks.plan(stack);
    let header = location(session, snapshot, &target.location)?;
    let block = target.block_location();
    let data = HierarchyItemData {
        root: stack.root.to_path_buf(),
        stack: snapshot.name_in_repository(stack),
    };
    Some(lsp::CallHierarchyItem {
        name: stack.name.to_string(),
        kind: lsp::SymbolKind::MODULE,
        tags: None,
        detail: Some(snapshot.relative(&block.path).into()),
        uri: header.uri,
        range: location(session, snapshot, &block)?.range,
        selection_range: header.range,
        data: Some(serde_json::to_value(data).ok()?),
    })
}
