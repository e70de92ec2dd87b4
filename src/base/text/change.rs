//! Locates an edit by comparing the old and new versions of a file, so that spans in the old text
//! can be mapped to the new one.
//!
//! This isn't a full diff: everything between the common prefix and the common suffix is treated as
//! a single replacement.

use super::Span;

/// The region that differs between two versions of a string, as a span in each. It is what remains
/// after removing their common prefix and suffix.
#[derive(Clone, Copy)]
pub struct TextChange {
    pub old: Span,
    pub new: Span,
}

impl TextChange {
    pub fn new(old: &str, new: &str) -> Self {
        // Compare large chunks first, which is much faster, and then finish byte by byte.
        const CHUNK_SIZES: [usize; 2] = [256, 1];
        let mut old = old.as_bytes();
        let mut new = new.as_bytes();
        let mut start = 0;
        for size in CHUNK_SIZES {
            let length = equal_length(old.chunks(size).zip(new.chunks(size)));
            (old, new, start) = (&old[length..], &new[length..], start + length);
        }
        for size in CHUNK_SIZES {
            let length = equal_length(old.rchunks(size).zip(new.rchunks(size)));
            (old, new) = (&old[..old.len() - length], &new[..new.len() - length]);
        }
        Self {
            old: Span::new(start, start + old.len()),
            new: Span::new(start, start + new.len()),
        }
    }

    /// Maps a span in the old text to its position in the new text. Returns `None` if the change
    /// overlaps the span or falls inside it.
    pub fn move_span(self, span: Span) -> Option<Span> {
        let moved = |offset: u32| offset - self.old.end + self.new.end;
        if span.start >= self.old.end {
            Some((moved(span.start)..moved(span.end)).into())
        } else {
            (span.end <= self.old.start).then_some(span)
        }
    }

    /// Whether a span in the new text overlaps or is adjacent to the change.
    pub fn touches(self, span: Span) -> bool {
        span.start <= self.new.end && self.new.start <= span.end
    }
}

fn equal_length<'a>(chunks: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> usize {
    chunks
        .take_while(|(a, b)| a == b)
        .map(|(a, _)| a.len())
        .sum()
}

#[cfg(test)]
mod tests {
    use super::{Span, TextChange};

    #[test]
    fn only_spans_outside_of_the_change_move() {
        let change = TextChange::new("ab-cd-ef", "ab-xyz-ef");
        let moved = |start, end| change.move_span(Span::new(start, end));
        assert_eq!(moved(0, 3), Some(Span::new(0, 3)));
        assert_eq!(moved(5, 8), Some(Span::new(6, 9)));
        assert_eq!([moved(0, 4), moved(4, 8), moved(0, 8)], [None; 3]);
        assert!(change.touches(Span::new(6, 7)));
        assert!(!change.touches(Span::new(7, 8)));
    }
}
