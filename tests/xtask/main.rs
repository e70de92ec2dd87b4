//! Maintenance tasks for contributors, which require Unix. `cargo xtask` lists them, and
//! `cargo xtask NAME` runs one.

mod clones;
mod recorders;
mod tasks;
#[allow(
    dead_code,
    unused_imports,
    reason = "without a harness, the compiler drops the tests"
)]
#[path = "../real/tools/mod.rs"]
mod tools;
mod trials;

use std::env;
use std::process::ExitCode;

use crate::tasks::TASKS;

const USAGE: &str = "\
Usage: cargo xtask NAME

Run a recorder after you change its input or a pinned version. It replaces files
in tests/data/recordings, so read the diff before you commit it.

Run .ci/install-programs first. If a task needs a file of versions, also run
.ci/install-programs FILE.

Variables:
  GANTRYCD_MODULE_CLONES  a folder with a clone terraform-aws-NAME.git of each called module
  GANTRYCD_SEEDS          generated changes, such as 'outputs-0..200 objects-7'
  GANTRYCD_WORKSPACES     the folder for the repositories of the seeds

Tasks:";

fn main() -> ExitCode {
    let name = env::args().skip(1).collect::<Vec<_>>().join(" ");
    if matches!(name.as_str(), "" | "-h" | "--help") {
        print_help();
        return ExitCode::SUCCESS;
    }
    let Some(task) = TASKS.iter().find(|task| task.name == name) else {
        eprintln!("error: there is no task `{name}`. Run `cargo xtask` to list the tasks.");
        return ExitCode::from(2);
    };
    (task.run)();
    ExitCode::SUCCESS
}

fn print_help() {
    println!("{USAGE}");
    for task in TASKS {
        println!("  {}", task.name);
        println!("      {}", task.summary);
        println!("      Needs: {}", task.needs);
    }
}
