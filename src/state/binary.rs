//! A compact binary form of states, so that a later start need not read them again. It has only the
//! values of a [`State`], so no secrets.
//!
//! Decoding does not detect damage: the caller must compare a checksum and [`BINARY_VERSION`].

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use super::interner::Interner;
use super::{RecordedRow, State, StateFormat};
use crate::identity::{
    Address, InstanceKey, MissingValues, Mode, NamedTexts, RowAttributes, RowTags, StateRow,
};

/// Changes with every change of the binary form.
pub const BINARY_VERSION: u32 = 7;

#[derive(Serialize, Deserialize)]
struct BinaryState<'a> {
    format: StateFormat,
    serial: Option<u64>,
    lineage: Option<&'a str>,
    #[serde(borrow)]
    rows: Vec<BinaryRow<'a>>,
    malformed_rows: usize,
    #[serde(borrow)]
    outputs: Option<Vec<&'a str>>,
}

#[derive(Serialize, Deserialize)]
struct BinaryRow<'a> {
    module: String,
    is_data: bool,
    resource_type: &'a str,
    name: &'a str,
    #[serde(borrow)]
    key: Option<BinaryKey<'a>>,
    provider: &'a str,
    deposed: Option<&'a str>,
    is_tainted: bool,
    skip_destroy: bool,
    arn: Option<&'a str>,
    #[serde(borrow)]
    others: Vec<(&'a str, &'a str)>,
    #[serde(borrow)]
    terraform_identity: Option<Vec<(&'a str, &'a str)>>,
    #[serde(borrow)]
    tags: Option<BinaryTags<'a>>,
    #[serde(borrow)]
    tags_all: Option<BinaryTags<'a>>,
    is_complete: bool,
    survives_destroy: bool,
}

#[derive(Serialize, Deserialize)]
enum BinaryKey<'a> {
    Index(i64),
    Name(&'a str),
}

/// Identity and realm.
type BinaryTags<'a> = (Option<&'a str>, Option<&'a str>);

/// Whether a state has a binary form. Inventories have none, because they are small already.
pub fn is_storable(state: &State) -> bool {
    state.format != StateFormat::Inventory
}

/// The binary form of a state.
pub fn encode(state: &State) -> Option<Vec<u8>> {
    let outputs = state.outputs.as_deref();
    let binary = BinaryState {
        format: state.format,
        serial: state.serial,
        lineage: state.lineage.as_deref(),
        rows: state.rows.iter().map(|row| encode_row(&row.row)).collect(),
        malformed_rows: state.malformed_rows,
        outputs: outputs.map(|names| names.iter().map(ArcStr::as_str).collect()),
    };
    is_storable(state).then(|| postcard::to_allocvec(&binary).ok())?
}

fn encode_row(row: &StateRow) -> BinaryRow<'_> {
    let attributes = &row.attributes;
    BinaryRow {
        module: row.address.module.to_string(),
        is_data: row.address.mode == Mode::Data,
        resource_type: &row.address.resource_type,
        name: &row.address.name,
        key: row.address.key.as_ref().map(|key| match key {
            InstanceKey::Index(index) => BinaryKey::Index(*index),
            InstanceKey::Name(name) => BinaryKey::Name(name),
        }),
        provider: &row.provider,
        deposed: row.deposed.as_deref(),
        is_tainted: row.is_tainted,
        skip_destroy: row.skip_destroy,
        arn: attributes.arn.as_deref(),
        others: attributes.others.iter().collect(),
        terraform_identity: attributes
            .terraform_identity
            .as_ref()
            .map(|identity| identity.iter().collect()),
        tags: attributes.tags.as_deref().map(encode_tags),
        tags_all: attributes.tags_all.as_deref().map(encode_tags),
        is_complete: attributes.is_complete,
        survives_destroy: attributes.survives_destroy,
    }
}

fn encode_tags(tags: &RowTags) -> BinaryTags<'_> {
    (tags.identity.as_deref(), tags.realm.as_deref())
}

/// The state with this binary form.
pub fn decode(bytes: &[u8]) -> Option<State> {
    let binary: BinaryState = postcard::from_bytes(bytes).ok()?;
    let mut interner = Interner::default();
    let rows = binary.rows.into_iter();
    let rows = rows.map(|row| decode_row(row, &mut interner).map(RecordedRow::from));
    Some(State {
        serial: binary.serial,
        lineage: binary.lineage.map(Into::into),
        malformed_rows: binary.malformed_rows,
        outputs: binary
            .outputs
            .map(|names| names.into_iter().map(ArcStr::from).collect()),
        ..State::new(binary.format, rows.collect::<Option<_>>()?)
    })
}

fn decode_row(row: BinaryRow, interner: &mut Interner) -> Option<StateRow> {
    let decode_tags = |(identity, realm): BinaryTags| {
        let tags = RowTags {
            identity: identity.map(ArcStr::from),
            realm: realm.map(ArcStr::from),
        };
        tags.into()
    };
    let mut attributes = RowAttributes {
        arn: row.arn.map(ArcStr::from),
        others: NamedTexts::from_iter(row.others),
        terraform_identity: row.terraform_identity.map(NamedTexts::from_iter),
        tags: row.tags.map(decode_tags),
        tags_all: row.tags_all.map(decode_tags),
        is_complete: row.is_complete,
        survives_destroy: row.survives_destroy,
        missing: MissingValues::default(),
    };
    interner.intern_attributes(&mut attributes);
    Some(StateRow {
        address: Address {
            module: interner.intern_module(&row.module)?,
            mode: if row.is_data {
                Mode::Data
            } else {
                Mode::Managed
            },
            resource_type: interner.intern_text(row.resource_type),
            name: interner.intern_text(row.name),
            key: row.key.map(|key| match key {
                BinaryKey::Index(index) => InstanceKey::Index(index),
                BinaryKey::Name(name) => InstanceKey::Name(name.into()),
            }),
        },
        provider: interner.intern_text(row.provider),
        deposed: row.deposed.map(ArcStr::from),
        is_tainted: row.is_tainted,
        skip_destroy: row.skip_destroy,
        attributes,
    })
}

#[cfg(test)]
mod tests {
    use super::super::read;
    use super::*;

    const STATE: &str = r#"{"version": 4, "serial": 7, "lineage": "l",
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
         "instances": [{"attributes": {}}]}]}"#;

    #[test]
    fn decoding_restores_the_state() {
        let state = read(STATE.as_bytes()).unwrap();
        let bytes = encode(&state).unwrap();
        assert_eq!(
            format!("{:?}", decode(&bytes).unwrap()),
            format!("{state:?}")
        );
        let inventory = read(br#"{"version": 1, "resources": []}"#).unwrap();
        assert!(encode(&inventory).is_none());
    }

    #[test]
    fn damaged_bytes_do_not_panic() {
        let bytes = encode(&read(STATE.as_bytes()).unwrap()).unwrap();
        for at in 0..bytes.len() {
            _ = decode(&bytes[..at]);
            for byte in [0, 1, 7, 0x7f, 0x80, 0xff] {
                let mut damaged = bytes.clone();
                damaged[at] = byte;
                _ = decode(&damaged);
            }
        }
    }
}
