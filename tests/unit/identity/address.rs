//! Tests for parsing and printing resource instance addresses, such as
//! `module.m["a"].aws_s3_bucket.b[0]`.

use gantrycd_identity::{Address, InstanceKey, ModulePath};

#[test]
fn parsed_address_is_printed_unchanged() {
    for text in [
        "aws_s3_bucket.b",
        "aws_s3_bucket.b[0]",
        r#"aws_s3_bucket.b["0"]"#,
        "data.aws_s3_bucket.b",
        r#"module.m["a.b"].module.n[0].aws_s3_bucket.x"#,
        r#"module.m.data.aws_s3_bucket.x["b.c\"d\\"]"#,
        r#"aws_s3_bucket.b["été/ü"]"#,
        r#"aws_s3_bucket.b["a]b"]"#,
        r#"aws_s3_bucket.b["$${a} %%{b} $c"]"#,
        r#"aws_s3_bucket.b["line\nend\ttab\u0007"]"#,
        r#"aws_s3_bucket.b[""]"#,
    ] {
        let address = Address::parse(text).unwrap_or_else(|| panic!("{text}"));
        assert_eq!(address.to_string(), text);
    }
    // The parsed key is unescaped: in HCL, `$${` stands for `${`.
    let address = Address::parse(r#"a_b.c["$${x}"]"#).unwrap();
    assert_eq!(address.key, Some(InstanceKey::Name("${x}".into())));
}

#[test]
fn malformed_addresses_fail_to_parse() {
    for text in [
        "",
        "aws_s3_bucket",
        "aws_s3_bucket.",
        ".b",
        "aws_s3_bucket.b[",
        "aws_s3_bucket.b[x]",
        r#"aws_s3_bucket.b["x]"#,
        "aws_s3_bucket.b[0].c",
        "module.m",
        "module..aws_s3_bucket.b",
    ] {
        assert_eq!(Address::parse(text), None, "{text}");
    }
    // A module path is valid on its own, although it isn't a resource address.
    assert!(ModulePath::parse("module.a[1].module.b").is_some());
    assert_eq!(ModulePath::parse("module.a."), None);
}
