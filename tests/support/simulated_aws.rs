//! Runs the real Terraform or OpenTofu against a simulated AWS provider, to produce real plans and
//! state without a cloud account.
//!
//! The provider is `tests/support/simulated_aws/simulated_aws.py`, which documents what it
//! simulates.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use serde_json::Value as Json;

use super::paths;
use super::programs::Tool;
use super::tools;

/// The Python packages that the provider needs.
const PACKAGES: [&str; 2] = ["grpcio==1.86.1", "msgpack==1.2.4"];

/// A running provider, which stops on drop.
pub struct SimulatedAws {
    tool: Tool,
    process: Child,
    /// The value of `TF_REATTACH_PROVIDERS`, which makes Terraform connect to this process instead
    /// of installing and starting the real provider.
    reattach_config: String,
}

impl SimulatedAws {
    /// Starts a provider that offers the given resource and data source types, or all of them if
    /// `types` is empty.
    pub fn start(tool: Tool, types: &[&str]) -> Self {
        let script = "tests/support/simulated_aws/simulated_aws.py";
        let mut process = Command::new(install_python())
            .arg(paths::repository().join(script))
            .arg("--serve")
            .env("SIMULATED_AWS_TYPES", types.join(" "))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        // The provider prints this as its first line, once it is listening.
        let reattach_config = lines.next().expect("the provider should start").unwrap();
        Self {
            tool,
            process,
            reattach_config,
        }
    }

    /// Runs a Terraform command that must succeed, and returns its output.
    pub fn run(&self, root: &Path, arguments: &[&str]) -> Vec<u8> {
        let environment = [("TF_REATTACH_PROVIDERS", &*self.reattach_config)];
        self.tool.run(root, arguments, &environment)
    }

    /// Installs the modules of a root module and applies it.
    pub fn apply(&self, root: &Path) {
        self.run(root, &["get", "-no-color"]);
        self.run(root, &["apply", "-auto-approve", "-no-color"]);
    }

    /// Installs a root module's modules, plans it, and returns the plan as JSON. The saved plan is
    /// left in the file `plan`.
    pub fn plan(&self, root: &Path) -> Json {
        self.run(root, &["get", "-no-color"]);
        self.run(root, &["plan", "-out=plan", "-input=false", "-no-color"]);
        serde_json::from_slice(&self.run(root, &["show", "-json", "plan"])).unwrap()
    }
}

impl Drop for SimulatedAws {
    fn drop(&mut self) {
        // `wait` closes the provider's standard input, which makes it exit.
        _ = self.process.wait();
    }
}

/// Creates a virtual environment with [`PACKAGES`] unless one exists, and returns its interpreter.
fn install_python() -> PathBuf {
    let (directory, _lock) = tools::install_directory("simulated-aws");
    let environment = directory.join("venv");
    let python = environment.join("bin/python");
    let imported = Command::new(&python)
        .args(["-c", "import grpc, msgpack"])
        .output();
    if !imported.is_ok_and(|it| it.status.success()) {
        let create = ["-m", "venv", "--clear"];
        tools::run(Command::new("python3").args(create).arg(&environment));
        let install = ["-m", "pip", "install", "--quiet"];
        tools::run(Command::new(&python).args(install).args(PACKAGES));
    }
    python
}
