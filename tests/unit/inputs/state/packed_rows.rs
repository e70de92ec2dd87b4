//! Tests for keeping a state's rows (resource instances) packed in their binary encoding, and
//! unpacking them on demand. If the packed bytes are corrupt, the state file is read again.

use gantrycd_inputs::state::binary::{self, ROWS_PER_CHUNK};
use gantrycd_inputs::state::{LostRows, State, read};
use serde_json::json;

/// Enough rows to span several chunks of the encoding.
const ROW_COUNT: usize = 3 * ROWS_PER_CHUNK + 1;

/// Returns a state with [`ROW_COUNT`] queues whose names start with `name`.
fn state(name: &str) -> State {
    let resources = (0..ROW_COUNT).map(|number| {
        let arn = format!("arn:aws:sqs:eu-west-1:111122223333:{name}{number}");
        json!({
            "module": format!("module.m{}", number / 5),
            "mode": "managed",
            "type": "aws_sqs_queue",
            "name": format!("q{number}"),
            "provider": "provider.aws",
            "instances": [{"attributes": {"arn": arn, "tags": {}, "tags_all": {}}}],
        })
    });
    let resources = Vec::from_iter(resources);
    let state = json!({"version": 4, "serial": 1, "lineage": "a", "resources": resources});
    read(state.to_string().as_bytes()).unwrap()
}

/// Packs `state(old)`, as if its file now contained `state(new)`. If `is_damaged` is set, the last
/// packed byte is corrupted.
fn pack(old: &str, new: &'static str, is_damaged: bool) -> State {
    let store = |mut bytes: Vec<u8>| {
        *bytes.last_mut().unwrap() ^= u8::from(is_damaged);
        bytes.into()
    };
    let bytes = binary::encode(&state(old)).unwrap();
    State::packed(bytes, store, Box::new(move || Some(state(new)))).unwrap()
}

#[test]
fn one_row_is_unpacked_without_the_others() {
    let (expected, packed) = (state("a"), pack("a", "b", false));
    for (position, row) in expected.rows.unpack_all().iter().enumerate() {
        assert_eq!(packed.rows.unpacked_count(), position);
        let unpacked = packed.rows.get(position).unwrap();
        assert_eq!(format!("{unpacked:?}"), format!("{row:?}"));
    }
    assert!(packed.rows.get(ROW_COUNT).is_none());
    assert_eq!(format!("{packed:?}"), format!("{expected:?}"));
}

#[test]
fn a_temporary_copy_leaves_the_rows_packed() {
    let rows = pack("a", "a", false).rows;
    assert_eq!(rows.temporary().unpack_all().iter().count(), ROW_COUNT);
    assert_eq!(rows.unpacked_count(), 0);
}

#[test]
fn damaged_rows_come_from_the_file_only_if_it_is_unchanged() {
    let last_row = |state: State| format!("{:?}", state.rows.get(ROW_COUNT - 1));
    assert_eq!(last_row(pack("a", "a", true)), last_row(state("a")));
    assert!(LostRows::catch(|| last_row(pack("a", "b", true))).is_err());
}
