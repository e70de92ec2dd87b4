//! Tests that the import ID templates in the provider tables produce the IDs that real imports
//! accepted, and that the tables are right about which templates have been confirmed this way.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::ImportRefusal;
use gantrycd_inputs::state;
use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use super::{parse_list, types_with_evidence};

pub const RECORDING: &str = "import_ids";

#[derive(Serialize, Deserialize)]
pub struct ConfirmedImport {
    pub resource_type: String,
    pub id: String,
    /// The resource's attributes in the original stack's state, without long values.
    pub attributes: Map<String, Json>,
}

/// Confirmed imports, keyed by the recorder's batch and the resource address.
pub type Imports = BTreeMap<String, ConfirmedImport>;

/// Returns the import ID that gantrycd-ls derives from a resource instance in the state.
pub fn find_id(resource_type: &str, instance: &Json) -> Result<String, ImportRefusal> {
    let file = json!({ "version": 4, "resources": [
        { "mode": "managed", "type": resource_type, "name": "r", "instances": [instance] },
    ] });
    let state = state::read(file.to_string().as_bytes()).unwrap();
    // Only a hash of an IAM user's name is stored, so the name has to come from the configuration.
    // Simulate a block whose arguments match the state.
    state.rows.unpack_all()[0]
        .row
        .import_id_for_block(&|argument| {
            let value = instance["attributes"][argument].as_str();
            [value.map(|text| text.to_owned().into())].into()
        })
}

/// Like state written by OpenTofu 1.11, the recording has no Terraform resource identities.
#[test]
fn each_template_produces_the_id_that_a_real_import_accepted() {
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
