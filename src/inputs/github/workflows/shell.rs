//! Splits a shell script into commands.
//!
//! Only what a script says literally is known. Expansions such as `$NAME` become [`UNKNOWN`].

use std::iter::Peekable;
use std::str::Chars;

/// Stands for text that is known only when the workflow runs.
pub const UNKNOWN: char = '\u{fffc}';

/// Words that can stand before a command without changing it.
const KEYWORDS: &[&str] = &[
    "if", "then", "elif", "else", "while", "until", "do", "!", "{", "time",
];

/// The words of each command, without redirections, keywords and assignments before it.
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

/// Whether a word is `NAME=value`.
fn is_assignment(word: &str) -> bool {
    let name = word.split_once('=').map(|(name, _)| name);
    name.is_some_and(|name| {
        !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_')
    })
}

struct CommandSplitter<'a> {
    rest: Peekable<Chars<'a>>,
    /// The end markers of heredocs that begin on the next line.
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
                    // the file descriptor of `2>&1`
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

    /// Skips a backslash at the end of a line. Comments, heredocs and single quotes keep it.
    fn skip_continuation(&mut self) -> bool {
        self.rest.clone().take(2).eq(['\\', '\n']) && self.rest.nth(1).is_some()
    }

    fn skip_line(&mut self) {
        while self.rest.next_if(|next| *next != '\n').is_some() {}
    }

    /// Skips `> file`, `2>&1`, `<<< word`, and notes the end marker of `<<END`.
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

    /// Skips the lines of the heredocs that begin here.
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

    /// Reads the text up to the closing double quote.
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

    /// Skips `$NAME`, `${…}` or `$(…)`, whose `$` was read.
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
