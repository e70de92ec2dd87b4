//! Tests for extracting the nouns from an attribute name or map key. They suggest what kind of
//! object the value refers to: `vpc_security_group_ids` refers to security groups.

use gantrycd_identity::mention::KeyMeaning;

/// The nouns are the key's last word and its last two words. A missing one is empty.
#[test]
fn different_spellings_of_an_attribute_name_yield_the_same_nouns() {
    for key in ["vpc_security_group_ids", "SecurityGroups", "SECURITY-GROUP"] {
        assert_eq!(KeyMeaning::find(key).nouns(), ["group", "security_group"]);
    }
    assert_eq!(KeyMeaning::find("policies").nouns(), ["policy", ""]);
    // Like `id`, `name` says nothing about the kind of object, so it is dropped.
    assert_eq!(KeyMeaning::find("names").nouns(), ["", ""]);
}
