//! Turns the text of a settings file into one tree, which is the same for HCL and YAML.

use crate::base::text::Span;
use crate::inputs::config::ConfigFile;
use crate::language::syntax::{
    Body, EntryExpression, Expression, ExpressionKind, KeyExpression, Name,
};

use super::path::SettingPath;

/// The content of a file as one object. In HCL, a block is the same as an object, and a label is a
/// key around it.
pub(super) fn read_tree(file: &ConfigFile) -> Expression {
    if let Some(yaml) = file.yaml() {
        return yaml.clone();
    }
    let mut root = object_entries(&file.top_level());
    for block in file.blocks() {
        let name = |text: &str, span| Name {
            text: text.into(),
            span,
        };
        let start = block.header.range().start;
        let keyword = name(block.keyword, Span::new(start, start + block.keyword.len()));
        let labels = block
            .labels
            .iter()
            .map(|label| name(label.text, label.span));
        root.push(block_entry(
            keyword,
            labels.collect(),
            block.span,
            &file.body(block.id),
        ));
    }
    object(root, Span::new(0, file.source().text().len()))
}

fn block_entry(keyword: Name, labels: Vec<Name>, span: Span, body: &Body) -> EntryExpression {
    let mut value = object(object_entries(body), span);
    for label in labels.into_iter().rev() {
        value = object(vec![entry(label, value)], span);
    }
    entry(keyword, value)
}

fn object_entries(body: &Body) -> Vec<EntryExpression> {
    let attributes = body.attributes.iter();
    let attributes =
        attributes.map(|attribute| entry(attribute.name.clone(), (*attribute.value).clone()));
    let blocks = body.blocks.iter().map(|block| {
        let (keyword, labels) = (block.keyword.clone(), block.labels.clone());
        block_entry(keyword, labels, block.header, &block.body)
    });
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

/// The value at a written path. If it does not exist, the innermost value around it.
pub(super) fn find<'t>(root: &'t Expression, written: &SettingPath) -> &'t Expression {
    let mut value = root;
    for part in written.parts() {
        let inner = match part.parse::<usize>() {
            Ok(index) => value.elements().get(index),
            Err(_) => value.get(part),
        };
        match inner {
            Some(inner) => value = inner,
            None => break,
        }
    }
    value
}
