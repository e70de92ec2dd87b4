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

/// Whether the packed bytes are stored as they are, or with their last byte changed.
#[derive(Clone, Copy, PartialEq)]
enum Bytes {
    Intact,
    Corrupt,
}

/// Returns `state(packed_name)` in packed form. If it falls back on its state file, it finds
/// `state(name_in_file)`, so two different names simulate a file that has changed since packing.
fn pack(packed_name: &str, name_in_file: &'static str, condition: Bytes) -> State {
    let store = |mut bytes: Vec<u8>| {
        if condition == Bytes::Corrupt {
            *bytes.last_mut().unwrap() ^= 1;
        }
        bytes.into()
    };
    let bytes = binary::encode(&state(packed_name)).unwrap();
    let read_file = Box::new(move || Some(state(name_in_file)));
    State::packed(bytes, store, read_file).unwrap()
}

#[test]
fn one_resource_instance_is_decoded_without_decoding_the_others() {
    // The file differs, so the rows can only match if they come from the packed bytes.
    let (expected, packed) = (state("a"), pack("a", "b", Bytes::Intact));
    for (position, row) in expected.rows.unpack_all().iter().enumerate() {
        // Only the rows requested so far have been unpacked.
        assert_eq!(packed.rows.unpacked_count(), position);
        let unpacked = packed.rows.get(position).unwrap();
        assert_eq!(format!("{unpacked:?}"), format!("{row:?}"));
    }
    assert!(packed.rows.get(ROW_COUNT).is_none());
    assert_eq!(format!("{packed:?}"), format!("{expected:?}"));
}

#[test]
fn decoding_a_temporary_copy_of_the_state_leaves_the_original_encoded() {
    let rows = pack("a", "a", Bytes::Intact).rows;
    assert_eq!(rows.temporary().unpack_all().iter().count(), ROW_COUNT);
    assert_eq!(rows.unpacked_count(), 0);
}

#[test]
fn corrupt_binary_encoding_falls_back_on_the_state_file_unless_that_has_changed() {
    let last_row = |state: State| format!("{:?}", state.rows.get(ROW_COUNT - 1));
    assert_eq!(
        last_row(pack("a", "a", Bytes::Corrupt)),
        last_row(state("a"))
    );
    // If the file has changed, the access unwinds, and `LostRows::catch` turns that into an error.
    assert!(LostRows::catch(|| last_row(pack("a", "b", Bytes::Corrupt))).is_err());
}
