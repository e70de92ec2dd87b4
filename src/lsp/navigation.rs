//! Definitions, references and document links.

use tower_lsp::ls_types::{self as lsp, Uri};

use crate::language::eval::Location;
use crate::views::ide::{self, NavigationTarget};

use super::convert::{link, location};
use super::session::Session;
use super::view::{AnalysisView, OpenFile};

pub(super) fn definition(
    session: &Session,
    view: &AnalysisView,
    at: &lsp::TextDocumentPositionParams,
) -> Option<lsp::GotoDefinitionResponse> {
    let file = OpenFile::new(session, view, &at.text_document.uri)?;
    let definition = ide::definition(file.snapshot, &file.path, file.offset(at.position))?;
    let to_location = |target: &Location| location(session, file.snapshot, target);
    let targets = definition.targets.iter();
    if !session.capabilities().definition_links {
        let locations = targets.filter_map(|target| to_location(&target.location));
        return Some(lsp::GotoDefinitionResponse::Array(locations.collect()));
    }
    let to_link = |target: &NavigationTarget| {
        let block = Location {
            span: target.block_span,
            ..target.location.clone()
        };
        let header = to_location(&target.location)?;
        Some(lsp::LocationLink {
            origin_selection_range: Some(file.range(definition.span)),
            target_uri: header.uri,
            target_range: to_location(&block)?.range,
            target_selection_range: header.range,
        })
    };
    let links = targets.filter_map(to_link).collect();
    Some(lsp::GotoDefinitionResponse::Link(links))
}

pub(super) fn references(
    session: &Session,
    view: &AnalysisView,
    params: &lsp::ReferenceParams,
) -> Option<Vec<lsp::Location>> {
    let at = &params.text_document_position;
    let file = OpenFile::new(session, view, &at.text_document.uri)?;
    let include_declaration = params.context.include_declaration;
    let offset = file.offset(at.position);
    let targets = ide::references(file.snapshot, &file.path, offset, include_declaration);
    let locations: Vec<_> = targets
        .iter()
        .filter_map(|target| location(session, file.snapshot, &target.location))
        .collect();
    (!locations.is_empty()).then_some(locations)
}

pub(super) fn document_links(
    session: &Session,
    view: &AnalysisView,
    uri: &Uri,
) -> Option<Vec<lsp::DocumentLink>> {
    let file = OpenFile::new(session, view, uri)?;
    let links = ide::links(file.snapshot, &file.path)
        .into_iter()
        .map(|found| lsp::DocumentLink {
            range: file.range(found.span),
            target: link(session, file.snapshot, &found.target.location),
            tooltip: Some(found.tooltip),
            data: None,
        });
    Some(links.filter(|link| link.target.is_some()).collect())
}
