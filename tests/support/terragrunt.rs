//! Provides Terragrunt units applied by the real Terragrunt and OpenTofu, with their state on a
//! local server, and builds commands that run Terragrunt.

use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::Command;

use indoc::indoc;

use super::example::Example;
use super::paths;
use super::programs::{self, Tool};
use super::states::StateServer;
use super::tools;

/// The shared `root.hcl`, in which `ADDRESS` is a placeholder for the state server's URL. Its
/// `run_cmd` and hook deliberately print JSON-like noise, so that `gantrycd-ls refresh` has to pick
/// the state out of Terragrunt's output.
const ROOT: &str = indoc! {r#"
    locals {
      noise = run_cmd("echo", "{\"version\": 4, \"team\": \"shop\"}")
    }
    terraform {
      after_hook "noise" {
        commands = ["state"]
        execute  = ["printf", "{ done"]
      }
    }
    remote_state {
      backend  = "http"
      generate = { path = "backend.tf", if_exists = "overwrite_terragrunt" }
      config = {
        address   = "ADDRESS${get_env("STAGE")}-${basename(get_terragrunt_dir())}"
        retry_max = 0
      }
    }
"#};

const NETWORK_MODULE: &str = indoc! {r#"
    resource "terraform_data" "network" {}
    output "vpc_id" { value = "vpc-1" }
    output "subnet_id" { value = "subnet-1" }
"#};

const APP_MODULE: &str = indoc! {r#"
    variable "vpc_id" { type = string }
    resource "terraform_data" "app" { input = var.vpc_id }
"#};

const NETWORK_UNIT: &str = indoc! {r#"
    include "root" {
      path = find_in_parent_folders("root.hcl")
    }
    terraform {
      source = "../../modules/network"
    }
"#};

const APP_UNIT: &str = indoc! {r#"
    include "root" {
      path = find_in_parent_folders("root.hcl")
    }
    terraform {
      source = "../../modules/app"
    }
    dependency "network" {
      config_path = "../network"
    }
    inputs = {
      vpc_id = dependency.network.outputs.vpc_id
    }
"#};

/// Two applied units, in which `live/app` reads an output of `live/network`. Like a fresh clone,
/// the workspace has no `.terragrunt-cache`.
pub struct AppliedUnits {
    pub workspace: Example,
    pub server: StateServer,
    /// An empty directory to use as `HOME`, which keeps the user's settings out.
    home: Example,
}

impl AppliedUnits {
    /// Writes both units and applies them.
    pub fn create() -> Self {
        programs::require(&["terragrunt", "opentofu"]);
        let units = Self {
            workspace: Example::empty(),
            server: StateServer::start(),
            home: Example::empty(),
        };
        for (path, text) in [
            // `root.hcl` reads `STAGE`, so gantrycd-ls needs the value that the applies use.
            ("gantrycd.hcl", "environment = { STAGE = \"live\" }\n"),
            (
                "root.hcl",
                &ROOT.replace("ADDRESS", &units.server.address("")),
            ),
            ("modules/network/main.tf", NETWORK_MODULE),
            ("modules/app/main.tf", APP_MODULE),
            ("live/network/terragrunt.hcl", NETWORK_UNIT),
            ("live/app/terragrunt.hcl", APP_UNIT),
        ] {
            units.workspace.write(path, text);
        }
        for unit in ["live/network", "live/app"] {
            tools::run(units.terragrunt(unit).args(["apply", "-auto-approve"]));
        }
        for unit in ["live/network", "live/app"] {
            fs::remove_dir_all(units.workspace.path(unit).join(".terragrunt-cache")).unwrap();
        }
        // Discard the requests made by the applies, so that tests only see their own.
        units.server.requests();
        units
    }

    /// Like [`Self::create`], but also caches the units' state with `gantrycd-ls refresh --all`.
    pub fn refreshed() -> Self {
        let units = Self::create();
        tools::run(units.gantrycd_ls("").args(["refresh", "--all"]));
        units
    }

    /// Returns a Terragrunt command that runs in `directory`, with access to the state server.
    pub fn terragrunt(&self, directory: &str) -> Command {
        let program = programs::directory("terragrunt").join("bin/terragrunt");
        let mut command = self.command(&program, directory);
        command
            .env("STAGE", "live")
            .env("TG_NON_INTERACTIVE", "true");
        command
    }

    /// Returns a gantrycd-ls command that runs in `directory`, with Terragrunt and OpenTofu on its
    /// `PATH`.
    pub fn gantrycd_ls(&self, directory: &str) -> Command {
        self.command(&paths::binary(), directory)
    }

    fn command(&self, program: &Path, directory: &str) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir(self.workspace.path(directory))
            .env_clear()
            .env("PATH", search_path())
            .env("HOME", self.home.root())
            .env("CHECKPOINT_DISABLE", "1")
            .envs(StateServer::credentials());
        command
    }
}

/// Returns a command that runs the pinned Terragrunt without the user's settings or credentials.
pub fn command(directory: &Path, home: &Path) -> Command {
    let mut command = Command::new(programs::directory("terragrunt").join("bin/terragrunt"));
    command
        .current_dir(directory)
        .env_clear()
        .env("PATH", search_path())
        .env("HOME", home)
        .env("CHECKPOINT_DISABLE", "1")
        .env("TG_NON_INTERACTIVE", "true");
    command
}

/// Returns a `PATH` with the pinned Terragrunt and OpenTofu, followed by the system directories.
pub fn search_path() -> OsString {
    let pinned = [
        programs::directory("terragrunt").join("bin"),
        Tool::OpenTofu.search_path(),
    ];
    std::env::join_paths(pinned.into_iter().chain(["/usr/bin".into(), "/bin".into()])).unwrap()
}
