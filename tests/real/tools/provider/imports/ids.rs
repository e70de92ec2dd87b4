//! Confirms the template of each import id.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use gantrycd_identity::ImportRefusal;
use gantrycd_inputs::state;
use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use super::batch::AppliedBatch;
use super::{parse_list, types_with_evidence};
use crate::tools::provider::{items, read_state, text};

pub const RECORDING: &str = "import_ids";
const REGION: &str = "eu-west-1";

/// A longer value is a document, and no part of an id.
const MAX_VALUE_BYTES: usize = 200;

#[derive(Serialize, Deserialize)]
pub struct ConfirmedImport {
    resource_type: String,
    id: String,
    /// The short attributes in the state of `a`.
    attributes: Map<String, Json>,
}

/// By batch and address.
pub type Imports = BTreeMap<String, ConfirmedImport>;

/// Lets `b` import the blocks of a batch. The other resources that they need are copied into its state.
pub fn write_imports(batch: &AppliedBatch) -> Imports {
    let workspace = &batch.workspace;
    let mut state = read_state(workspace, "a");
    let (mut imports, mut code, mut copied) = (Imports::new(), String::new(), Vec::new());
    for resource in items(&state["resources"]) {
        let resource_type = text(&resource["type"]);
        let block = format!("{resource_type}.{}", text(&resource["name"]));
        if !batch.blocks.contains(&block) {
            copied.push(resource.clone());
            continue;
        }
        for instance in items(&resource["instances"]) {
            let key = instance.get("index_key").map(|key| format!("[{key}]"));
            let address = format!("{block}{}", key.unwrap_or_default());
            let id = find_id(resource_type, instance).expect(&address);
            let full_id = match instance["attributes"]["region"].as_str() {
                None | Some(REGION) => id.clone(),
                Some(region) => format!("{id}@{region}"),
            };
            _ = writeln!(code, "import {{\n  to = {address}\n  id = {full_id:?}\n}}");
            let mut attributes = instance["attributes"].as_object().unwrap().clone();
            attributes.retain(|_, value| may_be_in_id(value));
            let import = ConfirmedImport {
                resource_type: resource_type.to_owned(),
                id,
                attributes,
            };
            imports.insert(address, import);
        }
    }
    state["resources"] = copied.into();
    workspace.write("b/terraform.tfstate", state.to_string());
    workspace.write("b/main.tf", &batch.configuration);
    workspace.write("b/imports.tf", code);
    imports
}

fn may_be_in_id(value: &Json) -> bool {
    match value {
        Json::String(text) => (1..MAX_VALUE_BYTES).contains(&text.len()) && !text.starts_with('{'),
        Json::Array(elements) => elements.first().is_some_and(may_be_in_id),
        Json::Number(_) | Json::Bool(true) => true,
        _ => false,
    }
}

fn find_id(resource_type: &str, instance: &Json) -> Result<String, ImportRefusal> {
    let file = json!({ "version": 4, "resources": [
        { "mode": "managed", "type": resource_type, "name": "r", "instances": [instance] },
    ] });
    let state = state::read(file.to_string().as_bytes()).unwrap();
    // A row has only the hash of an IAM user. The block has the name that the state records.
    state.rows.unpack_all()[0]
        .row
        .import_id_for_block(&|argument| {
            let value = instance["attributes"][argument].as_str();
            [value.map(|text| text.to_owned().into())].into()
        })
}

/// The recording has no Terraform identities, like a state of OpenTofu 1.11.
#[test]
fn each_template_gives_the_confirmed_id() {
    for (address, import) in terraform::read_recorded::<Imports>(RECORDING) {
        let id = find_id(
            &import.resource_type,
            &json!({ "attributes": import.attributes }),
        );
        assert_eq!(id, Ok(import.id), "{address}");
    }
}

#[test]
fn each_template_is_confirmed_or_listed_as_unconfirmed() {
    let imports: Imports = terraform::read_recorded(RECORDING);
    let recorded = BTreeSet::from_iter(imports.into_values().map(|import| import.resource_type));
    let wrong = &recorded ^ &types_with_evidence(true);
    assert!(wrong.is_empty(), "the evidence is wrong for {wrong:#?}");

    let wrong = &parse_list(include_str!("unconfirmed.txt")) ^ &types_with_evidence(false);
    assert!(wrong.is_empty(), "unconfirmed.txt is wrong for {wrong:#?}");
}
