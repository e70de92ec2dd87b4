//! Inserts whitespace that the YAML standard requires but Terraform, Atlantis and GitHub don't, so
//! that our strict YAML parser can read the same files as they do.
//!
//! Their parsers accept any indentation inside brackets and quotes, as well as a comment directly
//! after a bracket, a quote or `|`. For example, `a: [1]#note` becomes `a: [1] #note`. Adding
//! spaces in these positions doesn't change any value.

use gantrycd_base::text::Span;

/// The maximum number of inserted spaces per byte of the original text.
const MAX_GROWTH: usize = 16;

/// A copy of a YAML file with the missing spaces inserted.
pub(super) struct SpacedYaml {
    pub(super) text: String,
    /// For each character of `text`, the corresponding byte offset in the original.
    pub(super) byte_offsets: Vec<u32>,
    /// For each insertion, in order, the span from there to the end of the line in the original.
    pub(super) changed_lines: Vec<Span>,
}

impl SpacedYaml {
    /// Inserts the spaces that the YAML parser requires. Returns `None` if none are missing, or if
    /// adding them would exceed [`MAX_GROWTH`].
    pub(super) fn new(original: &str) -> Option<Self> {
        let mut scanner = SpaceScanner {
            text: original.as_bytes(),
            at: 0,
            least_indent: 0,
            spaces: Vec::new(),
        };
        scanner.scan_document();
        let count: usize = scanner.spaces.iter().map(|(_, count)| count).sum();
        if count == 0 || count / MAX_GROWTH > original.len() {
            return None;
        }
        let mut text = String::new();
        let mut byte_offsets = Vec::new();
        let mut changed_lines = Vec::new();
        let mut spaces = scanner.spaces.into_iter().peekable();
        for (at, letter) in original.char_indices() {
            let count = spaces
                .next_if(|(start, _)| *start == at)
                .map_or(0, |it| it.1);
            if count > 0 {
                let length = original[at..].find('\n').unwrap_or(original.len() - at);
                changed_lines.push(Span::new(at, at + length));
            }
            text.extend(std::iter::repeat_n(' ', count).chain([letter]));
            byte_offsets.extend(std::iter::repeat_n(at as u32, count + 1));
        }
        Some(Self {
            text,
            byte_offsets,
            changed_lines,
        })
    }
}

/// Finds where spaces are missing, mainly by following the brackets and quotes that start a value.
/// Scanning stops at the first one that isn't closed.
struct SpaceScanner<'a> {
    text: &'a [u8],
    at: usize,
    /// The minimum indentation for a line that continues the value of the most recent key or `-`.
    least_indent: usize,
    /// The insertions found so far, as a byte offset and a number of spaces.
    spaces: Vec<(usize, usize)>,
}

impl SpaceScanner<'_> {
    fn scan_document(&mut self) {
        while self.at < self.text.len() {
            let complete_count = self.spaces.len();
            if self.scan_line().is_none() {
                return self.spaces.truncate(complete_count);
            }
        }
    }

    /// Scans a line that starts outside brackets, along with any lines that continue its value.
    /// Returns `None` if a bracket or quote is left unclosed.
    fn scan_line(&mut self) -> Option<()> {
        let line_start = self.at;
        // The column where the current key or value starts, including any anchor or tag.
        let mut node_column = None;
        loop {
            self.skip_while(|byte| matches!(byte, b' ' | b'\t'));
            let column = *node_column.get_or_insert(self.at - line_start);
            let is_alone = self.is_blank_at(self.at + 1);
            match self.peek() {
                None | Some(b'\r' | b'\n' | b'#') => break,
                Some(b'-' | b'?' | b':') if is_alone => {
                    (self.least_indent, node_column) = (column + 1, None);
                    self.at += 1;
                }
                _ if self.at == line_start && self.is_document_marker() => {
                    (self.least_indent, node_column) = (0, None);
                    self.at += 3;
                }
                Some(b'&' | b'!' | b'*') => self.skip_while(|byte| !byte.is_ascii_whitespace()),
                Some(b'[' | b'{' | b'"' | b'\'') => self.scan_flow_value()?,
                Some(b'|' | b'>') => {
                    self.scan_block_text(line_start);
                    return Some(());
                }
                Some(_) => {
                    self.skip_plain_text();
                    if self.peek() != Some(b':') {
                        self.skip_continued_text();
                        return Some(());
                    }
                }
            }
        }
        self.skip_line();
        Some(())
    }

    /// Scans a block scalar, which starts with `|` or `>`. If that indicator is directly below its
    /// key, it is indented by one space.
    fn scan_block_text(&mut self, line_start: usize) {
        if self.at - line_start + 1 == self.least_indent {
            self.spaces.push((line_start, 1));
        }
        self.skip_while(|byte| byte != b'#' && !byte.is_ascii_whitespace());
        self.separate_comment();
        self.skip_continued_text();
    }

    /// Scans from an opening bracket or quote to the matching closing one.
    fn scan_flow_value(&mut self) -> Option<()> {
        let mut depth = 0_usize;
        // Inside an unquoted scalar, quotes are ordinary characters, and so is a `#` that doesn't
        // follow whitespace.
        let mut is_in_text = false;
        loop {
            let byte = self.peek()?;
            let follows_space = self.at > 0 && self.is_blank_at(self.at - 1);
            match byte {
                b'"' | b'\'' if !is_in_text => self.scan_quoted(byte)?,
                b'#' if follows_space || !is_in_text => {
                    self.separate_comment();
                    self.skip_while(|byte| byte != b'\n');
                    is_in_text = false;
                }
                b'&' | b'!' if !is_in_text => {
                    self.skip_while(|byte| !byte.is_ascii_whitespace() && !b",]}".contains(&byte));
                }
                _ => {
                    match byte {
                        b'[' | b'{' => (depth, is_in_text) = (depth + 1, false),
                        b']' | b'}' => (depth, is_in_text) = (depth.saturating_sub(1), false),
                        b',' => is_in_text = false,
                        b':' if !is_in_text || self.is_blank_at(self.at + 1) => is_in_text = false,
                        _ => is_in_text |= !byte.is_ascii_whitespace(),
                    }
                    self.advance()?;
                }
            }
            if depth == 0 {
                self.separate_comment();
                return Some(());
            }
        }
    }

    fn scan_quoted(&mut self, quote: u8) -> Option<()> {
        self.at += 1;
        loop {
            let byte = self.peek()?;
            self.advance()?;
            match byte {
                b'\\' if quote == b'"' => self.advance()?,
                b'\'' if quote == byte && self.peek() == Some(quote) => self.at += 1,
                _ if byte == quote => return Some(()),
                _ => {}
            }
        }
    }

    /// Consumes one byte inside brackets or quotes. After a line break, records any indentation
    /// that the next line is missing. Returns `None` at the end of the document.
    fn advance(&mut self) -> Option<()> {
        let is_line_end = self.peek()? == b'\n';
        self.at += 1;
        if is_line_end {
            let missing = self.least_indent.saturating_sub(self.indent());
            self.spaces
                .extend((missing > 0).then_some((self.at, missing)));
        }
        (!is_line_end || !self.is_document_marker()).then_some(())
    }

    fn separate_comment(&mut self) {
        if self.peek() == Some(b'#') && !self.is_blank_at(self.at - 1) {
            self.spaces.push((self.at, 1));
        }
    }

    /// Skips an unquoted scalar, stopping at a key's colon, a comment or the end of the line.
    fn skip_plain_text(&mut self) {
        while let Some(byte) = self.peek() {
            match byte {
                b'\n' => break,
                b':' if self.is_blank_at(self.at + 1) => break,
                b'#' if self.is_blank_at(self.at - 1) => break,
                _ => self.at += 1,
            }
        }
    }

    /// Skips the rest of the line and the continuation lines of an unquoted or block scalar.
    fn skip_continued_text(&mut self) {
        self.skip_line();
        while self.at < self.text.len() && !self.is_document_marker() {
            let indent = self.indent();
            if indent < self.least_indent && !self.is_blank_at(self.at + indent) {
                break;
            }
            self.skip_line();
        }
    }

    fn skip_line(&mut self) {
        self.skip_while(|byte| byte != b'\n');
        self.at = (self.at + 1).min(self.text.len());
    }

    fn skip_while(&mut self, is_skipped: impl Fn(u8) -> bool) {
        while self.peek().is_some_and(&is_skipped) {
            self.at += 1;
        }
    }

    fn peek(&self) -> Option<u8> {
        self.text.get(self.at).copied()
    }

    fn indent(&self) -> usize {
        self.text[self.at..]
            .iter()
            .take_while(|it| **it == b' ')
            .count()
    }

    fn is_blank_at(&self, at: usize) -> bool {
        self.text.get(at).is_none_or(u8::is_ascii_whitespace)
    }

    fn is_document_marker(&self) -> bool {
        let rest = &self.text[self.at..];
        (rest.starts_with(b"---") || rest.starts_with(b"...")) && self.is_blank_at(self.at + 3)
    }
}

#[cfg(test)]
mod tests {
    use gantrycd_base::text::Source;

    use super::*;
    use crate::syntax::parse_yaml;

    #[test]
    fn values_keep_their_spans() {
        let source = Source::new("é:\r\n  a: [\r\n'é',# c\r\n\tb\r\n]\r\n  c: \"x\ny\"\r\nd: 1");
        let (root, error) = parse_yaml(&source);
        assert_eq!(error, None);
        let inner = root.get("é").unwrap();
        let list = inner.get("a").unwrap();
        let values =
            list.elements()
                .iter()
                .chain([list, inner.get("c").unwrap(), root.get("d").unwrap()]);
        assert_eq!(
            Vec::from_iter(values.map(|value| source.slice(value.span))),
            ["'é'", "b", "[\r\n'é',# c\r\n\tb\r\n]", "\"x\ny\"", "1"]
        );
    }

    #[test]
    fn the_start_of_a_block_of_text_needs_no_spaces() {
        for text in ["a: |#c\n  b\n", "a:\n|\n b\n"] {
            let (root, error) = parse_yaml(&Source::new(text));
            assert_eq!(error, None, "{text}");
            assert_eq!(root.get("a").unwrap().literal().unwrap().0, "b\n");
        }
    }

    #[test]
    fn brackets_and_quotes_in_other_text_get_no_spaces() {
        for text in [
            "a: |\n  [\n\n  \"\nb: ']'\n",
            "- a: >- # [\n    x: [\n  b: 1\n- ]\n",
            "a: it's [x\n  'more\nb: it's]\n",
            "a: [it's, x#y] # '\nb: ']'\n",
            "a:\n  |\n [\nb: ']'\n",
            "a: [\n---\nb: ]\n",
        ] {
            assert!(SpacedYaml::new(text).is_none(), "{text}");
        }
    }

    #[test]
    fn an_error_is_reported_at_its_own_line() {
        for (text, line) in [("a: [\n'x'\n]\nb: c: d\n", 3), ("a: \"x\nb: \"y\"\n", 0)] {
            let (_, error) = parse_yaml(&Source::new(text));
            let before = &text[..error.unwrap().span().range().start];
            assert_eq!(before.matches('\n').count(), line, "{text}");
        }
    }
}
