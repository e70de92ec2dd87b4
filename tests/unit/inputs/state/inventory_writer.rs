//! Tests for writing cached state (called an inventory in the code) and reading it back, and for
//! reading Terraform's state from a stream.
//!
//! Cached state has an entry for each resource instance, or *row*. The entry stores the attributes
//! that determine the instance's identity, along with a *verdict*: that identity, or the reason why
//! there is none. A reader normally recomputes the identity from the attributes, and only uses the
//! verdict if they are missing.

use std::time::{Duration, UNIX_EPOCH};

use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::state::{
    FileFault, InventoryHeader, InventoryWriter, ReadError, RecordedRow, RowVerdict, State,
    StateFormat, read, read_stream,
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

/// Writes `state` as cached state, as if the resources at the addresses in `ignored` had an ignore
/// comment, which opts them out of identity checks.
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
    let cached = read(&bytes).unwrap();
    assert_eq!(cached.format, StateFormat::Inventory);
    assert_eq!(
        (cached.serial, cached.lineage),
        (state.serial, state.lineage.clone())
    );
    assert_eq!(*cached.outputs.unwrap(), ["password"]);
    assert_eq!(cached.name.as_deref(), Some("live/net@blue"));
    // The time is stored in whole seconds.
    let cached_at = UNIX_EPOCH + Duration::from_secs(1_700_000_000);
    assert_eq!(cached.cached_at, Some(cached_at));
    let sorted_rows = |rows: &[RecordedRow]| {
        let mut rows = Vec::from_iter(rows.iter().map(|it| format!("{it:?}")));
        rows.sort();
        rows
    };
    assert_eq!(
        sorted_rows(state.rows.unpack_all()),
        sorted_rows(cached.rows.unpack_all())
    );
}

#[test]
fn ignore_comments_are_stored_in_cached_state() {
    let state = read(STATE.as_bytes()).unwrap();
    let address = "aws_glue_connection.g";
    let cached = read(&inventory_bytes(&state, &[address])).unwrap();
    for record in cached.rows.unpack_all().iter() {
        let is_ignored = record.row.address.to_string() == address;
        assert_eq!(record.is_ignored_by_comment(), is_ignored);
        // Every entry has attributes, so none falls back on its verdict.
        assert!(record.inventory_verdict().is_none());
        // The ignored resource keeps its attributes. It is the only one with a `catalog_id`.
        assert_eq!(
            record.row.attributes.text("catalog_id").is_some(),
            is_ignored
        );
    }
}

#[test]
fn cached_resource_without_attributes_falls_back_on_its_stored_identity() {
    let state = read(STATE.as_bytes()).unwrap();
    let mut inventory: serde_json::Value =
        serde_json::from_slice(&inventory_bytes(&state, &[])).unwrap();
    // Remove the attributes, and the checksum that this edit would break.
    inventory["checksum"].take();
    for resource in inventory["resources"].as_array_mut().unwrap() {
        resource.as_object_mut().unwrap().remove("attributes");
    }
    let cached = read(inventory.to_string().as_bytes()).unwrap();
    assert_eq!(cached.rows.len(), state.rows.len());
    let verdicts = cached
        .rows
        .unpack_all()
        .iter()
        .map(|row| row.inventory_verdict().unwrap());
    let ids = verdicts.filter_map(|verdict| Some(&*verdict.identity.as_ref().ok()?.id));
    // Only the first bucket has an identity, which comes from its tag.
    assert_eq!(ids.collect::<Vec<_>>(), ["x"]);
}

#[test]
fn cached_resource_with_a_field_of_the_wrong_type_is_skipped() {
    // Returns 1 if an entry with these fields is read, or 0 if it is skipped.
    let rows_read = |fields: &str| {
        let text =
            format!(r#"{{"version": 1, "resources": [{{"address": "aws_vpc.v", {fields}}}]}}"#);
        read(text.as_bytes()).unwrap().rows.len()
    };
    assert_eq!(rows_read(r#""attributes": {"arn": "a"}"#), 1);
    assert_eq!(rows_read(r#""attributes": {}, "complete": true"#), 1);
    // An unknown reason is harmless, because the identity is derived from the attributes.
    assert_eq!(
        rows_read(r#""attributes": {}, "no_identity": {"reason": "new"}"#),
        1
    );
    // A field of the wrong type makes the entry invalid.
    assert_eq!(rows_read(r#""attributes": 7"#), 0);
    assert_eq!(rows_read(r#""attributes": {}, "complete": 7"#), 0);
    assert_eq!(rows_read(r#""attributes": {}, "deposed": 7"#), 0);
    assert_eq!(rows_read(r#""attributes": {}, "provider": 7"#), 0);
}

#[test]
fn state_read_from_a_stream_matches_state_read_from_a_file() {
    let read_both = |text: &[u8]| {
        let (stream, file) = (read_stream(text), read(text));
        (
            stream.map(|it| format!("{it:?}")),
            file.map(|it| format!("{it:?}")),
        )
    };
    // `STATE` with an extra field that holds a 200 KB string.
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
    // Cut the file off at a sample of positions.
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

/// `read_again` takes a cached state and, optionally, the digest of its first line (the header)
/// from an earlier read. If the digest still matches, the rest of the file isn't read. Truncating
/// the file breaks its checksum, and so shows whether the checksum was verified.
#[test]
fn checksum_of_cached_state_is_verified_unless_its_first_line_is_unchanged() {
    let seen = inventory_bytes(&read(STATE.as_bytes()).unwrap(), &[]);
    let seen_digest = InventoryHeader::read(&seen).unwrap().state.header_digest;
    let unseen = inventory_bytes(&State::absent(), &[]);
    let is_accepted = |json: &[u8], digest| InventoryHeader::read_again(json, digest).is_some();
    // An intact file is accepted without a digest, or with the digest of another file.
    assert!(is_accepted(&seen, None) && is_accepted(&unseen, seen_digest));
    // A truncated file is only accepted with its own digest.
    let truncated = |json: &[u8]| json[..json.len() - 1].to_vec();
    assert!(is_accepted(&truncated(&seen), seen_digest));
    assert!(!is_accepted(&truncated(&seen), None));
    assert!(!is_accepted(&truncated(&unseen), seen_digest));
}
