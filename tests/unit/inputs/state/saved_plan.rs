//! Tests for reading a saved plan from the output of `show -json`. The result is the prior state
//! and a list of changes, each of which points to its row (resource instance) in that state.

use std::io::Read;

use gantrycd_inputs::state::saved_plan::{PlanFileError, ResourceAction, SavedPlan, read_plan};
use gantrycd_inputs::state::{self, State};
use gantrycd_support::paths;
use indoc::indoc;
use serde_json::{Value, json};

/// A reader that returns at most `chunk_size` bytes at a time.
struct SlowPipe<'a> {
    bytes: &'a [u8],
    chunk_size: u64,
}

impl Read for SlowPipe<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        (&mut self.bytes).take(self.chunk_size).read(buffer)
    }
}

/// Reads a plan, keeping only the `name` argument of each changed resource.
fn read(mut input: impl Read) -> Result<(State, SavedPlan), PlanFileError> {
    read_plan(&mut input, |_, name| name == "name")
}

/// Reads a plan, and returns the debug output of everything that was kept.
fn describe(input: impl Read) -> String {
    format!("{:?}", read(input).unwrap())
}

/// Returns a plan with this many queues, of which every other one is deleted, starting with the
/// first. The text `top-secret` marks values that must never be kept or quoted.
///
/// To trip up the reader, the strings contain quotes, brackets and backslashes, each queue has an
/// attribute called `actions`, and the keys are sorted, unlike in Terraform's output.
fn plan(queues: usize) -> Value {
    let provider = "registry.terraform.io/hashicorp/aws";
    let (mut resources, mut changes) = (Vec::new(), Vec::new());
    for index in 0..queues {
        let values = json!({
            "actions": ["no-op"], "arn": format!("arn:aws:sqs:eu-west-1:111122223333:q{index}"),
            "policy": "{\"top-secret\": [\"\\\\", "name": format!("q{index}"),
        });
        resources.push(json!({
            "mode": "managed", "type": "aws_sqs_queue", "name": "q", "index": index,
            "provider_name": provider, "values": values,
        }));
        let action = ["delete", "no-op"][index % 2];
        changes.push(json!({
            "address": format!("module.m[\"é \\\"\"].aws_sqs_queue.q[{index}]"), "mode": "managed",
            "provider_name": provider, "change": { "actions": [action], "before": values },
        }));
    }
    let module = json!({ "address": "module.m[\"é \\\"\"]", "resources": resources });
    json!({
        "format_version": "1.2", "errored": false, "resource_changes": changes,
        "prior_state": { "values": { "root_module": { "child_modules": [module] } } },
        "output_changes": { "url": { "actions": ["delete"], "before": "top-secret" } },
    })
}

#[test]
fn each_change_points_to_its_instance_in_the_prior_state() {
    let mut json = plan(30);
    // A very large attribute must not throw the reader off.
    json["resource_changes"][0]["change"]["before"]["policy"] = "x".repeat(400_000).into();
    let (state, plan) = read(json.to_string().as_bytes()).unwrap();
    // No-ops aren't listed as changes, so change N is for queue 2N.
    assert_eq!((state.rows.len(), plan.changes.len()), (30, 15));
    for (index, change) in plan.changes.iter().enumerate() {
        assert_eq!(
            (change.action, change.row),
            (ResourceAction::Delete, Some(2 * index))
        );
        assert_eq!(
            state.rows.unpack_all()[2 * index].row.address,
            change.address
        );
    }
}

#[test]
fn formatting_encoding_and_chunk_size_do_not_affect_the_parsed_plan() {
    let compact = plan(3).to_string();
    let expected = describe(compact.as_bytes());
    // The baseline has the last queue's ARN, but no secret.
    assert!(expected.contains(":q2") && !expected.contains("top-secret"));
    // The same plan, indented, with a byte order mark and Windows line ends.
    let pretty = format!("\u{feff}{:#}\n", plan(3)).replace('\n', "\r\n");
    let variants: [Vec<u8>; _] = [
        // UTF-16, in both byte orders.
        pretty.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        pretty.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        // A key with a JSON escape in it.
        compact
            .replace("resource_changes", "resource\\u005fchanges")
            .into(),
        pretty.into(),
    ];
    for bytes in variants {
        for chunk_size in [1, 7, 64, 100, 10_000] {
            assert_eq!(
                describe(SlowPipe {
                    bytes: &bytes,
                    chunk_size
                }),
                expected
            );
        }
    }
}

#[test]
fn plan_cut_off_at_any_byte_is_reported_as_truncated() {
    let text = plan(2).to_string();
    for length in 1..text.len() {
        let error = read(&text.as_bytes()[..length]).unwrap_err();
        assert_eq!(
            error.to_string(),
            "the file is truncated, so its JSON is incomplete",
            "{length}"
        );
    }
}

/// Overwrites each punctuation character in turn. The plan must either still list its deletion, or
/// be rejected with an error that quotes no secret.
#[test]
fn corrupt_json_punctuation_never_silently_drops_a_planned_change() {
    let text = plan(1).to_string().into_bytes();
    let structure = (0..text.len()).filter(|at| b"{}[],:".contains(&text[*at]));
    for position in structure {
        for byte in *b"{}[]\"\\ " {
            let mut damaged = text.clone();
            damaged[position] = byte;
            match read(&*damaged) {
                Ok((_, plan)) => assert_eq!(plan.changes.len(), 1),
                Err(error) => assert!(!error.to_string().contains("top-secret")),
            }
        }
    }
}

/// Each case is a JSON pointer into a valid plan, and the invalid value to put there.
#[test]
fn plan_with_a_malformed_entry_or_excessive_nesting_is_rejected() {
    for (pointer, value) in [
        ("/resource_changes", json!({})),
        ("/resource_changes/0", json!(null)),
        ("/resource_changes/0/address", json!("?")),
        ("/resource_changes/0/change/actions", json!([])),
        (
            "/resource_changes/0/change/actions",
            json!(["no-op", "delete"]),
        ),
        ("/resource_changes/0/change/before", json!(null)),
        ("/output_changes/url/actions", json!(["shred"])),
        (
            "/prior_state/values/root_module/child_modules/0/resources/0/type",
            json!(1),
        ),
    ] {
        let mut json = plan(1);
        *json.pointer_mut(pointer).unwrap() = value;
        assert!(read(json.to_string().as_bytes()).is_err(), "{pointer}");
    }
    // Excessive nesting is an error rather than a stack overflow.
    let deep = r#"{"configuration":"#.to_owned() + &r#"{"module":"#.repeat(100_000);
    assert!(read(deep.as_bytes()).is_err());
}

#[test]
fn error_reports_the_byte_offset_of_unexpected_content() {
    for text in [
        indoc! {r#"
            {
              "format_version": "1.2",
              "planned_values": {} 7}"#},
        indoc! {r#"
            {
              "format_version": "1.2",
              "resource_changes": [7]}"#},
    ] {
        // The `7` is the unexpected content.
        let byte = text.find('7').unwrap();
        assert_eq!(
            read(text.as_bytes()).unwrap_err().to_string(),
            format!("the JSON has unexpected content at byte {byte}")
        );
    }
}

#[test]
fn deletion_is_read_even_if_the_plan_has_no_prior_state() {
    let mut json = plan(2);
    // Replace the prior state with null.
    json["prior_state"].take();
    let (state, plan) = read(json.to_string().as_bytes()).unwrap();
    // The deleted queue's row is rebuilt from the change's `before` object.
    assert_eq!((state.rows.len(), plan.changes[0].row), (1, Some(0)));
}

#[test]
fn plan_reader_and_state_reader_agree_on_the_prior_state_of_real_plans() {
    for case in [
        "deposed",
        "destroy-option",
        "force-new-argument",
        "moved",
        "names-from-outside",
        "replace-option",
    ] {
        let path = paths::repository().join(format!("tests/data/cases/plans/{case}/plan.json"));
        let mut json: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        // Add our identity tag with a JSON escape in its key, which both readers have to decode.
        let first = &mut json["prior_state"]["values"]["root_module"]["resources"][0];
        first["values"]["tags"] = json!({ "a": "b", "gantrycd:resource-identity": "c" });
        let text = json.to_string().replace("gantrycd:", "gantrycd\\u003a");
        let describe = |state: State| format!("{:?}", state.rows.unpack_all());
        assert_eq!(
            describe(read(text.as_bytes()).unwrap().0),
            describe(state::read(text.as_bytes()).unwrap()),
            "{case}"
        );
    }
}
