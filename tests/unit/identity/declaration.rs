//! Tests for detecting tag keys that look like misspellings of our two tags,
//! `gantrycd:resource-identity` (`IDENTITY_TAG`) and `gantrycd:resource-identity-realm`
//! (`REALM_TAG`). A misspelled key would silently have no effect.

use gantrycd_identity::{IDENTITY_TAG, LookalikeKey, REALM_TAG, TagScheme};

/// `None` means that the key looks like one of ours, but not close enough to suggest a correction.
#[test]
fn misspelled_tag_keys_are_detected_with_the_intended_key() {
    for (key, intended) in [
        ("gantrycd:resource-identiy", Some(IDENTITY_TAG)),
        ("gantrycd.resource-identity", Some(IDENTITY_TAG)),
        ("Gantrycd:Resource-Identity", Some(IDENTITY_TAG)),
        ("gantrycd/resource_identity", Some(IDENTITY_TAG)),
        ("gntrycd:resource-identity", Some(IDENTITY_TAG)),
        ("GANTRYCD_RESOURCE_IDENTITY_REALM", Some(REALM_TAG)),
        ("gantrycd:resource-identity:realm", Some(REALM_TAG)),
        ("gantrycd:resource-identity-relam", Some(REALM_TAG)),
        ("gantrycd:realm", None),
        ("gantrycd:", None),
        ("gantrycd-team", None),
    ] {
        assert_eq!(
            LookalikeKey::detect(key, TagScheme::for_provider("aws")),
            Some(LookalikeKey { intended }),
            "{key}"
        );
    }
}

#[test]
fn correct_and_unrelated_tag_keys_are_not_flagged() {
    for key in [
        IDENTITY_TAG,
        REALM_TAG,
        "Name",
        "gantrycd",
        "gantrycdresource-identity-of-mine",
        "my-gantrycd:resource-identity",
        "resource-identity",
        "kubernetes.io/resource-identity",
        "",
    ] {
        assert_eq!(
            LookalikeKey::detect(key, TagScheme::for_provider("aws")),
            None,
            "{key}"
        );
    }
}
