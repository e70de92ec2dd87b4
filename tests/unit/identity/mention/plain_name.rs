//! Tests for plain names: strings such as `orders` that aren't IDs, but may still name another
//! stack's object. A name's shape rates how distinctive it is, from `Common` to `Random`.

use gantrycd_identity::internals::NameShape;
use gantrycd_identity::mention::PlainName;

/// `None` means that the string isn't treated as a name at all.
#[test]
fn string_that_may_name_a_cloud_object_is_rated_from_common_word_to_random() {
    for (text, shape) in [
        // Unrelated objects often share this name.
        ("Default", Some(NameShape::Common)),
        ("orders", Some(NameShape::Word)),
        ("PAY_PER_REQUEST", Some(NameShape::Word)),
        // A run of at least six uppercase letters or digits.
        ("PABCDEF", Some(NameShape::Code)),
        ("1234567", Some(NameShape::Code)),
        // A name with separators, or a private IP address.
        ("eu-west-1", Some(NameShape::Compound)),
        ("10.0.1.5", Some(NameShape::Compound)),
        // A public IP address, or a name with a random-looking part.
        ("203.0.113.5/32", Some(NameShape::Random)),
        ("eu-west-1:0a1b2c3d-0000", Some(NameShape::Random)),
        // Settings, prose and patterns.
        ("443", None),
        ("10.0.0.0/16", None),
        ("1.2.3", None),
        ("Enabled", None),
        ("two words", None),
        ("orders-*", None),
        // These may contain personal data or a secret, such as the token in a webhook's path.
        ("al@shop.example", None),
        ("https://al:pw@shop.example", None),
        ("https://shop.example/hooks/Winter2024", None),
        ("http://hooks:8080/Winter2024", None),
        // A timestamp, and an object that no stack manages.
        ("2024-01-01T00:00:00Z", None),
        ("arn:aws:iam::aws:policy/ReadOnlyAccess", None),
    ] {
        assert_eq!(PlainName::find(text).map(|it| it.shape), shape, "{text}");
    }
}

#[test]
fn cached_hash_of_an_object_name_ignores_url_syntax_and_is_stable_across_releases() {
    let hash = |text| PlainName::find(text).unwrap().id.to_string();
    for text in ["Shop.example.", "https://shop.example/", "shop.example:443"] {
        assert_eq!(hash(text), hash("shop.example"), "{text}");
    }
    // Cached state stores this hash, so it must never change.
    assert_eq!(hash("/shop/db"), "4818ed0ed62fd57c");
}
