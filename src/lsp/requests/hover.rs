//! Handles `textDocument/hover`, which shows things like a resource's identity or a variable's
//! value in each stack.
//!
//! The content comes from `ide::hover`. This module redacts sensitive IDs, supplies warnings
//! about stale state, and converts the Markdown to plain text for clients that need it. While
//! a slow analysis is running, [`early_hover`] can answer for plain values and resources.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_analysis::{Draft, Snapshot};
use gantrycd_base::text::Span;
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;
use gantrycd_views::ide;
use gantrycd_views::report::markdown::to_plain_text;
use tower_lsp::ls_types as lsp;

use super::state_hints::find_hints;
use super::{OpenFile, Server};
use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::runtime::clock;

/// How long a resource's hover waits for the analysis before it leaves out the other stacks.
const RELATIONS_TIMEOUT: Duration = Duration::from_millis(100);

/// Computes a hover from a draft (a partially evaluated copy of the workspace), without waiting for
/// the running analysis. Returns `None` unless the cursor is on a plain value that the draft can
/// evaluate, or on a resource's header or gantrycd tag.
pub(crate) async fn early_hover(
    server: Arc<Server>,
    at: lsp::TextDocumentPositionParams,
) -> Option<lsp::Hover> {
    let session = server.session.clone();
    let shared = server
        .analysis
        .wait_for_draft(&session.path_of(&at.text_document.uri)?)
        .await?;
    shared.wait_for_quick_load().await;
    let value = {
        let (server, at) = (server.clone(), at.clone());
        move |draft: &Draft, view| hover_on_value(&server, draft, &view, &at)
    };
    let value = shared.clone().query(&session, value).await;
    // At startup, `Analysis::view_of` decides which resources can be shown early.
    if value.is_some() || shared.is_loading() {
        return value;
    }
    let resource = move |draft: &Draft, view| hover_on_resource(&server, draft, view, &at);
    let answer = shared.query(&session, resource);
    tokio::join!(answer, clock::sleep(RELATIONS_TIMEOUT)).0
}

fn hover_on_value(
    server: &Server,
    draft: &Draft,
    view: &AnalysisView,
    at: &lsp::TextDocumentPositionParams,
) -> Option<lsp::Hover> {
    let file = OpenFile::new(server, view, &at.text_document.uri)?;
    // The state of this module's callers isn't loaded yet, and could add more stacks and values.
    if !draft.workspace.is_loaded() && draft.is_called(file.path.parent()?) {
        return None;
    }
    hover_with(&file, file.offset(at.position), ide::value_hover)
}

/// Describes a resource after planning only the stacks that the hover lists.
fn hover_on_resource(
    server: &Server,
    draft: &Draft,
    mut view: AnalysisView,
    at: &lsp::TextDocumentPositionParams,
) -> Option<lsp::Hover> {
    let uri = &at.text_document.uri;
    let file = OpenFile::new(server, &view, uri)?;
    let offset = file.offset(at.position);
    let snapshot = draft.plan_only(ide::stacks_in_hover(file.snapshot, &file.path, offset)?);
    view.workspaces = vec![WorkspaceView::new(&snapshot, Default::default()).into()];
    let file = OpenFile::new(server, &view, uri)?;
    let hints = find_hints(&file, Span::empty_at(offset as usize));
    hover_with(&file, offset, |snapshot, settings, path, offset, link| {
        ide::resource_hover(snapshot, settings, path, offset, link, hints)
    })
}

pub(super) fn to_markup(markdown: String, is_plain: bool) -> lsp::MarkupContent {
    if is_plain {
        lsp::MarkupContent {
            kind: lsp::MarkupKind::PlainText,
            value: to_plain_text(&markdown),
        }
    } else {
        lsp::MarkupContent {
            kind: lsp::MarkupKind::Markdown,
            value: markdown,
        }
    }
}

pub(crate) fn hover(file: &OpenFile, offset: u32) -> Option<lsp::Hover> {
    let hints = find_hints(file, Span::empty_at(offset as usize));
    hover_with(file, offset, |snapshot, settings, path, offset, link| {
        ide::hover(snapshot, settings, path, offset, link, hints)
    })
}

fn hover_with(
    file: &OpenFile,
    offset: u32,
    find: impl FnOnce(&Snapshot, &Settings, &Path, u32, ide::LinkBuilder) -> Option<ide::Hover>,
) -> Option<lsp::Hover> {
    let link = |target: &Location| {
        let uri = file.link(target);
        uri.map_or_default(|uri| uri.as_str().to_owned())
    };
    let settings = &file.view.editor_settings;
    let hover = find(file.snapshot, settings, &file.path, offset, &link)?;
    let text = file.snapshot.stacks.redaction().apply(hover.markdown);
    let is_plain = file.session.capabilities().needs_plain_hovers;
    Some(lsp::Hover {
        contents: lsp::HoverContents::Markup(to_markup(text, is_plain)),
        range: Some(file.range(hover.span)),
    })
}
