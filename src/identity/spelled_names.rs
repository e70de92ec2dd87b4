//! Compares two partly unknown names, whose unknown parts were written by
//! [`unknown_part`].
//!
//! No value of `var.env` makes `logs-<var.env>` equal to `audit-<var.env>`, so that edit is a rename
//! even though neither name is known. `<var.env>-logs` and `<var.stage>-logs` may well be equal.

use std::iter::{from_fn, zip};

use gantrycd_language::eval::TextPattern;

use crate::placeholder::{END, START};
use crate::shown_id::unknown_part;

/// Whether two names differ whichever values their unknown parts have. Parts with the same name
/// must have the same value. Letter case is ignored, as many clouds do.
pub fn certainly_differ(first: &str, second: &str) -> bool {
    let (first, second) = (first.to_lowercase(), second.to_lowercase());
    let (first, second) = (split_parts(&first), split_parts(&second));
    let start = zip(&first, &second).take_while(|(a, b)| a == b).count();
    let (first, second) = (&first[start..], &second[start..]);
    let ends = zip(first.iter().rev(), second.iter().rev());
    let end = ends.take_while(|(a, b)| a == b).count();
    let (first, second) = (&first[..first.len() - end], &second[..second.len() - end]);
    if list_unknown(first) == list_unknown(second) {
        return first != second;
    }
    !to_pattern(first).may_equal(&to_pattern(second))
}

/// Appends `suffix` to the name of each unknown part.
pub fn extend_parts(name: &str, suffix: &str) -> String {
    name.replace(END, unknown_part(suffix).trim_start_matches(START))
}

/// Splits a name into its unknown parts and its single characters.
fn split_parts(mut name: &str) -> Vec<&str> {
    let parts = from_fn(|| {
        let length = match name.chars().next()? {
            START => name.find(END).map_or(name.len(), |at| at + END.len_utf8()),
            other => other.len_utf8(),
        };
        let part;
        (part, name) = name.split_at(length);
        Some(part)
    });
    parts.collect()
}

fn list_unknown<'a>(parts: &[&'a str]) -> Vec<&'a str> {
    let mut unknown = parts.to_vec();
    unknown.retain(|part| part.starts_with(START));
    unknown.sort_unstable();
    unknown
}

fn to_pattern(parts: &[&str]) -> TextPattern {
    let mut pattern = TextPattern::default();
    for part in parts {
        if part.starts_with(START) {
            pattern.push_gap();
        } else {
            pattern.push_text(part);
        }
    }
    pattern
}
