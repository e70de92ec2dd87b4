//! Tests for extracting the nouns from an attribute name or map key. They suggest what kind of
//! object the value refers to: `vpc_security_group_ids` refers to security groups.

use gantrycd_identity::mention::KeyMeaning;

/// The nouns are the key's last word and its last two words. A missing one is empty.
#[test]
fn kind_of_object_is_read_from_an_attribute_name_regardless_of_case_or_plural() {
    for key in ["vpc_security_group_ids", "SecurityGroups", "SECURITY-GROUP"] {
        assert_eq!(KeyMeaning::find(key).nouns(), ["group", "security_group"]);
    }
    assert_eq!(KeyMeaning::find("policies").nouns(), ["policy", ""]);
    // Like `id`, `name` says nothing about the kind of object, so it is dropped.
    assert_eq!(KeyMeaning::find("names").nouns(), ["", ""]);
}
