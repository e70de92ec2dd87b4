//! Determines where the cursor is in an HCL file, for code completion.
//!
//! Half-typed code has unclosed brackets and no usable syntax tree, so this scans the text up to
//! the cursor instead. For `provider "aws" { region = "eu|`, it finds one open `{` preceded by
//! `provider` and `aws`, then the words `region` and `=`, and the string `eu` at the cursor.

use gantrycd_base::text::Span;

use super::lexer::{Lexer, StopReason};
use super::string_text::heredoc_start;
use super::{HclFile, header};

/// The unclosed brackets and the words leading up to a cursor.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CursorContext {
    /// The brackets that are open at the cursor, outermost first.
    pub open_brackets: Vec<OpenBracket>,
    /// The words before the cursor in the current attribute, block header or list element.
    pub words_before: Vec<CursorWord>,
    /// The word that the cursor touches. Its span is empty if there is none.
    pub word: CursorWord,
}

/// A bracket that hasn't been closed by the time the cursor is reached.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OpenBracket {
    /// `(`, `[` or `{`.
    pub bracket: u8,
    /// The words that lead up to the bracket, such as a block header or `tags =`.
    pub words_before: Vec<CursorWord>,
}

/// A token at or before the cursor.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CursorWord {
    pub kind: WordKind,
    /// The word's position, excluding the quotes of a string.
    pub span: Span,
}

/// The kind of token in a [`CursorWord`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WordKind {
    /// An unquoted identifier.
    Name,
    /// A quoted string. The flag says whether it has a closing quote.
    Text(bool),
    /// `=`, or the `:` that objects can use instead.
    Equals,
    /// Anything else.
    Other,
}

impl HclFile {
    /// Returns the context of a cursor at byte `offset`, or `None` if the cursor is in a comment or
    /// heredoc.
    pub fn cursor_context(&self, offset: u32) -> Option<CursorContext> {
        let cursor = (offset as usize).min(self.source.text().len());
        // Start at the last top-level item before the cursor, so that unclosed brackets in earlier
        // items are ignored.
        let count = self.index.count_started((cursor as u32).saturating_sub(1));
        let item = if cursor > 0 {
            count.checked_sub(1)
        } else {
            None
        };
        let scanner = CursorScanner {
            text: self.source.text().as_bytes(),
            cursor,
            pos: item.map_or(0, |index| self.index.span(index).range().start),
            open_brackets: Vec::new(),
            words_before: Vec::new(),
        };
        scanner.run()
    }
}

struct CursorScanner<'a> {
    text: &'a [u8],
    cursor: usize,
    /// The offset of the next byte to read.
    pos: usize,
    open_brackets: Vec<OpenBracket>,
    words_before: Vec<CursorWord>,
}

impl CursorScanner<'_> {
    fn run(mut self) -> Option<CursorContext> {
        let mut lexer = Lexer::new(self.text, 0, ());
        while self.pos < self.text.len() && self.pos <= self.cursor {
            let start = self.pos;
            if let Some(name) = header::word_at(self.text, start) {
                self.pos = name.range().end;
                if self.cursor <= self.pos {
                    return Some(self.into_context(WordKind::Name, name));
                }
                self.push(WordKind::Name, name);
                continue;
            }
            // Unlike an identifier, any other token that starts at the cursor is considered to be
            // after it.
            if start == self.cursor {
                break;
            }
            self.pos += 1;
            let byte = Span::new(start, self.pos);
            match self.text[start..] {
                [b' ' | b'\t' | b'\r', ..] => {}
                [b'\n', ..] => {
                    let innermost = self.open_brackets.last();
                    if innermost.is_none_or(|open| open.bracket == b'{') {
                        self.words_before.clear();
                    }
                }
                [b',', ..] => self.words_before.clear(),
                [b'#', ..] | [b'/', b'/', ..] => {
                    self.pos = lexer.line_end(start);
                    if self.cursor <= self.pos {
                        return None;
                    }
                }
                [b'/', b'*', ..] => {
                    self.pos = lexer.block_comment_end(start)?;
                    if self.cursor < self.pos {
                        return None;
                    }
                }
                [b'"', ..] => {
                    let line_end = lexer.line_end(start);
                    let mut string = Lexer::new(&self.text[..line_end], start, ());
                    let is_closed = string.run() == StopReason::Closed;
                    self.pos = if is_closed { string.pos } else { line_end };
                    let inner = Span::new(start + 1, self.pos - usize::from(is_closed));
                    let kind = WordKind::Text(is_closed);
                    if self.cursor <= inner.range().end {
                        return Some(self.into_context(kind, inner));
                    }
                    self.push(kind, inner);
                }
                [b'<', ..] if heredoc_start(self.text, start).is_some() => {
                    lexer.reset(0, false);
                    lexer.pos = start;
                    if lexer.run() != StopReason::Closed || self.cursor < lexer.pos {
                        return None;
                    }
                    self.pos = lexer.pos;
                    self.push(WordKind::Other, Span::new(start, self.pos));
                }
                [bracket @ (b'(' | b'[' | b'{'), ..] => {
                    let words_before = std::mem::take(&mut self.words_before);
                    self.open_brackets.push(OpenBracket {
                        bracket,
                        words_before,
                    });
                }
                [b')' | b']' | b'}', ..] => {
                    if let Some(open) = self.open_brackets.pop() {
                        self.words_before = open.words_before;
                    }
                    self.push(WordKind::Other, byte);
                }
                [b'=' | b':', ..] => self.push(WordKind::Equals, byte),
                _ => self.push(WordKind::Other, byte),
            }
        }
        let here = Span::empty_at(self.cursor);
        let continues_other = self.words_before.last().is_some_and(|word| {
            word.kind == WordKind::Other && word.span.range().end == self.cursor
        });
        let kind = if continues_other {
            WordKind::Other
        } else {
            WordKind::Name
        };
        Some(self.into_context(kind, here))
    }

    fn into_context(self, kind: WordKind, span: Span) -> CursorContext {
        CursorContext {
            open_brackets: self.open_brackets,
            words_before: self.words_before,
            word: CursorWord { kind, span },
        }
    }

    fn push(&mut self, kind: WordKind, span: Span) {
        self.words_before.push(CursorWord { kind, span });
    }
}

#[cfg(test)]
mod tests {
    use gantrycd_base::text::Source;

    use super::*;

    /// Returns the open brackets and words before the cursor, which is written as `|`, and the word
    /// that it touches.
    fn context_at(text: &str) -> Option<(String, String)> {
        let offset = text.find('|').expect("a cursor");
        let source = Source::new(&text.replacen('|', "", 1));
        let cursor = HclFile::from_source(source.clone()).cursor_context(offset as u32)?;
        let words = |list: &[CursorWord]| {
            let words: Vec<_> = list.iter().map(|it| source.slice(it.span)).collect();
            words.join(" ")
        };
        let mut path: Vec<_> = cursor
            .open_brackets
            .iter()
            .map(|open| format!("{} {}", words(&open.words_before), open.bracket as char))
            .collect();
        path.push(words(&cursor.words_before));
        let word = source.slice(cursor.word.span).to_owned();
        Some((path.join(" "), word))
    }

    #[test]
    fn finds_open_brackets_and_words() {
        for (text, path, word) in [
            ("|", "", ""),
            ("a|b", "", "ab"),
            ("a {\n  b|\n}\n", "a {", "b"),
            (
                "a \"x\" {\n  b = { c: [1, \"d|e\"",
                "a x { b = { c : [",
                "de",
            ),
            ("a {}\nb = |", "b =", ""),
            ("a {} |", "a }", ""),
            ("x = \"${f(\"y\")}|\" # \"", "x =", "${f(\"y\")}"),
            ("x = \"a\\\"|b\"", "x =", "a\\\"b"),
            ("x = <<E\n  {\nE\ny = |", "y =", ""),
            ("x = [\n  1,\n  |\n]", "x = [", ""),
            ("x = [\n  1\n  |\n]", "x = [ 1", ""),
            ("a {\n  b = \"c\n  d = |\n}", "a { d =", ""),
            ("a {\n  b = 1\n\nstates {\n  |", "states {", ""),
        ] {
            let expected = (path.to_owned(), word.to_owned());
            let context = context_at(text).map(|(path, word)| (path.trim().to_owned(), word));
            assert_eq!(context, Some(expected), "{text}");
        }
    }

    #[test]
    fn comments_and_heredocs_have_no_context() {
        for text in [
            "# a|",
            "a = 1 // |b\n",
            "/* | */",
            "/* |",
            "x = <<E\n  a|\nE\n",
            "x = <<E\n  a|",
        ] {
            assert_eq!(context_at(text), None, "{text}");
        }
        assert!(context_at("|# a").is_some() && context_at("/* a */|").is_some());
    }

    #[test]
    fn the_cursor_touches_its_word() {
        let text = "a \"é\\\" {\r\n  b = \"${\"é\"}\\é\" # é\n  c = <<-E\n é\n  E\n}}]\n\"\\";
        for end in 0..=text.len() {
            let Some(text) = text.get(..end) else {
                continue;
            };
            let file = HclFile::from_source(Source::new(text));
            for (offset, _) in text.char_indices().chain([(end, ' ')]) {
                if let Some(cursor) = file.cursor_context(offset as u32) {
                    assert!(
                        cursor.word.span.touches(offset as u32),
                        "{offset} in {text}"
                    );
                    assert!(text.get(cursor.word.span.range()).is_some());
                }
            }
        }
    }
}
