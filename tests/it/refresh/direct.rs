//! Tests for direct reading, where `refresh` downloads state from the backend without running
//! Terraform or OpenTofu. The tests are in the submodules, and this file provides their shared
//! fixture, [`FreshClone`].

mod answers;
mod aws;
mod aws_logins;
mod azure;
mod azurite;
mod consent;
mod editor;
mod faults;
mod gateway;
mod google;
mod google_emulator;
mod hcp;
mod lost_network;
mod not_found;
mod rounds;
mod s3;
mod s3_servers;

use std::process::{Command, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gateway::Gateway;
use indoc::formatdoc;

use crate::refresh::{Run, run_binary};

/// An uninitialized repository on a machine without `terraform` or `tofu`. All HTTP requests go to
/// `gateway`, a proxy that plays the part of the cloud.
struct FreshClone<'a> {
    /// The repository, in a temporary directory.
    files: Example,
    /// The user's home directory. Its `bin` is the only directory on the `PATH`.
    home: Example,
    gateway: &'a Gateway,
}

impl<'a> FreshClone<'a> {
    fn new(gateway: &'a Gateway) -> Self {
        let (files, home) = (Example::empty(), Example::empty());
        files.write("gantrycd.hcl", "");
        Self {
            files,
            home,
            gateway,
        }
    }

    /// Writes a stack with the given `backend` or `cloud` block.
    fn add_stack(&self, stack: &str, block: &str) {
        let text = formatdoc! {"
            terraform {{
              {block}
            }}
        "};
        self.files.write(&format!("{stack}/main.tf"), text);
    }

    /// Builds a `gantrycd-ls refresh` command with space-separated `arguments` and extra
    /// environment `variables`.
    fn command(&self, arguments: &str, variables: &[(&str, &str)]) -> Command {
        self.binary(&format!("refresh {arguments}"), variables)
    }

    /// Builds a `gantrycd-ls` command whose environment has only `HOME`, `PATH`, the proxy settings
    /// and `variables`.
    fn binary(&self, arguments: &str, variables: &[(&str, &str)]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
        command
            .current_dir(self.files.root())
            .args(arguments.split(' '))
            .stdin(Stdio::null())
            .env_clear()
            .env("HOME", self.home.root())
            .env("PATH", self.home.path("bin"))
            .envs(self.gateway.variables())
            .envs(variables.iter().copied());
        command
    }

    fn refresh(&self, arguments: &str, variables: &[(&str, &str)]) -> Run {
        run_binary(&mut self.command(arguments, variables))
    }

    /// Runs `check --require-states`, which exits with 2 if any state is missing or outdated.
    fn require_states(&self) -> Run {
        run_binary(&mut self.binary("check --require-states", &[]))
    }

    /// Force-refreshes a repository with a single stack, and returns that stack's result.
    fn message(&self, variables: &[(&str, &str)]) -> String {
        let run = self.refresh("--all --force", variables);
        let [message] = &run.stack_messages()[..] else {
            panic!("{run:?}");
        };
        message.clone()
    }

    /// Runs real Terraform or OpenTofu in a stack, as a pipeline would.
    fn run_tool(&self, tool: Tool, stack: &str, arguments: &str, variables: &[(&str, &str)]) {
        let mut command = tool.command(&self.files.path(stack));
        command
            .args(arguments.split(' '))
            .envs(self.gateway.variables())
            .envs(variables.iter().copied());
        gantrycd_support::tools::run(&mut command);
    }

    /// Applies `count` resources to `name`, which is `STACK` or `STACK@WORKSPACE`, and then leaves
    /// the directory uninitialized again. The resources hold a secret that must never be cached.
    fn apply(&self, tool: Tool, name: &str, count: usize, variables: &[(&str, &str)]) {
        let (stack, workspace) = name.split_once('@').unwrap_or((name, "default"));
        let resources = formatdoc! {r#"
            resource "terraform_data" "d" {{
              count = {count}
              input = "{}"
            }}
        "#, crate::refresh::SECRET};
        self.files.write(&format!("{stack}/data.tf"), resources);
        let variables = [variables, &[("TF_WORKSPACE", workspace)]].concat();
        for arguments in ["init -input=false", "apply -auto-approve"] {
            self.run_tool(tool, stack, arguments, &variables);
        }
        self.files.remove(&format!("{stack}/data.tf"));
        std::fs::remove_dir_all(self.files.path(&format!("{stack}/.terraform"))).unwrap();
    }
}

/// Returns each stack's result without its serial, such as `a: 2 resources`.
fn without_serials(run: &Run) -> Vec<String> {
    let messages = run.stack_messages();
    messages
        .iter()
        .map(|it| it.split(", serial").next().unwrap().to_owned())
        .collect()
}
