//! Tests for interpreting the argument of `gantrycd-ls explain` as a position,
//! `PATH:LINE[:COLUMN]`, or as a resource address.

use gantrycd_identity::Address;
use gantrycd_views::internals::{address_matches, parse_file_line};

#[test]
fn explain_parses_path_line_and_column_even_if_the_path_contains_colons() {
    for (text, expected) in [
        ("a/main.tf:3", Some(("a/main.tf", 3, None))),
        ("a/main.tf:3:14", Some(("a/main.tf", 3, Some(14)))),
        (r"C:\x.tf:3", Some((r"C:\x.tf", 3, None))),
        (r"C:\x.tf:3:1", Some((r"C:\x.tf", 3, Some(1)))),
        ("odd:name.tf:3", Some(("odd:name.tf", 3, None))),
        // A position needs a path and an unsigned line number, although line 0 still parses.
        (r"C:\x.tf", None),
        ("main.tf:0", Some(("main.tf", 0, None))),
        ("main.tf:", None),
        ("main.tf:-3", None),
        (":3", None),
        // Addresses and ARNs aren't positions.
        ("aws_s3_bucket.b", None),
        ("arn:aws:iam::111122223333:role/r", None),
    ] {
        assert_eq!(parse_file_line(text), expected, "{text}");
    }
}

#[test]
fn explain_matches_every_instance_if_the_address_has_no_instance_key() {
    let parse = |text| Address::parse(text).unwrap();
    // Each case is what the user typed, an instance's address, and whether they match.
    for (query, address, expected) in [
        ("a_b.c", "a_b.c", true),
        ("a_b.c", "a_b.c[0]", true),
        // If the query has a key, it must match exactly.
        ("a_b.c[0]", "a_b.c[1]", false),
        ("a_b.c[0]", r#"a_b.c["0"]"#, false),
        ("a_b.c[0]", "a_b.c", false),
        // The mode and the module path must match too, although module keys can be omitted.
        ("a_b.c", "data.a_b.c", false),
        ("a_b.c", "module.m.a_b.c", false),
        ("module.m.a_b.c", r#"module.m["k"].a_b.c[3]"#, true),
        (r#"module.m["k"].a_b.c"#, r#"module.m["l"].a_b.c"#, false),
        ("module.m.a_b.c", "module.m.module.n.a_b.c", false),
    ] {
        assert_eq!(
            address_matches(&parse(query), &parse(address)),
            expected,
            "{query} {address}"
        );
    }
}
