//! Parses the ignore comment, `gantrycd:resource-identity: ignore=true`, which opts a resource out
//! of having an identity and thus out of duplicate detection.
//!
//! A mistyped comment would silently do nothing, so this module also recognizes near misses such as
//! `ignore=yes` or `gantrycd: ignore`, for a check to report. Much of the code is about telling
//! those apart from ordinary prose.

use std::sync::LazyLock;

use gantrycd_base::text::Span;
use regex::{Captures, Regex};

use crate::IDENTITY_TAG;
use crate::contract::declaration::normalize_key;

/// An ignore directive found in a comment, either valid or mistyped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IgnoreDirective {
    /// A valid directive: `ignore=true` or `ignore=false`.
    Ignore {
        /// Whether the directive opts the block out.
        ignore: bool,
        /// The directive's byte range within the comment, from the key through the value.
        span: Span,
    },
    /// Text that looks like a directive but has no effect.
    NearMiss {
        /// A message explaining the mistake.
        error: String,
        /// The value of `ignore` that the author intended, if that is clear.
        intended: Option<bool>,
        /// The near miss's byte range within the comment.
        span: Span,
    },
}

/// The directive that opts a block out of having an identity.
pub const IGNORE_TRUE: &str = "gantrycd:resource-identity: ignore=true";

/// The directive with `ignore=false`, which is valid but has no effect.
pub const IGNORE_FALSE: &str = "gantrycd:resource-identity: ignore=false";

/// Matches `KEY: NAME=VALUE` loosely enough to catch typos. It also matches a lot of prose, which
/// `parse_directive` filters out.
static DIRECTIVE: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?x)
        (?<key> \w [\w.:/-]* \w )
        (?: [\ \t]* (?<colon> : ) [\ \t]* | [\ \t]+ )
        (?<name> [\w-]+ )
        (?: [\ \t]* (?<sign> [=:\ \t] ) [\ \t]* (?<value> [^\s,;\#)*]* ) )?";
    Regex::new(pattern).expect("the pattern is valid")
});

/// Matches the short forms that users might guess from other linters, such as `gantrycd: ignore`
/// and `gantrycd-skip`. These are always near misses.
static SHORT_FORM: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?imx)
        (?<all>
            \b gantry (?: -?cd )? (?: -ls )?
            (?: [\ \t:._-]+ (?: resources? | identity | id ) )*
            (?<separator> [\ \t:._=-]+ )
            (?: ignored? | skip | disabled? | exclude | opt-?out )
            (?: [\ :-] (?: next-line | line | block | resource | identity ) )?
            (?: [\ \t]* [=:\ ] [\ \t]* ["']? (?<value> true | false | yes | no | on | off ) ["']?
              | (?<code> [\ \t:=]+ [a-z]+ (?: -[a-z]+ )+ ) )?
        )
        [\ \t]* (?: \r?$ | [,;\#(] | \.(?:\s|$) | -[\ -] | // | \*/ )"#;
    Regex::new(pattern).expect("the pattern is valid")
});

/// Finds all directives and near misses in a comment, even if they are surrounded by other text.
pub fn parse_directives(comment: &str) -> Vec<IgnoreDirective> {
    let mut directives = parse_long_forms(comment);
    if directives.is_empty() {
        directives.extend(parse_short_form(comment));
    }
    directives
}

fn parse_short_form(comment: &str) -> Option<IgnoreDirective> {
    let found = SHORT_FORM.captures(comment)?;
    let all = found.name("all")?;
    let is_first = !comment[..all.start()].contains(char::is_alphanumeric);
    if found["separator"].trim().is_empty() && !is_first {
        // This is probably just the end of a sentence, as in "let gantrycd ignore".
        return None;
    }
    let (error, intended) = if found.name("code").is_some() {
        let error = "an ignore comment doesn't take a check code; to suppress one finding, use \
                     `gantrycd-ls: allow CODE`";
        (error.to_owned(), None)
    } else {
        let value = found.name("value");
        (
            format!("gantrycd doesn't recognize `{}`", all.as_str()),
            value.map_or(Some(true), |it| parse_bool(it.as_str())),
        )
    };
    Some(IgnoreDirective::NearMiss {
        error,
        intended,
        span: Span::new(all.start(), all.end()),
    })
}

fn parse_long_forms(comment: &str) -> Vec<IgnoreDirective> {
    let mut directives = Vec::new();
    // Bail out early, because the regex is slow and matches nearly all prose.
    if !comment.contains(IDENTITY_TAG) && !comment.to_ascii_lowercase().contains("ignore") {
        return directives;
    }
    let mut start = 0;
    while let Some(found) = DIRECTIVE.captures_at(comment, start) {
        let directive = parse_directive(comment, &found);
        start = match &directive {
            Some(IgnoreDirective::Ignore { span, .. } | IgnoreDirective::NearMiss { span, .. }) => {
                span.range().end
            }
            None => found.name("key").map_or(comment.len(), |key| key.end()),
        };
        directives.extend(directive);
    }
    directives
}

/// Classifies a match of [`DIRECTIVE`] as a valid directive or a near miss, or returns `None` if it
/// is ordinary prose.
fn parse_directive(comment: &str, found: &Captures) -> Option<IgnoreDirective> {
    let group = |name| found.name(name).map_or("", |group| group.as_str());
    let key = found.name("key")?;
    let name = found.name("name")?;
    let has_key = key.as_str() == IDENTITY_TAG;
    let is_near = || {
        let key = normalize_key(key.as_str());
        let known = normalize_key(IDENTITY_TAG);
        // Edit distance is slow to compute, and the difference in length is a cheap lower bound.
        key.chars().count().abs_diff(known.chars().count()) <= 2
            && strsim::damerau_levenshtein(&key, &known) <= 2
    };
    if !has_key && !is_near() {
        return None;
    }
    let has_colon = !group("colon").is_empty();
    let is_assigned = group("sign") == "=";
    // Trailing punctuation isn't part of the value.
    let value = group("value").trim_end_matches(['.', ':', '!']);
    let end = match found.name("value") {
        Some(group) if !value.is_empty() => group.start() + value.len(),
        _ => name.end(),
    };
    let mut intended = parse_bool(value.trim_matches(['"', '\'', '`']));
    if !name.as_str().eq_ignore_ascii_case("ignore") {
        // Treat any word other than `ignore` as prose, unless it follows the exact key in the form
        // `: NAME=VALUE`.
        if !(has_key && has_colon && is_assigned) || value.is_empty() {
            return None;
        }
        intended = None;
    } else if !is_assigned {
        // Without an `=`, the word `ignore` may just be part of a sentence.
        let rest = comment[end..].lines().next().unwrap_or_default();
        let is_last = rest.trim_end_matches("*/").trim().is_empty();
        if intended.is_none() && !(value.is_empty() && is_last) {
            return None;
        }
        if !is_last {
            intended = None;
        }
    }
    let span = Span::new(key.start(), end);
    let error = match (name.as_str(), value) {
        _ if !has_key => format!("the key must be `{IDENTITY_TAG}`, not `{}`", key.as_str()),
        ("ignore", _) if !is_assigned => MISSING_VALUE.to_owned(),
        _ if !has_colon => format!("a colon is missing after `{IDENTITY_TAG}`"),
        ("ignore", "true" | "false") => {
            let ignore = value == "true";
            return Some(IgnoreDirective::Ignore { ignore, span });
        }
        ("ignore", "") => MISSING_VALUE.to_owned(),
        ("ignore", value) => format!("`ignore` takes `true` or `false`, not `{value}`"),
        (name, _) => format!("the only parameter is `ignore`, not `{name}`"),
    };
    Some(IgnoreDirective::NearMiss {
        error,
        intended,
        span,
    })
}

const MISSING_VALUE: &str = "`ignore` has no value; it takes `true` or `false`";

/// Parses a word that clearly means true or false, ignoring case.
fn parse_bool(word: &str) -> Option<bool> {
    match &*word.to_ascii_lowercase() {
        "true" | "yes" | "on" => Some(true),
        "false" | "no" | "off" => Some(false),
        _ => None,
    }
}
