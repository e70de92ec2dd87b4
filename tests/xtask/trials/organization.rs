//! Runs `gantrycd-ls check` on the edits to a sample organization, six stacks built from public
//! modules, and fails on false positives.
//!
//! The regular tests give `check` the edits' recorded plans. Without plans, it has to predict
//! the changes from the modules' source code, so this task needs clones in
//! `GANTRYCD_MODULE_CLONES`.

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
    // Recreate the unedited organization, for which `check` must find nothing.
    let unedited = restore_unedited();
    download_modules(unedited.workspace.root());
    // `check` takes the edited stack (none yet), the saved plans and any further options.
    assert_eq!(unedited.check("", [], &[]), BTreeSet::new());
    let mut false_positives = Vec::new();
    // Each constant names a file of edits. The harmful ones break other stacks (their `victims`),
    // and their findings are only printed.
    for file in [HARMFUL_INPUTS, HARMFUL_OTHERS, LEGITIMATE] {
        let edits = edit::read(file, &RECORDING.states);
        let results = Vec::from_par_iter(edits.par_iter().map(|edit| {
            let checker = unedited.copy();
            edit.write(&checker.workspace);
            (edit, checker.check(&edit.stacks[0].stack, [], &[]))
        }));
        for (edit, findings) in results {
            println!("{file} {}: {findings:?}", edit.name);
            let is_harmless = edit.victims.is_empty();
            if is_harmless {
                false_positives.extend(false_findings(&edit.name, findings));
            }
        }
    }
    assert!(false_positives.is_empty(), "{}", false_positives.join("\n"));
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
