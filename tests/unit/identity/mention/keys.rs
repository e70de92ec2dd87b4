//! Tests that different spellings of an attribute name or map key imply the same kind of object.

use gantrycd_identity::mention::KeyMeaning;

#[test]
fn each_spelling_of_a_key_has_the_same_nouns() {
    for key in ["vpc_security_group_ids", "SecurityGroups", "SECURITY-GROUP"] {
        assert_eq!(KeyMeaning::find(key).nouns(), ["group", "security_group"]);
    }
    assert_eq!(KeyMeaning::find("policies").nouns(), ["policy", ""]);
    assert_eq!(KeyMeaning::find("names").nouns(), ["", ""]);
}
