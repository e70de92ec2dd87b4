//! Records real plans for two stacks, to show the effect of the quick fixes for breaking changes.
//! The edited stack is planned both before and after the fixes.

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
        aws.run(&a, &["get"]);
        let edited = changes(&aws.plan(&a, &[]));
        let fixed_files = fix_all_harm(&workspace);
        let fixed = changes(&aws.plan(&a, &[]));
        aws.run(&a, &["apply", "plan.bin"]);
        let recording = Recording {
            states,
            edited,
            fixed_files,
            fixed,
            other_stack: changes(&aws.plan(&b, &[])),
        };
        packed::write_recording(&recording_name(tool), &recording);
    });
}

/// Groups the addresses in a plan by action, leaving out the resources that don't change.
fn changes(plan: &Json) -> Changes {
    let mut actions = actions(plan);
    actions.remove(r#"["no-op"]"#);
    let owned = |addresses: BTreeSet<&str>| addresses.into_iter().map(String::from).collect();
    let actions = actions.into_iter();
    actions
        .map(|(action, addresses)| (action, owned(addresses)))
        .collect()
}
