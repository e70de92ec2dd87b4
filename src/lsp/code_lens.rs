//! Code lenses above blocks, and inlay hints with the identity of each resource.

use serde::{Deserialize, Serialize};
use serde_json::json;
use tower_lsp::ls_types::{self as lsp, Uri};

use crate::base::text::{Span, escape_control_characters};
use crate::engine::checks::Finding;
use crate::views::ide;
use crate::views::report::RowRelation;

use super::actions::text_hash;
use super::convert::location;
use super::session::Session;
use super::view::{AnalysisView, OpenFile};
use super::web_links::open_command;

/// A command of the client that lists locations. Its arguments are a URI, a position and locations.
const SHOW_REFERENCES: &str = "gantrycd.showReferences";

/// The data that the client sends back to request the text of a lens.
#[derive(Serialize, Deserialize)]
struct CodeLensData {
    uri: Uri,
    text_hash: String,
    /// The offset of the block.
    start: u32,
    relation: RowRelation,
}

pub(super) fn lenses(
    session: &Session,
    view: &AnalysisView,
    uri: &Uri,
) -> Option<Vec<lsp::CodeLens>> {
    if !view.editor_settings.shows_code_lenses() {
        return None;
    }
    let file = OpenFile::new(session, view, uri)?;
    let text_hash = text_hash(file.source);
    let to_lens = |(span, relation): (Span, RowRelation)| lsp::CodeLens {
        range: file.range(span),
        command: None,
        data: Some(json!(CodeLensData {
            uri: uri.clone(),
            text_hash: text_hash.clone(),
            start: span.start,
            relation,
        })),
    };
    let spans = ide::lens_spans(file.snapshot, &file.path).into_iter();
    let findings = file.workspace.findings.in_file(&file.path);
    let harm = findings
        .filter(|_| !session.capabilities().shows_headlines)
        .filter_map(|finding| harm_lens(session, &file, uri, finding));
    Some(harm.chain(spans.map(to_lens)).collect())
}

/// Names the harm of the next apply, also where a block was deleted. It leads to the other stack.
fn harm_lens(
    session: &Session,
    file: &OpenFile,
    uri: &Uri,
    finding: &Finding,
) -> Option<lsp::CodeLens> {
    let title = finding.headline()?.to_owned();
    let range = file.range(finding.location.span);
    let related = finding.related.iter();
    let locations: Vec<_> = related
        .filter_map(|related| location(session, file.snapshot, &related.location))
        .collect();
    let command = match finding.link_elsewhere() {
        Some(url) => open_command(escape_control_characters(&title), &url),
        None => show_references(&title, uri, range.start, &locations),
    };
    Some(lsp::CodeLens {
        range,
        command: Some(command),
        data: None,
    })
}

fn show_references(
    title: &str,
    uri: &Uri,
    position: lsp::Position,
    locations: &[lsp::Location],
) -> lsp::Command {
    lsp::Command {
        title: escape_control_characters(title),
        command: SHOW_REFERENCES.to_owned(),
        arguments: Some(vec![json!(uri), json!(position), json!(locations)]),
    }
}

/// Adds the text and the locations of a lens. `None` if the file changed.
pub(super) fn resolve_lens(
    session: &Session,
    view: &AnalysisView,
    mut lens: lsp::CodeLens,
) -> Option<lsp::CodeLens> {
    if lens.data.is_none() && lens.command.is_some() {
        return Some(lens);
    }
    let data = CodeLensData::deserialize(lens.data.as_ref()?).ok()?;
    let file = OpenFile::new(session, view, &data.uri)?;
    if text_hash(file.source) != data.text_hash {
        return None;
    }
    let content = ide::lens(file.snapshot, &file.path, data.start, data.relation)?;
    let targets = content.targets.iter();
    let locations: Vec<_> = targets
        .filter_map(|target| location(session, file.snapshot, &target.location))
        .collect();
    let position = file.range(content.span).start;
    lens.command = Some(match content.link.filter(|_| locations.is_empty()) {
        Some(url) => open_command(escape_control_characters(&content.title), &url),
        None => show_references(&content.title, &data.uri, position, &locations),
    });
    Some(lens)
}

pub(super) fn inlay_hints(
    session: &Session,
    view: &AnalysisView,
    params: &lsp::InlayHintParams,
) -> Option<Vec<lsp::InlayHint>> {
    if !view.editor_settings.shows_inlay_hints() {
        return None;
    }
    let file = OpenFile::new(session, view, &params.text_document.uri)?;
    let hints = ide::hints(file.snapshot, &file.path, file.span(params.range)).into_iter();
    let to_hint = |hint: ide::Hint| lsp::InlayHint {
        position: file.range(Span::empty_at(hint.offset as usize)).start,
        label: lsp::InlayHintLabel::String(escape_control_characters(&hint.label)),
        kind: None,
        text_edits: None,
        tooltip: Some(lsp::InlayHintTooltip::String(hint.tooltip)),
        padding_left: Some(true),
        padding_right: None,
        data: None,
    };
    Some(hints.map(to_hint).collect())
}
