//! The fixture for the tests of `refresh --modules`, which uses real Terraform or OpenTofu to
//! download remote modules into the *store*, `.gantrycd/modules`. A *package* is the contents of
//! one download.
//!
//! Nothing comes from the internet: Git is configured to read `github.com/acme/…` from a local
//! directory, and archives and the module registry are served on loopback.

mod copies;
mod editor;
mod host;
mod safety;
mod since;
mod sources;
mod units;
mod upgrades;
mod versions;

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::states::SECRET;
use gantrycd_support::tools;
use host::PackageHost;
use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::refresh::{Run, run_binary};

/// A module that creates a bucket named after its `name` variable.
const BUCKET: &str = indoc! {r#"
    variable "name" {}
    resource "aws_s3_bucket" "b" { bucket = var.name }
"#};

/// A workspace, plus the Git repositories and archives that its remote modules come from.
struct Fixture {
    tool: Tool,
    workspace: Example,
    /// The home directory, with the Git repositories in `git` and the archives in `served`.
    outside: Example,
    package_host: PackageHost,
}

impl Fixture {
    fn new(tool: Tool) -> Self {
        let (workspace, outside) = (Example::empty(), Example::empty());
        let package_host = PackageHost::start(outside.path("served"));
        workspace.write("gantrycd.hcl", "");
        outside.write("tool.tfrc", package_host.cli_config());
        let repositories = outside.path("git").display().to_string();
        // The second `insteadOf` is for the test that puts credentials in a module source.
        let git_config = formatdoc! {r#"
            [user]
            name = test
            email = test@example.test
            [url "file://{repositories}/"]
            insteadOf = https://github.com/acme/
            insteadOf = https://me:{SECRET}@github.com/acme/
        "#};
        outside.write(".gitconfig", git_config);
        for directory in ["served", "tmp"] {
            fs::create_dir(outside.path(directory)).unwrap();
        }
        Self {
            tool,
            workspace,
            outside,
            package_host,
        }
    }

    /// Creates the fixture for a test that doesn't need to run with both Terraform and OpenTofu.
    fn with_opentofu() -> Self {
        Tool::OpenTofu.require();
        Self::new(Tool::OpenTofu)
    }

    /// Builds a command that has none of the user's credentials, and whose Git can't reach any
    /// host.
    fn command(&self, program: &str, directory: &Path) -> Command {
        let mut command = Command::new(program);
        let mut path = self.tool.search_path().into_os_string();
        path.push(":/usr/local/bin:/usr/bin:/bin");
        command
            .current_dir(directory)
            .stdin(Stdio::null())
            .env_clear()
            .env("PATH", path)
            .env("HOME", self.outside.root())
            .env("TMPDIR", self.outside.path("tmp"))
            .env("XDG_CACHE_HOME", self.outside.path("cache"))
            .env("TF_CLI_CONFIG_FILE", self.outside.path("tool.tfrc"))
            .env("CHECKPOINT_DISABLE", "1")
            .env("GIT_ALLOW_PROTOCOL", "file");
        command
    }

    fn gantrycd_ls(&self) -> Command {
        self.command(env!("CARGO_BIN_EXE_gantrycd-ls"), self.workspace.root())
    }

    /// Runs `gantrycd-ls` with space-separated arguments.
    fn run(&self, arguments: &str) -> Run {
        run_binary(self.gantrycd_ls().args(arguments.split(' ')))
    }

    /// Runs `refresh --modules`, which must succeed with this summary.
    #[track_caller]
    fn refresh(&self, summary: &str) {
        let run = self.run("refresh --modules");
        assert_eq!((run.code, run.out.trim()), (Some(0), summary), "{run:?}");
    }

    fn shell(&self, directory: &Path, script: &str) {
        tools::run(self.command("sh", directory).args(["-ec", script]));
    }

    /// Commits files to the branch `main` of `github.com/acme/NAME`, and tags the commit.
    fn publish(&self, name: &str, tag: &str, files: &[(&str, &str)]) {
        for (file, text) in files {
            self.outside.write(&format!("git/{name}.git/{file}"), text);
        }
        let script = format!("git init -qb main; git add -A; git commit -qm {tag}; git tag {tag}");
        self.shell(&self.outside.path(&format!("git/{name}.git")), &script);
    }

    /// Serves `files` as `NAME.tgz`, inside a directory called `top`, and returns the archive's
    /// URL.
    fn archive(&self, name: &str, files: &[(&str, &str)]) -> String {
        for (file, text) in files {
            self.outside.write(&format!("{name}/top/{file}"), text);
        }
        let script = format!("tar czf served/{name}.tgz -C {name} top");
        self.shell(self.outside.root(), &script);
        format!("http://{}/{name}.tgz", self.package_host.host)
    }

    /// Writes a stack that calls `source` as `module "m"`, with `arguments` as further lines of
    /// that block. Its backend has no state.
    fn stack(&self, name: &str, source: &str, arguments: &str) {
        let (host, call) = (&self.package_host.host, call(source, arguments));
        let text = formatdoc! {r#"
            {call}terraform {{
              backend "http" {{ address = "http://{host}/{name}" }}
            }}
            provider "aws" {{ region = "eu-west-1" }}
        "#};
        self.workspace.write(&format!("{name}/main.tf"), text);
    }

    /// Writes the applied stack `reader`, whose data source reads the bucket `extra`. Destroying
    /// that bucket in another stack therefore causes a `breaks-reader` finding.
    fn add_bucket_reader(&self) {
        let text = "data \"aws_s3_bucket\" \"b\" { bucket = \"extra\" }\n";
        self.workspace.write("reader/main.tf", text);
        // Change the resource's `mode` from `managed` to `data`, and the state's `lineage` from
        // `owner` to `reader`.
        let state = state(&[("", "extra")]).replace("managed", "data");
        (self.workspace).write("reader/terraform.tfstate", state.replace("owner", "reader"));
    }

    /// Runs `check`, and returns its JSON report. `data-loss` is excluded, because it would report
    /// every bucket that these tests destroy.
    fn check(&self) -> Value {
        let run = self.run("check --format=json --exclude=data-loss");
        serde_json::from_str(&run.out).expect(&run.err)
    }

    /// Returns the stacks that `check` couldn't fully check for the given `reason`. The report
    /// calls these entries `gaps`.
    fn unchecked_stacks(&self, reason: &str) -> Vec<String> {
        let report = self.check();
        let gaps = report["summary"]["coverage"]["gaps"].as_array().unwrap();
        let gaps = gaps.iter().filter(|gap| gap["reason"] == reason);
        let names = gaps.flat_map(|gap| gap["stack_names"].as_array().unwrap());
        names.map(|it| it.as_str().unwrap().to_owned()).collect()
    }

    /// Runs `check`, and returns each finding as `PATH CODE`.
    fn findings(&self) -> Vec<String> {
        let report = self.check();
        let findings = report["findings"].as_array().unwrap().iter();
        let describe = |it: &Value| format!("{} {}", it["path"], it["code"]).replace('"', "");
        findings.map(describe).collect()
    }

    /// Returns the sorted directory names in the store, without their hash suffixes.
    fn stored_packages(&self) -> Vec<String> {
        let entries = fs::read_dir(self.workspace.path(".gantrycd/modules")).unwrap();
        let directories = entries.flatten().filter(|it| it.path().is_dir());
        let names = directories.map(|it| it.file_name().into_string().unwrap());
        let mut names = Vec::from_iter(names.map(|it| it.rsplit_once('-').unwrap().0.to_owned()));
        names.sort();
        names
    }
}

/// Returns a `module "m"` block with this source, followed by the lines in `arguments`.
fn call(source: &str, arguments: &str) -> String {
    formatdoc! {r#"
        module "m" {{
          source = "{source}"
          {arguments}
        }}
    "#}
}

/// Builds a state from pairs of a module address (empty for the root module) and the name of the
/// bucket in that module. The state has serial 1 and the lineage `owner`.
fn state(buckets: &[(&str, &str)]) -> String {
    let resources = buckets.iter().map(|(module, name)| {
        let attributes =
            serde_json::json!({ "arn": format!("arn:aws:s3:::{name}"), "bucket": name });
        serde_json::json!({
            "module": module, "mode": "managed", "type": "aws_s3_bucket", "name": "b",
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{ "schema_version": 0, "attributes": attributes }],
        })
    });
    let resources = Vec::from_iter(resources);
    serde_json::json!({ "version": 4, "serial": 1, "lineage": "owner", "resources": resources })
        .to_string()
}
