//! Tells what a text with a syntax error may hide from the parser.
//!
//! While the user types `description =`, the block has no `count`, and the file has no further
//! resource. These words would be in the text.

use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Body, ChunkKind, HclFile};

use super::BlockRef;

/// The blocks that may have a syntax error in their body without changing which blocks exist.
const DECLARATIONS: [&str; 6] = ["resource", "data", "module", "locals", "output", "variable"];

const OTHER_BLOCKS: [&str; 7] = [
    "check",
    "ephemeral",
    "import",
    "moved",
    "provider",
    "removed",
    "terraform",
];

/// A shorter word is more likely the start of `policy` or `layers` than of `provider` or `lifecycle`.
const MIN_TYPED_LENGTH: usize = 4;

/// Whether each error is in the body of a declaration, and has swallowed no further block.
pub(super) fn has_all_blocks(file: &HclFile) -> bool {
    let source = file.source();
    file.is_well_formed()
        || file.chunks().iter().all(|chunk| match &chunk.kind {
            ChunkKind::Space | ChunkKind::Attribute { .. } => true,
            ChunkKind::Unreadable(_) => false,
            ChunkKind::Block(block) if block.error.is_none() => true,
            ChunkKind::Block(block) => block.body.is_some_and(|body| {
                DECLARATIONS.contains(&split_word(source.slice(chunk.span)).0)
                    && !source.slice(body).lines().any(starts_top_level_block)
            }),
        })
}

/// Whether a block with a syntax error may have an argument or a nested block that the parser has
/// not found.
pub(super) fn may_hide(block: &BlockRef, name: &str) -> bool {
    let Some(file) = block.file.syntax() else {
        return true;
    };
    let source = file.source();
    let span = file.block_span(block.id());
    // The error may have ended the block too early.
    let rest = source.slice(Span::new(span.range().end, source.text().len()));
    let rest = rest.lines().take_while(|it| !starts_top_level_block(it));
    let lines = source.slice(span).lines().chain(rest);
    let found = lines.filter(|line| may_set(line, name)).count();
    let explained = match name {
        "for_each" => count_dynamic_loops(&block.body()),
        _ => 0,
    };
    found > explained
}

/// Whether a line sets `name`, or the user may be typing it there.
fn may_set(line: &str, name: &str) -> bool {
    let (word, rest) = split_word(line);
    // Without its `count`, a block would lose all its instances.
    let min_length = match name {
        "count" | "for_each" => 1,
        _ => MIN_TYPED_LENGTH,
    };
    let is_typed = word.len() >= min_length && name.starts_with(word) && rest.is_empty();
    let is_assigned = line.match_indices(name).any(|(start, _)| {
        let after = line[start + name.len()..].trim_start();
        !line[..start].ends_with(is_in_word) && after.starts_with(['=', '{'])
    });
    is_typed || is_assigned || word == name && !rest.starts_with('.')
}

fn count_dynamic_loops(body: &Body) -> usize {
    let counts = body.blocks.iter().map(|block| {
        let is_loop = block.is_dynamic() && block.body.attribute("for_each").is_some();
        usize::from(is_loop) + count_dynamic_loops(&block.body)
    });
    counts.sum()
}

fn starts_top_level_block(line: &str) -> bool {
    let (word, rest) = split_word(line);
    (DECLARATIONS.contains(&word) || OTHER_BLOCKS.contains(&word))
        && rest.starts_with(|next| matches!(next, '"' | '{') || is_in_word(next))
}

/// The first word of a text and the rest, without white space around them.
fn split_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    let (word, rest) = text.split_at(text.find(|it| !is_in_word(it)).unwrap_or(text.len()));
    (word, rest.trim_start())
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '_' | '-')
}
