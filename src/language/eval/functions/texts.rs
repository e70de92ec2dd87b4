//! Terraform's string functions, such as `join`, `lower`, `split` and `substr`.
//!
//! Go and Rust differ in a few details of Unicode handling, such as case conversion and grapheme
//! boundaries. Where that could change the result, it is unknown.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_base::limits::Limit;
use unicode_segmentation::UnicodeSegmentation;

use super::*;

/// The number of bytes covered by one budget step in functions that process a string character by
/// character.
const CHARACTERS_PER_STEP: usize = 8;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("chomp", &[TEXT], TEXT, |_, args| {
        Ok(Value::text(text(&args[0])?.trim_end_matches(['\r', '\n'])))
    }),
    fixed("endswith", &[TEXT, TEXT], BOOL, |_, args| {
        Ok(Value::bool(text(&args[0])?.ends_with(text(&args[1])?)))
    }),
    fixed("startswith", &[TEXT, TEXT], BOOL, |_, args| {
        Ok(Value::bool(text(&args[0])?.starts_with(text(&args[1])?)))
    }),
    fixed("strcontains", &[TEXT, TEXT], BOOL, |_, args| {
        Ok(Value::bool(text(&args[0])?.contains(text(&args[1])?)))
    }),
    fixed("base64encode", &[TEXT], TEXT, |_, args| {
        Ok(Value::text(&BASE64_STANDARD.encode(text(&args[0])?)))
    }),
    fixed("base64decode", &[TEXT], TEXT, |_, args| {
        // Go also accepts line breaks, so a decoding failure isn't necessarily an error in
        // Terraform.
        let bytes = BASE64_STANDARD.decode(text(&args[0])?).ok();
        let decoded = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
        Ok(decoded.map_or_else(Value::unknown, |decoded| Value::text(&decoded)))
    }),
    fixed("indent", &[NUMBER, TEXT], TEXT, indent),
    fixed("strrev", &[TEXT], TEXT, |evaluator, args| {
        let characters = graphemes(evaluator, text(&args[0])?);
        or_unknown(
            evaluator,
            characters.map(|it| Value::text(&it.into_iter().rev().collect::<String>())),
        )
    }),
    variadic("join", &[TEXT], TEXTS, TEXT, join),
    fixed("lower", &[TEXT], TEXT, |evaluator, args| {
        Ok(match text(&args[0])? {
            text if text.is_ascii() => Value::text(&text.to_ascii_lowercase()),
            text => map_chars(evaluator, text, |c| single_char(c.to_lowercase())),
        })
    }),
    fixed("upper", &[TEXT], TEXT, |evaluator, args| {
        Ok(match text(&args[0])? {
            text if text.is_ascii() => Value::text(&text.to_ascii_uppercase()),
            text => map_chars(evaluator, text, |c| single_char(c.to_uppercase())),
        })
    }),
    fixed("title", &[TEXT], TEXT, title),
    fixed("split", &[TEXT, TEXT], TEXTS, split),
    fixed("substr", &[TEXT, NUMBER, NUMBER], TEXT, substr),
    fixed("trim", &[TEXT, TEXT], TEXT, |_, args| {
        let removed: BTreeSet<char> = text(&args[1])?.chars().collect();
        let trimmed = text(&args[0])?.trim_matches(|c| removed.contains(&c));
        Ok(Value::text(trimmed))
    }),
    fixed("trimprefix", &[TEXT, TEXT], TEXT, |_, args| {
        let whole = text(&args[0])?;
        Ok(Value::text(whole.trim_prefix(text(&args[1])?)))
    }),
    fixed("trimsuffix", &[TEXT, TEXT], TEXT, |_, args| {
        let whole = text(&args[0])?;
        Ok(Value::text(whole.trim_suffix(text(&args[1])?)))
    }),
    fixed("trimspace", &[TEXT], TEXT, |_, args| {
        Ok(Value::text(text(&args[0])?.trim()))
    }),
];

/// Splits `text` into grapheme clusters, which is how Terraform counts characters. Returns `None`
/// if a limit is exceeded, or for Indic scripts, whose segmentation differs between Unicode
/// versions.
pub(super) fn graphemes<'a>(evaluator: &Evaluator<'_>, text: &'a str) -> Option<Vec<&'a str>> {
    let is_indic = |c: char| {
        matches!(c, '\u{900}'..='\u{dff}' | '\u{1000}'..='\u{109f}' | '\u{1700}'..='\u{1cff}'
            | '\u{a800}'..='\u{abff}' | '\u{11000}'..='\u{11fff}')
    };
    (evaluator.spend_steps(text.len() / CHARACTERS_PER_STEP) && !text.contains(is_indic))
        .then(|| text.graphemes(true).collect())
}

/// Returns the result of a case conversion if it is a single character. Go always maps one
/// character to one, whereas Rust may produce up to three.
fn single_char(mut converted: impl Iterator<Item = char>) -> Option<char> {
    let first = converted.next()?;
    converted.next().is_none().then_some(first)
}

fn map_chars(
    evaluator: &Evaluator<'_>,
    text: &str,
    change: impl FnMut(char) -> Option<char>,
) -> Value {
    if !evaluator.spend_steps(text.len() / CHARACTERS_PER_STEP) {
        return Value::unknown();
    }
    let changed: Option<String> = text.chars().map(change).collect();
    changed.map_or_else(Value::unknown, |changed| Value::text(&changed))
}

/// Capitalizes the first letter of each word. See <https://pkg.go.dev/strings#Title>.
fn title(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let mut previous = ' ';
    Ok(map_chars(evaluator, text(&args[0])?, |c| {
        let starts_word = if previous.is_ascii() {
            !(previous.is_ascii_alphanumeric() || previous == '_')
        } else {
            previous.is_whitespace()
        };
        previous = c;
        match c {
            c if !starts_word => Some(c),
            // For these characters, title case differs from uppercase.
            '\u{1c4}'..='\u{1cc}' | '\u{1f1}'..='\u{1f3}' | '\u{10d0}'..='\u{10ff}' => None,
            c => single_char(c.to_uppercase()),
        }
    }))
}

fn indent(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let width = usize::try_from(integer(&args[0])?).map_err(|_| EvalError)?;
    let lines = text(&args[1])?;
    if !evaluator.allows_text(width.saturating_mul(lines.split('\n').count())) {
        return Ok(Value::unknown());
    }
    Ok(Value::text(
        &lines.replace('\n', &format!("\n{}", " ".repeat(width))),
    ))
}

fn join(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let separator = text(&args[0])?;
    let lists = &args[1..];
    if lists.is_empty() {
        return Err(EvalError);
    }
    if !lists.iter().all(Value::is_wholly_known) {
        return Ok(Value::unknown());
    }
    let parts = lists.iter().flat_map(Value::elements).map(text);
    let parts: Vec<&str> = parts.collect::<Result<_, _>>()?;
    let length: usize = parts.iter().map(|part| part.len() + separator.len()).sum();
    if !evaluator.allows_text(length) {
        return Ok(Value::unknown());
    }
    Ok(Value::text(&parts.join(separator)))
}

fn split(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let separator = text(&args[0])?;
    let whole = text(&args[1])?;
    let parts = whole.matches(separator).take(Limit::ValueSize.maximum());
    if !evaluator.reserve_values(parts.count() + 1) {
        return Ok(Value::unknown());
    }
    if separator.is_empty() {
        let characters = whole.char_indices();
        return Ok(Value::texts(
            characters.map(|(start, c)| &whole[start..start + c.len_utf8()]),
        ));
    }
    Ok(Value::texts(whole.split(separator)))
}

fn substr(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let offset = integer(&args[1])?;
    let length = integer(&args[2])?;
    let Some(characters) = graphemes(evaluator, text(&args[0])?) else {
        return Ok(Value::unknown());
    };
    if offset >= 0 && length == 0 {
        return Ok(Value::text(""));
    }
    let start = if offset < 0 {
        offset + characters.len() as i64
    } else {
        offset
    };
    let rest = characters
        .into_iter()
        .skip(usize::try_from(start).unwrap_or(0));
    let length = usize::try_from(length).ok().filter(|length| *length > 0);
    let part: String = rest.take(length.unwrap_or(usize::MAX)).collect();
    Ok(Value::text(&part))
}
