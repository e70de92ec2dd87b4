//! Records which of the consumers in `indirect_reads.txt` fail to plan after the upstream stack
//! changes its outputs.

use std::collections::BTreeMap;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::programs;
use gantrycd_support::terraform::write_recorded;
use gantrycd_support::terragrunt::search_path;
use serde_json::{Value as Json, json};

use crate::tools::terraform::indirect_reads::{AFTER, BEFORE, RECORDING, Reader, write_owner};

/// Applies the upstream stack `a`, checks that every consumer can plan, applies `a` again with
/// changed outputs, and records which consumers' plans now fail.
pub fn record_the_indirect_reads() {
    programs::require(&["terragrunt", "opentofu"]);
    let workspace = Example::empty();
    let apply = |outputs| {
        write_owner(&workspace, outputs);
        assert!(run(
            &workspace,
            "a",
            "terragrunt",
            &["apply", "-auto-approve"]
        ));
    };
    apply(BEFORE);
    let state: Json = workspace.read("a/terraform.tfstate").parse().unwrap();
    for reader in Reader::all() {
        reader.write(&workspace);
        assert!(reader.is_unit() || run(&workspace, &reader.name, "tofu", &["init"]));
        assert!(plan(&reader, &workspace), "{}", reader.code);
    }
    apply(AFTER);
    let fails = BTreeMap::from_iter(Reader::all().map(|it| (it.code, !plan(&it, &workspace))));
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
        ("TF_VAR_key", "vpc"),
    ]);
    command.output().unwrap().status.success()
}

/// Plans a consumer with Terragrunt or OpenTofu, and returns whether the plan succeeded.
fn plan(reader: &Reader, workspace: &Example) -> bool {
    let program = if reader.is_unit() {
        "terragrunt"
    } else {
        "tofu"
    };
    run(workspace, &reader.name, program, &["plan", "-input=false"])
}
