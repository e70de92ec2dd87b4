//! Tests the quick fixes for an edit to stack `a` that deletes or renames many things that stack
//! `b` needs. After the fixes, the real apply must destroy none of them, and the plan for `b` must
//! be empty.
//!
//! The real runs take minutes, so they are recorded with
//! `cargo xtask record_the_plans_after_fixes`.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::example::Example;
use gantrycd_support::packed;
use gantrycd_support::programs::Tool;
use gantrycd_support::terraform::write_files;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::apply_edits;
use crate::tools::provider::{check, items, text};

const APPLIED: &str = include_str!("applied.txt");
pub const EDITED: &str = include_str!("edited.txt");

/// No other stack needs this resource, so no fix may keep it.
const UNUSED: &str = "aws_sns_topic.unused";

/// The addresses that a plan changes, by their actions.
pub type Changes = BTreeMap<String, BTreeSet<String>>;

#[derive(Serialize, Deserialize)]
pub struct Recording {
    pub states: [Json; 2],
    /// The plan of `a` before the fixes.
    pub edited: Changes,
    /// The files for which the other two plans were made.
    pub fixed_files: BTreeMap<String, String>,
    pub fixed: Changes,
    /// The plan of `b` after the apply of `a`.
    pub other_stack: Changes,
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

pub fn recording_name(tool: Tool) -> String {
    format!("fixes_{}", tool.name())
}

pub fn unedited_workspace(tool: Tool) -> Example {
    let workspace = Example::empty();
    let (file, version) = tool.version_file();
    workspace.write(&file, version);
    write_files(workspace.root(), APPLIED);
    workspace
}

/// Applies the first fix of the first harm, until only the shared objects remain. Returns all files.
pub fn fix_all_harm(workspace: &Example) -> BTreeMap<String, String> {
    // No text of an output is kept, and the names are unrelated. So only the user knows of this rename.
    let reader = workspace.read("b/main.tf");
    workspace.write("b/main.tf", reader.replace("old_name", "new_name"));
    // Only the user knows that the new names haven't been applied, so no fix reverts them.
    for (file, new, old) in [
        ("a/terraform.tfvars", "/edited", "/from-tfvars"),
        ("a/names.tf", "store", "shop"),
        ("a/names.tf", "shop-edited", "shop-uploads"),
        ("a/names.tf", "/edited-and-ignored", "/ignored"),
        ("a/names.tf", "release", "deploy"),
        ("a/names.tf", "edited", "input"),
    ] {
        let text = workspace.read(file);
        workspace.write(file, text.replace(&format!("{new:?}"), &format!("{old:?}")));
    }
    for round in 0.. {
        let mut findings = check(workspace.root(), &[]);
        findings.retain(|finding| {
            finding["harm"]
                .as_str()
                .is_some_and(|harm| harm != "overwrites")
        });
        for fix in findings.iter().flat_map(|finding| items(&finding["fixes"])) {
            assert!(text(&fix["title"]).starts_with("Keep the object"), "{fix}");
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
        "the recording is outdated: run `cargo xtask record_the_plans_after_fixes`"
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
