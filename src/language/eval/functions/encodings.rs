//! Terraform's functions for URL encoding, Base64 encoding of files and character sets, and CSV
//! decoding.
//!
//! Only UTF-8, UTF-16LE and UTF-16BE are supported as character sets. Others produce an unknown
//! result, as does malformed CSV.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::files::encode_file;
use super::*;
use crate::eval::value::ValueEntry;

const QUERY: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("csvdecode", &[TEXT], ANY, |it, args| {
        or_unknown(it, csvdecode(it, text(&args[0])?))
    }),
    fixed("filebase64", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, |bytes| BASE64_STANDARD.encode(bytes))
    }),
    fixed("textdecodebase64", &[TEXT, TEXT], TEXT, |it, args| {
        or_unknown(it, decode_text(text(&args[0])?, text(&args[1])?))
    }),
    fixed("textencodebase64", &[TEXT, TEXT], TEXT, |it, args| {
        or_unknown(it, encode_text(text(&args[0])?, text(&args[1])?))
    }),
    fixed("urldecode", &[TEXT], TEXT, urldecode),
    fixed("urlencode", &[TEXT], TEXT, |_, args| {
        let encoded = utf8_percent_encode(text(&args[0])?, QUERY).to_string();
        Ok(Value::text(&encoded.replace("%20", "+")))
    }),
];

fn urldecode(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let encoded = text(&args[0])?.replace('+', " ");
    let mut escapes = encoded.split('%').skip(1);
    if escapes.any(|rest| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() < 2) {
        return Err(EvalError);
    }
    let decoded = percent_decode_str(&encoded).decode_utf8().ok();
    or_unknown(evaluator, decoded.as_deref().map(Value::text))
}

fn encode_text(text: &str, encoding: &str) -> Option<Value> {
    let bytes: Vec<u8> = match &*encoding.to_ascii_uppercase() {
        "UTF-8" => text.into(),
        "UTF-16LE" => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        "UTF-16BE" => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => return None,
    };
    Some(Value::text(&BASE64_STANDARD.encode(bytes)))
}

fn decode_text(encoded: &str, encoding: &str) -> Option<Value> {
    let bytes = BASE64_STANDARD.decode(encoded).ok()?;
    let from_utf16 = |unit: fn([u8; 2]) -> u16| match bytes.as_chunks() {
        (pairs, []) => {
            String::from_utf16(&pairs.iter().copied().map(unit).collect::<Vec<_>>()).ok()
        }
        _ => None,
    };
    let text = match &*encoding.to_ascii_uppercase() {
        "UTF-8" => String::from_utf8(bytes).ok()?,
        "UTF-16LE" => from_utf16(u16::from_le_bytes)?,
        "UTF-16BE" => from_utf16(u16::from_be_bytes)?,
        _ => return None,
    };
    // Terraform and OpenTofu treat U+FFFD as a sign that decoding failed.
    (!text.contains(char::REPLACEMENT_CHARACTER)).then(|| Value::text(&text))
}

fn csvdecode(evaluator: &Evaluator<'_>, text: &str) -> Option<Value> {
    let text = text.replace("\r\n", "\n");
    if text.contains('\r') || !evaluator.reserve_values(text.matches([',', '\n']).count()) {
        return None;
    }
    let mut records = Vec::new();
    let mut rest = text.trim_start_matches('\n');
    while !rest.is_empty() {
        records.push(read_record(&mut rest)?);
        rest = rest.trim_start_matches('\n');
    }
    let header = records.first()?;
    let objects = records.iter().map(|record| {
        let entries = header
            .iter()
            .zip(record)
            .map(|(name, field)| ValueEntry::new(name, Value::text(field)));
        let object = Value::object(entries.collect());
        (record.len() == header.len() && object.entries().len() == header.len()).then_some(object)
    });
    let objects: Vec<Value> = objects.collect::<Option<_>>()?;
    Some(ValueData::List(objects[0].ty(), objects[1..].to_vec().into()).into())
}

/// Consumes one CSV record and returns its fields, or `None` if a quote is misplaced. We parse CSV
/// ourselves because Go rejects such quotes, whereas Rust's CSV libraries accept them.
fn read_record(rest: &mut &str) -> Option<Vec<String>> {
    let mut fields = Vec::new();
    loop {
        let mut pieces = Vec::new();
        while let Some(quoted) = rest.strip_prefix('"') {
            let (piece, after) = quoted.split_once('"')?;
            pieces.push(piece);
            *rest = after;
        }
        if pieces.is_empty() {
            let (piece, after) = rest.split_at(rest.find([',', '\n', '"']).unwrap_or(rest.len()));
            pieces.push(piece);
            *rest = after;
        }
        fields.push(pieces.join("\""));
        match rest.strip_prefix(',') {
            Some(after) => *rest = after,
            None => return (rest.is_empty() || rest.starts_with('\n')).then_some(fields),
        }
    }
}
