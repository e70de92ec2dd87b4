//! Tests for recognizing the ignore comment, `# gantrycd:resource-identity: ignore=true`, which
//! excludes a resource from the identity checks. A *directive* is that text within a comment. A
//! *near miss* is a misspelled attempt at it, which has no effect.

use gantrycd_identity::comment::{IGNORE_TRUE, IgnoreDirective, parse_directives};

/// Returns the directive in a comment that contains at most one.
fn parse_single(comment: &str) -> Option<IgnoreDirective> {
    let mut found = parse_directives(comment);
    assert!(found.len() < 2, "{comment}: {found:?}");
    found.pop()
}

/// Each case is a comment, the value of `ignore`, and the text that the directive spans.
/// `IGNORE_TRUE` is the standard spelling, without the `#`.
#[test]
fn valid_ignore_comments_are_parsed_with_their_value_and_span() {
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
        match parse_single(comment) {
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

/// Each case is a comment and a fragment of its error message.
#[test]
fn misspelled_ignore_comments_explain_the_mistake() {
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
            r#"# gantrycd:resource-identity: ignore="true""#,
            r#"`ignore` takes `true` or `false`, not `"true"`"#,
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
        match parse_single(comment) {
            Some(IgnoreDirective::NearMiss { error: found, .. }) => {
                assert!(found.contains(error), "{comment}: {found}");
            }
            other => panic!("{comment}: {other:?}"),
        }
    }
}

/// Each case is a comment, and the value of `ignore` that its author evidently meant.
#[test]
fn true_or_false_is_suggested_for_a_misspelled_ignore_comment_only_if_the_intent_is_clear() {
    for (comment, expected) in [
        ("# gantrycd.resource-identity: ignore=true", Some(true)),
        (
            "# gantrycd.resource-identity: ignore=NO, reason",
            Some(false),
        ),
        ("# gantrycd:resource-identity ignore=off", Some(false)),
        ("# gantrycd:resource-identity: Ignore=yes", Some(true)),
        (r#"# gantrycd:resource-identity: ignore="true""#, Some(true)),
        ("# gantrycd:resource-identity: ignore='False'", Some(false)),
        ("# gantrycd:resource-identity: ignore: true", Some(true)),
        ("/* gantrycd:resource-identity: ignore on */", Some(true)),
        // The value is unclear or missing, is the start of a sentence, or belongs to another
        // parameter.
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
        match parse_single(comment) {
            Some(IgnoreDirective::NearMiss { intended, .. }) => {
                assert_eq!(intended, expected, "{comment}");
            }
            other => panic!("{comment}: {other:?}"),
        }
    }
}

/// Each case is the text before the directive, the directive, the text after it, and the intended
/// value of `ignore`.
#[test]
fn abbreviated_ignore_comments_are_reported_as_misspelled() {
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
        ("# ", r#"gantrycd: ignore = "false""#, "", Some(false)),
        ("# ", "gantrycd:identity: ignore=true", "", Some(true)),
        (
            "# ",
            "gantrycd: resource-identity: ignore=true",
            "",
            Some(true),
        ),
        ("# ", "gantrycd:resource-identity=ignore", "", Some(true)),
        // This may be meant to suppress a single check, so the intent is unclear.
        ("# ", "gantrycd-ls: ignore duplicate-identity", "", None),
    ] {
        let comment = format!("{before}{form}{after}");
        match parse_single(&comment) {
            Some(IgnoreDirective::NearMiss { intended, span, .. }) => {
                assert_eq!((&comment[span.range()], intended), (form, expected));
            }
            other => panic!("{comment}: {other:?}"),
        }
    }
}

#[test]
fn prose_and_directives_for_other_tools_are_not_ignore_comments() {
    for comment in [
        "# gantrycd ignores this",
        "# gantrycd: ignore the next one",
        "# we could let gantrycd ignore",
        // A suppression comment, which is a different directive.
        "# gantrycd-ls: allow unused-ignore",
        // Commented-out code, and prose about the tag.
        "# gantrycd_enabled = false",
        "# the tag gantrycd:resource-identity names the object",
        "# gantrycd:resource-identity: see the handbook",
        r#"# "gantrycd:resource-identity" = "null""#,
        r#"# gantrycd:resource-identity = "x""#,
        // The name of the realm tag, and a sentence that starts with `ignore`.
        "# gantrycd:resource-identity-realm: ignore=true",
        "# gantrycd:resource-identity: ignore the next one, it is shared",
        // Directives that aren't addressed to gantrycd, and comments without any.
        "# tfsec:ignore:aws-s3-enable-versioning",
        "# checkov:skip=CKV_AWS_18: ignore=true",
        "# resource-identity: ignore=true",
        "# gantrycd",
        "#",
        "",
    ] {
        assert_eq!(parse_single(comment), None, "{comment}");
    }
}

#[test]
fn two_directives_in_one_comment_are_both_found() {
    let block =
        "/* gantrycd:resource-identity: ignore=false\n gantrycd:resource-identity: ignore=true */";
    let ignores: Vec<_> = parse_directives(block)
        .into_iter()
        .map(|it| matches!(it, IgnoreDirective::Ignore { ignore: true, .. }))
        .collect();
    assert_eq!(ignores, [false, true]);
}
