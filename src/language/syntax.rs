//! Error-tolerant parsers for HCL, and for the JSON and YAML files that accompany it.
//!
//! We have our own HCL parser because files in an editor are often half-typed, and other parsers
//! stop at the first error. It works in two stages:
//!
//! - [`HclFile`] splits the source into top-level blocks, attributes and comments. This never
//!   fails: every byte belongs to exactly one [`Chunk`], and a syntax error only affects its own
//!   chunk.
//! - The body of a block is parsed on demand. Interpreting the blocks is left to `config`.
//!
//! HashiCorp's parser is the reference, so wherever ours disagrees with it, ours is wrong. Tests
//! compare our results with both that parser and hcl-rs.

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

/// The source of an HCL file, split into top-level chunks.
#[derive(Clone, Debug)]
pub struct HclFile {
    source: Source,
    index: ChunkIndex,
}

/// Identifies a block by its index among the top-level items of an [`HclFile`]. Only valid for that
/// file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct BlockId(u32);

impl BlockId {
    /// Creates the ID of the block at `index` in a JSON file, which isn't split into chunks.
    pub fn from_json_index(index: usize) -> Self {
        Self(index as u32)
    }

    /// The block's index among the file's top-level items, which include attributes and unreadable
    /// text.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// A contiguous piece of a file's top level: a block, an attribute, unreadable text or the space
/// between them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chunk {
    /// The bytes that the chunk covers. A block extends from its keyword to its closing brace.
    pub span: Span,
    pub kind: ChunkKind,
}

/// What a [`Chunk`] contains.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ChunkKind {
    /// Whitespace and comments between items. Two `Space` chunks are never adjacent.
    Space,
    /// A block, which may be incomplete.
    Block(Block),
    /// A top-level `name = …`, as in a `.tfvars` file.
    Attribute { name: Span },
    /// Text that is neither a block nor an attribute.
    Unreadable(SyntaxError),
}

/// The outline of a top-level block, whose body hasn't been parsed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Block {
    /// The block type, such as `resource`.
    pub keyword: Span,
    /// The labels between the keyword and the opening brace.
    pub labels: Labels,
    /// The span from the keyword to the end of the last label, including its closing quote.
    pub header: Span,
    /// The span between the braces. It extends to the end of the chunk if `}` is missing, and is
    /// `None` if `{` is missing.
    pub body: Option<Span>,
    /// The first syntax error found while splitting the file. Parsing the body may reveal more.
    pub error: Option<SyntaxError>,
}

/// The position of one block label.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LabelSpans {
    /// The label, including its quotes.
    pub span: Span,
    /// The label without its quotes. Escape sequences aren't decoded.
    pub text: Span,
}

/// The labels of a block. Up to two are stored without allocating.
pub type Labels = SmallVec<LabelSpans, 2>;

/// A syntax error and the span to underline.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SyntaxError {
    /// A string isn't closed. The span runs from the opening quote to the end of the line.
    UnclosedQuote(Span),
    /// A bracket isn't closed. The span is the opening bracket, or the `${` of an interpolation.
    UnclosedBracket(Span),
    /// A closing bracket has no matching opening bracket.
    UnmatchedBracket(Span),
    /// A heredoc has no end marker. The span covers `<<` and the opening marker.
    UnclosedHeredoc(Span),
    /// A heredoc's end marker is followed by other text on the same line.
    HeredocEndNotAlone(Span),
    /// A block comment isn't closed. The span is its `/*`.
    UnclosedComment(Span),
    /// A block header isn't followed by `{`.
    MissingBrace(Span),
    /// A block header or attribute name follows another item on the same line.
    NotOnOwnLine(Span),
    /// The text isn't part of a block or attribute.
    Unexpected(Span),
    /// The file isn't a valid JSON object. The span is where parsing failed.
    InvalidJson(Span),
    /// The file isn't valid YAML. The span is the character at which parsing failed.
    InvalidYaml(Span),
    /// Something required is missing. Contains the span of what was found instead, and a
    /// description of what was expected.
    Missing(Span, &'static str),
    /// An attribute is set again in the same body. The span is the repeated name.
    RepeatedAttribute(Span),
    /// A number has more than one decimal point or exponent.
    InvalidNumber(Span),
    /// Two consecutive indexes are written without brackets, as in `a.0.1`. The span covers both.
    LegacyIndex(Span),
    /// An escape sequence is invalid. The span covers the backslash and the next character.
    InvalidEscape(Span),
    /// A template directive such as `%{ if }` has no matching start or end.
    UnmatchedDirective(Span),
    /// A byte isn't valid UTF-8.
    InvalidUtf8(Span),
    /// Brackets or operators are nested too deeply for this parser. The source may still be valid.
    TooDeep(Span),
    /// A YAML document contains too many values. The span is the first value over the limit, and
    /// the source may still be valid.
    TooLarge(Span),
}

impl SyntaxError {
    /// The span to underline.
    pub fn span(self) -> Span {
        self.span_and_message().0
    }

    /// Returns the limit that was exceeded, if the error comes from one of our limits rather than
    /// from invalid syntax.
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
    /// Splits `source` into chunks, in linear time.
    pub fn from_source(source: Source) -> Self {
        let chunks = split::split(&source);
        let index = ChunkIndex::new(&chunks);
        debug_assert_eq!(index.chunks(&source), chunks);
        Self { source, index }
    }

    pub fn source(&self) -> &Source {
        &self.source
    }

    /// Returns all chunks in source order. Every byte belongs to exactly one of them.
    pub fn chunks(&self) -> Vec<Chunk> {
        self.index.chunks(&self.source)
    }

    /// Whether splitting found no syntax errors. The unparsed bodies may still contain some.
    pub fn is_well_formed(&self) -> bool {
        self.index.is_well_formed()
    }

    /// The number of top-level items: blocks, attributes and unreadable text.
    pub fn item_count(&self) -> usize {
        self.index.len()
    }

    /// Iterates over all top-level blocks in source order, including those with syntax errors.
    pub fn blocks(&self) -> impl Iterator<Item = (BlockId, Block)> {
        self.block_ids().map(|id| (id, self.block(id)))
    }

    /// Iterates over the IDs of all top-level blocks in source order.
    pub fn block_ids(&self) -> impl Iterator<Item = BlockId> {
        self.index.blocks()
    }

    /// Whether the file has a block with this ID.
    pub fn has_block(&self, id: BlockId) -> bool {
        self.index.block(id.index()).is_some()
    }

    /// Returns the block with this ID.
    ///
    /// # Panics
    ///
    /// May panic if `id` belongs to another file.
    pub fn block(&self, id: BlockId) -> Block {
        match self.index.chunk(&self.source, id.index()).kind {
            ChunkKind::Block(block) => block,
            other => panic!("{id:?} belongs to another file: here it is {other:?}"),
        }
    }

    /// Returns the spans of a block's keyword, its labels and its whole header. Faster than
    /// [`Self::block`].
    #[inline]
    pub fn header(&self, id: BlockId) -> (Span, Labels, Span) {
        self.index.plain_header(id.index()).unwrap_or_else(|| {
            let block = self.block(id);
            (block.keyword, block.labels, block.header)
        })
    }

    /// Returns the keyword and both labels of a header such as `resource "aws_vpc" "main"`. Returns
    /// `None` unless there are exactly two labels, in the layout that `terraform fmt` produces.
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

    /// The span from a block's keyword to its closing brace.
    pub fn block_span(&self, id: BlockId) -> Span {
        self.index.span(id.index())
    }

    /// Returns the block that a cursor at byte `offset` touches. If it touches two adjacent blocks,
    /// the second one wins.
    pub fn block_at(&self, offset: u32) -> Option<BlockId> {
        let count = self.index.count_started(offset);
        (count.saturating_sub(2)..count).rev().find_map(|index| {
            let (span, ..) = self.index.block(index)?;
            span.touches(offset).then_some(BlockId(index as u32))
        })
    }

    /// Returns the next block, if byte `offset` is in the whitespace or comments directly before
    /// it.
    pub fn block_after_space(&self, offset: u32) -> Option<BlockId> {
        let next = self.index.count_started(offset);
        self.index.block(next)?;
        let previous = next.checked_sub(1).map(|index| self.index.span(index));
        let is_in_space = previous.is_none_or(|span| !span.touches(offset));
        is_in_space.then_some(BlockId(next as u32))
    }
}
