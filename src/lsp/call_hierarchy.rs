//! The dependencies between stacks as a call hierarchy: readers call owners.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use tower_lsp::ls_types as lsp;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::inputs::project::StackId;
use crate::language::eval::Location;
use crate::views::ide::{self, NavigationTarget, RelatedStack};

use super::convert::{location, range};
use super::session::Session;
use super::uri::path_of;
use super::view::{AnalysisView, OpenFile};

/// Identifies the stack of an item.
#[derive(Serialize, Deserialize)]
struct HierarchyItemData {
    root: PathBuf,
    stack: String,
}

pub(super) fn prepare(
    session: &Session,
    view: &AnalysisView,
    at: &lsp::TextDocumentPositionParams,
) -> Option<Vec<lsp::CallHierarchyItem>> {
    let file = OpenFile::new(session, view, &at.text_document.uri)?;
    let offset = file.offset(at.position);
    let (stacks, target) = ide::stacks_at(file.snapshot, &file.path, offset)?;
    let items: Vec<_> = stacks
        .iter()
        .filter_map(|stack| to_hierarchy_item(session, file.snapshot, *stack, &target))
        .collect();
    (!items.is_empty()).then_some(items)
}

pub(super) fn incoming_calls(
    session: &Session,
    view: &AnalysisView,
    item: &lsp::CallHierarchyItem,
) -> Option<Vec<lsp::CallHierarchyIncomingCall>> {
    let (snapshot, stack) = find_stack(view, item)?;
    let readers = ide::reader_stacks(snapshot, stack).into_iter();
    let calls = readers.filter_map(|reader| {
        let path = &reader.target.location.path;
        Some(lsp::CallHierarchyIncomingCall {
            from: related_item(session, snapshot, &reader)?,
            from_ranges: data_source_ranges(session, snapshot, path, &reader),
        })
    });
    Some(calls.collect())
}

pub(super) fn outgoing_calls(
    session: &Session,
    view: &AnalysisView,
    item: &lsp::CallHierarchyItem,
) -> Option<Vec<lsp::CallHierarchyOutgoingCall>> {
    let (snapshot, stack) = find_stack(view, item)?;
    let path = path_of(&item.uri)?;
    let file = OpenFile::new(session, view, &item.uri);
    let item_span = file.map_or(Span::empty_at(0), |file| file.span(item.selection_range));
    let owners = ide::owner_stacks(snapshot, stack, &path, item_span).into_iter();
    let calls = owners.filter_map(|owner| {
        Some(lsp::CallHierarchyOutgoingCall {
            to: related_item(session, snapshot, &owner)?,
            from_ranges: data_source_ranges(session, snapshot, &path, &owner),
        })
    });
    Some(calls.collect())
}

/// The stack of an item. `None` if it was removed.
fn find_stack<'a>(
    view: &'a AnalysisView,
    item: &lsp::CallHierarchyItem,
) -> Option<(&'a Snapshot, StackId)> {
    let data = HierarchyItemData::deserialize(item.data.as_ref()?).ok()?;
    let snapshot = view
        .snapshots()
        .find(|snapshot| *snapshot.root == *data.root)?;
    Some((snapshot, snapshot.stack_id(&data.stack)?))
}

fn related_item(
    session: &Session,
    snapshot: &Snapshot,
    related: &RelatedStack,
) -> Option<lsp::CallHierarchyItem> {
    let mut item = to_hierarchy_item(session, snapshot, related.stack, &related.target)?;
    if related.is_declared {
        item.detail.get_or_insert_default().push_str(" (declared)");
    }
    Some(item)
}

fn to_hierarchy_item(
    session: &Session,
    snapshot: &Snapshot,
    stack: StackId,
    target: &NavigationTarget,
) -> Option<lsp::CallHierarchyItem> {
    let stack = &snapshot.stacks[stack];
    let header = location(session, snapshot, &target.location)?;
    let block = Location {
        span: target.block_span,
        ..target.location.clone()
    };
    let data = HierarchyItemData {
        root: snapshot.root.to_path_buf(),
        stack: stack.name.to_string(),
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

/// The ranges of the data sources in a file that cause a dependency.
fn data_source_ranges(
    session: &Session,
    snapshot: &Snapshot,
    path: &Path,
    dependency: &RelatedStack,
) -> Vec<lsp::Range> {
    let Some(source) = snapshot.source(path) else {
        return vec![lsp::Range::default()];
    };
    let encoding = session.capabilities().encoding;
    let spans = dependency.data_sources.iter();
    spans.map(|span| range(source, *span, encoding)).collect()
}
