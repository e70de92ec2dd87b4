//! Runs Terraform or OpenTofu with the real AWS provider against an empty account in moto, an AWS
//! emulator that listens on the loopback interface.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_support::programs::{self, Tool};
use gantrycd_support::server::Server;
use gantrycd_support::tools;
use serde_json::Value as Json;

const PROVIDER: &str = "terraform-provider-aws";
const PROVIDER_SOURCE: &str = "registry.terraform.io/hashicorp/aws";

/// The provider sleeps after many of its requests. High parallelism lets those waits overlap.
const PARALLELISM: &str = "-parallelism=128";

/// Fails unless the provider and moto are installed.
#[track_caller]
pub fn require() {
    programs::require(&[PROVIDER, "moto"]);
}

/// A running moto server and AWS provider.
///
/// The provider takes seconds to start, so all commands share one process and must run one at a
/// time.
pub struct Cloud {
    tool: Tool,
    provider: Server,
    moto: Server,
    /// Additional environment variables for each Terraform or OpenTofu command.
    pub environment: Vec<(&'static str, String)>,
}

impl Cloud {
    pub fn start(tool: Tool) -> Self {
        Self::start_with_moto(tool, "moto_server", &[])
    }

    /// Like [`Self::start`], but launches moto through `program`, which must be in moto's Python
    /// environment and accept the options of `moto_server`.
    pub fn start_with_moto(tool: Tool, program: &str, arguments: &[&str]) -> Self {
        require();
        tool.require();
        let moto = start_moto(program, arguments);
        Self {
            tool,
            provider: start_provider(&moto.address),
            moto,
            environment: Vec::new(),
        }
    }

    /// Returns moto's URL.
    pub fn address(&self) -> &str {
        &self.moto.address
    }

    /// Builds a Terraform or OpenTofu command that uses the running provider and moto.
    pub fn command(&self, stack: &Path, arguments: &[&str]) -> Command {
        // `TF_REATTACH_PROVIDERS` makes the command use the running provider. Its value names the
        // provider by its registry, which is a different one for OpenTofu.
        let reattach = match self.tool {
            Tool::Terraform => self.provider.address.clone(),
            Tool::OpenTofu => self
                .provider
                .address
                .replace("terraform.io", "opentofu.org"),
        };
        let mut command = self.tool.command(stack);
        command.args(arguments).envs([
            ("TF_REATTACH_PROVIDERS", &*reattach),
            ("TF_CLI_ARGS", "-no-color"),
            ("TF_CLI_ARGS_apply", PARALLELISM),
            // An `s3` backend also uses moto.
            ("AWS_ENDPOINT_URL", &self.moto.address),
            ("HTTP_PROXY", &self.moto.address),
            ("HTTPS_PROXY", &self.moto.address),
            ("AWS_ACCESS_KEY_ID", "test"),
            ("AWS_SECRET_ACCESS_KEY", "test"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
        ]);
        command.envs(self.environment.iter().cloned());
        command
    }

    /// Runs a command that must succeed, and returns its output.
    pub fn run(&self, stack: &Path, arguments: &[&str]) -> String {
        tools::run(&mut self.command(stack, arguments))
    }

    /// Runs a `plan` or `apply` that is allowed to fail, and returns its JSON log events.
    pub fn attempt(&self, stack: &Path, command: &str, options: &[&str]) -> Vec<Json> {
        run_with_events(self.command(stack, &[command, "-json"]).args(options))
    }

    /// Installs the modules of a stack and applies it.
    pub fn apply(&self, stack: &Path) {
        self.run(stack, &["get"]);
        self.run(stack, &["apply", "-auto-approve"]);
    }

    /// Saves a plan to `plan.bin`, even if it has errors, and returns it as JSON.
    pub fn plan(&self, stack: &Path, options: &[&str]) -> Json {
        for error in errors(&self.save_plan(stack, options)) {
            println!("{:?}: {} {}", self.tool, error["summary"], error["detail"]);
        }
        self.show_plan(stack)
    }

    /// Saves a plan to `plan.bin`, and returns the command's JSON log events.
    pub fn save_plan(&self, stack: &Path, options: &[&str]) -> Vec<Json> {
        _ = fs::remove_file(stack.join("plan.bin"));
        self.attempt(stack, "plan", &[&["-out=plan.bin"], options].concat())
    }

    /// Returns the saved plan as JSON.
    pub fn show_plan(&self, stack: &Path) -> Json {
        serde_json::from_str(&self.run(stack, &["show", "-json", "plan.bin"])).unwrap()
    }
}

/// Runs a `-json` command that is allowed to fail, and returns its log events. Asserts that it
/// fails exactly if it logs an error.
pub fn run_with_events(command: &mut Command) -> Vec<Json> {
    let output = command.output().unwrap();
    let events = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
    let events: Vec<_> = events.map(Result::unwrap).collect();
    assert_eq!(
        output.status.success(),
        errors(&events).next().is_none(),
        "{output:?}"
    );
    events
}

/// Returns the error diagnostics among the log events.
pub fn errors(events: &[Json]) -> impl Iterator<Item = &Json> {
    let diagnostics = events.iter().map(|event| &event["diagnostic"]);
    diagnostics.filter(|diagnostic| diagnostic["severity"] == "error")
}

/// Starts moto on a free port. The server's `address` is the URL that moto prints.
fn start_moto(program: &str, arguments: &[&str]) -> Server {
    let mut command = Command::new(programs::directory("moto").join("bin").join(program));
    command.env_clear().args(arguments);
    command.args(["-H", "127.0.0.1", "-p", "0"]);
    Server::start(&mut command, r"Running on (http://127\.0\.0\.1:\d+)\s")
}

/// Starts the provider in debug mode, in which it keeps running between commands. The server's
/// `address` is the value that it prints for `TF_REATTACH_PROVIDERS`.
fn start_provider(moto: &str) -> Server {
    let mut command = Command::new(provider_binary());
    command.env_clear().arg("-debug").envs([
        ("AWS_REGION", "eu-west-1"),
        ("AWS_ENDPOINT_URL", moto),
        // Some services add a prefix to the endpoint's host name. Using moto as the proxy keeps
        // those requests on this machine too.
        ("HTTP_PROXY", moto),
        ("HTTPS_PROXY", moto),
        // `-debug` would log megabytes for each command.
        ("TF_LOG_SDK", "off"),
        ("TF_LOG_PROVIDER_AWS", "off"),
        // Collect garbage less often, which trades memory for speed.
        ("GOGC", "300"),
    ]);
    Server::start(&mut command, "TF_REATTACH_PROVIDERS='(.*)'")
}

fn provider_binary() -> PathBuf {
    let version = programs::version(PROVIDER);
    let platforms =
        programs::directory(PROVIDER).join(format!("plugins/{PROVIDER_SOURCE}/{version}"));
    // Only the build for this platform is installed.
    let platform = fs::read_dir(platforms).unwrap().next().unwrap().unwrap();
    platform.path().join(format!("{PROVIDER}_v{version}"))
}
