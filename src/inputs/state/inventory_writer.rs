//! Writes an *inventory*, the JSON file that `refresh` caches instead of a stack's real state.
//! [`super::inventory`] reads it back.
//!
//! It lists each resource instance's identity and the attributes that determine it. Since it only
//! holds values from a [`State`], it contains no secrets. The JSON helpers here are shared with the
//! commands that print resources.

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

/// Merges JSON objects into one, ignoring any part that isn't an object.
pub fn merge_objects<const N: usize>(parts: [Value; N]) -> Value {
    let members = parts.into_iter().filter_map(|part| match part {
        Value::Object(members) => Some(members),
        _ => None,
    });
    Value::Object(members.flatten().collect())
}

/// Formats an identity's ID and realm as JSON. Both are null if there is no identity.
pub fn identity_json(identity: Option<&Identity>) -> Value {
    let realm = identity.and_then(|identity| identity.realm.as_ref());
    json!({
        "cloud_identity_id": identity.map(|identity| &*identity.id),
        "cloud_identity_realm": realm.map(|realm| realm.as_str()),
    })
}

/// Formats the reason why a resource has no identity as JSON.
pub fn no_identity_json(reason: &NoIdentity) -> Value {
    json!({ "reason": reason.name(), "detail": reason.detail() })
}

/// Formats a resource instance and its identity as JSON. `looks_up` is the identity of the object
/// that a data source reads, and `source` is the location of the block.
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

/// Returns the key by which resources are sorted in JSON documents.
pub fn resource_order(row: &StateRow) -> (String, Option<ArcStr>) {
    (row.address.to_string(), row.deposed.clone())
}

/// The data needed to write one stack's inventory.
pub struct InventoryWriter<'a> {
    /// The stack's name.
    pub name: &'a str,
    /// The stack's directory, relative to the workspace root.
    pub directory: &'a str,
    /// The stack's Terraform workspace.
    pub workspace: &'a str,
    /// The state's address in its backend, if known.
    pub address: Option<StoredAddress>,
    /// When the state was fetched.
    pub cached_at: SystemTime,
    /// The state's version in its backend, if it was downloaded directly.
    pub source_version: Option<SourceVersion>,
    pub state: &'a State,
    /// The identity of each row in `state`, in the same order.
    pub verdicts: &'a [RowVerdict],
}

impl InventoryWriter<'_> {
    /// Serializes the inventory as JSON. Resources are sorted, so the result doesn't depend on
    /// their order in the state.
    ///
    /// # Errors
    /// Fails if serialization fails.
    pub fn write(&self) -> io::Result<Vec<u8>> {
        let rows = self
            .state
            .rows
            .unpack_all()
            .iter()
            .map(|record| &record.row)
            .zip(self.verdicts);
        let mut rows: Vec<_> = rows
            .map(|(row, verdict)| StoredRow {
                address: row.address.to_text(),
                row,
                verdict,
            })
            .collect();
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
        let output_shapes = self
            .state
            .output_shapes
            .to_json(self.state.rows.unpack_all());
        let passed_values = self
            .state
            .passed_values
            .to_json(self.state.rows.unpack_all());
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

/// The fields on an inventory's second line, after the header.
#[derive(Serialize)]
struct InventoryBody<'a> {
    output_shapes: &'a Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    passed_values: Option<&'a Value>,
    argument_paths: ArgumentPaths,
    resources: &'a [StoredRow<'a>],
}
