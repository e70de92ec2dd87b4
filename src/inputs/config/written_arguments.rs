//! Hashes the source text of a block's arguments, so that a block that was cut from one stack and
//! pasted into another can be recognized even if it was renamed.
//!
//! The hash leaves out whatever users normally adjust after pasting: the block's name, most
//! meta-arguments, and references to other blocks. For example, `vpc_id = aws_vpc.main.id` hashes
//! the same as `vpc_id = data.aws_vpc.shared.id`.

use std::hash::{BuildHasher as _, Hash as _, Hasher as _};

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind};
use rustc_hash::{FxBuildHasher, FxHasher};

use super::MergedBlock;

/// Arguments that are left out of the hash, because users adapt them to the new stack even though
/// the object stays the same.
const ADAPTED_ARGUMENTS: [&str; 8] = [
    "count",
    "depends_on",
    "for_each",
    "lifecycle",
    "provider",
    "providers",
    "source",
    "version",
];

/// The roots of references that can survive pasting unchanged, and are therefore hashed. Any other
/// reference is to an instance key, or to a block that may be renamed or left behind.
const KEPT_REFERENCES: [&str; 5] = ["local", "path", "terraform", "tofu", "var"];

/// A fingerprint of a block's source text. Two blocks have the same hash if they differ only in
/// labels, [`ADAPTED_ARGUMENTS`], argument order, whitespace and references to other blocks.
#[derive(Clone, Copy)]
pub struct WrittenArguments {
    pub hash: u64,
    pub detail: ValueDistinctiveness,
}

/// The most distinctive kind of value in a block, which shows how much a matching hash proves.
/// Ordered from weakest to strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ValueDistinctiveness {
    /// The block is empty, or contains only references to other blocks.
    None,
    /// The block contains numbers, booleans, variables or local values, but no strings.
    Settings,
    Text,
}

impl MergedBlock {
    pub fn written_arguments(&self) -> WrittenArguments {
        let block = self.base();
        let mut hasher = ArgumentHasher {
            source: block.file.source(),
            detail: ValueDistinctiveness::None,
        };
        let hash = hasher.hash_body(&block.parse_body_uncached(), &ADAPTED_ARGUMENTS);
        WrittenArguments {
            hash,
            detail: hasher.detail,
        }
    }

    /// Whether both blocks set a literal `description`, or both set a literal `Name` tag, and the
    /// values differ. This suggests that they describe different objects.
    pub fn has_other_description(&self, other: &Self) -> bool {
        let own = Self::list_descriptions(self);
        let other = Self::list_descriptions(other);
        own.into_iter()
            .zip(other)
            .any(|pair| matches!(pair, (Some(own), Some(other)) if own != other))
    }

    /// Returns the block's `description` argument and its `Name` tag, each only if it is a literal.
    pub fn list_descriptions(&self) -> [Option<String>; 2] {
        let read = |value: &Expression| Some(value.literal()?.0.to_owned());
        let description = self.attribute("description");
        let tags = self.attribute("tags");
        [
            description.and_then(|it| read(&it.value)),
            tags.and_then(|it| read(find_name_tag(&it.value)?)),
        ]
    }
}

fn find_name_tag(tags: &Expression) -> Option<&Expression> {
    match tags.call_of("merge") {
        Some(call) => call.arguments.iter().rev().find_map(find_name_tag),
        None => tags.get("Name"),
    }
}

struct ArgumentHasher<'a> {
    source: &'a Source,
    /// The most distinctive kind of value hashed so far.
    detail: ValueDistinctiveness,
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
        let mut hasher = FxHasher::default();
        let mut start = expression.span.start;
        let end = Span::empty_at(expression.span.end as usize);
        for gap in references.into_iter().chain([end]) {
            let text = self.source.slice(start.min(gap.start)..gap.start);
            self.detail = self.detail.max(if text.contains(['"', '<']) {
                ValueDistinctiveness::Text
            } else if text.contains(char::is_alphanumeric) {
                ValueDistinctiveness::Settings
            } else {
                ValueDistinctiveness::None
            });
            let visible = text.bytes().filter(|byte| !byte.is_ascii_whitespace());
            visible.into_iter().collect::<Vec<_>>().hash(&mut hasher);
            start = gap.end;
        }
        hasher.finish()
    }
}

/// Collects the spans of the references that are left out of the hash: those whose root isn't in
/// [`KEPT_REFERENCES`].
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
