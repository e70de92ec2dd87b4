//! Tests for direct reading, where `refresh` downloads state from the backend without running
//! Terraform or OpenTofu.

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

/// A fresh clone on a machine without `terraform` and `tofu`.
struct FreshClone<'a> {
    files: Example,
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

    /// `block` is a `backend` or `cloud` block. A semicolon stands for a line break.
    fn add_stack(&self, stack: &str, block: &str) {
        let text = formatdoc! {"
            terraform {{
              {}
            }}
        ", block.replace(';', "\n")};
        self.files.write(&format!("{stack}/main.tf"), text);
    }

    fn command(&self, arguments: &str, variables: &[(&str, &str)]) -> Command {
        self.binary(&format!("refresh {arguments}"), variables)
    }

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

    fn require_states(&self) -> Run {
        run_binary(&mut self.binary("check --require-states", &[]))
    }

    /// The message about the only stack.
    fn message(&self, variables: &[(&str, &str)]) -> String {
        let run = self.refresh("--all --force", variables);
        let [message] = &run.stack_messages()[..] else {
            panic!("{run:?}");
        };
        message.clone()
    }

    /// Runs a real tool in a stack, as the pipeline does.
    fn run_tool(&self, tool: Tool, stack: &str, arguments: &str, variables: &[(&str, &str)]) {
        let mut command = tool.command(&self.files.path(stack));
        command
            .args(arguments.split(' '))
            .envs(self.gateway.variables())
            .envs(variables.iter().copied());
        gantrycd_support::tools::run(&mut command);
    }

    /// Lets a real tool write a state with this number of resources.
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

/// The messages about stacks, without serials.
fn counts(run: &Run) -> Vec<String> {
    let messages = run.stack_messages();
    let counts = messages
        .iter()
        .map(|it| it.split(", serial").next().unwrap());
    counts.map(str::to_owned).collect()
}
