//! Decides whether a syntax error could be hiding a block or an argument from the parser.
//!
//! Files are often invalid while the user types, and treating everything in them as unknown would
//! discard useful results. For example, an unfinished `description =` can't hide a `count` or
//! another resource unless those words appear in the text. These heuristics therefore search the
//! raw text around the error.

use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Body, ChunkKind, HclFile};

use super::BlockRef;

/// The block types that can have a syntax error in their body without affecting which blocks exist.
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

/// The minimum length at which a half-typed word is taken for the name we're looking for. A shorter
/// word is more likely to become `policy` or `layers` than `provider` or `lifecycle`.
const MIN_TYPED_LENGTH: usize = 4;

/// Whether a word is the keyword of a top-level block, or an unfinished or misspelled one.
pub(super) fn resembles_keyword(word: &str) -> bool {
    let word = word.to_ascii_lowercase();
    DECLARATIONS.iter().chain(&OTHER_BLOCKS).any(|keyword| {
        keyword.starts_with(&word) || strsim::damerau_levenshtein(&word, keyword) <= 2
    })
}

/// Whether all of the file's blocks are known despite any syntax errors. That is the case if each
/// error is inside the body of one of the [`DECLARATIONS`], and that body hasn't swallowed another
/// top-level block.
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

/// Whether `block`, which has a syntax error, may contain an argument or nested block called `name`
/// that the parser missed.
pub(super) fn may_hide(block: &BlockRef, name: &str) -> bool {
    let Some(file) = block.file.syntax() else {
        return true;
    };
    let source = file.source();
    let span = file.block_span(block.id());
    // The error may have closed the block too early, so also search up to the next top-level block.
    let rest = source.slice(Span::new(span.range().end, source.text().len()));
    let rest = rest.lines().take_while(|it| !starts_top_level_block(it));
    let lines = source.slice(span).lines().chain(rest);
    let found = lines.filter(|line| may_set(line, name)).count();
    // A `for_each` that belongs to a successfully parsed `dynamic` block is accounted for.
    let explained = match name {
        "for_each" => count_dynamic_loops(&block.body()),
        _ => 0,
    };
    found > explained
}

/// Whether `line` sets `name`, or looks as if the user is in the middle of typing it.
fn may_set(line: &str, name: &str) -> bool {
    let (word, rest) = split_word(line);
    // Be cautious from the first letter, because overlooking `count` or `for_each` would make all
    // of the block's instances appear to be gone.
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

/// Splits `text` into its first word and the remainder, trimming whitespace from both.
fn split_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    let (word, rest) = text.split_at(text.find(|it| !is_in_word(it)).unwrap_or(text.len()));
    (word, rest.trim_start())
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '_' | '-')
}
