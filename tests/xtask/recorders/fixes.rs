//! Records real plans that show whether the quick fixes of gantrycd-ls make a breaking change safe.
//!
//! The edit, `EDITED`, deletes or renames many things in stack `a` that stack `b` needs. The test
//! in `needed_objects` checks in the recording that the fixed `a` destroys none of them, and that
//! the plan for `b` stays empty.

use std::collections::BTreeSet;

use gantrycd_support::packed;
use gantrycd_support::programs::with_each_tool;
use gantrycd_support::terraform::write_files;
use serde_json::Value as Json;

use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::fixes::actions;
use crate::tools::provider::fixes::needed_objects::{
    Changes, EDITED, Recording, fix_all_harm, recording_name, unedited_workspace,
};
use crate::tools::provider::read_state;

/// Edits stack `a` and plans it, applies the quick fixes and plans it again. Then applies `a` and
/// plans `b`, to show whether the other stack was affected.
pub fn record_the_plans_after_fixes() {
    with_each_tool(|tool| {
        let (aws, workspace) = (Cloud::start(tool), unedited_workspace(tool));
        let [a, b] = ["a", "b"].map(|stack| workspace.path(stack));
        aws.apply(&a);
        aws.apply(&b);
        let states = ["a", "b"].map(|stack| read_state(&workspace, stack));
        write_files(workspace.root(), EDITED);
        // Run `terraform get`, because the edit may have changed module calls.
        aws.run(&a, &["get"]);
        let edited = changed_addresses(&aws.plan(&a, &[]));
        let fixed_files = fix_all_harm(&workspace);
        let fixed = changed_addresses(&aws.plan(&a, &[]));
        // `plan.bin` is the plan that was just saved, with the fixes.
        aws.run(&a, &["apply", "plan.bin"]);
        let recording = Recording {
            states,
            edited,
            fixed_files,
            fixed,
            other_stack: changed_addresses(&aws.plan(&b, &[])),
        };
        packed::write_recording(&recording_name(tool), &recording);
    });
}

/// Groups the addresses in a plan by action, leaving out the resources that don't change.
fn changed_addresses(plan: &Json) -> Changes {
    let mut by_action = actions(plan);
    by_action.remove(r#"["no-op"]"#);
    let owned = |addresses: BTreeSet<&str>| addresses.into_iter().map(String::from).collect();
    by_action
        .into_iter()
        .map(|(action, addresses)| (action, owned(addresses)))
        .collect()
}
