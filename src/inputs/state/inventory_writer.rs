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

/// The fields after the first line of an inventory.
#[derive(Serialize)]
struct InventoryBody<'a> {
    output_shapes: &'a Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    passed_values: Option<&'a Value>,
    argument_paths: ArgumentPaths,
    resources: &'a [StoredRow<'a>],
}
