//! Splits a shell script into commands and their words, so that we can find the Terraform commands
//! in a workflow's `run` steps.
//!
//! This is a tokenizer rather than an interpreter. It handles quotes, comments, redirections and
//! heredocs, but ignores control flow. Expansions such as `$NAME`, `$(…)` and glob characters
//! become [`UNKNOWN`].

use std::iter::Peekable;
use std::str::Chars;

/// A placeholder for text that isn't known until the workflow runs.
pub const UNKNOWN: char = '\u{fffc}';

/// Shell keywords that can precede a command without being part of it.
const KEYWORDS: &[&str] = &[
    "if", "then", "elif", "else", "while", "until", "do", "!", "{", "time",
];

/// Splits a script into commands, each a non-empty list of words. Redirections are dropped, as are
/// leading keywords and variable assignments.
pub fn split_commands(script: &str) -> Vec<Vec<String>> {
    let mut splitter = CommandSplitter {
        rest: script.chars().peekable(),
        heredocs: Vec::new(),
        commands: vec![Vec::new()],
    };
    splitter.run();
    let mut commands = splitter.commands;
    for words in &mut commands {
        let is_prefix = |word: &String| KEYWORDS.contains(&&**word) || is_assignment(word);
        let start = words.iter().position(|word| !is_prefix(word));
        words.drain(..start.unwrap_or(words.len()));
    }
    commands.retain(|words| !words.is_empty());
    commands
}

/// Whether a word has the form `NAME=value`.
fn is_assignment(word: &str) -> bool {
    let name = word.split_once('=').map(|(name, _)| name);
    name.is_some_and(|name| {
        !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_')
    })
}

struct CommandSplitter<'a> {
    rest: Peekable<Chars<'a>>,
    /// The delimiters of the heredocs whose bodies start on the next line.
    heredocs: Vec<String>,
    commands: Vec<Vec<String>>,
}

impl CommandSplitter<'_> {
    fn run(&mut self) {
        while let Some(next) = self.rest.peek().copied() {
            match next {
                '\n' => {
                    self.rest.next();
                    self.end_command();
                    self.skip_heredocs();
                }
                ';' | '&' | '|' | '(' | ')' => {
                    self.rest.next();
                    self.end_command();
                }
                '<' | '>' => self.skip_redirection(),
                '#' => self.skip_line(),
                '\\' if self.skip_continuation() => {}
                next if next.is_whitespace() => _ = self.rest.next(),
                _ => {
                    let word = self.read_word();
                    // A number directly before a redirection is a file descriptor, as in `2>&1`.
                    let is_descriptor = word.chars().all(|c| c.is_ascii_digit());
                    if is_descriptor && matches!(self.rest.peek(), Some('<' | '>')) {
                        continue;
                    }
                    self.commands.last_mut().expect("never empty").push(word);
                }
            }
        }
    }

    fn end_command(&mut self) {
        self.commands.push(Vec::new());
    }

    /// Skips a backslash followed by a newline, and returns whether there was one. Line
    /// continuations don't apply in comments, heredocs or single quotes.
    fn skip_continuation(&mut self) -> bool {
        self.rest.clone().take(2).eq(['\\', '\n']) && self.rest.nth(1).is_some()
    }

    fn skip_line(&mut self) {
        while self.rest.next_if(|next| *next != '\n').is_some() {}
    }

    /// Skips a redirection such as `> file`, `2>&1` or `<<< word`. For `<<END`, records the
    /// delimiter so that the body can be skipped later.
    fn skip_redirection(&mut self) {
        let mut operator = String::new();
        while let Some(next) = self
            .rest
            .next_if(|next| matches!(next, '<' | '>' | '&' | '|'))
        {
            operator.push(next);
        }
        let is_heredoc = operator == "<<";
        if is_heredoc {
            self.rest.next_if_eq(&'-');
        }
        while self
            .rest
            .next_if(|next| matches!(next, ' ' | '\t'))
            .is_some()
            || self.skip_continuation()
        {}
        let word = self.read_word();
        if is_heredoc {
            self.heredocs.push(word);
        }
    }

    /// Skips the bodies of the heredocs opened on the previous line.
    fn skip_heredocs(&mut self) {
        for end in std::mem::take(&mut self.heredocs) {
            while self.rest.peek().is_some() {
                let mut line = String::new();
                self.read_until('\n', &mut line);
                if line.trim() == end {
                    break;
                }
            }
        }
    }

    fn read_word(&mut self) -> String {
        let mut word = String::new();
        while let Some(next) = self.rest.peek().copied() {
            match next {
                ';' | '&' | '|' | '(' | ')' | '<' | '>' => break,
                next if next.is_whitespace() => break,
                _ => _ = self.rest.next(),
            }
            match next {
                '\'' => self.read_until('\'', &mut word),
                '"' => self.read_quoted(&mut word),
                '\\' => match self.rest.next() {
                    None | Some('\n') => {}
                    Some(escaped) => word.push(escaped),
                },
                '$' => self.skip_expansion(&mut word),
                '`' => {
                    self.read_until('`', &mut String::new());
                    word.push(UNKNOWN);
                }
                '*' | '?' | '[' => word.push(UNKNOWN),
                '~' if word.is_empty() => word.push(UNKNOWN),
                other => word.push(other),
            }
        }
        word
    }

    fn read_until(&mut self, end: char, word: &mut String) {
        word.extend(self.rest.by_ref().take_while(|next| *next != end));
    }

    /// Appends the rest of a double-quoted string to `word`, consuming the closing quote.
    fn read_quoted(&mut self, word: &mut String) {
        while let Some(next) = self.rest.next() {
            match next {
                '"' => return,
                '\\' => match self.rest.next() {
                    None | Some('\n') => {}
                    Some(escaped @ ('"' | '\\' | '$' | '`')) => word.push(escaped),
                    Some(other) => word.extend(['\\', other]),
                },
                '$' => self.skip_expansion(word),
                '`' => {
                    self.read_until('`', &mut String::new());
                    word.push(UNKNOWN);
                }
                other => word.push(other),
            }
        }
    }

    /// Skips the rest of `$NAME`, `${…}` or `$(…)` after the `$`, and appends [`UNKNOWN`] to
    /// `word`. A `$` that doesn't start an expansion is kept.
    fn skip_expansion(&mut self, word: &mut String) {
        let is_name = |next: &char| next.is_alphanumeric() || *next == '_';
        match self.rest.peek() {
            Some('{') => self.skip_brackets('{', '}'),
            Some('(') => self.skip_brackets('(', ')'),
            Some(next) if is_name(next) => while self.rest.next_if(is_name).is_some() {},
            Some('@' | '*' | '#' | '?' | '$' | '!' | '-') => _ = self.rest.next(),
            _ => return word.push('$'),
        }
        word.push(UNKNOWN);
    }

    fn skip_brackets(&mut self, open: char, close: char) {
        let mut depth = 0;
        while let Some(next) = self.rest.next() {
            match next {
                '\'' => self.read_until('\'', &mut String::new()),
                '\\' => _ = self.rest.next(),
                next if next == open => depth += 1,
                next if next == close => depth -= 1,
                _ => {}
            }
            if depth == 0 {
                return;
            }
        }
    }
}
