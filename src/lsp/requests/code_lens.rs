//! Code lenses above blocks, and inlay hints with the identity of each resource.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, escape_control_characters};
use gantrycd_views::ide;
use gantrycd_views::report::RowRelation;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tower_lsp::ls_types::{self as lsp, Uri};

use crate::analysis::view::{AnalysisView, OpenFile};
use crate::analysis::workspace_view::ShownFinding;
use crate::publish::convert;
use crate::requests::actions::text_hash;
use crate::requests::web_links::open_command;
use crate::session::Session;

/// A command of the client that lists locations. Its arguments are a URI, a position and locations.
const SHOW_REFERENCES: &str = "gantrycd.showReferences";

/// The data that the client sends back to request the text of a lens.
#[derive(Serialize, Deserialize)]
struct CodeLensData {
    uri: Uri,
    text_hash: String,
    /// The offset of the block.
    start: u32,
    relations: Vec<RowRelation>,
}

pub(crate) fn lenses(file: &OpenFile) -> Option<Vec<lsp::CodeLens>> {
    if !file.view.editor_settings.shows_code_lenses() {
        return None;
    }
    let text_hash = text_hash(file.source);
    let to_lens = |(span, relations): (Span, Vec<RowRelation>)| lsp::CodeLens {
        range: file.range(span),
        command: None,
        data: Some(json!(CodeLensData {
            uri: file.uri.clone(),
            text_hash: text_hash.clone(),
            start: span.start,
            relations,
        })),
    };
    let mut blocks: BTreeMap<Span, Vec<RowRelation>> = BTreeMap::new();
    for (span, relation) in list_spans(file) {
        blocks.entry(span).or_default().push(relation);
    }
    let (capabilities, mut lenses) = (file.session.capabilities(), Vec::new());
    let findings = file.workspace.shown_findings(&file.path);
    let mut worst_first = Vec::from_iter(findings.iter());
    worst_first.sort_by_key(|shown| Reverse(shown.finding.severity));
    let mut lines = HashSet::new();
    for shown in worst_first {
        let Some(lens) = harm_lens(file, shown) else {
            continue;
        };
        // The harm replaces the lens of its block. An empty span stands for a deleted block.
        if !shown.span.is_empty()
            && let Some(config) = file.snapshot.file(&file.path)
            && let Some(block) = config.block_at(shown.span.start)
        {
            blocks.remove(&block.header);
        }
        if !capabilities.shows_headlines && lines.insert(lens.range.start.line) {
            lenses.push(lens);
        }
    }
    let spans = blocks.into_iter();
    if capabilities.needs_resolved_lenses {
        lenses.extend(spans.filter_map(|(span, relations)| {
            Some(lsp::CodeLens {
                command: Some(find_command(file, span.start, &relations)?),
                ..to_lens((span, relations))
            })
        }));
    } else {
        lenses.extend(spans.map(to_lens));
    }
    Some(lenses)
}

fn list_spans(file: &OpenFile) -> Vec<(Span, RowRelation)> {
    let mut spans = ide::lens_spans(file.snapshot, &file.path);
    let in_window = file
        .in_window()
        .map(|it| ide::lens_spans(it.snapshot, &it.path));
    for lens @ (span, relation) in in_window.into_iter().flatten() {
        if !spans.contains(&lens) && find_window_of_lens(file, span.start, relation).is_some() {
            spans.push(lens);
        }
    }
    spans
}

/// The snapshot of the window, if a lens leads to another repository there.
fn find_window_of_lens<'a>(
    file: &OpenFile<'a>,
    start: u32,
    relation: RowRelation,
) -> Option<&'a Snapshot> {
    let window = file.in_window()?.snapshot;
    let mut targets = ide::lens(window, &file.path, start, relation)?
        .targets
        .into_iter();
    targets
        .any(|it| !it.location.path.starts_with(&file.snapshot.root))
        .then_some(window)
}

/// Names the harm of the next apply, also where a block was deleted. It leads to the other stack.
fn harm_lens(file: &OpenFile, shown: &ShownFinding) -> Option<lsp::CodeLens> {
    let finding = &shown.finding;
    let (title, link) = (finding.headline()?, finding.link_elsewhere());
    let range = file.range(shown.span);
    let related = finding.related.iter();
    let locations = Vec::from_iter(
        related.filter_map(|it| convert::location(file.session, shown.snapshot, &it.location)),
    );
    Some(lsp::CodeLens {
        range,
        command: Some(lens_command(file, title, link, range.start, &locations)),
        data: None,
    })
}

/// Opens `link`. Without one, lists the locations.
fn lens_command(
    file: &OpenFile,
    title: &str,
    link: Option<String>,
    position: lsp::Position,
    locations: &[lsp::Location],
) -> lsp::Command {
    let title = escape_control_characters(title);
    if let Some(url) = link {
        return open_command(title, &url);
    }
    let arguments = vec![json!(file.uri), json!(position), json!(locations)];
    lsp::Command::new(title, SHOW_REFERENCES.to_owned(), Some(arguments))
}

/// Adds the text and the locations of a lens. `None` if the file changed.
pub(crate) fn resolve_lens(
    session: &Session,
    view: &AnalysisView,
    mut lens: lsp::CodeLens,
) -> Option<lsp::CodeLens> {
    let data = CodeLensData::deserialize(lens.data.as_ref()?).ok()?;
    let file = OpenFile::new(session, view, &data.uri)?;
    if text_hash(file.source) != data.text_hash {
        return None;
    }
    lens.command = Some(find_command(&file, data.start, &data.relations)?);
    Some(lens)
}

/// One command for all relations of a block.
fn find_command(file: &OpenFile, start: u32, relations: &[RowRelation]) -> Option<lsp::Command> {
    let parts = Vec::from_iter(relations.iter().filter_map(|&relation| {
        let snapshot = find_window_of_lens(file, start, relation).unwrap_or(file.snapshot);
        ide::lens(snapshot, &file.path, start, relation)
    }));
    let position = file.range(parts.first()?.span).start;
    let mut seen = HashSet::new();
    let targets = parts.iter().flat_map(|part| &part.targets);
    let targets = targets.filter(|target| seen.insert(&target.location));
    let locations = Vec::from_iter(targets.filter_map(|it| file.location(&it.location)));
    let link = parts.iter().find_map(|part| part.link.clone());
    let link = link.filter(|_| locations.is_empty());
    let title = ide::join_lens_titles(&parts);
    Some(lens_command(file, &title, link, position, &locations))
}

pub(crate) fn inlay_hints(file: &OpenFile, range: lsp::Range) -> Option<Vec<lsp::InlayHint>> {
    if !file.view.editor_settings.shows_inlay_hints() {
        return None;
    }
    let hints = ide::hints(file.snapshot, &file.path, file.span(range)).into_iter();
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
