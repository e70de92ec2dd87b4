//! Tests gantrycd-ls's built-in *import ID templates* against a recording of real imports. A
//! template such as `{user_pool_id}:{provider_name}` builds the `id` of an `import` block from a
//! resource's attributes.
//!
//! Each template must produce the ID that the real import accepted. A template with a recorded
//! import must be marked as confirmed (`"evidence": "run"`), and the others must be listed in
//! `unconfirmed.txt`.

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

/// Confirmed imports, keyed by the resource's address and the batch that it was recorded with.
pub type Imports = BTreeMap<String, ConfirmedImport>;

/// Returns the import ID that gantrycd-ls derives from a resource instance in the state.
pub fn find_id(resource_type: &str, instance: &Json) -> Result<String, ImportRefusal> {
    let file = json!({ "version": 4, "resources": [
        { "mode": "managed", "type": resource_type, "name": "r", "instances": [instance] },
    ] });
    let state = state::read(file.to_string().as_bytes()).unwrap();
    // `rows` holds the state's only resource instance. For some attributes, such as an IAM user's
    // name, gantrycd-ls only keeps a hash and reads the value from the resource block. The closure
    // stands in for a block whose arguments match the state.
    state.rows.unpack_all()[0]
        .row
        .import_id_for_block(&|argument| {
            let value = instance["attributes"][argument].as_str();
            [value.map(|text| text.to_owned().into())].into()
        })
}

/// The IDs must come from the attributes alone. Like state written by OpenTofu 1.11, the recording
/// lacks the `identity` object that Terraform stores for imports.
#[test]
fn each_import_id_template_produces_the_id_that_a_real_import_accepted() {
    for (address, import) in terraform::read_recorded::<Imports>(RECORDING) {
        let id = find_id(
            &import.resource_type,
            &json!({ "attributes": import.attributes }),
        );
        assert_eq!(id, Ok(import.id), "{address}");
    }
}

#[test]
fn each_import_id_template_has_a_recorded_import_or_is_listed_as_unconfirmed() {
    let imports: Imports = terraform::read_recorded(RECORDING);
    let recorded = BTreeSet::from_iter(imports.into_values().map(|import| import.resource_type));
    let (confirmed, unconfirmed) = (types_with_evidence(true), types_with_evidence(false));
    // `^` leaves the types that are in only one of the two sets.
    let wrong = &recorded ^ &confirmed;
    assert!(wrong.is_empty(), "the evidence is wrong for {wrong:#?}");

    let wrong = &parse_list(include_str!("unconfirmed.txt")) ^ &unconfirmed;
    assert!(wrong.is_empty(), "unconfirmed.txt is wrong for {wrong:#?}");
}
