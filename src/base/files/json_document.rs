//! Extracts a JSON object from command output that may have other lines around it.
//!
//! When users redirect a command such as `terraform show -json` to a file, CI wrappers and hooks
//! often add their own log lines before and after the JSON. We skip those lines and never quote
//! them in errors, because they may echo the state along with its secrets.

use std::io::{self, BufRead};

use serde::de::DeserializeOwned;

use crate::text::to_utf8;

/// The maximum number of bytes to skip in search of the opening `{`. Beyond that, we assume that
/// the input isn't JSON.
const MAX_SKIPPED_BYTES: u64 = 16 << 20;

/// Why the input doesn't contain exactly one JSON object.
#[derive(Debug, thiserror::Error)]
pub enum DocumentError {
    #[error(transparent)]
    Unreadable(#[from] io::Error),
    #[error("the file is empty")]
    Empty,
    #[error("expected a JSON object, but no line starts with `{{`")]
    NoObject,
    #[error("there is more text after the end of the JSON object")]
    TrailingText,
}

/// Why [`parse_json`] failed.
#[derive(Debug, thiserror::Error)]
pub enum JsonError {
    #[error(transparent)]
    Document(#[from] DocumentError),
    #[error(transparent)]
    Content(#[from] serde_json::Error),
}

/// Parses the JSON object in a UTF-8 or UTF-16 file, skipping any lines around it. Errors may quote
/// the object's contents, so don't use this for files that contain secrets.
pub fn parse_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, JsonError> {
    let mut rest = &*to_utf8(bytes);
    skip_lines_before(&mut rest)?;
    let value = T::deserialize(&mut serde_json::Deserializer::from_reader(&mut rest))?;
    check_lines_after(rest)?;
    Ok(value)
}

/// Advances to the first `{` that starts a line, ignoring indentation. Returns the number of lines
/// skipped.
pub fn skip_lines_before(input: impl BufRead) -> Result<usize, DocumentError> {
    let mut input = input.take(MAX_SKIPPED_BYTES);
    let mut lines = 0;
    let mut has_text = false;
    loop {
        match skip_indentation(&mut input)? {
            Some(b'{') => return Ok(lines),
            Some(first) => has_text |= first != b'\n',
            None if has_text || input.limit() == 0 => return Err(DocumentError::NoObject),
            None => return Err(DocumentError::Empty),
        }
        input.skip_until(b'\n')?;
        lines += 1;
    }
}

/// Consumes the input that follows the JSON object.
///
/// # Errors
/// Fails if the object's last line has trailing text, or if a later line looks like JSON. Either
/// suggests a second document or the remainder of a corrupt one.
pub fn check_lines_after(mut input: impl BufRead) -> Result<(), DocumentError> {
    if skip_indentation(&mut input)?.is_some_and(|byte| byte != b'\n') {
        return Err(DocumentError::TrailingText);
    }
    while input.skip_until(b'\n')? > 0 {
        if let Some(b'{' | b'}' | b']' | b',') = skip_indentation(&mut input)? {
            return Err(DocumentError::TrailingText);
        }
    }
    Ok(())
}

/// Skips whitespace on the current line, and returns the next byte without consuming it.
fn skip_indentation(input: &mut impl BufRead) -> io::Result<Option<u8>> {
    loop {
        match input.fill_buf() {
            Ok([b' ' | b'\t' | b'\r', ..]) => input.consume(1),
            Ok(bytes) => return Ok(bytes.first().copied()),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> String {
        parse_json::<serde_json::Value>(text.as_bytes())
            .map_or_else(|error| error.to_string(), |value| value.to_string())
    }

    #[test]
    fn whole_lines_around_the_object_are_skipped() {
        for text in [
            "{\"a\":1}",
            "\u{feff} \r\n  {\"a\":\r\n1} \r\n",
            "[command]terraform-bin show -json\n{\"a\":1}\n::debug::stdout: {\"a\":1}%0A\n",
            "\nWarning: the parameter\n\"x\" is deprecated\n\n{\"a\":1}\n\n[hook] done",
        ] {
            assert_eq!(parse(text), "{\"a\":1}", "{text}");
        }
    }

    #[test]
    fn input_without_exactly_one_object_is_refused() {
        let trailing = DocumentError::TrailingText.to_string();
        for (text, expected) in [
            (" \r\n\n", "the file is empty"),
            (
                "secret\n",
                "expected a JSON object, but no line starts with `{`",
            ),
            (
                "STDOUT tofu: {\"a\":1}\n",
                "expected a JSON object, but no line starts with `{`",
            ),
            ("{\"a\":1} secret\n", &trailing),
            ("{\"a\":1}{\"a\":2}", &trailing),
            ("<<<<<<<\n{\"a\":1}\n=======\n{\"a\":2}\n", &trailing),
            ("{\n\"a\": 1}\n\"b\": 2\n}\n", &trailing),
            ("[\n{\"a\":1}\n]\n", &trailing),
        ] {
            assert_eq!(parse(text), expected, "{text}");
        }
    }

    #[test]
    fn endless_input_is_refused() {
        let endless = io::BufReader::new(io::repeat(0));
        let result = skip_lines_before(endless);
        assert!(matches!(result, Err(DocumentError::NoObject)));
    }
}
