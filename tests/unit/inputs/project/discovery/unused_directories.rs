//! Tests for unused directories, which contain resources but are neither recognized as a stack nor
//! called as a module. We guess whether each one is really a stack or a module. In the fixtures,
//! `#- path` starts a file.

use gantrycd_inputs::project::LikelyRole::{Module, Stack, Unclear};
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// A stack with a backend. Once a workspace has one, directories without a backend are no longer
/// assumed to be stacks.
const BOOTSTRAP: &str = indoc! {r#"
    #- bootstrap/main.tf
    terraform {
      backend "s3" {}
    }
"#};
const VPC: &str = "resource \"aws_vpc\" \"v\" {}\n";

/// Each case is a directory with one resource, the fixture text to append to its `main.tf`, and the
/// guessed role. `None` means that the directory isn't listed as unused.
#[test]
fn unused_directory_is_guessed_to_be_a_stack_or_a_module_from_its_path_and_variables() {
    let (needs_value, call) = (
        "variable \"v\" {}\n",
        "module \"m\" { source = \"../stacks/a\" }\n",
    );
    #[rustfmt::skip]
    let cases = [
        // A directory that needs no variable values looks like a stack.
        ("stacks/a", String::new(), Some(Stack)),
        ("stacks/a", indoc! {r#"
            variable "v" { default = 1 }
            #- stacks/a/variables.tf
            #- stacks/a/outputs.tf
        "#}.to_owned(), Some(Stack)),
        // A required variable needs a `.tfvars` file in or below the directory.
        ("stacks/a", needs_value.to_owned(), Some(Unclear)),
        ("stacks/a", format!("{needs_value}#- stacks/a/env/dev.tfvars\nv = 1\n"), Some(Stack)),
        ("stacks/a", format!("{needs_value}#- stacks/ab/dev.tfvars\nv = 1\n"), Some(Unclear)),
        // The path suggests a module, a hidden directory or an example.
        ("modules/a", String::new(), Some(Module)),
        ("terraform-modules/aws/a", String::new(), Some(Module)),
        ("stacks/.a", String::new(), Some(Module)),
        ("modules/a", "#- modules/a/.terraform.lock.hcl\n".to_owned(), Some(Module)),
        ("examples/a", String::new(), Some(Module)),
        // A module call or a Terragrunt unit uses the directory.
        ("stacks/a", format!("#- bootstrap/call.tf\n{call}"), None),
        ("stacks/a", indoc! {r#"
            #- unit/terragrunt.hcl
            terraform { source = "../stacks/a" }
        "#}.to_owned(), None),
        // The settings declare it a stack, or exclude it.
        ("stacks/a", "#- gantrycd.hcl\nstack \"stacks/*\" {}\n".to_owned(), None),
        ("stacks/a", "#- gantrycd.hcl\nexclude = [\"stacks\"]\n".to_owned(), None),
    ];
    for (directory, rest, expected) in cases {
        let text = format!("{BOOTSTRAP}#- {directory}/main.tf\n{VPC}{rest}");
        let snapshot = Fixture::new(&text).snapshot();
        let roles = Vec::from_iter(snapshot.unused_directories.iter().map(|it| it.role()));
        assert_eq!(roles, Vec::from_iter(expected), "{text}");
    }
}

/// A `stack` block with the glob `stacks/*` makes `stacks/a` a second stack. `**` also matches
/// `bootstrap`, so that block is taken to complete `bootstrap`'s backend and declares no new stack.
#[test]
fn stack_glob_with_backend_config_adds_stacks_only_if_no_matched_directory_has_a_backend() {
    for (glob, stack_count) in [("stacks/*", 2), ("**", 1)] {
        let block = format!("stack \"{glob}\" {{ backend_config = {{ bucket = \"b\" }} }}\n");
        let text = format!("{BOOTSTRAP}#- stacks/a/main.tf\n{VPC}#- gantrycd.hcl\n{block}");
        assert_eq!(
            Fixture::new(&text).snapshot().stacks.len(),
            stack_count,
            "{glob}"
        );
    }
}
