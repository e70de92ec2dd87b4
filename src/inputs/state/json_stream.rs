//! Walks through a large JSON document with a small buffer, and cuts out values for `serde_json`.
//!
//! In a skipped value, only the quotes and the number of brackets are checked.

use std::io::{self, BufRead, BufReader, Read};

use serde::de::DeserializeOwned;
use smallvec::SmallVec;

use super::brackets::{BracketCounter, plain_string_length};

/// The buffer fits into the cache of a processor. It grows only for a larger value.
const BUFFER_SIZE: usize = 128 * 1024;
/// The limit of `serde_json`. It bounds the recursion of callers.
const MAX_DEPTH: usize = 128;

/// The reason why the walk stopped. It never quotes the document.
#[derive(Debug, thiserror::Error)]
pub enum StreamError {
    #[error("the file cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error("the file ends before its JSON does")]
    Truncated,
    #[error("the JSON has unexpected content at byte {0}")]
    Unexpected(usize),
}

/// A position in a JSON document.
pub(super) struct JsonStream<'a> {
    input: &'a mut dyn Read,
    buffer: Vec<u8>,
    /// The offset of the buffer in the document.
    buffer_offset: usize,
    /// The unread part of the buffer is `position..end`.
    position: usize,
    end: usize,
    /// The buffer keeps the document from this offset on.
    kept_offset: Option<usize>,
    depth: usize,
}

impl<'a> JsonStream<'a> {
    pub(super) fn new(input: &'a mut dyn Read) -> Self {
        Self {
            input,
            buffer: vec![0; BUFFER_SIZE],
            buffer_offset: 0,
            position: 0,
            end: 0,
            kept_offset: None,
            depth: 0,
        }
    }

    /// The number of bytes before the position.
    pub(super) fn offset(&self) -> usize {
        self.buffer_offset + self.position
    }

    /// The input after the position.
    pub(super) fn rest(&mut self) -> impl BufRead {
        let unread = &self.buffer[self.position..self.end];
        unread.chain(BufReader::new(&mut *self.input))
    }

    /// The next byte after white space. `None` at the end of the document.
    #[inline]
    pub(super) fn peek(&mut self) -> Result<Option<u8>, StreamError> {
        loop {
            match self.unread().first().copied() {
                Some(byte) if byte.is_ascii_whitespace() => self.position += 1,
                None if self.refill()? => {}
                byte => return Ok(byte),
            }
        }
    }

    /// Calls `read_value` with each key of an object. Null counts as an empty object.
    pub(super) fn for_each_key<E: From<StreamError>>(
        &mut self,
        mut read_value: impl FnMut(&mut Self, &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        self.for_each_item(*b"{}", |json| {
            let key = json.read_key()?;
            read_value(json, &key)
        })
    }

    /// Calls `read_element` for each element of a list. Null counts as an empty list.
    pub(super) fn for_each_element(
        &mut self,
        read_element: impl FnMut(&mut Self) -> Result<(), StreamError>,
    ) -> Result<(), StreamError> {
        self.for_each_item(*b"[]", read_element)
    }

    /// Parses the next value.
    pub(super) fn parse<T: DeserializeOwned>(&mut self) -> Result<T, StreamError> {
        let offset = self.offset();
        serde_json::from_slice(self.capture(Self::skip)?)
            .map_err(|_| StreamError::Unexpected(offset))
    }

    /// Returns the text that `walk` passes.
    pub(super) fn capture(
        &mut self,
        walk: impl FnOnce(&mut Self) -> Result<(), StreamError>,
    ) -> Result<&[u8], StreamError> {
        self.peek()?;
        let (start, outer) = (self.offset(), self.kept_offset);
        self.kept_offset = outer.or(Some(start));
        walk(self)?;
        self.kept_offset = outer;
        Ok(&self.buffer[start - self.buffer_offset..self.position])
    }

    /// Skips the next value.
    pub(super) fn skip(&mut self) -> Result<(), StreamError> {
        match self.peek()? {
            Some(b'{' | b'[') => {
                let mut counter = BracketCounter::default();
                self.advance_to(|bytes| counter.find_end(bytes))
            }
            Some(b'"') => self.skip_string(),
            Some(b'-' | b'0'..=b'9' | b't' | b'f' | b'n') => self.advance_to(find_literal_end),
            Some(_) => Err(StreamError::Unexpected(self.offset())),
            None => Err(StreamError::Truncated),
        }
    }

    fn for_each_item<E: From<StreamError>>(
        &mut self,
        [opening, closing]: [u8; 2],
        mut read_item: impl FnMut(&mut Self) -> Result<(), E>,
    ) -> Result<(), E> {
        if self.depth == MAX_DEPTH || !self.accept(opening)? {
            // Only null parses as a unit.
            return Ok(self.parse::<()>()?);
        }
        if self.accept(closing)? {
            return Ok(());
        }
        self.depth += 1;
        read_item(self)?;
        while self.accept(b',')? {
            read_item(self)?;
        }
        self.depth -= 1;
        Ok(self.expect(closing)?)
    }

    #[inline]
    fn read_key(&mut self) -> Result<SmallVec<[u8; 32]>, StreamError> {
        if let Some(length) = plain_string_length(self.unread())
            && let Some(window) = self.unread()[1..].first_chunk()
        {
            let key = SmallVec::from_buf_and_len(*window, length);
            self.position += length + 2;
            self.expect(b':')?;
            return Ok(key);
        }
        let offset = self.offset();
        let quoted = self.capture(Self::skip_string)?;
        let key = if quoted.contains(&b'\\') {
            let key = serde_json::from_slice::<String>(quoted);
            key.map_err(|_| StreamError::Unexpected(offset))?
                .into_bytes()
                .into()
        } else {
            SmallVec::from_slice(&quoted[1..quoted.len() - 1])
        };
        self.expect(b':')?;
        Ok(key)
    }

    fn skip_string(&mut self) -> Result<(), StreamError> {
        self.expect(b'"')?;
        loop {
            self.advance_to(|bytes| memchr::memchr2(b'"', b'\\', bytes))?;
            if self.accept(b'"')? {
                return Ok(());
            }
            // Passes the backslash and the byte after it.
            self.position += 1;
            self.advance_to(|bytes| bytes.first().map(|_| 1))?;
        }
    }

    #[inline]
    fn accept(&mut self, byte: u8) -> Result<bool, StreamError> {
        let Some(next) = self.peek()? else {
            return Err(StreamError::Truncated);
        };
        self.position += usize::from(next == byte);
        Ok(next == byte)
    }

    #[inline]
    fn expect(&mut self, byte: u8) -> Result<(), StreamError> {
        if self.accept(byte)? {
            Ok(())
        } else {
            Err(StreamError::Unexpected(self.offset()))
        }
    }

    /// Passes one part of the document after another to `find`, until it returns a position.
    fn advance_to(
        &mut self,
        mut find: impl FnMut(&[u8]) -> Option<usize>,
    ) -> Result<(), StreamError> {
        loop {
            if let Some(length) = find(self.unread()) {
                self.position += length;
                return Ok(());
            }
            self.position = self.end;
            if !self.refill()? {
                return Err(StreamError::Truncated);
            }
        }
    }

    #[inline]
    fn unread(&self) -> &[u8] {
        &self.buffer[self.position..self.end]
    }

    /// Returns whether the input had more bytes.
    #[cold]
    fn refill(&mut self) -> io::Result<bool> {
        let dropped = self.kept_offset.unwrap_or(self.offset()) - self.buffer_offset;
        if dropped > 0 {
            self.buffer.copy_within(dropped..self.end, 0);
            self.buffer_offset += dropped;
            self.position -= dropped;
            self.end -= dropped;
        }
        if self.end == self.buffer.len() {
            self.buffer.resize(self.end + BUFFER_SIZE, 0);
        }
        let length = loop {
            match self.input.read(&mut self.buffer[self.end..]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                result => break result?,
            }
        };
        self.end += length;
        Ok(length > 0)
    }
}

fn find_literal_end(bytes: &[u8]) -> Option<usize> {
    bytes
        .iter()
        .position(|byte| !byte.is_ascii_alphanumeric() && !b"+-.".contains(byte))
}
