//! Compact storage for the top-level items of an HCL file: its blocks, attributes and unreadable
//! text.
//!
//! To save memory in large repositories, each item takes only 16 bytes, and the full `Chunk` is
//! rebuilt on demand. A block header in the layout of `terraform fmt` is stored as the lengths of
//! its words. Other headers are read from the source again, and whitespace is inferred from the
//! gaps between items.

use std::num::NonZeroU8;

use gantrycd_base::text::{Source, Span};

use super::header;
use super::lexer::Lexer;
use super::{Block, BlockId, Chunk, ChunkKind, LabelSpans, Labels, SyntaxError};

/// The top-level items of one file, in source order. Everything between them is
/// [`ChunkKind::Space`].
#[derive(Clone, Debug)]
pub(super) struct ChunkIndex {
    items: Box<[IndexedItem]>,
    /// The index and error of each item with a syntax error, sorted by index.
    errors: Box<[(u32, SyntaxError)]>,
}

#[derive(Clone, Copy, Debug)]
struct IndexedItem {
    span: Span,
    /// The offset just after a block's `{`, or 0 if there is none.
    body_start: u32,
    kind: IndexedKind,
    header: Option<PlainHeader>,
}

/// The word lengths of a block header in the layout of `terraform fmt`: a keyword and up to two
/// quoted labels, each preceded by a single space.
#[derive(Clone, Copy, Debug)]
struct PlainHeader {
    keyword: NonZeroU8,
    /// The length of each label, including its quotes.
    labels: [Option<NonZeroU8>; 2],
}

impl PlainHeader {
    /// Measures a block's header. Returns `None` if it has a different layout, or if a word is
    /// longer than 255 bytes.
    fn new(block: &Block) -> Option<Self> {
        let length = |span: Span| NonZeroU8::new(span.len().try_into().ok()?);
        let mut labels = [None; 2];
        let mut end = block.keyword.end;
        for (at, &LabelSpans { span, text }) in block.labels.iter().enumerate() {
            if span.start != end + 1 || text.len() + 2 != span.len() {
                return None;
            }
            *labels.get_mut(at)? = Some(length(span)?);
            end = span.end;
        }
        let keyword = length(block.keyword)?;
        Some(Self { keyword, labels })
    }

    /// Returns the spans of the keyword, the labels and the whole header, for a block that begins
    /// at byte `start`.
    #[inline]
    fn spans(self, start: usize) -> (Span, Labels, Span) {
        let mut end = start + usize::from(self.keyword.get());
        let keyword = Span::new(start, end);
        let mut labels = Labels::new();
        for length in self.labels.into_iter().flatten() {
            let quote = end + 1;
            end = quote + usize::from(length.get());
            labels.push(LabelSpans {
                span: Span::new(quote, end),
                text: Span::new(quote + 1, end - 1),
            });
        }
        (keyword, labels, Span::new(start, end))
    }
}

const _: () = assert!(size_of::<IndexedItem>() == 16);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum IndexedKind {
    ClosedBlock,
    UnclosedBlock,
    BlockWithoutBrace,
    Attribute,
    Unreadable,
}

impl ChunkIndex {
    pub(super) fn new(chunks: &[Chunk]) -> Self {
        let mut errors = Vec::new();
        let mut items = Vec::with_capacity(chunks.len() / 2 + 1);
        for &Chunk { span, ref kind } in chunks {
            let mut header = None;
            let (kind, body, error) = match kind {
                ChunkKind::Space => continue,
                ChunkKind::Attribute { .. } => (IndexedKind::Attribute, None, None),
                ChunkKind::Unreadable(error) => (IndexedKind::Unreadable, None, Some(*error)),
                ChunkKind::Block(block @ Block { body, error, .. }) => {
                    header = PlainHeader::new(block);
                    let kind = match body {
                        Some(body) if body.end < span.end => IndexedKind::ClosedBlock,
                        Some(_) => IndexedKind::UnclosedBlock,
                        None => IndexedKind::BlockWithoutBrace,
                    };
                    (kind, *body, *error)
                }
            };
            errors.extend(error.map(|error| (items.len() as u32, error)));
            items.push(IndexedItem {
                span,
                body_start: body.map_or(0, |body| body.start),
                kind,
                header,
            });
        }
        Self {
            items: items.into(),
            errors: errors.into(),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.items.len()
    }

    /// Whether splitting the file found no syntax errors.
    pub(super) fn is_well_formed(&self) -> bool {
        self.errors.is_empty()
    }

    /// Returns the span, the body span and the syntax error of the item at `index`, or `None` if it
    /// isn't a block.
    pub(super) fn block(&self, index: usize) -> Option<(Span, Option<Span>, Option<SyntaxError>)> {
        let item = self.items.get(index)?;
        let end = match item.kind {
            IndexedKind::ClosedBlock => Some(item.span.end - 1),
            IndexedKind::UnclosedBlock => Some(item.span.end),
            IndexedKind::BlockWithoutBrace => None,
            IndexedKind::Attribute | IndexedKind::Unreadable => return None,
        };
        let start = item.body_start;
        Some((
            item.span,
            end.map(|end| Span { start, end }),
            self.error(index),
        ))
    }

    /// Returns the spans of a block's keyword, labels and whole header, or `None` if the item has
    /// no [`PlainHeader`].
    #[inline]
    pub(super) fn plain_header(&self, index: usize) -> Option<(Span, Labels, Span)> {
        let item = self.items.get(index)?;
        Some(item.header?.spans(item.span.start as usize))
    }

    /// Returns the spans of the keyword and both labels without their quotes, if the item has a
    /// [`PlainHeader`] with two labels.
    #[inline]
    pub(super) fn plain_words(&self, index: usize) -> Option<[Span; 3]> {
        let item = self.items.get(index)?;
        let PlainHeader {
            keyword,
            labels: [Some(first), Some(second)],
        } = item.header?
        else {
            return None;
        };
        let keyword_end = item.span.start + u32::from(keyword.get());
        let first_end = keyword_end + u32::from(first.get());
        let second_end = first_end + 1 + u32::from(second.get());
        let words = [
            item.span.start..keyword_end,
            keyword_end + 2..first_end,
            first_end + 3..second_end,
        ];
        Some(words.map(Span::from))
    }

    pub(super) fn span(&self, index: usize) -> Span {
        self.items[index].span
    }

    fn error(&self, index: usize) -> Option<SyntaxError> {
        let errors = &self.errors;
        let position = errors.binary_search_by_key(&(index as u32), |(index, _)| *index);
        position.ok().map(|position| errors[position].1)
    }

    /// Rebuilds the chunk for the item at `index`.
    #[inline]
    pub(super) fn chunk(&self, source: &Source, index: usize) -> Chunk {
        let span = self.span(index);
        let start = span.range().start;
        let end = span.range().end;
        let text = &source.text().as_bytes()[..end];
        let kind = if let Some((_, body, error)) = self.block(index) {
            let (keyword, labels, header) = match self.items[index].header {
                Some(header) => header.spans(start),
                None => read_header(text, start).unwrap_or((span, Labels::new(), span)),
            };
            ChunkKind::Block(Block {
                keyword,
                labels,
                header,
                body,
                error,
            })
        } else if let Some(error) = self.error(index) {
            ChunkKind::Unreadable(error)
        } else {
            let name = header::word_at(text, start).unwrap_or(span);
            ChunkKind::Attribute { name }
        };
        Chunk { span, kind }
    }

    /// The span of the whitespace and comments before the item at `index`. If `index` is the item
    /// count, this is the space after the last item.
    pub(super) fn space_before(&self, source: &Source, index: usize) -> Span {
        let previous = index.checked_sub(1).map(|previous| self.span(previous));
        let next = self.items.get(index).map(|item| item.span.start);
        (previous.map_or(0, |span| span.end)..next.unwrap_or(source.text().len() as u32)).into()
    }

    /// Rebuilds all chunks in source order. Every byte belongs to exactly one of them.
    pub(super) fn chunks(&self, source: &Source) -> Vec<Chunk> {
        let mut chunks = Vec::with_capacity(2 * self.items.len() + 1);
        for index in 0..=self.items.len() {
            let span = self.space_before(source, index);
            if !span.is_empty() {
                let kind = ChunkKind::Space;
                chunks.push(Chunk { span, kind });
            }
            if index < self.items.len() {
                chunks.push(self.chunk(source, index));
            }
        }
        chunks
    }

    /// The number of items that start at or before byte `offset`.
    pub(super) fn count_started(&self, offset: u32) -> usize {
        self.items.partition_point(|item| item.span.start <= offset)
    }

    pub(super) fn blocks(&self) -> impl Iterator<Item = BlockId> {
        let indexes = (0..self.items.len()).filter(|index| self.is_block(*index));
        indexes.map(|index| BlockId(index as u32))
    }

    pub(super) fn non_blocks(&self) -> impl Iterator<Item = usize> {
        (0..self.items.len()).filter(|index| !self.is_block(*index))
    }

    fn is_block(&self, index: usize) -> bool {
        use IndexedKind::{Attribute, Unreadable};
        !matches!(self.items[index].kind, Attribute | Unreadable)
    }
}

/// Like [`PlainHeader::spans`], but reads the header from the source, so it works for any layout.
fn read_header(text: &[u8], start: usize) -> Option<(Span, Labels, Span)> {
    let header = header::read(text, start, |comment| {
        let mut lexer = Lexer::new(text, start, ());
        lexer.reset(header::indent(text, start).unwrap_or(0), false);
        lexer.block_comment_end(comment)
    })?;
    Some((header.word, header.labels, header.span))
}
