//! Writes inventories, which [`super::inventory`] reads: the identity of each row, and the attributes
//! that decide it. They have only the values of a [`State`], so no secrets.

use std::io;
use std::time::SystemTime;

use arcstr::ArcStr;
use gantrycd_identity::replacement::ReplacementTable;
use gantrycd_identity::{Identity, NoIdentity, StateRow};
use serde::Serialize;
use serde_json::{Value, json};

use super::argument_paths::ArgumentPaths;
use super::inventory_row::StoredRow;
use super::kept_attributes::KeptAttributes;
use super::{
    InventoryFact, RowVerdict, SourceVersion, State, StoredAddress, inventory, inventory_header,
};

/// Joins JSON objects. Other values are left out.
pub fn merge_objects<const N: usize>(parts: [Value; N]) -> Value {
    let members = parts.into_iter().filter_map(|part| match part {
        Value::Object(members) => Some(members),
        _ => None,
    });
    Value::Object(members.flatten().collect())
}

/// The id and the realm of an identity. Both are null without one.
pub fn identity_json(identity: Option<&Identity>) -> Value {
    let realm = identity.and_then(|identity| identity.realm.as_ref());
    json!({
        "cloud_identity_id": identity.map(|identity| &*identity.id),
        "cloud_identity_realm": realm.map(|realm| realm.as_str()),
    })
}

/// The reason for a missing identity.
pub fn no_identity_json(reason: &NoIdentity) -> Value {
    json!({ "reason": reason.name(), "detail": reason.detail() })
}

/// A row with its identity. `looks_up` is the identity of the object that a data source reads, and
/// `source` the location of its block.
pub fn resource_json(
    row: &StateRow,
    identity: Result<&Identity, &NoIdentity>,
    looks_up: Option<&Identity>,
    source: Option<Value>,
) -> Value {
    let fields = json!({
        "address": row.address.to_string(),
        "mode": row.address.mode.as_str(),
        "type": *row.address.resource_type,
        "provider": *row.provider,
        "no_identity": identity.err().map(no_identity_json),
        "looks_up": looks_up.map(|identity| identity_json(Some(identity))),
        "deposed": row.deposed.as_deref(),
        "source": source,
    });
    merge_objects([fields, identity_json(identity.ok())])
}

/// The order of resources in JSON documents.
pub fn resource_order(row: &StateRow) -> (String, Option<ArcStr>) {
    (row.address.to_string(), row.deposed.clone())
}

/// An inventory to write.
pub struct InventoryWriter<'a> {
    /// The name of the stack.
    pub name: &'a str,
    /// The directory of the stack, relative to the workspace root.
    pub directory: &'a str,
    /// The Terraform workspace of the stack.
    pub workspace: &'a str,
    /// Where the backend stores the state, if that is known.
    pub address: Option<StoredAddress>,
    /// When the state was fetched.
    pub cached_at: SystemTime,
    /// The version of the state in its backend, if it was read directly.
    pub source_version: Option<SourceVersion>,
    /// The state.
    pub state: &'a State,
    /// The identity of each row of the state, in the same order.
    pub verdicts: &'a [RowVerdict],
}

impl InventoryWriter<'_> {
    /// Writes the inventory as JSON. The order of the rows does not matter.
    ///
    /// # Errors
    /// If writing fails.
    pub fn write(&self) -> io::Result<Vec<u8>> {
        let rows = self
            .state
            .rows
            .unpack_all()
            .iter()
            .map(|record| &record.row)
            .zip(self.verdicts);
        let mut rows = Vec::from_iter(rows.map(|(row, verdict)| StoredRow {
            address: row.address.to_text(),
            row,
            verdict,
        }));
        rows.sort_by(|a, b| (&a.address, &a.row.deposed).cmp(&(&b.address, &b.row.deposed)));
        let outputs = self.state.outputs.as_deref();
        let address = self.address.as_ref();
        let mut inventory = json!({
            "version": inventory::VERSION,
            "facts": InventoryFact::ALL.map(InventoryFact::as_str),
            "kept_attributes": KeptAttributes::new(rows.iter().map(|it| &it.row.address)),
            "argument_tables": ReplacementTable::checksum_of_all(),
            "malformed_resources": self.state.malformed_rows,
            "name": self.name,
            "directory": self.directory,
            "workspace": self.workspace,
            "backend": address.map(|it| json!({ "address": it.text, "digest": it.digest })),
            "source_version": self.source_version,
            "resource_count": rows.len(),
            "state": {
                "path": null, // the state was not read from a file
                "format": self.state.format.as_str(),
                "serial": self.state.serial,
                "lineage": self.state.lineage,
            },
            "outputs": outputs.map(|names| names.iter().map(ArcStr::as_str).collect::<Value>()),
        });

        if self.state.is_absent {
            inventory["version"] = inventory::NO_STATE_VERSION.into();
            inventory["no_state"] = true.into();
            inventory["state"] = Value::Null;
        }
        let [output_shapes, passed_values] = [&self.state.output_shapes, &self.state.passed_values]
            .map(|shapes| shapes.to_json(self.state.rows.unpack_all()));
        let body = InventoryBody {
            output_shapes: &output_shapes,
            passed_values: (!self.state.passed_values.is_empty()).then_some(&passed_values),
            argument_paths: ArgumentPaths::new(rows.iter().map(|it| &it.row.address)),
            resources: &rows,
        };
        let mut json = Vec::new();
        let first_date = self.state.first_cached_at;
        inventory_header::write_lines(&mut json, self.cached_at, first_date, &inventory, &body)?;
        Ok(json)
    }
}

/// The fields after the first line of an inventory.
#[derive(Serialize)]
struct InventoryBody<'a> {
    output_shapes: &'a Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    passed_values: Option<&'a Value>,
    argument_paths: ArgumentPaths,
    resources: &'a [StoredRow<'a>],
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use gantrycd_identity::IdentityRegistry;

    use super::super::{InventoryHeader, Problem, ReadError, StateFormat, read, read_stream};
    use super::*;

    const STATE: &str = r#"{"version": 4, "serial": 7, "lineage": "l",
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
             "filter": [{"name": "tag:Team", "values": ["not-a-real-secret"]}]}}]}]}"#;

    /// The inventory of a state. Ignore comments opt the addresses in `ignored` out.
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
    fn an_inventory_has_the_rows_of_its_state() {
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
    fn ignore_comments_are_stored_in_the_inventory() {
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
    fn without_attributes_the_stored_verdict_is_read() {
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
        let entry = |changes: &str| {
            let text = format!(
                r#"{{"version": 1, "resources": [{{"address": "aws_vpc.v", {changes}}}]}}"#
            );
            read(text.as_bytes()).unwrap().rows.len()
        };
        assert_eq!(entry(r#""attributes": {"arn": "a"}"#), 1);
        assert_eq!(entry(r#""attributes": {}, "complete": true"#), 1);
        // with attributes, the reason does not matter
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
    fn a_stream_gives_the_same_rows_as_a_file() {
        let read_both = |text: &[u8]| {
            let (stream, file) = (read_stream(text), read(text));
            (
                stream.map(|it| format!("{it:?}")),
                file.map(|it| format!("{it:?}")),
            )
        };
        let long = format!("\"serial\": 7, \"x\": \"{}\"", "y".repeat(200_000));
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
            assert_eq!(stream, Err(ReadError::Problem(Problem::Truncated)));
        }
        let inventory = br#"{"version": 1, "resources": []}"#;
        assert_eq!(
            read_stream(&inventory[..]).unwrap_err(),
            ReadError::Problem(Problem::NotAState)
        );
    }

    #[test]
    fn only_a_known_header_saves_the_comparison_of_the_checksum() {
        let json = inventory_bytes(&read(STATE.as_bytes()).unwrap(), &[]);
        let known = InventoryHeader::read(&json).unwrap().state.header_digest;
        let other = inventory_bytes(&State::absent(), &[]);
        let is_read = |json: &[u8], known| InventoryHeader::read_again(json, known).is_some();
        assert!(is_read(&json, None) && is_read(&other, known));
        assert!(is_read(&json[..json.len() - 1], known));
        assert!(!is_read(&json[..json.len() - 1], None));
        assert!(!is_read(&other[..other.len() - 1], known));
    }
}
