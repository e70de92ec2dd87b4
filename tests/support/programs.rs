//! Locates and runs Terraform, OpenTofu and the other real programs that tests compare against, at
//! the versions pinned in `.ci/versions`.
//!
//! `.ci/install-programs` installs them. Programs on the `PATH` are never used, because other
//! versions produce different results.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use serde_json::Value as Json;

use super::paths;
use super::tools;

/// The pinned versions, as `PACKAGE=VERSION` lines.
const VERSIONS: &str = concat!(
    include_str!("../../.ci/versions"),
    include_str!("../../.ci/provider-versions")
);

/// The pinned version of a package.
pub fn version(package: &str) -> &'static str {
    let mut versions = VERSIONS.lines().filter_map(|line| line.split_once('='));
    versions.find(|(name, _)| *name == package).unwrap().1
}

/// Returns the directory that a package is installed in, under `GANTRYCD_PROGRAMS` or else
/// `target/programs`.
pub fn directory(package: &str) -> PathBuf {
    let default = paths::target().join("programs");
    let programs = std::env::var_os("GANTRYCD_PROGRAMS").map_or(default, PathBuf::from);
    programs.join(format!("{package}-{}", version(package)))
}

/// Fails unless these packages are installed.
#[track_caller]
pub fn require(packages: &[&str]) {
    for package in packages {
        assert!(
            directory(package).join("installed").exists(),
            "this test needs {package} {}: run .ci/install-programs",
            version(package)
        );
    }
}

/// Terraform or OpenTofu, at its pinned version.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Tool {
    Terraform,
    OpenTofu,
}

impl Tool {
    pub const ALL: [Self; 2] = [Self::Terraform, Self::OpenTofu];

    /// The name of the command.
    pub fn name(self) -> &'static str {
        match self {
            Self::Terraform => "terraform",
            Self::OpenTofu => "tofu",
        }
    }

    fn package(self) -> &'static str {
        match self {
            Self::Terraform => "terraform",
            Self::OpenTofu => "opentofu",
        }
    }

    /// Returns the name and contents of the version file, such as `.terraform-version`, that
    /// selects this tool for the stacks under its directory.
    pub fn version_file(self) -> (String, &'static str) {
        (
            format!(".{}-version", self.package()),
            version(self.package()),
        )
    }

    /// Returns a directory to use as `PATH`, which contains this tool but not the other one.
    pub fn search_path(self) -> PathBuf {
        directory(self.package()).join("bin")
    }

    /// Fails unless the tool is installed and reports the pinned version.
    #[track_caller]
    pub fn require(self) {
        require(&[self.package()]);
        let output = self.run(&self.search_path(), &["version", "-json"], &[]);
        let output: Json = serde_json::from_slice(&output).unwrap();
        assert_eq!(output["terraform_version"], version(self.package()));
    }

    /// Returns a command that runs the tool in `root`, without the user's settings or credentials.
    pub fn command(self, root: &Path) -> Command {
        let mut command = Command::new(self.search_path().join(self.name()));
        command
            .current_dir(root)
            .env_clear()
            .env("HOME", paths::scratch())
            .env("TF_IN_AUTOMATION", "1")
            // Without this, much of a short run goes into Go's garbage collection.
            .env("GOGC", "800")
            // Don't check online for a newer version.
            .env("CHECKPOINT_DISABLE", "1");
        command
    }

    /// Runs a command that must succeed, and returns its output.
    pub fn run(self, root: &Path, arguments: &[&str], environment: &[(&str, &str)]) -> Vec<u8> {
        let mut command = self.command(root);
        tools::run(command.args(arguments).envs(environment.iter().copied())).into_bytes()
    }
}

/// Runs `test` with Terraform and OpenTofu in parallel. Each thread is named after its tool, so
/// that a panic shows which one failed.
pub fn with_each_tool(test: impl Fn(Tool) + Sync) {
    let test = &test;
    thread::scope(|scope| {
        for tool in Tool::ALL {
            tool.require();
            let thread = thread::Builder::new().name(tool.name().to_owned());
            thread.spawn_scoped(scope, move || test(tool)).unwrap();
        }
    });
}
