//! Handles code lenses and inlay hints.
//!
//! A lens above a block summarizes how it relates to other stacks, such as
//! `read by web; also managed by legacy`. Titles are expensive, so they are normally computed later
//! in `codeLens/resolve`. If an edit to the block would break another stack, a lens with that
//! problem's headline is shown instead. Inlay hints show each resource's identity.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

use gantrycd_base::text::{Span, escape_control_characters};
use gantrycd_views::ide;
use gantrycd_views::report::RowRelation;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tower_lsp::ls_types::{self as lsp, Uri};

use super::actions::text_hash;
use super::web_links::open_command;
use super::{OpenFile, Server};
use crate::analysis::problems::ShownProblem;
use crate::analysis::view::AnalysisView;
use crate::session::locations;

/// The client-side command that shows a list of locations. Its arguments are a URI, a position and
/// the locations.
const SHOW_REFERENCES: &str = "gantrycd.showReferences";

/// The data attached to an unresolved lens. The client sends it back in `codeLens/resolve` to get
/// the title.
#[derive(Serialize, Deserialize)]
struct CodeLensData {
    uri: Uri,
    text_hash: String,
    /// The byte offset of the block's header.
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
    for (span, relation) in ide::lens_spans(file.snapshot, &file.path) {
        blocks.entry(span).or_default().push(relation);
    }
    let capabilities = file.session.capabilities();
    let mut lenses = Vec::new();
    let findings = file.workspace.list_problems(&file.path);
    let mut worst_first: Vec<_> = findings.iter().collect();
    worst_first.sort_by_key(|shown| Reverse(shown.problem.severity));
    let mut lines = HashSet::new();
    for shown in worst_first {
        let Some(lens) = harm_lens(file, shown) else {
            continue;
        };
        // A breaking change replaces the block's regular lens. An empty span marks a deleted block,
        // which has no lens to replace.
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

/// Builds a lens with the headline of a breaking change, which may be shown where a block was
/// deleted. Clicking it leads to the affected stack. Returns `None` if the problem has no headline.
fn harm_lens(file: &OpenFile, shown: &ShownProblem) -> Option<lsp::CodeLens> {
    let problem = &shown.problem;
    let title = problem.headline()?;
    let link = problem.main().link_elsewhere();
    let range = file.range(shown.span);
    let locations: Vec<_> = problem
        .text
        .related
        .iter()
        .filter_map(|it| locations::location(file.session, shown.snapshot, &it.location))
        .collect();
    Some(lsp::CodeLens {
        range,
        command: Some(lens_command(file, title, link, range.start, &locations)),
        data: None,
    })
}

/// Builds a lens command that opens `link` in the browser or, if there is no link, lists
/// `locations`.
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

/// Fills in a lens's title and locations. Returns `None` if the file has changed or the relations
/// no longer exist.
pub(crate) fn resolve_lens(
    server: &Server,
    view: &AnalysisView,
    mut lens: lsp::CodeLens,
) -> Option<lsp::CodeLens> {
    let data = CodeLensData::deserialize(lens.data.as_ref()?).ok()?;
    let file = OpenFile::new(server, view, &data.uri)?;
    if text_hash(file.source) != data.text_hash {
        return None;
    }
    lens.command = Some(find_command(&file, data.start, &data.relations)?);
    Some(lens)
}

/// Builds a single lens command that combines the titles and locations of all of a block's
/// relations.
fn find_command(file: &OpenFile, start: u32, relations: &[RowRelation]) -> Option<lsp::Command> {
    let parts: Vec<_> = relations
        .iter()
        .filter_map(|&relation| ide::lens(file.snapshot, &file.path, start, relation))
        .collect();
    let position = file.range(parts.first()?.span).start;
    let mut seen = HashSet::new();
    let targets = parts.iter().flat_map(|part| &part.targets);
    let targets = targets.filter(|target| seen.insert(&target.location));
    let locations: Vec<_> = targets
        .filter_map(|it| file.location(&it.location))
        .collect();
    let link = parts.iter().find_map(|part| part.link.clone());
    let link = if locations.is_empty() { link } else { None };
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
