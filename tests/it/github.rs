//! Tests for the `gantrycd-ls github` commands, which run against an in-process fake of GitHub.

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

use fake::{FakeGithub, Policy, Repository, Variables};
use gantrycd_support::example::Example;
use parking_lot::{MappedMutexGuard, MutexGuard};
use server::{Fault, Request, Server};

const BINARY: &str = env!("CARGO_BIN_EXE_gantrycd-ls");
const TOKEN: &str = "not-a-real-token";
const HCL: &str = ".github/settings.hcl";
const YAML: &str = ".github/settings.yml";
const CACHE: &str = ".gantrycd/github.json";

/// A checkout, and its repository on GitHub.
struct Sandbox {
    checkout: Example,
    server: Server,
    /// The path of the settings file.
    path: &'static str,
}

#[derive(Debug)]
struct Run {
    code: i32,
    out: String,
    err: String,
    requests: Vec<Request>,
}

impl Sandbox {
    fn new(path: &'static str, settings: &str) -> Self {
        let checkout = Example::empty();
        checkout.write(".git/HEAD", "");
        checkout.write(path, settings);
        Self {
            checkout,
            server: Server::start(),
            path,
        }
    }

    /// The example of the documentation, with the repository that its plan is for.
    fn documented() -> Self {
        let sandbox = Self::new(HCL, &documented_block("hcl"));
        let mut repository = sandbox.repository();
        repository.variables = variables("AWS_REGION=eu-central-1");
        let production = repository.environment("production");
        production.wait_timer = 10;
        production.reviewers = [0, 2].into();
        (production.prevent_self_review, production.prevent_bypass) = (true, true);
        production.policy = custom_policy(&["branch main", "tag v*"]);
        production.variables =
            variables("AWS_ROLE_ARN=arn:aws:iam::111122223333:role/deploy REALM=live");
        let old = repository.environment("old");
        (old.variables, old.secrets) = (variables("A=1 B=2 C=3"), 2);
        drop(repository);
        sandbox
    }

    fn github(&self) -> MappedMutexGuard<'_, FakeGithub> {
        MutexGuard::map(self.server.state(), |state| &mut state.github)
    }

    fn repository(&self) -> MappedMutexGuard<'_, Repository> {
        MappedMutexGuard::map(self.github(), |github| &mut github.repository)
    }

    fn environment(&self) -> [(&str, &str); 3] {
        [
            ("GITHUB_API_URL", &self.server.url),
            ("GITHUB_REPOSITORY", "acme/infra"),
            ("GH_TOKEN", TOKEN),
        ]
    }

    /// Sets the faults of the next run.
    fn inject(&self, rule: impl Fn(usize, &Request) -> Option<Fault> + Send + 'static) -> &Self {
        self.server.state().faults = Some(Box::new(rule));
        self
    }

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

    /// Also checks that the token appears only in its header.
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

    /// Runs `plan`, `apply`, `apply` again, `export` and `plan`. Returns the first `apply`.
    #[track_caller]
    fn converge(&self, options: &str) -> Run {
        let plan = self.succeed(format!("plan {options}").trim());
        let apply = self.succeed(format!("apply --yes {options}").trim());
        assert!(apply.out.starts_with(&plan.out), "{}", apply.out);
        let again = self.succeed(format!("apply --yes {options}").trim());
        assert_eq!(
            again.out,
            format!("No changes to acme/infra from {}.\n", self.path)
        );
        assert_eq!([plan.writes(), again.writes()].concat(), [""; 0]);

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
    /// `METHOD PATH BODY` of each request. Paths are relative to the repository.
    fn lines(&self) -> Vec<String> {
        let lines = self.requests.iter().map(
            |Request {
                 method, path, body, ..
             }| {
                let line = format!("{method} {} {body}", path.replace("/repos/acme/infra/", ""));
                line.trim_end_matches(" null").to_owned()
            },
        );
        lines.collect()
    }

    fn writes(&self) -> Vec<String> {
        self.lines()
            .into_iter()
            .filter(|line| !line.starts_with("GET"))
            .collect()
    }

    /// Checks the exit code, and that the error has this text.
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

/// Reads `A=1 B=2`.
fn variables(list: &str) -> Variables {
    let pairs = list.split(' ').filter_map(|pair| pair.split_once('='));
    pairs
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

fn custom_policy(patterns: &[&str]) -> Policy {
    Policy::Custom(patterns.iter().map(ToString::to_string).collect())
}

/// The variables `V00` and so on, each with the value `1`.
fn numbered_variables(count: usize) -> String {
    let items = (0..count).map(|number| format!("- {{ name: V{number:02}, value: 1 }}\n"));
    format!("variables:\n{}", String::from_iter(items))
}

/// The rest of the first block of code in `docs/guide/github.md` with this start.
fn documented_block(start: &str) -> String {
    let page = include_str!("../../docs/guide/github.md");
    let (_, rest) = page.split_once(&format!("```{start}\n")).unwrap();
    rest.split("```").next().unwrap().to_owned()
}
