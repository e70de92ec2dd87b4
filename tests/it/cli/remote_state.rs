//! Tests that `export`, `graph` and `explain` show the dependency that a `terraform_remote_state`
//! block creates. The workspace is `tests/example`, plus such a block through which `live/web`
//! reads the state of `live/account`. `live/web` also depends on individual objects of that stack.

use gantrycd_support::example::Example;

use super::{json, run};

const READER: &str = "data.terraform_remote_state.account";

#[test]
fn export_lists_a_terraform_remote_state_block_as_a_dependency_on_the_whole_stack() {
    let example = Example::with_remote_state();
    let export = json(&run(example.root(), &["export", "--format", "json"]));
    let dependencies = export["dependencies"].as_array().unwrap().iter();
    // Dependencies on individual objects have the kind `inferred`.
    let explicit: Vec<_> = dependencies
        .filter(|dependency| dependency["kind"] != "inferred")
        .collect();
    // This one is on a whole state, so the fields that describe an object are null.
    let expected = json!({
        "kind": "remote-state",
        "reader": { "stack": "live/web", "address": READER },
        "owner": { "stack": "live/account", "address": null },
        "cloud_identity_id": null,
        "cloud_identity_realm": null,
        "type": null,
    });
    assert_eq!(explicit, [&expected]);
}

#[test]
fn commands_name_the_stack_that_a_remote_state_block_reads() {
    let example = Example::with_remote_state();
    // Each case is a command, and part of its output.
    for (arguments, expected) in [
        (
            &["graph", "--format", "svg"][..],
            "live/web depends on live/account",
        ),
        (&["graph", "--format", "json"], r#""kind": "remote-state""#),
        (
            &["explain", READER],
            "    after the next apply: reads the state of stack `live/account`\n",
        ),
        (
            &["export"],
            "account` in stack `live/web` reads the state of stack `live/account`\n",
        ),
    ] {
        let out = run(example.root(), arguments).out;
        assert!(out.contains(expected), "{out}");
    }
}
