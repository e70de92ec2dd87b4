//! Tests for the `gantrycd-ls github` commands, which sync a repository's environments and
//! variables with a settings file.
//!
//! This file holds what the submodules share. A test creates a [`Sandbox`], which pairs a checkout
//! with an in-process fake of GitHub, runs commands in it, and inspects each resulting [`Run`].

mod apply;
mod export;
mod fake;
mod faults;
mod live;
mod names;
mod other_tools;
mod programs;
mod property;
mod refusals;
mod saved_files;
mod server;

use std::process::{Command, Stdio};

use fake::{ADA, BOB, FakeGithub, PLATFORM_TEAM, Policy, Repository, Variables};
use gantrycd_support::example::Example;
use parking_lot::{MappedMutexGuard, MutexGuard};
use server::{Fault, Request, Server};

const BINARY: &str = env!("CARGO_BIN_EXE_gantrycd-ls");
const TOKEN: &str = "not-a-real-token";
/// The paths of the settings file in each of its two formats.
const HCL: &str = ".github/settings.hcl";
const YAML: &str = ".github/settings.yml";
/// Where the commands cache the values that they read from GitHub.
const CACHE: &str = ".gantrycd/github.json";
const NO_REQUESTS: [&str; 0] = [];

/// A local checkout with a settings file, and the fake GitHub that hosts its repository.
struct Sandbox {
    checkout: Example,
    server: Server,
    /// The path of the settings file.
    path: &'static str,
}

/// The result of a command, including the requests that it sent.
#[derive(Debug)]
struct Run {
    code: i32,
    out: String,
    err: String,
    requests: Vec<Request>,
}

impl Sandbox {
    /// Creates a checkout with `settings` in the file `path`, and an empty repository on GitHub.
    fn new(path: &'static str, settings: &str) -> Self {
        let checkout = Example::empty();
        // This is enough to mark the directory as the root of a repository.
        checkout.write(".git/HEAD", "");
        checkout.write(path, settings);
        Self {
            checkout,
            server: Server::start(),
            path,
        }
    }

    /// Sets up the example in `docs/guide/github.md`: its settings file, and a repository for which
    /// `plan` prints the documented output.
    fn documented() -> Self {
        let sandbox = Self::new(HCL, &documented_block("hcl"));
        let mut repository = sandbox.repository();
        repository.variables = variables("AWS_REGION=eu-central-1");
        let production = repository.environment("production");
        production.wait_timer = 10;
        // These are two of the reviewers that the fake knows.
        production.reviewers = [ADA, PLATFORM_TEAM].into();
        production.prevent_self_review = true;
        production.prevent_bypass = true;
        production.policy = custom_policy(&["branch main", "tag v*"]);
        production.variables =
            variables("AWS_ROLE_ARN=arn:aws:iam::111122223333:role/deploy REALM=live");
        let old = repository.environment("old");
        old.variables = variables("A=1 B=2 C=3");
        old.secrets = 2;
        drop(repository);
        sandbox
    }

    /// Locks the fake, so that a test can change its behavior. Drop the guard before running a
    /// command.
    fn github(&self) -> MappedMutexGuard<'_, FakeGithub> {
        MutexGuard::map(self.server.state(), |state| &mut state.github)
    }

    /// Like [`Self::github`], but returns the settings of the hosted repository.
    fn repository(&self) -> MappedMutexGuard<'_, Repository> {
        MappedMutexGuard::map(self.github(), |github| &mut github.repository)
    }

    /// Returns the environment variables that point gantrycd-ls at the fake.
    fn environment(&self) -> [(&str, &str); 3] {
        [
            ("GITHUB_API_URL", &self.server.url),
            ("GITHUB_REPOSITORY", "acme/infra"),
            ("GH_TOKEN", TOKEN),
        ]
    }

    /// Injects faults into the next run. `rule` receives each request and its zero-based number.
    fn inject(&self, rule: impl Fn(usize, &Request) -> Option<Fault> + Send + 'static) -> &Self {
        self.server.state().faults = Some(Box::new(rule));
        self
    }

    /// Builds `gantrycd-ls github` with these space-separated arguments, pointed at the fake.
    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(BINARY);
        command.arg("github").args(arguments.split(' '));
        command
            .current_dir(self.checkout.root())
            .stdin(Stdio::null());
        command.envs(self.environment());
        command
    }

    fn run(&self, arguments: &str) -> Run {
        self.run_command(&mut self.command(arguments))
    }

    /// Runs a command, collects its requests and clears any injected faults. Also asserts that the
    /// token appears nowhere but in the `Authorization` header.
    fn run_command(&self, command: &mut Command) -> Run {
        let output = command.output().unwrap();
        let mut state = self.server.state();
        state.faults = None;
        let mut run = Run {
            code: output.status.code().unwrap(),
            out: String::from_utf8(output.stdout).unwrap(),
            err: String::from_utf8(output.stderr).unwrap(),
            requests: std::mem::take(&mut state.requests),
        };
        for request in &mut run.requests {
            request.headers.retain(|(name, _)| name != "authorization");
        }
        let cache = std::fs::read_to_string(self.checkout.path(CACHE));
        assert!(!format!("{run:?} {cache:?}").contains(TOKEN), "{run:?}");
        run
    }

    /// Runs a command that must exit with 0 and print nothing to stderr.
    #[track_caller]
    fn succeed(&self, arguments: &str) -> Run {
        let run = self.run(arguments);
        let file = std::fs::read_to_string(self.checkout.path(self.path)).unwrap_or_default();
        assert_eq!(
            (run.code, &*run.err),
            (0, ""),
            "{arguments}\n{}\n{file}",
            run.out
        );
        run
    }

    /// Runs `plan` and `apply` with these options, then asserts that a second `apply` changes
    /// nothing and that an export produces an empty plan. Returns the first `apply`.
    #[track_caller]
    /// Applies the settings file with these options, and asserts that GitHub then matches it: a
    /// second `apply` changes nothing, and an export produces an empty plan. Returns the first
    /// `apply`.
    fn converge(&self, options: &str) -> Run {
        let plan = self.succeed(format!("plan {options}").trim());
        let apply = self.succeed(format!("apply --yes {options}").trim());
        // `apply` prints the same plan before it makes any changes.
        assert!(apply.out.starts_with(&plan.out), "{}", apply.out);
        let again = self.succeed(format!("apply --yes {options}").trim());
        assert_eq!(
            again.out,
            format!("No changes to acme/infra from {}.\n", self.path)
        );
        assert_eq!([plan.writes(), again.writes()].concat(), NO_REQUESTS);

        // Temporarily replace the file with an export. `--detailed-exitcode` only exits with 0 if
        // the plan is empty.
        let original = self.checkout.read(self.path);
        let format = if self.path == HCL { "hcl" } else { "yaml" };
        self.checkout.write(
            self.path,
            self.succeed(&format!("export --format {format}")).out,
        );
        self.succeed("plan --prune --detailed-exitcode");
        self.checkout.write(self.path, original);
        apply
    }
}

impl Run {
    /// Lists the requests as `METHOD PATH BODY`, with paths relative to the repository.
    fn lines(&self) -> Vec<String> {
        let lines = self.requests.iter().map(
            |Request {
                 method, path, body, ..
             }| {
                let line = format!("{method} {} {body}", path.replace("/repos/acme/infra/", ""));
                // A request without a body has `null` here.
                line.trim_end_matches(" null").to_owned()
            },
        );
        lines.collect()
    }

    /// Like [`Self::lines`], but without the `GET` requests.
    fn writes(&self) -> Vec<String> {
        self.lines()
            .into_iter()
            .filter(|line| !line.starts_with("GET"))
            .collect()
    }

    /// Asserts that the command exited with `code`, and that stderr contains `text`.
    #[track_caller]
    fn assert_fails(&self, code: i32, text: &str) {
        assert!(
            self.code == code && self.err.contains(text),
            "{}: {}",
            self.code,
            self.err
        );
    }
}

/// Parses a list of variables such as `A=1 B=2`.
fn variables(list: &str) -> Variables {
    let pairs = list.split(' ').filter_map(|pair| pair.split_once('='));
    pairs
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

/// Builds a deployment branch policy from patterns such as `branch main` and `tag v*`.
fn custom_policy(patterns: &[&str]) -> Policy {
    Policy::Custom(patterns.iter().map(ToString::to_string).collect())
}

/// Returns YAML settings that declare the variables `V00`, `V01` and so on, each with the value
/// `1`.
fn numbered_variables(count: usize) -> String {
    let items = (0..count).map(|number| format!("- {{ name: V{number:02}, value: 1 }}\n"));
    format!("variables:\n{}", String::from_iter(items))
}

/// Returns the rest of the first code block in `docs/guide/github.md` that begins with `start`.
/// `start` is the block's language tag, optionally followed by its first lines.
fn documented_block(start: &str) -> String {
    let page = include_str!("../../docs/guide/github.md");
    let (_, rest) = page.split_once(&format!("```{start}\n")).unwrap();
    rest.split("```").next().unwrap().to_owned()
}
