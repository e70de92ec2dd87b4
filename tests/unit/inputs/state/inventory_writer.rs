//! Tests for writing cached state (called an inventory in the code) and reading it back. It stores
//! the attributes that we need for each resource instance, or row, along with a verdict: the
//! instance's identity, or the reason why it has none.

use std::time::{Duration, UNIX_EPOCH};

use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::state::{
    FileFault, InventoryHeader, InventoryWriter, ReadError, RowVerdict, State, StateFormat, read,
    read_stream,
};
use indoc::indoc;

/// A state in which every value that must not be cached is `not-a-real-secret`.
const STATE: &str = indoc! {r#"
    {"version": 4, "serial": 7, "lineage": "l",
     "outputs": {"password": {"value": "not-a-real-secret"}}, "resources": [
     {"module": "module.net[\"a.b\"]", "mode": "managed", "type": "aws_s3_bucket", "name": "b",
      "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]", "instances": [
         {"index_key": "b.c\"d", "attributes": {"arn": "arn:aws:s3:::é", "acl": null,
          "password": "not-a-real-secret",
          "tags": {"gantrycd:resource-identity": "x", "Name": "not-a-real-secret"},
          "tags_all": {"gantrycd:resource-identity": "x", "gantrycd:resource-identity-realm": "r"}},
          "sensitive_attributes": [[{"type": "get_attr", "value": "arn"}]]},
         {"index_key": 3, "deposed": "745ba0c6", "status": "tainted", "skip_destroy": true,
          "attributes": {"arn": "arn:f", "tags": {}}}]},
     {"mode": "managed", "type": "aws_glue_connection", "name": "g",
      "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
      "instances": [{"attributes": {"skip_destroy": true, "catalog_id": "1", "arn": ""}}]},
     {"mode": "managed", "type": "aws_route", "name": "r",
      "instances": [{"attributes": {}, "identity": {"route_table_id": "t", "region": null}}]},
     {"mode": "managed", "type": "google_container_cluster", "name": "c", "instances": [
         {"attributes": {"id": "i", "self_link": "s", "terraform_labels": {},
          "resource_labels": {"gantrycd_resource-identity-realm": "r"}}}]},
     {"mode": "managed", "type": "azurerm_resource_group", "name": "g",
      "instances": [{"attributes": {"id": "i", "tags": null}}]},
     {"mode": "data", "type": "aws_vpc", "name": "v", "provider": "provider.aws",
      "instances": [{"attributes": {"tags": {"Name": "not-a-real-secret"},
          "filter": [{"name": "tag:Team", "values": ["not-a-real-secret"]}]}}]}]}"#};

/// Writes `state` as cached state, as if the addresses in `ignored` had an ignore comment.
fn inventory_bytes(state: &State, ignored: &[&str]) -> Vec<u8> {
    let registry = IdentityRegistry::built_in();
    let verdicts = state.rows.unpack_all().iter().map(|row| {
        let ignored = ignored.contains(&&*row.row.address.to_string());
        RowVerdict {
            identity: registry.claim(&row.row, ignored),
            looks_up: None,
            is_by_comment: ignored,
        }
    });
    let inventory = InventoryWriter {
        address: None,
        source_version: None,
        name: "live/net@blue",
        directory: "live/net",
        workspace: "blue",
        cached_at: UNIX_EPOCH + Duration::from_millis(1_700_000_000_250),
        state,
        verdicts: &verdicts.collect::<Vec<_>>(),
    };
    inventory.write().unwrap()
}

#[test]
fn cached_state_keeps_every_resource_instance_but_no_secrets() {
    let state = read(STATE.as_bytes()).unwrap();
    let bytes = inventory_bytes(&state, &[]);
    assert!(!String::from_utf8_lossy(&bytes).contains("not-a-real-secret"));
    let again = read(&bytes).unwrap();
    assert_eq!(again.format, StateFormat::Inventory);
    assert_eq!(
        (again.serial, again.lineage),
        (state.serial, state.lineage.clone())
    );
    assert_eq!(*again.outputs.unwrap(), ["password"]);
    assert_eq!(again.name.as_deref(), Some("live/net@blue"));
    let cached_at = UNIX_EPOCH + Duration::from_secs(1_700_000_000);
    assert_eq!(again.cached_at, Some(cached_at));
    let mut rows: Vec<_> = state
        .rows
        .unpack_all()
        .iter()
        .map(|it| format!("{it:?}"))
        .collect();
    let mut same: Vec<_> = again
        .rows
        .unpack_all()
        .iter()
        .map(|it| format!("{it:?}"))
        .collect();
    rows.sort();
    same.sort();
    assert_eq!(rows, same);
}

#[test]
fn ignore_comments_are_stored_in_cached_state() {
    let state = read(STATE.as_bytes()).unwrap();
    let address = "aws_glue_connection.g";
    let again = read(&inventory_bytes(&state, &[address])).unwrap();
    for record in again.rows.unpack_all().iter() {
        let is_ignored = record.row.address.to_string() == address;
        assert_eq!(record.is_ignored_by_comment(), is_ignored);
        assert!(record.inventory_verdict().is_none());
        assert_eq!(
            record.row.attributes.text("catalog_id").is_some(),
            is_ignored
        );
    }
}

#[test]
fn stored_identity_is_used_if_an_entry_has_no_attributes() {
    let state = read(STATE.as_bytes()).unwrap();
    let mut inventory: serde_json::Value =
        serde_json::from_slice(&inventory_bytes(&state, &[])).unwrap();
    inventory["checksum"].take();
    for resource in inventory["resources"].as_array_mut().unwrap() {
        resource.as_object_mut().unwrap().remove("attributes");
    }
    let again = read(inventory.to_string().as_bytes()).unwrap();
    assert_eq!(again.rows.len(), state.rows.len());
    let verdicts = again
        .rows
        .unpack_all()
        .iter()
        .map(|row| row.inventory_verdict().unwrap());
    let ids = verdicts.filter_map(|verdict| Some(&*verdict.identity.as_ref().ok()?.id));
    assert_eq!(ids.collect::<Vec<_>>(), ["x"]);
}

#[test]
fn an_entry_whose_attributes_are_malformed_is_left_out() {
    // Returns 1 if an entry with these fields is read, or 0 if it's skipped.
    let entry = |changes: &str| {
        let text =
            format!(r#"{{"version": 1, "resources": [{{"address": "aws_vpc.v", {changes}}}]}}"#);
        read(text.as_bytes()).unwrap().rows.len()
    };
    assert_eq!(entry(r#""attributes": {"arn": "a"}"#), 1);
    assert_eq!(entry(r#""attributes": {}, "complete": true"#), 1);
    // An unknown reason is harmless, because the identity is derived from the attributes.
    assert_eq!(
        entry(r#""attributes": {}, "no_identity": {"reason": "new"}"#),
        1
    );
    assert_eq!(entry(r#""attributes": 7"#), 0);
    assert_eq!(entry(r#""attributes": {}, "complete": 7"#), 0);
    assert_eq!(entry(r#""attributes": {}, "deposed": 7"#), 0);
    assert_eq!(entry(r#""attributes": {}, "provider": 7"#), 0);
}

#[test]
fn reading_from_a_stream_matches_reading_from_a_file() {
    let read_both = |text: &[u8]| {
        let (stream, file) = (read_stream(text), read(text));
        (
            stream.map(|it| format!("{it:?}")),
            file.map(|it| format!("{it:?}")),
        )
    };
    let long = format!(r#""serial": 7, "x": "{}""#, "y".repeat(200_000));
    let long = STATE.replace("\"serial\": 7", &long);
    for text in [
        STATE,
        &long,
        &format!("\u{feff}{STATE}"),
        "",
        " \n",
        "{}",
        "[]",
    ] {
        let (stream, file) = read_both(text.as_bytes());
        assert_eq!(stream, file, "{:.40}", text);
    }
    for end in (1..STATE.len()).step_by(13) {
        let (stream, file) = read_both(&STATE.as_bytes()[..end]);
        assert_eq!(stream, file, "{end}");
        assert_eq!(stream, Err(ReadError::FileFault(FileFault::Truncated)));
    }
    // The exception is cached state, which can't be read from a stream.
    let inventory = br#"{"version": 1, "resources": []}"#;
    assert_eq!(
        read_stream(&inventory[..]).unwrap_err(),
        ReadError::FileFault(FileFault::NotAState)
    );
}

/// Dropping the last byte breaks the checksum, which goes unnoticed only if it isn't verified.
#[test]
fn checksum_is_skipped_only_if_the_header_was_seen_before() {
    let json = inventory_bytes(&read(STATE.as_bytes()).unwrap(), &[]);
    let known = InventoryHeader::read(&json).unwrap().state.header_digest;
    let other = inventory_bytes(&State::absent(), &[]);
    let is_read = |json: &[u8], known| InventoryHeader::read_again(json, known).is_some();
    assert!(is_read(&json, None) && is_read(&other, known));
    assert!(is_read(&json[..json.len() - 1], known));
    assert!(!is_read(&json[..json.len() - 1], None));
    assert!(!is_read(&other[..other.len() - 1], known));
}
