//! Tests for renaming symbols that are used through a symlinked directory, in workflows, or in a
//! downstream stack's test files.
//!
//! In a fixture, `#- path` starts a file. `check` renames the symbol to `new`, starting from each
//! `«old»` in turn, and expects exactly those occurrences to change, along with any edits written
//! as `‹before→after›`. `check_refusal` expects the rename at the cursor `$0` to be refused with a
//! message that contains the given reason.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{check, check_refusal, run};

/// Stack `b` reads the state of `a`. Each test appends the content of a test file in `b`.
const READER: &str = indoc! {r#"
    #- a/main.tf
    terraform {
      backend "local" {}
    }
    output "«old»" { value = 1 }
    #- b/main.tf
    terraform {
      backend "local" {}
    }
    data "terraform_remote_state" "a" {
      backend = "local"
      config  = { path = "../a/terraform.tfstate" }
    }
    #- b/tests/main.tftest.hcl
"#};

/// The second `override_data` block mocks a different data source, so it stays as it is.
#[test]
fn output_is_renamed_in_a_downstream_override_data_block() {
    let test = indoc! {r#"

        override_data {
          target = data.terraform_remote_state.a
          values = { outputs = { ‹old→new› = 2 } }
        }
        run "other" {
          override_data {
            target = data.terraform_remote_state.other
            values = { outputs = { old = 2 } }
          }
        }
    "#};
    check(&[READER, test].concat());
}

#[test]
fn output_rename_is_refused_if_a_remote_state_mock_is_computed_or_shared() {
    let computed = indoc! {"
        override_data {
          target = data.terraform_remote_state.a
          values = var.state
        }
    "};
    // This mock applies to every `terraform_remote_state`, whichever stack it reads.
    let shared = indoc! {r#"
        mock_provider "terraform" {
          mock_data "terraform_remote_state" { defaults = { outputs = { old = 2 } } }
        }
    "#};
    for (reason, test) in [
        ("uses computed keys", computed),
        ("could mean either this output or another one", shared),
    ] {
        check_refusal(reason, &(READER.replace("«old»", "$0old") + test));
    }
}

#[test]
fn rename_points_out_the_github_workflow_lines_that_use_the_old_name() {
    let text = indoc! {r#"
        #- .git/HEAD
        #- main.tf
        terraform {
          backend "local" {}
        }
        resource "aws_vpc" "main" {}
        output "vpc_id" { value = 1 }
        output "unused" { value = 1 }
        #- .github/workflows/deploy.yml
        jobs:
          deploy:
            steps:
              - run: tofu apply -target=aws_vpc.main
              - run: echo "$(tofu output -raw vpc_id)"
    "#};
    // Renames the resource or output `name`, and returns the notes shown to the user.
    let notes = |name: &str| {
        let fixture = Fixture::new(&text.replace(&format!("\"{name}"), &format!("\"$0{name}")));
        run(&fixture, "new").unwrap().unwrap().notes.concat()
    };
    assert!(notes("main").contains("Check .github/workflows/deploy.yml:4."));
    assert!(notes("vpc_id").contains("Check .github/workflows/deploy.yml:5."));
    assert!(!notes("unused").contains("workflow"));
}

#[cfg(unix)]
#[test]
fn variable_of_a_symlinked_module_is_renamed_in_calls_but_refused_if_terragrunt_sets_it() {
    // Renames the variable in `modules/m`, which `caller` uses through the symlink `linked`.
    let rename = |caller: &str| {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- modules/m/main.tf
            variable "$0old" {{}}
            {caller}"#});
        std::os::unix::fs::symlink("modules", fixture.path("linked")).unwrap();
        run(&fixture, "new")
    };
    let call = indoc! {r#"
        #- a/main.tf
        module "m" {
          source = "../linked/m"
          old    = 1
        }
    "#};
    let edits = rename(call).unwrap().unwrap().edits;
    assert!(edits[0].location.path.ends_with("a/main.tf"));

    // A Terragrunt unit that uses the module through the symlink prevents the rename.
    let unit = indoc! {r#"
        #- a/terragrunt.hcl
        terraform { source = "../linked/m" }
        inputs = { old = 1 }
    "#};
    let refusal = rename(unit).unwrap_err().to_string();
    assert!(refusal.contains("a file shared with `linked/m`"));
}

#[test]
fn rename_is_refused_if_a_query_file_or_stacks_component_may_use_the_name() {
    let module = |name: &str| {
        formatdoc! {r#"
            #- a/main.tf
            module "m" {{ source = "../m" }}
            #- m/main.tf
            variable "{name}" {{ default = 1 }}
        "#}
    };
    let query = |directory: &str| {
        formatdoc! {r#"
            #- {directory}/search.tfquery.hcl
            list "aws_vpc" "all" {{ limit = var.old }}
        "#}
    };
    let component = |directory: &str| {
        formatdoc! {r#"
            #- stack/main.tfcomponent.hcl
            component "c" {{
              source = "../{directory}"
              inputs = {{ old = 1 }}
            }}
        "#}
    };
    for (same_module, other_module) in [(query("m"), query("a")), (component("m"), component("a"))]
    {
        check_refusal(
            "cannot edit that kind of file",
            &(module("$0old") + &same_module),
        );
        check(&(module("«old»") + &other_module));
    }
}

#[test]
fn output_rename_is_refused_if_the_query_file_of_a_caller_reads_it() {
    let text = indoc! {r#"
        #- a/main.tf
        module "m" { source = "../m" }
        #- a/search.tfquery.hcl
        list "aws_vpc" "all" { limit = module.m.old }
        #- m/main.tf
        output "$0old" { value = 1 }
    "#};
    check_refusal("cannot edit that kind of file", text);
}
