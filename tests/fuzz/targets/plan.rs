//! Fuzzes the reader for the JSON that `terraform show -json` prints for a plan. Streamed and
//! UTF-16 input must produce the same result as the plain file, a truncated plan must be rejected,
//! and error messages must not quote the plan's values, which may be secrets.

use std::io::Read;

use gantrycd_inputs::state::read_whole_plan;
use serde::de::IgnoredAny;

use super::json_input::{SmallReads, as_utf16, assert_error_quotes_nothing};
use super::{Target, pick_below, read_files};

pub const TARGET: Target = Target {
    name: "plan",
    check,
    fixtures: || read_files("data/cases/plans", "plan.json"),
};

fn check(input: &[u8]) {
    let expected = read_as_debug_text(input);
    assert_eq!(read_as_debug_text(SmallReads::new(input)), expected);
    if let Some(utf16) = as_utf16(input) {
        assert_eq!(read_as_debug_text(&*utf16), expected);
    }
    // If the input is a plan with nothing after it, cutting it anywhere must make it invalid.
    let is_one_json_value = serde_json::from_slice::<IgnoredAny>(input).is_ok();
    if expected.is_some() && is_one_json_value {
        let length = pick_below(input.trim_ascii_end().len(), input);
        assert_eq!(
            read_as_debug_text(&input[..length]),
            None,
            "cut at {length}"
        );
    }
    assert_error_quotes_nothing(input, |mut input| {
        let error = read_whole_plan(&mut input).err()?.to_string();
        // This error deliberately quotes a resource address.
        Some(error).filter(|error| !error.contains("unrecognized action"))
    });
}

/// Reads a plan and returns its `Debug` output, or `None` if it is rejected.
fn read_as_debug_text(mut input: impl Read) -> Option<String> {
    Some(format!("{:?}", read_whole_plan(&mut input).ok()?))
}
