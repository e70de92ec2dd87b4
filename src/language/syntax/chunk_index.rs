//! Stores the items of a text in 16 bytes each. Unusual headers and white space are read from the
//! text again when they are needed.

use std::num::NonZeroU8;

use gantrycd_base::text::{Source, Span};

use super::header;
use super::lexer::Lexer;
use super::{Block, BlockId, Chunk, ChunkKind, LabelSpans, Labels, SyntaxError};

/// The items of one text in order. What lies between them is [`ChunkKind::Space`].
#[derive(Clone, Debug)]
pub(super) struct ChunkIndex {
    items: Box<[IndexedItem]>,
    /// The index and the error of each broken item, in order.
    errors: Box<[(u32, SyntaxError)]>,
}

#[derive(Clone, Copy, Debug)]
struct IndexedItem {
    span: Span,
    /// For a block with a `{`: the byte after it.
    body_start: u32,
    kind: IndexedKind,
    header: Option<PlainHeader>,
}

/// The lengths in a header as `terraform fmt` writes it: a keyword and up to two labels in quotes,
/// each after one space.
#[derive(Clone, Copy, Debug)]
struct PlainHeader {
    keyword: NonZeroU8,
    /// With quotes.
    labels: [Option<NonZeroU8>; 2],
}

impl PlainHeader {
    /// Measures a header with at most two quoted labels, each after one space. Returns `None` if
    /// the header has another form.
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

    /// The keyword, the labels and the whole header of a block at byte `start`.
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

    /// Whether splitting found no syntax error.
    pub(super) fn is_well_formed(&self) -> bool {
        self.errors.is_empty()
    }

    /// If the item at `index` is a block: its span, the span between its braces, and its error.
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

    /// The keyword, the labels and the whole header of a block. `None` if its form is unusual.
    #[inline]
    pub(super) fn plain_header(&self, index: usize) -> Option<(Span, Labels, Span)> {
        let item = self.items.get(index)?;
        Some(item.header?.spans(item.span.start as usize))
    }

    /// The keyword and the texts of the two labels, if the header has this plain form.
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

    /// The item at `index`.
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

    /// The space before the item at `index`, or after the last item.
    pub(super) fn space_before(&self, source: &Source, index: usize) -> Span {
        let previous = index.checked_sub(1).map(|previous| self.span(previous));
        let next = self.items.get(index).map(|item| item.span.start);
        (previous.map_or(0, |span| span.end)..next.unwrap_or(source.text().len() as u32)).into()
    }

    /// All chunks in order. Every byte of the text is in exactly one.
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

/// Like [`PlainHeader::spans`], for a header of any form.
fn read_header(text: &[u8], start: usize) -> Option<(Span, Labels, Span)> {
    let header = header::read(text, start, |comment| {
        let mut lexer = Lexer::new(text, start, ());
        lexer.reset(header::indent(text, start).unwrap_or(0), false);
        lexer.block_comment_end(comment)
    })?;
    Some((header.word, header.labels, header.span))
}
