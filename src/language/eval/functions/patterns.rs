//! Terraform's `regex`, `regexall` and `replace` functions.
//!
//! Terraform uses Go's RE2 syntax: <https://github.com/google/re2/wiki/Syntax>. The `regex` crate
//! behaves the same way for ASCII input and most patterns. In all other cases, the result is
//! unknown.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::LazyLock;

use regex::{Captures, Regex, RegexBuilder};
use rustc_hash::FxHashMap;

use super::*;
use crate::eval::Children;
use crate::eval::value::ValueEntry;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("regex", &[TEXT, TEXT], ANY, |evaluator, args| {
        let text = text(&args[1])?;
        let Some(regex) = compile(evaluator, &args[0], text) else {
            return Ok(Value::unknown());
        };
        let captures = regex.captures(text).ok_or(EvalError)?;
        captures_to_value(&regex, &captures)
    }),
    fixed("regexall", &[TEXT, TEXT], ANY, regexall),
    fixed("replace", &[TEXT, TEXT, TEXT], TEXT, replace),
];

/// Matches patterns that `regex` accepts but interprets differently from Go.
static DIFFERENT_IN_GO: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?x) ^ (?: \\. | [^\\] )*?
        (?: \\[<>] | \\b\{              # other word boundaries
        | \{, | [*+?}][*+{]             # other repetitions
        | \(\?[A-Za-z-]*[xRu]           # other flags
        | \[ \^? \]?                    # operators and brackets inside of a class
          (?: \[:\w+:\] | \\. | [^\]\\] )*? (?: && | -- | ~~ | \[[^:] )
        )";
    Regex::new(pattern).expect("the pattern is valid")
});

/// The size limits, in bytes, that are tried in turn when compiling a regex. Larger regexes are
/// slower to build and run, so they cost more budget steps.
const REGEX_SIZES: [usize; 3] = [16 << 10, 128 << 10, 1 << 20];

/// A cache of recently compiled regexes, since all instances of a block tend to use the same
/// patterns. Unsupported patterns are cached as `None`.
#[derive(Default)]
pub(in crate::eval) struct RegexCache(RefCell<FxHashMap<Box<str>, Option<SizedRegex>>>);

/// A compiled regex, and the smallest of the [`REGEX_SIZES`] that it fits in.
type SizedRegex = (Rc<Regex>, usize);

impl RegexCache {
    const CAPACITY: usize = 32;

    fn get(&self, evaluator: &Evaluator<'_>, pattern: &str) -> Option<SizedRegex> {
        let mut cache = self.0.borrow_mut();
        if let Some(known) = cache.get(pattern) {
            return known.clone();
        }
        let mut compiled = None;
        for size in REGEX_SIZES {
            if !evaluator.spend_steps(size / 32 + 8 * pattern.len()) {
                return None;
            }
            if DIFFERENT_IN_GO.is_match(pattern) {
                break;
            }
            match RegexBuilder::new(pattern).size_limit(size).build() {
                Err(regex::Error::CompiledTooBig(_)) => continue,
                result => compiled = result.ok().map(|regex| (Rc::new(regex), size)),
            }
            break;
        }
        if cache.len() == Self::CAPACITY {
            cache.clear();
        }
        cache.insert(pattern.into(), compiled.clone());
        compiled
    }
}

/// Compiles `pattern` and charges the budget for searching `text` with it. Returns `None` if the
/// pattern is invalid, Go might match differently or a limit is exceeded.
fn compile(evaluator: &Evaluator<'_>, pattern: &Value, text: &str) -> Option<Rc<Regex>> {
    // Rust's character classes are Unicode-aware, and its `\s` matches a vertical tab, unlike Go's.
    if !text.is_ascii() || text.contains('\u{b}') {
        return None;
    }
    let (regex, size) = evaluator
        .budget
        .regexes
        .get(evaluator, pattern.as_text()?)?;
    let steps_per_byte = size / REGEX_SIZES[0] + regex.captures_len();
    let steps = text.len().saturating_mul(steps_per_byte) / 4;
    evaluator.spend_steps(steps).then_some(regex)
}

/// Converts a match to Terraform's result: the matched string if there are no capture groups, an
/// object for named groups, or a tuple for unnamed ones.
fn captures_to_value(regex: &Regex, captures: &Captures<'_>) -> EvalResult {
    let group = |index| match captures.get(index) {
        Some(found) => Value::text(found.as_str()),
        None => Value::null(Type::Text),
    };
    let names: Vec<Option<&str>> = regex.capture_names().skip(1).collect();
    if names.is_empty() {
        return Ok(group(0));
    }
    let groups = (1..captures.len()).map(group);
    if names.iter().all(Option::is_none) {
        return Ok(Value::tuple(groups.collect::<Vec<_>>()));
    }
    let entries = names.into_iter().zip(groups);
    let entries = entries.map(|(name, value)| Some(ValueEntry::new(name?, value)));
    // Terraform doesn't allow mixing named and unnamed groups.
    let entries: Option<Vec<_>> = entries.collect();
    Ok(Value::object(entries.ok_or(EvalError)?))
}

fn regexall(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let text = text(&args[1])?;
    let Some(regex) = compile(evaluator, &args[0], text) else {
        return Ok(Value::unknown());
    };
    let groups = regex.captures_len();
    if !evaluator.reserve_values(regex.find_iter(text).count() * groups) {
        return Ok(Value::unknown());
    }
    let matches = regex.captures_iter(text);
    let matches = matches.map(|captures| captures_to_value(&regex, &captures));
    let matches: Children<Value> = matches.collect::<Result<_, _>>()?;
    let ty = match matches.first().map(Value::ty) {
        Some(ty) => ty,
        None if regex.captures_len() == 1 => Type::Text,
        None => Type::Any,
    };
    Ok(ValueData::List(ty, matches).into())
}

/// Replaces every occurrence of a substring, or of a regex if the search string is wrapped in
/// slashes.
fn replace(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let whole = text(&args[0])?;
    let searched = text(&args[1])?;
    let by = text(&args[2])?;
    let pattern = searched.strip_circumfix('/', '/');
    // Bound the result's length up front. Summed over all matches, each `$` group reference can
    // insert at most the entire input.
    let fits = |matches: usize, references: usize| {
        let inserted = matches.saturating_mul(by.len());
        let copied = whole.len().saturating_mul(references + 1);
        evaluator.allows_text(inserted.saturating_add(copied)) && evaluator.spend_steps(matches / 4)
    };
    let replaced = match pattern {
        None => fits(whole.matches(searched).count(), 0).then(|| whole.replace(searched, by)),
        Some(pattern) => compile(evaluator, &Value::text(pattern), whole)
            .filter(|regex| {
                by.is_ascii() && fits(regex.find_iter(whole).count(), by.matches('$').count())
            })
            .map(|regex| regex.replace_all(whole, by).into_owned()),
    };
    Ok(replaced.map_or_else(Value::unknown, |replaced| Value::text(&replaced)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_that_go_reads_differently_are_unknown() {
        for pattern in [
            r"^\d+$",
            r"[\w.-]+",
            r"(?P<a>x)(?:y)(?i)z",
            r"[[:alpha:]_][[:digit:]]",
            r"^\[([a-z0-9-]+)\]--+$",
            r"a+?b{2,3}",
        ] {
            assert!(!DIFFERENT_IN_GO.is_match(pattern), "{pattern}");
        }
        for pattern in [
            r"[[:alpha:]&&x]",
            r"[a[b]]",
            r"[a--b]",
            r"[]a[b]",
            r"\<a",
            r"a{,3}",
            r"a**",
            r"(?x) a",
        ] {
            assert!(DIFFERENT_IN_GO.is_match(pattern), "{pattern}");
        }
    }
}
