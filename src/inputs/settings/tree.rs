//! Prepares a parsed settings file for validation.
//!
//! `read_valid_items` drops the top-level items that contain syntax errors, so that the rest of
//! `gantrycd.hcl` still applies. `read_tree` converts a file to one object expression, so that the
//! GitHub settings can be read the same way from HCL and YAML.

use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{
    Body, EntryExpression, Expression, ExpressionKind, HclFile, KeyExpression, Name, NestedBlock,
    parse_expression,
};

use crate::config::ConfigFile;

/// Returns the top-level attributes and blocks of an HCL file that are free of syntax errors.
pub(super) fn read_valid_items(file: &ConfigFile) -> Body {
    let errors = file.syntax_errors();
    let chunks = file.syntax().into_iter().flat_map(HclFile::chunks);
    let has_error = |span: &Span| errors.iter().any(|error| span.touches(error.span().start));
    let broken: Vec<_> = chunks.map(|chunk| chunk.span).filter(has_error).collect();
    let is_valid = |name: &Name| !broken.iter().any(|chunk| chunk.contains(name.span));
    let mut body = Body::clone(&file.top_level());
    body.attributes
        .retain(|attribute| is_valid(&attribute.name));
    let blocks = top_level_blocks(file).filter(|(block, _)| is_valid(&block.keyword));
    body.blocks = blocks.map(|(block, _)| Arc::new(block)).collect();
    body
}

/// Returns a file's content as a single object, with the same structure for HCL and YAML.
///
/// An HCL block becomes an object and each label adds a level, so `a "b" { c = 1 }` is read as
/// `a = { b = { c = 1 } }`.
pub fn read_tree(file: &ConfigFile) -> Expression {
    if let Some(yaml) = file.yaml() {
        return yaml.clone();
    }
    let mut root = object_entries(&file.top_level());
    root.extend(top_level_blocks(file).map(|(block, span)| block_entry(&block, span)));
    object(root, Span::new(0, file.source().text().len()))
}

/// Iterates over the top-level blocks of an HCL file, each with the span of the entire block.
fn top_level_blocks(file: &ConfigFile) -> impl Iterator<Item = (NestedBlock, Span)> {
    let source = file.source();
    let blocks = file.syntax().into_iter().flat_map(|syntax| {
        let blocks = syntax.blocks();
        blocks.map(move |(id, block)| (id, block, syntax.block_span(id)))
    });
    blocks.map(move |(id, block, span)| {
        let labels = block.labels.iter();
        let block = NestedBlock {
            keyword: read_name(source, block.keyword),
            labels: labels.map(|label| read_name(source, label.span)).collect(),
            header: block.header,
            body: Body::clone(&file.body(id)),
        };
        (block, span)
    })
}

/// Reads a block's keyword or label, which is either a bare word or a quoted string to decode.
fn read_name(source: &Source, span: Span) -> Name {
    let quoted = parse_expression(source, span);
    let (text, span) = quoted.literal().unwrap_or((source.slice(span), span));
    Name {
        text: text.into(),
        span,
    }
}

fn block_entry(block: &NestedBlock, span: Span) -> EntryExpression {
    let mut value = object(object_entries(&block.body), span);
    for label in block.labels.iter().rev() {
        value = object(vec![entry(label.clone(), value)], span);
    }
    entry(block.keyword.clone(), value)
}

fn object_entries(body: &Body) -> Vec<EntryExpression> {
    let attributes = body.attributes.iter();
    let attributes =
        attributes.map(|attribute| entry(attribute.name.clone(), (*attribute.value).clone()));
    let blocks = body
        .blocks
        .iter()
        .map(|block| block_entry(block, block.header));
    attributes.chain(blocks).collect()
}

fn entry(name: Name, value: Expression) -> EntryExpression {
    EntryExpression {
        key: KeyExpression::Name(name),
        value,
    }
}

fn object(mut entries: Vec<EntryExpression>, span: Span) -> Expression {
    entries.sort_by_key(|entry| entry.key.span());
    Expression {
        span,
        kind: ExpressionKind::Object(entries),
    }
}
