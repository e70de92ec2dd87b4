//! Hashes the arguments of a block as they are written, to recognise the block in another stack.

use std::hash::{BuildHasher as _, Hash as _, Hasher as _};

use rustc_hash::{FxBuildHasher, FxHasher};

use crate::base::text::{Source, Span};
use crate::language::syntax::{Body, Expression, ExpressionKind};

use super::MergedBlock;

/// The user adapts these to the new stack, although the object stays the same.
const ADAPTED_ARGUMENTS: [&str; 6] = [
    "depends_on",
    "lifecycle",
    "provider",
    "providers",
    "source",
    "version",
];

/// The starts of the references that a pasted block can keep. Each other reference names a block,
/// which gets a new label or stays behind.
const KEPT_REFERENCES: [&str; 6] = ["count", "each", "local", "path", "terraform", "var"];

impl MergedBlock {
    /// Two blocks have one hash if they differ only in labels, order, white space and references to
    /// other blocks. `None` for a block with nothing else, which is equal to too many others.
    pub(crate) fn hash_written_arguments(&self) -> Option<u64> {
        let block = self.base();
        let mut hasher = ArgumentHasher {
            source: block.file.source(),
            has_own_value: false,
        };
        let hash = hasher.hash_body(&block.parse_body_uncached(), &ADAPTED_ARGUMENTS);
        hasher.has_own_value.then_some(hash)
    }
}

struct ArgumentHasher<'a> {
    source: &'a Source,
    /// Whether an argument so far is more than a reference to another block.
    has_own_value: bool,
}

impl ArgumentHasher<'_> {
    fn hash_body(&mut self, body: &Body, skipped: &[&str]) -> u64 {
        let mut parts = Vec::new();
        for attribute in &body.attributes {
            let name = attribute.name.text.as_str();
            if !skipped.contains(&name) {
                parts.push((name, self.hash_expression(&attribute.value)));
            }
        }
        for block in &body.blocks {
            let keyword = block.effective_keyword();
            if !skipped.contains(&keyword) {
                parts.push((keyword, self.hash_body(&block.body, &[])));
            }
        }
        parts.sort_unstable();
        FxBuildHasher.hash_one(parts)
    }

    fn hash_expression(&mut self, expression: &Expression) -> u64 {
        let mut references = Vec::new();
        add_block_references(expression, &mut references);
        references.sort_unstable();
        self.has_own_value |= references != [expression.span];
        let (mut hasher, mut start) = (FxHasher::default(), expression.span.start);
        let end = Span::empty_at(expression.span.end as usize);
        for gap in references.into_iter().chain([end]) {
            let text = self.source.slice(start.min(gap.start)..gap.start);
            let visible = text.bytes().filter(|byte| !byte.is_ascii_whitespace());
            Vec::from_iter(visible).hash(&mut hasher);
            start = gap.end;
        }
        hasher.finish()
    }
}

fn add_block_references(expression: &Expression, found: &mut Vec<Span>) {
    let mut start = expression;
    loop {
        start = match &start.kind {
            ExpressionKind::Attribute(source, _) | ExpressionKind::Index(source, _) => source,
            ExpressionKind::Splat(splat) => &splat.source,
            _ => break,
        };
    }
    match &start.kind {
        ExpressionKind::Variable(name) if !KEPT_REFERENCES.contains(&name.as_str()) => {
            found.push(expression.span);
        }
        _ => {
            for child in expression.children() {
                add_block_references(child, found);
            }
        }
    }
}
