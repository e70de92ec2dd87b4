//! Parses the comment that opts a block out: `gantrycd:resource-identity: ignore=true`.

use std::sync::LazyLock;

use gantrycd_base::text::Span;
use regex::{Captures, Regex};

use super::IDENTITY_TAG;
use super::declaration::normalize_key;

/// An instruction for gantrycd in a comment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IgnoreDirective {
    /// `ignore=true` or `ignore=false`.
    Ignore {
        /// Whether it opts out.
        ignore: bool,
        /// From the key to the value, in bytes of the comment.
        span: Span,
    },
    /// Looks like a directive, but has no effect.
    NearMiss {
        /// What is wrong with it.
        error: String,
        /// The intended value of `ignore`, if that is clear.
        intended: Option<bool>,
        /// From the key to the value, in bytes of the comment.
        span: Span,
    },
}

/// The directive that opts out.
pub const IGNORE_TRUE: &str = "gantrycd:resource-identity: ignore=true";

/// The directive that has no effect.
pub const IGNORE_FALSE: &str = "gantrycd:resource-identity: ignore=false";

/// A key, a parameter and its value. This also matches many other texts.
static DIRECTIVE: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?x)
        (?<key> \w [\w.:/-]* \w )
        (?: [\ \t]* (?<colon> : ) [\ \t]* | [\ \t]+ )
        (?<name> [\w-]+ )
        (?: [\ \t]* (?<sign> [=:\ \t] ) [\ \t]* (?<value> [^\s,;\#)*]* ) )?";
    Regex::new(pattern).expect("the pattern is valid")
});

/// The forms that users know from other tools, such as `gantrycd: ignore` and `gantrycd-skip`.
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

/// Finds all directives in a comment. They may be surrounded by other text.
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
        // the end of a sentence, such as "let gantrycd ignore"
        return None;
    }
    let (error, intended) = if found.name("code").is_some() {
        let error = "it takes no code; `gantrycd-ls: allow CODE` hides one finding";
        (error.to_owned(), None)
    } else {
        let value = found.name("value");
        (
            format!("gantrycd does not know the form `{}`", all.as_str()),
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
    // The pattern is slow, and matches nearly all prose.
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

fn parse_directive(comment: &str, found: &Captures) -> Option<IgnoreDirective> {
    let group = |name| found.name(name).map_or("", |group| group.as_str());
    let (key, name) = (found.name("key")?, found.name("name")?);
    let has_key = key.as_str() == IDENTITY_TAG;
    let is_near = || {
        let (key, known) = (normalize_key(key.as_str()), normalize_key(IDENTITY_TAG));
        // The distance is slow, and at least the difference of the lengths.
        key.chars().count().abs_diff(known.chars().count()) <= 2
            && strsim::damerau_levenshtein(&key, &known) <= 2
    };
    if !has_key && !is_near() {
        return None;
    }
    let has_colon = !group("colon").is_empty();
    let is_assigned = group("sign") == "=";
    // the end of a sentence is not part of the value
    let value = group("value").trim_end_matches(['.', ':', '!']);
    let end = match found.name("value") {
        Some(group) if !value.is_empty() => group.start() + value.len(),
        _ => name.end(),
    };
    let mut intended = parse_bool(value.trim_matches(['"', '\'', '`']));
    if !name.as_str().eq_ignore_ascii_case("ignore") {
        // other words are prose, unless they have the form of a parameter
        if !(has_key && has_colon && is_assigned) || value.is_empty() {
            return None;
        }
        intended = None;
    } else if !is_assigned {
        // `ignore` may be part of a sentence
        let rest = comment[end..].lines().next().unwrap_or_default();
        let is_last = rest.trim_end_matches("*/").trim().is_empty();
        if intended.is_none() && !(value.is_empty() && is_last) {
            return None;
        }
        intended = intended.filter(|_| is_last);
    }
    let span = Span::new(key.start(), end);
    let error = match (name.as_str(), value) {
        _ if !has_key => format!("the key is `{IDENTITY_TAG}`, not `{}`", key.as_str()),
        ("ignore", _) if !is_assigned => MISSING_VALUE.to_owned(),
        _ if !has_colon => format!("a colon is missing behind `{IDENTITY_TAG}`"),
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

/// The value of a word that clearly means yes or no.
fn parse_bool(word: &str) -> Option<bool> {
    match &*word.to_ascii_lowercase() {
        "true" | "yes" | "on" => Some(true),
        "false" | "no" | "off" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn only(comment: &str) -> Option<IgnoreDirective> {
        let mut found = parse_directives(comment);
        assert!(found.len() < 2, "{comment}: {found:?}");
        found.pop()
    }

    #[test]
    fn well_formed() {
        for (comment, ignore, covered) in [
            (
                "# gantrycd:resource-identity: ignore=true",
                true,
                IGNORE_TRUE,
            ),
            (
                "//gantrycd:resource-identity: ignore=true",
                true,
                IGNORE_TRUE,
            ),
            (
                "/*gantrycd:resource-identity: ignore=true*/",
                true,
                IGNORE_TRUE,
            ),
            (
                "#gantrycd:resource-identity:ignore=true",
                true,
                "gantrycd:resource-identity:ignore=true",
            ),
            (
                "# gantrycd:resource-identity :  ignore = true",
                true,
                "gantrycd:resource-identity :  ignore = true",
            ),
            (
                "# gantrycd:resource-identity: ignore=false",
                false,
                "gantrycd:resource-identity: ignore=false",
            ),
            (
                "# gantrycd:resource-identity: ignore=true, shared with team a",
                true,
                IGNORE_TRUE,
            ),
            (
                "# gantrycd:resource-identity: ignore=true.",
                true,
                IGNORE_TRUE,
            ),
            (
                "# tfsec:ignore:x gantrycd:resource-identity: ignore=true # owned by team a",
                true,
                IGNORE_TRUE,
            ),
            (
                "# see above; gantrycd:resource-identity: ignore=true",
                true,
                IGNORE_TRUE,
            ),
        ] {
            match only(comment) {
                Some(IgnoreDirective::Ignore {
                    ignore: found,
                    span,
                }) => {
                    assert_eq!((found, &comment[span.range()]), (ignore, covered));
                }
                other => panic!("{comment}: {other:?}"),
            }
        }
    }

    #[test]
    fn near_misses() {
        for (comment, error) in [
            (
                "# gantrycd.resource-identity: ignore=true",
                "not `gantrycd.resource-identity`",
            ),
            (
                "# Gantrycd:Resource-Identity: ignore=true",
                "not `Gantrycd:Resource-Identity`",
            ),
            (
                "# gantrycd:resource_identity: ignore=true",
                "not `gantrycd:resource_identity`",
            ),
            (
                "# gantrycd:resouce-identity: ignore=true",
                "not `gantrycd:resouce-identity`",
            ),
            (
                "# gantrycd:resource-identiy:ignore=true",
                "not `gantrycd:resource-identiy`",
            ),
            (
                "# gantrycd:resource-identity ignore=true",
                "a colon is missing",
            ),
            (
                "# gantrycd:resource-identity: ignore=yes",
                "`ignore` takes `true` or `false`, not `yes`",
            ),
            (
                "# gantrycd:resource-identity: ignore=True",
                "`ignore` takes `true` or `false`, not `True`",
            ),
            (
                "# gantrycd:resource-identity: ignore=\"true\"",
                "`ignore` takes `true` or `false`, not `\"true\"`",
            ),
            (
                "# gantrycd:resource-identity: ignore",
                "`ignore` has no value",
            ),
            (
                "# gantrycd:resource-identity: ignore=",
                "`ignore` has no value",
            ),
            (
                "/* gantrycd:resource-identity: ignore */",
                "`ignore` has no value",
            ),
            (
                "# gantrycd:resource-identity: ignore: true",
                "`ignore` has no value",
            ),
            (
                "# gantrycd:resource-identity: Ignore=true",
                "the only parameter is `ignore`, not `Ignore`",
            ),
            (
                "# gantrycd:resource-identity: skip=true",
                "the only parameter is `ignore`, not `skip`",
            ),
        ] {
            match only(comment) {
                Some(IgnoreDirective::NearMiss { error: found, .. }) => {
                    assert!(found.contains(error), "{comment}: {found}");
                }
                other => panic!("{comment}: {other:?}"),
            }
        }
    }

    #[test]
    fn near_misses_show_the_intended_value() {
        for (comment, expected) in [
            ("# gantrycd.resource-identity: ignore=true", Some(true)),
            (
                "# gantrycd.resource-identity: ignore=NO, reason",
                Some(false),
            ),
            ("# gantrycd:resource-identity ignore=off", Some(false)),
            ("# gantrycd:resource-identity: Ignore=yes", Some(true)),
            ("# gantrycd:resource-identity: ignore=\"true\"", Some(true)),
            ("# gantrycd:resource-identity: ignore='False'", Some(false)),
            ("# gantrycd:resource-identity: ignore: true", Some(true)),
            ("/* gantrycd:resource-identity: ignore on */", Some(true)),
            ("# gantrycd:resource-identity: ignore=maybe", None),
            ("# gantrycd.resource-identity: ignore=maybe", None),
            ("# gantrycd:resource-identity: ignore=", None),
            ("# gantrycd:resource-identity: ignore", None),
            (
                "# gantrycd:resource-identity: ignore no longer needed",
                None,
            ),
            ("# gantrycd:resource-identity: ignore: on staging", None),
            ("# gantrycd:resource-identity: skip=true", None),
        ] {
            match only(comment) {
                Some(IgnoreDirective::NearMiss { intended, .. }) => {
                    assert_eq!(intended, expected, "{comment}");
                }
                other => panic!("{comment}: {other:?}"),
            }
        }
    }

    #[test]
    fn short_forms_are_near_misses() {
        for (before, form, after, expected) in [
            ("# ", "gantrycd: ignore", "", Some(true)),
            ("#", "gantrycd:ignore", "\r", Some(true)),
            ("// ", "GantryCD ignore", "", Some(true)),
            ("/* ", "gantrycd-ignore", " */", Some(true)),
            ("# ", "gantrycd-ls: ignore", " -- shared", Some(true)),
            ("# ", "gantrycd:skip", ", shared", Some(true)),
            ("# ", "gantrycd-disable-next-line", "", Some(true)),
            ("# tfsec:ignore:x ", "gantrycd:ignore", "", Some(true)),
            ("# ", "gantrycd: ignore=true", "", Some(true)),
            ("# ", "gantrycd: ignore = \"false\"", "", Some(false)),
            ("# ", "gantrycd:identity: ignore=true", "", Some(true)),
            (
                "# ",
                "gantrycd: resource-identity: ignore=true",
                "",
                Some(true),
            ),
            ("# ", "gantrycd:resource-identity=ignore", "", Some(true)),
            ("# ", "gantrycd-ls: ignore duplicate-identity", "", None),
        ] {
            let comment = format!("{before}{form}{after}");
            match only(&comment) {
                Some(IgnoreDirective::NearMiss { intended, span, .. }) => {
                    assert_eq!((&comment[span.range()], intended), (form, expected));
                }
                other => panic!("{comment}: {other:?}"),
            }
        }
    }

    #[test]
    fn prose_and_other_tools_are_ignored() {
        for comment in [
            "# gantrycd ignores this",
            "# gantrycd: ignore the next one",
            "# we could let gantrycd ignore",
            "# gantrycd-ls: allow unused-ignore",
            "# gantrycd_enabled = false",
            "# the tag gantrycd:resource-identity names the object",
            "# gantrycd:resource-identity: see the handbook",
            "# \"gantrycd:resource-identity\" = \"null\"",
            "# gantrycd:resource-identity = \"x\"",
            "# gantrycd:resource-identity-realm: ignore=true",
            "# gantrycd:resource-identity: ignore the next one, it is shared",
            "# tfsec:ignore:aws-s3-enable-versioning",
            "# checkov:skip=CKV_AWS_18: ignore=true",
            "# resource-identity: ignore=true",
            "# gantrycd",
            "#",
            "",
        ] {
            assert_eq!(only(comment), None, "{comment}");
        }
    }

    #[test]
    fn two_in_one_comment_are_both_found() {
        let block = "/* gantrycd:resource-identity: ignore=false\n gantrycd:resource-identity: ignore=true */";
        let ignores: Vec<_> = parse_directives(block)
            .into_iter()
            .map(|it| matches!(it, IgnoreDirective::Ignore { ignore: true, .. }))
            .collect();
        assert_eq!(ignores, [false, true]);
    }
}
