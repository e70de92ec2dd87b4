//! Tests for validating provider files: JSON files, built in or supplied by the user, that describe
//! which resources of a provider conflict. See `docs/reference/provider-files.md`.

use gantrycd_identity::UserFile;
use gantrycd_identity::internals::ProviderFile;
use indoc::indoc;

/// A valid file for an imaginary feature flag provider. The `slot` rule says that a server has only
/// one `flags_switch` per lowercased name, so a second resource takes it over (`adopts`). The
/// `reader` rule says that the data source fails if that switch is missing.
const VALID: &str = indoc! {r#"
    {"provider": "flags", "sources": ["acme/flags"],
    "endpoint": {"kind": "flag-server", "argument": "url"},
    "scopes": {"server": ["@endpoint"]},
    "rules": [
      {"type": "flags_switch", "role": "slot", "scope": "server", "key": ["name|lower"], "effect": "adopts"},
      {"type": ["flags_switch"], "role": "reader", "scope": "server", "key": ["name|lower"], "effect": "fails"}
    ]}"#};

/// Validates the files together, and returns the last one's mistake as `UNDERLINED_TEXT: MESSAGE`.
fn mistake(texts: &[&str]) -> Option<String> {
    let found = UserFile::find_mistakes(texts.iter().copied()).last()??;
    Some(format!(
        "{}: {}",
        &texts.last()?[found.span.range()],
        found.message
    ))
}

#[test]
fn built_in_provider_files_are_valid() {
    let mistakes = ProviderFile::built_in_providers().filter_map(|(provider, text)| {
        let file = ProviderFile::parse_built_in(text);
        // `endpoint()` only reads the start of the file, so it has to agree with a full parse.
        let has_endpoint = provider.endpoint().is_some();
        assert_eq!(
            has_endpoint,
            file.endpoint.is_some(),
            "`endpoint` must precede `rules`"
        );
        file.check().err()
    });
    assert_eq!(Vec::from_iter(mistakes), []);
}

#[test]
fn every_built_in_rule_was_tested_with_the_real_provider_or_cites_a_source() {
    for (_, text) in ProviderFile::built_in_providers() {
        let file: serde_json::Value = serde_json::from_str(text).unwrap();
        for rule in file["rules"].as_array().unwrap() {
            assert!(
                rule["evidence"] == "run" || rule["source"].is_string(),
                "{rule}"
            );
        }
    }
}

#[test]
fn json_escapes_are_decoded_and_do_not_misplace_errors() {
    let note = r#""note": "Ask \"platform\" in the caf\u00e9 \\", "role": "slot""#;
    // Add a `note` full of escapes to the first rule, and use escapes in the source and a role.
    let escaped = VALID
        .replace(r#""role": "slot""#, note)
        .replace("acme/", r"acme\/")
        .replace("\"reader\"", r#""r\u0065ader""#);
    assert_eq!(mistake(&[&escaped]), None);
    // `acme\/flags` is recognized as the source that the first file already defines.
    let duplicate = mistake(&[VALID, &escaped]).unwrap();
    assert!(
        duplicate.ends_with("already defines this provider"),
        "{duplicate}"
    );

    // Each case is text to replace in a file that has escapes in its `note`, the faulty
    // replacement, and part of the expected `mistake`.
    let noted = VALID.replace(r#""role": "slot""#, note);
    for (old, new, expected) in [
        // An unknown role, and then the name of the built-in provider `vault`, plain and escaped.
        ("\"reader\"", "\"place\"", "\"place\": Unknown variant"),
        ("\"flags\"", "\"vault\"", "vault: This provider is built in"),
        (
            "\"flags\"",
            r#""v\u0061ult""#,
            ": This provider is built in",
        ),
        // This leaves `\x` in the note.
        ("u00e9", "x", ": Invalid escape"),
    ] {
        let found = mistake(&[&noted.replacen(old, new, 1)]).unwrap_or_default();
        assert!(found.contains(expected), "{new}: {found}");
    }
}

/// Each case is text in [`VALID`], the faulty text that replaces its first occurrence, and part of
/// the expected `UNDERLINED_TEXT: MESSAGE`.
#[test]
fn each_mistake_in_a_custom_provider_file_is_reported_at_the_offending_text() {
    assert_eq!(mistake(&[VALID]), None);
    assert_eq!(
        mistake(&[VALID, VALID]).unwrap(),
        "acme/flags: Another file already defines this provider"
    );
    for (old, new, expected) in [
        // Invalid JSON, or a field or value that isn't allowed.
        ("\"role", "\"rôle", "\"rôle\": Unknown field"),
        (
            r#""rules""#,
            r#""types": {"flags_switch": {"import": {"id": "{token}"}}}, "rules""#,
            "flags_switch: Only a built-in provider can have `import`",
        ),
        ("slot", "place", "\"place\": Unknown variant"),
        ("|lower", "|upper", ": Unknown variant `upper`"),
        // The closing brackets are missing.
        ("\n]}", "", ": EOF while parsing"),
        // The provider's name is taken.
        ("\"flags\"", "\"vault\"", "vault: This provider is built in"),
        // `random` has no rules, but is built in too.
        (
            "\"flags\"",
            "\"random\"",
            "random: This provider is built in",
        ),
        // A user's file can't take over a built-in provider's source or endpoint kind.
        (
            "acme/flags",
            "a.example/hashicorp/aws",
            "/aws: This source belongs to a built-in provider",
        ),
        (
            "acme/flags",
            "flags",
            "flags: A source must be `namespace/type`",
        ),
        (
            "flag-server",
            "kubernetes",
            "kubernetes: This endpoint kind is reserved for a built-in provider",
        ),
        // Nor can it read attributes of another provider's types.
        (
            "\"url\"",
            r#""url", "objects": {"aws_db_instance": ["id:password"]}"#,
            "can have `objects`",
        ),
        // An entry in `references` must name the argument that its attribute repeats.
        (
            "\"rules",
            r#""types": {"flags_switch": {"references": {"token": null}}}, "rules"#,
            "token: Name the",
        ),
        // Types must belong to this provider.
        ("flags_switch", "aws_db_instance", "aws_db_instance: "),
        (
            "flags_switch",
            "flag_switch",
            "flag_switch: A type must start with `flags_`",
        ),
        // A rule can't join a built-in group of rules.
        (
            "\"role",
            r#""group": "kubernetes object", "role"#,
            "`kubernetes object` is reserved for built-in rules",
        ),
        // Mistakes in a rule's `key`. The filters after `|` are called forms.
        (
            "|lower",
            "|starts:a",
            "flags_switch: A provider file can only use the forms",
        ),
        // Only the second rule would lowercase `name`. Values in a user's file are hashed, so both
        // rules must filter it the same way.
        ("|lower", "", "name: This attribute is stored as a hash"),
        ("name|lower", "a[0].b", "a[0].b: Invalid attribute path"),
        ("name|lower", "@id", "Only `@endpoint`"),
        // The first rule's key would have two parts, and the second's only one.
        ("name|lower", r#"a", "b"#, "differ in length"),
        // Missing definitions and fields.
        (
            "\"server\",",
            "\"cluster\",",
            "cluster: This scope isn't defined in `scopes`",
        ),
        // A `list` rule must name its list, and a `slot` rule its `effect`.
        ("slot", "list", "The `list` field is required"),
        (
            r#", "effect": "adopts""#,
            "",
            "For this role, `effect` must be `fails`, `adopts`",
        ),
    ] {
        let found = mistake(&[&VALID.replacen(old, new, 1)]).unwrap_or_default();
        assert!(found.contains(expected), "{new}: {found}");
    }
}
