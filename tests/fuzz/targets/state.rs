//! States: a stream gives the result of a file, the cache restores it, and no error quotes it.

use gantrycd_ls::state::{self, StateFormat, binary};

use super::{Target, read_files};

pub const TARGET: Target = Target {
    name: "state",
    check,
    fixtures,
};

const SECRET: &str = "7e3a91c5d04b";

pub(super) fn fixtures() -> Vec<Vec<u8>> {
    [
        read_files("cases/small", ".tfstate"),
        read_files("cases/formats/opentofu-1.12", ".tfstate"),
        read_files("cases/formats/terraform-1.11", "show.json"),
        read_files("cases/formats/terraform-1.11", ".tfstate"),
        read_files("cases/plans/moved", "plan.json"),
        read_files("example/other-clouds", ".tfstate"),
        read_files("released/workspace/.gantrycd/state", ".json"),
    ]
    .concat()
}

fn check(input: &[u8]) {
    let (from_file, from_stream) = (state::read(input), state::read_stream(input));
    match from_file {
        Ok(state) if state.format == StateFormat::Inventory => assert!(from_stream.is_err()),
        Ok(state) => {
            let expected = format!("{state:?}");
            assert_eq!(format!("{:?}", from_stream.unwrap()), expected);
            let cached = binary::decode(&binary::encode(&state).unwrap()).unwrap();
            assert_eq!(format!("{cached:?}"), expected);
        }
        Err(error) => assert!(from_stream.is_err(), "{error:?}"),
    }
    assert_error_quotes_nothing(input, |input| {
        Some(format!("{:?}", state::read(input).err()?))
    });
}

/// Puts a secret into each string that follows a colon, and looks for it in the error.
pub(super) fn assert_error_quotes_nothing(input: &[u8], find_error: fn(&[u8]) -> Option<String>) {
    let mut marked = Vec::new();
    for part in input.split_inclusive(|byte| *byte == b'"') {
        marked.extend(part);
        if part.trim_ascii_start().starts_with(b":") {
            marked.extend(SECRET.bytes());
        }
    }
    let error = find_error(&marked).unwrap_or_default();
    assert!(!error.contains(SECRET), "{error}");
}
