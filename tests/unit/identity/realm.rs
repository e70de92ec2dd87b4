//! Tests for validating realms. A realm is an optional tag that distinguishes objects with the same
//! ID, for example in separate emulators.

use gantrycd_identity::Realm;

#[test]
fn valid_realms_are_accepted_and_invalid_ones_are_rejected_with_a_reason() {
    for valid in ["a", "localstack-alice", "A.b_c-9", "null", &"x".repeat(64)] {
        let realm = Realm::parse(valid).map(|realm| realm.to_string());
        assert_eq!(realm.as_deref(), Ok(valid));
    }
    for (invalid, reason) in [
        ("", "it is empty"),
        ("two words", "it contains a space"),
        ("localstack/bob", "it contains the character `/`"),
        ("émile", "it contains the character `é`"),
        ("a\n", "it contains the control character U+000A"),
        ("(sensitive value)", "its value is sensitive"),
        ("${var.realm}", "it contains the character `$`"),
        (&"é".repeat(65), "it is longer than 64 characters"),
    ] {
        assert_eq!(
            Realm::parse(invalid).unwrap_err().to_string(),
            reason,
            "{invalid:?}"
        );
    }
}
