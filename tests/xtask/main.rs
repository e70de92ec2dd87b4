//! Maintenance tasks for contributors, which require Unix. `cargo xtask` lists them, and `cargo
//! xtask NAME` runs one. Most are *recorders*, which run slow tools such as Terraform and save the
//! output for the tests to replay.

mod clones;
mod recorders;
mod tasks;
// The tasks share their fixtures and helpers with the tests that replay the recordings.
#[allow(
    dead_code,
    unused_imports,
    reason = "this binary has no test harness, so code that only the tests use looks unused"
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

Run .ci/install-programs first. If a task lists a versions file under 'Needs',
also run .ci/install-programs FILE.

Environment variables:
  GANTRYCD_MODULE_CLONES  a folder with a clone of each public module, as terraform-aws-NAME.git
  GANTRYCD_SEEDS          which random changes to generate, such as 'outputs-0..200 objects-7'
  GANTRYCD_WORKSPACES     the folder in which write_the_seeds creates its repositories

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
