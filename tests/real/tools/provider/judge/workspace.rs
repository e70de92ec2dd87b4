//! Runs gantrycd-ls on many generated test cases at once, because starting it takes longer than
//! analyzing a case. The cases are combined into one repository, and the report is split into one
//! [`Answer`] per case.
//!
//! Each case has a unique *marker* such as `q0007`, which replaces `@` in its paths and files. Its
//! hidden files, which only the real tools may see, are left out.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::mock::StateBucket;
use gantrycd_support::test_editor::{FileEvents, TestEditor, uri};
use gantrycd_support::{git, programs, tools};
use indoc::formatdoc;
use regex::{Captures, Regex};
use serde_json::{Value as Json, json};

use super::answer::{Answer, Order};
use super::case::{Case, Files, find_mark, is_hidden, mark, stack_of};
use super::recording::Recording;
use super::runner::state_path;
use crate::tools::provider::{items, text};

/// Assigns an account to a case's stacks. Without one, a new stack with a local backend would be
/// treated as an example and not compared with the others.
const SETTINGS: &str = r#"stack "@/*" { scopes = { aws = "123456789012" } }
"#;

#[derive(Clone, Copy, PartialEq)]
pub enum Backend {
    Local,
    /// The stacks have no state until [`Workspace::fetch_states`] is called.
    S3,
}

/// A Git repository with one directory per case, named after the case's marker.
pub struct Workspace<'a> {
    recordings: &'a [Recording],
    backend: Backend,
    pub files: Example,
    /// The home directory for gantrycd-ls, which also holds the baseline and the plans.
    home: Example,
}

impl<'a> Workspace<'a> {
    /// Creates the repository, and commits each case's files from before its change.
    pub fn create(recordings: &'a [Recording], backend: Backend) -> Self {
        let workspace = Self {
            recordings,
            backend,
            files: Example::empty(),
            home: Example::empty(),
        };
        (workspace.files).write(".gitignore", "*.tfstate\n.gantrycd\n");
        let settings = (0..recordings.len()).map(|number| isolate(SETTINGS, number));
        (workspace.files).write("gantrycd.hcl", settings.collect::<String>());
        workspace.write(|case| case.before.clone());
        git::run(workspace.files.root(), "init");
        git::commit_all(workspace.files.root());
        workspace
    }

    /// Replaces the files of each case with those that `files` returns for it. With a local
    /// backend, this also writes the recorded states.
    pub fn write(&self, files: impl Fn(&Case) -> Files) {
        // This matches the settings of a local backend or `terraform_remote_state`, and captures
        // the state file's directory.
        let local_state = Regex::new(r#"\{ path = "(.*)@\.tfstate" \}"#).unwrap();
        for (number, recording) in self.recordings.iter().enumerate() {
            let mut files = files(&recording.case);
            files.retain(|path, _| !is_hidden(path));
            files.extend(list_lock_files(recording));
            match self.backend {
                Backend::Local => {
                    let states = recording.states.iter();
                    files.extend(
                        states.map(|(stack, state)| (state_path(stack), state.to_string())),
                    );
                }
                Backend::S3 => move_states_to_s3(&mut files, &local_state),
            }
            _ = fs::remove_dir_all(self.files.path(&mark(number)));
            for (path, text) in files {
                let path = isolate(&format!("@/{path}"), number);
                self.files.write(&path, isolate(&text, number));
            }
        }
    }

    /// Serves the recorded states from a mock S3 bucket, and fetches them with `refresh`.
    pub fn fetch_states(&self) {
        let mut states: Vec<(String, String)> = Vec::new();
        for (number, recording) in self.recordings.iter().enumerate() {
            for (stack, state) in &recording.states {
                let name = format!("{}/{stack}", mark(number));
                states.push((name, isolate(&state.to_string(), number)));
            }
        }
        let objects = states.iter().map(|(name, state)| (&**name, state.clone()));
        let bucket = StateBucket::start(objects.collect());
        let mut refresh = self.binary(&["refresh"]);
        refresh
            .env_remove("PATH")
            .env("AWS_ENDPOINT_URL_S3", format!("http://{}", bucket.0.host))
            .env("AWS_ACCESS_KEY_ID", "dummy")
            .env("AWS_SECRET_ACCESS_KEY", "dummy");
        tools::run(&mut refresh);
    }

    fn binary(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(judged_binary());
        command
            .current_dir(self.files.root())
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("HOME", self.home.root())
            .args(arguments)
            .env("GANTRYCD_LS_NO_CACHE", "1");
        command
    }

    /// Runs `check`, and returns one answer per case.
    pub fn check(&self, options: &[String]) -> Vec<Answer> {
        self.read_answers(self.binary(&["check"]).args(options))
    }

    pub fn check_since(&self) -> Vec<Answer> {
        self.read_answers(&mut self.binary(&["check", "--since=HEAD"]))
    }

    pub fn check_with_cache(&self) -> Vec<Answer> {
        self.read_answers(self.binary(&["check"]).env_remove("GANTRYCD_LS_NO_CACHE"))
    }

    fn read_answers(&self, check: &mut Command) -> Vec<Answer> {
        let report = read_report(check);
        let mut answers = vec![Answer::default(); self.recordings.len()];
        for finding in items(&report["findings"]) {
            answers[find_mark(text(&finding["path"])).unwrap()].add_finding(finding);
        }
        // A gap is something that the report says it couldn't check.
        for gap in items(&report["summary"]["coverage"]["gaps"]) {
            for name in items(&gap["stack_names"]) {
                let (number, stack) = split_name(name);
                answers[number]
                    .gaps
                    .insert((stack, text(&gap["reason"]).to_owned()));
            }
        }
        answers
    }

    /// Writes a baseline, and returns the `--baseline` option that reads it.
    pub fn write_baseline(&self) -> String {
        let file = self.home.path("baseline.json");
        tools::run(self.binary(&["check", "--write-baseline"]).arg(&file));
        format!("--baseline={}", file.display())
    }

    /// Writes the recorded plans, and returns the `--plan` options that read them.
    pub fn write_plans(&self) -> Vec<String> {
        let mut options = Vec::new();
        for (number, recording) in self.recordings.iter().enumerate() {
            for (stack, plan) in &recording.plans {
                let name = format!("{}/{stack}", mark(number));
                self.home.write(&name, isolate(&plan.to_string(), number));
                options.push(format!("--plan={name}={}", self.home.path(&name).display()));
            }
        }
        options
    }

    pub fn edited_files(&self) -> Vec<String> {
        self.edited_paths(0)
    }

    pub fn edited_directories(&self) -> Vec<String> {
        self.edited_paths(1)
    }

    /// Returns the edited files if `levels` is 0, or their directories if it is 1. A deleted path
    /// is replaced by its closest existing ancestor.
    fn edited_paths(&self, levels: usize) -> Vec<String> {
        let mut paths = BTreeSet::new();
        for (number, recording) in self.recordings.iter().enumerate() {
            for path in recording.case.edited_paths() {
                let path = self.files.path(&isolate(&format!("@/{path}"), number));
                let existing = path.ancestors().skip(levels).find(|path| path.exists());
                paths.insert(existing.unwrap().display().to_string());
            }
        }
        paths.into_iter().collect()
    }

    /// Returns the apply order that `affected --order` recommends for each case, as the *wave* of
    /// each stack. Stacks in the same wave may be applied in any order.
    pub fn orders(&self, plans: &[String]) -> Vec<Order> {
        let report = read_report(self.binary(&["affected", "--order", "."]).args(plans));
        let mut orders = vec![Order::default(); self.recordings.len()];
        for entry in items(&report["stacks"]) {
            let (number, stack) = split_name(&entry["name"]);
            orders[number]
                .waves
                .insert(stack, entry["wave"].as_u64().unwrap());
        }
        orders
    }

    /// Returns the case number and name of each stack that `graph` reports as broken without an
    /// edge to the stack that breaks it.
    pub fn find_missing_edges(&self) -> Vec<(usize, String)> {
        let graph = read_report(&mut self.binary(&["graph"]));
        let mut missing = Vec::new();
        // Each entry in `harms` says what applying its `stack` does to other stacks (`victims`). An
        // edge in `dependencies` leads from a downstream `reader` to the upstream `owner`.
        for harm in items(&graph["harms"])
            .iter()
            .filter(|it| it["harm"] == "breaks")
        {
            for broken_stack in items(&harm["victims"]) {
                let mut edges = items(&graph["dependencies"]).iter();
                if !edges.any(|it| it["reader"] == *broken_stack && it["owner"] == harm["stack"]) {
                    missing.push(split_name(broken_stack));
                }
            }
        }
        missing
    }

    /// Returns the language server's answer for each case, given a value for its `since` setting.
    /// These answers have no gaps, because diagnostics don't say what wasn't checked.
    pub fn ask_server(&self, since: &str) -> Vec<Answer> {
        let capabilities = json!({
            "textDocument": { "diagnostic": {} },
            "workspace": { "diagnostics": { "refreshSupport": true } },
        });
        let mut editor = TestEditor::builder(self.files.root())
            .command(self.binary(&[]))
            .capabilities(capabilities)
            .settings(json!({ "since": since }))
            .file_events(FileEvents::Manual)
            .start();
        let report = editor.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
        let mut answers = vec![Answer::default(); self.recordings.len()];
        for file in items(&report["items"]) {
            let path = text(&file["uri"]).strip_prefix(&uri(self.files.root()));
            for diagnostic in items(&file["items"]) {
                answers[find_mark(path.unwrap()).unwrap()].add_finding(diagnostic);
            }
        }
        answers
    }
}

/// Returns the binary under test: `GANTRYCD_BINARY` if it is set, or else the one Cargo built.
pub fn judged_binary() -> String {
    std::env::var("GANTRYCD_BINARY").unwrap_or(env!("CARGO_BIN_EXE_gantrycd-ls").to_owned())
}

/// Gives a case its own names and its own account, so that no two cases share an object.
/// `123456789012` is the account in which every case was recorded.
fn isolate(text: &str, number: usize) -> String {
    let text = text.replace("123456789012", &format!("11112222{number:04}"));
    text.replace('@', &mark(number))
}

/// Splits a stack name such as `q0007/a` into the case number and the stack.
fn split_name(stack: &Json) -> (usize, String) {
    let (case, stack) = text(stack).split_once('/').unwrap();
    (find_mark(case).unwrap(), stack.to_owned())
}

/// Runs a command and parses its JSON report. The exit code is ignored, since it covers all cases
/// at once.
fn read_report(command: &mut Command) -> Json {
    let output = command.arg("--format=json").output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

/// Rewrites every local backend, and every reference to local state, to use S3.
fn move_states_to_s3(files: &mut Files, local_state: &Regex) {
    for (path, text) in files {
        let moved = local_state.replace_all(text, |found: &Captures| {
            let stack = match &found[1] {
                // A stack's own backend.
                "" => stack_of(path).unwrap(),
                // A backend that Terragrunt units inherit.
                "${get_terragrunt_dir()}/" => "${path_relative_to_include()}",
                // Another stack's state, such as `../a/`.
                relative => relative.trim_matches(['.', '/']),
            };
            formatdoc! {r#"
                {{
                    bucket         = "states"
                    key            = "@/{stack}"
                    region         = "eu-west-1"
                    use_path_style = true
                  }}"#}
        });
        *text = moved.replace(r#""local""#, r#""s3""#);
    }
}

/// Returns a lock file for each stack with AWS resources. Without one, gantrycd-ls would predict
/// what the newest provider does, which can differ from the one that was recorded.
fn list_lock_files(recording: &Recording) -> impl Iterator<Item = (String, String)> {
    let version = programs::version("terraform-provider-aws");
    recording.states.iter().filter_map(move |(stack, state)| {
        let providers = items(&state["resources"]).iter();
        let mut sources = providers.filter_map(|it| text(&it["provider"]).split('"').nth(1));
        let source = sources.find(|it| it.ends_with("/aws"))?;
        let lock = format!("provider {source:?} {{\n  version = {version:?}\n}}\n");
        Some((format!("{stack}/.terraform.lock.hcl"), lock))
    })
}
