//! Tests that the real tools accept the code that `gantrycd-ls finish-move`, `check --fix` and
//! `init` write, and that the advice given when a move is refused works.
//!
//! After a resource's block has been moved to another stack, `finish-move` writes the blocks that
//! make the old stack *forget* the object: remove it from the state without destroying it.
//!
//! In the configurations, each `#- path` line starts a file.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::organization::Outcome;
use gantrycd_support::programs::{self, Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use gantrycd_support::{test_editor, tools};
use indoc::{formatdoc, indoc};
use serde_json::Value;

/// Three stacks, `a`, `b` and `c`, with local state and no external provider.
struct Stacks {
    tool: Tool,
    workspace: Example,
}

impl Stacks {
    /// Writes `files` and applies all three stacks. Each also gets an output, so that its state
    /// isn't empty.
    fn apply(tool: Tool, files: &str) -> Self {
        let workspace = Example::empty();
        write_files(workspace.root(), &format!("#- gantrycd.hcl\n{files}"));
        for stack in ["a", "b", "c"] {
            workspace.write(
                &format!("{stack}/outputs.tf"),
                "output \"x\" { value = 1 }\n",
            );
            tool.run(&workspace.path(stack), &["get"], &[]);
            tool.run(&workspace.path(stack), &["apply", "-auto-approve"], &[]);
        }
        Self { tool, workspace }
    }

    fn finish_move(&self) -> Outcome {
        run_gantrycd(&self.workspace, &["finish-move", "--write"])
    }

    /// Runs `finish-move --write`. The files must stay formatted, and the plans must forget `count`
    /// objects without creating or destroying any.
    #[track_caller]
    fn assert_moves(&self, count: usize) {
        let done = self.finish_move();
        assert_eq!(done.code, 0, "{done:?}");
        let mut actions = Vec::new();
        for stack in ["a", "b", "c"] {
            let run =
                |arguments: &[&str]| self.tool.run(&self.workspace.path(stack), arguments, &[]);
            run(&["fmt", "-check", "-diff"]);
            run(&["plan", "-out=plan"]);
            let plan: Value = serde_json::from_slice(&run(&["show", "-json", "plan"])).unwrap();
            let changes = plan["resource_changes"].as_array().into_iter().flatten();
            actions.extend(changes.map(|it| it["change"]["actions"].to_string()));
        }
        actions.retain(|it| !it.contains("no-op") && !it.contains("update"));
        assert_eq!(actions, vec![r#"["forget"]"#; count]);
    }

    /// Asserts that `finish-move` refuses the move, with `advice` in its error message.
    #[track_caller]
    fn assert_refuses(&self, advice: &str) {
        let refused = self.finish_move();
        assert!(
            refused.code == 1 && refused.stderr.contains(advice),
            "{refused:?}"
        );
    }
}

fn run_gantrycd(workspace: &Example, arguments: &[&str]) -> Outcome {
    Outcome::new(
        test_editor::server()
            .current_dir(workspace.root())
            .args(arguments),
    )
}

/// Returns a resource with one instance for each key.
fn for_keys(keys: &[&str]) -> String {
    formatdoc! {r#"
        resource "terraform_data" "all" {{
          for_each = toset({keys:?})
        }}
    "#}
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn finish_move_generates_distinct_resource_names_for_similar_instance_keys() {
    with_each_tool(|tool| {
        // A `removed` block can't name a single instance, so `finish-move` first moves each
        // departing instance to a resource named after its key. With these keys, the names would
        // collide with each other and with the existing `moved_all_a_b`.
        let keys = ["a.b", "日本", "a-b", "東京", "stays"];
        let other = "resource \"terraform_data\" \"moved_all_a_b\" {}\n";
        let all = for_keys(&keys);
        let files = formatdoc! {"
            #- a/main.tf
            {all}#- a/other.tf
            {other}"};
        let stacks = Stacks::apply(tool, &files);
        // `b` takes over the first two keys and `c` the next two, while `a` keeps `stays`.
        for (stack, keys) in [("b", &keys[..2]), ("c", &keys[2..4]), ("a", &keys[4..])] {
            stacks
                .workspace
                .write(&format!("{stack}/main.tf"), for_keys(keys));
        }
        stacks.assert_moves(4);
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn finish_move_adds_destroy_false_to_an_existing_removed_block() {
    let block = "resource \"terraform_data\" \"x\" {}\n";
    with_each_tool(|tool| {
        let stacks = Stacks::apply(tool, &format!("#- a/main.tf\n{block}"));
        // Without `destroy`, Terraform destroys the object and OpenTofu forgets it, so tell
        // gantrycd-ls which tool is in use with a file such as `.terraform-version`.
        let (file, version) = tool.version_file();
        stacks.workspace.write(&file, version);
        // `finish-move` has to add a whole `lifecycle` block, or fill in an empty one.
        for removed in [
            "removed { from = terraform_data.x }\n",
            indoc! {"
                removed {
                  from = terraform_data.x
                  lifecycle {}
                }
            "},
        ] {
            stacks.workspace.write("a/main.tf", removed);
            stacks.workspace.write("b/main.tf", block);
            stacks.assert_moves(1);
        }
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn finish_move_requires_the_old_stack_to_keep_its_aliased_provider_block() {
    let provider = indoc! {r#"
        provider "terraform" {
          alias = "us"
        }
    "#};
    let provider_and_resource = formatdoc! {r#"
        {provider}resource "terraform_data" "x" {{
          provider = terraform.us
        }}
    "#};
    with_each_tool(|tool| {
        let stacks = Stacks::apply(tool, &format!("#- a/main.tf\n{provider_and_resource}"));
        // Move both blocks to `b`. Now `a` can't plan, because its state still needs the provider.
        stacks.workspace.write("a/main.tf", "");
        stacks.workspace.write("b/main.tf", &provider_and_resource);
        let plan = Outcome::new(tool.command(&stacks.workspace.path("a")).arg("plan"));
        assert!(plan.stderr.contains("Provider configuration not present"));
        let advice = "`a` needs the `provider` block for `terraform.us`";
        stacks.assert_refuses(advice);
        // The move is also refused when only gantrycd-ls's cached copy of the state is available.
        // To test that, import the state and set the original aside.
        let (state, aside) = (
            stacks.workspace.path("a/terraform.tfstate"),
            stacks.workspace.path("aside"),
        );
        run_gantrycd(
            &stacks.workspace,
            &["import-state", "a", "a/terraform.tfstate"],
        );
        std::fs::rename(&state, &aside).unwrap();
        stacks.assert_refuses(advice);
        std::fs::rename(aside, state).unwrap();

        // Follow the advice.
        stacks.workspace.write("a/main.tf", provider);
        stacks.assert_moves(1);
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn finish_move_refuses_to_move_a_module_that_has_its_own_provider_block() {
    let call = indoc! {r#"
        module "m" {
          source = "../m"
        }
    "#};
    let module = indoc! {r#"
        provider "terraform" {}
        resource "terraform_data" "x" {}
    "#};
    with_each_tool(|tool| {
        let stacks = Stacks::apply(
            tool,
            &formatdoc! {"
                #- a/main.tf
                {call}#- m/main.tf
                {module}"},
        );
        // Move the module call to `b`.
        stacks.workspace.write("a/main.tf", "");
        stacks.workspace.write("b/main.tf", call);
        stacks.assert_refuses("needs the `provider` block in `module.m`");
        // Forgetting the module by hand with `state rm` works instead. The plan for `a` must then
        // be empty, or `-detailed-exitcode` fails.
        for arguments in [
            &["state", "rm", "module.m"][..],
            &["plan", "-detailed-exitcode"],
        ] {
            tool.run(&stacks.workspace.path("a"), arguments, &[]);
        }
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn formatted_files_still_pass_terraform_fmt_after_check_fix() {
    // The buckets have null values and misspelled keys in their gantrycd tags. Fixing those changes
    // the width of the lines, so the `=` signs and comments must be realigned.
    const MAIN: &str = indoc! {r#"
        resource "aws_s3_bucket" "one" {
          tags = {
            Name                         = "é"  # the name
            "gantrycd:resource-identity" = null // opted out
          }
        }

        resource "aws_s3_bucket" "two" {
          tags = {
            Name                               = "two" # the name
            "gantrycd:resource-identity-relam" = "dev" # the realm
            "gantrycd.resource-identity"       = "x"   # the id
          }
        }

        resource "aws_s3_bucket" "three" {
          tags = {
            Name                               = "three" # the name
            Team                               = "shop"  # the owner
            "gantrycd:resource-identity-realm" = null
          }
        }
    "#};
    with_each_tool(|tool| {
        let workspace = Example::empty();
        workspace.write("main.tf", ["provider \"aws\" {}\n\n", MAIN].concat());
        tool.run(workspace.root(), &["fmt", "-check", "-diff"], &[]);
        let done = run_gantrycd(&workspace, &["check", "--fix"]);
        // Make sure that a fix was applied: `null` in bucket `one` becomes the string `"null"`.
        assert!(
            workspace.read("main.tf").contains("\"null\" //"),
            "{done:?}"
        );
        tool.run(workspace.root(), &["fmt", "-check", "-diff"], &[]);
    });
}

#[test]
#[ignore = "needs Terragrunt"]
fn gantrycd_init_keeps_the_settings_file_formatted() {
    programs::require(&["terragrunt"]);
    let workspace = Example::empty();
    write_files(
        workspace.root(),
        indoc! {r#"
            #- gantrycd.hcl
            stack "net" {
              tool = "tofu" # the team's choice
            }
            #- net/main.tf
            terraform {
              backend "s3" {}
            }
            #- net/env/dev.tfbackend
            bucket = "states"
            key    = "dev"
        "#},
    );
    let done = run_gantrycd(&workspace, &["init"]);
    // `init` must have added the backend file to the existing block.
    assert!(
        workspace.read("gantrycd.hcl").contains("backend_files"),
        "{done:?}"
    );
    // Use Terragrunt's formatter, because `terraform fmt` doesn't accept `gantrycd.hcl`.
    let mut format = Command::new(programs::directory("terragrunt").join("bin/terragrunt"));
    format.current_dir(workspace.root()).env_clear();
    tools::run(format.args(["hcl", "fmt", "--check", "--diff"]));
}
