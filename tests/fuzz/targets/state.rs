//! Fuzzes the reader for Terraform state. Streamed input, UTF-16 input and a round trip through the
//! binary cache format must produce the same result as the plain file, and error messages must not
//! quote the state's values, which may be secrets.

use gantrycd_inputs::state::{self, State, StateFormat, binary};

use super::json_input::{SmallReads, as_utf16, assert_error_quotes_nothing};
use super::{Target, read_files};

pub const TARGET: Target = Target {
    name: "state",
    check,
    fixtures,
};

/// Returns sample files in each format that the reader accepts.
pub(super) fn fixtures() -> Vec<Vec<u8>> {
    [
        read_files("data/cases/small", ".tfstate"),
        read_files("data/cases/formats/opentofu-1.12", ".tfstate"),
        read_files("data/cases/formats/terraform-1.11", "show.json"),
        read_files("data/cases/formats/terraform-1.11", ".tfstate"),
        read_files("data/cases/plans/moved", "plan.json"),
        read_files("example/other-clouds", ".tfstate"),
        read_files("released/workspace/.gantrycd/state", ".json"),
    ]
    .concat()
}

fn check(input: &[u8]) {
    let from_file = state::read(input);
    // Results are compared by their `Debug` output, in which every error is `None`.
    let describe = |state: Option<&State>| format!("{state:?}");
    let expected = describe(from_file.as_ref().ok());
    if let Some(utf16) = as_utf16(input) {
        assert_eq!(describe(state::read(&utf16).ok().as_ref()), expected);
    }
    let from_stream = state::read_stream(SmallReads::new(input)).ok();
    match &from_file {
        // An inventory is the JSON subset of a state that `gantrycd-ls refresh` saves. It can be
        // read from a file, but streams only accept Terraform's own formats.
        Ok(state) if state.format == StateFormat::Inventory => assert!(from_stream.is_none()),
        _ => assert_eq!(describe(from_stream.as_ref()), expected),
    }
    if let Some(encoded) = from_file.ok().as_ref().and_then(binary::encode) {
        assert_eq!(describe(binary::decode(&encoded).as_ref()), expected);
    }
    assert_error_quotes_nothing(input, |input| {
        Some(format!("{:?}", state::read(input).err()?))
    });
}
