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

/// The files of both stacks before the edit, each starting with a `#- path` line.
const APPLIED: &str = include_str!("applied.txt");
/// The files that the edit changes, in the same format.
pub const EDITED: &str = include_str!("edited.txt");

/// A deleted resource that no other stack needs, so the fixes must let it be destroyed.
const UNUSED: &str = "aws_sns_topic.unused";

/// The addresses that a plan changes, grouped by their actions, such as `["delete"]`.
pub type Changes = BTreeMap<String, BTreeSet<String>>;

#[derive(Serialize, Deserialize)]
pub struct Recording {
    /// The states of `a` and `b` before the edit.
    pub states: [Json; 2],
    /// The plan for `a` after the edit, but before the fixes.
    pub edited: Changes,
    /// The contents of each file after the fixes, from which the next two plans were made.
    pub fixed_files: BTreeMap<String, String>,
    /// The plan for `a` after the fixes.
    pub fixed: Changes,
    /// The plan for `b` once the fixed `a` has been applied.
    pub other_stack: Changes,
}

#[test]
#[ignore = "slow"]
fn terraform_destroys_nothing_that_another_stack_needs_after_the_quick_fixes() {
    compare_with_recording(Tool::Terraform);
}

#[test]
#[ignore = "slow"]
fn opentofu_destroys_nothing_that_another_stack_needs_after_the_quick_fixes() {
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

/// Resolves every breaking change, and returns the contents of every file. It first makes the edits
/// that are left to the user, and then applies quick fixes one at a time.
pub fn fix_all_harm(workspace: &Example) -> BTreeMap<String, String> {
    // The edit renames the output `old_name` of `a` to `new_name`. No fix can detect that, because
    // output values aren't stored and the two names are unrelated. Update its consumer as the user
    // would.
    let reader = workspace.read("b/main.tf");
    workspace.write("b/main.tf", reader.replace("old_name", "new_name"));
    // The edit also changes the cloud names of several objects. Restore each quoted name by hand.
    // No fix does that, because only the user knows that the new name hasn't been applied yet.
    for (file, edited_name, applied_name) in [
        ("a/terraform.tfvars", "/edited", "/from-tfvars"),
        ("a/names.tf", "store", "shop"),
        ("a/names.tf", "shop-edited", "shop-uploads"),
        ("a/names.tf", "/edited-and-ignored", "/ignored"),
        ("a/names.tf", "release", "deploy"),
        ("a/names.tf", "edited", "input"),
    ] {
        let text = workspace.read(file);
        workspace.write(
            file,
            text.replace(&format!("{edited_name:?}"), &format!("{applied_name:?}")),
        );
    }
    for fix_count in 0.. {
        let mut findings = check(workspace.root(), &[]);
        // A finding's `harm` field says what the apply does to the other stack. `overwrites` marks
        // a duplicate that existed before the edit, so it stays.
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
        // Every breaking change must have a fix, and the fixes must not go on forever.
        assert!(
            fix_count < 30 && finding["fixes"][0].is_object(),
            "{finding}"
        );
        apply_edits(workspace, &finding["fixes"][0]);
    }
    let paths = APPLIED.lines().filter_map(|line| line.strip_prefix("#- "));
    paths
        .map(|path| (path.to_owned(), workspace.read(path)))
        .collect()
}

/// Splits the files into sorted `(path, block)` pairs. The order of added blocks depends on the
/// order of the findings and doesn't affect a plan, so comparisons ignore it.
fn sorted_blocks(files: &BTreeMap<String, String>) -> Vec<(&str, &str)> {
    let blocks = files.iter().flat_map(|(path, text)| {
        let blocks = text.trim_end().split("\n\n");
        blocks.map(move |block| (path.as_str(), block.trim_start()))
    });
    let mut blocks = Vec::from_iter(blocks);
    blocks.sort_unstable();
    blocks
}

/// Asserts that today's fixes produce the recorded files, and then checks the real plans that were
/// recorded for those files.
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

    // Without the fixes, the plan deletes or replaces dozens of objects. With them, it only forgets
    // objects and deletes the unused one.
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
