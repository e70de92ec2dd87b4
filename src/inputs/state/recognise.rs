//! Tells the output of `show -json` from other JSON files, without parsing much of them.

use std::io::{BufRead as _, Read};

use gantrycd_base::files;
use memchr::memmem;

use super::json_stream::{JsonStream, StreamError};

/// Later versions of the tools may add keys. A file with more unknown keys than this is another
/// kind of file.
const MAX_UNKNOWN_KEYS: usize = 4;

/// Why the walk through the keys ended early.
enum WalkEnd {
    Recognised,
    Unrecognised,
}

impl From<StreamError> for WalkEnd {
    fn from(_: StreamError) -> Self {
        Self::Unrecognised
    }
}

/// Whether a file may be the output of `show -json`, or its beginning. The keys can have any order.
/// Only [`read`](super::read) decides whether it is.
pub(crate) fn may_be_show_output(file: impl Read) -> bool {
    let Ok(mut input) = files::decode_stream(file) else {
        return false;
    };
    // Terragrunt can put a prefix before each line of the tool.
    let has_prefix = input
        .fill_buf()
        .is_ok_and(|head| memmem::find(head, b": {\"format_version\":\"").is_some());
    if files::skip_lines_before(&mut input).is_err() {
        return has_prefix;
    }
    let mut unknown_keys = 0;
    let walk = JsonStream::new(&mut input).for_each_key(|json, key| match key {
        b"format_version" | b"applyable" | b"planned_values" | b"prior_state"
        | b"resource_changes" | b"resource_drift" | b"output_changes" => Err(WalkEnd::Recognised),
        b"values" | b"configuration" if json.peek()? == Some(b'{') => {
            json.for_each_key(|json, key| match key {
                b"root_module" | b"provider_config" => Err(WalkEnd::Recognised),
                _ => Ok(json.skip()?),
            })
        }
        b"terraform_version"
        | b"variables"
        | b"checks"
        | b"complete"
        | b"errored"
        | b"timestamp"
        | b"relevant_attributes" => Ok(json.skip()?),
        _ if unknown_keys == MAX_UNKNOWN_KEYS => Err(WalkEnd::Unrecognised),
        _ => {
            unknown_keys += 1;
            Ok(json.skip()?)
        }
    });
    matches!(walk, Err(WalkEnd::Recognised))
}

#[cfg(test)]
mod tests {
    use super::may_be_show_output;

    #[test]
    fn the_output_is_recognised_in_any_order_and_also_if_it_is_cut_off() {
        for text in [
            r#"{"format_version":"1.0"}"#,
            r#"{"applyable": tr"#,
            r#"{"checks": [], "configuration": {"provider_config": {"#,
            r#"{"values": {"outputs": {"a": {}}, "root_module": {"#,
            r#"{"action_invocations": [], "variables": {}, "format_version": "1.2"}"#,
            "hook: start\n{\"format_version\":",
            "12:00:00 STDOUT tofu: {\"format_version\":\"1.0\"}\n",
        ] {
            assert!(may_be_show_output(text.as_bytes()), "{text}");
        }
    }

    #[test]
    fn other_files_are_not() {
        for text in [
            "",
            "[1, 2]",
            r#"{"Version": "2012-10-17", "Statement": [${statements}]}"#,
            r#"{"values": [1], "configuration": {"size": 1}, "variables": {"#,
            r#"{"input": {"format_version": "1.0", "planned_values": {}}}"#,
            r#"{"a": 1, "b": 1, "c": 1, "d": 1, "e": 1, "format_version": "1.0"}"#,
        ] {
            assert!(!may_be_show_output(text.as_bytes()), "{text}");
        }
    }
}
