//! Records which downstream stacks really fail to plan after the upstream stack `a` removes or
//! changes some outputs, so that a test can compare that with the findings of gantrycd-ls.
//!
//! Each line of `indirect_reads.txt` defines one downstream stack, a `Reader`, which uses the
//! outputs indirectly, as in `locals { x = merge(ALL, { z = 1 }).vpc }`, where `ALL` stands for the
//! object with all of `a`'s outputs. A reader is a Terragrunt unit or a plain OpenTofu stack.

use std::collections::BTreeMap;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::programs;
use gantrycd_support::terraform::write_recorded;
use gantrycd_support::terragrunt::search_path;
use serde_json::{Value as Json, json};

use crate::tools::terraform::indirect_reads::{AFTER, BEFORE, RECORDING, Reader, write_owner};

/// Applies `a` with the outputs in `BEFORE`, checks that every reader can plan, applies `a` with
/// those in `AFTER`, and records which readers' plans now fail.
pub fn record_the_indirect_reads() {
    programs::require(&["terragrunt", "opentofu"]);
    let workspace = Example::empty();
    let apply_upstream = |outputs| {
        // The "owner" of the outputs is stack `a`.
        write_owner(&workspace, outputs);
        assert!(run(
            &workspace,
            "a",
            "terragrunt",
            &["apply", "-auto-approve"]
        ));
    };
    apply_upstream(BEFORE);
    let state: Json = workspace.read("a/terraform.tfstate").parse().unwrap();
    for reader in Reader::all() {
        reader.write(&workspace);
        // Terragrunt initializes a unit by itself, but a plain stack needs `tofu init`.
        assert!(reader.is_unit() || run(&workspace, &reader.name, "tofu", &["init"]));
        assert!(can_plan(&reader, &workspace), "{}", reader.code);
    }
    apply_upstream(AFTER);
    // The recording identifies each reader by its line of HCL.
    let fails = BTreeMap::from_iter(Reader::all().map(|it| (it.code, !can_plan(&it, &workspace))));
    write_recorded(
        RECORDING,
        &json!({ "outputs": state["outputs"], "fails": fails }),
    );
}

/// Runs a program in a clean environment, and returns whether it succeeded.
fn run(workspace: &Example, directory: &str, program: &str, arguments: &[&str]) -> bool {
    let mut command = Command::new(program);
    command
        .args(arguments)
        .current_dir(workspace.path(directory))
        .env_clear();
    command
        .env("PATH", search_path())
        .env("HOME", workspace.path(".git/home"));
    command.envs([
        ("CHECKPOINT_DISABLE", "1"),
        ("TG_NON_INTERACTIVE", "true"),
        // Some readers choose an output by this variable.
        ("TF_VAR_key", "vpc"),
    ]);
    command.output().unwrap().status.success()
}

/// Plans a reader with Terragrunt or OpenTofu, and returns whether the plan succeeded.
fn can_plan(reader: &Reader, workspace: &Example) -> bool {
    let program = if reader.is_unit() {
        "terragrunt"
    } else {
        "tofu"
    };
    run(workspace, &reader.name, program, &["plan", "-input=false"])
}
