//! Handles go to definition, find references and document links. These work across stacks: for
//! example, a data source leads to the resource that manages its object, and a resource to its
//! consumers.
//!
//! The lookups are done by the `ide` module, and this file converts their results to LSP locations.

use gantrycd_base::text::Span;
use gantrycd_views::ide::{self, NavigationTarget};
use tower_lsp::ls_types as lsp;

use super::OpenFile;

pub(crate) fn definition(file: &OpenFile, offset: u32) -> Option<lsp::GotoDefinitionResponse> {
    let definition = ide::definition(file.snapshot, &file.path, offset)?;
    let targets = definition.targets.iter();
    if !file.session.capabilities().definition_links {
        let locations = targets.filter_map(|target| file.location(&target.location));
        return Some(lsp::GotoDefinitionResponse::Array(locations.collect()));
    }
    let to_link = |target: &NavigationTarget| {
        let header = file.location(&target.location)?;
        Some(lsp::LocationLink {
            origin_selection_range: Some(file.range(definition.span)),
            target_uri: header.uri,
            target_range: file.location(&target.block_location())?.range,
            target_selection_range: header.range,
        })
    };
    let links = targets.filter_map(to_link).collect();
    Some(lsp::GotoDefinitionResponse::Link(links))
}

pub(crate) fn references(
    file: &OpenFile,
    offset: u32,
    with_declaration: bool,
) -> Option<Vec<lsp::Location>> {
    let mut targets = ide::references(file.snapshot, &file.path, offset, with_declaration);
    // Add the consumers affected by findings at the cursor. This covers a deleted block, which has
    // no references left to look up.
    let problems = file.workspace.current_problems(&file.path);
    let snapshot = problems.snapshot;
    if let Some(cursor) = file.span_in(snapshot, Span::empty_at(offset as usize)) {
        for mut consumer in ide::consumers_at(&problems, cursor.start) {
            if let Some(span) = snapshot.span_in_checkout(&consumer.location) {
                consumer.location.span = span;
                targets.push(consumer);
            }
        }
    }
    targets.sort();
    targets.dedup();
    let locations: Vec<_> = targets
        .iter()
        .filter_map(|it| file.location(&it.location))
        .collect();
    (!locations.is_empty()).then_some(locations)
}

pub(crate) fn document_links(file: &OpenFile) -> Option<Vec<lsp::DocumentLink>> {
    let links = ide::links(file.snapshot, &file.path)
        .into_iter()
        .map(|found| lsp::DocumentLink {
            range: file.range(found.span),
            target: file.link(&found.target.location),
            tooltip: Some(found.tooltip),
            data: None,
        });
    Some(links.filter(|link| link.target.is_some()).collect())
}
