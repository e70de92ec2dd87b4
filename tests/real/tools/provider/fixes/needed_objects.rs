//! One edit of `a` deletes and renames many things that `b` needs. After the quick fixes, the real
//! apply destroys none of them, and the plan of `b` has no change.
//!
//! The real runs take minutes, so an ignored test records them.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::example::Example;
use gantrycd_support::packed;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::{actions, apply_edits};
use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::{check, items, read_state, text};

const APPLIED: &str = include_str!("applied.txt");
const EDITED: &str = include_str!("edited.txt");

/// No other stack needs this resource, so no fix may keep it.
const UNUSED: &str = "aws_sns_topic.unused";

/// The addresses that a plan changes, by their actions.
type Changes = BTreeMap<String, BTreeSet<String>>;

#[derive(Serialize, Deserialize)]
struct Recording {
    states: [Json; 2],
    /// The plan of `a` before the fixes.
    edited: Changes,
    /// The files for which the other two plans were made.
    fixed_files: BTreeMap<String, String>,
    fixed: Changes,
    /// The plan of `b` after the apply of `a`.
    other_stack: Changes,
}

#[test]
#[ignore = "slow"]
fn no_fix_of_terraform_leaves_harm() {
    compare_with_recording(Tool::Terraform);
}

#[test]
#[ignore = "slow"]
fn no_fix_of_opentofu_leaves_harm() {
    compare_with_recording(Tool::OpenTofu);
}

#[test]
#[ignore = "takes four minutes"]
fn record_the_plans_after_fixes() {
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

fn recording_name(tool: Tool) -> String {
    format!("fixes_{}", tool.name())
}

fn unedited_workspace(tool: Tool) -> Example {
    let workspace = Example::empty();
    let (file, version) = tool.version_file();
    workspace.write(&file, version);
    write_files(workspace.root(), APPLIED);
    workspace
}

fn changes(plan: &Json) -> Changes {
    let mut actions = actions(plan);
    actions.remove(r#"["no-op"]"#);
    let owned = |addresses: BTreeSet<&str>| addresses.into_iter().map(String::from).collect();
    let actions = actions.into_iter();
    actions
        .map(|(action, addresses)| (action, owned(addresses)))
        .collect()
}

/// Applies the first fix of the first harm, until only the shared objects remain. Returns all files.
fn fix_all_harm(workspace: &Example) -> BTreeMap<String, String> {
    // No text of an output is kept, and the names are unrelated. So only the user knows of this rename.
    let reader = workspace.read("b/main.tf");
    workspace.write("b/main.tf", reader.replace("old_name", "new_name"));
    for round in 0.. {
        let mut findings = check(workspace.root(), &[]);
        findings.retain(|finding| {
            finding["harm"]
                .as_str()
                .is_some_and(|harm| harm != "overwrites")
        });
        for fix in findings.iter().flat_map(|finding| items(&finding["fixes"])) {
            let kinds = ["Keep the object", "Restore the recorded"];
            assert!(
                kinds
                    .iter()
                    .any(|kind| text(&fix["title"]).starts_with(kind)),
                "{fix}"
            );
        }
        let Some(finding) = findings.first() else {
            break;
        };
        assert!(round < 30 && finding["fixes"][0].is_object(), "{finding}");
        apply_edits(workspace, &finding["fixes"][0]);
    }
    let paths = APPLIED.lines().filter_map(|line| line.strip_prefix("#- "));
    paths
        .map(|path| (path.to_owned(), workspace.read(path)))
        .collect()
}

/// The order of the findings decides that of the added blocks, which changes no plan.
fn sorted_blocks(files: &BTreeMap<String, String>) -> Vec<(&str, &str)> {
    let blocks = files.iter().flat_map(|(path, text)| {
        let blocks = text.trim_end().split("\n\n");
        blocks.map(move |block| (path.as_str(), block.trim_start()))
    });
    let mut blocks = Vec::from_iter(blocks);
    blocks.sort_unstable();
    blocks
}

fn compare_with_recording(tool: Tool) {
    let mut recording: Recording = packed::read_recording(&recording_name(tool));
    let workspace = unedited_workspace(tool);
    write_files(workspace.root(), EDITED);
    for (stack, state) in ["a", "b"].iter().zip(&recording.states) {
        workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    }
    assert_eq!(
        sorted_blocks(&fix_all_harm(&workspace)),
        sorted_blocks(&recording.fixed_files),
        "the recording is outdated: run the ignored test of this module"
    );

    let (delete, replace, forget) = (r#"["delete"]"#, r#"["delete","create"]"#, r#"["forget"]"#);
    assert_eq!(
        [delete, replace].map(|action| recording.edited[action].len()),
        [35, 7]
    );
    assert_eq!(recording.fixed.remove(forget).unwrap().len(), 29);
    let only_unused = [(delete.to_owned(), [UNUSED.to_owned()].into())];
    assert_eq!(recording.fixed, only_unused.into());
    assert_eq!(recording.other_stack, Changes::new());
}
