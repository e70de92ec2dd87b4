//! Tests for `AddressIndex`, which finds the blocks that may refer to a resource address. It stores
//! each block's address as a list of `(name, instance key)` steps, with a number that lookups
//! return.

use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::config::AddressIndex;

#[test]
fn resource_address_matches_indexed_addresses_with_the_same_instance_key_or_none() {
    let keys: Vec<_> = (0..1000).map(InstanceKey::Index).collect();
    let mut index = AddressIndex::default();
    // Entries 0 to 999 are the resource `b` in `module.m[0]` to `module.m[999]`.
    for (position, key) in keys.iter().enumerate() {
        index.insert(&[("m", Some(key)), ("b", None)], position);
    }
    // Entry 1000 is all of `module.m`, and entry 1001 is its resource `other`.
    index.insert(&[("m", None)], 1000);
    index.insert(&[("m", None), ("other", None)], 1001);
    let find = |address| index.find(&Address::parse(address).unwrap());
    // An entry without an instance key covers every instance.
    assert_eq!(find(r#"module.m[7].aws_s3_bucket.b["k"]"#), [7, 1000]);
    assert_eq!(find("module.m.aws_s3_bucket.other"), [1000, 1001]);
    assert!(find("aws_s3_bucket.b").is_empty());
    // `find_matching` also treats a missing key in the query as a wildcard, so it finds entries 0
    // to 1000, which is everything but `other`.
    assert_eq!(index.find_matching(&[("m", None), ("b", None)]).len(), 1001);
}
