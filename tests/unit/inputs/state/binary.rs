//! Tests for the compact binary encoding in which parsed state is kept in memory and in the on-disk
//! cache. Its input is either a Terraform state (`"version": 4`) or a *cached state* (`"version":
//! 1`), the JSON summary that `gantrycd-ls refresh` writes instead.

use gantrycd_inputs::state::binary::{decode, encode};
use gantrycd_inputs::state::read;
use indoc::indoc;

/// A state that covers nested modules, instance keys, deposed objects, data sources and the tags of
/// several providers.
const STATE: &str = indoc! {r#"
    {"version": 4, "serial": 7, "lineage": "l",
     "outputs": {"password": {"value": "not-a-real-secret"}}, "resources": [
     {"module": "module.net[\"a.b\"].module.sub[0]", "mode": "managed", "type": "aws_s3_bucket",
      "name": "b", "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]", "instances": [
         {"index_key": "b.c\"d", "attributes": {"arn": "arn:é", "skip_destroy": true, "catalog_id": "1", "acl": null,
          "tags": {"gantrycd:resource-identity": "x"},
          "tags_all": {"gantrycd:resource-identity": "x", "gantrycd:resource-identity-realm": "r"}}},
         {"index_key": 3, "deposed": "745ba0c6", "status": "tainted", "skip_destroy": true,
          "attributes": {"arn": "arn:f", "tags": {}}}]},
     {"mode": "managed", "type": "aws_route", "name": "r",
      "instances": [{"attributes": {}, "identity": {"route_table_id": "t", "region": null}}]},
     {"mode": "managed", "type": "google_container_cluster", "name": "c", "instances": [
         {"attributes": {"id": "i", "self_link": "s", "terraform_labels": {},
          "resource_labels": {"gantrycd_resource-identity-realm": "r"}}}]},
     {"mode": "managed", "type": "azurerm_resource_group", "name": "g",
      "instances": [{"attributes": {"id": "i", "tags": null}}]},
     {"mode": "data", "type": "aws_vpc", "name": "v", "provider": "provider.aws",
      "instances": [{"attributes": {}}]}]}"#};

#[test]
fn state_survives_a_round_trip_through_the_binary_encoding() {
    let cached_state = indoc! {r#"
        {"version": 1, "name": "a", "cached_at": 7, "facts": ["ids"], "resources": [
            {"address": "aws_vpc.a", "attributes": {"arn": "arn:a"}},
            {"address": "aws_vpc.b", "attributes": {}, "no_identity": {"reason": "opted-out-by-comment"}}]}"#};
    for text in [STATE, cached_state] {
        let state = read(text.as_bytes()).unwrap();
        // States are compared by their debug output.
        let (bytes, expected) = (encode(&state).unwrap(), format!("{state:?}"));
        assert_eq!(format!("{:?}", decode(&bytes).unwrap()), expected);
    }
}

/// Other tools may write entries that only state a resource's identity. These can be read, but the
/// encoding has no place for that identity.
#[test]
fn cached_state_with_identities_but_no_attributes_cannot_be_encoded() {
    let text =
        r#"{"version": 1, "resources": [{"address": "aws_vpc.a", "cloud_identity_id": "x"}]}"#;
    let cached_state = read(text.as_bytes()).unwrap();
    assert_eq!(cached_state.rows.len(), 1);
    assert_eq!(encode(&cached_state), None);
}

#[test]
fn decoding_truncated_or_corrupted_state_does_not_panic() {
    let bytes = encode(&read(STATE.as_bytes()).unwrap()).unwrap();
    // At each position, cut the encoding off, and then overwrite the byte with boundary values.
    for at in 0..bytes.len() {
        _ = decode(&bytes[..at]);
        for byte in [0, 1, 7, 0x7f, 0x80, 0xff] {
            let mut damaged = bytes.clone();
            damaged[at] = byte;
            _ = decode(&damaged);
        }
    }
}
