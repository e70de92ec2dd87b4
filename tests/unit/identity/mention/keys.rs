//! Tests that different spellings of an attribute name or map key imply the same kind of object.

use gantrycd_identity::mention::KeyMeaning;

/// The nouns are the key's last word and its last two words.
#[test]
fn key_nouns_ignore_case_separators_plurals_and_id_suffixes() {
    for key in ["vpc_security_group_ids", "SecurityGroups", "SECURITY-GROUP"] {
        assert_eq!(KeyMeaning::find(key).nouns(), ["group", "security_group"]);
    }
    assert_eq!(KeyMeaning::find("policies").nouns(), ["policy", ""]);
    assert_eq!(KeyMeaning::find("names").nouns(), ["", ""]);
}
