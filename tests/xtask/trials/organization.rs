//! Runs `check` on the sample organization's edits without saved plans, and fails on false
//! positives. Without plans, gantrycd-ls needs the source code of the public modules.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use gantrycd_support::programs::Tool;
use gantrycd_support::tools;
use rayon::prelude::*;

use crate::clones;
use crate::tools::provider::organization::{
    HARMFUL_INPUTS, HARMFUL_OTHERS, LEGITIMATE, RECORDING, edit, false_findings, restore_unedited,
};

/// Prints the findings for every edit, and fails if a harmless edit produces a false positive.
pub fn predict_the_organization() {
    let unedited = restore_unedited();
    download_modules(unedited.workspace.root());
    assert_eq!(unedited.check("", [], &[]), BTreeSet::new());
    let mut mistakes = Vec::new();
    for file in [HARMFUL_INPUTS, HARMFUL_OTHERS, LEGITIMATE] {
        let edits = edit::read(file, &RECORDING.states);
        let results = Vec::from_par_iter(edits.par_iter().map(|edit| {
            let checker = unedited.copy();
            edit.write(&checker.workspace);
            (edit, checker.check(&edit.stacks[0].stack, [], &[]))
        }));
        for (edit, findings) in results {
            println!("{file} {}: {findings:?}", edit.name);
            if edit.victims.is_empty() {
                mistakes.extend(false_findings(&edit.name, findings));
            }
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// Runs `refresh --modules` to download the public modules from the local clones.
fn download_modules(workspace: &Path) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command
        .current_dir(workspace)
        .args(["refresh", "--modules"]);
    command.envs(clones::git_environment());
    let tool = Tool::Terraform.search_path();
    let path = format!("{}:{}", tool.display(), std::env::var("PATH").unwrap());
    tools::run(command.env("PATH", path));
}
