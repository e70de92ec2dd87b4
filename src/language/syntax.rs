//! Splits HCL text into top-level blocks, attributes and comments, with spans. The body of a block
//! is parsed on demand.
//!
//! Splitting never fails: every byte is in exactly one [`Chunk`], and a syntax error affects only
//! its own chunk. `config` interprets the blocks.
//!
//! This is our own parser, because most text in an editor is half-typed, and other parsers stop at
//! the first error. Where it differs from HashiCorp's parser, that one is right. Tests compare it
//! with that parser and with hcl-rs.

mod alignment;
mod chunk_index;
mod comments;
mod cursor_context;
mod expression;
mod guards;
mod header;
mod json;
mod json_size;
mod lexer;
mod parser;
mod remap_spans;
mod split;
mod string_literal;
mod string_text;
mod syntax_path;
mod yaml;
mod yaml_cursor;
mod yaml_spaces;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use smallvec::SmallVec;

use chunk_index::ChunkIndex;

pub use alignment::{find_misaligned_gaps, realign};
pub use comments::{Comment, CommentPosition};
pub use cursor_context::{CursorContext, CursorWord, WordKind};
pub use expression::{
    Attribute, BinaryOperator, Body, Call, EntryExpression, EntryRef, Expression, ExpressionKind,
    ForExpression, KeyExpression, Name, NestedBlock, Splat, Template, TemplatePart, UnaryOperator,
};
pub use guards::{Guard, Part};
pub use json::{JsonBlock, parse_json_attributes, parse_json_blocks, parse_json_body};
pub(crate) use json_size::JsonSize;
pub use parser::parse_expression;
pub(crate) use parser::parse_template;
pub use string_literal::{string_literal, yaml_string};
pub use syntax_path::SyntaxPath;
pub(crate) use yaml::parse_yaml_without_merging;
pub use yaml::{IgnoredYaml, find_ignored_yaml, parse_yaml};
pub use yaml_cursor::{KeyPath, LIST_ITEM, yaml_key_path};

/// An HCL text and the spans of its chunks.
#[derive(Clone, Debug)]
pub struct HclFile {
    source: Source,
    index: ChunkIndex,
}

/// The index of a block among the items of its [`HclFile`]. Not valid for another file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct BlockId(u32);

impl BlockId {
    /// The block at `index` of a JSON file, which has no chunks.
    pub fn from_json_index(index: usize) -> Self {
        Self(index as u32)
    }

    /// The index among the file's items: blocks, attributes and unreadable text.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// A part of a file's top level.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chunk {
    /// For a block: from its keyword to its closing brace.
    pub span: Span,
    /// The content.
    pub kind: ChunkKind,
}

/// The content of a [`Chunk`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ChunkKind {
    /// White space and comments between items. Never two in a row.
    Space,
    /// A block, complete or not.
    Block(Block),
    /// `name = …`, as in a `.tfvars` file.
    Attribute {
        /// The name.
        name: Span,
    },
    /// Neither a block nor an attribute.
    Unreadable(SyntaxError),
}

/// A block whose body is not parsed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Block {
    /// The first word.
    pub keyword: Span,
    /// The labels between the keyword and the brace.
    pub labels: Labels,
    /// From the keyword to the end of the last label, including its closing quote.
    pub header: Span,
    /// Between the braces. If `}` is missing, it ends with the chunk; if `{` is missing, it is
    /// `None`.
    pub body: Option<Span>,
    /// The first syntax error that splitting finds. The parser may find more.
    pub error: Option<SyntaxError>,
}

/// One label of a block.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LabelSpans {
    /// With quotes.
    pub span: Span,
    /// Without quotes. Escapes are not decoded.
    pub text: Span,
}

/// The labels of a block. Up to two need no allocation.
pub type Labels = SmallVec<[LabelSpans; 2]>;

/// A syntax error and the span to underline.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SyntaxError {
    /// From a quote to the end of its line.
    UnclosedQuote(Span),
    /// The opening bracket, or the `${` of a template.
    UnclosedBracket(Span),
    /// A closing bracket without an opening one.
    UnmatchedBracket(Span),
    /// `<<` and the marker.
    UnclosedHeredoc(Span),
    /// The end marker of a heredoc, followed by other text on its line.
    HeredocEndNotAlone(Span),
    /// `/*`.
    UnclosedComment(Span),
    /// A block header without `{`.
    MissingBrace(Span),
    /// A block header or the name of an attribute that follows another item on the same line.
    NotOnOwnLine(Span),
    /// Text that is not part of a block or attribute.
    Unexpected(Span),
    /// The place where a file stops being JSON.
    InvalidJson(Span),
    /// The character at which a file stops being YAML.
    InvalidYaml(Span),
    /// The text that stands in place of something else, and the name of what is missing.
    Missing(Span, &'static str),
    /// The name of an attribute that its body already has.
    RepeatedAttribute(Span),
    /// A number with several points or exponents.
    InvalidNumber(Span),
    /// The second of two indexes without brackets, as in `a.0.1`.
    LegacyIndex(Span),
    /// A backslash and the character after it.
    InvalidEscape(Span),
    /// A template directive without its counterpart.
    UnmatchedDirective(Span),
    /// A byte that is not UTF-8.
    InvalidUtf8(Span),
    /// Text with too many levels of brackets or operators for this parser. It may be valid.
    TooDeep(Span),
    /// The first value of a YAML text that exceeds the limit on values. The text may still be valid.
    TooLarge(Span),
}

impl SyntaxError {
    /// The span to underline.
    pub fn span(self) -> Span {
        self.span_and_message().0
    }

    /// The limit that the text exceeds, if that is the only problem.
    pub fn limit(self) -> Option<Limit> {
        match self {
            Self::TooDeep(_) => Some(Limit::Nesting),
            Self::TooLarge(_) => Some(Limit::ValueSize),
            _ => None,
        }
    }

    fn span_and_message(self) -> (Span, &'static str) {
        match self {
            Self::UnclosedQuote(at) => (at, "this quote is not closed on its line"),
            Self::UnclosedBracket(at) => (at, "this bracket or brace is not closed"),
            Self::UnmatchedBracket(at) => (at, "this bracket or brace was never opened"),
            Self::UnclosedHeredoc(at) => {
                (at, "this heredoc has no end marker on a line of its own")
            }
            Self::HeredocEndNotAlone(at) => {
                (at, "the end marker of a heredoc must be alone on its line")
            }
            Self::UnclosedComment(at) => (at, "this comment is not closed"),
            Self::MissingBrace(at) => (at, "expected `{` on the same line"),
            Self::NotOnOwnLine(at) => (at, "this must be on a line of its own"),
            Self::Unexpected(at) => (at, "expected a block or an argument"),
            Self::InvalidJson(at) => (at, "this is not a JSON object"),
            Self::InvalidYaml(at) => (at, "this is not valid YAML"),
            Self::Missing(at, name) => (at, name),
            Self::RepeatedAttribute(at) => (at, "this argument is already set"),
            Self::InvalidNumber(at) => (at, "this is not a valid number"),
            Self::LegacyIndex(at) => (at, "consecutive indexes need brackets, as in `[0][1]`"),
            Self::InvalidEscape(at) => {
                (at, "invalid escape sequence; write `\\\\` for a backslash")
            }
            Self::UnmatchedDirective(at) => {
                (at, "this template directive has no matching start or end")
            }
            Self::InvalidUtf8(at) => (at, "this is not valid UTF-8"),
            Self::TooDeep(at) => (at, "this is nested too deeply to analyze"),
            Self::TooLarge(at) => (at, "this contains too many values to analyze"),
        }
    }
}

impl std::fmt::Display for SyntaxError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.span_and_message().1)?;
        match (self, self.limit()) {
            (Self::Missing(..), _) => f.write_str(" is missing here"),
            (_, Some(limit)) => write!(f, ": the limit is {limit}"),
            _ => Ok(()),
        }
    }
}

impl HclFile {
    /// Splits a text into chunks, in time proportional to its length.
    pub fn from_source(source: Source) -> Self {
        let chunks = split::split(&source);
        let index = ChunkIndex::new(&chunks);
        debug_assert_eq!(index.chunks(&source), chunks);
        Self { source, index }
    }

    /// The text.
    pub fn source(&self) -> &Source {
        &self.source
    }

    /// All chunks in order. Every byte of the text is in exactly one.
    pub fn chunks(&self) -> Vec<Chunk> {
        self.index.chunks(&self.source)
    }

    /// Whether splitting found no syntax error.
    pub fn is_well_formed(&self) -> bool {
        self.index.is_well_formed()
    }

    /// The number of items: blocks, attributes and unreadable text.
    pub fn item_count(&self) -> usize {
        self.index.len()
    }

    /// All blocks in order, including broken ones.
    pub fn blocks(&self) -> impl Iterator<Item = (BlockId, Block)> {
        self.block_ids().map(|id| (id, self.block(id)))
    }

    /// The ids of all blocks in order.
    pub fn block_ids(&self) -> impl Iterator<Item = BlockId> {
        self.index.blocks()
    }

    /// Whether the file has a block with this id.
    pub fn has_block(&self, id: BlockId) -> bool {
        self.index.block(id.index()).is_some()
    }

    /// One block.
    ///
    /// # Panics
    /// May panic if `id` belongs to another file.
    pub fn block(&self, id: BlockId) -> Block {
        match self.index.chunk(&self.source, id.index()).kind {
            ChunkKind::Block(block) => block,
            other => panic!("{id:?} belongs to another file: here it is {other:?}"),
        }
    }

    /// The keyword, the labels and the whole header of a block. Faster than [`Self::block`].
    #[inline]
    pub fn header(&self, id: BlockId) -> (Span, Labels, Span) {
        self.index.plain_header(id.index()).unwrap_or_else(|| {
            let block = self.block(id);
            (block.keyword, block.labels, block.header)
        })
    }

    /// The keyword and the two labels of a block. `None` if its header has another or an unusual form.
    #[inline]
    pub fn plain_words(&self, id: BlockId) -> Option<[&str; 3]> {
        let [keyword, first, second] = self.index.plain_words(id.index())?;
        let source = &self.source;
        Some([
            source.slice(keyword),
            source.slice(first),
            source.slice(second),
        ])
    }

    /// The span from the keyword of a block to its closing brace.
    pub fn block_span(&self, id: BlockId) -> Span {
        self.index.span(id.index())
    }

    /// The block that a cursor at byte `offset` touches. Between two blocks, it is the second.
    pub fn block_at(&self, offset: u32) -> Option<BlockId> {
        let count = self.index.count_started(offset);
        (count.saturating_sub(2)..count).rev().find_map(|index| {
            let (span, ..) = self.index.block(index)?;
            span.touches(offset).then_some(BlockId(index as u32))
        })
    }

    /// If byte `offset` is in the space before a block: that block.
    pub fn block_after_space(&self, offset: u32) -> Option<BlockId> {
        let next = self.index.count_started(offset);
        self.index.block(next)?;
        let previous = next.checked_sub(1).map(|index| self.index.span(index));
        let is_in_space = previous.is_none_or(|span| !span.touches(offset));
        is_in_space.then_some(BlockId(next as u32))
    }
}
