use gantrycd_identity::{Address, InstanceKey};
use gantrycd_inputs::config::AddressIndex;

#[test]
fn an_address_finds_only_its_own_among_many_keys() {
    let keys: Vec<_> = (0..1000).map(InstanceKey::Index).collect();
    let mut index = AddressIndex::default();
    for (position, key) in keys.iter().enumerate() {
        index.insert(&[("m", Some(key)), ("b", None)], position);
    }
    index.insert(&[("m", None)], 1000);
    index.insert(&[("m", None), ("other", None)], 1001);
    let find = |address| index.find(&Address::parse(address).unwrap());
    assert_eq!(find(r#"module.m[7].aws_s3_bucket.b["k"]"#), [7, 1000]);
    assert_eq!(find("module.m.aws_s3_bucket.other"), [1000, 1001]);
    assert_eq!(find("aws_s3_bucket.b"), [0; 0]);
    assert_eq!(index.find_matching(&[("m", None), ("b", None)]).len(), 1001);
}
