//! Splits the client's input into JSON-RPC messages, each preceded by a `Content-Length` header,
//! and decodes them.
//!
//! The reader recovers from malformed JSON and incorrect lengths, so that one bad message doesn't
//! affect the following ones or end the editor session.

use std::io;

use serde_json::Value;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};
use tower_lsp::jsonrpc::{Request, Response};

#[derive(Debug)]
pub(crate) enum Message {
    /// A request or a notification.
    Request(Request),
    Response(Response),
}

#[derive(Debug)]
pub struct InvalidMessage {
    pub(crate) reason: String,
    pub(crate) body: Vec<u8>,
}

impl InvalidMessage {
    fn new(error: &serde_json::Error, body: Vec<u8>) -> Self {
        let reason = format!("a message cannot be decoded: {error}");
        Self { reason, body }
    }
}

/// Reads framed LSP messages from a byte stream. After an incorrect `Content-Length`, it
/// resynchronizes at the next header.
pub struct MessageReader<R> {
    input: R,
    /// The last line read for an invalid message. It is scanned again, because it may contain the
    /// start of the next header.
    last_line: Vec<u8>,
}

impl<R: AsyncBufRead + Unpin> MessageReader<R> {
    pub fn new(input: R) -> Self {
        Self {
            input,
            last_line: Vec::new(),
        }
    }

    /// Reads the next message as JSON. The inner error describes an invalid message, after which
    /// reading can continue.
    ///
    /// # Errors
    /// Fails if the input can't be read or has ended, even in the middle of a message.
    pub async fn read_message(&mut self) -> io::Result<Result<Value, InvalidMessage>> {
        match self.read_header().await? {
            Ok(length) => self.read_body(length).await,
            Err(body) => {
                let reason = "a message without a valid Content-Length was ignored".into();
                Ok(Err(InvalidMessage { reason, body }))
            }
        }
    }

    /// Reads a header and returns the length of the body. The inner error contains the bytes that
    /// were found instead of a valid header.
    async fn read_header(&mut self) -> io::Result<Result<u64, Vec<u8>>> {
        let mut text = std::mem::take(&mut self.last_line);
        let reported = text.len();
        let mut line_start = 0;
        let mut length = None;
        loop {
            if !text[line_start..].ends_with(b"\n") {
                self.read_line(u64::MAX, &mut text).await?;
            }
            match find_length(&text[line_start..]) {
                // The text before this header is left over from a message that was longer than its
                // declared length.
                Some((start @ 1.., _)) if line_start + start > reported => {
                    self.last_line = text.split_off(line_start + start);
                    return Ok(Err(text));
                }
                Some((_, found)) => length = Some(found),
                None if matches!(&text[line_start..], b"\r\n" | b"\n") => {
                    return Ok(length.ok_or(text));
                }
                None => {}
            }
            line_start = text.len();
        }
    }

    /// Reads and parses a body of `length` bytes. The declared length may be wrong, so this stops
    /// early if it encounters another header.
    async fn read_body(&mut self, length: u64) -> io::Result<Result<Value, InvalidMessage>> {
        let mut body = Vec::new();
        let mut line_start = 0;
        while (body.len() as u64) < length && find_length(&body[line_start..]).is_none() {
            line_start = body.len();
            self.read_line(length - line_start as u64, &mut body)
                .await?;
        }
        replace_lone_surrogates(&mut body);
        Ok(serde_json::from_slice(&body).map_err(|error| {
            self.last_line = body[line_start..].trim_ascii_start().to_vec();
            InvalidMessage::new(&error, body)
        }))
    }

    /// Appends the next line to `text`, reading at most `limit` bytes.
    async fn read_line(&mut self, limit: u64, text: &mut Vec<u8>) -> io::Result<()> {
        match (&mut self.input)
            .take(limit)
            .read_until(b'\n', text)
            .await?
        {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(()),
        }
    }
}

/// Converts JSON to a request, a notification or a response.
///
/// # Errors
/// Fails if the JSON is not a valid JSON-RPC message.
pub(crate) fn decode(mut json: Value) -> Result<Message, InvalidMessage> {
    let message = if json.get("method").is_some() {
        serde_json::from_value(json).map(Message::Request)
    } else {
        // Some clients omit `result` when it is null.
        if let Value::Object(members) = &mut json
            && members.contains_key("id")
            && !members.contains_key("error")
        {
            members.entry("result").or_insert(Value::Null);
        }
        serde_json::from_value(json).map(Message::Response)
    };
    message.map_err(|error| InvalidMessage::new(&error, Vec::new()))
}

/// If a complete line ends with `Content-Length: N`, returns the offset of that header and `N`.
/// Valid JSON can't match, because its strings can't contain raw line breaks.
fn find_length(line: &[u8]) -> Option<(usize, u64)> {
    const NAME: &[u8] = b"Content-Length";
    let colon = memchr::memrchr(b':', line.strip_suffix(b"\n")?)?;
    let name = line[..colon].trim_ascii_end();
    let start = name.len().checked_sub(NAME.len())?;
    let length = str::from_utf8(&line[colon + 1..])
        .ok()?
        .trim()
        .parse()
        .ok()?;
    name[start..]
        .eq_ignore_ascii_case(NAME)
        .then_some((start, length))
}

/// Replaces each unpaired `\uXXXX` surrogate escape with U+FFFD. Clients written in JavaScript can
/// send these. The replacement has the same length in UTF-16, so the positions in later edits stay
/// valid.
fn replace_lone_surrogates(body: &mut [u8]) {
    let unit = |body: &[u8], at: usize| {
        let digits = body.get(at..at + 6)?.strip_prefix(b"\\u")?;
        u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
    };
    let mut from = 0;
    while let Some(found) = memchr::memchr(b'\\', &body[from..]) {
        let at = from + found;
        from = (at + 2).min(body.len());
        let Some(escaped) = unit(body, at) else {
            continue;
        };
        from = at + 6;
        match escaped {
            0xd800..=0xdbff if matches!(unit(body, from), Some(0xdc00..=0xdfff)) => from += 6,
            0xd800..=0xdfff => body[at..from].copy_from_slice(b"\\ufffd"),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn framed(body: &str) -> String {
        format!("Content-Length: {}\r\n\r\n{body}", body.len())
    }

    /// Returns the valid messages in `input` as JSON, and the number of invalid ones.
    fn read(input: &[u8]) -> (Vec<String>, usize) {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime.unwrap().block_on(async {
            let mut messages = Vec::new();
            let mut invalid_count = 0;
            let mut reader = MessageReader::new(input);
            while let Ok(message) = reader.read_message().await {
                let json = message.as_ref().ok().map(Value::to_string);
                match message.and_then(decode) {
                    Ok(_) => messages.push(json.unwrap()),
                    Err(_) => invalid_count += 1,
                }
            }
            (messages, invalid_count)
        })
    }

    #[test]
    fn skips_invalid_messages() {
        let good = r#"{"id":1,"jsonrpc":"2.0","method":"a"}"#;
        let answer = r#"{"id":1,"jsonrpc":"2.0","result":null}"#;
        for bad in [
            framed(""),
            framed("{"),
            framed("[]"),
            framed("\"é\""),
            framed("{}"),
            framed(r#"{"jsonrpc":"2.0","method":1}"#),
            "Content-Length: many\r\n\r\n".into(),
            "Content-Type: none\r\n\r\n".into(),
        ] {
            let input = [framed(good), bad.clone(), framed(answer)].concat();
            let expected = (vec![good.into(), answer.into()], 1);
            assert_eq!(read(input.as_bytes()), expected, "{bad}");
        }
        let input = [framed(good).as_bytes(), b"Content-Length: 2\n\n\xff\xfe"].concat();
        assert_eq!(read(&input), (vec![good.into()], 1));
    }

    #[test]
    fn accepts_responses_without_result() {
        for answer in [
            r#"{"jsonrpc":"2.0","id":1}"#,
            r#"{"jsonrpc":"2.0","id":1,"result":null}"#,
        ] {
            let message = decode(serde_json::from_str(answer).unwrap());
            let Ok(Message::Response(answer)) = message else {
                panic!("{message:?}");
            };
            assert_eq!(answer.result(), Some(&Value::Null));
        }
    }

    #[test]
    fn replaces_half_a_surrogate_pair() {
        for (sent, decoded) in [
            (r"\ud83d", "\u{fffd}"),
            (r"a\uDE00b", "a\u{fffd}b"),
            (r"\ud83d\ude00", "😀"),
            (r"\ud83d\ud83d\ude00", "\u{fffd}😀"),
            (r"\\ud83d \u00e9", r"\\ud83d é"),
            (r"\\\ud83d", "\\\\\u{fffd}"),
        ] {
            let message = |text| format!(r#"{{"jsonrpc":"2.0","method":"{text}"}}"#);
            let expected = (vec![message(decoded)], 0);
            assert_eq!(read(framed(&message(sent)).as_bytes()), expected, "{sent}");
        }
        for end in [r"\", r"\u", r"\ud8", "\\ud83d"] {
            assert_eq!(read(framed(end).as_bytes()).1, 1);
        }
    }

    #[test]
    fn an_input_may_end_anywhere() {
        let whole = framed(r#"{"jsonrpc":"2.0","method":"a"}"#);
        for end in 0..whole.len() {
            assert_eq!(read(&whole.as_bytes()[..end]), (vec![], 0), "{end}");
        }
        let endless = whole.replace(": 30", ": 18446744073709551615");
        assert_eq!(read(endless.as_bytes()), (vec![], 0));
    }

    #[test]
    fn continues_at_the_next_header_after_any_wrong_length() {
        let good = r#"{"jsonrpc":"2.0","method":"Content-Length: 5"}"#;
        for length in (0..200).chain([usize::MAX]) {
            let input = format!(
                "Content-Length: {length}\r\n\r\n{good}{}",
                framed(good).repeat(2)
            );
            let (messages, invalid_count) = read(input.as_bytes());
            let is_right = length == good.len();
            assert_eq!(messages, vec![good; 2 + usize::from(is_right)], "{length}");
            assert_eq!(invalid_count == 0, is_right, "{length}");
        }
    }
}
