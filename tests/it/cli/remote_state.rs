//! Tests that `export`, `graph` and `explain` show dependencies created by
//! `terraform_remote_state`. In the workspace, `live/web` reads the state of `live/account`.

use gantrycd_support::example::Example;

use super::{json, run};

const READER: &str = "data.terraform_remote_state.account";

#[test]
fn export_lists_a_remote_state_dependency_with_its_own_kind() {
    let example = Example::with_remote_state();
    let export = json(&run(example.root(), &["export", "--format", "json"]));
    let dependencies = export["dependencies"].as_array().unwrap().iter();
    let others: Vec<_> = dependencies
        .filter(|dependency| dependency["kind"] != "inferred")
        .collect();
    let expected = json!({
        "kind": "remote-state",
        "reader": { "stack": "live/web", "address": READER },
        "owner": { "stack": "live/account", "address": null },
        "cloud_identity_id": null,
        "cloud_identity_realm": null,
        "type": null,
    });
    assert_eq!(others, [&expected]);
}

#[test]
fn graph_explain_and_export_show_which_stack_state_is_read() {
    let example = Example::with_remote_state();
    for (arguments, expected) in [
        (
            &["graph", "--format", "svg"][..],
            "live/web depends on live/account: reads the state and 3 objects and uses 4 objects",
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
